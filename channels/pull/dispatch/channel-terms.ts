/**
 * Per-channel options of a fetch ("terms"): a lock duration and a limit on the number of tasks.
 *
 * - Options that equal those of the whole fetch are dropped, so the fetch is handled as if it only named its channels.
 * - Fetches in one group have the same options. A task limit applies to one fetch, so a fetch with a limit forms a
 *   group of its own.
 */
import type { ChannelTerms } from '../../../engine/store/tasks/fetch.ts';
import type { QueueList } from './queue-lists.ts';

export type TermsByChannel = ReadonlyMap<string, ChannelTerms>;

/** The task limit and the lock duration of a fetch, overall and for single channels. */
export interface FetchTerms {
  readonly maxTasks: number;
  /** If the duration is null, the task's own policy applies, or else the default. */
  readonly lockDurationMs: number | null;
  /** The options for single channels, if the fetch has any. */
  readonly terms?: TermsByChannel;
}

/** Drops the per-channel options that equal those of the whole fetch. A null entry is a channel without options. */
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

/** Returns a key that is equal for fetches that can form one group in a claim. `sequence` is the fetch's arrival number. */
export function groupKeyOf({ key }: QueueList, terms: TermsByChannel | undefined, sequence: number): string {
  if (terms === undefined) return key;
  const isBounded = [...terms.values()].some(({ maxTasks }) => maxTasks !== null);
  const locks = [...terms.keys()].toSorted().map((channel) => [channel, terms.get(channel)?.lockDurationMs]);
  return `${key}${JSON.stringify([locks, isBounded ? sequence : null])}`;
}
