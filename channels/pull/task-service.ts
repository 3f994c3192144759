/**
 * Everything that workers and operators do with tasks, in values: no JSON and no HTTP. The native API, both Camunda APIs,
 * registered functions and the simulator all call it. They check ids, names and `limits` first (`task-limits.ts`).
 *
 * - A statement that changes no row is never a success: the caller is told why, with a code of docs/reference/external-tasks.md.
 * - A heartbeat is one statement when it succeeds. Only a refusal reads, to say why.
 * - Only the task's deadline makes a lock shorter than was asked for, and the result says until when it lasts.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { Settings } from '../../config/settings.ts';
import type { Scope } from '../../engine/ports/scope.ts';
import {
  byNoWorker,
  type Failed,
  type CallFailure,
  type LockProof,
  type TaskAnswer,
  type TaskBpmnError,
  type TaskCall,
  type TaskCallPort,
  type TaskCompletion,
  type TaskFacts,
  type TaskReport,
  type TaskResolution,
  type TaskStanding,
  type Unlocked,
} from '../../engine/ports/task-completion.ts';
import { reopenDeployments } from '../../engine/store/deployments.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { discardTask } from '../../engine/store/instances/withdrawals.ts';
import { adjustTask, type TaskAdjustment } from '../../engine/store/tasks/adjust.ts';
import {
  extendInterruptedLock,
  extendLock,
  lockTask,
  noteProgress,
  type HeldLock,
} from '../../engine/store/tasks/lock.ts';
import type { PublishedValues } from '../../engine/store/tasks/publish.ts';
import type { TaskPlace } from '../../engine/store/tasks/tasks.ts';
import { readHeldTask, type HeldTask } from '../../engine/store/workers/held-task.ts';
import { boundedText, MAX_DETAILS_LENGTH, MAX_MESSAGE_LENGTH } from '../../engine/tasks/failure-text.ts';
import { explainTask, underLock, type Explanation } from '../../engine/tasks/known-tasks.ts';
import { claimantOf, taskRefusal } from '../../engine/tasks/refusals.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import { BrokenTransfers } from './broken-transfers.ts';
import type { PullCode } from './codes.ts';
import type { Chains } from './dispatch/chains.ts';
import { hashToken, newToken, type LockedTask } from './dispatch/claim-plan.ts';
import type { TaskDispatcher } from './dispatch/dispatcher.ts';
import { handOut } from './dispatch/hand-out.ts';
import type { FetchDemand } from './dispatch/open-fetch.ts';
import type { CeilingUse } from './monitoring/ceiling-use.ts';
import type { Presence } from './monitoring/presence.ts';
import { Publishing } from './publishing.ts';
import type { AttemptResult, ServiceRules } from './services/service-rules.ts';
import {
  checkField,
  lengthViolation,
  nameViolation,
  storageViolation,
  taskLimits,
  type TaskLimits,
} from './task-limits.ts';
import { readTopics, type TopicsAnswer } from './topics.ts';
import { storeNote } from './worker-notes.ts';
import { withinCapacity } from './workers/capacity-gate.ts';
import { checkPin } from './workers/check-pin.ts';

export interface Fetched {
  readonly tasks: readonly LockedTask[];
  /** Unlocks the tasks. Call it if they did not reach the worker. */
  readonly release: () => Promise<void>;
}

/** Not every API has these fields of a failure. */
type Coded = 'code' | 'outcome' | 'retryAfterMs';

export interface Failure
  extends
    LockProof,
    Omit<Failed, 'kind' | Coded>,
    Partial<Pick<Failed & TaskReport, Coded | 'completionId' | 'isStrict'>> {
  /** With false, the task has no retries left. */
  readonly retryable?: boolean | null;
}

export interface FailureOutcome extends TaskFacts, TaskStanding {
  /** True if the failure's message or details were cut. */
  readonly isTruncated: boolean;
}

export interface TaskServiceOptions {
  readonly database: Database;
  readonly settings: Settings['externalTask'];
  readonly calls: TaskCallPort;
  readonly dispatcher: TaskDispatcher;
  readonly services: ServiceRules;
  /** Records which workers fetch. Without it, no presence is recorded. */
  readonly presence?: Presence;
  readonly ceilingUse: Pick<CeilingUse, 'lowered'>;
  readonly meter: Meter;
  readonly log: Log;
}

export class TaskService {
  readonly limits: TaskLimits;
  readonly brokenTransfers: BrokenTransfers;
  readonly #options: TaskServiceOptions;
  readonly #publishing: Publishing;

  constructor(options: TaskServiceOptions) {
    this.#options = options;
    this.#publishing = new Publishing(options, options.settings);
    this.limits = taskLimits(options.settings);
    this.brokenTransfers = new BrokenTransfers({
      database: options.database,
      dispatcher: options.dispatcher,
      unlockAsBroken: (lock) => this.unlock(lock, { isTransferBroken: true }),
    });
  }

  /** Locks last this long after an outage, or zero. Another replica's setting may be the reason. */
  get outageGraceMs(): number {
    return this.#options.database.outageGraceMs ?? 0;
  }

  get chains(): Chains {
    return this.#options.dispatcher.chains;
  }

  /** Waits for tasks and locks them. An abort ends the wait and locks nothing. @throws EngineError CAPACITY */
  async fetch(demand: FetchDemand, signal: AbortSignal): Promise<Fetched> {
    const { dispatcher, presence } = this.#options;
    const contact = presence?.arrived(demand) ?? null;
    try {
      const tasks = await handOut(this.#options, demand.workerId, await dispatcher.fetch(demand, signal));
      return { tasks, release: () => dispatcher.release(tasks) };
    } finally {
      presence?.left(contact);
    }
  }

  complete(completion: TaskCompletion): Promise<TaskAnswer> {
    return this.#options.services.answered(this.#options.calls.call(completionCall(completion)));
  }

  /** Completes several distinct tasks. The outcomes are in the same order, and one refusal fails no other task. */
  completeMany(completions: readonly TaskCompletion[]): Promise<readonly PromiseSettledResult<TaskAnswer>[]> {
    return this.#options.services.answeredEach(this.#options.calls.callMany(completions.map(completionCall)));
  }

  /** Ends the work in a BPMN error of the call that waits for the task. */
  async raiseError(error: TaskBpmnError): Promise<TaskAnswer> {
    checkBpmnError(error);
    const { code, message, variables } = error;
    const call = callOf(error, { kind: 'bpmnError', code, message, variables });
    return this.#options.services.answered(this.#options.calls.call(call));
  }

  async fail(failure: Failure): Promise<FailureOutcome> {
    return this.#failed(await this.#options.calls.call(failureCall(failure)), failure);
  }

  /** Does for failures what `completeMany` does for completions. */
  async failMany(failures: readonly Failure[]): Promise<readonly PromiseSettledResult<FailureOutcome>[]> {
    const answers = await this.#options.calls.callMany(failures.map(failureCall));
    return Promise.allSettled(
      failures.map(async (failure, index) => {
        const answer = answers[index];
        if (answer?.status !== 'fulfilled') throw answer?.reason;
        return this.#failed(answer.value, failure);
      }),
    );
  }

  /**
   * Fails a call that has `q:retry`. The task is removed, and the call is retried or its instance gets the failure.
   * @throws EngineError as `complete`; COMPLETION_REJECTED for a call without `q:retry`
   */
  async failCall(lock: LockProof, failure: CallFailure): Promise<void> {
    await this.#options.calls.call(
      callOf(lock, { kind: 'callFailed', ...failure, code: boundedText(failure.code) }),
    );
  }

  /** Ends the attempt of a task whose lock has expired. */
  async settleLostLock(taskId: string): Promise<'done' | 'gone' | 'busy'> {
    const { calls, meter, log } = this.#options;
    const ended = await calls.settleLostLock(taskId);
    if (typeof ended === 'string') return ended;
    const { channel, instanceId } = ended;
    const { isTerminal } = await this.#leftUnlocked(ended, 'failure');
    meter.add('sutra_task_lost_locks_total', 1, { status: isTerminal ? 'TERMINAL' : 'PENDING' });
    const warning = 'the attempt gave no outcome, and its side effects may have happened';
    log.warn('external-task.lock-lost', { taskId, channel, instanceId, warning });
    return 'done';
  }

  /** Lets the lock last for `lockDurationMs` from now. A worker that has seen the stop may extend that of an interrupted call. */
  async extend(
    lock: LockProof,
    lockDurationMs: number,
    { hasSeenStop = false, isArriving = false, isAtLeast = false } = {},
  ): Promise<HeldLock> {
    const { database, meter, dispatcher } = this.#options;
    const claimant = claimantOf(lock);
    const ceilingMs = this.limits.lockDuration.max;
    const extension = { lockDurationMs, isArriving, isAtLeast };
    const held = await underLock(
      database,
      claimant,
      async () =>
        (await extendLock(database, claimant, extension)) ??
        (hasSeenStop ? extendInterruptedLock(database, claimant, extension, ceilingMs) : null),
    );
    meter.add('sutra_task_lock_extensions_total', 1);
    // A shorter lock may end before anything that the waiting fetches expect.
    dispatcher.deferred(held.channel, lockDurationMs);
    return held;
  }

  /** Returns the task if the caller holds its lock. It changes nothing. */
  readHeld(lock: LockProof, { hasBody = false } = {}): Promise<HeldTask> {
    const { database } = this.#options;
    const claimant = claimantOf(lock);
    return underLock(database, claimant, () => readHeldTask(database, claimant, hasBody));
  }

  /** Keeps a note of how far the work is. `note` is JSON. */
  async progress(lock: LockProof, note: string): Promise<HeldLock> {
    const { database, meter } = this.#options;
    const claimant = claimantOf(lock);
    const held = await storeNote(this.#options, claimant, { json: note, form: 'value' }, (stored) =>
      noteProgress(database, claimant, stored.json, stored.secretDeploymentIds),
    );
    meter.add('sutra_task_progress_total', 1);
    return held;
  }

  /** Adds values to the stream of the task's instance or job. */
  async publish(lock: LockProof, values: PublishedValues): Promise<HeldLock> {
    const held = await this.#publishing.publish(lock, values);
    this.#options.calls.published(held.instanceId);
    return held;
  }

  /** Gives the task back without using a retry. */
  async unlock(lock: LockProof, options: Omit<Unlocked, 'kind'> = {}): Promise<TaskPlace> {
    const { calls, dispatcher, meter } = this.#options;
    const answer = await calls.call(callOf(lock, { kind: 'unlocked', ...options }));
    const { channel, instanceId, standing } = answer;
    meter.add('sutra_task_unlocks_total', 1);
    if ((standing?.delayMs ?? 0) > 0) await this.#leftUnlocked(answer, 'neutral');
    else dispatcher.parked(new Map([[channel, 1]]));
    return { channel, instanceId };
  }

  /**
   * Locks one task by its id. `LOCK_TASK` says when that may come before its retry time, or replace the same worker's lock.
   * @param release the digest of a registered worker's release
   * @throws EngineError LOCK_HELD, TERMINAL, NOT_FOUND, WITHDRAWN, NOT_LOCKABLE; SUTRA.WORKER.RELEASE_REQUIRED, FULL
   */
  async lock(
    taskId: string,
    workerId: string,
    lockDurationMs: number,
    release?: string,
  ): Promise<HeldLock & { readonly lockToken: string }> {
    const service = await this.#options.services.gatedBy(taskId);
    if (service !== null) {
      const why = `can only be fetched, because its service ${service} is paused or has limits`;
      throw taskError('SUTRA.EXTERNAL_TASK.NOT_LOCKABLE', taskId, why);
    }
    return this.lockPastGate(taskId, workerId, lockDurationMs, release);
  }

  /** Ignores the pause and the limits of the task's service. They do not concern an answer by hand, which never calls it. */
  async lockPastGate(
    taskId: string,
    workerId: string,
    lockDurationMs: number,
    release?: string,
  ): Promise<HeldLock & { readonly lockToken: string }> {
    const { database, dispatcher } = this.#options;
    const lockToken = newToken();
    const tokenHash = hashToken(lockToken);
    // A second attempt can succeed: the obstacle may have gone, or it was an expired lock.
    for (let attempt = 1; attempt <= 2; attempt += 1) {
      const checkedDeploymentId = await checkPin(database, dispatcher, taskId, release);
      const held = await withinCapacity(database, workerId, taskId, (connection) =>
        lockTask(connection, { taskId, workerId, tokenHash, lockDurationMs, checkedDeploymentId }),
      );
      if (held !== null) return { lockToken, ...held };
      const { lockStatus, refusal, task } = await explainTask(database, { taskId, workerId });
      if (refusal !== null && lockStatus !== 'LOCK_LOST') throw refusal;
      if (task !== undefined && task.lockOwner !== null) await this.settleLostLock(taskId);
    }
    const why =
      'cannot be locked now: its instance has failed or is paused, its deadline has passed, or its contract does not allow another attempt yet';
    throw taskError('SUTRA.EXTERNAL_TASK.NOT_LOCKABLE', taskId, why);
  }

  /**
   * Applies an operator's change. Zero retries end the lock and make the task terminal. More reopen a terminal task.
   * @throws EngineError NOT_FOUND, WITHDRAWN; LOCK_LOST when there is no lock to extend
   */
  async adjust(taskId: string, change: TaskAdjustment): Promise<TaskPlace> {
    const { database, calls, dispatcher, log } = this.#options;
    const adjusted = await adjustTask(database, taskId, change);
    if (adjusted === null) return this.#adjustUnderContract(taskId, change);
    const { isTerminal, ...place } = adjusted;
    const { retries, lockDurationMs } = change;
    if (retries === 0) await calls.call(byNoWorker(taskId, { kind: 'exhaust' }));
    else if (retries !== null && isTerminal) await this.rearm(taskId, retries).catch(ignoreReopened);
    log.info('external-task.adjusted', { taskId, ...change });
    if (lockDurationMs !== null) dispatcher.deferred(place.channel, lockDurationMs);
    return place;
  }

  /** The Camunda APIs retry a task by setting its retries. With `effect: once` a client must not do that in passing. */
  async #adjustUnderContract(taskId: string, change: TaskAdjustment): Promise<TaskPlace> {
    const { lockStatus, task } = await this.#explain(taskId);
    const { retries } = change;
    const lacksLock = change.lockDurationMs !== null && task?.isLockCurrent !== true;
    if (task === undefined || retries === null || lacksLock) throw taskRefusal('LOCK_LOST', taskId);
    if (
      lockStatus !== 'TERMINAL' ||
      retries === 0 ||
      task.terms.effect === 'once' ||
      change.lockDurationMs !== null
    ) {
      const why =
        'has its retries from a contract; if it is out of attempts, retry it with POST /admin/external-tasks/{id}/retries';
      throw taskError('SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS', taskId, why);
    }
    const place = await this.rearm(taskId, retries);
    return change.priority === null ? place : this.adjust(taskId, { ...change, retries: null });
  }

  /**
   * Gives a terminal task new retries. With null, it gets the operator's default number, but at least one.
   * @throws EngineError NOT_FOUND, WITHDRAWN, NOT_TERMINAL; OUTCOME_UNKNOWN with `keepsDoubt`
   */
  async rearm(
    taskId: string,
    requestedRetries: number | null,
    keepsDoubt = false,
  ): Promise<TaskPlace & { readonly retries: number }> {
    const { database, calls, dispatcher, settings, log } = this.#options;
    const retries = requestedRetries ?? Math.max(settings.retries, 1);
    const {
      channel,
      instanceId,
      deploymentId = '',
    } = await calls.call(byNoWorker(taskId, { kind: 'rearm', retries, keepsDoubt }));
    // A terminal task does not keep its deployment from retiring. If this fails, the retention sweep reopens it.
    if (dispatcher.queueOf({ channel, deploymentId }) === undefined)
      await reopenDeployments(database).catch(() => []);
    log.info('external-task.rearmed', { taskId, retries });
    dispatcher.parked(new Map([[channel, 1]]));
    return { channel, instanceId, retries };
  }

  /**
   * Replaces a terminal task by a new one, whose input is evaluated again.
   * @throws EngineError NOT_FOUND, WITHDRAWN, BLOCKED, NOT_TERMINAL, REPLAY_FORBIDDEN, NOT_A_CALL, COMPLETION_REJECTED
   */
  async renew(taskId: string, actor: string | null, keepsDoubt = false): Promise<TaskPlace> {
    const { channel, instanceId } = await this.#options.calls.call(
      byNoWorker(taskId, { kind: 'renew', actor, keepsDoubt }),
    );
    this.#options.log.info('external-task.renewed', { taskId });
    return { channel, instanceId };
  }

  /**
   * Ends a terminal task, or under the hold a waiting one, with the outcome that a person found at its target.
   * @throws EngineError NOT_FOUND, WITHDRAWN, BLOCKED, NOT_TERMINAL, COMPLETION_REJECTED
   */
  async resolve({ taskId, ...resolution }: TaskResolution): Promise<TaskPlace> {
    if (resolution.outcome.kind === 'bpmnError') checkBpmnError(resolution.outcome);
    const { channel, instanceId } = await this.#options.calls.call(
      byNoWorker(taskId, { kind: 'resolve', ...resolution }),
    );
    this.#options.log.info('external-task.resolved', { taskId });
    return { channel, instanceId };
  }

  /**
   * Removes a task; its instance keeps waiting.
   * @throws EngineError NOT_FOUND, WITHDRAWN; CONTRACT_FORBIDS for a task that has suspended its instance
   */
  async discard(taskId: string): Promise<TaskPlace> {
    const discarded = await this.#options.database.transaction((connection) =>
      discardTask(connection, taskId),
    );
    if (discarded === null) {
      const { task, refusal } = await explainTask(this.#options.database, { taskId });
      if (task === undefined && refusal !== null) throw refusal;
      const cause =
        task?.policy.isUndoable === true ? 'belongs to a guarded call' : 'has suspended its instance';
      const why =
        task?.terms.isStep === true
          ? 'is a step of a run; cancel the step instead'
          : `${cause}; retry or resolve it once it is out of attempts, or move or cancel the instance`;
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
    const explained = await explainTask(this.#options.database, { taskId });
    if (explained.refusal !== null && ['NOT_FOUND', 'WITHDRAWN', 'BLOCKED'].includes(explained.lockStatus))
      throw explained.refusal;
    return explained;
  }

  async #failed(answer: TaskAnswer, { message, details, retryable }: Failure): Promise<FailureOutcome> {
    const standing = await this.#leftUnlocked(answer, retryable === false ? 'neutral' : 'failure');
    this.#options.meter.add('sutra_task_failures_total', 1, {
      status: standing.isTerminal ? 'TERMINAL' : 'PENDING',
    });
    const isTruncated = message.length > MAX_MESSAGE_LENGTH || (details ?? '').length > MAX_DETAILS_LENGTH;
    return { isTruncated, ...standing, ...answer };
  }

  /** Tells the task's service and the waiting fetches of an attempt that brought no result. */
  async #leftUnlocked(answer: TaskAnswer, result: AttemptResult): Promise<TaskStanding> {
    const { dispatcher, services, ceilingUse } = this.#options;
    const { standing = { retries: 0, isTerminal: false, delayMs: 0 } } = answer;
    if (standing.excess !== undefined) ceilingUse.lowered(standing.excess);
    if (services.isInUse) await services.ended(answer, result);
    if (!standing.isTerminal) dispatcher.deferred(answer.channel, standing.delayMs);
    return standing;
  }
}

function callOf(report: LockProof & Partial<TaskReport>, action: TaskCall['action']): TaskCall {
  const { taskId, workerId, lockToken, isTokenless, completionId = null, isStrict } = report;
  return { taskId, workerId, lockToken, isTokenless, completionId, isStrict, action };
}

function completionCall(completion: TaskCompletion): TaskCall {
  return callOf(completion, {
    kind: 'completed',
    result: completion.result,
    hasTimedOut: completion.hasTimedOut,
  });
}

function failureCall(failure: Failure): TaskCall {
  const { message, details, retryTimeoutMs, code = null, outcome = null, retryAfterMs = null } = failure;
  const retries = failure.retryable === false ? 0 : failure.retries;
  return callOf(failure, {
    kind: 'failed',
    code,
    message,
    details,
    outcome,
    hasResultAfterStop: failure.hasResultAfterStop,
    variables: failure.variables,
    retries,
    isOfInput: failure.retryable === false,
    retryTimeoutMs,
    retryAfterMs,
  });
}

/** Ignores the error that means that another request has reopened the task meanwhile. */
function ignoreReopened(error: unknown): void {
  if (!(error instanceof EngineError) || error.code !== 'SUTRA.EXTERNAL_TASK.NOT_TERMINAL') throw error;
}

export function checkBpmnError({ code, message }: Pick<TaskBpmnError, 'code' | 'message'>): void {
  checkField('errorCode', nameViolation(code));
  checkField(
    'errorMessage',
    lengthViolation(message ?? '', MAX_MESSAGE_LENGTH) ?? storageViolation(message ?? ''),
  );
}

function taskError(code: PullCode, taskId: string, why: string): EngineError {
  return new EngineError(code, `External task ${taskId} ${why}.`, { attributes: { taskId } });
}
