/** Counts a timer again from its beginning, after a migration has changed its calendar. Its expression is not evaluated again. */
import { everyDay, isSameCalendar } from '../../../definitions/model/time/open-days.ts';
import type { TimerTime } from '../../../definitions/model/time/timer-definition.ts';
import type { TimerTimes } from '../../../definitions/model/time/timer-times.ts';
import type { Step } from '../state/step.ts';
import { timesOnCalendar } from './calendar-times.ts';
import { failingAt, memoryOf, replaceTimer, timerOf, type TimerWait } from './timer-waits.ts';

/** Gives the timers that a migration keeps the holidays of the new version. A time that a command has chosen stays. */
export function applyNewCalendars(step: Step, next: Step): void {
  for (const wait of [...next.waits.values()]) {
    const old = step.waits.get(wait.id);
    if (wait.kind !== 'timer' || old?.kind !== 'timer') continue;
    if (wait.time === undefined || wait.computedMs !== undefined) continue;
    if (!isSameCalendar(timerOf(step, old)?.calendar, timerOf(next, wait)?.calendar))
      countAgain(next, wait, wait.time);
  }
}

export function countAgain(step: Step, wait: TimerWait, time: TimerTime): void {
  const { nowMs } = step.context;
  const { armedAtMs = nowMs, firedForMs } = wait;
  // A day that has passed as a closed one does not fire afterwards.
  const passedMs = wait.kind === 'timer' ? Math.min(nowMs, wait.dueAtMs - 1) : armedAtMs;
  const memory = memoryOf(wait);
  failingAt(step, wait, memory, () => {
    const times = timesAfter(step, wait, time, Math.max(passedMs, firedForMs ?? -Infinity));
    // As at its beginning, a cycle that has no time left and has never fired is due at once.
    const last = firedForMs === undefined ? { dueAtMs: nowMs, cycle: null } : null;
    replaceTimer(step, wait, times ?? last, memory);
  });
}

/** Counts on the calendar that the timer has in the present model. A migration may have removed it. @throws ElementFailure */
export function timesAfter(step: Step, wait: TimerWait, time: TimerTime, afterMs: number): TimerTimes | null {
  const calendar = timerOf(step, wait)?.calendar ?? everyDay('');
  const { elementId, armedAtMs = afterMs } = wait;
  return timesOnCalendar(step, { elementId, calendar, time, armedAtMs, afterMs });
}
