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

/**
 * A queue counts as empty for this long, which is several times the delay of the wake timer's first poll. A whole second saved up
 * to half of the claims, but gained no throughput.
 */
const FRESH_MS = 250;

/** The array index for all queues that no live deployment has. Nothing is written there. */
const UNKNOWN_QUEUE = 0;

/** Keeps monotonic times in typed arrays, so that the times of many queues stay in the processor's caches. */
export class EmptyQueues {
  #places: ReadonlyMap<string, number> = new Map();
  #wokenAt = new Float64Array(1);
  /** For each queue, the start of the last query that found it empty. */
  #emptyAt = new Float64Array(1).fill(-Infinity);
  /** Caches the array indexes for each list of queues from `queue-lists.ts`. */
  #ofLists = new WeakMap<readonly string[], readonly number[]>();

  /** Clears the cache for a new set of queues, because another deployment may already have tasks. */
  bind(queues: Iterable<string>, nowMs: number): void {
    const names = [...queues];
    this.#places = new Map(names.map((name, index) => [name, index + 1]));
    this.#wokenAt = new Float64Array(names.length + 1).fill(nowMs);
    this.#emptyAt = new Float64Array(names.length + 1).fill(-Infinity);
    this.#ofLists = new WeakMap();
  }

  /** Notes that the queue may have a task to fetch. */
  noteWakeUp(queue: string, nowMs: number): void {
    const place = this.#places.get(queue);
    if (place !== undefined) this.#wokenAt[place] = nowMs;
  }

  foundEmpty(queue: string, queriedAt: number): void {
    const place = this.#places.get(queue);
    if (place !== undefined) this.#emptyAt[place] = Math.max(this.#emptyAt[place] ?? -Infinity, queriedAt);
  }

  /** Returns the queues that are not known to be empty. */
  without(queues: readonly string[], nowMs: number): readonly string[] {
    const places = this.#placesOf(queues);
    return queues.filter((_, index) => !this.#isEmpty(places[index] ?? UNKNOWN_QUEUE, nowMs));
  }

  #isEmpty(place: number, nowMs: number): boolean {
    const emptyAt = this.#emptyAt[place] ?? -Infinity;
    return emptyAt > (this.#wokenAt[place] ?? Infinity) && nowMs - emptyAt < FRESH_MS;
  }

  #placesOf(queues: readonly string[]): readonly number[] {
    let places = this.#ofLists.get(queues);
    if (places === undefined) {
      places = queues.map((queue) => this.#places.get(queue) ?? UNKNOWN_QUEUE);
      this.#ofLists.set(queues, places);
    }
    return places;
  }
}
