/**
 * Formats times for people. Lists show ages, which are quick to read. A single item shows RFC 3339 instants in UTC, which can be
 * compared with a log.
 */
const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
] as const;

/** Returns true for an instant at least a second ahead. The engine's time comes from the Date header, which has whole seconds. */
function isAhead(instant: string | null, nowMs: number): boolean {
  return Date.parse(instant ?? '') - nowMs >= 1000;
}

/** Returns an age such as `3 h`, or `in 3 h` for the future. An invalid instant gives an empty string. */
export function ageOf(instant: string | null, nowMs: number): string {
  const atMs = Date.parse(instant ?? '');
  if (Number.isNaN(atMs)) return '';
  const passed = nowMs - atMs;
  return isAhead(instant, nowMs) ? `in ${lengthOfTime(-passed)}` : lengthOfTime(Math.max(passed, 0));
}

/** Returns a string such as `2026-03-01T10:00:00.000Z (3 h ago)`. */
export function instantWithAge(instant: string | null, nowMs: number): string {
  const age = ageOf(instant, nowMs);
  if (instant === null || age === '') return '';
  return `${instant} (${age.startsWith('in ') ? age : `${age} ago`})`;
}

/** Formats a duration in the largest unit that fits into it, rounded down. */
function lengthOfTime(ms: number): string {
  const [unit, size] = UNITS.find(([, each]) => ms >= each) ?? UNITS[3];
  return `${String(Math.floor(ms / size))} ${unit}`;
}

/** Formats a duration with up to one decimal place, such as `850 ms` or `2.4 s`. Null gives an empty string. */
export function measuredTime(ms: number | null): string {
  if (ms === null) return '';
  const [unit, size] = UNITS.find(([, each]) => ms >= each) ?? ['ms', 1];
  return `${String(Math.round((10 * ms) / size) / 10)} ${unit}`;
}
