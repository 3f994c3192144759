/**
 * Defines the numeric fields by which dates, times and durations are represented in calculations.
 *
 * - Fields say exactly what the text says: nothing is kept that cannot be printed and read again.
 * - They are within FEEL's limits; the functions that make them give null where they would not be.
 * - Numbers are safe integers. Only the nanoseconds of a duration need more, and are a bigint.
 */

export const NANOS_PER_SECOND = 1_000_000_000;
export const SECONDS_PER_DAY = 86_400;
export const NANOS_PER_DAY = SECONDS_PER_DAY * NANOS_PER_SECOND;
export const MONTHS_PER_YEAR = 12;

/**
 * A duration has fewer nanoseconds than this (some 10^17 years, either way), so that their number is one that FEEL can hold.
 * The distance between any two dates is far below.
 */
const NANOS_LIMIT = 10n ** 34n;

/** The largest offset from UTC, either way. Source: DMN 1.5, table 66; XML Schema part 2, dateTime. */
const MAX_OFFSET_SECONDS = 14 * 3_600;

/** A zone is an offset from UTC, or the name of an IANA zone. */
export type Zone =
  | { readonly kind: 'offset'; readonly seconds: number }
  | { readonly kind: 'iana'; readonly id: string };

export const UTC: Zone = { kind: 'offset', seconds: 0 };

export interface DateFields {
  readonly kind: 'date';
  /** The days since 1970-01-01. */
  readonly day: number;
}

export interface TimeFields {
  readonly kind: 'time';
  /** The nanoseconds since midnight. */
  readonly nanos: number;
  /** The time zone, or null for a local time. */
  readonly zone: Zone | null;
}

export interface DateTimeFields {
  readonly kind: 'date-time';
  /** The local date, in days since 1970-01-01. */
  readonly day: number;
  /** The nanoseconds since local midnight. */
  readonly nanos: number;
  /** The time zone, or null for a local date and time. */
  readonly zone: Zone | null;
  /** The zone's offset from UTC at this time, or 0 if there is no zone. */
  readonly offsetSeconds: number;
}

export interface DaysTimeFields {
  readonly kind: 'days-time-duration';
  readonly nanos: bigint;
}

export interface YearsMonthsFields {
  readonly kind: 'years-months-duration';
  readonly months: number;
}

export type Fields = DateFields | TimeFields | DateTimeFields | DaysTimeFields | YearsMonthsFields;

export function daysTimeFields(nanos: bigint): DaysTimeFields | null {
  return nanos < NANOS_LIMIT && nanos > -NANOS_LIMIT ? { kind: 'days-time-duration', nanos } : null;
}

export function yearsMonthsFields(months: number): YearsMonthsFields | null {
  return Number.isSafeInteger(months) ? { kind: 'years-months-duration', months } : null;
}

export function offsetZone(seconds: number): Zone | null {
  if (!Number.isInteger(seconds) || Math.abs(seconds) > MAX_OFFSET_SECONDS) return null;
  return { kind: 'offset', seconds };
}
