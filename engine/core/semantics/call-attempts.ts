/**
 * Handles the failed attempts of a call with `q:retry`, and schedules the next attempt.
 *
 * R1 The commit in which an attempt fails also withdraws its request and clears its timeout.
 * R2 A timer starts the next attempt, `min(initialDelay * coefficient^(n-1), maxDelay)` after attempt n has failed.
 * R3 Each attempt is a newly evaluated request with its own timeout and its own key, `<key of the first>.<attempt>`. So a
 *    response to an earlier attempt never satisfies a later one.
 * R4 Neither a response, whatever its content, nor a worker's BPMN error counts as a failed attempt.
 * R5 A stored package cannot be refused any more, so the ceilings cut the attempts and delays of a call that workers do.
 */
import { growingDelayMs } from '../../../base/backoff.ts';
import { describeExcess, MAX_RETRY_TIMEOUT, type Excess } from '../../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import { callAt, isTimeout } from '../calls/guarded-calls.ts';
import { keepEndedAttempt } from '../compensation/interrupted-calls.ts';
import { attemptOfKey, keyOfAttempt } from '../keys/public-key.ts';
import { shownCodeOf, type ErrorMarks } from '../secrets/errors.ts';
import type { CoreCode } from '../state/codes.ts';
import type { RequestState } from '../state/interrupted-call.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { CallAttempt, Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { throwBpmnError } from './bpmn-error.ts';
import { channelsAt } from './send.ts';

/** Why an attempt has failed. */
export interface AttemptFailure extends ErrorMarks {
  /** The failure's code. It is thrown as a BPMN error if no attempt is left. */
  readonly code: string;
  readonly message: string;
  /** The code with which the instance fails if nothing catches the BPMN error. */
  readonly uncaughtAs: CoreCode;
  /** This is set if the request itself has failed, so that this turn already settles it. Otherwise it must be withdrawn. */
  readonly settled?: Partial<RequestState>;
  /** The next attempt waits at least this long. */
  readonly minDelayMs?: number;
}

/** Whether `key` belongs to a failed attempt of a call whose later attempt is running or scheduled. */
export function isOfDeadAttempt(step: Step, key: string): boolean {
  const attempt = attemptOfKey(key);
  for (const wait of step.waits.values()) {
    const live = attemptOf(wait);
    if (live !== null && attempt < live.attempt && keyOfAttempt(live.key, attempt) === key) return true;
  }
  return false;
}

/** Returns the attempt that a call wait is running or a retry timer will start, or null for any other wait. */
export function attemptOf(wait: Wait): CallAttempt | null {
  if (wait.kind === 'call') return { attempt: wait.attempt, key: wait.idempotencyKey };
  return wait.kind === 'timer' || wait.kind === 'hold' ? (wait.retry ?? null) : null;
}

/**
 * Fails a call's current attempt, and either schedules another attempt or throws the failure as a BPMN error.
 * @throws ElementFailure if nothing catches that error
 */
export function failAttempt(step: Step, token: LiveToken, node: ServiceTask, failure: AttemptFailure): void {
  const call = endFailedAttempt(step, token, failure.settled);
  const hasNext = call !== undefined && hasNextAttempt(token, node, call, failure.code);
  const delayMs = hasNext ? delayAfter(step, token, node, call) : null;
  if (call === undefined || delayMs === null) {
    throwBpmnError(step, token, failure);
    return;
  }
  const dueAtMs = step.context.nowMs + Math.max(delayMs, failure.minDelayMs ?? 0);
  const attempt = call.attempt + 1;
  step.historyOf(token.scope, 'attemptFailed', node.id, {
    attempt: call.attempt,
    code: shownCodeOf(failure),
    dueAtMs,
  });
  step.addWait(token, {
    kind: 'timer',
    id: step.allocate(),
    tokenId: token.id,
    elementId: node.id,
    dueAtMs,
    purpose: 'call-retry',
    retry: { attempt, key: keyOfAttempt(call.idempotencyKey, attempt) },
  });
}

/** Removes the waits of the current attempt (R1), and returns that of its request. */
export function endFailedAttempt(
  step: Step,
  token: LiveToken,
  settled?: AttemptFailure['settled'],
): WaitOf<'call'> | undefined {
  const call = callAt(token);
  keepEndedAttempt(step, token, settled);
  for (const wait of token.waits) {
    if (wait === call && settled !== undefined) step.satisfyWait(wait);
    else if (wait === call || isTimeout(wait)) step.withdrawWait(wait);
  }
  return call;
}

/** Whether a boundary event on the token's activity catches exactly this error code. Such a handler takes precedence over retries. */
export function catchesExactly({ scope, elementId }: LiveToken, code: string): boolean {
  return scope.graph
    .facts(elementId)
    .boundaries.some(({ triggers }) =>
      triggers.some((trigger) => trigger.kind === 'error' && trigger.errorCode === code),
    );
}

/** Whether the model asks for another attempt after this one has failed with the code. */
export function hasNextAttempt(
  token: LiveToken,
  { retry }: ServiceTask,
  { attempt }: WaitOf<'call'>,
  code: string,
): boolean {
  if (retry === null || catchesExactly(token, code)) return false;
  return attempt < retry.maxAttempts && !retry.nonRetryableCodes.includes(code);
}

/** Returns the delay until the next attempt in milliseconds, or null if a ceiling forbids one. */
function delayAfter(
  step: Step,
  token: LiveToken,
  node: ServiceTask,
  { attempt, channel }: WaitOf<'call'>,
): number | null {
  const { retry, id: elementId } = node;
  if (retry === null) return null;
  const delayMs = Math.round(
    growingDelayMs(attempt, retry.initialDelayMs, retry.maxDelayMs, retry.backoffCoefficient),
  );
  const channels = channelsAt(step, token.scope);
  const ceilings = channels?.retryCeilings ?? null;
  const hasWorkers = channels?.outgoingOf?.(channel) === undefined;
  if (ceilings === null || !hasWorkers) return delayMs;
  const warn = (setting: Excess['setting'], amount: number, ceiling: number): void => {
    const excess = describeExcess({
      setting,
      source: `the retry of ${quoteText(elementId)}`,
      amount,
      ceiling,
    });
    const detail = { setting, message: `${excess}; the ceiling applies instead` };
    step.effects.push({ kind: 'warning', event: 'ceilingApplied', elementId, detail });
  };
  if (attempt >= ceilings.maxRetries) {
    warn('sutra.external-task.max-retries', retry.maxAttempts, ceilings.maxRetries);
    return null;
  }
  if (delayMs > ceilings.maxRetryTimeoutMs) warn(MAX_RETRY_TIMEOUT, delayMs, ceilings.maxRetryTimeoutMs);
  return Math.min(delayMs, ceilings.maxRetryTimeoutMs);
}
