/**
 * The database's present time, for code that cannot spend a round trip on it. Each heartbeat brings a reading. While this
 * machine's clock agrees with the readings, it is used. Otherwise the time counts on from a reading, by the monotonic clock.
 *
 * The estimate is shared by the whole process, as the sequence of ids is. It never decides whether a lock has expired or a
 * timer is due: statements do that.
 */

/** Clocks that differ by less than this agree. The value is a guess, above what NTP leaves in one network. */
const TOLERANCE_MS = 20;

/** The database's time minus the monotonic time, or null while this machine's clock is right. */
let offsetMs: number | null = null;

export function databaseNowMs(): number {
  return offsetMs === null ? Date.now() : Math.floor(performance.now() + offsetMs);
}

export function isOwnClockWrong(): boolean {
  return offsetMs !== null;
}

/** Takes a reading that the database made within the last `roundTripMs`. A slow reading does not replace a better estimate. */
export function noteDatabaseTime(readingMs: number, roundTripMs: number): void {
  const agrees = (nowMs: number): boolean =>
    nowMs >= readingMs - TOLERANCE_MS && nowMs <= readingMs + roundTripMs + TOLERANCE_MS;
  const estimateMs = databaseNowMs();
  if (agrees(estimateMs) && Math.abs(estimateMs - Date.now()) > TOLERANCE_MS) return;
  offsetMs = agrees(Date.now()) ? null : readingMs - performance.now();
}
