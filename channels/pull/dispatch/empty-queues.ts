/**
 * A short-lived cache of queues that had no fetchable task and have had no wake-up since. A worker that fetches again
 * then waits without a query, and gets its next task from the commit that creates it. The claim for a worker with many
 * channels also leaves these queues out.
 *
 * E1 Only a query result marks a queue as empty, and only if no wake-up arrived during the query.
 * E2 The mark expires `FRESH_MS` after the query began. A task without a wake-up (an expired lock, a lost notification)
 *    is therefore overtaken by newer tasks for at most that long.
 * E3 Only the queues of declared channels are cached.
 */

/** Several times the delay after which the wake clock looks for a fetch that has begun to wait, so that its looks renew it. */
const FRESH_MS = 250;

/** The place of a queue that no live deployment has: nothing is written there. */
const NOWHERE = 0;

/** Times are milliseconds of a monotonic clock. They lie side by side, so that those of many queues stay in the processor's caches. */
export class EmptyQueues {
  #places: ReadonlyMap<string, number> = new Map();
  #heardAt = new Float64Array(1);
  /** When the last question began that found nothing. */
  #emptyAt = new Float64Array(1).fill(-Infinity);
  /** By the arrays of `queue-lists.ts`. */
  #ofLists = new WeakMap<readonly string[], readonly number[]>();

  /** Forgets everything: another deployment may bring tasks along. */
  bind(queues: Iterable<string>, nowMs: number): void {
    const names = [...queues];
    this.#places = new Map(names.map((name, index) => [name, index + 1]));
    this.#heardAt = new Float64Array(names.length + 1).fill(nowMs);
    this.#emptyAt = new Float64Array(names.length + 1).fill(-Infinity);
    this.#ofLists = new WeakMap();
  }

  /** There is, or may be, something to fetch. */
  heard(queue: string, nowMs: number): void {
    const place = this.#places.get(queue);
    if (place !== undefined) this.#heardAt[place] = nowMs;
  }

  foundEmpty(queue: string, askedAt: number): void {
    const place = this.#places.get(queue);
    if (place !== undefined) this.#emptyAt[place] = Math.max(this.#emptyAt[place] ?? -Infinity, askedAt);
  }

  /** Returns the queues that are not known to be empty. */
  without(queues: readonly string[], nowMs: number): readonly string[] {
    const places = this.#placesOf(queues);
    return queues.filter((_, index) => !this.#isEmpty(places[index] ?? NOWHERE, nowMs));
  }

  #isEmpty(place: number, nowMs: number): boolean {
    const emptyAt = this.#emptyAt[place] ?? -Infinity;
    return emptyAt > (this.#heardAt[place] ?? Infinity) && nowMs - emptyAt < FRESH_MS;
  }

  #placesOf(queues: readonly string[]): readonly number[] {
    let places = this.#ofLists.get(queues);
    if (places === undefined) {
      places = queues.map((queue) => this.#places.get(queue) ?? NOWHERE);
      this.#ofLists.set(queues, places);
    }
    return places;
  }
}
