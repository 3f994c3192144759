/**
 * Remembers which worker got each instance's large values, so that a hand-off can prefer it for the instance's next task.
 *
 * - Nothing waits for that worker. It is preferred only if it has an idle fetch for the task's queue at that moment.
 * - It is preferred for one task of the instance in each commit, so parallel tasks still spread over the workers.
 * - Only the tasks of the highest priority have a preference, so none takes the last slot from a more urgent one.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { SizedCache } from '../../../base/sized-cache.ts';
import type { OutgoingRow } from '../../../engine/ports/transport.ts';
import { roomOn } from './channel-terms.ts';
import type { LockedTask } from './claim-plan.ts';
import type { OpenFetch } from './open-fetch.ts';

/** The size of the cache, in characters of worker ids. It is a guess that holds about ten thousand instances. */
const MAX_REMEMBERED = 512 * 1024;
/** An entry takes about the memory of this many characters beside its worker's id. */
const ENTRY_LENGTH = 20;

export class ValueHolders {
  /** Maps an instance's id to the worker that has its large values. */
  readonly #holders = new SizedCache<{ readonly workerId: string; readonly length: number }>(MAX_REMEMBERED);
  /** Maps a worker's id to its open fetches, if that worker caches large values. */
  readonly #fetches = new Map<string, Set<OpenFetch>>();

  opened(fetch: OpenFetch): void {
    getOrAdd(this.#fetches, fetch.workerId, () => new Set()).add(fetch);
  }

  /** The fetch must have been given to `opened` before. */
  closed(fetch: OpenFetch, tasks: readonly LockedTask[]): void {
    const { workerId } = fetch;
    const open = this.#fetches.get(workerId);
    open?.delete(fetch);
    if (open?.size === 0) this.#fetches.delete(workerId);
    for (const { instanceId, bodyValues } of tasks) {
      if (bodyValues !== undefined)
        this.#holders.set(instanceId, { workerId, length: workerId.length + ENTRY_LENGTH });
    }
  }

  /** The idle fetches of the queue `key` that are preferred, with their rows. @param rows the most urgent first */
  preferredFor(key: string, rows: readonly OutgoingRow[]): ReadonlyMap<OpenFetch, readonly OutgoingRow[]> {
    const preferred = new Map<OpenFetch, OutgoingRow[]>();
    const served = new Set<string>();
    for (const row of this.#fetches.size === 0 ? [] : rows) {
      const { instanceId, channel } = row;
      if (row.priority !== rows[0]?.priority) break;
      const holder = row.bodyValues && !served.has(instanceId) ? this.#holders.get(instanceId) : undefined;
      const fetch = [...((holder && this.#fetches.get(holder.workerId)) ?? [])].find(
        (each) =>
          each.state === 'idle' &&
          each.queues.includes(key) &&
          (preferred.get(each)?.length ?? 0) < roomOn(channel, each),
      );
      if (fetch === undefined) continue;
      getOrAdd(preferred, fetch, () => []).push(row);
      served.add(instanceId);
    }
    return preferred;
  }
}
