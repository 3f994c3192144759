/** Parses the ISO-8601 strings that need a calendar: periods with months and years, and dates with a zone name. */
import { parseDuration, parseInstant } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { addMonths } from '../../feel/temporal/calendar.ts';
import { DAY_MS, instantOf, isZoneName, offsetAt } from './local-time.ts';
import type { Period, ZonedTime } from './timer-definition.ts';

const PERIOD = /^P(?=.)(?:(\d{1,9})Y)?(?:(\d{1,9})M)?(?:(\d{1,9})W)?(?:(\d{1,9})D)?(T.+)?$/;
const UNIT_MS: Readonly<Record<string, number>> = {
  W: 7 * DAY_MS,
  D: DAY_MS,
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
};

/** @returns the period, or a sentence that says what is wrong with the text */
export function parsePeriod(text: string): Period | string {
  const match: readonly (string | undefined)[] | null = PERIOD.exec(text);
  const [, years = 0, months = 0, weeks = 0, days = 0, time = 'T0S'] = match ?? [];
  const exact = parseDuration(match === null ? text : `P${time}`);
  if (!exact.ok) {
    if (/^P[^T]*[YM]/.test(text))
      return `${quoteText(text)} is not a duration: write whole years, months and days, as P1Y6M or P1MT12H`;
    const whole = parseDuration(text);
    return whole.ok ? exact.message : whole.message;
  }
  return {
    months: Number(years) * 12 + Number(months),
    days: Number(weeks) * 7 + Number(days),
    ms: exact.ms,
  };
}

/** Parses a period that an expression gave. A division can give any fraction, which is rounded to milliseconds. */
export function parseComputedPeriod(text: string): Period | string {
  const [, whole, fraction, unit = ''] = /^(P[^.]*\d)(\.\d+)([WDHMS])$/.exec(text) ?? [];
  if (whole === undefined || (unit === 'M' && !whole.includes('T'))) return parsePeriod(text);
  const period = parsePeriod(whole + unit);
  if (typeof period === 'string') return parsePeriod(text);
  return { ...period, ms: period.ms + Math.round(Number(fraction) * (UNIT_MS[unit] ?? 0)) };
}

/** Adds months and days to a time. A month that is too short gives its last day. A result beyond the calendar is infinite. */
export function plusDate(ms: number, months: number, days: number): number {
  if (months === 0) return ms + days * DAY_MS;
  const day = Math.floor(ms / DAY_MS);
  return ms + ((addMonths(day, months) ?? months * Infinity) - day + days) * DAY_MS;
}

const ZONED = /^(\d{4}-\d\d-\d\d)(T[\d:.]{5,40})?(Z|[+-]\d\d:?\d\d)?(?:\[([^\]]{1,64})\]|@(.{1,64}))?$/;

/**
 * Reads a date and time with an offset, a zone name in brackets or after `@`, or both. With both, the offset gives the
 * instant and the zone gives the calendar, as in `java.time`.
 * @param isLenient also takes what Camunda 7 takes: no zone (which means UTC), no time, or an offset as `+0200`
 * @returns the time, or a sentence that says what is wrong with the text
 */
export function parseZonedTime(text: string, isLenient = false): ZonedTime | string {
  const match: readonly (string | undefined)[] | null = ZONED.exec(text);
  const [, date, time = isLenient ? 'T00:00' : '', written, bracketed, name = bracketed] = match ?? [];
  if (name !== undefined && !isZoneName(name)) {
    return `${quoteText(name)} is not a known time zone: write an IANA name such as Europe/Berlin`;
  }
  const offset = isLenient ? written?.replace(/^([+-]\d\d)(\d\d)$/, '$1:$2') : written;
  const shown = parseInstant(`${date ?? ''}${time}Z`);
  const instant = parseInstant(
    `${date ?? ''}${time}${offset ?? (name !== undefined || isLenient ? 'Z' : '')}`,
  );
  if (!shown.ok || !instant.ok)
    return describeInvalidTime(text, name === undefined ? text : `${date ?? ''}${time}${offset ?? 'Z'}`);
  if (name === undefined) return { atMs: instant.ms, localMs: shown.ms, zone: shown.ms - instant.ms };
  return offset === undefined
    ? { atMs: instantOf(name, shown.ms), localMs: shown.ms, zone: name }
    : { atMs: instant.ms, localMs: instant.ms + offsetAt(name, instant.ms), zone: name };
}

function describeInvalidTime(text: string, withoutZone: string): string {
  const plain = parseInstant(withoutZone);
  return plain.ok
    ? `${quoteText(text)} is not a date and time`
    : plain.message.replace(quoteText(withoutZone), () => quoteText(text));
}
