/**
 * Computes the times of a timer that has a calendar. The caller checks them against the calendar's `until`.
 *
 * - A duration counts open days, and keeps the local time. A date on a closed day moves to the next open day, at the same local time.
 * - A cycle leaves out its times on closed days, and those are no repetitions. Without a zone of its own it has the calendar's.
 * - All times follow from the moment at which the timer began, so they can be counted again with another calendar.
 */
import { DAY_MS, instantOf, LAST_DUE_AT_MS, offsetAt } from './local-time.ts';
import { isOpenDay, localDayOf, openDayAfter, type OpenDays } from './open-days.ts';
import type { CalendarCycle, RepeatingInterval, TimerTime } from './timer-definition.ts';
import { timeOfSchedule, type Schedule, type TimerTimes } from './timer-times.ts';

/** A cycle with a count is walked from its start at each firing. This many steps take a few milliseconds. */
export const MAX_OPEN_REPETITIONS = 1_000;

/** A cycle that misses the open days of the week this often in a row never meets one. A yearly cycle needs up to 12 tries. */
const MAX_MISSES = 100;

export const ONLY_DAYS = 'a calendar counts whole days only, as in P3D';
export const NO_HOURS =
  'a calendar has no hours; repeat by whole days, as in R/P1D, or name the hours in a cron expression';
export const NO_OPEN_DAY = 'all its times are on closed days';

type Cycle = RepeatingInterval | CalendarCycle;

/** Says why a time cannot have a calendar, or returns null if it can. */
export function calendarMisfitOf(time: TimerTime): string | null {
  if (time.kind === 'date') return null;
  if (time.kind === 'duration')
    return time.months === undefined && time.durationMs % DAY_MS === 0 ? null : ONLY_DAYS;
  const { cycle } = time;
  if ('text' in cycle) return null;
  if (('period' in cycle ? cycle.period.ms : cycle.intervalMs % DAY_MS) !== 0) return NO_HOURS;
  return (cycle.repetitions ?? 0) > MAX_OPEN_REPETITIONS
    ? `a cycle with a calendar can have a count of at most ${MAX_OPEN_REPETITIONS}; leave it out to repeat without end`
    : null;
}

/**
 * Returns the times of a timer that began at `begunAtMs`. The due time may be after `LAST_DUE_AT_MS`.
 * @param afterMs a cycle's times up to this one have passed
 * @returns null if a cycle has no time left, and `NO_OPEN_DAY` if it never meets an open day
 */
export function openTimesOf(
  time: TimerTime,
  calendar: OpenDays,
  begunAtMs: number,
  afterMs: number,
): TimerTimes | typeof NO_OPEN_DAY | null {
  if (time.kind === 'date') return { dueAtMs: plusOpenDays(calendar, time.dueAtMs, 0), cycle: null };
  if (time.kind === 'duration')
    return { dueAtMs: plusOpenDays(calendar, begunAtMs, Math.max(time.durationMs / DAY_MS, 0)), cycle: null };
  const { schedule, fromMs } = endlessScheduleOf(time.cycle, calendar, Math.floor(begunAtMs));
  let left = 'repetitions' in time.cycle ? time.cycle.repetitions : null;
  let dueAtMs = openTimeAfter(schedule, calendar, left === null ? Math.max(fromMs, afterMs) : fromMs);
  while (left !== null && typeof dueAtMs === 'number' && dueAtMs <= afterMs) {
    left -= 1;
    dueAtMs = left === 0 ? null : openTimeAfter(schedule, calendar, dueAtMs);
  }
  if (typeof dueAtMs !== 'number') return dueAtMs;
  const nextMs = left === 1 ? null : openTimeAfter(schedule, calendar, dueAtMs);
  if (typeof nextMs !== 'number') return { dueAtMs, cycle: null };
  return { dueAtMs, cycle: { remaining: left === null ? null : left - 1, intervalMs: nextMs - dueAtMs } };
}

function plusOpenDays(calendar: OpenDays, fromMs: number, count: number): number {
  const localMs = fromMs + offsetAt(calendar.zone, fromMs);
  const day = Math.floor(localMs / DAY_MS);
  if (fromMs + count * DAY_MS > LAST_DUE_AT_MS) return Infinity;
  const days = openDayAfter(calendar, day, count) - day;
  if (fromMs + days * DAY_MS > LAST_DUE_AT_MS) return Infinity;
  // In the hour that the clocks show twice, the local time alone would give the earlier one.
  return days === 0 ? fromMs : instantOf(calendar.zone, localMs + days * DAY_MS);
}

/** Returns the cycle without its count. Its times are those after `fromMs`. */
function endlessScheduleOf(
  cycle: Cycle,
  { zone }: OpenDays,
  begunAtMs: number,
): { readonly schedule: Schedule; readonly fromMs: number } {
  if ('text' in cycle) return { schedule: cycle, fromMs: -Infinity };
  const period = 'period' in cycle ? cycle.period : { months: 0, days: cycle.intervalMs / DAY_MS, ms: 0 };
  const given = 'period' in cycle ? cycle.start : null;
  const start = given ?? { atMs: begunAtMs, localMs: begunAtMs + offsetAt(zone, begunAtMs), zone };
  const schedule = { kind: 'period', period, start, lastIndex: null } as const;
  return { schedule, fromMs: given === null ? begunAtMs : given.atMs - 1 };
}

function openTimeAfter(
  schedule: Schedule,
  calendar: OpenDays,
  afterMs: number,
): number | typeof NO_OPEN_DAY | null {
  let fromMs = afterMs;
  for (let misses = 0; misses < MAX_MISSES + calendar.closedDays.length; misses += 1) {
    const atMs = timeOfSchedule(schedule, fromMs, calendar.zone);
    if (atMs === null) return null;
    const day = localDayOf(calendar, atMs);
    if (isOpenDay(calendar, day)) return atMs;
    fromMs = Math.max(atMs, instantOf(calendar.zone, openDayAfter(calendar, day, 1) * DAY_MS) - 1);
  }
  return NO_OPEN_DAY;
}
