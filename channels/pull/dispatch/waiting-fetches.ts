/**
 * The waiting fetches of this replica, in one FIFO list for each queue (`queue.ts`).
 *
 *   due ──claim──► claiming ──no task found──► idle ──woken──► due
 *                     ▲                         │
 *                     └───hand-off in progress──┘
 *    └─────────────────┴──────────────────────── ┴── answered (tasks, [], or an error)
 *
 * A fetch that a gate stops goes from `claiming` to `gated`, and from there to `due`.
 *
 * Q1 A fetch keeps its order of arrival, in the lists of all its queues, until it is answered. It is enqueued only when
 *    it first becomes idle. Under load most fetches are answered earlier, and so have no cost for each queue.
 * Q2 A wake-up takes only idle fetches, oldest first. A fetch that is due or claiming runs a claim anyway.
 * Q3 Answering is O(queues). Stale entries stay in the lists until they reach the head or outnumber the live ones.
 *    Up to `SPARE_QUEUES` empty lists are kept for the workers' next fetches.
 * Q4 An ordinary fetch is taken for one task. A part of a standing fetch is taken for an even share of the tasks, and
 *    leaves its other slots idle at the end of the lists.
 */

import type { FetchTerms } from './channel-terms.ts';

export type FetchState = 'due' | 'claiming' | 'idle' | 'gated' | 'answered';

export interface WaitingFetch extends FetchTerms {
  /** The order of arrival on this replica. */
  readonly sequence: number;
  /** The distinct keys of the queues that the fetch may take from. */
  readonly queues: readonly string[];
  /** The key is equal for fetches with the same queues and the same options. */
  readonly groupKey: string;
  readonly workerId: string;
  readonly state: FetchState;
  /** Set only if the fetch is a part of a standing fetch. */
  readonly part?: { split(restCount: number): void } | undefined;
}

/** Counts the tasks that the fetches were taken for: one for an ordinary fetch, and `maxTasks` for a standing one's part. */
export function countCovered(fetches: readonly WaitingFetch[]): number {
  return fetches.reduce((sum, { part, maxTasks }) => sum + (part === undefined ? 1 : maxTasks), 0);
}

/** A list is compacted when its stale entries outnumber its live ones by this many. */
const DEAD_ENTRY_SLACK = 32;

/** At most this many empty lists are kept, because a client can ask for any name. It is a guess at a large installation. */
export const SPARE_QUEUES = 4_096;

class WaitList<Fetch extends WaitingFetch> {
  liveCount = 0;
  idleCount = 0;
  #entries: Fetch[] = [];
  #head = 0;

  insert(fetch: Fetch): void {
    let place = this.#entries.length;
    while (place > this.#head && (this.#entries[place - 1]?.sequence ?? 0) > fetch.sequence) place -= 1;
    // A push would grow an empty array by 16 places, and where channels are many, most have one worker.
    if (this.liveCount === 0) this.#entries = [fetch];
    else if (place === this.#entries.length) this.#entries.push(fetch);
    else this.#entries.splice(place, 0, fetch);
    this.liveCount += 1;
    if (fetch.state === 'idle') this.idleCount += 1;
  }

  dropped(): void {
    this.liveCount -= 1;
    if (this.liveCount === 0) {
      this.#entries = [];
      this.#head = 0;
    } else if (this.#entries.length > 2 * this.liveCount + DEAD_ENTRY_SLACK) {
      this.#entries = this.#entries.filter(
        (fetch, index) => index >= this.#head && fetch.state !== 'answered',
      );
      this.#head = 0;
    }
  }

  oldestIdle(count: number, isEnd?: (fetch: Fetch) => boolean): Fetch[] {
    const found: Fetch[] = [];
    const wanted = Math.min(count, this.idleCount);
    while (this.#entries[this.#head]?.state === 'answered') {
      this.#head += 1;
    }
    for (let index = this.#head; found.length < wanted && index < this.#entries.length; index += 1) {
      const fetch = this.#entries[index];
      if (fetch?.state === 'idle') {
        if (isEnd?.(fetch) === true) break;
        found.push(fetch);
      }
    }
    return found;
  }
}

export class WaitingFetches<Fetch extends WaitingFetch & { state: FetchState; maxTasks: number }> {
  readonly #queues = new Map<string, WaitList<Fetch>>();
  /** Maps each unanswered fetch to the lists that hold it, or to null if it has not been idle yet. */
  readonly #live = new Map<Fetch, readonly WaitList<Fetch>[] | null>();
  /** Caches the wait lists for each list of queues from `queue-lists.ts`. */
  #ofLists = new WeakMap<readonly string[], readonly WaitList<Fetch>[]>();
  #spareCount = 0;

  get size(): number {
    return this.#live.size;
  }

  /** The count includes queues in which no fetch waits. */
  get queueCount(): number {
    return this.#queues.size;
  }

  /** Lists the unanswered fetches, oldest first. */
  live(): Iterable<Fetch> {
    return this.#live.keys();
  }

  add(fetch: Fetch): void {
    if (fetch.state === 'idle') this.#enqueue(fetch);
    else this.#live.set(fetch, null);
  }

  #enqueue(fetch: Fetch): void {
    const queues = this.#queuesOf(fetch.queues);
    this.#live.set(fetch, queues);
    for (const queue of queues) {
      if (queue.liveCount === 0) this.#spareCount -= 1;
      queue.insert(fetch);
    }
  }

  /** Lets `resolve` change the queues of every fetch. Each keeps its state and its order of arrival. */
  requeue(resolve: (fetch: Fetch) => void): void {
    this.#queues.clear();
    this.#dropSpares();
    for (const [fetch, before] of this.#live) {
      resolve(fetch);
      if (before !== null) this.#enqueue(fetch);
    }
  }

  #queuesOf(keys: readonly string[]): readonly WaitList<Fetch>[] {
    let queues = this.#ofLists.get(keys);
    if (queues === undefined) {
      queues = keys.map((key) => this.#queueOf(key));
      this.#ofLists.set(keys, queues);
    }
    return queues;
  }

  #queueOf(key: string): WaitList<Fetch> {
    const known = this.#queues.get(key);
    if (known !== undefined) return known;
    const queue = new WaitList<Fetch>();
    this.#queues.set(key, queue);
    this.#spareCount += 1;
    return queue;
  }

  #dropSpares(): void {
    for (const [key, { liveCount }] of this.#queues) if (liveCount === 0) this.#queues.delete(key);
    this.#spareCount = 0;
    this.#ofLists = new WeakMap();
  }

  /** Every change of state goes through here: the counts of the queues depend on it. */
  move(fetch: Fetch, state: FetchState): void {
    if (fetch.state === state || fetch.state === 'answered') {
      return;
    }
    const idleChange = (state === 'idle' ? 1 : 0) - (fetch.state === 'idle' ? 1 : 0);
    fetch.state = state;
    const queues = this.#live.get(fetch);
    if (queues === null && state === 'idle') this.#enqueue(fetch);
    for (const queue of queues ?? []) {
      queue.idleCount += idleChange;
      if (state === 'answered') {
        queue.dropped();
        if (queue.liveCount === 0) this.#spareCount += 1;
      }
    }
    if (state === 'answered') {
      this.#live.delete(fetch);
      if (this.#spareCount > SPARE_QUEUES) this.#dropSpares();
    }
  }

  idleCount(key: string): number {
    return this.#queues.get(key)?.idleCount ?? 0;
  }

  /** Moves the oldest idle fetches of a queue to `due`, enough for at most `count` tasks, and returns them. */
  wake(key: string, count: number): Fetch[] {
    return this.#takeIdle(key, count, 'due');
  }

  /** Works like `wake`, but moves the fetches to `claiming`. No fetch overtakes a gated one. */
  reserve(key: string, count: number, isGated?: (fetch: Fetch) => boolean): Fetch[] {
    return this.#takeIdle(key, count, 'claiming', isGated);
  }

  #takeIdle(key: string, count: number, state: FetchState, isEnd?: (fetch: Fetch) => boolean): Fetch[] {
    const taken: Fetch[] = [];
    for (let left = count; left > 0; left = count - countCovered(taken)) {
      const round = this.#queues.get(key)?.oldestIdle(left, isEnd) ?? [];
      if (round.length === 0) break;
      const share = Math.floor(left / round.length);
      for (const fetch of round) this.take(fetch, share, state);
      taken.push(...round);
    }
    return taken;
  }

  /** Takes an idle fetch for `count` tasks (Q4). */
  take(fetch: Fetch, count: number, state: FetchState): void {
    const restCount = fetch.maxTasks - count;
    if (fetch.part !== undefined && restCount > 0) {
      fetch.maxTasks = count;
      // The split happens while this part is still idle, so that the new part is idle at once and queues after it.
      fetch.part.split(restCount);
    }
    this.move(fetch, state);
  }

  /** The queues that an idle fetch waits on. */
  awaitedQueues(): string[] {
    const keys: string[] = [];
    for (const [key, queue] of this.#queues) {
      if (queue.idleCount > 0) {
        keys.push(key);
      }
    }
    return keys;
  }
}
