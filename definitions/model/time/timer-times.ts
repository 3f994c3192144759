/**
 * Computes when a timer fires first, and when it fires again. The caller passes the time; nothing here reads a clock.
 *
 * Missed times fire once together, and each counts as a repetition. The n-th time of a period is counted from its start, so a
 * monthly cycle that starts on the 31st returns to the 31st after February, and a late firing shifts nothing. Months and days
 * follow the calendar in the zone of the start. Hours, minutes and seconds are exact.
 */
import { RecentMemo } from '../../feel/temporal/recent-memo.ts';
import { plusDate } from './calendar-text.ts';
import { nextCronTime } from './cron-times.ts';
import { parseCron, type Cron } from './cron.ts';
import { DAY_MS, instantOf, LAST_DUE_AT_MS, type Zone } from './local-time.ts';
import type {
  CalendarCycle,
  CronCycle,
  Period,
  TimerDefinition,
  TimerTime,
  ZonedTime,
} from './timer-definition.ts';

/** A calendar cycle that has begun. It is plain data, because snapshots store it. */
export type Schedule =
  | CronCycle
  | {
      readonly kind: 'period';
      readonly period: Period;
      readonly start: ZonedTime;
      /** This is the index of the last time, where the start has the index 0. It is null if the cycle never ends. */
      readonly lastIndex: number | null;
      /** A cycle that is counted back from time 0 begins at this index, or with null has no beginning. The default is 0. */
      readonly firstIndex?: number | null;
    };

export interface TimerTimes {
  /** The due time is in milliseconds since the epoch. A time in the past is due at once. */
  readonly dueAtMs: number;
  /** This is null if the timer fires once. `remaining` counts the later firings, and is null if they never end. */
  readonly cycle: { readonly remaining: number | null; readonly intervalMs: number } | null;
  /** Gives the later times of a cycle whose intervals differ. */
  readonly schedule?: Schedule;
}

/**
 * Says which times of a calendar cycle count when the timer begins. `later` takes only future times, and `from-now` also a start
 * that is exactly now. `catch-up` also fires once for all times that have passed.
 */
export type FirstTime = 'later' | 'from-now' | 'catch-up';

/** Returns the time that the model spells out, or null if the timer has an expression. */
export function writtenTimeOf(timer: TimerDefinition): TimerTime | null {
  return timer.expression === null ? (timer as TimerTime) : null;
}

/** Returns null if all times of the cycle have passed. The due time may be after `LAST_DUE_AT_MS`. */
export function firstTimesOf(time: TimerTime, nowMs: number, first: FirstTime): TimerTimes | null {
  if (time.kind === 'date') return { dueAtMs: time.dueAtMs, cycle: null };
  if (time.kind === 'duration')
    return { dueAtMs: plusDate(nowMs, time.months ?? 0, 0) + time.durationMs, cycle: null };
  const { cycle } = time;
  if (!('kind' in cycle)) {
    const { repetitions, intervalMs } = cycle;
    return {
      dueAtMs: nowMs + intervalMs,
      cycle: { remaining: repetitions === null ? null : repetitions - 1, intervalMs },
    };
  }
  const schedule = scheduleOf(cycle, nowMs);
  const startMs = cycle.kind === 'period' ? (cycle.start?.atMs ?? Infinity) : Infinity;
  const isDue =
    first === 'catch-up' ? startMs <= nowMs : first === 'from-now' && startMs === Math.floor(nowMs);
  if (isDue) return timesAt(schedule, nowMs);
  // Without a start the first time is still to come, however far away it is.
  if (schedule.kind === 'period' && startMs === Infinity) return timesAt(schedule, periodTime(schedule, 1));
  return timesAfterInstant(schedule, nowMs);
}

/** Returns the times that remain after a firing at `nowMs`, or null if that firing was the last. */
export function nextTimesOf({ dueAtMs, cycle, schedule }: TimerTimes, nowMs: number): TimerTimes | null {
  if (cycle === null) return null;
  // A turn's time is the start of its transaction, which may be just before the timer came due.
  const firedAtMs = Math.max(nowMs, dueAtMs);
  if (schedule !== undefined) return timesAfterInstant(schedule, firedAtMs);
  const { remaining, intervalMs } = cycle;
  const passed = Math.floor((firedAtMs - dueAtMs) / intervalMs) + 1;
  const nextDueAtMs = dueAtMs + passed * intervalMs;
  if ((remaining !== null && remaining < passed) || nextDueAtMs > LAST_DUE_AT_MS) return null;
  return {
    dueAtMs: nextDueAtMs,
    cycle: { remaining: remaining === null ? null : remaining - passed, intervalMs },
  };
}

/** A period without a start counts from `begunAtMs`, in UTC, and first fires one period later. */
export function scheduleOf(cycle: CalendarCycle, begunAtMs: number): Schedule {
  if (cycle.kind === 'cron') return cycle;
  const { repetitions, period, start } = cycle;
  if (cycle.isCountedBack === true && start !== null) {
    const firstIndex = repetitions === null ? null : 1 - repetitions;
    return { kind: 'period', period, start, lastIndex: 0, firstIndex };
  }
  const atMs = Math.floor(begunAtMs);
  const lastIndex = repetitions === null || start === null ? repetitions : repetitions - 1;
  return { kind: 'period', period, start: start ?? { atMs, localMs: atMs, zone: 0 }, lastIndex };
}

function timesAfterInstant(schedule: Schedule, afterMs: number): TimerTimes | null {
  const next = timeAfter(schedule, afterMs);
  return next === null ? null : timesAt(schedule, next.atMs);
}

function timesAt(schedule: Schedule, dueAtMs: number): TimerTimes {
  const next = dueAtMs > LAST_DUE_AT_MS ? null : timeAfter(schedule, dueAtMs);
  if (next === null) return { dueAtMs, cycle: null };
  return { dueAtMs, cycle: { remaining: next.count, intervalMs: next.atMs - dueAtMs }, schedule };
}

/** Returns the first time after `afterMs`, or null. A cron expression that names no zone is read in `zone`. */
export function timeOfSchedule(schedule: Schedule, afterMs: number, zone: Zone): number | null {
  if (schedule.kind !== 'cron') return timeAfter(schedule, afterMs)?.atMs ?? null;
  const cron = cronOf(schedule);
  return nextCronTime({ ...cron, zone: cron.zone ?? zone }, afterMs);
}

/** This is the mean length of a month in the Gregorian calendar. */
const MONTH_MS = 30.436875 * DAY_MS;

/** Returns the first time after `afterMs`, and the number of times from that one on, which is null if they are not counted. */
function timeAfter(schedule: Schedule, afterMs: number): { atMs: number; count: number | null } | null {
  if (schedule.kind === 'cron') {
    const atMs = nextCronTime(cronOf(schedule), afterMs);
    return atMs === null ? null : { atMs, count: null };
  }
  const { period, start, lastIndex, firstIndex = 0 } = schedule;
  const meanMs = period.months * MONTH_MS + period.days * DAY_MS + period.ms;
  // The estimate is off by less than one period, so this starts at or before the answer.
  let index = Math.max(firstIndex ?? -Infinity, Math.floor((afterMs - start.atMs) / meanMs) - 1);
  while (periodTime(schedule, index) <= afterMs) index += 1;
  const atMs = periodTime(schedule, index);
  if ((lastIndex !== null && index > lastIndex) || atMs > LAST_DUE_AT_MS) return null;
  return { atMs, count: lastIndex === null ? null : lastIndex - index + 1 };
}

function periodTime({ period, start }: Schedule & { kind: 'period' }, index: number): number {
  const { months, days, ms } = period;
  if (index === 0 || months + days === 0) return start.atMs + index * ms;
  const localMs = plusDate(start.localMs, index * months, index * days);
  return localMs > LAST_DUE_AT_MS + DAY_MS ? localMs : instantOf(start.zone, localMs) + index * ms;
}

const MAX_CRONS = 200;
const crons = new RecentMemo<Cron>(MAX_CRONS);

function cronOf({ text, dialect }: CronCycle): Cron {
  const key = `${dialect ?? ''} ${text}`;
  const cron = crons.get(key) ?? parseCron(text, dialect);
  if (typeof cron === 'string') throw new Error(`a stored schedule cannot be read: ${cron}`);
  crons.set(key, cron);
  return cron;
}

/** Says which times count when a repeating timer begins. Camunda 8 fires once for those that have passed. */
export function repeatedStartOf({ dialect }: TimerDefinition): 'catch-up' | 'from-now' {
  return dialect === 'camunda8' ? 'catch-up' : 'from-now';
}
