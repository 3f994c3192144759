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
const DEMANDING = /^test\/fault\/(?:kill|worker-faults|worker-long)/;

/** Groups begin in this order, so that no long one is left running alone at the end. */
const KINDS = [
  { kind: 'demanding', maxFiles: 6, placeCount: 2 },
  { kind: 'slow', maxFiles: 10, placeCount: 1 },
  { kind: 'db', maxFiles: 48, placeCount: 1 },
  { kind: 'fast', maxFiles: 110, placeCount: 1 },
] as const;

export function groupsOf(
  files: readonly string[],
  tierOf: (file: string) => Tier,
  runsEmbedded: (file: string) => boolean,
): Group[] {
  return KINDS.flatMap(({ kind, maxFiles, placeCount }) => {
    const ofKind = files.filter((file) => (DEMANDING.test(file) ? 'demanding' : tierOf(file)) === kind);
    return [true, false]
      .flatMap((isEmbedded) => {
        const alike = ofKind.filter((file) => runsEmbedded(file) === isEmbedded);
        return equalParts(alike, maxFiles).map((part) => ({ files: part, isEmbedded, placeCount }));
      })
      .map((group, index, { length }) => ({ name: `${kind} ${index + 1}/${length}`, ...group }));
  });
}

function equalParts(files: readonly string[], maxFiles: number): string[][] {
  const count = Math.ceil(files.length / maxFiles);
  const start = (part: number): number => Math.round((part * files.length) / count);
  return Array.from({ length: count }, (_, part) => files.slice(start(part), start(part + 1)));
}
