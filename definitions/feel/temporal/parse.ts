/**
 * Parses dates, times and durations into numeric fields. Each parser returns null for an invalid string.
 *
 * - `fieldsFromText(kind, formatTemporal(fields))` gives the same fields.
 * - Parsing is strict. A value is refused if it does not exist, is outside FEEL's range, or would have to be rounded.
 *
 * The texts are those of XML Schema, with an IANA zone after `@` as the other form of an offset. Beyond them a `z` is
 * taken for a `Z`, seconds may be left out of a time (as ISO 8601 allows), and an offset may have seconds, since
 * `time(12, 0, 0, duration("PT1H2M3S"))` has such an offset.
 *
 * Source: DMN 1.5, 10.3.4.1 (the domains "date string" to "duration string").
 */
import type { TemporalKind } from '../../data/values/value.ts';
import { dayNumber, isDate } from './calendar.ts';
import { dateTimeAtInstant, dateTimeAtLocal, pointOf, type Point } from './date-time.ts';
import {
  daysTimeFields,
  MONTHS_PER_YEAR,
  NANOS_PER_DAY,
  NANOS_PER_SECOND,
  offsetZone,
  yearsMonthsFields,
  type DateFields,
  type DateTimeFields,
  type DaysTimeFields,
  type Fields,
  type TimeFields,
  type YearsMonthsFields,
  type Zone,
} from './shapes.ts';
import { isKnownZone } from './zones.ts';

/** No valid date, time or duration is longer, unless a duration's numbers have leading zeros. */
const MAX_TEXT_LENGTH = 250;

const YEAR = String.raw`-?(?:[1-9]\d{4,8}|\d{4})`;
const OFFSET = String.raw`[Zz]|[+-]\d\d:\d\d(?::\d\d)?`;
const DATE = new RegExp(String.raw`^(${YEAR})-(\d\d)-(\d\d)$`);
const DATE_WITH_OFFSET = new RegExp(String.raw`^(.+-\d\d)(${OFFSET})$`);
const TIME = new RegExp(String.raw`^(\d\d):(\d\d)(?::(\d\d)(?:\.(\d+))?)?(${OFFSET}|@.+)?$`);
const DAYS_TIME = /^(-?)P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(?=\.?\d)(\d*)(?:\.(\d*))?S)?)?$/;
const YEARS_MONTHS = /^(-?)P(?=.)(?:(\d+)Y)?(?:(\d+)M)?$/;

const parsers = {
  date: parseDate,
  time: parseTime,
  'date-time': parseDateTime,
  'days-time-duration': parseDaysTime,
  'years-months-duration': parseYearsMonths,
} satisfies Record<TemporalKind, (text: string) => Fields | null>;

export function fieldsFromText(kind: TemporalKind, text: string): Fields | null {
  return parsers[kind](text);
}

/** Returns the groups of a match, with undefined for unmatched groups. Returns null if the text does not match or is too long. */
function groupsOf(pattern: RegExp, text: string): readonly (string | undefined)[] | null {
  return text.length > MAX_TEXT_LENGTH ? null : pattern.exec(text);
}

export function parseDate(text: string): DateFields | null {
  const groups = groupsOf(DATE, text);
  if (groups === null) return null;
  const [, yearText, month, day] = groups;
  const year = Number(yearText);
  // The year `-0000` is invalid.
  if (Object.is(year, -0) || !isDate(year, Number(month), Number(day))) return null;
  return { kind: 'date', day: dayNumber(year, Number(month), Number(day)) };
}

export function parseTime(text: string): TimeFields | null {
  const read = readTime(text);
  // As a time of day, 24:00:00 is the same as 00:00:00.
  return read === null ? null : { kind: 'time', nanos: read.nanos % NANOS_PER_DAY, zone: read.zone };
}

/** Parses a date and time. A date alone means its midnight, and may have an offset, as in XML Schema. */
export function parseDateTime(text: string): DateTimeFields | null {
  if (text.length > MAX_TEXT_LENGTH) return null;
  if (text.endsWith(']')) return parseBracketed(text);
  const separator = text.indexOf('T');
  if (separator === -1) return parseMidnight(text);
  const date = parseDate(text.slice(0, separator));
  const time = readTime(text.slice(separator + 1));
  return date === null || time === null ? null : dateTimeAtLocal(endOfDay(date.day, time.nanos), time.zone);
}

/** `…+02:00[Europe/Berlin]`, as Java writes it: the offset, if there is one, gives the instant. Source: RFC 9557. */
function parseBracketed(text: string): DateTimeFields | null {
  const [, plain, id] = /^([^[\]@]+T[^[\]@]+)\[([^[\]]+)\]$/.exec(text) ?? [];
  const written = plain === undefined ? null : parseDateTime(plain);
  if (written === null || id === undefined || !isKnownZone(id)) return null;
  const zone: Zone = { kind: 'iana', id };
  return written.zone === null ? dateTimeAtLocal(written, zone) : dateTimeAtInstant(pointOf(written), zone);
}

function parseMidnight(text: string): DateTimeFields | null {
  const [, dateText = text, offsetText] = DATE_WITH_OFFSET.exec(text) ?? [];
  const date = parseDate(dateText);
  const zone = readZone(offsetText);
  return date === null || zone === undefined ? null : dateTimeAtLocal({ day: date.day, nanos: 0 }, zone);
}

/** 24:00:00 is the next day's midnight. */
function endOfDay(day: number, nanos: number): Point {
  return nanos === NANOS_PER_DAY ? { day: day + 1, nanos: 0 } : { day, nanos };
}

/** Parses a time of day with its optional zone. It accepts times up to and including 24:00:00. */
function readTime(text: string): { readonly nanos: number; readonly zone: Zone | null } | null {
  const groups = groupsOf(TIME, text);
  if (groups === null) return null;
  const [, hour, minute, second = '0', fraction = '', zoneText] = groups;
  const fractionNanos = nanosOfFraction(fraction);
  const zone = readZone(zoneText);
  if (fractionNanos === null || zone === undefined) return null;
  if (Number(minute) > 59 || Number(second) > 59) return null;
  const seconds = Number(hour) * 3_600 + Number(minute) * 60 + Number(second);
  const nanos = seconds * NANOS_PER_SECOND + fractionNanos;
  return nanos > NANOS_PER_DAY ? null : { nanos, zone };
}

/** Returns null if there is no zone, and undefined for one that is not known. */
function readZone(text: string | undefined): Zone | null | undefined {
  if (text === undefined) return null;
  if (text.startsWith('@')) {
    const id = text.slice(1);
    return isKnownZone(id) ? { kind: 'iana', id } : undefined;
  }
  if (text === 'Z' || text === 'z') return offsetZone(0) ?? undefined;
  const [hours, minutes, seconds = 0] = text.slice(1).split(':').map(Number);
  if (hours === undefined || minutes === undefined || minutes > 59 || seconds > 59) return undefined;
  const size = hours * 3_600 + minutes * 60 + seconds;
  return offsetZone(text.startsWith('-') ? 0 - size : size) ?? undefined;
}

/** Returns null if the fraction is finer than a nanosecond. */
function nanosOfFraction(digits: string): number | null {
  return /[1-9]/.test(digits.slice(9)) ? null : Number(digits.slice(0, 9).padEnd(9, '0'));
}

export function parseDaysTime(text: string): DaysTimeFields | null {
  const groups = groupsOf(DAYS_TIME, text);
  if (groups === null) return null;
  const [, sign, days = '0', hours = '0', minutes = '0', seconds, fraction = ''] = groups;
  const fractionNanos = nanosOfFraction(fraction);
  if (fractionNanos === null) return null;
  const wholeSeconds =
    ((BigInt(days) * 24n + BigInt(hours)) * 60n + BigInt(minutes)) * 60n + BigInt(seconds ?? '0');
  const nanos = wholeSeconds * BigInt(NANOS_PER_SECOND) + BigInt(fractionNanos);
  return daysTimeFields(sign === '-' ? -nanos : nanos);
}

export function parseYearsMonths(text: string): YearsMonthsFields | null {
  const groups = groupsOf(YEARS_MONTHS, text);
  if (groups === null) return null;
  const [, sign, years = '0', months = '0'] = groups;
  const total = Number(years) * MONTHS_PER_YEAR + Number(months);
  return yearsMonthsFields(sign === '-' ? 0 - total : total);
}
