/**
 * An operator pauses an instance, and resumes it. Meanwhile it stands behind the barrier of failed instances (barrier.ts).
 *
 * P1 A paused instance has no deadlines: no timer or message gets past its barrier.
 * P2 The pause is independent of the status. A repair does not end it, and a resume repairs nothing.
 * P3 A repair runs at once, and the commit holds its requests and timers. It is refused if it would do anything that cannot be held.
 * P4 The pause does not count towards the timeout of a call. Every other timer keeps its time.
 * P5 A cancellation ends the pause, because its undo steps must run.
 */
import { endedRefusal, isEnded, refusal, run, taskAt, tokenOf, type StimulusOf } from './apply-stimulus.ts';
import { armTimeout } from './calls/awaited-outcomes.ts';
import { callAt, isTimeout } from './calls/guarded-calls.ts';
import { INSTANCE_PAUSED } from './halt.ts';
import type { AdvanceResult, Effect } from './state/effect.ts';
import type { Step } from './state/step.ts';

export function pauseInstance(step: Step, command: StimulusOf<'pause'>): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  if (before.pause !== undefined)
    return refusal('SUTRA.CORE.ALREADY_PAUSED', `instance ${before.instanceId} is paused already`);
  const { reason, actor = null, isSuspension } = command;
  step.pause = { atMs: step.context.nowMs, reason, actor, ...(isSuspension && { isSuspension }) };
  return step.finish();
}

/** @throws NeedsParts */
export function resumeInstance(step: Step): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  if (before.pause === undefined)
    return refusal('SUTRA.CORE.NOT_PAUSED', `instance ${before.instanceId} is not paused`);
  endPause(step);
  if (before.status === 'failed') return step.finish();
  // Variables may have been set, or the model replaced, so all joins and conditions are checked.
  for (const scope of step.scopes.values()) step.changedScopes.add(scope);
  step.isRepairing = true;
  return run(step, true);
}

/** Ends the pause, if there is one, and moves the timeouts of the calls (P4). @throws NeedsParts */
export function endPause(step: Step): void {
  const { pause } = step;
  if (pause === undefined) return;
  step.requireParts();
  step.pause = undefined;
  const { nowMs } = step.context;
  for (const timer of [...step.waits.values()]) {
    if (timer.kind !== 'timer' || !isTimeout(timer)) continue;
    const token = tokenOf(step, timer);
    // The timer of an overdue call stands for the end of its attempt's lock, which has not moved.
    if (callAt(token)?.isOverdue === true) continue;
    // A call that a repair has made during the pause gets its whole timeout, and no more.
    const latestAtMs = nowMs + (taskAt(token).timeoutMs ?? Infinity);
    const dueAtMs = Math.min(timer.dueAtMs + nowMs - pause.atMs, latestAtMs);
    if (dueAtMs <= timer.dueAtMs) continue;
    step.withdrawWait(timer);
    armTimeout(step, token, dueAtMs);
  }
}

/** Returns the refusal for a turn of a paused instance whose effects could not wait for the resume (P3), or else the result. */
export function withinPause(result: AdvanceResult): AdvanceResult {
  if (result.kind !== 'advanced' || result.effects.some(isCancellation)) return result;
  const { snapshot, effects } = result;
  const action = isEnded(snapshot) ? 'end' : effects.map(immediateAction).find((each) => each !== null);
  if (action === undefined) return result;
  const text = `instance ${snapshot.instanceId} is paused, and would ${action} at once; resume it first`;
  return refusal(INSTANCE_PAUSED, text, true);
}

function isCancellation(effect: Effect): boolean {
  return effect.kind === 'history' && (effect.event === 'cancelled' || effect.event === 'cancelling');
}

function immediateAction({ kind }: Effect): string | null {
  if (kind === 'signalThrown') return 'throw a signal';
  if (kind === 'recordWritten') return 'write to a data store';
  return kind === 'reply' ? 'send a reply' : null;
}
