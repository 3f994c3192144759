/**
 * Batches the requests that arrive in one iteration of the event loop, and handles them together at its end. They then pass
 * each stage together while its code is in the CPU cache. The whole path from the socket to the turn queue does not fit in
 * that cache. Source: Larus and Parkes, "Using Cohort Scheduling to Enhance Server Performance", 2002.
 *
 * C1 Each request is started exactly once, in the order of arrival.
 * C2 Fewer than `MAX_BATCH_SIZE` requests wait, because under a flood an iteration does not end.
 * C3 Work that a batch defers to the next iteration runs after that iteration's batch. A batch of turns thus includes the
 *    requests that arrived while its first ones were read, and a fetch that arrived just after a message can be
 *    handed its task.
 */

/** The batch size is a guess: large enough to benefit from the CPU cache, and read in about a millisecond. */
export const MAX_BATCH_SIZE = 32;

export class RequestBatch {
  readonly #waiting: (() => void)[] = [];
  #isScheduled = false;

  /** @param handle does not throw */
  add(handle: () => void): void {
    this.#schedule();
    if (this.#waiting.push(handle) === MAX_BATCH_SIZE) this.#begin();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      if (this.#waiting.length === 0) return;
      this.#schedule();
      this.#begin();
    });
  }

  #begin(): void {
    for (const handle of this.#waiting.splice(0)) handle();
  }
}
