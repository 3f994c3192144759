/**
 * Applies the stimuli that tell the outcome of an interrupted call. A failed instance takes them too, because a
 * worker's lock does not last until a repair.
 */
import { takesMessageType } from '../../definitions/model/message-types.ts';
import { endedRefusal, isEnded, refusal, run, type StimulusOf } from './apply-stimulus.ts';
import {
  awaitReport,
  requestOf,
  scopeOfCall,
  settleCall,
  settleWithoutResult,
  takeLateResult,
  variablesOfResult,
} from './compensation/interrupted-calls.ts';
import { findWait, shareAlias, sourceOf } from './data/correlation.ts';
import { admitMessage } from './messages/admit-message.ts';
import type { AdvanceResult } from './state/effect.ts';
import { hasIncident, lacksOutcome, type InterruptedCall } from './state/interrupted-call.ts';
import type { Step } from './state/step.ts';
import type { Stimulus } from './state/stimulus.ts';

/** Applies a stimulus that reports the outcome of an interrupted call. Returns null if it concerns no such call. */
export function takeLateReport(step: Step, stimulus: Stimulus): AdvanceResult | null {
  const call = step.interruptedCalls?.all.find(
    (each) => lacksOutcome(each) && concerns(step, stimulus, each),
  );
  if (call === undefined) return null;
  if (stimulus.kind === 'message') {
    const scope = scopeOfCall(step, call);
    const admission = admitMessage(
      step.budget,
      scope,
      sourceOf(scope.graph.node(call.elementId)),
      stimulus.message,
    );
    if (admission.kind === 'refused') return admission;
    takeLateResult(step, call, stimulus.message);
  } else if (stimulus.kind === 'callError') settleCall(step, call, 'failed');
  else checkRequest(step, call, stimulus);
  return runUnlessFailed(step);
}

function concerns(step: Step, stimulus: Stimulus, call: InterruptedCall): boolean {
  // An attempt that ends without a result sets a timer under the call's own id.
  if (stimulus.kind === 'timer')
    return call.timer !== null && [call.id, call.timer.id].includes(stimulus.waitId);
  if (stimulus.kind === 'callError' || stimulus.kind === 'callFailed')
    return stimulus.key === call.idempotencyKey;
  if (stimulus.kind !== 'message' || stimulus.processes !== undefined) return false;
  const { key, channel, aliases, message } = stimulus;
  if (key === call.idempotencyKey) return channel === call.channel || channel === call.requestChannel;
  if (channel !== call.channel || !shareAlias(call.aliases, aliases)) return false;
  const source = sourceOf(scopeOfCall(step, call).graph.node(call.elementId));
  const isOfOtherCall =
    step.interruptedCalls?.all.some(({ idempotencyKey }) => idempotencyKey === key) === true;
  if (isOfOtherCall || findWait(step, stimulus) !== undefined) return false;
  return source === null || takesMessageType(source, message.messageType);
}

function checkRequest(step: Step, call: InterruptedCall, stimulus: Stimulus): void {
  const failure = stimulus.kind === 'callFailed' ? stimulus : null;
  const request = requestOf(step, call.idempotencyKey) ?? { busyUntilMs: null, isInDoubt: true };
  if (failure !== null || request.busyUntilMs === null) {
    const doubt = failure?.doubt ?? request.doubt ?? null;
    settleWithoutResult(step, call, { ...request, doubt });
    return;
  }
  awaitReport(step, call, request.busyUntilMs);
}

/** Settles an interrupted call with the outcome that an operator has looked up in the called system. */
export function resolveCall(
  step: Step,
  { interruptedCallId, undo }: StimulusOf<'resolveCall'>,
): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  const call = step.interruptedCalls?.all.find(({ id }) => id === interruptedCallId);
  if (call === undefined || (call.state !== 'unknown' && !hasIncident(call))) {
    const text = `instance ${before.instanceId} has no interrupted call ${interruptedCallId} whose outcome is unknown`;
    const advice =
      call?.state === 'awaited'
        ? 'its report may still come'
        : 'if it has an incident, finish the undoing at its target, then let it go';
    return refusal('SUTRA.CORE.CALL_NOT_RESOLVABLE', `${text}; ${advice}`);
  }
  if (undo === null) {
    settleCall(step, call, 'failed');
    return runUnlessFailed(step);
  }
  const result = variablesOfResult(step, call, {
    payload: undo.result,
    headers: {},
    event: {},
    messageType: null,
  });
  if (result === null) {
    const text = `${call.elementId} throws an error for this result, so there would be nothing to undo`;
    return refusal('SUTRA.CORE.CALL_NOT_RESOLVABLE', text);
  }
  settleCall(step, call, 'succeeded', result);
  return runUnlessFailed(step);
}

function runUnlessFailed(step: Step): AdvanceResult {
  return step.before.status === 'failed' ? step.finish() : run(step);
}
