/**
 * Requests that arrived in one round of I/O events are handled together at its end. They then go through each stage side
 * by side, while its code is in the processor's caches; one by one, the whole way from the socket to the queue of turns
 * is too long for these. Source: Larus and Parkes, "Using Cohort Scheduling to Enhance Server Performance", 2002.
 *
 * C1 Each is begun exactly once, in the order of arrival.
 * C2 Fewer than `MAX_BATCH_SIZE` wait: under a flood a round does not end.
 * C3 What a batch puts off to the next round comes behind that round's batch. So a batch of turns also has the requests that
 *    came while its first ones were read, and a fetch that came just behind a message is there to be handed its task.
 */

/** A guess: enough to share the cost, and about a millisecond of reading. */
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
