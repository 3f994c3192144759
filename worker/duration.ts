/** ISO-8601 durations, read as strictly as the server reads them: `PT30S`, `PT1H30M`, `P1D`, `P2W`. */

const NUMBER = String.raw`(\d+(?:\.\d+)?)`;
const DURATION = new RegExp(
  `^P(?:${NUMBER}W|(?=.)(?:${NUMBER}D)?(?:T(?=.)(?:${NUMBER}H)?(?:${NUMBER}M)?(?:${NUMBER}S)?)?)$`,
);
/** Milliseconds of weeks, days, hours, minutes and seconds: the groups of `DURATION`. */
const UNIT_MS = [604_800_000, 86_400_000, 3_600_000, 60_000, 1_000];
const MAX_TEXT_LENGTH = 100;

/** Returns milliseconds, or null if the text is not a duration of whole milliseconds. */
export function parseDuration(text: string): number | null {
  const match = text.length <= MAX_TEXT_LENGTH ? DURATION.exec(text) : null;
  if (match === null) return null;
  const parts = match.slice(1).flatMap((digits: string | undefined, index) => {
    const unitMs = UNIT_MS[index];
    return digits === undefined || unitMs === undefined ? [] : [{ digits, unitMs }];
  });
  if (parts.slice(0, -1).some(({ digits }) => digits.includes('.'))) return null;
  let totalMs = 0n;
  for (const { digits, unitMs } of parts) {
    // The sum uses integers, because in doubles 530.786 days are not a whole number of milliseconds.
    const [whole = '', fraction = ''] = digits.split('.');
    const scale = 10n ** BigInt(fraction.length);
    const scaledMs = BigInt(whole + fraction) * BigInt(unitMs);
    if (scaledMs % scale !== 0n) return null;
    totalMs += scaledMs / scale;
  }
  return totalMs <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(totalMs) : null;
}

/** @param ms a non-negative whole number. */
export function formatDuration(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  const millis = ms % 1_000;
  return millis === 0
    ? `PT${seconds}S`
    : `PT${seconds}.${String(millis).padStart(3, '0').replace(/0+$/, '')}S`;
}

/** Suggests `PT30M` for `P30M`, which is thirty months. Returns the end of a sentence, or an empty string. */
export function minutesHint(value: unknown): string {
  return typeof value === 'string' && /^P\d{1,9}M$/.test(value)
    ? `; for minutes, write PT${value.slice(1)}`
    : '';
}
