/**
 * Lets the slot that a completion frees take the next task of the same instance, although older tasks wait. A standing fetch
 * keeps that slot back while the completion commits, and the commit's hand-off fills it. That saves the task's claim.
 *
 * C1 Only the task of an instance keeps its slot or takes a kept one. A job does neither.
 * C2 An instance has at most one kept slot on a replica, which takes one task.
 * C3 At most `MAX_CHAIN_LENGTH` tasks follow one that was handed out in its turn. So no waiting task starves.
 * C4 A chain passes only tasks of its own deployment that are not more urgent, and have neither a gate nor a fairness key.
 *    The statement that inserts its task looks for any other, and then inserts it unlocked.
 * C5 A slot that no task has taken is free once its completion is answered.
 * C6 A task that has waited for over a tenth of its timeout begins no chain, which would bring those behind it nearer to theirs.
 */
import { SizedCache } from '../../../base/sized-cache.ts';
import type { OutgoingRow } from '../../../engine/ports/transport.ts';
import type { Rival } from '../../../engine/store/tasks/tasks.ts';
import type { LockedTask } from './claim-plan.ts';
import type { OpenFetch } from './open-fetch.ts';
import { gateOf, type Queue } from './queue.ts';

/** A longer chain would save less than a ninth of the claims, and older tasks would wait longer for it. */
export const MAX_CHAIN_LENGTH = 8;

/**
 * A slot that is kept in vain has stood empty for a commit, as in a process with one call. After so many misses in a row, a
 * process keeps a slot only once in `RETRY_INTERVAL` completions, until that succeeds. Both are guesses.
 *
 * Counting for each step would spare the last call its miss. But the slots that it freed early kept workers at their limit of
 * unanswered completions, and 2.7 of five calls were chained instead of 3.8.
 */
const MAX_MISSES = 256;
const RETRY_INTERVAL = 32;

/** The size of the cache of misses, in characters of keys. It is a guess that holds several thousand processes. */
const MAX_REMEMBERED = 512 * 1024;

/** A task that its instance's next one may follow. It has no body, so it is cheap to hold while the task runs. */
export interface ChainLink {
  readonly instanceId: string;
  /** Identifies the task's process among those of all deployments. */
  readonly processKey: string;
  readonly chainLength: number;
}

/** The standing fetch that a kept slot belongs to. */
export interface SlotKeeper {
  readonly channels: readonly string[];
  /** Opens a fetch for `count` kept slots, which is reserved for a hand-off. Returns null if the keeper has ended. */
  openReserved(count: number): OpenFetch | null;
}

export interface KeptSlot {
  readonly link: ChainLink;
  readonly keeper: SlotKeeper;
  /** A `promised` slot is not free yet. A `reserved` one has moved into a fetch, which frees it unless it is `filled`. */
  state: 'promised' | 'kept' | 'reserved' | 'filled';
}

/** The new tasks of one deployment that follow in one keeper's slots. */
export type Followers = ReadonlyMap<OutgoingRow, KeptSlot>;

/** Returns null if no task may follow this one. */
export function chainLinkOf(task: LockedTask): ChainLink | null {
  const { terms, chainLength, instanceId } = task;
  if (terms.isStep === true || chainLength >= MAX_CHAIN_LENGTH || hasWaitedLong(task)) return null;
  return { instanceId, processKey: `${task.deploymentId} ${task.processId}`, chainLength };
}

function hasWaitedLong({ createdAt, deadline, lockExpiresAt, lockMs }: LockedTask): boolean {
  if (deadline === null) return false;
  const waitedMs = lockExpiresAt.getTime() - lockMs - createdAt.getTime();
  return waitedMs > (deadline.getTime() - createdAt.getTime()) / 10;
}

/** Lists the tasks in `queues` that a chain must not pass with this row (C4). */
export function rivalsOf({ deploymentId: own, priority }: OutgoingRow, queues: readonly Queue[]): Rival[] {
  return queues.flatMap((queue) =>
    queue.endpoints.map(({ deploymentId }) => ({
      channel: queue.channel,
      deploymentId,
      minPriority: deploymentId === own && isPlain(queue) ? priority + 1 : priority,
    })),
  );
}

/** Whether only priority and age decide the order of the queue's tasks. */
export function isPlain(queue: Queue): boolean {
  return gateOf(queue) === undefined && queue.endpoints[0]?.isFair !== true;
}

export class Chains {
  /** The kept slots, by the id of their instance. */
  readonly #kept = new Map<string, KeptSlot>();
  /** For each process, the number of completions since a kept slot was last filled. */
  readonly #misses = new SizedCache<{ count: number; readonly length: number }>(MAX_REMEMBERED);

  /** Keeps the slot of a task whose completion begins, or returns null. Pass the slot to `end` when that is answered. */
  keep(link: ChainLink, keeper: SlotKeeper): KeptSlot | null {
    if (this.#kept.has(link.instanceId)) return null;
    const misses = this.#misses.get(link.processKey);
    if (misses !== undefined && misses.count >= MAX_MISSES && (misses.count += 1) % RETRY_INTERVAL !== 0)
      return null;
    const slot: KeptSlot = { link, keeper, state: 'promised' };
    this.#kept.set(link.instanceId, slot);
    return slot;
  }

  end({ link: { instanceId, processKey }, state }: KeptSlot): void {
    this.#kept.delete(instanceId);
    if (state === 'filled') return this.#misses.delete(processKey);
    const misses = this.#misses.get(processKey);
    if (misses === undefined) this.#misses.set(processKey, { count: 1, length: processKey.length });
    else if (misses.count < MAX_MISSES) misses.count += 1;
  }

  /**
   * Finds the kept slots for the rows of one commit. Only the most urgent rows get one, because the insert cannot see the others.
   * A keeper's rows are all of one deployment, so that they have the same rivals.
   * @param rows the most urgent first
   */
  match(
    rows: readonly OutgoingRow[],
    mayHandOff: (row: OutgoingRow) => boolean,
  ): ReadonlyMap<SlotKeeper, Followers> {
    const matched = new Map<SlotKeeper, Map<OutgoingRow, KeptSlot>>();
    for (const row of this.#kept.size === 0 ? [] : rows) {
      if (row.priority !== rows[0]?.priority) break;
      const slot = this.#kept.get(row.instanceId);
      // The instance has a next task, so a slot that comes too late is no reason to stop keeping slots.
      if (slot?.state === 'promised') this.#misses.delete(slot.link.processKey);
      if (slot?.state !== 'kept') continue;
      if (!slot.keeper.channels.includes(row.channel) || !mayHandOff(row)) continue;
      const followers = matched.get(slot.keeper) ?? new Map<OutgoingRow, KeptSlot>();
      const [first = row] = followers.keys();
      if (first.deploymentId !== row.deploymentId) continue;
      slot.state = 'reserved';
      matched.set(slot.keeper, followers.set(row, slot));
    }
    return matched;
  }
}
