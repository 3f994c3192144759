/** Reads the delay that a handler asks for before the next attempt, in the forms in which other systems give it. */
import { parseHttpDate } from './backoff.ts';
import { formatDuration, parseDuration } from './duration.ts';

/** An ISO 8601 duration, a number of seconds, a time, or the text of a `Retry-After` header. */
export type RetryAfter = string | number | Date;

const NUMBER = String.raw`(\d+(?:\.\d+)?)`;
/** Unlike the engine, this takes years, months and parts of a millisecond, because a delay may be rounded up. */
const ANY_DURATION = new RegExp(
  `^P(?=.)(?:${NUMBER}Y)?(?:${NUMBER}M)?(?:${NUMBER}W)?(?:${NUMBER}D)?(?:T(?=.)(?:${NUMBER}H)?(?:${NUMBER}M)?(?:${NUMBER}S)?)?$`,
);
const UNIT_SECONDS = [366 * 86_400, 31 * 86_400, 7 * 86_400, 86_400, 3_600, 60, 1];
/** A century is over every ceiling. A longer delay, such as `Infinity`, could not be written as a duration. */
const CENTURY_MS = 36_600 * 86_400_000;

/** Returns whole milliseconds, or null if the value has none of the forms. A time that has passed gives 0. */
export function delayMsOf(value: unknown): number | null {
  const ms = rawMsOf(value);
  return ms >= 0 ? Math.min(Math.ceil(ms), CENTURY_MS) : null;
}

/** Returns an ISO 8601 duration. A value that is no delay keeps its text, so that the engine's refusal can name it. */
export function delayTextOf(value: RetryAfter): string {
  if (typeof value === 'string' && parseDuration(value) !== null) return value;
  const ms = delayMsOf(value);
  return ms === null ? String(value) : formatDuration(ms);
}

function rawMsOf(value: unknown): number {
  if (typeof value === 'number') return value * 1_000;
  // `instanceof` would miss a date of another realm, such as Jest's.
  if (Object.prototype.toString.call(value) === '[object Date]') return msUntil(Number(value));
  if (typeof value !== 'string') return NaN;
  const text = value.trim();
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1_000;
  // Without a time of day, the runtime would take almost any text with a number for a date.
  if (/\d\d:\d\d:\d\d/.test(text)) return msUntil(parseHttpDate(text));
  const parts = ANY_DURATION.exec(text);
  if (parts === null) return NaN;
  return UNIT_SECONDS.reduce((ms, seconds, index) => ms + Number(parts[index + 1] ?? 0) * seconds * 1_000, 0);
}

function msUntil(atMs: number): number {
  return Math.max(atMs - Date.now(), 0);
}
