/**
 * Remembers which worker got each instance's large values, so that a hand-off can prefer it for the instance's next task.
 *
 * P1 Nothing waits for that worker. It is preferred only if it has an idle fetch for the task's queue at that moment.
 * P2 It is preferred for one task of the instance in each commit, so parallel tasks still spread over the workers.
 * P3 Only the tasks of the highest priority have a preference, so none takes the last slot from a more urgent one.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { SizedCache } from '../../../base/sized-cache.ts';
import type { OutgoingRow } from '../../../engine/ports/transport.ts';
import { roomOn } from './channel-terms.ts';
import type { LockedTask } from './claim-plan.ts';
import type { OpenFetch } from './open-fetch.ts';

/** Characters of workers' ids. A guess: some ten thousand instances. */
const MAX_REMEMBERED = 512 * 1024;
/** An entry takes about the memory of this many characters beside its worker's id. */
const ENTRY_LENGTH = 20;

export class ValueHolders {
  /** By instance. */
  readonly #holders = new SizedCache<{ readonly workerId: string; readonly length: number }>(MAX_REMEMBERED);
  /** By worker: its open fetches that keep values. */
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
