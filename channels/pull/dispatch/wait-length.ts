/**
 * The timeout of a long poll. With many waiting fetches, long timeouts are aligned so that they share a timer tick. Otherwise the
 * engine would spend most of its time waking up for each one.
 *
 * W1 A wait is never longer than requested, which the operator's ceiling limits. It is shorter by less than `ALIGNMENT_MS`.
 * W2 Short waits, and all waits while few fetches are waiting, last exactly as long as requested.
 */

/** These values are guesses. With 10,000 waits of a minute, about 40 end together, which takes a few milliseconds. */
export const ALIGNMENT_MS = 250;
export const MIN_ALIGNED_FETCHES = 1_000;
export const LONG_WAIT_MS = 10_000;

/** @param nowMs by a monotonic clock */
export function waitLengthMs(requestedMs: number, waitingCount: number, nowMs: number): number {
  if (waitingCount < MIN_ALIGNED_FETCHES || requestedMs < LONG_WAIT_MS) return requestedMs;
  return requestedMs - Math.floor((nowMs + requestedMs) % ALIGNMENT_MS);
}
