/**
 * Translates the end of a task's attempt to and from `ports/next-attempt.ts`. The delay follows the number of failed attempts, in
 * which unlocks, free lost locks and free probes do not count.
 */
import { EngineError } from '../../base/engine-error.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { MAX_RETRY_TIMEOUT } from '../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../base/quote-text.ts';
import { backoffMs } from '../../definitions/model/backoff.ts';
import { nextAttempt, type EndedAttempt } from '../ports/next-attempt.ts';
import type { Failed, TaskCall, Unlocked } from '../ports/task-completion.ts';
import { isTaskInDoubt } from '../store/tasks/doubt.ts';
import type { TaskChange } from '../store/tasks/end-attempts.ts';
import type { TaskRecord } from '../store/tasks/settle.ts';
import { MAX_DETAILS_LENGTH, storedText } from './failure-text.ts';

/** The operator's settings `sutra.external-task.*`. */
export interface RetryDefaults {
  readonly retryTimeoutMs: number;
  readonly maxRetryTimeoutMs: number;
  /** A task turns terminal when this many locks in a row have expired without using an attempt. */
  readonly maxAttempts: number;
  /** Returns a number from 0 to 1 for the jitter. */
  readonly random: () => number;
}

/** The ceiling follows a reload of the settings. */
export function retryDefaultsOf(
  settings: Omit<RetryDefaults, 'random'>,
  random: () => number,
): RetryDefaults {
  return {
    random,
    ...settings,
    get maxRetryTimeoutMs() {
      return settings.maxRetryTimeoutMs;
    },
  };
}

export const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const OUTCOME_UNKNOWN = 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN';

/** The waits between this many broken transfers add up to about a minute. Both numbers are guesses. */
const MAX_BROKEN_TRANSFERS = 8;
const FIRST_TRANSFER_DELAY_MS = 1_000;

/** Returns the task's next state, or an error if the worker asks for more retries than the backoff leaves. */
export function afterFailure(
  task: TaskRecord,
  failure: Failed,
  defaults: RetryDefaults,
): TaskChange | EngineError {
  const { backoff } = task.terms;
  const { message, details, retries, retryTimeoutMs, retryAfterMs } = failure;
  const left = Math.max(task.retries - 1, 0);
  const scheduledMs = delayOf(task, defaults);
  const requestedMs =
    backoff === null ? (retryTimeoutMs ?? scheduledMs) : Math.max(retryTimeoutMs ?? 0, scheduledMs);
  const change = decide(task, defaults, message, details, {
    outcome: mayHaveHadEffect(task, failure) ? 'unknown' : 'not-done',
    // A worker that counts the retries down itself also names 0 at the last attempt.
    isRefused: failure.isOfInput === true || (retries === 0 && left > 0),
    attemptsLeft: retries ?? left,
    delayMs: Math.max(requestedMs, retryAfterMs ?? 0),
  });
  if (backoff === null || (retries ?? 0) <= left || change.incidentCode === OUTCOME_UNKNOWN) return change;
  return new EngineError(
    'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
    `retries ${retries ?? 0} exceeds the ${left} that the channel's backoff leaves the task`,
    { attributes: { field: 'retries', value: retries, limit: left } },
  );
}

function decide(
  task: TaskRecord,
  { maxRetryTimeoutMs: ceiling }: RetryDefaults,
  message: string,
  details: string | null,
  ended: Omit<EndedAttempt, 'wasInDoubt' | 'isOnce' | 'probeDelayMs'>,
): TaskChange {
  const probeMs = freeProbeDelayOf(task);
  const next = nextAttempt({
    ...ended,
    wasInDoubt: isTaskInDoubt(task),
    isOnce: task.terms.effect === 'once',
    probeDelayMs: probeMs === null ? null : Math.min(probeMs, ceiling),
  });
  if (next.kind !== 'retry')
    return terminal(task, next.kind === 'unknown' ? OUTCOME_UNKNOWN : TERMINAL, message, details);
  const { delayMs: amount, isFree } = next;
  const retries = isFree ? Math.max(task.retries, ended.attemptsLeft, 1) : ended.attemptsLeft;
  const change = { ...failed(task, message, details), retries, delayMs: amount, isFailure: !isFree };
  if (amount <= ceiling) return change;
  // A stored task cannot be refused any more, so the ceiling takes the place of a longer delay.
  const { tenant, module, channel } = task;
  const source = `a failed task on ${quoteText(channel)}`;
  const excess = { setting: MAX_RETRY_TIMEOUT, source, amount, ceiling, tenant, module } as const;
  return { ...change, excess, delayMs: ceiling };
}

function freeProbeDelayOf({ policy: { probe }, generation }: TaskRecord): number | null {
  return probe?.attempt === generation ? probe.delayMs : null;
}

/** The worker has done its work, so with `effect: once` the model must not go on as if it had not. */
export function afterBadResult(task: TaskRecord, why: string): TaskChange {
  const code = task.terms.effect === 'once' ? OUTCOME_UNKNOWN : TERMINAL;
  return terminal(task, code, `its result was refused: ${why}`);
}

export function afterUnlock(task: TaskRecord, unlock: Unlocked, defaults: RetryDefaults): TaskChange {
  const { delayMs = null, isTransferBroken } = unlock;
  if (delayMs !== null) return { ...reopened(task), delayMs, ...withoutBrokenTransfers(task) };
  return isTransferBroken === true ? afterBrokenTransfer(reopened(task), defaults) : reopened(task);
}

function isTransferSuspect({ policy, generation }: TaskRecord): boolean {
  return policy.suspectTransfer?.generation === generation;
}

/** A broken transfer uses no attempt. From the second one on the task waits, so that others pass it, and in the end it is terminal. */
function afterBrokenTransfer(change: TaskChange, { maxRetryTimeoutMs }: RetryDefaults): TaskChange {
  const count = (change.task.policy.brokenTransfers ?? 0) + 1;
  const marks = { brokenTransfers: count };
  if (count === 1) return { ...change, marks };
  const message = `its transfer to a worker broke ${count} times; it may be too large for the worker's line or for a proxy`;
  if (count >= MAX_BROKEN_TRANSFERS) return terminal(change.task, TERMINAL, message);
  const delayMs = Math.min(FIRST_TRANSFER_DELAY_MS * 2 ** (count - 2), maxRetryTimeoutMs);
  return { ...change, marks, delayMs, message };
}

function withoutBrokenTransfers({ policy }: TaskRecord): Pick<TaskChange, 'marks'> {
  return policy.brokenTransfers === undefined ? {} : { marks: { brokenTransfers: 0 } };
}

export function afterLostLock(task: TaskRecord, defaults: RetryDefaults): TaskChange {
  const lost = withoutOutcome(task, defaults, 'its lock ran out without an outcome');
  if (!lost.isFailure && isTransferSuspect(task)) return afterBrokenTransfer(lost, defaults);
  const { timeoutMs } = task.terms;
  if (timeoutMs === null || task.endsAtTimeout !== true) return lost;
  const message = `the attempt reached its timeout of ${formatDuration(timeoutMs)} without an outcome`;
  // A flow that catches the failure may compare its message.
  const change = lost.isCaught ? lost : withoutOutcome(task, defaults, message);
  return change.message === lost.message ? { ...change, details: message } : change;
}

function withoutOutcome(task: TaskRecord, defaults: RetryDefaults, message: string): TaskChange {
  const { effect, lostLock } = task.terms;
  const isProbe = freeProbeDelayOf(task) !== null;
  const lostLocks = task.lostLocks + (isProbe ? 0 : 1);
  if (effect === 'once' || isProbe || lostLock === 'spends') {
    const text = effect === 'once' ? `${message}, so its effect may or may not have happened` : message;
    const delayMs = isProbe ? 0 : delayOf(task, defaults);
    const ended = { outcome: 'unknown', isRefused: false, attemptsLeft: task.retries - 1, delayMs } as const;
    return { ...decide(task, defaults, text, null, ended), lostLocks };
  }
  if (lostLocks < lostLockLimit(task, defaults)) return { ...reopened(task), lostLocks, delayMs: 0, message };
  const cause = `its lock ran out ${lostLocks} times in a row without an outcome, so it may crash or hang its workers (sutra.external-task.max-attempts)`;
  return terminal(task, TERMINAL, cause);
}

/** A `retry` that allows more attempts than the operator's limit allows as many free lost locks. */
function lostLockLimit({ terms, retries }: TaskRecord, { maxAttempts }: RetryDefaults): number {
  return terms.backoff === null ? maxAttempts : Math.max(maxAttempts, retries);
}

/** Lets the task remember whether an attempt may have had its effect, and ends it if its call is interrupted or overdue. */
export function withCallState(change: TaskChange, action: TaskCall['action']): TaskChange {
  const { task, incidentCode } = change;
  const { policy, terms } = task;
  // With `effect: once`, a person's retry says that nothing has happened.
  const wasInDoubt = isTaskInDoubt(task) && !(action.kind === 'rearm' && terms.effect === 'once');
  const marks = {
    ...change.marks,
    isInDoubt: policy.terms?.isReadOnly !== true && (wasInDoubt || mayHaveHadEffect(task, action)),
    ...(action.kind === 'failed' && action.hasResultAfterStop && { doubt: 'result-after-stop' as const }),
  };
  if (policy.isInterrupted === true)
    return { ...change, marks, isTerminal: true, retries: 0, incidentCode: null, isCaught: true };
  // An overdue call decides for itself whether a task that is out of attempts needs a person.
  const isCaught = change.isCaught || (policy.overdue !== undefined && incidentCode === TERMINAL);
  return { ...change, marks, isCaught };
}

/** A completion leaves its task in place only if the result was refused, and the work is done all the same. */
function mayHaveHadEffect(task: TaskRecord, action: TaskCall['action']): boolean {
  if (action.kind === 'failed') return (action.outcome ?? 'unknown') === 'unknown';
  if (action.kind === 'exhaust' || action.kind === 'lockLost') return task.lockOwner !== null;
  if (action.kind === 'unlocked' && action.isTransferBroken === true) return false;
  // A worker that shuts down also unlocks work that it has begun. Only `effect: once` forbids that.
  if (action.kind === 'unlocked')
    return action.isUnstarted !== true && (action.delayMs ?? null) === null && task.terms.effect !== 'once';
  return action.kind === 'completed';
}

/** Returns the change that only unlocks and opens the task, which keeps its place in the queue. */
export function reopened(task: TaskRecord): TaskChange {
  return {
    task,
    isTerminal: false,
    retries: task.retries,
    isFailure: false,
    lostLocks: 0,
    delayMs: null,
    message: null,
    details: null,
    incidentCode: null,
    isCaught: false,
  };
}

/**
 * A handler takes an unknown outcome only if it names that error. The model would take a rejected result for work that was
 * not done, so that always raises its incident.
 */
export function terminal(
  task: TaskRecord,
  incidentCode: string,
  message: string,
  details: string | null = null,
): TaskChange {
  const { terminalWaitId, catchesUnknown = false } = task.policy;
  const isNamed = incidentCode === TERMINAL || (incidentCode === OUTCOME_UNKNOWN && catchesUnknown);
  const isCaught = isNamed && terminalWaitId !== undefined;
  return { ...failed(task, message, details), isTerminal: true, retries: 0, incidentCode, isCaught };
}

function failed(task: TaskRecord, message: string, details: string | null): TaskChange {
  return {
    ...reopened(task),
    isFailure: true,
    delayMs: 0,
    message: storedText(message),
    details: details === null ? null : storedText(details, MAX_DETAILS_LENGTH),
    ...withoutBrokenTransfers(task),
  };
}

function delayOf({ terms, failures, policy }: TaskRecord, defaults: RetryDefaults): number {
  const { backoff } = terms;
  if (backoff !== null) return backoffMs(backoff, failures + 1, defaults.random());
  return policy.retryTimeoutMs ?? defaults.retryTimeoutMs;
}
