/**
 * Measures how fast turns leave a non-empty queue, to estimate how long the next one would wait.
 *
 * L1 The rate is forgotten when the queue runs empty. Otherwise one slow commit would leave a low rate behind, and an idle
 *    engine would go on refusing bursts of messages.
 * L2 The last second or so has the most weight, so a database that slows down is noticed.
 */
const memoryMs = 1_000;

export class DrainRate {
  #turns = 0;
  #ms = 0;
  /** The last time at which turns were taken and others kept waiting. It is null if the queue ran empty. */
  #since: number | null = null;

  /** Notes that `count` turns have just left the queue, and whether others still wait. */
  left(count: number, hasMore: boolean, nowMs: number): void {
    if (!hasMore) {
      this.#turns = 0;
      this.#ms = 0;
    } else if (this.#since !== null) {
      const tookMs = nowMs - this.#since;
      const keeps = Math.exp(-tookMs / memoryMs);
      this.#turns = this.#turns * keeps + count;
      this.#ms = this.#ms * keeps + tookMs;
    }
    this.#since = hasMore ? nowMs : null;
  }

  /** Estimates how long a turn would wait after `count` others. Returns 0 while the rate is unknown. */
  waitMs(count: number): number {
    return this.#turns === 0 ? 0 : (count * this.#ms) / this.#turns;
  }
}
