/**
 * Which test files share a process. A process needs five seconds of the processor to load the sources, open an embedded
 * database and get up to speed, and most files need less than one.
 */
import type { Tier } from './tiers.ts';

export interface Group {
  /** Such as `db 2/5`. */
  readonly name: string;
  readonly files: readonly string[];
  /** Do its tests run on the embedded database even if there is a server? */
  readonly isEmbedded: boolean;
  /** How many of the places of `--concurrency` it takes. */
  readonly placeCount: number;
  /** The estimated cost of its files. */
  readonly seconds: number;
}

/**
 * Files that keep several processes busy while locks run out by the clock. With the share of one place, on a slow machine
 * their engines and workers fall behind their load.
 */
const DEMANDING = /^test\/fault\/(?:kill|worker-faults|worker-long)/;

const KINDS = [
  { kind: 'demanding', maxFiles: 6, placeCount: 2 },
  { kind: 'slow', maxFiles: 10, placeCount: 1 },
  { kind: 'db', maxFiles: 48, placeCount: 1 },
  { kind: 'fast', maxFiles: 110, placeCount: 1 },
] as const;

/** Several files share a process up to this part of the whole run, so that the processes can end at about the same time. */
const LARGEST_SHARE = 1 / 12;
/** A smaller group would not repay the start of its process. */
const LEAST_LIMIT_SECONDS = 40;

/** Returns the groups in the order in which they should begin, so that no long one is left running alone at the end. */
export function groupsOf(
  files: readonly string[],
  tierOf: (file: string) => Tier,
  runsEmbedded: (file: string) => boolean,
  secondsOf: (file: string) => number,
): Group[] {
  const sumOf = (some: readonly string[]): number => some.reduce((sum, file) => sum + secondsOf(file), 0);
  const maxSeconds = Math.max(LEAST_LIMIT_SECONDS, sumOf(files) * LARGEST_SHARE);
  return KINDS.flatMap(({ kind, maxFiles, placeCount }) => {
    const ofKind = files.filter((file) => (DEMANDING.test(file) ? 'demanding' : tierOf(file)) === kind);
    return [true, false]
      .flatMap((isEmbedded) => {
        const alike = ofKind.filter((file) => runsEmbedded(file) === isEmbedded);
        const parts = split(alike, (part) => part.length <= maxFiles && sumOf(part) <= maxSeconds);
        return parts.map((part) => ({ files: part, isEmbedded, placeCount, seconds: sumOf(part) }));
      })
      .map((group, index, { length }) => ({ name: `${kind} ${index + 1}/${length}`, ...group }));
  }).sort((one, other) => other.placeCount - one.placeCount || other.seconds - one.seconds);
}

/** Neighbours stay together, because they load the same sources. */
function split(files: readonly string[], fits: (part: readonly string[]) => boolean): string[][] {
  const parts: string[][] = [];
  for (const file of files) {
    const last = parts.at(-1);
    if (last !== undefined && fits([...last, file])) last.push(file);
    else parts.push([file]);
  }
  return parts;
}
