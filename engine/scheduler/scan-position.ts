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

/** Runs one kind of scan again and again, each time from the first row that the last one found. */
export class PositionedScan {
  #position: ScanPosition | null = null;
  #wasPartial = false;

  get position(): ScanPosition | null {
    return this.#position;
  }

  /** If the last scan may have missed a row, this is the time until a full pass will find it. Otherwise it is null. */
  get fullPassInMs(): number | null {
    return this.#wasPartial ? Math.max(this.#position?.remainingMs ?? 0, 0) : null;
  }

  /** @param scan returns due rows, the longest due first. It gets null for a full pass. */
  async read<Row extends { readonly lateMs: number }>(
    wantsPosition: boolean,
    scan: (maxLateMs: number | null) => Promise<readonly Row[]>,
  ): Promise<readonly Row[]> {
    const startedAt = performance.now();
    const position = this.#position !== null && this.#position.remainingMs > 0 ? this.#position : null;
    this.#wasPartial = position !== null;
    const rows = await scan(position?.maxLateMs ?? null);
    const lateMs = rows[0]?.lateMs ?? 0;
    if (position !== null) position.advance(startedAt, lateMs);
    else this.#position = wantsPosition ? new ScanPosition(startedAt, lateMs) : null;
    return rows;
  }
}
