/**
 * Channel calls: a task sends a request with a new idempotency key, and waits for the response to that key.
 *
 * A `registered:` function is the same call on an internal channel, so that there is one way to wait for work.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { setProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import { originalBody, REQUEST_NAMES } from '../../../definitions/model/original-body.ts';
import { callTarget, type CallTarget } from '../calls/call-target.ts';
import { noteHeedingCall } from '../calls/overtaken-calls.ts';
import { callersUpToHandler } from '../compensation/called-flows.ts';
import { keepInterruptedCall, requestOf as requestStateOf } from '../compensation/interrupted-calls.ts';
import { evaluateAliases, registerAliases } from '../data/aliases.ts';
import { auditRequest } from '../data/audit.ts';
import { codeHeaders } from '../data/code-work.ts';
import { evaluateCopy } from '../data/copied-values.ts';
import { evaluateHeaders } from '../data/evaluate.ts';
import { taskFairnessKey } from '../data/fairness-key.ts';
import { outgoingMessage, verbatimOn } from '../data/outgoing-message.ts';
import { visibleContext } from '../data/scope-variables.ts';
import { checkTaskInput } from '../data/task-input.ts';
import { taskPriority } from '../data/task-priority.ts';
import { jobRetries, jobType } from '../data/task-settings.ts';
import { loopCounts } from '../data/task-variables.ts';
import { holdForInlineWork } from '../depth-first/inline-work.ts';
import { buildingRequest } from '../hiding/computed/built-request.ts';
import { noteComputedAnswer } from '../hiding/computed/read-copies.ts';
import { withoutSensitiveValues } from '../hiding/failure-message.ts';
import { shownText } from '../hiding/hidden-spans.ts';
import type { SendEffect } from '../state/effect.ts';
import { NOT_BEGUN } from '../state/interrupted-call.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { BpmnError, CallAttempt, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { errorCatcher, throwBpmnError } from './bpmn-error.ts';
import { catchesExactly, failAttempt, type AttemptFailure } from './call-attempts.ts';
import { channelsAt, digestForDoubt, emitSend, holdRepetition, newIdempotencyKey } from './send.ts';

/** A call throws this BPMN error when its task is out of attempts. */
const TASK_TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';

/** Starts the next attempt of a call, when its retry timer has fired. */
export function startAttempt(step: Step, token: LiveToken, node: ServiceTask, next: CallAttempt): void {
  const target = callTarget(node);
  if (target === null) throw new InvariantError(`${node.id} makes no call`);
  step.historyOf(token.scope, 'attemptStarted', node.id, { attempt: next.attempt });
  startCall(step, token, node, target, next);
}

/**
 * Sends a request and lets the token wait for the response. Everything that can fail happens before the send.
 * @param next the attempt to make, or null for a new call
 * @param more additional variables that only the worker gets
 */
export function startCall(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  target: CallTarget,
  next: CallAttempt | null = null,
  more?: Context,
): void {
  const request = buildingRequest(step, { token, params: node.params }, () =>
    requestOf(step, token, node, target, more),
  );
  const { channel, headers, contentType, body, priority, retries, fairnessKey } = request;
  if (next === null || step.callsInDoubt.mayHaveEarlierAttempts(next)) holdRepetition(step, token, request);
  const digest = digestForDoubt(step, token.scope, request);
  const aliases = evaluateAliases(step, token, node.aliases);
  registerAliases(step, token.scope, node.id, node.aliases, aliases);
  const idempotencyKey = next?.key ?? newIdempotencyKey(step, token, 'call');
  const deadlineMs = deadlineOf(step, node);
  const waitId = step.allocate();
  const wait: WaitOf<'call'> = {
    kind: 'call',
    id: waitId,
    tokenId: token.id,
    elementId: node.id,
    channel: node.responseSource?.channel ?? channel,
    requestChannel: channel,
    idempotencyKey,
    aliases,
    attempt: next?.attempt ?? 1,
    ...(digest !== null && { digest }),
  };
  step.addWait(token, wait);
  if (digest !== null) noteHeedingCall(step, wait, channelsAt(step, token.scope)?.outgoingOf?.(channel));
  holdForInlineWork(step, token);
  if (deadlineMs !== null) armTimeout(step, token, node, deadlineMs);
  const effect: SendEffect = {
    kind: 'send',
    deploymentId: token.scope.deploymentId,
    processId: token.scope.graph.process.id,
    elementId: node.id,
    channel,
    idempotencyKey,
    headers,
    contentType,
    body,
    expectsAnswer: true,
    priority,
    registeredName: target.registeredName,
    deadlineMs,
    terminalWait: terminalWaitOf(token, waitId),
    ...(callersUpToHandler(token) !== null && { isUndoable: true }),
    ...(request.unencoded.length > 0 && { unencoded: request.unencoded }),
  };
  const audited = auditRequest(step, token.scope, node, request.input, node.params);
  const keyed = fairnessKey === null ? effect : { fairnessKey, ...effect };
  const retried = node.taskRetry === undefined ? keyed : { retry: node.taskRetry, ...keyed };
  emitSend(step, token.scope, retries === null ? retried : { retries, ...retried }, audited);
}

function armTimeout(step: Step, token: LiveToken, { id: elementId }: ServiceTask, dueAtMs: number): void {
  const id = step.allocate();
  step.addWait(token, { kind: 'timer', id, tokenId: token.id, elementId, dueAtMs, purpose: 'call-timeout' });
}

function deadlineOf({ context }: Step, { timeoutMs }: ServiceTask): number | null {
  if (timeoutMs === null) return null;
  return context.deadlineAfter?.(timeoutMs) ?? context.nowMs + timeoutMs;
}

interface Request extends Pick<SendEffect, 'channel' | 'headers' | 'contentType' | 'body' | 'priority'> {
  /** The request's body before it is converted to the channel's format. */
  readonly input: Context;
  readonly unencoded: readonly Value[];
  readonly retries: number | null;
  readonly fairnessKey: string | null;
}

/** Evaluates a call's channel, headers, body and task settings. @throws ElementFailure if any of them is invalid */
function requestOf(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  target: CallTarget,
  more?: Context,
): Request {
  const { job } = node;
  const channels = channelsAt(step, token.scope);
  const evaluated = evaluateHeaders(step, token, node.headers);
  const ofCode =
    job?.code && codeHeaders(step, token, job.code, channels?.acceptsJobs?.(target.channel) !== false);
  const headers = job === undefined ? evaluated : { ...evaluated, ...job.headers, ...ofCode };
  const body =
    more === undefined ? requestBody(step, token, node) : { ...requestBody(step, token, node), ...more };
  // A task with a computed job type takes its priority from the model's placeholder channel, not from the computed channel.
  const priority = taskPriority(step, token, channels, { channel: target.channel, body, headers });
  const channel = job?.type ? jobType(step, token, channels, job.type) : target.channel;
  checkTaskInput(token, channels, channel, body);
  const retries = job?.retries ? jobRetries(step, token, channels, job.retries) : null;
  const fairnessKey = taskFairnessKey(step, token, channels, { channel, body, headers });
  const outgoing = channels?.outgoingOf?.(channel);
  if (outgoing?.connector) noteComputedAnswer(step, token, outgoing.connector, body);
  const given = node.hasOriginalRequest
    ? {
        headers,
        ...verbatimOn(outgoing, {
          contentType: null,
          body: originalBody(REQUEST_NAMES, (name) => body[name]),
        }),
      }
    : { headers, contentType: node.contentType, body };
  const sentValues = token.scope.writes.hasSecrets ? new Set<Value>() : undefined;
  const message = outgoingMessage(step, token.scope, outgoing, given, sentValues);
  sentValues?.delete(message.body);
  return {
    channel,
    input: body,
    unencoded: [...(sentValues ?? [])],
    priority,
    retries,
    fairnessKey,
    headers: message.headers,
    body: message.body,
    contentType: message.contentType ?? 'application/json',
  };
}

/** Returns all variables that a task in the scope sees. */
export function allVariables(scope: LiveScope): Context {
  const counts = scope.graph.rules.hasExecutionNames ? loopCounts(scope) : null;
  return counts === null ? visibleContext(scope) : { ...visibleContext(scope), ...counts };
}

/** The `q:param`s as one context, or by default all visible variables. */
function requestBody(step: Step, token: LiveToken, node: ServiceTask): Context {
  if (node.params.length === 0 && !node.hasNoInput) return allVariables(token.scope);
  const body = {};
  for (const { name, expression } of node.params)
    setProperty(body, name, evaluateCopy(step, token, expression));
  return body;
}

/**
 * Returns the wait to fire when the call's task is out of attempts, or null if no handler names that error, so that the task
 * waits for a person. The handler must be on the call itself. If the call has its own retry policy, the handler may also enclose
 * it, as a flow's `try` does; allowing that for other calls would change older models.
 */
export function terminalWaitOf(token: LiveToken, waitId: number): SendEffect['terminalWait'] {
  return hasHandlerNaming(token, TASK_TERMINAL) ? { waitId, partId: token.scope.partId } : null;
}

function hasHandlerNaming(token: LiveToken, code: string): boolean {
  const node = token.scope.graph.process.nodes.get(token.elementId);
  const outer = node !== undefined && 'taskRetry' in node ? errorCatcher(token, code)?.trigger : null;
  return catchesExactly(token, code) || (outer?.kind === 'error' && outer.errorCode !== null);
}

/** Returns the code under which a handler takes a request that was given up: its own, or else that of a worker's task. */
export function handledCodeOf(token: LiveToken, code: string): string | undefined {
  return [code, TASK_TERMINAL].find((each) => hasHandlerNaming(token, each));
}

/** Throws a BPMN error at a call whose request was given up. The same turn deletes the request. @throws NeedsRequests */
export function failTerminalRequest(
  step: Step,
  token: LiveToken,
  handledCode: string,
  failure: Pick<AttemptFailure, 'code' | 'message' | 'shownMessage'>,
): void {
  keepTerminalRequest(step, token);
  const call = token.waits.find((each) => each.kind === 'call');
  if (call !== undefined) step.satisfyWait(call);
  step.withdrawWaits(token);
  throwBpmnError(step, token, {
    ...redactedMessages(step, failure.message, failure.shownMessage),
    code: handledCode,
    uncaughtAs: 'SUTRA.CALL.FAILED',
    reported: 'shown',
    workerCode: failure.code,
  });
}

/** Tells compensation of a request that was given up. @throws NeedsRequests */
export function keepTerminalRequest(step: Step, token: LiveToken): void {
  // The row still looks as if it were in flight, but no response can follow.
  keepInterruptedCall(step, token, null, (_, key) => ({
    ...(requestStateOf(step, key) ?? NOT_BEGUN),
    busyUntilMs: null,
  }));
}

/** Throws a BPMN error at a call whose task is out of attempts. */
export function failTerminalCall(step: Step, token: LiveToken): void {
  const failure = lastFailureOf(step, token);
  keepInterruptedCall(step, token, null);
  step.withdrawWaits(token);
  throwBpmnError(step, token, {
    code: TASK_TERMINAL,
    message: 'the task of the call has spent its budget',
    uncaughtAs: 'SUTRA.CALL.FAILED',
    ...failure,
  });
}

/** Returns what the worker has reported, without the values that an incident would hide. @throws NeedsRequests */
function lastFailureOf(step: Step, { waits }: LiveToken): Partial<BpmnError> {
  const wait = waits.find((each) => each.kind === 'call');
  if (wait === undefined) return {};
  const request = requestStateOf(step, wait.idempotencyKey);
  const { failureMessage = null, failureCode = null, hiddenSpans = null } = request ?? {};
  if (failureMessage === null) return {};
  const shown = hiddenSpans && shownText(failureMessage, hiddenSpans);
  return { ...redactedMessages(step, failureMessage, shown), reported: 'shown', workerCode: failureCode };
}

/** Takes the values that variables hold out of both forms of a request's last error. */
export function redactedMessages(
  step: Step,
  message: string,
  shownMessage: string | null = null,
): Pick<BpmnError, 'message' | 'shownMessage'> {
  const scopes = [...step.scopes.values()];
  return {
    ...withoutSensitiveValues({ message }, scopes, 'process'),
    shownMessage: withoutSensitiveValues({ message: shownMessage ?? message }, scopes).message,
  };
}

/** Fails a call's attempt because no response came in time. The last attempt throws a BPMN error that the model can catch. */
export function timeOutCall(step: Step, token: LiveToken, node: ServiceTask): void {
  failAttempt(step, token, node, {
    code: 'SUTRA.CALL.TIMEOUT',
    message: `no answer came within ${node.timeoutMs ?? 0} milliseconds`,
    uncaughtAs: 'SUTRA.CALL.TIMEOUT',
    isSettled: false,
  });
}
