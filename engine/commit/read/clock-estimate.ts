/**
 * Estimates the database's time from its readings and the monotonic clock. Unlike `databaseNowMs`, it is never ahead of
 * that time and knows its own error, so a stored deadline may depend on it.
 *
 * A reading was taken between its request and its answer, which bounds the offset of the two clocks. Each reading narrows those
 * bounds, and drift widens them. Like a remembered row, an estimate must be confirmed by the transaction that uses it (`confirmTime`).
 */

/** Two clocks drift apart by at most this share of the time that passes. It is the rate at which ntpd corrects a clock. */
const MAX_DRIFT = 0.000_5;

/** An estimate is at most this much earlier than the database's time, and never later. */
export const MAX_ERROR_MS = 20;

export class ClockEstimate {
  #minOffsetMs = -Infinity;
  #maxOffsetMs = Infinity;
  #notedAt = 0;

  /** Returns the database's time at a monotonic time, or null if the readings are too old or were too slow. */
  at(monotonicMs: number): number | null {
    const [minMs, maxMs] = this.#boundsAt(monotonicMs);
    return maxMs - minMs > MAX_ERROR_MS - 1 ? null : Math.floor(monotonicMs + minMs);
  }

  /** Takes a reading that was cut to whole milliseconds. The other two times are monotonic. */
  note(readMs: number, askedAt: number, answeredAt: number): void {
    const [minMs, maxMs] = this.#boundsAt(answeredAt);
    const [readMinMs, readMaxMs] = [readMs - answeredAt, readMs + 1 - askedAt];
    const wasClockSet = readMinMs > maxMs || readMaxMs < minMs;
    this.#minOffsetMs = wasClockSet ? readMinMs : Math.max(minMs, readMinMs);
    this.#maxOffsetMs = wasClockSet ? readMaxMs : Math.min(maxMs, readMaxMs);
    this.#notedAt = answeredAt;
  }

  #boundsAt(monotonicMs: number): readonly [minMs: number, maxMs: number] {
    const driftMs = Math.abs(monotonicMs - this.#notedAt) * MAX_DRIFT;
    return [this.#minOffsetMs - driftMs, this.#maxOffsetMs + driftMs];
  }
}
