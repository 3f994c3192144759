/**
 * Applies the stimuli that tell the outcome of an interrupted call. A failed or paused instance takes them too, because a
 * worker's lock does not last until it runs again.
 */
import type { Value } from '../../definitions/data/values/value.ts';
import { takesMessageType } from '../../definitions/model/message-types.ts';
import {
  endedRefusal,
  haltedRefusal,
  isEnded,
  receiveMessage,
  refusal,
  run,
  runUnlessHalted,
  taskAt,
  tokenOf,
  type StimulusOf,
} from './apply-stimulus.ts';
import { meetBarrier } from './barrier.ts';
import { requestOf } from './calls/guarded-calls.ts';
import {
  awaitReport,
  scopeOfCall,
  settleCall,
  settled,
  settleWithoutResult,
  takeLateResult,
  variablesOfResult,
} from './compensation/interrupted-calls.ts';
import { findWait, shareAlias, sourceOf } from './data/correlation.ts';
import { attempt } from './execute.ts';
import { isHalted } from './halt.ts';
import { admitMessage } from './messages/admit-message.ts';
import { failUnanswered } from './semantics/call.ts';
import type { AdvanceResult } from './state/effect.ts';
import type { InboundMessage } from './state/inbound-message.ts';
import { hasIncident, lacksOutcome, type InterruptedCall } from './state/interrupted-call.ts';
import type { WaitOf } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { Stimulus } from './state/stimulus.ts';

/** Applies a stimulus that reports the outcome of an interrupted call. Returns null if it concerns no such call. */
export function takeLateReport(step: Step, stimulus: Stimulus): AdvanceResult | null {
  const call = lateCallOf(step, stimulus);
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
  return runUnlessHalted(step);
}

export function lateCallOf(step: Step, stimulus: Stimulus): InterruptedCall | undefined {
  return step.interruptedCalls?.all.find((each) => lacksOutcome(each) && concerns(step, stimulus, each));
}

function concerns(step: Step, stimulus: Stimulus, call: InterruptedCall): boolean {
  // An attempt that ends without a result sets a timer under the call's own id.
  if (stimulus.kind === 'timer')
    return call.timer !== null && [call.id, call.timer.id].includes(stimulus.waitId);
  if (stimulus.kind === 'callError' || stimulus.kind === 'callFailed')
    return stimulus.key === call.idempotencyKey;
  if (stimulus.kind !== 'message' || (stimulus.processes ?? stimulus.dequeued) !== undefined) return false;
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
  const request = requestOf(step, call.idempotencyKey) ?? { busyUntilMs: null, isInDoubt: true };
  if (stimulus.kind === 'callFailed') settleWithoutResult(step, call, settled(request, stimulus));
  else if (request.busyUntilMs === null) settleWithoutResult(step, call, request);
  else awaitReport(step, call, request.busyUntilMs);
}

/** Settles a call with the outcome that an operator has looked up in the called system. */
export function resolveCall(
  step: Step,
  { interruptedCallId, undo }: StimulusOf<'resolveCall'>,
): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  const call = step.interruptedCalls?.get(interruptedCallId);
  if (call === undefined) step.requireParts();
  const wait = step.waits.get(interruptedCallId);
  if (wait?.kind === 'call' && wait.incident !== undefined) return resolveWaitingCall(step, wait, undo);
  if (call === undefined || !hasIncident(call)) {
    const text = `instance ${before.instanceId} has no interrupted call ${interruptedCallId} whose outcome is unknown`;
    const advice =
      call?.state === 'awaited'
        ? 'its report may still come'
        : 'if it has an incident, finish the undoing at its target, then let it go';
    return refusal('SUTRA.CORE.CALL_NOT_RESOLVABLE', `${text}; ${advice}`);
  }
  if (undo === null) {
    settleCall(step, call, 'failed');
    return runUnlessHalted(step);
  }
  if (call.lacksUndo === true) {
    const text = `no undo steps can run for ${call.elementId}; undo its effect at its target, or move the held token past the steps that would repeat it, then let it go`;
    return refusal('SUTRA.CORE.CALL_NOT_RESOLVABLE', text);
  }
  const result = variablesOfResult(step, call, messageOf(undo.result));
  if (result === null) {
    const text = `${call.elementId} throws an error for this result, so there would be nothing to undo`;
    return refusal('SUTRA.CORE.CALL_NOT_RESOLVABLE', text);
  }
  settleCall(step, call, 'succeeded', result);
  return runUnlessHalted(step);
}

/** A result lets the flow go on. Without one the work was not done, and the call times out. @throws NeedsRequests */
function resolveWaitingCall(
  step: Step,
  wait: WaitOf<'call'>,
  done: StimulusOf<'resolveCall'>['undo'],
): AdvanceResult {
  const { elementId, channel, idempotencyKey: key } = wait;
  if (requestOf(step, key) !== null) {
    const text = `an attempt of ${elementId} is still running, and its report decides; if its worker hangs, stop that worker`;
    return refusal('SUTRA.CORE.CALL_NOT_RESOLVABLE', text);
  }
  const standsStill = isHalted(step.before);
  if (done !== null) {
    const answer = {
      kind: 'message',
      channel,
      key,
      aliases: [],
      message: messageOf(done.result),
      isKept: true,
    } as const;
    return (standsStill ? meetBarrier(step, answer) : null) ?? receiveMessage(step, answer);
  }
  if (standsStill) return haltedRefusal(step.before);
  const token = tokenOf(step, wait);
  attempt(step, token, () => failUnanswered(step, token, taskAt(token), wait, {}));
  return run(step);
}

/** Stores the doubts that this turn has read, and undoes the late successes (calls/stored-doubts.ts). @throws NeedsParts */
export function wakeUp(step: Step): AdvanceResult {
  step.requireParts();
  if (step.interruptedCalls !== null || step.before.callsInDoubt !== undefined) return runUnlessHalted(step);
  return refusal('SUTRA.CORE.WAIT_GONE', `instance ${step.before.instanceId} has no call in doubt`);
}

function messageOf(payload: Value): InboundMessage {
  return { payload, headers: {}, event: {}, messageType: null };
}
