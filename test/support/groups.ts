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
}

/**
 * Files that keep several processes busy while locks run out by the clock. With the share of one place, on a slow machine
 * their engines and workers fall behind their load.
 */
const DEMANDING = /^test\/system\/fault\/(?:kill|worker-faults|worker-long)/;

const KINDS = [
  { kind: 'demanding', maxFiles: 6, placeCount: 2 },
  { kind: 'slow', maxFiles: 12, placeCount: 1 },
  { kind: 'db', maxFiles: 32, placeCount: 1 },
  { kind: 'fast', maxFiles: 50, placeCount: 1 },
] as const;

/** Returns the groups in the order in which they should begin, so that no long one is left running alone at the end. */
export function groupsOf(
  files: readonly string[],
  tierOf: (file: string) => Tier,
  runsEmbedded: (file: string) => boolean,
  concurrency: number,
): Group[] {
  return KINDS.flatMap(({ kind, maxFiles, placeCount }) => {
    const ofKind = files.filter((file) => (DEMANDING.test(file) ? 'demanding' : tierOf(file)) === kind);
    const size = Math.min(maxFiles, Math.ceil(ofKind.length / concurrency));
    return [true, false]
      .flatMap((isEmbedded) => {
        const alike = ofKind.filter((file) => runsEmbedded(file) === isEmbedded);
        return split(alike, size).map((part) => ({ files: part, isEmbedded, placeCount }));
      })
      .map((group, index, { length }) => ({ name: `${kind} ${index + 1}/${length}`, ...group }));
  });
}

/** Neighbours stay together, because they load the same sources. */
function split(files: readonly string[], size: number): string[][] {
  const parts: string[][] = [];
  for (let start = 0; start < files.length; start += size) parts.push(files.slice(start, start + size));
  return parts;
}
