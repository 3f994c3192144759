/**
 * Lets a scan of due rows start behind the dead rows that a held snapshot keeps at the front of an index.
 *
 * A position is an age: rows that have been due for longer are known to be dead. An age needs no clock but the database's and a
 * stopwatch. A row can still appear in front of the position, as when a worker gives a task back. So the position expires, and a
 * full pass finds such rows and sets it anew.
 */

/** A row is due from the start of its transaction, and seen only after the commit. This time is a guess at a slow commit. */
const COMMIT_MARGIN_MS = 500;

/** A position lasts for this time, and longer if full passes would otherwise take more than a tenth of the time. */
const MIN_LIFETIME_MS = 1_000;
const LIFETIME_FACTOR = 10;

export class ScanPosition {
  /** Times are those of the monotonic clock. */
  #dueSince: number;
  readonly #expiresAt: number;

  /** Call this when a full pass has ended. @param lateMs the time for which the first live row had been due, or 0 if none was */
  constructor(startedAt: number, lateMs: number) {
    const now = performance.now();
    this.#dueSince = startedAt - lateMs;
    this.#expiresAt = now + Math.max(MIN_LIFETIME_MS, LIFETIME_FACTOR * (now - startedAt));
  }

  /** The next scan reads only the rows that have been due for at most this long. */
  get maxLateMs(): number {
    return performance.now() - this.#dueSince + COMMIT_MARGIN_MS;
  }

  /** This is 0 or less once a full pass is needed. */
  get remainingMs(): number {
    return this.#expiresAt - performance.now();
  }

  /** Moves the position to the first live row of a later scan. */
  advance(startedAt: number, lateMs: number): void {
    this.#dueSince = startedAt - lateMs;
  }
}
