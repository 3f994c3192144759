/**
 * Computes when a timer start event fires. Its first time counts from the activation of the first version that has it.
 *
 * T1 A literal time was checked when the model was compiled, so only an expression can be wrong here.
 * T2 A row stores the next time and the interval after it. The later times of a calendar cycle are computed again from the model
 * and the time at which the timer began, which give the same schedule each time.
 * T3 The times of a timer with a calendar go on after its `until`. The instances that they start fail at once (core/behaviour/start-event.ts).
 */
import { EngineError } from '../../../base/engine-error.ts';
import { Temporal, type Value } from '../../../definitions/data/values/value.ts';
import { TurnBudget } from '../../../definitions/feel.ts';
import { FIRST_DUE_AT_MS, LAST_DUE_AT_MS } from '../../../definitions/model/time/local-time.ts';
import type { OpenDays } from '../../../definitions/model/time/open-days.ts';
import { calendarMisfitOf, openTimesOf } from '../../../definitions/model/time/open-times.ts';
import type { TimerDefinition, TimerTime } from '../../../definitions/model/time/timer-definition.ts';
import { timeOfValue, WANTED_TIMES } from '../../../definitions/model/time/timer-text.ts';
import {
  firstTimesOf,
  repeatedStartOf,
  nextTimesOf,
  scheduleOf,
  writtenTimeOf,
  type Schedule,
  type TimerTimes,
} from '../../../definitions/model/time/timer-times.ts';
import { kindOf } from '../../core/data/evaluate.ts';
import { wholeMs } from '../../store/triggers/past-times.ts';
import type { StartTimerTimes } from '../../store/triggers/start-timers.ts';

/** Gives the later times of a cycle whose intervals differ. */
export type StartSchedule =
  | Schedule
  | {
      readonly kind: 'open';
      readonly time: TimerTime;
      readonly calendar: OpenDays;
      readonly begunAtMs: number;
    };

/**
 * Returns the timer's first due time and its repetitions, or null if its cycle is over. A date in the past fires at once.
 * @throws EngineError SUTRA.DEPLOYMENT.START_TIMER_INVALID
 */
export function firstTimes(timer: TimerDefinition, nowMs: number): StartTimerTimes | null {
  const time = timeOf(timer, nowMs);
  const times =
    timer.calendar === undefined
      ? firstTimesOf(time, nowMs, repeatedStartOf(timer))
      : (calendarMisfitOf(time) ?? openTimesOf(time, timer.calendar, nowMs, nowMs - 1));
  if (typeof times === 'string') {
    const message = `A timer that starts instances does not fit its calendar: ${times}`;
    throw new EngineError('SUTRA.DEPLOYMENT.START_TIMER_INVALID', message, { place: timer.place });
  }
  if (times === null) return null;
  if (!(times.dueAtMs <= LAST_DUE_AT_MS)) throw invalid(timer, 'a time after the year 9999');
  if (times.dueAtMs < FIRST_DUE_AT_MS) throw invalid(timer, 'a time too far in the past');
  return rowOf(times);
}

/** Returns the timer's next due time and repetitions after it fires at `nowMs`, or null if that was its last time. */
export function timesAfter(
  { dueAtMs, remaining, intervalMs }: StartTimerTimes,
  nowMs: number,
  schedule: StartSchedule | null = null,
): StartTimerTimes | null {
  const cycle = intervalMs === null ? null : { remaining, intervalMs };
  if (schedule === null) return rowOf(nextTimesOf({ dueAtMs, cycle }, nowMs));
  // The database keeps microseconds, and its time may read back a fraction early.
  const firedForMs = Math.round(dueAtMs);
  if (schedule.kind === 'open') return openTimesAfter(schedule, Math.max(nowMs, firedForMs));
  return rowOf(nextTimesOf({ dueAtMs: firedForMs, cycle, schedule }, nowMs));
}

function openTimesAfter(
  { time, calendar, begunAtMs }: Extract<StartSchedule, { readonly kind: 'open' }>,
  afterMs: number,
): StartTimerTimes | null {
  const times = openTimesOf(time, calendar, begunAtMs, afterMs);
  return typeof times === 'string' ? null : rowOf(times);
}

/** Returns the times that remain after the whole millisecond `afterMs`, for a timer that was armed at `begunAtMs`. */
export function timesSince(
  timer: TimerDefinition,
  begunAtMs: number,
  afterMs: number,
): StartTimerTimes | null {
  const schedule = startSchedule(timer, begunAtMs);
  let times = firstTimes(timer, begunAtMs);
  // The second round passes a time whose microseconds fall into that millisecond.
  while (times !== null && wholeMs(times.dueAtMs) <= afterMs) times = timesAfter(times, afterMs, schedule);
  return times;
}

/** Returns the first time after `afterMs`, in whole milliseconds. Times that the calendar gives also count before the timer began. */
export function startTimeAfter(timer: TimerDefinition, begunAtMs: number, afterMs: number): number | null {
  const schedule = startSchedule(timer, begunAtMs);
  if (schedule?.kind === 'open') return openTimesAfter(schedule, afterMs)?.dueAtMs ?? null;
  const time = timeOf(timer, begunAtMs);
  const cycle = time.kind === 'cycle' && 'kind' in time.cycle ? time.cycle : null;
  const isByCalendar = cycle !== null && (cycle.kind === 'cron' || cycle.start !== null);
  const times = isByCalendar ? firstTimesOf(time, afterMs, 'later') : timesSince(timer, begunAtMs, afterMs);
  return times && wholeMs(times.dueAtMs);
}

/** The schedule of a calendar cycle (T2); null for any other timer. */
export function startSchedule(timer: TimerDefinition, begunAtMs: number): StartSchedule | null {
  if (timer.kind !== 'cycle') return null;
  try {
    const time = timeOf(timer, begunAtMs);
    if (timer.calendar !== undefined) return { kind: 'open', time, calendar: timer.calendar, begunAtMs };
    return time.kind === 'cycle' && 'kind' in time.cycle ? scheduleOf(time.cycle, begunAtMs) : null;
  } catch (error) {
    // An earlier release may have armed the timer with an expression that is invalid today. The row's interval then applies.
    if (error instanceof EngineError) return null;
    throw error;
  }
}

/**
 * Returns a text that is equal for timers with equal times, however they are written. It is stored, so its form must not change.
 * @throws EngineError SUTRA.DEPLOYMENT.START_TIMER_INVALID
 */
export function timeText(timer: TimerDefinition, begunAtMs: number): string {
  const text = textOfTime(timeOf(timer, begunAtMs));
  // The days are left out, so that a new holiday does not begin the timer anew.
  return timer.calendar === undefined ? text : `${text} on open days`;
}

function textOfTime(time: TimerTime): string {
  if (time.kind === 'date') return `date ${time.dueAtMs}`;
  if (time.kind === 'duration') return `duration ${time.months ?? 0} ${time.durationMs}`;
  const { cycle } = time;
  if (!('kind' in cycle)) return `interval ${cycle.repetitions ?? '-'} ${cycle.intervalMs}`;
  if (cycle.kind === 'cron') return `cron ${cycle.dialect ?? '-'} ${cycle.text}`;
  const { repetitions, period, start, isCountedBack } = cycle;
  const anchor = start === null ? '-' : `${isCountedBack ? 'until' : 'from'} ${start.atMs} ${start.zone}`;
  return `period ${repetitions ?? '-'} ${period.months} ${period.days} ${period.ms} ${anchor}`;
}

function rowOf(times: TimerTimes | null): StartTimerTimes | null {
  return times && { dueAtMs: times.dueAtMs, ...(times.cycle ?? { remaining: null, intervalMs: null }) };
}

function timeOf(timer: TimerDefinition, nowMs: number): TimerTime {
  const written = writtenTimeOf(timer);
  if (written !== null) return written;
  const value = evaluated(timer, nowMs);
  const time = timeOfValue(timer.kind, value, timer.dialect) ?? described(value);
  if (typeof time === 'string') throw invalid(timer, time);
  return time;
}

/** The expression sees no variables: there is no instance yet. Its `now()` takes whole milliseconds. */
function evaluated(timer: TimerDefinition, nowMs: number): Value {
  try {
    return timer.expression?.evaluate(() => undefined, new TurnBudget(wholeMs(nowMs))) ?? null;
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : 'unknown error';
    throw invalid(timer, `no value: ${reason}`, cause);
  }
}

function described(value: Value): string {
  if (value === null) return 'null; there are no variables before the instance is started';
  if (value instanceof Temporal) return `the ${value.kind} ${value.text}`;
  return `a ${kindOf(value)}`;
}

function invalid(timer: TimerDefinition, got: string, cause?: unknown): EngineError {
  return new EngineError(
    'SUTRA.DEPLOYMENT.START_TIMER_INVALID',
    `A timer that starts instances needs ${WANTED_TIMES[timer.kind]}; its expression \`${timer.expression?.text ?? ''}\` gave ${got}`,
    { place: timer.place, cause },
  );
}
