/** Formats numbers and times for display. */
import { engineNowMs } from '../api/engine-time.ts';

// The formatters are shared, because `toLocaleString` would create one for each of a table's hundreds of cells.
const COUNTS = new Intl.NumberFormat('en-US');
const INSTANTS = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'long' });

export function formatCount(count: number): string {
  return COUNTS.format(count);
}

export function plural(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
}

export function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const;

/** Returns the largest unit that fits into a duration twice, so that 47 hours do not read as 1 day. */
export function unitOf(ms: number): readonly [unit: string, ms: number] {
  return UNITS.find(([, each]) => ms >= 2 * each) ?? ['ms', 1];
}

export function formatDuration(ms: number): string {
  const [unit, size] = unitOf(ms);
  return `${Math.max(0, Math.floor(ms / size))} ${unit}`;
}

/** Formats a retention for a sentence. */
export function formatPeriod(ms: number): string {
  return ms % 86_400_000 === 0 ? plural(ms / 86_400_000, 'day') : formatMeasured(ms);
}

/** Formats a duration with a decimal place where it matters, so that measured times can be compared. */
export function formatMeasured(ms: number): string {
  const [unit, size] = unitOf(ms);
  return `${Number((ms / size).toFixed(size > 1 && ms < 100 * size ? 1 : 0))} ${unit}`;
}

export function formatRelative(instant: string): string {
  const ageMs = engineNowMs() - Date.parse(instant);
  if (Math.abs(ageMs) < 2_000) return 'just now';
  return ageMs > 0 ? `${formatDuration(ageMs)} ago` : `in ${formatDuration(-ageMs)}`;
}

export function formatInstant(instant: string | number): string {
  return INSTANTS.format(new Date(instant));
}

/** Returns the end of an id, because ids that were created at the same time begin alike. */
export function shortId(id: string): string {
  return id.slice(-8);
}
