/**
 * What becomes of a task after an attempt that brought no result: another attempt at some time, or none.
 *
 * F1 With `effect: once` there is another attempt only if the worker has said that this one had no effect.
 * F2 The delay follows the number of failed attempts. Unlocks and lost locks that are free do not count.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { backoffMs } from '../../../definitions/model/backoff.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { FailureReport } from '../../ports/task-completion.ts';
import type { FailedTask, TaskBudget } from '../../store/tasks/attempts.ts';

/** The operator's settings `sutra.external-task.*`. */
export interface RetryDefaults {
  readonly retryTimeoutMs: number;
  /** How many locks in a row may expire. Null: any number. */
  readonly maxAttempts: number | null;
  /** From 0 to 1, for the jitter. */
  readonly random: () => number;
}

const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const OUTCOME_UNKNOWN = 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN';

/** @throws EngineError SUTRA.EXTERNAL_TASK.REQUEST_INVALID when the worker raises retries that a backoff has fixed */
export function afterFailure(
  terms: TaskTerms,
  budget: TaskBudget,
  report: FailureReport,
  defaults: RetryDefaults,
): FailedTask {
  const { message, details, retryTimeoutMs, retryAfterMs } = report;
  if (terms.effect === 'once' && report.outcome === 'unknown')
    return { ...terminal(budget, OUTCOME_UNKNOWN, message), details };
  const left = Math.max(budget.retries - 1, 0);
  if (terms.backoff !== null && (report.retries ?? 0) > left) {
    throw new EngineError(
      'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
      `retries ${report.retries ?? 0} exceeds the ${left} that the channel's backoff leaves the task`,
      { attributes: { field: 'retries', value: report.retries, limit: left } },
    );
  }
  const scheduledMs = delayOf(terms, budget, defaults);
  const askedMs =
    terms.backoff === null ? (retryTimeoutMs ?? scheduledMs) : Math.max(retryTimeoutMs ?? 0, scheduledMs);
  const spent = spend(budget, report.retries ?? left, Math.max(askedMs, retryAfterMs ?? 0), message);
  return { ...spent, details };
}

export function afterLostLock(terms: TaskTerms, budget: TaskBudget, defaults: RetryDefaults): FailedTask {
  const lostLocks = budget.lostLocks + 1;
  const message = 'its lock ran out without an outcome';
  if (terms.effect === 'once')
    return terminal(budget, OUTCOME_UNKNOWN, `${message}, so its effect may or may not have happened`);
  if (lostLocks >= (defaults.maxAttempts ?? Infinity))
    return terminal(budget, TERMINAL, `its lock ran out ${lostLocks} times in a row without an outcome`);
  const { retries, failures } = budget;
  const spent = spend(budget, Math.max(retries - 1, 0), delayOf(terms, budget, defaults), message);
  if (terms.lostLock === 'spends') return { ...spent, lostLocks };
  return { ...spent, lostLocks, retries, failures, isTerminal: false, delayMs: 0 };
}

/**
 * A boundary event can catch only `TERMINAL`. The model would take an unknown outcome or a rejected result for work that
 * was not done, so these always raise their incident.
 */
export function terminal(budget: TaskBudget, incidentCode: string, message: string): FailedTask {
  return {
    ...spend(budget, 0, 0, message),
    incidentCode,
    isCaught: budget.isCaught && incidentCode === TERMINAL,
  };
}

function spend(
  { id, failures, isCaught }: TaskBudget,
  retries: number,
  delayMs: number,
  message: string,
): FailedTask {
  return {
    id,
    retries,
    failures: failures + 1,
    lostLocks: 0,
    isCaught,
    isTerminal: retries === 0,
    delayMs,
    message,
    details: null,
    incidentId: newId(),
    incidentCode: TERMINAL,
  };
}

function delayOf({ backoff }: TaskTerms, budget: TaskBudget, defaults: RetryDefaults): number {
  if (backoff !== null) return backoffMs(backoff, budget.failures + 1, defaults.random());
  return budget.retryTimeoutMs ?? defaults.retryTimeoutMs;
}
