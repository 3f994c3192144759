/**
 * Compares dates, times and durations.
 *
 * C1 Only values of the same kind can be compared. Two times, or dates and times, must both have a zone or both have none.
 * C2 Values with a zone are compared as instants, whether the zone is an offset, `Z` or a name.
 * C3 The order of comparable values is total, and agrees with the sign of their difference.
 *
 * Source: DMN 1.5, 10.3.2.2 and tables 53 and 54. For `<`, the standard gives a local time the other operand's offset. That would
 * make the order cyclic and contradict `=` and `-`, so C1 applies to all operators.
 */
import type { Temporal } from '../../data/values/value.ts';
import { pointOf, timeOffset } from './date-time.ts';
import { fieldsOf } from './fields.ts';
import { formatTemporal } from './print.ts';
import { NANOS_PER_SECOND, type DateTimeFields, type TimeFields } from './shapes.ts';

export type Order = -1 | 0 | 1;

/**
 * Returns -1, 0 or 1 if `left` is before, equal to or after `right`, and null if they cannot be compared (C1).
 * @param nowMs the instant at which the offset of a time of day in a named zone is looked up
 */
export function compareTemporals(left: Temporal, right: Temporal, nowMs: number): Order | null {
  const a = fieldsOf(left);
  const b = fieldsOf(right);
  if (a.kind === 'date' && b.kind === 'date') return orderOf(a.day, b.day);
  if (a.kind === 'time' && b.kind === 'time') return compareTimes(a, b, nowMs);
  if (a.kind === 'date-time' && b.kind === 'date-time') return compareDateTimes(a, b);
  if (a.kind === 'days-time-duration' && b.kind === a.kind) return orderOf(a.nanos, b.nanos);
  if (a.kind === 'years-months-duration' && b.kind === a.kind) return orderOf(a.months, b.months);
  return null;
}

/** Implements `=` for dates, times and durations. Returns null if they cannot be compared (C1). */
export function equalTemporals(left: Temporal, right: Temporal, nowMs: number): boolean | null {
  const order = compareTemporals(left, right, nowMs);
  return order === null ? null : order === 0;
}

/** `is()`: whether the two are the same value in the same form, so that nothing can tell them apart. */
export function isSameTemporal(left: Temporal, right: Temporal): boolean {
  if (left.kind !== right.kind) return false;
  return left.text === right.text || formatTemporal(fieldsOf(left)) === formatTemporal(fieldsOf(right));
}

function compareTimes(a: TimeFields, b: TimeFields, nowMs: number): Order | null {
  const difference = nanosBetweenTimes(a, b, nowMs);
  return difference === null ? null : orderOf(difference, 0);
}

/** Returns the nanoseconds from time `b` to time `a`, taken on the same local day, or null if only one of them has a zone. */
export function nanosBetweenTimes(a: TimeFields, b: TimeFields, nowMs: number): number | null {
  const offset = timeOffset(a, nowMs);
  const otherOffset = timeOffset(b, nowMs);
  if (offset === null || otherOffset === null) {
    return offset === otherOffset ? a.nanos - b.nanos : null;
  }
  return a.nanos - b.nanos - (offset - otherOffset) * NANOS_PER_SECOND;
}

function compareDateTimes(a: DateTimeFields, b: DateTimeFields): Order | null {
  if ((a.zone === null) !== (b.zone === null)) return null;
  const point = pointOf(a);
  const other = pointOf(b);
  return point.day === other.day ? orderOf(point.nanos, other.nanos) : orderOf(point.day, other.day);
}

function orderOf<T extends number | bigint>(left: T, right: T): Order {
  return left < right ? -1 : left > right ? 1 : 0;
}
