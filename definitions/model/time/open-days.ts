/** A calendar of `package.yaml` says which days are open. Days are numbered from 1970-01-01, on the clocks of its zone. */
import { weekday } from '../../feel/temporal/calendar.ts';
import { DAY_MS, offsetAt, type Zone } from './local-time.ts';

export interface OpenDays {
  readonly name: string;
  readonly zone: Zone;
  /** The open days of the week, from 1 for Monday to 7 for Sunday. The list is not empty. */
  readonly weekdays: readonly number[];
  /** These days are closed although their day of the week is open. They are sorted and distinct. */
  readonly closedDays: readonly number[];
  /** The closed days are known up to this day, or with null for ever. */
  readonly lastDay: number | null;
}

/** This stands for a calendar that is not at hand, as when a file is checked without its package. */
export function everyDay(name: string): OpenDays {
  return { name, zone: 0, weekdays: [1, 2, 3, 4, 5, 6, 7], closedDays: [], lastDay: null };
}

export function localDayOf({ zone }: OpenDays, atMs: number): number {
  return Math.floor((atMs + offsetAt(zone, atMs)) / DAY_MS);
}

export function isOpenDay(calendar: OpenDays, day: number): boolean {
  return (
    calendar.weekdays.includes(weekday(day)) && closedUpTo(calendar, day) === closedUpTo(calendar, day - 1)
  );
}

/** Returns the open day that is the `count`-th after `day`. With a count of 0 it is the first open day from `day` on. */
export function openDayAfter(calendar: OpenDays, day: number, count: number): number {
  let reached = count === 0 ? day - 1 : day;
  let left = Math.max(count, 1);
  while (left > 0) {
    // Whole weeks are passed at once, so the work does not grow with the count.
    const weeks = Math.floor((left - 1) / calendar.weekdays.length);
    const next = reached + (weeks === 0 ? 1 : weeks * 7);
    if (weeks === 0) left -= isOpenDay(calendar, next) ? 1 : 0;
    else
      left -= weeks * calendar.weekdays.length - closedUpTo(calendar, next) + closedUpTo(calendar, reached);
    reached = next;
  }
  return reached;
}

/** Returns the calendar's `until` if the time is on a later day, or else null. */
export function passedEndOf(calendar: OpenDays, atMs: number): string | null {
  const { lastDay } = calendar;
  if (lastDay === null || localDayOf(calendar, atMs) <= lastDay) return null;
  return new Date(lastDay * DAY_MS).toISOString().slice(0, 10);
}

export function isSameCalendar(one: OpenDays | undefined, other: OpenDays | undefined): boolean {
  const textOf = (calendar: OpenDays | undefined): string =>
    JSON.stringify([calendar?.zone, calendar?.weekdays, calendar?.closedDays, calendar?.lastDay]);
  return textOf(one) === textOf(other);
}

/** Counts the closed days up to and including `day`, by binary search. */
function closedUpTo({ closedDays }: OpenDays, day: number): number {
  let low = 0;
  let high = closedDays.length;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((closedDays[middle] ?? Infinity) <= day) low = middle + 1;
    else high = middle;
  }
  return low;
}
