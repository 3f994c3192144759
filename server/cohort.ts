/**
 * Requests that arrived in one round of I/O events are handled together at its end. They then go through each stage side
 * by side, while its code is in the processor's caches; one by one, the whole way from the socket to the queue of turns
 * is too long for these. Source: Larus and Parkes, "Using Cohort Scheduling to Enhance Server Performance", 2002.
 *
 * C1 Each is begun exactly once, in the order of arrival.
 * C2 Fewer than `MAX_COHORT` wait: under a flood a round does not end.
 */

/** A guess: enough to share the cost, and about a millisecond of reading. */
export const MAX_COHORT = 32;

export class Cohort {
  readonly #waiting: (() => void)[] = [];

  /** @param handle does not throw */
  add(handle: () => void): void {
    const count = this.#waiting.push(handle);
    if (count === 1) setImmediate(() => this.#begin());
    else if (count === MAX_COHORT) this.#begin();
  }

  #begin(): void {
    for (const handle of this.#waiting.splice(0)) handle();
  }
}
