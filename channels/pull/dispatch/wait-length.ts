/**
 * How long a fetch waits in vain. In a crowd, long waits end on a common beat: a process that is woken for each of them
 * by itself spends most of its time on being woken (`npm run bench:waiting`).
 *
 * W1 Never longer than was asked, which the operator's ceiling bounds; shorter by less than `BEAT_MS`.
 * W2 Short waits, and all waits where few fetches wait, are as long as was asked.
 */

/** Guesses. Of 10,000 waits of a minute, some 40 end together, which takes a few milliseconds. */
export const BEAT_MS = 250;
export const CROWD = 1_000;
export const LONG_WAIT_MS = 10_000;

/** @param nowMs by a monotonic clock */
export function waitLengthMs(askedMs: number, waitingCount: number, nowMs: number): number {
  if (waitingCount < CROWD || askedMs < LONG_WAIT_MS) return askedMs;
  return askedMs - Math.floor((nowMs + askedMs) % BEAT_MS);
}
