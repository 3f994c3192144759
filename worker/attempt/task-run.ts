/**
 * One attempt at one task: its handler runs while its lock is kept, then the engine is told how it ended.
 *
 * - A run has exactly one end: completed, failed or lost. It is told once, through `onEnd`.
 * - `run` never rejects, and settles with its handler, or when `giveBack` is asked for.
 * - A handler that was told that its lock is lost may have stopped halfway, so nothing that it returns or throws is reported.
 * - Nothing is reported under a lock that the engine has ended. If only the worker's clock has ended it, the report is sent once,
 *   and the engine refuses it if it is late. The result of a withdrawn task is reported too, so that the
 *   engine can undo or record it. For an undoable task so is a failure, because compensation waits for it.
 * - A report is repeated, byte for byte, until it is answered or the lock has ended. The lock is kept meanwhile, because
 *   losing it may cost an incident.
 * - If the engine has an outage grace, only the engine knows when a lock ends. A report is then repeated beyond the lock's end by
 *   the worker's clock, for a limited time. The worker may also be cut off alone, so a handler that can see an abort is still
 *   aborted at that end. Any other cannot be stopped, and its lock is kept until it looks.
 * - A result that cannot reach an engine which otherwise answers becomes a failure with an unknown outcome.
 * - The lock of an interrupted undoable task is kept while its handler finishes.
 * - If the engine does not know a report's route or one of its fields, the run is lost. No other report takes its place.
 * - Published values are sent before the report.
 * - `completed` means that the engine said so.
 * - Unlocking says that the work has not begun. So a task with `effect: once` is never unlocked once its handler has run: its
 *   outcome is reported as unknown.
 */
import type { BackoffOptions } from '../backoff.ts';
import { minutesHint, parseDuration } from '../duration.ts';
import {
  BpmnError,
  CallError,
  DeadlineError,
  DrainError,
  LockLostError,
  NonRetryableError,
  RetryableError,
  WithdrawnError,
  type AbortReason,
} from '../errors.ts';
import type { CallBounds, EngineClient, RefusedReply, Reply, TaskCall } from '../http/engine-client.ts';
import { describe } from '../http/engine-client.ts';
import { isUnknownToEngine } from '../http/older-engine.ts';
import { repeatCall, type RepeatedReply } from '../http/repeat-call.ts';
import { wholeJson } from '../http/whole-json.ts';
import type { Running } from '../slots.ts';
import { Stopper, type StopSignal } from '../stop-signal.ts';
import type { HandlerContext, LockedTask, LockReference, Task } from '../task.ts';
import { dateOf, monotonicNow, startTimer } from '../timing.ts';
import { BlockedResult } from './blocked-result.ts';
import { withLiveMembers, type LiveSource } from './live-members.ts';
import { graceIntervalMs, LockKeeper } from './lock-keeper.ts';
import {
  failureId,
  failureReport,
  outcomeOf,
  type OutcomeOptions,
  type Report,
  afterInterruption,
  afterSeenInterruption,
  withNeededResult,
} from './outcome.ts';
import { Publisher } from './publisher.ts';
import { amendedFailure, callErrorOf, isTooLarge, lossOf, type Loss } from './refusals.ts';
import { endOf, type RunEnd } from './run-end.ts';

export interface TaskRunOptions extends OutcomeOptions {
  readonly locked: LockedTask;
  readonly lockDurationMs: number;
  /** The time is in monotonic milliseconds. */
  readonly lockExpiresAt: number;
  /** The deadline, if there is one, is in monotonic milliseconds. */
  readonly deadlineAt: number | null;
  /** The engine keeps the lock for this long after an outage, if it has said so. */
  readonly outageGraceMs?: number | null;
  readonly client: EngineClient;
  readonly callTimeoutMs: number;
  readonly callStallMs?: number | undefined;
  readonly backoff: BackoffOptions;
  /** This is called when a result is about to be reported. A failure does not count, because its task may come again at once. */
  readonly onResult: (run: TaskRun) => void;
  readonly onEnd: (run: TaskRun, end: RunEnd) => void;
}

/** A lock is extended for this long while its report gets no answer, unless a deadline comes first. The time is a guess. */
const MAX_REPORTING_MS = 15 * 60_000;
/** Published values hold up the report, so a call with them is repeated for only this long. The time is a guess. */
const MAX_PUBLISHING_MS = 60_000;
/** A call waits these times after refusals for lack of capacity. The last one repeats. */
const CAPACITY_WAITS_MS = [50, 100, 200, 250] as const;

const RESULT_AFTER_LOSS =
  'its result is not reported, because the handler was told that its lock is lost and may have stopped early';

const UNKNOWN_STANDING = { status: 'UNKNOWN', retries: null } as const;

export class TaskRun implements Running {
  readonly #options: TaskRunOptions;
  readonly #keeper: LockKeeper;
  /** Node makes the costly signal only when it is first read, so it is read only for a handler that uses it. */
  readonly #work = new AbortController();
  /** Ends the reports of a run that was given back. */
  readonly #reporting = new Stopper();
  /** This is null until the handler publishes. */
  #publisher: Publisher | null = null;
  #loss: Loss | null = null;
  #hasEnded = false;
  #isReporting = false;
  /** This counts, for each call, the consecutive refusals for lack of capacity. */
  readonly #capacityRefusals: Partial<Record<TaskCall['call'], number>> = {};
  /** The handler has taken its signal from the context, or one of its calls has been refused, so it can notice an abort. */
  #canSeeAbort = false;
  /** The handler was stopped because of its lock. A later reason, such as a cancellation, does not change that. */
  #isStoppedByLock = false;
  /** The handler has read the end of a lock that was running out, and may stop when that time has come. */
  #watchesLockEnd = false;

  constructor(options: TaskRunOptions) {
    this.#options = options;
    const { lockDurationMs, lockExpiresAt, outageGraceMs, callTimeoutMs, backoff, log } = options;
    this.#keeper = new LockKeeper({
      lockDurationMs,
      expiresAt: lockExpiresAt,
      outageGraceMs,
      callTimeoutMs,
      backoff,
      extend: (fields, bounds) => this.#extend(fields, bounds),
      onLost: (loss) => this.abort(loss),
      log: (line) => log(`task ${this.task.id}: ${line}`),
    });
  }

  get task(): Task {
    return this.#options.locked.task;
  }

  get channel(): string {
    return this.task.channel;
  }

  get lock(): LockReference {
    return { id: this.task.id, lockToken: this.#options.locked.lockToken };
  }

  /** The handler is done, and its outcome is on its way to the engine. */
  get isReporting(): boolean {
    return this.#isReporting;
  }

  /** The handler was told to stop. */
  get isAborted(): boolean {
    return this.#loss !== null;
  }

  get #isInterrupted(): boolean {
    const reason = this.#loss?.reason;
    return (
      this.task.undoable === true && (reason instanceof WithdrawnError || reason instanceof DeadlineError)
    );
  }

  get #hasSeenStop(): boolean {
    return this.#isInterrupted && this.#canSeeAbort;
  }

  get #hasSeenLoss(): boolean {
    return this.#isStoppedByLock && this.#canSeeAbort;
  }

  async run(): Promise<void> {
    const { deadlineAt } = this.#options;
    const cancelDeadline =
      deadlineAt === null
        ? (): void => {}
        : startTimer(deadlineAt - monotonicNow(), () =>
            this.abort({
              reason: new DeadlineError("the call's deadline has passed: the task has reached its timeout"),
              code: null,
            }),
          );
    this.#keeper.start();
    try {
      const report = await outcomeOf(this.task, this.#context(), this.#options);
      if (this.#watchesLockEnd) this.#keeper.checkClock();
      // A loss after this moment, while published values are still sent, cannot have cut the work short.
      const seenLoss = this.#hasSeenLoss ? this.#loss : null;
      if (this.#publisher !== null) await this.#publisher.close();
      if (this.#hasEnded) return;
      if (seenLoss !== null) {
        if (report.call === 'complete' && seenLoss.code === null)
          this.#options.log(`task ${this.task.id}: ${RESULT_AFTER_LOSS}`);
        this.#end({ kind: 'lost', ...seenLoss });
        return;
      }
      // A handler that has seen its call interrupted has a reason of its own to return nothing.
      const checked = this.#hasSeenStop ? report : withNeededResult(this.task, report);
      // The slot is freed first, so that the completion can announce it on a stream.
      if (checked.call === 'complete') this.#options.onResult(this);
      await this.#finish(checked);
    } finally {
      cancelDeadline();
      this.#keeper.stop();
      // Only a bug above leads here, and even then the run must have an end.
      if (!this.#hasEnded)
        this.#end({ kind: 'lost', reason: new LockLostError('the run ended in a fault'), code: null });
    }
  }

  /** Tells the handler to stop. The first reason stands, except that one from the engine replaces the worker's own. */
  abort(loss: Loss): void {
    if (this.#loss === null) this.#isStoppedByLock ||= endsLock(this.task, loss.reason);
    if (this.#loss === null || (this.#loss.code === null && loss.code !== null)) this.#loss = loss;
    this.#work.abort(loss.reason);
  }

  /** Ends the run whatever its handler does, and unlocks its task with a single call that is not repeated. */
  async giveBack(reason: AbortReason): Promise<void> {
    this.#keeper.stop();
    this.abort({ reason, code: null });
    this.#reporting.abort();
    await this.#unlock(reason);
  }

  async #unlock(reason: AbortReason): Promise<void> {
    if (this.#hasEnded) return;
    const isGone = this.#loss?.code !== null && this.#loss?.code !== undefined;
    this.#end({ kind: 'lost', reason: this.#loss?.reason ?? reason, code: this.#loss?.code ?? null });
    // Unlocking an interrupted call would tell its compensation that nothing has happened.
    if (isGone || this.#isInterrupted || this.#hasSeenLoss) return;
    const { callTimeoutMs } = this.#options;
    if (this.task.effect !== 'once') await this.#call('unlock', {})({ timeoutMs: callTimeoutMs });
    // A report that is under way may still be taken. If not, the lock runs out, which has the same effect.
    else if (!this.#isReporting) {
      const fields = {
        errorMessage: 'the worker stopped during the work',
        outcome: 'unknown',
        ...failureId(this.task),
      };
      await this.#call('failure', fields)({ timeoutMs: callTimeoutMs });
    }
  }

  /** A polling worker learns of an interruption by a refused extension, and then asks again. */
  async #extend(fields: TaskCall['fields'], bounds: CallBounds): Promise<Reply> {
    const extend = (): Promise<Reply> =>
      this.#call('extend-lock', { ...fields, ...(this.#isInterrupted && { stopSeen: true }) })(bounds);
    const wasInterrupted = this.#isInterrupted;
    const reply = await extend();
    if (this.task.undoable !== true || bounds.signal?.aborted === true) return reply;
    this.#abortIfLost(reply);
    return reply.kind === 'refused' && this.#isInterrupted && !wasInterrupted ? extend() : reply;
  }

  async #finish(given: Report): Promise<void> {
    const loss = this.#loss;
    const hasTimedOut =
      given.call === 'complete' && loss?.reason instanceof DeadlineError && this.#canSeeAbort;
    const report = hasTimedOut ? { ...given, fields: { ...given.fields, timedOut: true } } : given;
    if (loss !== null && this.#isInterrupted) {
      const judged = this.#hasSeenStop ? afterSeenInterruption(this.task, report, this.#options.log) : report;
      await this.#report(afterInterruption(judged), true);
    } else if (loss !== null && loss.code !== null) {
      if (loss.reason instanceof WithdrawnError && report.call !== 'failure')
        await this.#report(report, true);
      else this.#end({ kind: 'lost', ...loss });
    } else if (loss !== null && report.call === 'failure') {
      // The handler has stopped because it was told to, which is no failure of the work.
      if (loss.reason instanceof DrainError) await this.#unlock(loss.reason);
      else this.#end({ kind: 'lost', ...loss });
    } else if (report.call === 'failure' && typeof report.unlockFor === 'string') {
      await this.#retryLater(report, report.unlockFor);
    } else {
      await this.#report(report, loss === null || loss.reason instanceof DrainError);
    }
  }

  /** Unlocks the task with a delay. If the engine refuses that, the failure is reported instead. */
  async #retryLater(report: Extract<Report, { call: 'failure' }>, delay: string): Promise<void> {
    this.#isReporting = true;
    const { reply, mayHaveBeenTaken } = await this.#repeat('unlock', { delay }, true, this.#reporting);
    if (reply.kind === 'taken' || mayHaveBeenTaken) {
      const known = { status: 'PENDING', retries: this.task.retries } as const;
      this.#end({
        kind: 'failed',
        error: report.error,
        ...(reply.kind === 'taken' ? known : UNKNOWN_STANDING),
      });
      return;
    }
    if (reply.kind === 'refused' && isUnknownToEngine(reply)) {
      this.#endUnreported('unlock', reply);
      return;
    }
    this.#options.log(`task ${this.task.id}: it could not wait for ${delay}, ${describe(reply)}`);
    const limit = reply.kind === 'refused' ? reply.attributes['limit'] : null;
    await (typeof limit === 'string' && limit !== delay
      ? this.#retryLater(report, limit)
      : this.#report(report, true));
  }

  #publish(value: unknown): Promise<void> {
    const { stringify, log } = this.#options;
    this.#publisher ??= new Publisher({
      send: (values, sequence) => this.#sendValues(values, sequence),
      stringify: stringify ?? ((given) => wholeJson(given, log)),
      log: (line) => {
        if (!this.isAborted) log(`task ${this.task.id}: ${line}`);
      },
    });
    return this.#publisher.publish(value, () => this.#lookAfterFailure());
  }

  async #sendValues(values: string, sequence: number): Promise<void> {
    const { client, callTimeoutMs, callStallMs: stallMs, backoff } = this.#options;
    const { id: taskId, lockToken } = this.lock;
    const signal = this.#reporting;
    const make = client.about({ call: 'publish', taskId, lockToken, fields: { sequence }, values });
    const latest = monotonicNow() + MAX_PUBLISHING_MS;
    const { reply } = await repeatCall({
      make,
      stallMs,
      isRepeatable,
      until: () => Math.min(this.#keeper.expiresAt, latest),
      callTimeoutMs,
      signal,
      backoff,
    });
    this.#abortIfLost(reply);
    if (reply.kind !== 'taken') throw this.#loss?.reason ?? callErrorOf(reply);
  }

  /** If `hasLock` is false, the worker believes that the lock has ended, and without an outage grace tries only once. */
  async #report(report: Report, hasLock: boolean): Promise<void> {
    const { call, fields } = report;
    this.#isReporting = true;
    const answered = await this.#repeat(call, fields, hasLock, this.#reporting);
    const { reply } = answered;
    if (this.#hasEnded) return;
    if (reply.kind === 'taken') {
      this.#end(endOf(report, reply.body));
      return;
    }
    if (answered.isBlocked === true) {
      const message = `the handler has finished, but its result does not reach the engine, which answers other calls: ${describe(reply)}`;
      this.#options.log(`task ${this.task.id}: ${message}`);
      // Another attempt would repeat the work only to meet the same obstacle.
      const failure = new NonRetryableError(message, { details: '', outcome: 'unknown' });
      await this.#report(failureReport(this.task, failure, failure), hasLock);
      return;
    }
    if (reply.kind === 'unanswered') {
      const message = `nothing answered the ${call} before the lock ended (${describe(reply)}); whether the engine has it is not known`;
      this.#end({ kind: 'lost', reason: this.#loss?.reason ?? new LockLostError(message), code: null });
      return;
    }
    const reason = lossOf(reply);
    if (isUnknownToEngine(reply)) this.#endUnreported(call, reply);
    else if (reason === null) await this.#reportRefusal(report, reply, hasLock);
    else this.#end({ kind: 'lost', reason, code: reply.code });
  }

  /** The engine has refused a report while the lock still holds. The worker reports a failure instead, or amends the refused one. */
  async #reportRefusal(report: Report, refused: RefusedReply, hasLock: boolean): Promise<void> {
    const { call } = report;
    this.#options.log(`task ${this.task.id}: its ${call} was refused, ${describe(refused)}`);
    if (call !== 'failure') {
      const message = `the engine refused the ${call}: ${describe(refused)}`;
      const failure =
        refused.status === 400 || isTooLarge(refused)
          ? new NonRetryableError(message, { details: '' })
          : new RetryableError(message, { details: '' });
      await this.#report(failureReport(this.task, failure, callErrorOf(refused)), hasLock);
      return;
    }
    const fields = amendedFailure(report.fields, refused.attributes);
    if (fields === null) this.#endUnreported(call, refused);
    else await this.#report({ call, fields, error: report.error }, hasLock);
  }

  #endUnreported(call: TaskCall['call'], refused: RefusedReply): void {
    const reason = new LockLostError(`the ${call} could not be reported: ${describe(refused)}`);
    this.#end({ kind: 'lost', reason, code: refused.code });
  }

  #repeat(
    call: TaskCall['call'],
    fields: TaskCall['fields'],
    hasLock: boolean,
    signal: StopSignal,
  ): Promise<RepeatedReply> {
    const { callTimeoutMs, callStallMs: stallMs, backoff, deadlineAt } = this.#options;
    const make = this.#call(call, fields);
    const wantedUntil = this.task.undoable === true ? null : deadlineAt;
    const latest = Math.min(monotonicNow() + MAX_REPORTING_MS, wantedUntil ?? Infinity);
    const lockEnd = (): number => (hasLock ? Math.min(this.#keeper.expiresAt, latest) : 0);
    const graceMs = this.#isReporting ? this.#options.outageGraceMs : null;
    const maxWaitMs = graceMs ? graceIntervalMs(graceMs) : Infinity;
    return repeatCall({
      make,
      stallMs,
      isBlocked: call === 'complete' || call === 'bpmn-error' ? this.#watchResult() : undefined,
      isRepeatable,
      until: graceMs ? () => Math.max(lockEnd(), latest) : lockEnd,
      callTimeoutMs,
      signal,
      backoff: { ...backoff, maxMs: Math.min(backoff.maxMs, maxWaitMs) },
    });
  }

  #watchResult(): (reply: Reply) => Promise<boolean> {
    const result = new BlockedResult(() => this.#keeper.probe());
    return (reply) => result.isBlocked(reply);
  }

  #call(call: TaskCall['call'], fields: TaskCall['fields']): (bounds: CallBounds) => Promise<Reply> {
    const { client, locked } = this.#options;
    const make = client.about({ call, taskId: locked.task.id, lockToken: locked.lockToken, fields });
    return async (bounds) => {
      const reply = await make(bounds);
      const isAtCapacity = reply.kind === 'unanswered' && reply.code?.endsWith('.CAPACITY') === true;
      const count = this.#capacityRefusals[call] ?? 0;
      this.#capacityRefusals[call] = isAtCapacity ? count + 1 : 0;
      if (!isAtCapacity) return reply;
      return {
        ...reply,
        retryAfterMs: CAPACITY_WAITS_MS[Math.min(count, CAPACITY_WAITS_MS.length - 1)] ?? null,
      };
    };
  }

  #context(): HandlerContext & { readonly BpmnError: typeof BpmnError } {
    const keeper = this.#keeper;
    let replacement: { readonly signal: AbortSignal } | null = null;
    const source: LiveSource = {
      takeSignal: () => {
        this.#look();
        return (replacement ?? this.#work).signal;
      },
      replaceSignal: (signal) => (replacement = { signal }),
      lockExpiresAt: () => this.#showLockEnd(),
    };
    return withLiveMembers(source, {
      idempotencyKey: this.task.idempotencyKey,
      // The types of a package narrow this class to the codes that the channel declares.
      BpmnError,
      extend: async (duration: string) => {
        const ms = parseDuration(duration);
        if (ms === null || ms === 0)
          throw new TypeError(`extend takes an ISO-8601 duration such as "PT5M"${minutesHint(duration)}`);
        const hadSeenStop = this.#hasSeenStop;
        const reply = await keeper.extend(ms);
        const loss = this.#loss;
        // The lock is kept, but this error may be the only way in which the handler hears of the stop.
        const isNews = loss !== null && loss.code !== null && this.#isInterrupted && !hadSeenStop;
        if (isNews) this.#look();
        if (reply.kind !== 'taken') throw this.#errorForHandler(reply);
        if (isNews)
          throw new CallError(loss.reason.message, loss.code, 409, {
            cancelRequested: true,
            reason: loss.reason.why,
          });
      },
      progress: async (progress: unknown) => {
        if (this.#hasEnded) throw new CallError('the run has ended', null, null);
        const { callTimeoutMs } = this.#options;
        const reply = await this.#call('progress', { progress })({
          timeoutMs: callTimeoutMs,
          signal: this.#reporting,
        });
        this.#abortIfLost(reply);
        if (reply.kind === 'unanswered') return false;
        if (reply.kind !== 'taken') throw this.#errorForHandler(reply);
        return true;
      },
      publish: (value: unknown) => this.#publish(value),
      credential: async (slot: string) => {
        if (this.#hasEnded) throw new CallError('the run has ended', null, null);
        const { reply } = await this.#repeat('credentials', { slot }, true, this.#work.signal);
        this.#abortIfLost(reply);
        if (reply.kind !== 'taken') throw this.#errorForHandler(reply);
        return String(reply.body['value']);
      },
    });
  }

  /** From now on the handler can see an abort. If its lock is overdue, that abort comes at once. */
  #look(): void {
    this.#canSeeAbort = true;
    if (this.#keeper.isOverdue && !this.#isInterrupted) this.#isStoppedByLock = true;
    this.#keeper.forgoGrace();
  }

  /** A failed call of its context may be the only way in which a handler hears of a stop. */
  #lookAfterFailure(): void {
    if (this.isAborted || this.#keeper.isOverdue) this.#look();
  }

  /** An end that passes tells a handler of the loss as well as its signal does. */
  #showLockEnd(): Date {
    this.#watchesLockEnd ||= this.#keeper.isRunningOut;
    if (this.#isStoppedByLock || this.#watchesLockEnd) this.#look();
    return dateOf(this.#keeper.expiresAt);
  }

  #errorForHandler(reply: Exclude<Reply, { kind: 'taken' }>): CallError {
    this.#lookAfterFailure();
    return callErrorOf(reply);
  }

  #abortIfLost(reply: Reply): void {
    const reason = reply.kind === 'refused' ? lossOf(reply) : null;
    if (reason !== null && reply.kind === 'refused') this.abort({ reason, code: reply.code });
  }

  #end(end: RunEnd): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#options.onEnd(this, end);
  }
}

/** The timeout of an attempt ends its lock too. It may end later at the engine, which begins it anew while the task arrives. */
function endsLock({ attemptDeadline, deadline }: Task, reason: AbortReason): boolean {
  const hasOwnTimeout = attemptDeadline !== undefined && attemptDeadline !== deadline;
  return reason instanceof LockLostError || (reason instanceof DeadlineError && hasOwnTimeout);
}

function isRepeatable(reply: Reply): boolean {
  // The operator must repair a secret that cannot be read; to wait for that would hold the task.
  if (reply.kind === 'unanswered') return reply.code !== 'SUTRA.CREDENTIAL.UNAVAILABLE';
  return reply.kind === 'refused' && reply.attributes['retryable'] === true;
}
