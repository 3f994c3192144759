/**
 * Applies each kind of stimulus to an existing instance. Each function checks that the stimulus fits the snapshot before it
 * changes anything, so a refusal leaves the instance as it was.
 */
import { InvariantError } from '../../base/invariant-error.ts';
import type { Context } from '../../definitions/data/values/value.ts';
import type { FlowNode, ServiceTask } from '../../definitions/model/model.ts';
import { catchesUnknown, raiseIncident } from './calls/awaited-outcomes.ts';
import { effectAt, guardOf, isTimeout, requestOf } from './calls/guarded-calls.ts';
import { raiseUndoIncidents } from './compensation/interrupted-undo.ts';
import { settleDroppedWork } from './compensation/interrupted-work.ts';
import { auditMessage, auditVariables, messageFacts } from './data/audit.ts';
import { findCall, findWait, isSpentKey, sourceOf, type MessageWait } from './data/correlation.ts';
import { assignAll } from './data/scope-variables.ts';
import { placesOfAnswer } from './data/take-answer.ts';
import { attempt, runToQuiescence } from './execute.ts';
import { INSTANCE_PAUSED, isHalted } from './halt.ts';
import { keepCallFailure, takeKeptFailure } from './kept-failures.ts';
import { publicKeyOf } from './keys/public-key.ts';
import { admitMessage, type Admission } from './messages/admit-message.ts';
import { markedAnswer, markedMessage, secretOfCall } from './secrets/arrivals.ts';
import { errorMarks } from './secrets/errors.ts';
import { shownName } from './secrets/event-names.ts';
import { markOpenForms } from './secrets/forms.ts';
import { hidden } from './secrets/mark.ts';
import { markMerged, shownNames } from './secrets/scope-marks.ts';
import { adHocAt } from './semantics/ad-hoc.ts';
import { throwBpmnError } from './semantics/bpmn-error.ts';
import { failAttempt, isOfDeadAttempt } from './semantics/call-attempts.ts';
import {
  failTerminalCall,
  failTerminalRequest,
  handledCodeOf,
  startAttempt,
  timeOutCall,
} from './semantics/call.ts';
import { markCovered } from './semantics/coverage.ts';
import { removeTokensOf } from './semantics/interrupt.ts';
import { resumeLoop } from './semantics/loop-pacing.ts';
import { messageOccurs, timerOccurs } from './semantics/occurrences.ts';
import { addressReplies } from './semantics/replies.ts';
import { markSignalWaits, receiveSignal } from './semantics/signals.ts';
import { takeListenerResult } from './semantics/task-changes.ts';
import { endScope } from './semantics/token-flow.ts';
import { calledInstanceId } from './state/called-instance.ts';
import type { CoreCode } from './state/codes.ts';
import type { AdvanceResult } from './state/effect.ts';
import { OUTCOME_UNKNOWN } from './state/interrupted-call.ts';
import { isSuspended, type LiveScope, type LiveToken } from './state/live-state.ts';
import type { CallError, KeptOutcome, Snapshot, Wait, WaitOf } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { ProcessChoice, Stimulus } from './state/stimulus.ts';
import { followVariables } from './timers/follow-variables.ts';

export type StimulusOf<Kind extends Stimulus['kind']> = Extract<Stimulus, { readonly kind: Kind }>;

/** Runs all tokens until they wait or end, and returns the new snapshot and the effects. */
export function run(step: Step, isFresh = false): AdvanceResult {
  if (step.isRepairing && step.pause === undefined) takeKeptOutcomes(step, [...step.waits.values()], isFresh);
  else runToQuiescence(step, isFresh);
  raiseUndoIncidents(step);
  settleDroppedWork(step);
  if (step.covered !== null) markCovered(step);
  if (step.tracksRequests) addressReplies(step);
  markOpenForms(step);
  followVariables(step);
  return step.finish();
}

/** A failed or paused instance keeps the change, and moves no token. */
export function runUnlessHalted(step: Step): AdvanceResult {
  return isHalted(step.before) ? step.finish() : run(step);
}

/**
 * Applies the call outcomes that arrived while the instance was halted: first results, then BPMN errors, each in order of
 * arrival. An error may interrupt other calls, whose finished work must have completed by then to be compensated.
 */
export function takeKeptOutcomes(step: Step, waits: readonly Wait[], isFresh: boolean): void {
  const outcomes = waits
    .flatMap((wait) => (wait.kind === 'call' && wait.kept !== undefined ? [{ wait, kept: wait.kept }] : []))
    .sort((one, other) => one.kept.sequence - other.kept.sequence);
  const results = outcomes.flatMap(({ wait, kept }) => (kept.kind === 'result' ? { wait, kept } : []));
  let left = takeKeptResults(step, results);
  runToQuiescence(step, isFresh);
  for (let count = Infinity; left.length > 0 && left.length < count;) {
    count = left.length;
    left = takeKeptResults(step, left);
    runToQuiescence(step);
  }
  for (const { wait, kept } of outcomes) {
    if (kept.kind !== 'error' || !step.waits.has(wait.id)) continue;
    if (kept.request === undefined) takeCallError(step, wait, kept.error);
    else takeKeptFailure(step, tokenOf(step, wait), wait, kept.error, kept.request);
    runToQuiescence(step);
  }
}

interface KeptResult {
  readonly wait: WaitOf<'call'>;
  readonly kept: Extract<KeptOutcome, { readonly kind: 'result' }>;
}

/** Returns the results that must stay kept, because they would overwrite an answer that its step has yet to judge. */
function takeKeptResults(step: Step, results: readonly KeptResult[]): readonly KeptResult[] {
  if (results.length === 0) return results;
  const unjudged = [...step.tokens.values()].filter(
    ({ state, phase }) => phase === 'completing' && (state === 'ready' || state === 'failed'),
  );
  const usedPlaces = new Set(unjudged.flatMap((token) => placesOfAnswer(token)));
  const left: KeptResult[] = [];
  for (const { wait, kept } of results) {
    if (!step.waits.has(wait.id)) continue;
    const token = tokenOf(step, wait);
    if (placesOfAnswer(token, kept.message.payload).some((place) => usedPlaces.has(place)))
      left.push({ wait, kept });
    else {
      // The result was admitted when it arrived, so this only sets the variables that describe it.
      admit(step, wait, kept.message);
      takeMessage(step, wait, {
        channel: wait.requestChannel,
        key: wait.idempotencyKey,
        message: kept.message,
      });
    }
    if (!step.waits.has(wait.id)) for (const place of placesOfAnswer(token)) usedPlaces.add(place);
  }
  return left;
}

export function refusal(code: CoreCode, message: string, isRetryable = false): AdvanceResult {
  return { kind: 'refused', code, message, isRetryable };
}

export function receiveMessage(step: Step, stimulus: StimulusOf<'message'>): AdvanceResult {
  const { before } = step;
  const { channel, key, processes } = stimulus;
  if (processes !== undefined) return receivePublication(step, stimulus, processes);
  if (key !== null && isOfDeadAttempt(step, key)) {
    const text = `the attempt ${publicKeyOf(key)} of a call of instance ${before.instanceId} has failed, and its answer comes too late`;
    return refusal('SUTRA.DISPATCH.CHANNEL_CALL.RETRY_PENDING', text);
  }
  // After a repair the instance may wait for this message, unless the message has only the key of a call that has ended.
  if (isHalted(before) && !isSpentKey(step, stimulus)) return haltedRefusal(before);
  const wait = findWait(step, stimulus);
  if (wait === undefined) return notWaitingRefusal(before, channel);
  const refused = admit(step, wait, stimulus.message);
  if (refused !== null) return refused;
  takeMessage(step, wait, stimulus);
  return run(step);
}

/** Delivers a published message to the oldest matching wait of each chosen process, but not to waits that open as a result. */
function receivePublication(
  step: Step,
  stimulus: StimulusOf<'message'>,
  { only, except }: ProcessChoice,
): AdvanceResult {
  const { before } = step;
  const waits = new Map<string, MessageWait>();
  for (;;) {
    const wait = findWait(step, { ...stimulus, processes: { only, except: [...except, ...waits.keys()] } });
    if (wait === undefined) break;
    waits.set(step.scopeOf(wait).graph.process.id, wait);
  }
  if (waits.size === 0) return notWaitingRefusal(before, stimulus.channel);
  if (isHalted(before)) return haltedRefusal(before);
  for (const [processId, wait] of waits) {
    // Delivering the message to an earlier wait may have interrupted this wait.
    if (!step.waits.has(wait.id)) continue;
    const refused = admit(step, wait, stimulus.message);
    if (refused !== null) return refused;
    takeMessage(step, wait, stimulus);
    step.effects.push({ kind: 'publicationReceived', processId });
  }
  return run(step);
}

export function notWaitingRefusal({ instanceId }: Snapshot, channel: string): AdvanceResult {
  const text = `instance ${instanceId} does not wait for this message on channel ${channel}`;
  return refusal('SUTRA.INBOUND.NOT_CORRELATED', text);
}

/** Validates the message and sets the variables that describe it. Returns the refusal, or null if the wait takes it. */
export function admit(
  step: Step,
  wait: MessageWait,
  message: StimulusOf<'message'>['message'],
): AdvanceResult | null {
  const admission = admissionOf(step, wait, message);
  if (admission.kind === 'refused') return admission;
  assignAll(step.scopeOf(wait), admission.variables);
  return null;
}

export function admissionOf(
  step: Step,
  wait: MessageWait,
  message: StimulusOf<'message'>['message'],
): Admission {
  const scope = step.scopeOf(wait);
  return admitMessage(step.budget, scope, sourceOf(scope.graph.node(wait.elementId), wait.trigger), message);
}

export function takeMessage(
  step: Step,
  wait: MessageWait,
  { channel, key, message: given }: Pick<StimulusOf<'message'>, 'channel' | 'key' | 'message'>,
): void {
  const scope = step.scopeOf(wait);
  const node = scope.graph.node(wait.elementId);
  const message =
    wait.kind === 'call'
      ? markedAnswer(step, scope, node, wait, given)
      : markedMessage(step.budget, scope, sourceOf(node, wait.trigger), given);
  const callKey = wait.kind === 'call' ? wait.idempotencyKey : undefined;
  const detail = {
    channel: shownName(channel, wait),
    messageType: message.messageType,
    key,
    ...messageFacts(scope, message, callKey),
  };
  step.historyIn(scope, 'messageReceived', wait.elementId, detail, auditMessage(scope, node, message));
  if (wait.kind !== 'call' || node.kind !== 'userTask') {
    messageOccurs(step, wait, message, key);
    return;
  }
  const token = tokenOf(step, wait);
  step.satisfyWait(wait);
  attempt(step, token, () => takeListenerResult(step, token, message.payload));
}

export function tokenOf(step: Step, wait: Wait): LiveToken {
  const holder = step.holderOf(wait);
  if ('tokens' in holder) throw new InvariantError(`the wait ${wait.id} has no token`);
  return holder;
}

export function fireTimer(step: Step, { waitId }: StimulusOf<'timer'>): AdvanceResult {
  const { before } = step;
  const wait = step.waits.get(waitId);
  if (wait?.kind === 'call') return endTerminalCall(step, wait);
  if (wait?.kind !== 'timer') {
    step.requireParts();
    return refusal('SUTRA.CORE.WAIT_GONE', `instance ${before.instanceId} has no timer ${waitId}`);
  }
  if (isHalted(before)) return haltedRefusal(before);
  step.historyOf(step.scopeOf(wait), 'timerFired', wait.elementId, { purpose: wait.purpose });
  if (wait.purpose === 'event') timerOccurs(step, wait);
  else if (wait.purpose === 'loop') resumeLoop(step, tokenOf(step, wait), wait);
  else fireCallTimer(step, wait);
  return run(step);
}

/** Fires a timer on an operator's command. Unlike a due timer's turn, a command does not delete the timer's row, so an effect must. */
export function fireTimerEarly(step: Step, { waitId }: StimulusOf<'fireTimer'>): AdvanceResult {
  if (step.waits.get(waitId)?.kind === 'call')
    return refusal('SUTRA.CORE.WAIT_GONE', `instance ${step.before.instanceId} has no timer ${waitId}`);
  const result = fireTimer(step, { kind: 'timer', waitId });
  if (result.kind !== 'advanced') return result;
  return { ...result, effects: [{ kind: 'timerCleared', waitId }, ...result.effects] };
}

/** Judges a call whose last attempt has ended without a result. Its request sets a timer with the id of the call's wait (store/tasks/end-attempts.ts). */
function endTerminalCall(step: Step, wait: WaitOf<'call'>): AdvanceResult {
  const { before } = step;
  if (isHalted(before)) return haltedRefusal(before);
  const token = tokenOf(step, wait);
  attempt(step, token, () => {
    if (wait.isOverdue === true) timeOutCall(step, token, taskAt(token));
    else failTerminalCall(step, token, wait);
  });
  return run(step);
}

/** Handles a call's timer, which means either that the current attempt has timed out or that the next attempt is due. */
function fireCallTimer(step: Step, wait: WaitOf<'timer'>): void {
  const token = tokenOf(step, wait);
  const node = taskAt(token);
  const { retry: next } = wait;
  step.satisfyWait(wait);
  attempt(step, token, () =>
    next === undefined ? timeOutCall(step, token, node) : startAttempt(step, token, node, next),
  );
}

export function taskAt({ scope, elementId }: LiveToken): ServiceTask {
  const node = scope.graph.node(elementId);
  if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask')
    throw new InvariantError(`${elementId} makes no call`);
  return node;
}

/** Shows that a call waits for a later response. No token moves, so a failed instance takes this too. */
export function noteAcceptedCall(step: Step, { key, status }: StimulusOf<'callAccepted'>): AdvanceResult {
  const wait = findCall(step, key);
  if (wait === undefined) return callGone(step);
  const channel = wait.channel === wait.requestChannel ? null : wait.channel;
  const accepted = { ...wait, acceptedWith: status };
  step.replaceWait(accepted);
  step.historyOf(step.scopeOf(wait), 'responseAwaited', wait.elementId, {
    status,
    channel,
    idempotencyKey: key,
  });
  const token = tokenOf(step, wait);
  // Without a channel for the response and without a timeout, the call would wait for ever.
  if (channel === null && !token.waits.some(isTimeout)) raiseIncident(step, token, accepted, 'unanswered');
  return step.finish();
}

/** Handles a BPMN error that a worker reports: writes the error's variables, then throws the error at the calling task. */
export function receiveCallError(step: Step, stimulus: StimulusOf<'callError'>): AdvanceResult {
  const { before } = step;
  const wait = findCall(step, stimulus.key);
  if (wait === undefined) return callGone(step);
  if (isHalted(before)) return haltedRefusal(before);
  takeCallError(step, wait, stimulus);
  return run(step);
}

function takeCallError(step: Step, wait: WaitOf<'call'>, { code, message, variables }: CallError): void {
  const token = tokenOf(step, wait);
  const node = token.scope.graph.node(wait.elementId);
  const marks = errorMarks(step, token.scope, wait, code);
  markMerged(token.scope, variables, hidden(secretOfCall(token.scope, wait)));
  step.satisfyWait(wait);
  historyOfVariables(step, token.scope, node, variables);
  const isForCatcher = token.scope.graph.rules.errorVariablesGoToCatcher;
  if (!isForCatcher) assignAll(token.scope, variables);
  attempt(step, token, () => {
    const uncaughtAs = 'SUTRA.BPMN_ERROR.UNCAUGHT';
    const error = { code, message, uncaughtAs, reported: 'shown', ...marks } as const;
    if (isForCatcher) throwBpmnError(step, token, error, variables);
    else throwBpmnError(step, token, { variableNames: Object.keys(variables), ...error });
  });
}

/**
 * Handles a call attempt that could not be delivered, or whose work failed. If neither a `q:retry` nor a handler takes it, the stimulus is
 * refused, and the delivery or the worker's task becomes an incident instead.
 */
export function receiveCallFailure(step: Step, stimulus: StimulusOf<'callFailed'>): AdvanceResult {
  const { before } = step;
  const { key, code, message, minDelayMs = 0 } = stimulus;
  const wait = findCall(step, key);
  if (wait === undefined) return callGone(step);
  const token = tokenOf(step, wait);
  const node = token.scope.graph.node(wait.elementId);
  const failure = { code, message, settled: stimulus, ...errorMarks(step, token.scope, wait, code) };
  const keepsKey =
    stimulus.isInDoubt === true && effectAt(step, token.scope, wait.requestChannel) === 'guarded';
  if (!('retry' in node) || node.retry === null || keepsKey) {
    const handled = handlerCodeOf(step, token, wait, stimulus);
    if (handled === undefined) return refusal('SUTRA.CORE.CALL_NOT_RETRIED', `${node.id} has no q:retry`);
    if (isHalted(before)) return whileFailed(step, wait, stimulus, handled);
    attempt(step, token, () => {
      failTerminalRequest(step, token, handled, failure);
    });
    return run(step);
  }
  if (isHalted(before)) return whileFailed(step, wait, stimulus, null);
  attempt(step, token, () => {
    failAttempt(step, token, node, { ...failure, minDelayMs, uncaughtAs: 'SUTRA.CALL.FAILED' });
  });
  return run(step);
}

/** Returns the code under which a handler takes a request that was given up, if any does. */
function handlerCodeOf(
  step: Step,
  token: LiveToken,
  wait: WaitOf<'call'>,
  { code, isInDoubt, isTerminal }: StimulusOf<'callFailed'>,
): string | undefined {
  if (isInDoubt === true && guardOf(step, token, wait) === 'channel')
    return catchesUnknown(token) ? OUTCOME_UNKNOWN : undefined;
  return isTerminal === true ? handledCodeOf(token, code) : undefined;
}

function whileFailed(
  step: Step,
  wait: WaitOf<'call'>,
  failure: StimulusOf<'callFailed'>,
  handledCode: string | null,
): AdvanceResult {
  if (failure.isKept !== true && step.pause === undefined) return haltedRefusal(step.before);
  keepCallFailure(step, tokenOf(step, wait), wait, failure, handledCode);
  return step.finish();
}

export function signalInstance(step: Step, { name, payload, secrets }: StimulusOf<'signal'>): AdvanceResult {
  const { before } = step;
  const waits = [...step.waits.values()].filter((wait) => wait.kind === 'signal' && wait.name === name);
  if (waits.length === 0) {
    return refusal(
      'SUTRA.CORE.SIGNAL_UNHEARD',
      `instance ${before.instanceId} does not wait for the signal ${name}`,
    );
  }
  if (isHalted(before)) return haltedRefusal(before);
  markSignalWaits(step, waits, payload, secrets);
  const isOrdinary = (wait: Wait): boolean => !step.scopeOf(wait).graph.rules.runsDepthFirst;
  const depthFirst = waits.filter((wait) => !isOrdinary(wait));
  // Only a depth-first process puts the payload on the agenda. Another may have transient variables, which must not be stored.
  receiveSignal(step, name, payload, isOrdinary);
  if (depthFirst.length > 0) {
    // Each catcher runs to its next wait before the next one gets the signal.
    const agenda = step.openAgenda();
    agenda.postpone();
    for (const { id, elementId } of depthFirst) agenda.add({ id, action: 'signal', payload, elementId });
  }
  return run(step);
}

/** Records the variables that came with another event. That event has its own entry, so only audited elements get this one. */
export function historyOfVariables(step: Step, scope: LiveScope, node: FlowNode, variables: Context): void {
  const payload = auditVariables(scope, node, variables);
  if (payload !== undefined)
    step.historyIn(scope, 'variablesSet', node.id, { names: shownNames(scope, variables) }, payload);
}

/** @throws NeedsParts when the token may be in a part that the turn was not given */
export function waitAt(step: Step, tokenId: number, kind: Wait['kind']): Wait | undefined {
  const token = step.tokens.get(tokenId);
  if (token === undefined) step.requireParts();
  return token?.waits.find((wait) => wait.kind === kind);
}

/** Starts one more activity of an ad hoc sub-process. BPMN 2.0.2 §13.3.5. */
export function launchActivity(step: Step, stimulus: StimulusOf<'launchActivity'>): AdvanceResult {
  const { before } = step;
  const { tokenId, activityId, variables } = stimulus;
  const open = openAdHoc(step, tokenId);
  if (open === null) return adHocGone(before, tokenId);
  if (!open.variant.launchableIds.includes(activityId)) {
    const text = `${open.scope.elementId} has no activity ${activityId} that can be launched`;
    return refusal('SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE', text);
  }
  if (isHalted(before)) return haltedRefusal(before);
  if (open.variant.isSequential && open.scope.tokens.size > 0) {
    return refusal('SUTRA.CORE.AD_HOC_BUSY', `${open.scope.elementId} runs one activity at a time`, true);
  }
  historyOfVariables(step, open.scope, open.scope.graph.node(open.scope.elementId), variables);
  assignAll(open.scope, variables);
  step.newToken(open.scope, activityId, 'entering', null);
  return run(step);
}

export function completeAdHoc(step: Step, { tokenId }: StimulusOf<'completeAdHoc'>): AdvanceResult {
  const { before } = step;
  const open = openAdHoc(step, tokenId);
  if (open === null) return adHocGone(before, tokenId);
  if (isHalted(before)) return haltedRefusal(before);
  if (open.scope.tokens.size > 0 && !open.variant.cancelsRemaining) {
    return refusal('SUTRA.CORE.AD_HOC_BUSY', `activities of ${open.scope.elementId} are still running`, true);
  }
  removeTokensOf(step, open.scope);
  endScope(step, open.scope, 'completed');
  return run(step);
}

function openAdHoc(step: Step, tokenId: number): ReturnType<typeof adHocAt> {
  const wait = waitAt(step, tokenId, 'ad-hoc');
  const token = step.tokens.get(tokenId);
  return wait === undefined || token === undefined ? null : adHocAt(token);
}

function adHocGone({ instanceId }: Snapshot, tokenId: number): AdvanceResult {
  const text = `no ad hoc sub-process of instance ${instanceId} is open at token ${tokenId}`;
  return refusal('SUTRA.CORE.WAIT_GONE', text);
}

/** Runs every failed token again at its element, starting with the phase that failed. */
export function retry(step: Step): AdvanceResult {
  const { before } = step;
  if (before.status !== 'failed') {
    if (isEnded(before)) return endedRefusal(before);
    return refusal('SUTRA.CORE.NOT_FAILED', `instance ${before.instanceId} is ${before.status}`);
  }
  step.requireParts();
  const suspended = [...step.waits.values()].find(isSuspended);
  if (suspended !== undefined) {
    const text = `instance ${before.instanceId} is suspended, because the task of ${suspended.elementId} is out of attempts; retry or resolve that task first`;
    return refusal('SUTRA.CORE.SUSPENDED', text);
  }
  const failed = [...step.tokens.values()].filter(({ state }) => state === 'failed');
  if (failed.some((token) => isBeingWithdrawn(step, token)))
    return refusal('SUTRA.CORE.REQUEST_IN_FLIGHT', 'a call has timed out at this very moment', true);
  step.failures.length = 0;
  // A stuck join or a failed conditional event has no failed token. A retry only evaluates it again.
  if (failed.length === 0) step.history('retried', before.failure?.elementId ?? null);
  for (const token of failed) {
    step.historyIn(token.scope, 'retried', token.elementId);
    // The activity begins again, and arms its boundary events anew.
    step.withdrawWaits(token);
    step.enqueue(token, token.phase);
  }
  // A turn that was stopped early has not checked its joins, so the joins of all scopes are checked.
  for (const scope of step.scopes.values()) step.changedScopes.add(scope);
  return run(step, true);
}

/** A commit that withdraws a request would also withdraw its repetition, which has the same key. @throws NeedsRequests */
function isBeingWithdrawn(step: Step, { callKey, phase }: LiveToken): boolean {
  if (callKey === null || phase !== 'entering' || step.context.requestOf === undefined) return false;
  return requestOf(step, callKey) !== null;
}

export function isEnded({ status }: Snapshot): boolean {
  return status === 'completed' || status === 'terminated';
}

export function endedRefusal({ instanceId, status }: Snapshot): AdvanceResult {
  return refusal('SUTRA.CORE.INSTANCE_ENDED', `instance ${instanceId} is ${status}`);
}

/** Refuses a command for a called instance that has ended. @throws NeedsParts if not all parts of the instance are loaded */
export function calledInstanceGone(step: Step, callId: number): AdvanceResult {
  step.requireParts();
  const id = calledInstanceId(step.before.instanceId, callId);
  return refusal('SUTRA.CORE.INSTANCE_ENDED', `the called instance ${id} has ended`);
}

/** Refuses a stimulus that a failed or paused instance may take later. */
export function haltedRefusal({ instanceId, failure, pause }: Snapshot): AdvanceResult {
  if (pause !== undefined)
    return refusal(INSTANCE_PAUSED, `instance ${instanceId} is paused and must be resumed first`, true);
  const text = `instance ${instanceId} has failed${failure === null ? '' : ` with ${failure.code}`} and must be repaired first`;
  return refusal('SUTRA.INBOUND.INSTANCE_FAILED', text, true);
}

export function callGone({ before }: Step): AdvanceResult {
  return refusal('SUTRA.CORE.WAIT_GONE', `no call of instance ${before.instanceId} waits under that key`);
}
