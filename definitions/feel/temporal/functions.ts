/**
 * Implements FEEL's functions that create dates, times and durations, and its calendar functions.
 *
 * They return null for an argument outside their domain, including a `Temporal` of the wrong kind. The caller checks all other
 * argument types.
 *
 * Source: DMN 1.5, 10.3.4.1 (conversion), 10.3.4.9 (temporal functions), 10.3.4.12 (`now`, `today`). That a date's time is
 * midnight UTC comes from the standard's conformance tests.
 */
import { toText } from '../../data/values/number-text.ts';
import type { FeelNumber } from '../../data/values/number.ts';
import type { Temporal } from '../../data/values/value.ts';
import * as calendar from './calendar.ts';
import { dateTimeAtInstant, dateTimeAtLocal } from './date-time.ts';
import { fieldsOf, temporalOf } from './fields.ts';
import { parseDate, parseDateTime, parseDaysTime, parseTime, parseYearsMonths } from './parse.ts';
import {
  MONTHS_PER_YEAR,
  NANOS_PER_SECOND,
  offsetZone,
  SECONDS_PER_DAY,
  UTC,
  yearsMonthsFields,
  type DateFields,
  type DateTimeFields,
  type Zone,
} from './shapes.ts';

const MS_PER_DAY = SECONDS_PER_DAY * 1_000;
const NANOS_PER_MS = 1_000_000;

const WEEKDAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'] as const;
const MONTHS = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
] as const;

/** Implements `date(from)` for a string, a date and time, or a date. */
export function dateFrom(from: string | Temporal): Temporal | null {
  if (typeof from === 'string') return temporalOf(parseDate(from));
  const fields = fieldsOf(from);
  if (fields.kind === 'date') return from;
  return fields.kind === 'date-time' ? temporalOf({ kind: 'date', day: fields.day }) : null;
}

/** Implements `date(year, month, day)`. */
export function dateOf(year: FeelNumber, month: FeelNumber, day: FeelNumber): Temporal | null {
  // A number that needs a `Decimal` has too many digits to be a year, month or day.
  if (typeof year !== 'number' || typeof month !== 'number' || typeof day !== 'number') return null;
  if (!calendar.isDate(year, month, day)) return null;
  return temporalOf({ kind: 'date', day: calendar.dayNumber(year, month, day) });
}

/** Implements `time(from)` for a string, a time, a date and time, or a date. */
export function timeFrom(from: string | Temporal): Temporal | null {
  if (typeof from === 'string') return temporalOf(parseTime(from));
  const fields = fieldsOf(from);
  if (fields.kind === 'time') return from;
  if (fields.kind === 'date') return temporalOf({ kind: 'time', nanos: 0, zone: UTC });
  if (fields.kind !== 'date-time') return null;
  return temporalOf({ kind: 'time', nanos: fields.nanos, zone: fields.zone });
}

/** Implements `time(hour, minute, second, offset?)`. The second may have nine decimal places. Without an offset the time is local. */
export function timeOf(
  hour: FeelNumber,
  minute: FeelNumber,
  second: FeelNumber,
  offset: Temporal | null,
): Temporal | null {
  if (!isIntegerTo(hour, 23) || !isIntegerTo(minute, 59)) return null;
  const nanos = nanosOfSecond(second);
  const zone = offset === null ? null : zoneOf(offset);
  if (nanos === null || zone === undefined) return null;
  return temporalOf({ kind: 'time', nanos: (hour * 60 + minute) * 60 * NANOS_PER_SECOND + nanos, zone });
}

/** Implements `date and time(from)` for a string or a date and time. A string with only a date means its midnight. */
export function dateTimeFrom(from: string | Temporal): Temporal | null {
  if (typeof from === 'string') return temporalOf(parseDateTime(from));
  return from.kind === 'date-time' ? from : null;
}

/** Implements `date and time(date, time)`. If the first argument has a time of its own, that time is ignored. */
export function dateTimeOf(date: Temporal, time: Temporal): Temporal | null {
  const day = dayOf(date);
  const clock = fieldsOf(time);
  if (day === null || clock.kind !== 'time') return null;
  return temporalOf(dateTimeAtLocal({ day, nanos: clock.nanos }, clock.zone));
}

/** Implements `duration(from)`, which parses either a days and time duration or a years and months duration. */
export function durationFrom(text: string): Temporal | null {
  return temporalOf(parseYearsMonths(text) ?? parseDaysTime(text));
}

/** Reads the text of `@"text"` as a date, a time, a date and time, or a duration. */
export function temporalFromText(text: string): Temporal | null {
  if (/^-?P/.test(text)) return durationFrom(text);
  if (text.includes('T')) return temporalOf(parseDateTime(text) ?? parseTime(text));
  return temporalOf(parseDate(text) ?? parseTime(text));
}

/**
 * `years and months duration(from, to)`: the complete months between two calendar dates, negative when `to` is earlier.
 * The time of day and the zone do not count. Source: the standard's conformance tests (1121).
 */
export function yearsMonthsBetween(from: Temporal, to: Temporal): Temporal | null {
  const start = dayOf(from);
  const end = dayOf(to);
  return start === null || end === null ? null : temporalOf(yearsMonthsFields(completeMonths(start, end)));
}

/** Implements `day of year(date)` for a date, or a date and time. */
export function dayOfYear(date: Temporal): number | null {
  const day = dayOf(date);
  return day === null ? null : calendar.dayOfYear(day);
}

/** `day of week(date)`: `Monday` and so on. */
export function dayOfWeek(date: Temporal): string | null {
  const day = dayOf(date);
  return day === null ? null : (WEEKDAYS[calendar.weekday(day) - 1] ?? null);
}

/** `month of year(date)`: `January` and so on. */
export function monthOfYear(date: Temporal): string | null {
  const day = dayOf(date);
  return day === null ? null : (MONTHS[calendar.civilDate(day).month - 1] ?? null);
}

/** `week of year(date)`, by ISO 8601. */
export function weekOfYear(date: Temporal): number | null {
  const day = dayOf(date);
  return day === null ? null : calendar.weekOfYear(day);
}

/** Implements `now()`, in UTC. @param nowMs whole milliseconds since the epoch */
export function now(nowMs: number): Temporal | null {
  const day = Math.floor(nowMs / MS_PER_DAY);
  return temporalOf(dateTimeAtInstant({ day, nanos: (nowMs - day * MS_PER_DAY) * NANOS_PER_MS }, UTC));
}

/** Implements `today()`, in UTC. @param nowMs milliseconds since the epoch */
export function today(nowMs: number): Temporal {
  return temporalOf({ kind: 'date', day: Math.floor(nowMs / MS_PER_DAY) });
}

function isIntegerTo(n: FeelNumber, max: number): n is number {
  return typeof n === 'number' && Number.isInteger(n) && n >= 0 && n <= max;
}

/** Returns null if the second is not within a minute, or is finer than a nanosecond. */
function nanosOfSecond(second: FeelNumber): number | null {
  // A number that needs a `Decimal` has too many digits to be a valid second.
  if (typeof second !== 'number' || second < 0 || second >= 60) return null;
  const [whole = '', fraction = ''] = toText(second).split('.');
  return fraction.length > 9 ? null : Number(whole + fraction.padEnd(9, '0'));
}

/** Returns undefined if the value is no valid offset from UTC. */
function zoneOf(offset: Temporal): Zone | undefined {
  const fields = fieldsOf(offset);
  if (fields.kind !== 'days-time-duration') return undefined;
  return offsetZone(Number(fields.nanos) / NANOS_PER_SECOND) ?? undefined;
}

function dateOrDateTime(temporal: Temporal): DateFields | DateTimeFields | null {
  const fields = fieldsOf(temporal);
  return fields.kind === 'date' || fields.kind === 'date-time' ? fields : null;
}

function dayOf(date: Temporal): number | null {
  return dateOrDateTime(date)?.day ?? null;
}

function completeMonths(startDay: number, endDay: number): number {
  const from = calendar.civilDate(startDay);
  const to = calendar.civilDate(endDay);
  const months = (to.year - from.year) * MONTHS_PER_YEAR + to.month - from.month;
  if (months > 0 && to.day < from.day) return months - 1;
  return months < 0 && to.day > from.day ? months + 1 : months;
}
