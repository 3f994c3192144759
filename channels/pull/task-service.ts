/**
 * Everything that workers and operators do with tasks, in values: no JSON and no HTTP. The native API, both Camunda APIs,
 * registered functions and the simulator all call it. They check ids, names and `limits` first (`task-limits.ts`).
 *
 * S1 A statement that changes no row is never a success: the caller is told why, with a code of docs/reference/external-tasks.md.
 * S2 A lock holder's call is one statement when it succeeds. Only a refusal reads, to say why.
 * S3 Only the task's deadline makes a lock shorter than was asked for, and the result says until when it lasts.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { Settings } from '../../config/settings.ts';
import type { Scope } from '../../engine/ports/scope.ts';
import type {
  FailureKind,
  TaskBpmnError,
  TaskCompleted,
  TaskCompletion,
  TaskCompletionPort,
  TaskReceipt,
  TaskResolution,
} from '../../engine/ports/task-completion.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { adjustTask } from '../../engine/store/tasks/adjust.ts';
import { TOKENLESS } from '../../engine/store/tasks/contract-rules.ts';
import type { TaskFailed } from '../../engine/store/tasks/failure.ts';
import {
  extendLock,
  lockTask,
  noteProgress,
  unlockTask,
  type HeldLock,
} from '../../engine/store/tasks/lock.ts';
import {
  discardTask,
  explainRefusal,
  explainTask,
  rearmTask,
  type Explanation,
  type TaskClaimant,
} from '../../engine/store/tasks/tasks.ts';
import { notTerminal, taskRefusal } from '../../engine/store/tasks/verdict.ts';
import { readHeldTask, type HeldTask } from '../../engine/store/workers/held-task.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import type { PullCode } from './codes.ts';
import { keepDiagnostic } from './diagnostics.ts';
import { hashToken, newToken, type LockedTask } from './dispatch/claim-plan.ts';
import type { TaskDispatcher } from './dispatch/dispatcher.ts';
import type { FetchDemand } from './dispatch/open-fetch.ts';
import type { Presence } from './monitoring/presence.ts';
import { failMany, failOne, type RoutedFailure } from './report-failures.ts';
import type { ServiceRules } from './services/service-rules.ts';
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
  /** Null: the worker's id alone decides, unless the channel declares an effect. */
  readonly lockToken: string | null;
  /** The worker's API has no lock tokens, so none is required on any channel. */
  readonly isTokenless?: true;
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
  /** False: the task has no retries left. */
  readonly retryable?: boolean | null;
  /** The least delay. This field and those below make the failure a turn, which writes a receipt. */
  readonly retryAfterMs?: number | null;
  readonly completionId?: string | null;
  readonly code?: string | null;
  /** Default: `unknown`. */
  readonly outcome?: FailureKind | null;
  /** As of a completion. */
  readonly isStrict?: true;
}

export interface FailureOutcome extends TaskFailed {
  readonly receipt?: TaskReceipt;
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
  readonly services: ServiceRules;
  /** Absent: nobody notes who fetches. */
  readonly presence?: Presence;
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
    const { dispatcher, completions, presence } = this.#options;
    const contact = presence?.arrived(demand) ?? null;
    try {
      const tasks = await dispatcher.fetch(demand, signal);
      completions.handedOut?.(demand.workerId, tasks);
      return { tasks, release: () => dispatcher.release(tasks) };
    } finally {
      presence?.left(contact);
    }
  }

  complete(completion: TaskCompletion): Promise<TaskCompleted> {
    return this.#options.services.answered(this.#options.completions.completeTask(completion));
  }

  /** Each task once. The outcomes are in the same order; one refusal fails no other task. */
  completeMany(
    completions: readonly TaskCompletion[],
  ): Promise<readonly PromiseSettledResult<TaskCompleted>[]> {
    return this.#options.services.answeredEach(this.#options.completions.completeTasks(completions));
  }

  /** Ends the work in a BPMN error of the call that waits for the task. */
  async raiseError(error: TaskBpmnError): Promise<TaskCompleted> {
    checkBpmnError(error);
    return this.#options.services.answered(this.#options.completions.raiseBpmnError(error));
  }

  async fail(failure: Failure): Promise<FailureOutcome> {
    const routed = this.#routed(failure);
    const failed = needsTurn(failure) ? routed.byTurn() : failOne(this.#options.database, routed);
    return this.#failed(await failed, failure);
  }

  /** As `completeMany`. */
  async failMany(failures: readonly Failure[]): Promise<readonly PromiseSettledResult<FailureOutcome>[]> {
    const plain = failures.filter((failure) => !needsTurn(failure));
    const routed = plain.map((failure) => this.#routed(failure));
    const outcomes = routed.length === 0 ? null : failMany(this.#options.database, routed);
    const positions = new Map(plain.map((failure, index) => [failure, index]));
    return Promise.allSettled(
      failures.map(async (failure) => {
        const position = positions.get(failure);
        const outcome = position === undefined ? undefined : (await outcomes)?.[position];
        if (outcome === undefined) return this.fail(failure);
        if (outcome.status === 'rejected') throw outcome.reason;
        return this.#failed(outcome.value, failure);
      }),
    );
  }

  /** Ends the attempt of a contract's task whose lock has expired. */
  async settleLostLock(taskId: string): Promise<'done' | 'gone' | 'busy'> {
    const { completions, dispatcher, meter } = this.#options;
    const ended = await completions.contracts.settleLostLock(taskId);
    if (typeof ended === 'string') return ended;
    await this.#options.services.ended(ended, 'failure');
    if (!ended.isTerminal) dispatcher.deferred(ended.channel, ended.delayMs);
    meter.add('sutra_task_lost_locks_total', 1, { status: ended.isTerminal ? 'TERMINAL' : 'PENDING' });
    return 'done';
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
    const unlocked = await underLock(database, claimant, async () => {
      const place = await unlockTask(database, claimant);
      if (place !== null || claimant.tokenHash !== TOKENLESS) return place;
      const { verdict, terms } = await explainTask(database, claimant);
      if (verdict !== 'HOLDS_LOCK' || terms?.effect !== 'once') return null;
      const why =
        'has effect: once, so only its lock token can unlock it; report a failure, or let the lock expire';
      throw taskError('SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS', lock.taskId, why);
    });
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
    const service = await this.#options.services.gatedBy(taskId);
    if (service !== null) {
      const why = `can only be fetched, because its service ${service} is paused or has limits`;
      throw taskError('SUTRA.EXTERNAL_TASK.NOT_LOCKABLE', taskId, why);
    }
    let checkedDeploymentId: string | null = null;
    // Twice: the obstacle may have gone by the time we ask what it was, or it was the unchecked pin of a contract.
    for (let attempt = 1; attempt <= 2; attempt += 1) {
      const held = await withinCapacity(database, workerId, taskId, (connection) =>
        lockTask(connection, { taskId, workerId, tokenHash, lockDurationMs, checkedDeploymentId }),
      );
      if (held !== null) return { lockToken, ...held };
      const verdict = await explainRefusal(database, taskId, workerId, null);
      if (verdict !== 'HOLDS_LOCK' && verdict !== 'LOCK_LOST') throw taskRefusal(verdict, taskId);
      checkedDeploymentId ??= await checkPin(database, this.#options.dispatcher, taskId, release);
    }
    const why =
      'cannot be locked now: its instance has failed, its deadline has passed, or its contract does not allow another attempt yet';
    throw taskError('SUTRA.EXTERNAL_TASK.NOT_LOCKABLE', taskId, why);
  }

  /**
   * An operator's change. No retries end the lock and make the task terminal; some open a terminal task again.
   * @throws EngineError NOT_FOUND, WITHDRAWN; LOCK_LOST when there is no lock to extend
   */
  async adjust(taskId: string, change: TaskChange): Promise<TaskPlace> {
    const { database, dispatcher, log } = this.#options;
    const adjusted = await adjustTask(database, { taskId, ...change, incidentId: newId() });
    if (adjusted === null) return this.#adjustUnderContract(taskId, change);
    const { isReopened, ...place } = adjusted;
    log.info('external-task.adjusted', { taskId, ...change });
    if (isReopened) dispatcher.parked(new Map([[place.channel, 1]]));
    else if (change.lockDurationMs !== null) dispatcher.deferred(place.channel, change.lockDurationMs);
    return place;
  }

  /** The Camunda APIs re-arm a task by setting its retries. With `effect: once` a client must not do that in passing. */
  async #adjustUnderContract(taskId: string, change: TaskChange): Promise<TaskPlace> {
    const { verdict, terms } = await this.#explain(taskId);
    const { retries } = change;
    if (terms === null || retries === null) throw taskRefusal('LOCK_LOST', taskId);
    if (
      verdict !== 'TERMINAL' ||
      retries === 0 ||
      terms.effect === 'once' ||
      change.lockDurationMs !== null
    ) {
      const why =
        'has its retries from a contract; if it is terminal, re-arm it with POST /admin/external-tasks/{id}/retries';
      throw taskError('SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS', taskId, why);
    }
    const place = await this.rearm(taskId, retries);
    return change.priority === null ? place : this.adjust(taskId, { ...change, retries: null });
  }

  /**
   * Gives a terminal task new retries. Null: the operator's default, but at least one.
   * @throws EngineError NOT_FOUND, WITHDRAWN, NOT_TERMINAL
   */
  async rearm(taskId: string, asked: number | null): Promise<TaskPlace & { readonly retries: number }> {
    const { database, dispatcher, settings, log } = this.#options;
    const retries = asked ?? Math.max(settings.retries, 1);
    const rearmed = (await rearmTask(database, taskId, retries)) ?? (await this.#resume(taskId, retries));
    log.info('external-task.rearmed', { taskId, retries });
    dispatcher.parked(new Map([[rearmed.channel, 1]]));
    return { ...rearmed, retries };
  }

  /** Re-arms by a turn: a task that has suspended its instance, or that of a step. */
  async #resume(taskId: string, retries: number): Promise<TaskPlace> {
    if ((await this.#explain(taskId)).verdict !== 'TERMINAL') throw notTerminal(taskId);
    const { channel, instanceId } = await this.#options.completions.contracts.rearm(taskId, retries);
    return { channel, instanceId };
  }

  /**
   * Ends a terminal task with the outcome that a person found at its target.
   * @throws EngineError NOT_FOUND, WITHDRAWN, BLOCKED, NOT_TERMINAL, COMPLETION_REJECTED
   */
  async resolve(resolution: TaskResolution): Promise<TaskPlace> {
    if ('bpmnError' in resolution.outcome) checkBpmnError(resolution.outcome.bpmnError);
    const { taskId, channel, instanceId } = await this.#options.completions.contracts.resolve(resolution);
    this.#options.log.info('external-task.resolved', { taskId });
    return { channel, instanceId };
  }

  /**
   * Removes a task; its instance keeps waiting.
   * @throws EngineError NOT_FOUND, WITHDRAWN; CONTRACT_FORBIDS for a task that has suspended its instance
   */
  async discard(taskId: string): Promise<TaskPlace> {
    const discarded = await discardTask(this.#options.database, taskId);
    if (discarded === null) {
      const { terms } = await this.#explain(taskId);
      const why =
        terms?.isStep === true
          ? 'is a step of a run; cancel the step instead'
          : 'has suspended its instance; re-arm or resolve it, or move or cancel the instance';
      throw taskError('SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS', taskId, why);
    }
    this.#options.log.info('external-task.discarded', { taskId });
    return discarded;
  }

  topics(scope: Scope): Promise<TopicsAnswer> {
    return readTopics(this.#options.database, this.#options.dispatcher, scope);
  }

  /**
   * Why an operator's statement changed nothing.
   * @throws EngineError NOT_FOUND, WITHDRAWN, BLOCKED
   */
  async #explain(taskId: string): Promise<Explanation> {
    const explained = await explainTask(this.#options.database, { taskId, workerId: '', tokenHash: null });
    const { verdict } = explained;
    if (verdict === 'NOT_FOUND' || verdict === 'WITHDRAWN' || verdict === 'BLOCKED')
      throw taskRefusal(verdict, taskId);
    return explained;
  }

  #routed(failure: Failure): RoutedFailure {
    const { settings, completions } = this.#options;
    const { message, details, retryTimeoutMs, retryable, retryAfterMs, code, outcome, retries, ...lock } =
      failure;
    const report = {
      code: code ?? null,
      message: keepDiagnostic(message, MAX_MESSAGE_LENGTH).text,
      details: details === null ? null : keepDiagnostic(details, MAX_DETAILS_LENGTH).text,
      outcome: outcome ?? 'unknown',
      retries: retryable === false ? 0 : retries,
      retryTimeoutMs,
      retryAfterMs: retryAfterMs ?? null,
    };
    return {
      retries: report.retries,
      retryTimeoutMs,
      defaultRetryTimeoutMs: settings.retryTimeoutMs,
      errorMessage: report.message,
      errorDetails: report.details,
      incidentId: newId(),
      byTurn: () => completions.contracts.reportFailure({ completionId: null, ...lock }, report),
      ...claimantOf(failure),
    };
  }

  async #failed(failed: TaskFailed, { message, details, retryable }: Failure): Promise<FailureOutcome> {
    const { dispatcher, meter, services } = this.#options;
    if (services.isInUse) await services.ended(failed, retryable === false ? 'neutral' : 'failure');
    if (!failed.isTerminal) dispatcher.deferred(failed.channel, failed.delayMs);
    meter.add('sutra_task_failures_total', 1, { status: failed.isTerminal ? 'TERMINAL' : 'PENDING' });
    const isTruncated = message.length > MAX_MESSAGE_LENGTH || (details ?? '').length > MAX_DETAILS_LENGTH;
    return { isTruncated, ...failed };
  }
}

function claimantOf({ taskId, workerId, lockToken, isTokenless }: LockProof): TaskClaimant {
  const withoutToken = isTokenless === true ? TOKENLESS : null;
  return { taskId, workerId, tokenHash: lockToken === null ? withoutToken : hashToken(lockToken) };
}

function needsTurn({ retryAfterMs, completionId, code, outcome, isStrict }: Failure): boolean {
  return (retryAfterMs ?? completionId ?? code ?? outcome ?? isStrict ?? null) !== null;
}

function checkBpmnError({ code, message }: Pick<TaskBpmnError, 'code' | 'message'>): void {
  checkField('errorCode', nameViolation(code));
  checkField(
    'errorMessage',
    lengthViolation(message ?? '', MAX_MESSAGE_LENGTH) ?? storageViolation(message ?? ''),
  );
}

function taskError(code: PullCode, taskId: string, why: string): EngineError {
  return new EngineError(code, `External task ${taskId} ${why}.`, { attributes: { taskId } });
}
