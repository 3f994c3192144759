/** Computes when a timer of an instance is first due. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { Temporal } from '../../../definitions/data/values/value.ts';
import { FIRST_DUE_AT_MS, LAST_DUE_AT_MS } from '../../../definitions/model/time/local-time.ts';
import type { OpenDays } from '../../../definitions/model/time/open-days.ts';
import type { TimerDefinition, TimerTime } from '../../../definitions/model/time/timer-definition.ts';
import { timeOfValue, WANTED_TIMES } from '../../../definitions/model/time/timer-text.ts';
import {
  firstTimesOf,
  repeatedStartOf,
  writtenTimeOf,
  type TimerTimes,
} from '../../../definitions/model/time/timer-times.ts';
import { quotable } from '../secrets/site-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { TimerMemory } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { CALENDAR_UNITS, plainTime, timesOnCalendar } from '../timers/calendar-times.ts';
import { evaluate, kindOf, type Site } from './evaluate.ts';

export interface FirstTimes extends TimerTimes {
  /** The wait of a timer with a calendar must keep these. */
  readonly memory?: TimerMemory;
}

/**
 * Computes a timer's first due time. A cycle whose times have all passed is due at once, or the token would wait for ever.
 * @param isRepeated whether the event is non-interrupting, so that it fires at each time of a cycle
 * @throws ElementFailure
 */
export function timerTimes(step: Step, site: Site, timer: TimerDefinition, isRepeated: boolean): FirstTimes {
  const time = writtenTimeOf(timer) ?? evaluated(step, site, timer);
  if (timer.calendar !== undefined) return firstOpenTimes(step, site, timer.calendar, time, isRepeated);
  // Reading the turn's time costs the batch a round trip, and a date does not need it.
  let nowMs = time.kind === 'date' ? 0 : step.context.nowMs;
  if (time.kind === 'cycle' && 'kind' in time.cycle) {
    step.budget.spend(CALENDAR_UNITS);
    // A loop that comes back to the event must wait for a later time than the one that has just fired.
    nowMs = Math.max(nowMs, step.firedDueAtMs);
  }
  const first = isRepeated ? repeatedStartOf(timer) : 'later';
  const times = firstTimesOf(time, nowMs, first) ?? { dueAtMs: nowMs, cycle: null };
  if (!(times.dueAtMs <= LAST_DUE_AT_MS)) invalid(site, timer, 'a time after the year 9999');
  return times.dueAtMs >= FIRST_DUE_AT_MS ? times : invalid(site, timer, 'a time too far in the past');
}

function firstOpenTimes(
  step: Step,
  site: Site,
  calendar: OpenDays,
  time: TimerTime,
  isRepeated: boolean,
): FirstTimes {
  const armedAtMs = time.kind === 'date' ? 0 : step.context.nowMs;
  const startsNow =
    time.kind === 'cycle' && 'start' in time.cycle && time.cycle.start?.atMs === Math.floor(armedAtMs);
  const afterMs = Math.max(isRepeated && startsNow ? armedAtMs - 1 : armedAtMs, step.firedDueAtMs);
  const times = timesOnCalendar(step, { elementId: site.elementId, calendar, time, armedAtMs, afterMs });
  const memory = { time: plainTime(time), ...(time.kind !== 'date' && { armedAtMs }) };
  return { ...(times ?? { dueAtMs: armedAtMs, cycle: null }), memory };
}

function evaluated(step: Step, site: Site, timer: TimerDefinition): TimerTime {
  if (timer.expression === null) throw new InvariantError(`the timer of ${site.elementId} has no time`);
  const value = evaluate(step, site, timer.expression);
  const time = timeOfValue(timer.kind, value, timer.dialect);
  if (time !== null && typeof time !== 'string') return time;
  // A string may be sensitive, so the message does not quote it.
  return invalid(
    site,
    timer,
    value instanceof Temporal
      ? `the ${value.kind} ${quotable(site, timer.expression, value.text)}`
      : `a ${kindOf(value)}`,
  );
}

function invalid(site: Site, { kind }: TimerDefinition, what: string): never {
  throw new ElementFailure(
    'SUTRA.CORE.TIMER_VALUE_INVALID',
    `the timer at ${site.elementId} needs ${WANTED_TIMES[kind]}, and got ${what}`,
  );
}
