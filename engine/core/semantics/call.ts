/**
 * Channel calls: a task sends a request with a new idempotency key, and waits for the response to that key.
 *
 * A `registered:` function is the same call on an internal channel, so that there is one way to wait for work.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { setProperty, type Context } from '../../../definitions/data/values/value.ts';
import { METHOD_HEADER, READING_METHODS } from '../../../definitions/model/connector.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import { originalBody, REQUEST_NAMES } from '../../../definitions/model/original-body.ts';
import { armTimeout, awaitOutcome, catchesUnknown, stall } from '../calls/awaited-outcomes.ts';
import { callTarget, type CallTarget } from '../calls/call-target.ts';
import {
  callAt,
  effectAt,
  guardOf,
  hasOwnUndoSteps,
  requestOf as requestStateOf,
} from '../calls/guarded-calls.ts';
import { holdRequest } from '../calls/holds.ts';
import { keepEndedAttempt } from '../compensation/interrupted-calls.ts';
import { evaluateAliases, registerAliases } from '../data/aliases.ts';
import { auditValue } from '../data/audit.ts';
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
import { keyOfAttempt } from '../keys/public-key.ts';
import { errorMarks, type ErrorMarks } from '../secrets/errors.ts';
import type { Mark } from '../secrets/mark-types.ts';
import { hidden, join } from '../secrets/mark.ts';
import { markOfRequest, markRequest, type MarkedRequest } from '../secrets/requests.ts';
import { causeIn, markOfVariables } from '../secrets/scope-marks.ts';
import type { SendEffect } from '../state/effect.ts';
import { OUTCOME_UNKNOWN } from '../state/interrupted-call.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { BpmnError, CallAttempt, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { errorCatcher, throwBpmnError } from './bpmn-error.ts';
import { catchesExactly, endFailedAttempt, failAttempt, type AttemptFailure } from './call-attempts.ts';
import { channelsAt, emitSend, newIdempotencyKey } from './send.ts';

/** A call throws this BPMN error when its task is out of attempts. */
const TASK_TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';

/** Starts the next attempt of a call, when its retry timer has fired. */
export function startAttempt(step: Step, token: LiveToken, node: ServiceTask, next: CallAttempt): void {
  const target = callTarget(node);
  if (target === null) throw new InvariantError(`${node.id} makes no call`);
  if (holdRequest(step, token, next)) return;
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
  const request = requestOf(step, token, node, target, more);
  const { channel, headers, contentType, body, priority, retries, fairnessKey } = request;
  const aliases = evaluateAliases(step, token, node.aliases);
  registerAliases(step, token.scope, node.id, node.aliases, aliases);
  const idempotencyKey = next?.key ?? takeKeptKey(token) ?? newIdempotencyKey(step, token, 'call');
  const isReading = READING_METHODS.includes(headers[METHOD_HEADER] ?? '');
  const deadlineMs = deadlineOf(step, node);
  const waitId = step.allocate();
  const mark = markOfCall(token, node, more);
  const marked = token.scope.writes.marks && markCall(step, token, node, request, mark);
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
    ...(marked?.secret && { secret: marked.secret }),
    ...(isReading && effectAt(step, token.scope, channel) === 'guarded' && { onlyReads: true }),
  };
  step.addWait(token, wait);
  holdForInlineWork(step, token);
  if (deadlineMs !== null) armTimeout(step, token, deadlineMs);
  const guard = guardOf(step, token, wait);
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
    ...(guard !== null && { isGuarded: true }),
    ...(guard === 'channel' && { outlastsDeadline: true }),
    ...(marked && { secrets: marked.secrets }),
  };
  const audited = auditValue(token.scope, node, request.input, mark);
  const keyed = fairnessKey === null ? effect : { fairnessKey, ...effect };
  const retried = node.taskRetry === undefined ? keyed : { retry: node.taskRetry, ...keyed };
  emitSend(step, token.scope, retries === null ? retried : { retries, ...retried }, audited);
}

function markOfCall(token: LiveToken, node: ServiceTask, more: Context | undefined): Mark {
  const mark = markOfRequest(token, node);
  return more === undefined ? mark : join(mark, markOfVariables(token.scope, more));
}

function markCall(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  request: Request,
  mark: Mark,
): MarkedRequest | null {
  const { input, body } = request;
  const channel = channelsAt(step, token.scope)?.definitionOf?.(request.channel);
  const sent = node.hasOriginalRequest ? hidden(causeIn(token.scope, mark, input)) : mark;
  return markRequest(token, {
    input,
    mark: join(mark, sent),
    body,
    headers: [node.headers, node.job?.code],
    channel,
  });
}

/** Returns the key of a call that has timed out at this step, so that its target can recognise the repetition. */
function takeKeptKey(token: LiveToken): string | null {
  const key = token.phase === 'entering' ? token.callKey : null;
  if (key !== null) token.callKey = null;
  return key;
}

function deadlineOf({ context }: Step, { timeoutMs }: ServiceTask): number | null {
  if (timeoutMs === null) return null;
  return context.deadlineAfter?.(timeoutMs) ?? context.nowMs + timeoutMs;
}

interface Request extends Pick<SendEffect, 'channel' | 'headers' | 'contentType' | 'body' | 'priority'> {
  /** The request's body before it is converted to the channel's format. */
  readonly input: Context;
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
  const given = node.hasOriginalRequest
    ? {
        headers,
        ...verbatimOn(outgoing, {
          contentType: null,
          body: originalBody(REQUEST_NAMES, (name) => body[name]),
        }),
      }
    : { headers, contentType: node.contentType, body };
  const message = outgoingMessage(step, token.scope, outgoing, given);
  return {
    channel,
    input: body,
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
  const wait = { waitId, partId: token.scope.partId };
  if (catchesUnknown(token) && !hasOwnUndoSteps(token)) return { catchesUnknown: true, ...wait };
  return hasHandlerNaming(token, TASK_TERMINAL) ? wait : null;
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
  failure: Pick<AttemptFailure, 'code' | 'message' | 'settled' | keyof ErrorMarks>,
): void {
  const { code, settled, ...error } = failure;
  endFailedAttempt(step, token, settled ?? {});
  step.withdrawWaits(token);
  throwBpmnError(step, token, {
    ...error,
    code: handledCode,
    uncaughtAs: handledCode === OUTCOME_UNKNOWN ? OUTCOME_UNKNOWN : 'SUTRA.CALL.FAILED',
    reported: 'shown',
    workerCode: code,
  });
}

/** Throws a BPMN error at a call whose task is out of attempts, unless a person must decide. @throws NeedsRequests */
export function failTerminalCall(step: Step, token: LiveToken, wait: WaitOf<'call'>): void {
  const isGuarded = guardOf(step, token, wait) === 'channel';
  // The wait may be fired twice, and a person may have retried the task in between.
  if (isGuarded && requestStateOf(step, wait.idempotencyKey)?.isTerminal === false) return;
  const failure = lastFailureOf(step, token, wait);
  if (awaitOutcome(step, token, wait, failure)) return;
  if (catchesUnknown(token) && !hasHandlerNaming(token, TASK_TERMINAL)) {
    stall(step, token, wait, false);
    return;
  }
  keepEndedAttempt(step, token);
  step.withdrawWaits(token);
  throwBpmnError(step, token, {
    code: TASK_TERMINAL,
    message: 'the task of the call has spent its budget',
    uncaughtAs: 'SUTRA.CALL.FAILED',
    ...failure,
  });
}

/** Returns what the worker has reported. @throws NeedsRequests */
function lastFailureOf(step: Step, { scope }: LiveToken, wait: WaitOf<'call'>): Partial<BpmnError> {
  const { failureMessage: message = null, failureCode = null } =
    requestStateOf(step, wait.idempotencyKey) ?? {};
  if (message === null) return {};
  return {
    message,
    reported: 'shown',
    workerCode: failureCode,
    ...errorMarks(step, scope, wait, failureCode),
  };
}

/** Handles the timeout of a call's attempt. @throws NeedsRequests */
export function timeOutCall(step: Step, token: LiveToken, node: ServiceTask): void {
  const wait = callAt(token);
  if (wait !== undefined && !awaitOutcome(step, token, wait)) failUnanswered(step, token, node, wait);
}

/** Fails an attempt that has got no response. The last attempt throws a BPMN error that the model can catch. */
export function failUnanswered(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  wait: WaitOf<'call'>,
  settled?: AttemptFailure['settled'],
): void {
  const within = node.timeoutMs === null ? '' : ` within ${node.timeoutMs} milliseconds`;
  const service = channelsAt(step, token.scope)?.pausedServiceOf?.(wait.requestChannel) ?? null;
  const cause = service === null ? '' : `, while the service ${service} was paused`;
  const code = 'SUTRA.CALL.TIMEOUT';
  try {
    failAttempt(step, token, node, {
      code,
      message: `no answer came${within}${cause}`,
      uncaughtAs: code,
      ...(settled && { settled }),
    });
  } catch (error) {
    // The token fails, and a retry uses the key again. But the target would answer a call that has been undone with its old result.
    if (guardOf(step, token, wait) !== 'undo-steps') token.callKey = keyOfAttempt(wait.idempotencyKey, 1);
    throw error;
  }
}
