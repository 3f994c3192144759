/** Exponential backoff. Every growing delay of the engine uses this formula; the worker SDK, which imports nothing, has a copy. */

/** Returns the delay after `failureCount` failures in a row. It starts at `initialMs` and grows up to `maxMs`. */
export function growingDelayMs(
  failureCount: number,
  initialMs: number,
  maxMs: number,
  multiplier = 2,
): number {
  // A power that is too large is infinite, and zero times that is not a number.
  if (initialMs === 0) return 0;
  return Math.min(maxMs, initialMs * multiplier ** Math.max(failureCount - 1, 0));
}

/**
 * Keeps half of the delay and draws the other half. Full jitter (0 to the delay) spreads a little better, but draws
 * delays near zero, which would call a struggling service again at once.
 *
 * @param random from 0, below 1
 */
export function equalJitter(delayMs: number, random: number): number {
  return delayMs / 2 + (delayMs / 2) * random;
}

export interface BackoffSettings {
  /** The delay after the first failure, before jitter. */
  readonly baseDelayMs: number;
  /** No delay is longer, however many failures. */
  readonly maxDelayMs: number;
  /** Spreads the delays at random, so that calls that failed together are not retried together. */
  readonly jitter: boolean;
}

/** A doubling delay, with equal jitter if the settings ask for it. */
export function backoffDelayMs(settings: BackoffSettings, failures: number, random: () => number): number {
  const delayMs = growingDelayMs(failures, settings.baseDelayMs, settings.maxDelayMs);
  return settings.jitter ? equalJitter(delayMs, random()) : delayMs;
}
