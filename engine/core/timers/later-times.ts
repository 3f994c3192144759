/** Lets a non-interrupting timer that has just fired wait again. Its row is deleted when it fires, so it goes on as a new wait. */
import { followedBy } from '../../../definitions/model/time/following-timers.ts';
import { nextTimesOf } from '../../../definitions/model/time/timer-times.ts';
import { waitForTime } from '../semantics/event-waits.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { timesAfter } from './count-again.ts';
import { TimerInputs } from './timer-inputs.ts';
import { addIdleTimer, memoryOf, timerOf, valueOf } from './timer-waits.ts';

export function awaitLaterTimes(step: Step, fired: WaitOf<'timer'>): void {
  const { cycle, elementId, trigger = 0, time } = fired;
  if (cycle === undefined) {
    const timer = timerOf(step, fired);
    if (timer === null || followedBy(timer, step.scopeOf(fired).graph.rules) === null) return;
    // After an operator has fired the timer early, any date that is still to come counts as a later one.
    const latestMs = step.stimulus?.kind === 'fireTimer' ? step.context.nowMs : Infinity;
    addIdleTimer(step, fired, { ...memoryOf(fired), firedForMs: Math.min(valueOf(fired), latestMs) });
    return;
  }
  const holder = step.holderOf(fired);
  // A command moves one time of a cycle, and leaves the later ones.
  const dueAtMs = fired.computedMs ?? fired.dueAtMs;
  const firedForMs = Math.max(step.context.nowMs, fired.dueAtMs, dueAtMs);
  if (time === undefined) {
    const times = nextTimesOf({ ...fired, dueAtMs, cycle }, firedForMs);
    if (times !== null) waitForTime(step, holder, elementId, times, trigger);
    return;
  }
  const memory = { ...memoryOf(fired), firedForMs };
  try {
    const times = timesAfter(step, fired, time, firedForMs);
    if (times !== null) waitForTime(step, holder, elementId, times, trigger, memory);
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    // The handler may end the timer in this turn, so `followVariables` raises the failure afterwards.
    addIdleTimer(step, fired, { ...memory, hasFailed: true });
    step.root.writes.timerInputs ??= new TimerInputs();
  }
}
