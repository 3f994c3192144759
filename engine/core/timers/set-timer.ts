/** Moves one timer on an operator's command. A failed or paused instance takes this too. */
import { endedRefusal, isEnded, refusal, runUnlessHalted, type StimulusOf } from '../apply-stimulus.ts';
import { waitForTime } from '../semantics/event-waits.ts';
import type { AdvanceResult } from '../state/effect.ts';
import type { Step } from '../state/step.ts';
import { memoryOf } from './timer-waits.ts';

export function setTimer(step: Step, { waitId, dueAtMs }: StimulusOf<'setTimer'>): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  const wait = step.waits.get(waitId);
  if (wait?.kind !== 'timer') {
    step.requireParts();
    return refusal('SUTRA.CORE.WAIT_GONE', `instance ${before.instanceId} has no timer ${waitId}`);
  }
  const { elementId, trigger = 0, cycle = null, schedule } = wait;
  if (wait.purpose !== 'event') {
    const owner = wait.purpose === 'loop' ? 'a loop' : 'a call';
    return refusal(
      'SUTRA.CORE.TIMER_NOT_MOVABLE',
      `the timer ${waitId} at ${elementId} belongs to ${owner}, and is no timer of the model`,
    );
  }
  step.withdrawWait(wait);
  const times = { dueAtMs, cycle, ...(schedule && { schedule }) };
  const memory = { ...memoryOf(wait), computedMs: wait.computedMs ?? wait.dueAtMs };
  waitForTime(step, step.holderOf(wait), elementId, times, trigger, memory);
  step.historyIn(step.scopeOf(wait), 'timerMoved', elementId, { dueAtMs });
  // The end of a block may have waited for the timer.
  return runUnlessHalted(step);
}
