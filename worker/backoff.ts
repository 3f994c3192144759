/**
 * Computes how long to wait after a failure before the next try.
 *
 * - Waits begin at 100 ms and double, with jitter, so that many workers do not come back in one wave.
 * - In the first two minutes of an outage no wait exceeds a second, so that a worker resumes within two seconds of its end.
 * Only then do waits grow, to `maxMs`.
 * - A server that says when to come back is obeyed, up to `maxMs`.
 */

const FIRST_MS = 100;
const EAGER_MAX_MS = 1_000;
const EAGER_TIME_MS = 120_000;
/** Jitter is added to a `Retry-After`, because many callers are told the same time. */
const SERVER_WAIT_JITTER = 0.1;

export interface BackoffOptions {
  /** The longest wait must be at least 100 ms. */
  readonly maxMs: number;
  /** Returns monotonic milliseconds. */
  readonly now: () => number;
  /** Returns a number that is at least 0 and below 1. */
  readonly random: () => number;
}

export class Backoff {
  readonly #options: BackoffOptions;
  #nextMs = FIRST_MS;
  #failingSince: number | null = null;

  constructor(options: BackoffOptions) {
    this.#options = options;
  }

  reset(): void {
    this.#nextMs = FIRST_MS;
    this.#failingSince = null;
  }

  /** Returns the milliseconds to wait after a failure. `serverWaitMs` is the wait that the server asked for, if any. */
  next(serverWaitMs: number | null): number {
    const { maxMs, now, random } = this.#options;
    this.#failingSince ??= now();
    const capMs = now() - this.#failingSince < EAGER_TIME_MS ? Math.min(EAGER_MAX_MS, maxMs) : maxMs;
    const limitMs = Math.min(this.#nextMs, capMs);
    this.#nextMs = Math.min(2 * limitMs, maxMs);
    const ownMs = limitMs * (0.5 + random() / 2);
    if (serverWaitMs === null || serverWaitMs <= 0) return ownMs;
    return Math.min(serverWaitMs * (1 + SERVER_WAIT_JITTER * random()), maxMs);
  }
}

/**
 * Converts a `Retry-After` header to milliseconds from now, or returns null if it is absent or unreadable.
 * @param date the answer's `Date` header, which is by the same clock as a time in `Retry-After`
 */
export function retryAfterMs(value: string | null, date: string | null): number | null {
  if (value === null) return null;
  if (/^\d{1,9}$/.test(value.trim())) return Number(value) * 1_000;
  const untilMs = parseHttpDate(value) - (date === null ? Date.now() : parseHttpDate(date));
  return Number.isFinite(untilMs) ? Math.max(untilMs, 0) : null;
}

/** Returns NaN if the text is no date. The asctime form names no zone, and the runtime would take it for local time. */
export function parseHttpDate(text: string): number {
  return Date.parse(/:\d\d \d{4}$/.test(text) ? `${text} GMT` : text);
}
