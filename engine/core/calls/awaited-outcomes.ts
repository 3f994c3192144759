/**
 * Makes a call that its channel guards wait for its outcome, when its own timeout has passed or it is out of attempts.
 *
 * W1 An attempt that runs may finish, and its result or BPMN error is taken as usual. If it outlasts the lock that it had at the
 *    timeout, the call has an incident until it ends.
 * W2 Only a call whose work was not done throws its error.
 * W3 An unknown outcome goes to a handler that names it, or else to a person. The task or delivery gets that incident, so that it
 *    can be resolved or retried under its key. Without either, the call gets it.
 */
import { processScopeOf } from '../data/scope-variables.ts';
import { publicKeyOf } from '../keys/public-key.ts';
import { errorCatcher, throwBpmnError } from '../semantics/bpmn-error.ts';
import { channelsAt } from '../semantics/send.ts';
import type { CoreCode } from '../state/codes.ts';
import { callOfWait, OUTCOME_UNKNOWN } from '../state/interrupted-call.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { BpmnError, Failure, Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { guardOf, isTimeout, requestOf } from './guarded-calls.ts';

type Call = WaitOf<'call'>;

export const SUSPENDED = 'SUTRA.CORE.SUSPENDED' satisfies CoreCode;

/**
 * Returns false if the call is to throw its own error (W2).
 * @param lastFailure is what a handler learns of the last attempt
 * @throws NeedsRequests
 */
export function awaitOutcome(
  step: Step,
  token: LiveToken,
  wait: Call,
  lastFailure?: Partial<BpmnError>,
): boolean {
  if (guardOf(step, token, wait) !== 'channel') return false;
  const request = requestOf(step, wait.idempotencyKey);
  const busyUntilMs = request?.busyUntilMs ?? null;
  if (busyUntilMs === null && request?.isInDoubt === false) return false;
  const hadTimer = dropTimeout(step, token);
  if (busyUntilMs !== null) awaitAttempt(step, token, wait, busyUntilMs, hadTimer);
  else if (catchesUnknown(token)) throwUnknown(step, token, wait, lastFailure);
  else if (request === null) raiseIncident(step, token, wait, 'unanswered');
  else stall(step, token, wait, true);
  return true;
}

export function armTimeout(step: Step, token: LiveToken, dueAtMs: number): void {
  const { id: tokenId, elementId } = token;
  step.addWait(token, {
    kind: 'timer',
    id: step.allocate(),
    tokenId,
    elementId,
    dueAtMs,
    purpose: 'call-timeout',
  });
}

/** Returns false if the call had no timer left, as when that has just fired. */
function dropTimeout(step: Step, { waits }: LiveToken): boolean {
  const timer = waits.find(isTimeout);
  if (timer !== undefined) step.withdrawWait(timer);
  return timer !== undefined;
}

/** The request tells of the end of its attempt. The timer is for a replica that dies with it, and for a worker that hangs. */
function awaitAttempt(step: Step, token: LiveToken, wait: Call, dueAtMs: number, isEarly: boolean): void {
  const { id: waitId, elementId, idempotencyKey } = wait;
  armTimeout(step, token, dueAtMs);
  if (wait.isOverdue === true) {
    if (!isEarly) raiseIncident(step, token, wait, 'overdue');
    return;
  }
  step.replaceWait({ ...wait, isOverdue: true });
  step.effects.push({ kind: 'callOverdue', idempotencyKey, waitId, partId: token.scope.partId });
  step.historyIn(token.scope, 'reportAwaited', elementId, { idempotencyKey, dueAtMs });
}

export function catchesUnknown(token: LiveToken): boolean {
  return errorCatcher(token, OUTCOME_UNKNOWN) !== null;
}

function throwUnknown(step: Step, token: LiveToken, wait: Call, lastFailure?: Partial<BpmnError>): void {
  step.withdrawWait(wait);
  throwBpmnError(step, token, {
    code: OUTCOME_UNKNOWN,
    message: `the request with the key ${publicKeyOf(wait.idempotencyKey)} may have had its effect`,
    uncaughtAs: OUTCOME_UNKNOWN,
    ...lastFailure,
  });
}

/** Gives a call that still waits its incident, which closes with the wait. */
export function raiseIncident(
  step: Step,
  token: LiveToken,
  wait: Call,
  waiting: 'overdue' | 'unanswered',
): void {
  const { elementId, idempotencyKey } = wait;
  if (wait.incident === waiting) return;
  if (waiting === 'unanswered') step.historyIn(token.scope, 'outcomeUnknown', elementId, { idempotencyKey });
  step.replaceWait({ ...wait, incident: waiting });
  const call = callOfWait(processScopeOf(token.scope).id, wait);
  const isUnanswerable = wait.acceptedWith !== undefined && wait.channel === wait.requestChannel;
  step.effects.push({
    kind: 'callIncident',
    call,
    isOpen: true,
    waiting: isUnanswerable ? 'unanswerable' : waiting,
  });
}

/** Leaves the call's idle task or delivery to a person. A retry has no timeout, because a person watches it. */
export function stall(step: Step, token: LiveToken, wait: Call, isInDoubt: boolean): void {
  const { isOverdue: _, incident, ...plain } = wait;
  const { elementId, idempotencyKey, requestChannel } = wait;
  if (incident !== undefined) step.closeIncident(wait, token);
  step.effects.push({ kind: 'callStalled', idempotencyKey, isInDoubt });
  if (isInDoubt) step.historyIn(token.scope, 'outcomeUnknown', elementId, { idempotencyKey });
  const { task } = channelsAt(step, token.scope)?.definitionOf?.(requestChannel) ?? {};
  if (task?.contract?.terms.onTerminal === 'suspend') suspend(step, plain);
  else step.replaceWait(plain);
}

export function suspend(step: Step, wait: Call): void {
  step.replaceWait({ ...wait, isSuspended: true });
  step.historyOf(step.scopeOf(wait), 'suspended', wait.elementId);
  step.failures.push(suspension(step, wait));
}

export function suspension(step: Step, { elementId, tokenId }: Wait): Failure {
  const message = `the task of ${elementId} is out of attempts; retry or resolve it`;
  return { code: SUSPENDED, message, elementId, tokenId, atMs: step.context.nowMs };
}
