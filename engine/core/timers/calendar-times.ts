/** Computes the due times of an instance's timers that have a calendar (definitions/model/time/open-times.ts). */
import { LAST_DUE_AT_MS } from '../../../definitions/model/time/local-time.ts';
import { passedEndOf, type OpenDays } from '../../../definitions/model/time/open-days.ts';
import { calendarMisfitOf, openTimesOf } from '../../../definitions/model/time/open-times.ts';
import type { TimerTime } from '../../../definitions/model/time/timer-definition.ts';
import type { TimerTimes } from '../../../definitions/model/time/timer-times.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { Step } from '../state/step.ts';

/** Units of the turn's budget for a cron expression, a period of months or days, or a calendar. A guess: a few look-ups of a zone's offset. */
export const CALENDAR_UNITS = 1_000;

export interface Counting {
  readonly elementId: string;
  readonly calendar: OpenDays;
  readonly time: TimerTime;
  readonly armedAtMs: number;
  /** A cycle's times up to this one have passed. */
  readonly afterMs: number;
}

/** Returns null if a cycle has no time left. @throws ElementFailure */
export function timesOnCalendar(step: Step, counting: Counting): TimerTimes | null {
  const { elementId, calendar, time, armedAtMs, afterMs } = counting;
  step.budget.spend(CALENDAR_UNITS);
  const times = calendarMisfitOf(time) ?? openTimesOf(time, calendar, armedAtMs, afterMs);
  if (times === null) return null;
  if (typeof times === 'string' || times.dueAtMs > LAST_DUE_AT_MS) {
    const problem = typeof times === 'string' ? times : 'it would be due after the year 9999';
    const message = `the timer at ${elementId} does not fit the calendar ${calendar.name}: ${problem}`;
    throw new ElementFailure('SUTRA.CORE.TIMER_VALUE_INVALID', message);
  }
  checkCalendarEnd(elementId, calendar, times.dueAtMs);
  return times;
}

/** Nobody knows whether a day after `until` is open. @throws ElementFailure */
export function checkCalendarEnd(elementId: string, calendar: OpenDays, atMs: number): void {
  const until = passedEndOf(calendar, atMs);
  if (until === null) return;
  const message = `the timer at ${elementId} passes ${until}, where the calendar ${calendar.name} ends; deploy a version with a later until, migrate the instance to it, and retry`;
  throw new ElementFailure('SUTRA.CORE.CALENDAR_ENDED', message);
}

/** Copies the time alone, because a written one is part of its timer's definition. */
export function plainTime(time: TimerTime): TimerTime {
  if (time.kind === 'date') return { kind: 'date', dueAtMs: time.dueAtMs };
  return time.kind === 'cycle'
    ? { kind: 'cycle', cycle: time.cycle }
    : { kind: 'duration', durationMs: time.durationMs };
}
