/**
 * Finds the next instant that a cron expression matches.
 *
 * An expression that names hours fires once for each matching local time. A time that the clocks skip is later by the length of
 * the gap, and a time that they show twice fires the first time. An expression that matches every hour follows the clocks as they
 * are, so its intervals stay even.
 */
import { civilDate, dayNumber, daysInMonth, weekday } from '../../feel/temporal/calendar.ts';
import type { Cron } from './cron.ts';
import { DAY_MS, dayAndSecond, LAST_DUE_AT_MS, offsetAt, SECOND_MS, type Zone } from './local-time.ts';

/** The rarest day that exists, 29 February on a given day of the week, comes at least every 40 years. */
const HORIZON_YEARS = 41;

/** Returns the first match after `afterMs`, or null if there is none. */
export function nextCronTime(cron: Cron, afterMs: number): number | null {
  let fromMs = afterMs;
  for (;;) {
    const atMs = nextByNearbyOffsets(cron, fromMs);
    if (atMs === null || atMs > LAST_DUE_AT_MS) return null;
    if (cron.zone === null || atMs <= fromMs + DAY_MS) return atMs;
    // The zone's offset may have changed by that time, so the search is repeated from shortly before it.
    fromMs = atMs - DAY_MS / 2;
  }
}

/** The result is exact if it is within a day, because no zone changes its offset twice in two days. */
function nextByNearbyOffsets(cron: Cron, afterMs: number): number | null {
  const zone = cron.zone ?? 0;
  const early = offsetAt(zone, afterMs - DAY_MS);
  const late = offsetAt(zone, afterMs + DAY_MS);
  const first = nextAtOffset(cron, afterMs, early);
  if (early === late) return first;
  const changeMs = changeBetween(zone, afterMs - DAY_MS, afterMs + DAY_MS);
  const shiftMs = cron.hours.length === 24 ? 0 : late - early;
  const second = nextAtOffset(cron, Math.max(afterMs, changeMs + Math.max(-shiftMs, 0) - 1), late);
  const isFirstValid = first !== null && first < changeMs + Math.max(shiftMs, 0);
  return isFirstValid ? Math.min(first, second ?? first) : second;
}

/** The first instant at which the zone has the offset of `toMs`. */
function changeBetween(zone: Zone, fromMs: number, toMs: number): number {
  const late = offsetAt(zone, toMs);
  let [before, after] = [Math.floor(fromMs / SECOND_MS), Math.floor(toMs / SECOND_MS)];
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (offsetAt(zone, middle * SECOND_MS) === late) after = middle;
    else before = middle;
  }
  return after * SECOND_MS;
}

function nextAtOffset(cron: Cron, afterMs: number, offsetMs: number): number | null {
  const [today, second] = dayAndSecond(afterMs + offsetMs);
  for (const day of daysFrom(cron, today)) {
    const time = timeFrom(cron, day === today ? second + 1 : 0);
    if (time !== null) return day * DAY_MS + time * SECOND_MS - offsetMs;
  }
  return null;
}

/** Yields the day numbers that the expression matches, in order. */
function* daysFrom({ years, months, isOn }: Cron, firstDay: number): Generator<number> {
  const { year: firstYear } = civilDate(firstDay);
  for (const year of years ?? Array.from({ length: HORIZON_YEARS }, (_, index) => firstYear + index)) {
    if (year < firstYear) continue;
    for (const month of months) {
      const length = daysInMonth(year, month);
      const before = dayNumber(year, month, 1) - 1;
      for (let day = Math.max(1, firstDay - before); day <= length; day += 1) {
        if (isOn(day, weekday(before + day) % 7, length)) yield before + day;
      }
    }
  }
}

/** The first matching second of a day that is not before `from`. */
function timeFrom({ hours, minutes, seconds }: Cron, from: number): number | null {
  for (const hour of hours) {
    if ((hour + 1) * 3_600 <= from) continue;
    for (const minute of minutes) {
      const start = hour * 3_600 + minute * 60;
      const second = start + 60 <= from ? undefined : seconds.find((each) => start + each >= from);
      if (second !== undefined) return start + second;
    }
  }
  return null;
}
