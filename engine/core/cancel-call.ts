/** Cancels one called instance. Its caller takes no results and does not continue after the call activity. */
import { calledInstanceGone, endedRefusal, isEnded, run, type StimulusOf } from './apply-stimulus.ts';
import { keepOtherFailures } from './barrier.ts';
import { cancel } from './cancel.ts';
import { EndedActivities } from './compensation/left-undo-steps.ts';
import { interruptActivity } from './semantics/interrupt.ts';
import { dropRun, openRuns } from './semantics/loops.ts';
import type { AdvanceResult } from './state/effect.ts';
import { isRun, removeJoining, type LiveToken } from './state/live-state.ts';
import { activeRunCount } from './state/loop-facts.ts';
import type { Step } from './state/step.ts';

/** @throws NeedsParts, NeedsRequests, NeedsCalledDeployments, NeedsUndelivered */
export function cancelCall(step: Step, { callId, reason }: StimulusOf<'cancelCall'>): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  step.requireParts();
  const call = step.scopes.get(callId)?.owner ?? null;
  if (call === null) return calledInstanceGone(step, callId);
  const token = outermostWithOnly(call);
  if (token === null) return cancel(step, { kind: 'cancel', reason });
  const ended = new EndedActivities(step);
  cancelToken(step, token, ended);
  ended.addToHistory();
  return run(step, before.status === 'failed' && !keepOtherFailures(step));
}

/** Interrupts the token's activity and removes the token, without taking any outgoing flow. */
export function cancelToken(step: Step, token: LiveToken, ended: EndedActivities): void {
  ended.end(token, () => interruptActivity(step, token));
  if (token.state === 'joining') removeJoining(token);
  const { owner } = token.scope;
  if (owner === null || !isRun(token)) {
    step.removeToken(token);
    return;
  }
  dropRun(step, token);
  openRuns(step, owner);
}

/** Whether the activity or process around the token would be left empty without it. */
export function isOnlyOne(token: LiveToken): boolean {
  const { tokens, owner } = token.scope;
  return tokens.size === 1 && !(isRun(token) && owner !== null && activeRunCount(owner) > 1);
}

/** Returns the token of the outermost activity that would be empty without `token`, or null if the whole process would be. */
export function outermostWithOnly(token: LiveToken): LiveToken | null {
  if (!isOnlyOne(token)) return token;
  return token.scope.owner && outermostWithOnly(token.scope.owner);
}
