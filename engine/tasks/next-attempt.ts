/**
 * Decides whether and when a task is tried again after an attempt without a result.
 *
 * With `effect: once`, there is another attempt only if the worker has said that this one had no effect. The delay follows the
 * number of failed attempts, in which unlocks, free lost locks and free probes do not count.
 */
import { EngineError } from '../../base/engine-error.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { MAX_RETRY_TIMEOUT } from '../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../base/quote-text.ts';
import { backoffMs } from '../../definitions/model/backoff.ts';
import { DOUBTS, type Doubt, type Failed, type TaskCall, type Unlocked } from '../ports/task-completion.ts';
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
  const { effect, backoff } = task.terms;
  const { message, details, retries, retryTimeoutMs, retryAfterMs } = failure;
  if (effect === 'once' && (failure.outcome ?? 'unknown') === 'unknown')
    return terminal(task, OUTCOME_UNKNOWN, message, details);
  const left = Math.max(task.retries - 1, 0);
  if (backoff !== null && (retries ?? 0) > left) {
    return new EngineError(
      'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
      `retries ${retries ?? 0} exceeds the ${left} that the channel's backoff leaves the task`,
      { attributes: { field: 'retries', value: retries, limit: left } },
    );
  }
  const scheduledMs = delayOf(task, defaults);
  const requestedMs =
    backoff === null ? (retryTimeoutMs ?? scheduledMs) : Math.max(retryTimeoutMs ?? 0, scheduledMs);
  const delayMs = Math.max(requestedMs, retryAfterMs ?? 0);
  const spent = spend(task, retries ?? left, delayMs, message, details);
  // A worker that counts the retries down itself also names 0 at the last attempt.
  const givesUp = failure.isOfInput === true || (retries === 0 && left > 0);
  return underCeiling((givesUp ? null : asFreeProbe(spent, defaults)) ?? spent, defaults);
}

/** Gives the attempt back if it was a free probe of the service's circuit. Returns null for any other. */
function asFreeProbe(spent: TaskChange, { maxRetryTimeoutMs }: RetryDefaults): TaskChange | null {
  const { task, message, details, marks } = spent;
  const { probe } = task.policy;
  if (probe?.attempt !== task.generation || probe.delayMs === null) return null;
  // Any failure of a call that cannot be undone counts as a doubt, and this one is left out of `failures`.
  const doubt = task.policy.isUndoable === true ? {} : ({ doubt: 'unstated' } as const);
  return {
    ...reopened(task),
    retries: Math.max(task.retries, spent.retries, 1),
    delayMs: Math.max(spent.delayMs ?? 0, Math.min(probe.delayMs, maxRetryTimeoutMs)),
    message,
    details,
    marks: { ...marks, ...doubt },
  };
}

/** A stored task cannot be refused any more, so the ceiling takes the place of a longer delay. */
function underCeiling(change: TaskChange, { maxRetryTimeoutMs: ceiling }: RetryDefaults): TaskChange {
  const amount = change.delayMs ?? 0;
  if (change.isTerminal || amount <= ceiling) return change;
  const { tenant, module, channel } = change.task;
  const source = `a failed task on ${quoteText(channel)}`;
  const excess = { setting: MAX_RETRY_TIMEOUT, source, amount, ceiling, tenant, module } as const;
  return { excess, ...change, delayMs: ceiling };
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
  if (count === 1) return { marks, ...change };
  const message = `its transfer to a worker broke ${count} times; it may be too large for the worker's line or for a proxy`;
  if (count >= MAX_BROKEN_TRANSFERS) return terminal(change.task, TERMINAL, message);
  const delayMs = Math.min(FIRST_TRANSFER_DELAY_MS * 2 ** (count - 2), maxRetryTimeoutMs);
  return { marks, ...change, delayMs, message };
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
  const lostLocks = task.lostLocks + 1;
  if (effect === 'once')
    return terminal(task, OUTCOME_UNKNOWN, `${message}, so its effect may or may not have happened`);
  const probed = asFreeProbe({ ...reopened(task), message }, defaults);
  if (probed !== null) return { ...probed, lostLocks: task.lostLocks };
  if (lostLock === 'spends') {
    const spent = spend(task, Math.max(task.retries - 1, 0), delayOf(task, defaults), message);
    return { ...underCeiling(spent, defaults), lostLocks };
  }
  if (lostLocks < lostLockLimit(task, defaults)) return { ...reopened(task), lostLocks, delayMs: 0, message };
  const cause = `its lock ran out ${lostLocks} times in a row without an outcome, so it may crash or hang its workers (sutra.external-task.max-attempts)`;
  return terminal(task, TERMINAL, cause);
}

/** A `retry` that allows more attempts than the operator's limit allows as many free lost locks. */
function lostLockLimit({ terms, retries }: TaskRecord, { maxAttempts }: RetryDefaults): number {
  return terms.backoff === null ? maxAttempts : Math.max(maxAttempts, retries);
}

/** The task of an undoable call remembers an attempt that may have had its effect, and ends if the call was interrupted. */
export function ofUndoableCall(change: TaskChange, action: TaskCall['action']): TaskChange {
  const { policy } = change.task;
  const doubt = DOUBTS.findLast((each) => each === policy.doubt || each === doubtOf(action));
  const marks = {
    ...change.marks,
    ...(mayHaveHadEffect(change, action) && { isInDoubt: true as const }),
    ...(doubt && { doubt }),
  };
  if (policy.isInterrupted !== true) return { ...change, marks };
  return { ...change, marks, isTerminal: true, retries: 0, incidentCode: null, isCaught: true };
}

function doubtOf(action: TaskCall['action']): Doubt | null {
  if (action.kind !== 'failed' || (action.outcome ?? 'unknown') !== 'unknown') return null;
  return action.doubt ?? 'unstated';
}

/** A completion leaves its task in place only if the result was refused, and the work is done all the same. */
function mayHaveHadEffect({ task, incidentCode }: TaskChange, action: TaskCall['action']): boolean {
  if (action.kind === 'failed') return action.outcome === 'unknown' || incidentCode === OUTCOME_UNKNOWN;
  if (action.kind === 'exhaust') return task.lockOwner !== null;
  if (action.kind === 'unlocked' && action.isTransferBroken === true) return false;
  // A worker that shuts down also unlocks work that it has begun. Only `effect: once` forbids that.
  if (action.kind === 'unlocked')
    return action.isUnstarted !== true && (action.delayMs ?? null) === null && task.terms.effect !== 'once';
  return action.kind === 'lockLost' || action.kind === 'completed';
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
 * A boundary event can catch only `TERMINAL`. The model would take an unknown outcome or a rejected result for work that
 * was not done, so these always raise their incident.
 */
export function terminal(
  task: TaskRecord,
  incidentCode: string,
  message: string,
  details: string | null = null,
): TaskChange {
  const spent = spend(task, 0, 0, message, details);
  return { ...spent, incidentCode, isCaught: spent.isCaught && incidentCode === TERMINAL };
}

function spend(
  task: TaskRecord,
  retries: number,
  delayMs: number,
  message: string,
  details: string | null = null,
): TaskChange {
  const isTerminal = retries === 0;
  return {
    task,
    isTerminal,
    retries,
    isFailure: true,
    lostLocks: 0,
    delayMs,
    message: storedText(message),
    details: details === null ? null : storedText(details, MAX_DETAILS_LENGTH),
    incidentCode: isTerminal ? TERMINAL : null,
    isCaught: isTerminal && task.policy.terminalWaitId !== undefined,
    ...withoutBrokenTransfers(task),
  };
}

function delayOf({ terms, failures, policy }: TaskRecord, defaults: RetryDefaults): number {
  const { backoff } = terms;
  if (backoff !== null) return backoffMs(backoff, failures + 1, defaults.random());
  return policy.retryTimeoutMs ?? defaults.retryTimeoutMs;
}
