/**
 * Keeps track of a call that is interrupted while its work may be under way, so that compensation can undo that work.
 *
 * I1 The call gets its compensation record at once. The record's handler runs only if the call turns out to have succeeded.
 * I2 A call that nobody has begun is withdrawn and leaves nothing.
 * I3 A late result is visible to the handler alone, because the process has gone on without it.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { mergeContext, type Context } from '../../../definitions/data/values/value.ts';
import { copyResults } from '../calls/call-results.ts';
import { mapOutputs } from '../data/data-mappings.ts';
import { ownContext, processScopeOf, visibleContext } from '../data/scope-variables.ts';
import { errorOfAnswer, takeAnswer } from '../data/take-answer.ts';
import { calledGraph } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import { NeedsParts, NeedsRequests } from '../state/incomplete.ts';
import { InterruptedCallBook } from '../state/interrupted-call-book.ts';
import { NOT_BEGUN, type Doubt, type InterruptedCall, type RequestState } from '../state/interrupted-call.ts';
import {
  isRun,
  keepsReturnedFlow,
  liveScope,
  liveToken,
  type LiveScope,
  type LiveToken,
} from '../state/live-state.ts';
import type { Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { callersUpToHandler, evaluatesResult, finishAt, referTo, storable } from './called-flows.ts';
import { handlerRecord } from './compensation-records.ts';

/** A service that has accepted a request holds no lock. Its answer is awaited as long as an HTTP response is by default. */
const ANSWER_WAIT_MS = 30_000;

/**
 * Call this before the waits of the token are withdrawn. It does nothing unless the token waits for an undoable call.
 * @param interrupted the outermost token whose activity ends, or null if only this attempt of the call does
 * @param stateOf gives the state of the request, or null if a service has accepted it
 * @throws NeedsRequests
 */
export function keepInterruptedCall(
  step: Step,
  token: LiveToken,
  interrupted: LiveToken | null,
  stateOf = requestOf,
): void {
  const wait = token.waits.find((each) => each.kind === 'call');
  if (wait === undefined || wait.id >= step.before.nextSequence) return;
  const callers = callersUpToHandler(token);
  if (callers === null) return;
  const undone = tokenWithHandler(step, token, interrupted);
  if (undone === null || wait.kept?.kind === 'error') return;
  const { id, elementId, idempotencyKey, channel, requestChannel, aliases, kept } = wait;
  const request = stateOf(step, idempotencyKey) ?? acceptedRequest(step, token);
  const { busyUntilMs } = request;
  if (busyUntilMs === null && kept === undefined && !isOutcomeUnknown(request)) {
    noteSkipped(step, token.scope, wait, request);
    return;
  }
  const call: InterruptedCall = {
    id,
    state: 'awaited',
    scopeId: processScopeOf((callers.at(-1) ?? token).scope).id,
    elementId,
    idempotencyKey,
    channel,
    requestChannel,
    aliases,
    ...keptForResult(step, token, callers),
    timer: null,
  };
  step.interruptedCalls ??= new InterruptedCallBook(step.before);
  addRecord(step, undone, id);
  if (kept !== undefined) takeLateResult(step, call, kept.message);
  else if (busyUntilMs === null) settleWithoutResult(step, call, request);
  else {
    if (step.callsInDoubt.isInDoubt(step.context, wait)) step.leaveInDoubt(wait);
    step.satisfyWait(wait);
    awaitReport(step, call, busyUntilMs);
  }
}

/**
 * Does the same for an attempt under `q:retry` whose own failure this turn settles, so that no report can follow.
 * @param doubt what a registered function has reported. The row of a delivery has its own.
 * @throws NeedsRequests
 */
export function keepFailedAttempt(step: Step, token: LiveToken, doubt: Doubt | undefined): void {
  keepInterruptedCall(step, token, null, (_, key) => {
    const row = requestOf(step, key) ?? NOT_BEGUN;
    return { ...NOT_BEGUN, doubt: row.isInDoubt ? 'unanswered' : (doubt ?? row.doubt ?? null) };
  });
}

/** Settles an awaited call whose request has ended without a result. */
export function settleWithoutResult(step: Step, call: InterruptedCall, request: RequestState): void {
  if (request.doubt === 'result-after-stop') settleDoubtful(step, call);
  else if (isOutcomeUnknown(request)) settleCall(step, call, 'unknown');
  else {
    settleCall(step, call, 'failed');
    noteSkipped(step, scopeOfCall(step, call), call, request);
  }
}

function isOutcomeUnknown({ isInDoubt, doubt }: RequestState): boolean {
  return isInDoubt || doubt === 'unanswered';
}

/** A doubt that is too weak to hold up compensation still leaves a trace. */
function noteSkipped(
  step: Step,
  scope: LiveScope,
  { elementId, idempotencyKey }: Pick<InterruptedCall, 'elementId' | 'idempotencyKey'>,
  { doubt = null }: RequestState,
): void {
  if (doubt !== null) step.historyIn(scope, 'undoSkipped', elementId, { idempotencyKey, doubt });
}

/**
 * Returns the state of a call's request, or null if it has been delivered to a service that responds later.
 * @throws NeedsRequests
 */
export function requestOf({ context }: Step, idempotencyKey: string): RequestState | null {
  const request = context.requestOf === undefined ? NOT_BEGUN : context.requestOf(idempotencyKey);
  if (request === undefined) throw new NeedsRequests();
  return request;
}

function isCallTimeout(wait: Wait): boolean {
  return wait.kind === 'timer' && wait.purpose === 'call-timeout';
}

/** Returns the state of a request that a remote service has accepted. Its response is awaited unless the call has timed out. */
function acceptedRequest({ context }: Step, { scope, elementId, waits }: LiveToken): RequestState {
  const node = scope.graph.node(elementId);
  const hasTimedOut = 'timeoutMs' in node && node.timeoutMs !== null && !waits.some(isCallTimeout);
  return { busyUntilMs: hasTimedOut ? null : context.nowMs + ANSWER_WAIT_MS, isInDoubt: true };
}

interface Undone {
  readonly token: LiveToken;
  readonly handlerId: string;
}

/** Finds the compensation handler on or around a call. Returns null if it covers other work too, which it would undo twice or early. */
function tokenWithHandler(step: Step, token: LiveToken, interrupted: LiveToken | null): Undone | null {
  const { scope, elementId } = token;
  const handlerId = scope.graph.facts(elementId).compensationHandlerId;
  if (handlerId !== null) return { token, handlerId };
  if (token === interrupted || scope.owner === null || scope.tokens.size > 1) return null;
  if (step.compensations.inScope(scope.id).length > 0) return null;
  if (interrupted === null && !isRun(token) && !hasOnlyOneStep(scope)) return null;
  return tokenWithHandler(step, scope.owner, interrupted);
}

function hasOnlyOneStep({ graph, elementId, called }: LiveScope): boolean {
  const holder = called === undefined ? graph.node(elementId) : graph.process;
  const inside = 'children' in holder ? holder.children.map((id) => graph.node(id)) : [];
  return inside.filter(({ kind }) => kind !== 'startEvent' && kind !== 'endEvent').length === 1;
}

function addRecord(step: Step, { token, handlerId }: Undone, interruptedCallId: number): void {
  const record = { interruptedCallId, ...handlerRecord(step, token, handlerId) };
  const owner = isRun(token) ? token.scope.owner : null;
  const ofRun = owner && {
    scopeId: owner.scope.id,
    pendingTokenId: owner.id,
    variables: ownContext(token.scope),
  };
  step.compensations.add({ ...record, ...ofRun });
}

/** Returns what is needed to evaluate a late result when the scopes between the call and its handler have gone. */
function keptForResult(
  step: Step,
  call: LiveToken,
  callers: readonly LiveToken[],
): Pick<InterruptedCall, 'variables' | 'called' | 'callers'> {
  const variablesAt = (token: LiveToken): Context => {
    const { scope, elementId } = token;
    if (!evaluatesResult(scope.graph, elementId) && !keepsReturnedFlow(token)) return {};
    return callers.length === 0 ? localsOf(scope) : storable(scope, visibleContext(scope));
  };
  if (callers.length === 0) return { variables: variablesAt(call) };
  return {
    variables: variablesAt(call),
    called: referTo(step, call.scope),
    callers: callers.map((each) => ({
      process: referTo(step, each.scope),
      elementId: each.elementId,
      variables: variablesAt(each),
      ...(keepsReturnedFlow(each) && { hasReturned: true }),
    })),
  };
}

function localsOf(scope: LiveScope): Context {
  if (scope.parent === null || scope.kind === 'called') return {};
  return mergeContext(localsOf(scope.parent), scope.variables);
}

export function awaitReport(step: Step, call: InterruptedCall, dueAtMs: number): void {
  const { id: interruptedCallId, elementId, idempotencyKey } = call;
  step.interruptedCalls?.set({ ...call, timer: { id: step.allocate(), dueAtMs } });
  step.historyIn(scopeOfCall(step, call), 'reportAwaited', elementId, {
    interruptedCallId,
    idempotencyKey,
    dueAtMs,
  });
}

const EVENTS = { succeeded: 'lateSuccess', failed: 'lateFailure', unknown: 'outcomeUnknown' } as const;

export function settleCall(
  step: Step,
  call: InterruptedCall,
  state: keyof typeof EVENTS,
  result: Context = {},
): void {
  const { id: interruptedCallId, elementId, idempotencyKey } = call;
  // An open incident stays open until the outcome is known.
  if (state === 'unknown' && call.state !== 'awaited') return;
  step.interruptedCalls?.set({
    ...call,
    state,
    timer: null,
    variables: state === 'unknown' ? call.variables : result,
    ...(call.callers && state !== 'unknown' && { callers: [] }),
  });
  if (state === 'failed') step.callsInDoubt.forget(call.id);
  step.historyIn(scopeOfCall(step, call), EVENTS[state], elementId, { interruptedCallId, idempotencyKey });
}

function settleDoubtful(step: Step, call: InterruptedCall): void {
  const doubtful = { ...call, hasDoubtfulResult: true } as const;
  if (call.state === 'awaited') settleCall(step, doubtful, 'unknown');
  else step.interruptedCalls?.set(doubtful);
}

/** Settles an interrupted call with its late result. A person must decide if the model's expressions fail on that result. */
export function takeLateResult(step: Step, call: InterruptedCall, message: InboundMessage): void {
  try {
    const result = variablesOfResult(step, call, message);
    if (result === null) settleCall(step, call, 'failed');
    else settleCall(step, call, 'succeeded', result);
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    settleDoubtful(step, call);
  }
}

/**
 * Returns the variables that the call would have written, or null if `throws` makes an error of the result. The call's
 * own scopes have gone, so this works in a scope that is no part of the instance (I3).
 * @throws ElementFailure
 */
export function variablesOfResult(
  step: Step,
  call: InterruptedCall,
  message: InboundMessage,
): Context | null {
  const token = detachedToken(scopeOfCall(step, call), call.id, call.elementId);
  const node = token.scope.graph.node(call.elementId);
  if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask')
    throw new InvariantError(`${call.elementId} makes no call`);
  token.message = message;
  takeAnswer(step, token, node, message.payload);
  const names = underlay(token.scope, mergeContext(scopeOfCall(step, call).variables, call.variables));
  if (errorOfAnswer(step, token, node) !== undefined) return null;
  let written = withOutputs(step, token, names);
  let called = token.scope;
  for (const { process, elementId, variables, hasReturned = false } of call.callers ?? []) {
    const caller = detachedToken(scopeOfCall(step, { ...call, called: process }), call.id, elementId);
    const activity = caller.scope.graph.node(elementId);
    if (activity.kind !== 'callActivity') throw new InvariantError(`${elementId} calls no process`);
    if (!hasReturned) copyResults(step, caller, activity, called);
    const resultNames = underlay(caller.scope, variables);
    written = hasReturned ? {} : withOutputs(step, caller, resultNames);
    called = caller.scope;
  }
  return written;
}

/** Makes a token that completes the element in an empty copy of a process's scope. */
function detachedToken(process: LiveScope, id: number, elementId: string): LiveToken {
  const scope = liveScope({ ...process, variables: {} });
  return liveToken({ id, scope, elementId, state: 'running', phase: 'completing', arrivedByFlowId: null });
}

/** Adds the earlier variables to a scope that has only a result. Returns the names that the result has set. */
function underlay(scope: LiveScope, earlier: Context): readonly string[] {
  const names = Object.keys(scope.variables);
  scope.variables = mergeContext(earlier, scope.variables);
  return names;
}

/** Maps the outputs of the activities that finish with the token's. Returns their variables, and the named ones. */
function withOutputs(step: Step, token: LiveToken, names: readonly string[]): Context {
  const { scope, elementId } = token;
  const written = new Set(names);
  for (const activity of finishAt(scope.graph, elementId)?.path ?? []) {
    const outputs = activity.data.outputs.filter(({ to }) => to.kind === 'variable');
    mapOutputs(step, token, {
      ...activity,
      data: { ...activity.data, outputs, locals: [], isClosed: false },
    });
    for (const { to } of outputs) if (to.kind === 'variable') written.add(to.path[0] ?? '');
  }
  return storable(
    scope,
    Object.fromEntries(Object.entries(scope.variables).filter(([name]) => written.has(name))),
  );
}

/**
 * Returns the scope of the call's process. For a flow that has left the call to its caller, that scope is no part of the instance.
 * @throws NeedsParts
 */
export function scopeOfCall({ scopes, context, interruptedCalls }: Step, call: InterruptedCall): LiveScope {
  if (interruptedCalls?.isAbsent(call) === true) throw new NeedsParts();
  const { id, scopeId, called } = call;
  const scope = scopes.get(scopeId);
  if (scope === undefined) throw new InvariantError(`the process of the interrupted call ${id} has ended`);
  if (called === undefined) return scope;
  return liveScope({
    ...scope,
    ...calledGraph(context, called),
    parent: scope,
    kind: 'called',
    called,
    variables: {},
  });
}
