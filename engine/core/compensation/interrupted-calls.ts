/**
 * Keeps track of a guarded call that is interrupted while its work is under way, or may have been done.
 *
 * I1 A call with undo steps gets its compensation record at once. The record's handler runs only if the call has succeeded.
 * I2 A call whose work was certainly not done is withdrawn and leaves nothing.
 * I3 A late result is visible to the handler alone, because the process has gone on without it.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { mergeContext, type Context } from '../../../definitions/data/values/value.ts';
import { copyResults } from '../calls/call-results.ts';
import { channelOf } from '../calls/call-target.ts';
import {
  callAt,
  guardOf,
  hasOwnUndoSteps,
  isTimeout,
  requestOf,
  unsettledCallAt,
} from '../calls/guarded-calls.ts';
import { mapOutputs } from '../data/data-mappings.ts';
import { ownContext, processScopeOf, visibleContext } from '../data/scope-variables.ts';
import { errorOfAnswer, takeAnswer } from '../data/take-answer.ts';
import { markedAnswer } from '../secrets/arrivals.ts';
import { calledGraph } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import { NeedsParts } from '../state/incomplete.ts';
import { heldScopeOf, InterruptedCallBook } from '../state/interrupted-call-book.ts';
import {
  callOfWait,
  isUnsettled,
  NOT_BEGUN,
  type InterruptedCall,
  type RequestState,
} from '../state/interrupted-call.ts';
import {
  isRun,
  keepsReturnedFlow,
  liveScope,
  liveToken,
  type LiveScope,
  type LiveToken,
} from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { callersUpToHandler, evaluatesResult, finishAt, referTo, storable } from './called-flows.ts';
import { handlerRecord } from './compensation-records.ts';
import { isStopped } from './stopped-steps.ts';

/** A service that has accepted a request holds no lock. Its answer is awaited as long as an HTTP response is by default. */
const ANSWER_WAIT_MS = 30_000;

/**
 * Keeps the call at which the token waits, if a handler can undo it. Call this before the token's waits are withdrawn.
 * @param interrupted the outermost token whose activity ends
 * @throws NeedsRequests
 */
export function keepUndoableCall(step: Step, token: LiveToken, interrupted: LiveToken): void {
  const undone = callAt(token) === undefined || step.abandonsCalls ? null : undoOf(step, token, interrupted);
  const wait = undone === null ? undefined : unsettledCallAt(step, token);
  if (wait !== undefined) keepCall(step, token, wait, undone);
}

/** Keeps any other guarded call of a token that is being removed. @throws NeedsRequests */
export function keepCallWithoutUndo(step: Step, token: LiveToken): void {
  const wait = unsettledCallAt(step, token);
  if (wait === undefined) keepStoppedCall(step, token);
  else if (step.abandonsCalls) noteAbandoned(step, token.scope, wait);
  // An undo step that is cut short has an incident already (interrupted-undo.ts).
  else if (
    !step.compensations.stopped.some(({ incidents }) => incidents.some(({ call }) => call.id === wait.id))
  )
    keepCall(step, token, wait, null);
}

/**
 * Keeps a call with undo steps whose own timeout or failure ends this attempt.
 * @param failure what is known of a failure that this turn settles, so that no report can follow
 * @throws NeedsRequests
 */
export function keepEndedAttempt(step: Step, token: LiveToken, failure?: Partial<RequestState>): void {
  const wait = callAt(token);
  if (wait === undefined || wait.kept !== undefined) return;
  if (!hasOwnUndoSteps(token)) return;
  const row = requestOf(step, wait.idempotencyKey);
  const request = failure ? settled(row ?? NOT_BEGUN, failure) : (row ?? acceptedRequest(step, token));
  if (request.busyUntilMs !== null || request.isInDoubt)
    keepCall(step, token, wait, undoOf(step, token, null), request);
}

/** The row still looks as if its attempt were running. */
export function settled(row: RequestState, failure: Partial<RequestState>): RequestState {
  return {
    busyUntilMs: null,
    isInDoubt: row.isInDoubt || failure.isInDoubt === true,
    hasResultAfterStop: row.hasResultAfterStop === true || failure.hasResultAfterStop === true,
  };
}

function keepCall(
  step: Step,
  token: LiveToken,
  wait: WaitOf<'call'>,
  undone: Undone | null,
  request = requestOf(step, wait.idempotencyKey) ?? acceptedRequest(step, token),
): void {
  const callers = undone?.callers ?? [];
  const call: InterruptedCall = {
    ...newCall(step, token, wait),
    scopeId: processScopeOf((callers.at(-1) ?? token).scope).id,
    ...(undone === null ? keptForThrows(token) : keptForResult(step, token, callers)),
  };
  if (undone !== null) addRecord(step, undone, wait.id);
  const { kept } = wait;
  if (kept?.kind === 'result') takeLateResult(step, call, kept.message);
  else if (kept !== undefined) settleCall(step, call, 'incident');
  else if (request.busyUntilMs === null) settleWithoutResult(step, call, request);
  else {
    step.satisfyWait(wait);
    awaitReport(step, call, request.busyUntilMs);
  }
}

function newCall(step: Step, { scope }: LiveToken, wait: WaitOf<'call'>): InterruptedCall {
  step.interruptedCalls ??= new InterruptedCallBook(step.before);
  // The call may outlast the scope of its process.
  referTo(step, scope);
  return { ...callOfWait(processScopeOf(scope).id, wait), heldScopeId: heldScopeOf(scope).id };
}

/** An event that takes a process past a call which has failed after its answer finds the work done (P3 in stopped-steps.ts). */
function keepStoppedCall(step: Step, token: LiveToken): void {
  const { id, scope, elementId, callKey: idempotencyKey, state, phase } = token;
  if (idempotencyKey === null || state !== 'failed' || phase !== 'completing') return;
  if (step.compensations.cause === 'operator' || step.root.isCancelling) return;
  const channel = channelOf(scope.graph.node(elementId));
  if (channel === null || guardOf(step, token, { requestChannel: channel }) !== 'channel') return;
  if (callersUpToHandler(token) !== null || !isStopped(step, token)) return;
  const request = { channel, requestChannel: channel, idempotencyKey, aliases: [], attempt: 1 };
  const call = newCall(step, token, { kind: 'call', id, tokenId: id, elementId, ...request });
  settleCall(step, { ...call, lacksUndo: true }, 'succeeded');
}

export function noteAbandoned(
  step: Step,
  scope: LiveScope,
  { elementId, idempotencyKey }: Pick<InterruptedCall, 'elementId' | 'idempotencyKey'>,
): void {
  step.historyIn(scope, 'callAbandoned', elementId, { idempotencyKey });
}

/** Makes the instance's end give up every call that is unsettled, and names those that were interrupted before. */
export function abandonCalls(step: Step): void {
  step.abandonsCalls = true;
  for (const call of step.interruptedCalls?.all.filter(isUnsettled) ?? []) {
    noteAbandoned(step, scopeOfCall(step, call), call);
    // An undo step that is cut short has an incident of its own (interrupted-undo.ts).
    const handler = step.scopes.get(call.undoScopeId ?? -1);
    if (handler !== undefined) step.interruptedCalls?.endUndo(handler);
  }
}

/** Settles an awaited call whose request has ended without a result. */
export function settleWithoutResult(step: Step, call: InterruptedCall, request: RequestState): void {
  if (request.hasResultAfterStop === true) settleDoubtful(step, call);
  else settleCall(step, call, request.isInDoubt ? 'incident' : 'failed');
}

/** Returns the state of a request that a remote service has accepted. Its response is awaited unless that has been given up. */
function acceptedRequest({ context }: Step, { scope, elementId, waits }: LiveToken): RequestState {
  const node = scope.graph.node(elementId);
  const hasTimedOut = 'timeoutMs' in node && node.timeoutMs !== null && !waits.some(isTimeout);
  const isGivenUp = hasTimedOut || waits.some((wait) => wait.kind === 'call' && wait.incident !== undefined);
  return { busyUntilMs: isGivenUp ? null : context.nowMs + ANSWER_WAIT_MS, isInDoubt: true };
}

interface Undone {
  readonly token: LiveToken;
  readonly handlerId: string;
  readonly callers: readonly LiveToken[];
}

/** @param interrupted the outermost token whose activity ends, or null if only this attempt of the call does */
function undoOf(step: Step, token: LiveToken, interrupted: LiveToken | null): Undone | null {
  const callers = callersUpToHandler(token);
  const found = callers && tokenWithHandler(step, token, interrupted);
  return found && { ...found, callers };
}

/** Finds the compensation handler on or around a call. Returns null if it covers other work too, which it would undo twice or early. */
function tokenWithHandler(
  step: Step,
  token: LiveToken,
  interrupted: LiveToken | null,
): Omit<Undone, 'callers'> | null {
  const { scope, elementId } = token;
  const handlerId = scope.graph.facts(elementId).compensationHandlerId;
  if (handlerId !== null) return { token, handlerId };
  if (token === interrupted || scope.owner === null || scope.tokens.size > 1) return null;
  if (step.compensations.inScope(scope.id).length > 0) return null;
  return tokenWithHandler(step, scope.owner, interrupted);
}

function addRecord(step: Step, { token, handlerId }: Undone, interruptedCallId: number): void {
  const record = { interruptedCallId, ...handlerRecord(step, token, handlerId, interruptedCallId) };
  const owner = isRun(token) ? token.scope.owner : null;
  const ofRun = owner && {
    scopeId: owner.scope.id,
    pendingTokenId: owner.id,
    variables: ownContext(token.scope),
  };
  step.compensations.add({ ...record, ...ofRun });
}

/** Without undo steps, only `throws` reads a late result, to tell whether the work was done. */
function keptForThrows({ scope, elementId }: LiveToken): Pick<InterruptedCall, 'variables' | 'lacksUndo'> {
  const node = scope.graph.node(elementId);
  if (!('throws' in node) || node.throws.length === 0) return { variables: {}, lacksUndo: true };
  const isOfRoot = processScopeOf(scope).parent === null;
  return { variables: storable(scope, isOfRoot ? localsOf(scope) : visibleContext(scope)), lacksUndo: true };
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

export function localsOf(scope: LiveScope): Context {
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

const EVENTS = { succeeded: 'lateSuccess', failed: 'lateFailure', incident: 'outcomeUnknown' } as const;

export function settleCall(
  step: Step,
  call: InterruptedCall,
  state: keyof typeof EVENTS,
  result: Context = {},
): void {
  const { id: interruptedCallId, elementId, idempotencyKey } = call;
  const isUnknown = state === 'incident';
  // An open incident stays open until the outcome is known.
  if (isUnknown && call.state !== 'awaited') return;
  step.interruptedCalls?.set({
    ...call,
    state,
    timer: null,
    variables: isUnknown ? call.variables : result,
    ...(call.callers && !isUnknown && { callers: [] }),
  });
  step.historyIn(scopeOfCall(step, call), EVENTS[state], elementId, { interruptedCallId, idempotencyKey });
  if (state === 'succeeded' && call.lacksUndo === true) step.interruptedCalls?.loseUndo(call.id);
}

function settleDoubtful(step: Step, call: InterruptedCall): void {
  const doubtful = { ...call, hasDoubtfulResult: true } as const;
  if (call.state === 'awaited') settleCall(step, doubtful, 'incident');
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
  token.message = markedAnswer(step, token.scope, node, call, message);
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
