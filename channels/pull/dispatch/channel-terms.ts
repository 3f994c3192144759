/**
 * Per-channel options of a fetch ("terms"): a lock duration and a limit on the number of tasks.
 *
 * C1 Options that equal those of the whole fetch are dropped, so the fetch is handled as if it only named its channels.
 * C2 Fetches in one group have the same options. A task limit applies to one fetch, so a fetch with a limit forms a
 *    group of its own.
 */
import type { ChannelTerms } from '../../../engine/store/tasks/fetch.ts';
import type { QueueList } from './queue-lists.ts';

export type TermsByChannel = ReadonlyMap<string, ChannelTerms>;

/** What a fetch may ask for, and what it comes to. */
export interface FetchTerms {
  readonly maxTasks: number;
  /** If it is null, the task's own policy applies, or else the default. */
  readonly lockDurationMs: number | null;
  /** Absent: none. */
  readonly terms?: TermsByChannel;
}

/** @param entries each channel once; null: the channel has no terms */
export function simplifyTerms(
  entries: ReadonlyMap<string, ChannelTerms | null>,
  { maxTasks, lockDurationMs }: Pick<FetchTerms, 'maxTasks' | 'lockDurationMs'>,
): FetchTerms {
  const locks = new Set<number | null>();
  const bounds: number[] = [];
  for (const entry of entries.values()) {
    locks.add(entry?.lockDurationMs ?? lockDurationMs);
    if (entry !== null && entry.maxTasks !== null && entry.maxTasks < maxTasks) bounds.push(entry.maxTasks);
  }
  const [lockForAll = null] = locks;
  const [bound] = bounds;
  if (locks.size === 1 && (bound === undefined || entries.size === 1)) {
    return { maxTasks: bound ?? maxTasks, lockDurationMs: lockForAll };
  }
  const terms = new Map<string, ChannelTerms>();
  for (const [channel, entry] of entries) {
    if (entry === null) continue;
    const isBound = entry.maxTasks !== null && entry.maxTasks < maxTasks;
    terms.set(channel, { ...entry, maxTasks: isBound ? entry.maxTasks : null });
  }
  return { maxTasks, lockDurationMs, terms };
}

/** How many tasks of `channel` a fetch may get. */
export function roomOn(channel: string, { maxTasks, terms }: FetchTerms): number {
  return Math.min(maxTasks, terms?.get(channel)?.maxTasks ?? maxTasks);
}

/** Returns null if the task's own policy applies, or else the default. */
export function lockDurationOn(channel: string, { lockDurationMs, terms }: FetchTerms): number | null {
  return terms?.get(channel)?.lockDurationMs ?? lockDurationMs;
}

/** The same for all fetches that one group can stand for. `sequence` is the fetch's own. */
export function groupKeyOf({ key }: QueueList, terms: TermsByChannel | undefined, sequence: number): string {
  if (terms === undefined) return key;
  const isBounded = [...terms.values()].some(({ maxTasks }) => maxTasks !== null);
  const locks = [...terms.keys()].toSorted().map((channel) => [channel, terms.get(channel)?.lockDurationMs]);
  return `${key}${JSON.stringify([locks, isBounded ? sequence : null])}`;
}
