/**
 * Everything that workers and operators do with tasks, in values: no JSON and no HTTP. The native API, both Camunda APIs,
 * registered functions and the simulator all call it. They check ids, names and `limits` first (`task-limits.ts`).
 *
 * S1 A statement that changes no row is never a success: the caller is told why, with a code of docs/external-tasks.md.
 * S2 A lock holder's call is one statement when it succeeds. Only a refusal reads, to say why.
 * S3 Only the task's deadline makes a lock shorter than was asked for, and the result says until when it lasts.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { Settings } from '../../config/settings.ts';
import type { Scope } from '../../engine/ports/scope.ts';
import type {
  TaskBpmnError,
  TaskCompleted,
  TaskCompletion,
  TaskCompletionPort,
} from '../../engine/ports/task-completion.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { adjustTask } from '../../engine/store/tasks/adjust.ts';
import type { TaskFailed, TaskFailure } from '../../engine/store/tasks/failure.ts';
import {
  extendLock,
  lockTask,
  noteProgress,
  unlockTask,
  type HeldLock,
} from '../../engine/store/tasks/lock.ts';
import { discardTask, explainRefusal, rearmTask, type TaskClaimant } from '../../engine/store/tasks/tasks.ts';
import { taskRefusal } from '../../engine/store/tasks/verdict.ts';
import { readHeldTask, type HeldTask } from '../../engine/store/workers/held-task.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import type { PullCode } from './codes.ts';
import { keepDiagnostic } from './diagnostics.ts';
import { hashToken, newToken, type LockedTask } from './dispatch/claim-plan.ts';
import type { TaskDispatcher } from './dispatch/dispatcher.ts';
import type { FetchDemand } from './dispatch/open-fetch.ts';
import { failMany, failOne } from './report-failures.ts';
import {
  checkField,
  lengthViolation,
  nameViolation,
  storageViolation,
  taskLimits,
  type TaskLimits,
} from './task-limits.ts';
import { readTopics, type TopicsAnswer } from './topics.ts';
import { underLock } from './under-lock.ts';
import { withinCapacity } from './workers/capacity-gate.ts';
import { checkPin } from './workers/check-pin.ts';

/** Of a failure's message, which is cut there, and of a BPMN error's, which is process data and so refused. */
export const MAX_MESSAGE_LENGTH = 4_000;
export const MAX_DETAILS_LENGTH = 100_000;

export interface LockProof {
  readonly taskId: string;
  readonly workerId: string;
  /** Null: the worker's id alone decides. */
  readonly lockToken: string | null;
}

export interface Fetched {
  readonly tasks: readonly LockedTask[];
  /** Gives the locks back; for tasks that did not reach the worker. */
  readonly release: () => Promise<void>;
}

export interface Failure extends LockProof {
  /** Any string: what is too long or cannot be stored is cut or replaced. The same holds for `details`. */
  readonly message: string;
  readonly details: string | null;
  /** The retries left from now on. Null: one less than before. */
  readonly retries: number | null;
  /** Null: the task's own policy, else the default. */
  readonly retryTimeoutMs: number | null;
}

export interface FailureOutcome extends TaskFailed {
  /** The message or the details were cut. */
  readonly isTruncated: boolean;
}

/** Null: stays as it is. */
export interface TaskChange {
  readonly retries: number | null;
  readonly priority: number | null;
  readonly lockDurationMs: number | null;
}

export interface TaskPlace {
  readonly channel: string;
  readonly instanceId: string;
}

export interface TaskServiceOptions {
  readonly database: Database;
  readonly settings: Settings['externalTask'];
  readonly completions: TaskCompletionPort;
  readonly dispatcher: TaskDispatcher;
  readonly meter: Meter;
  readonly log: Log;
}

export class TaskService {
  readonly limits: TaskLimits;
  readonly #options: TaskServiceOptions;

  constructor(options: TaskServiceOptions) {
    this.#options = options;
    this.limits = taskLimits(options.settings);
  }

  /** Waits for tasks and locks them. An abort ends the wait and locks nothing. @throws EngineError CAPACITY */
  async fetch(demand: FetchDemand, signal: AbortSignal): Promise<Fetched> {
    const { dispatcher, completions } = this.#options;
    const tasks = await dispatcher.fetch(demand, signal);
    completions.handedOut?.(demand.workerId, tasks);
    return { tasks, release: () => dispatcher.release(tasks) };
  }

  complete(completion: TaskCompletion): Promise<TaskCompleted> {
    return this.#options.completions.completeTask(completion);
  }

  /** Each task once. The outcomes are in the same order; one refusal fails no other task. */
  completeMany(
    completions: readonly TaskCompletion[],
  ): Promise<readonly PromiseSettledResult<TaskCompleted>[]> {
    return this.#options.completions.completeTasks(completions);
  }

  /** Ends the work in a BPMN error of the call that waits for the task. */
  async raiseError(error: TaskBpmnError): Promise<TaskCompleted> {
    const message = error.message ?? '';
    checkField('errorCode', nameViolation(error.code));
    checkField('errorMessage', lengthViolation(message, MAX_MESSAGE_LENGTH) ?? storageViolation(message));
    return this.#options.completions.raiseBpmnError(error);
  }

  async fail(failure: Failure): Promise<FailureOutcome> {
    return this.#failed(await failOne(this.#options.database, this.#toStore(failure)), failure);
  }

  /** As `completeMany`. */
  async failMany(failures: readonly Failure[]): Promise<readonly PromiseSettledResult<FailureOutcome>[]> {
    const outcomes = await failMany(
      this.#options.database,
      failures.map((failure) => this.#toStore(failure)),
    );
    return outcomes.map((outcome, index) => {
      if (outcome.status === 'rejected') return outcome;
      return { status: 'fulfilled', value: this.#failed(outcome.value, failures[index]) };
    });
  }

  /** Lets the lock last for `lockDurationMs` from now. */
  async extend(lock: LockProof, lockDurationMs: number): Promise<HeldLock> {
    const { database, meter, dispatcher } = this.#options;
    const claimant = claimantOf(lock);
    const held = await underLock(database, claimant, () => extendLock(database, claimant, lockDurationMs));
    meter.add('sutra_task_lock_extensions_total', 1);
    // A shorter lock may end before anything that the waiting fetches expect.
    dispatcher.deferred(held.channel, lockDurationMs);
    return held;
  }

  /** The task, as long as the caller holds its lock. It changes nothing. */
  readHeld(lock: LockProof, { hasBody = false } = {}): Promise<HeldTask> {
    const { database } = this.#options;
    const claimant = claimantOf(lock);
    return underLock(database, claimant, () => readHeldTask(database, claimant, hasBody));
  }

  /** Keeps a note of how far the work is. `note` is JSON. */
  async progress(lock: LockProof, note: string): Promise<HeldLock> {
    const { database, meter } = this.#options;
    const claimant = claimantOf(lock);
    const held = await underLock(database, claimant, () => noteProgress(database, claimant, note));
    meter.add('sutra_task_progress_total', 1);
    return held;
  }

  /** Gives the task back without using a retry. */
  async unlock(lock: LockProof): Promise<TaskPlace> {
    const { database, dispatcher, meter } = this.#options;
    const claimant = claimantOf(lock);
    const unlocked = await underLock(database, claimant, () => unlockTask(database, claimant));
    meter.add('sutra_task_unlocks_total', 1);
    dispatcher.parked(new Map([[unlocked.channel, 1]]));
    return unlocked;
  }

  /**
   * Locks one task by its id, even before its retry time. A lock of the same worker is replaced.
   * @param release the digest of a registered worker's release
   * @throws EngineError LOCK_HELD, TERMINAL, NOT_FOUND, WITHDRAWN, NOT_LOCKABLE; SUTRA.WORKER.RELEASE_REQUIRED, FULL
   */
  async lock(
    taskId: string,
    workerId: string,
    lockDurationMs: number,
    release?: string,
  ): Promise<HeldLock & { readonly lockToken: string }> {
    const { database } = this.#options;
    const lockToken = newToken();
    const tokenHash = hashToken(lockToken);
    await checkPin(database, this.#options.dispatcher, taskId, release);
    // Twice: the obstacle may have gone by the time we ask what it was.
    for (let attempt = 1; attempt <= 2; attempt += 1) {
      const held = await withinCapacity(database, workerId, taskId, (connection) =>
        lockTask(connection, { taskId, workerId, tokenHash, lockDurationMs }),
      );
      if (held !== null) return { lockToken, ...held };
      const verdict = await explainRefusal(database, taskId, workerId, null);
      if (verdict !== 'HOLDS_LOCK' && verdict !== 'LOCK_LOST') throw taskRefusal(verdict, taskId);
    }
    const why = 'cannot be locked now: its instance has failed, or its deadline has passed';
    throw taskError('SUTRA.EXTERNAL_TASK.NOT_LOCKABLE', taskId, why);
  }

  /**
   * An operator's change. No retries end the lock and make the task terminal; some open a terminal task again.
   * @throws EngineError NOT_FOUND, WITHDRAWN; LOCK_LOST when there is no lock to extend
   */
  async adjust(taskId: string, change: TaskChange): Promise<TaskPlace> {
    const { database, dispatcher, log } = this.#options;
    const adjusted = await adjustTask(database, { taskId, ...change, incidentId: newId() });
    if (adjusted === null) throw (await this.#whyGone(taskId)) ?? taskRefusal('LOCK_LOST', taskId);
    const { isReopened, ...place } = adjusted;
    log.info('external-task.adjusted', { taskId, ...change });
    if (isReopened) dispatcher.parked(new Map([[place.channel, 1]]));
    else if (change.lockDurationMs !== null) dispatcher.deferred(place.channel, change.lockDurationMs);
    return place;
  }

  /**
   * Gives a terminal task new retries. Null: the operator's default, but at least one.
   * @throws EngineError NOT_FOUND, WITHDRAWN, NOT_TERMINAL
   */
  async rearm(taskId: string, asked: number | null): Promise<TaskPlace & { readonly retries: number }> {
    const { database, dispatcher, settings, log } = this.#options;
    const retries = asked ?? Math.max(settings.retries, 1);
    const rearmed = await rearmTask(database, taskId, retries);
    if (rearmed === null) {
      const why = 'is not terminal; it needs no new budget';
      throw (await this.#whyGone(taskId)) ?? taskError('SUTRA.EXTERNAL_TASK.NOT_TERMINAL', taskId, why);
    }
    log.info('external-task.rearmed', { taskId, retries });
    dispatcher.parked(new Map([[rearmed.channel, 1]]));
    return { ...rearmed, retries };
  }

  /** Removes a task, whatever its state; its instance keeps waiting. @throws EngineError NOT_FOUND, WITHDRAWN */
  async discard(taskId: string): Promise<TaskPlace> {
    const discarded = await discardTask(this.#options.database, taskId);
    if (discarded === null) throw (await this.#whyGone(taskId)) ?? taskRefusal('NOT_FOUND', taskId);
    this.#options.log.info('external-task.discarded', { taskId });
    return discarded;
  }

  topics(scope: Scope): Promise<TopicsAnswer> {
    return readTopics(this.#options.database, this.#options.dispatcher, scope);
  }

  /** Null: the task is there. */
  async #whyGone(taskId: string): Promise<EngineError | null> {
    const verdict = await explainRefusal(this.#options.database, taskId, '', null);
    return verdict === 'NOT_FOUND' || verdict === 'WITHDRAWN' ? taskRefusal(verdict, taskId) : null;
  }

  #toStore(failure: Failure): TaskFailure {
    const { message, details, retries, retryTimeoutMs } = failure;
    return {
      retries,
      retryTimeoutMs,
      defaultRetryTimeoutMs: this.#options.settings.retryTimeoutMs,
      errorMessage: keepDiagnostic(message, MAX_MESSAGE_LENGTH).text,
      errorDetails: details === null ? null : keepDiagnostic(details, MAX_DETAILS_LENGTH).text,
      incidentId: newId(),
      ...claimantOf(failure),
    };
  }

  #failed(failed: TaskFailed, failure: Failure | undefined): FailureOutcome {
    const { dispatcher, meter } = this.#options;
    if (!failed.isTerminal) dispatcher.deferred(failed.channel, failed.delayMs);
    meter.add('sutra_task_failures_total', 1, { status: failed.isTerminal ? 'TERMINAL' : 'PENDING' });
    const { message = '', details } = failure ?? {};
    const isTruncated = message.length > MAX_MESSAGE_LENGTH || (details ?? '').length > MAX_DETAILS_LENGTH;
    return { isTruncated, ...failed };
  }
}

function claimantOf({ taskId, workerId, lockToken }: LockProof): TaskClaimant {
  return { taskId, workerId, tokenHash: lockToken === null ? null : hashToken(lockToken) };
}

function taskError(code: PullCode, taskId: string, why: string): EngineError {
  return new EngineError(code, `External task ${taskId} ${why}.`, { attributes: { taskId } });
}
