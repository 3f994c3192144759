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
  /** When turns were taken and others stayed behind; null: none stayed. */
  #since: number | null = null;

  /** Turns were taken just now, and others stay behind or do not. */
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

  /** How long one would wait behind `count` others; 0 while that is not known. */
  waitMs(count: number): number {
    return this.#turns === 0 ? 0 : (count * this.#ms) / this.#turns;
  }
}
