/** Runs: groups of jobs that need no process model. See docs/reference/jobs.md. Callers check the scope. */
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { quoteText } from '../../base/quote-text.ts';
import { drawRandom } from '../../base/random-bytes.ts';
import { inputViolation } from '../codec/contract-checks.ts';
import type { Scope } from '../ports/scope.ts';
import { afterCommit } from '../store/driver/connection-errors.ts';
import type { Transaction } from '../store/driver/database.ts';
import { isMarkedBy, markedBy } from '../store/instances/submissions.ts';
import { readRun, type RunRow } from '../store/queries/runs.ts';
import { findCancellableJobs } from '../store/runs/cancel.ts';
import { readPreviousJob, replaceKeyOf, type KeyOutcome } from '../store/runs/debounce.ts';
import { endJobs } from '../store/runs/jobs.ts';
import {
  findRuns,
  insertRuns,
  lockRuns,
  readRunHead,
  updateRuns,
  type NewRunRow,
  type RunHead,
  type RunKeys,
} from '../store/runs/runs.ts';
import { endAttempts } from '../store/tasks/end-attempts.ts';
import { lockTasksForCompletion, readTasks } from '../store/tasks/settle.ts';
import { cancelAttempt } from '../tasks/end-attempt.ts';
import type { Log } from '../telemetry/observe.ts';
import type { ChannelAddress } from './channel-package.ts';
import { delayRefusal } from './job-ceilings.ts';
import { changeJob, requireKey, type ChangedJob, type JobChange, type Replacement } from './job-change.ts';
import { hashOf, jobKeyOf, storedKeyOf, type KeyedRequest } from './job-key.ts';
import { jobOrder, type Budget, type JobOrder } from './job-order.ts';
import { jobTask, type TaskMaking, type JobSettings } from './job-task.ts';
import {
  JobWriter,
  type AddedJob,
  type JobWriterOptions,
  type TakenKey,
  type WantedJob,
} from './job-writer.ts';
import { runNotFound, type JobWarning } from './refusals.ts';
import type { RunChannels, ServedChannel } from './run-channels.ts';

const MAX_REMEMBERED_RUNS = 10_000;

/** A cancellation retries this often while tasks are locked. A turn holds a task only for milliseconds. */
const CANCEL_TRIES = 100;
const CANCEL_PAUSE_MS = 50;

export interface NewRun extends Pick<RunHead, 'tenant' | 'module' | 'name'> {
  readonly idempotencyKey: string | null;
  /** The key of the `Idempotency-Key` header applies if the body has none. Runs with different names may share it. */
  readonly headerKey?: string | null;
  readonly submissionId?: string | undefined;
}

export interface JobRequest
  extends KeyedRequest, Pick<JobSettings, 'maxAttempts' | 'retry' | 'timeoutMs' | 'trace'> {
  /** A job without a priority gets that of its channel. */
  readonly priority: number | null;
  /** The request comes from the send queue. */
  readonly isQueued?: boolean;
  /** The request comes from a dead letter. */
  readonly isReplay?: boolean;
  readonly submissionId?: string | undefined;
}

export interface EnqueuedJob extends Omit<AddedJob, 'difference'> {
  readonly warnings: readonly JobWarning[];
}

export interface SingleJob extends EnqueuedJob {
  readonly runId: string;
}

export interface RunsOptions extends TaskMaking, JobWriterOptions {
  readonly channels: RunChannels;
  readonly newBudget: () => Budget;
  readonly log: Log;
  /** Announces, for each channel, how many tasks have become fetchable. */
  readonly released: (counts: ReadonlyMap<string, number>) => void;
}

export class Runs {
  readonly #options: RunsOptions;
  readonly #writer: JobWriter;
  readonly #heads = new Map<string, RunHead>();

  constructor(options: RunsOptions) {
    this.#options = options;
    this.#writer = new JobWriter(options);
  }

  async create({
    idempotencyKey,
    headerKey = null,
    submissionId,
    ...named
  }: NewRun): Promise<{ readonly run: RunRow; readonly isDuplicate: boolean }> {
    const { database } = this.#options;
    const head = markedBy(submissionId, newRunHead(named));
    const key = idempotencyKey ?? headerKey;
    const keys = key === null ? null : runKeys(named.name, key, idempotencyKey === null);
    // The loop repeats only if another run has the key, or the retention deletes the earlier run at this very moment.
    for (let storedKey = key; ; storedKey = keys?.apart ?? null) {
      const row = { head, keys, storedKey, isOfSingleJob: false };
      const [inserted] = await insertRuns(database, [row]);
      if (inserted !== undefined) {
        const { createdAt } = inserted;
        this.#remember(head);
        const fresh = {
          status: 'RUNNING',
          isFinished: false,
          stepCount: 0,
          createdAt,
          updatedAt: createdAt,
          endedAt: null,
        } as const;
        return { run: { id: head.id, ...named, ...fresh }, isDuplicate: false };
      }
      // The read is a transaction, so that a synchronous standby has the run before it is acknowledged.
      const run = await database.transaction(async (transaction) => {
        const [earlier] = await findRuns(transaction, [row]);
        return earlier === undefined ? null : readRun(transaction, earlier.id);
      });
      if (run !== null) return { run, isDuplicate: !isMarkedBy(submissionId, run.id) };
    }
  }

  /** Reads a run's fixed fields through a cache, so the run may have been deleted since. @throws EngineError SUTRA.RUN.NOT_FOUND */
  async head(id: string): Promise<RunHead> {
    const head = this.#heads.get(id) ?? (await readRunHead(this.#options.database, id));
    if (head === null) throw runNotFound(id);
    return this.#remember(head);
  }

  /**
   * @param reach the modules in which the caller could have meant the channel
   * @throws EngineError SUTRA.RUN.*
   */
  async enqueue(run: RunHead, request: JobRequest, reach: Scope): Promise<EnqueuedJob> {
    const { wanted, warnings } = await this.#prepare(run, request, reach);
    const { difference, ...added } = await this.#writer.add(wanted);
    if (added.isDuplicate && isMarkedBy(request.submissionId, added.id))
      return { warnings, ...added, isDuplicate: false };
    if (difference === null) return { warnings, ...added };
    const { channel } = request;
    const message = `no job was added on ${quoteText(channel)}: job ${added.id} has the same idempotency key, but its ${difference} differs`;
    const attributes = { runId: run.id, stepId: added.id, retryable: false };
    throw new EngineError('SUTRA.INBOUND.KEY_REUSED', message, { attributes });
  }

  /**
   * Adds a job with a finished run of its own, in one commit. The run has the name and the key that clients once gave it in a
   * request of its own, so a repeat finds the jobs that are stored that way.
   * @throws EngineError SUTRA.RUN.*
   */
  async enqueueSingle(
    place: Pick<RunHead, 'tenant' | 'module'>,
    request: JobRequest,
    reach: Scope,
  ): Promise<SingleJob> {
    const { head, keys } = singleJobRun(place, request);
    const { wanted, warnings } = await this.#prepare(head, request, reach);
    // This loop repeats for the same reasons as that of `create`.
    for (let storedKey = keys?.given ?? null; ; storedKey = keys?.apart ?? null) {
      const row = { head, keys, storedKey, isOfSingleJob: true };
      const stored = await (wanted.refusal === null
        ? this.#writer.addWithRun(wanted, row)
        : this.#findOrRefuse(row, wanted.refusal));
      if ('id' in stored)
        return {
          runId: head.id,
          id: stored.id,
          idempotencyKey: stored.idempotencyKey,
          isDuplicate: false,
          warnings,
        };
      const { earlier } = stored;
      if (earlier === null) continue;
      // A run that was created by a request of its own may lack its job, or be unfinished.
      const job = await this.enqueue(earlier, request, reach);
      if (!earlier.isFinished) await this.finish(earlier.id);
      return { runId: earlier.id, ...job };
    }
  }

  /**
   * Adds a job that goes to another module than the usual one. Before that module declared the channel, the usual one may have
   * taken jobs of the same producer. Their keys still count there, so a repeat adds nothing and a replacement leaves no second job.
   */
  async enqueuePlaced(
    place: ChannelAddress,
    usual: ChannelAddress,
    request: JobRequest,
    reach: Scope,
  ): Promise<SingleJob & { readonly previous?: KeyOutcome }> {
    const { database, channels } = this.#options;
    if (!channels.isMade(usual)) return this.enqueueSingle(place, request, reach);
    const row = singleJobRun(usual, request);
    const [earlier] = row.keys === null ? [] : await findRuns(database, [row]);
    if (earlier !== undefined) return this.enqueueSingle(usual, request, reach);
    const added = await this.enqueueSingle(place, request, reach);
    if (!request.debounce) return added;
    const { key } = request.debounce;
    const { job, outcome } = await afterCommit(
      this.change({ ...usual, key, time: null, idempotencyKey: added.id, isQueued: false }),
    );
    const { previous } = await this.previousOf(request, added.id);
    if (job === null || previous?.job !== null) return added;
    return { ...added, previous: { job, outcome: outcome === 'CANCELLED' ? 'REPLACED' : outcome } };
  }

  /** A refused job must store no run, but may repeat a job that was accepted before the refusal had its cause. */
  async #findOrRefuse(row: NewRunRow, refusal: EngineError): Promise<TakenKey> {
    const [earlier] = row.keys === null ? [] : await findRuns(this.#options.database, [row]);
    if (earlier === undefined) throw refusal;
    return { earlier };
  }

  async #prepare(
    run: RunHead,
    request: JobRequest,
    reach: Scope,
  ): Promise<{
    readonly wanted: WantedJob;
    readonly warnings: readonly JobWarning[];
  }> {
    const { channel, input, after, debounce = null } = request;
    const address = { tenant: run.tenant, module: run.module, channel };
    const { served, warnings, refusal: ofChannel } = await this.#options.channels.forNewJob(address, reach);
    const order = this.check(served, input, request.priority);
    // A debounced job gets a random key. With a key derived from the input, the last job of the inputs A, B, A would count as a
    // duplicate.
    const ownKey = debounce === null ? null : newId();
    const key = jobKeyOf(run, request, request.headerKey ?? ownKey);
    const task = jobTask(this.#options, served, run, settingsOf(request, order, key.given));
    const refusal = ofChannel ?? delayRefusal(this.#options.ceilings, task, request);
    const keyed = debounce && { ...debounce, key: storedKeyOf(address, debounce.key) };
    const replacement = replacementOf(address, request);
    const marked = markedBy(request.submissionId, task);
    const wanted = { task: marked, key, after, debounce: keyed, replacement, refusal };
    return { wanted, warnings };
  }

  /** Validates a job's input, and returns its priority and fairness key. @throws EngineError SUTRA.RUN.INPUT_INVALID */
  check({ model, channel }: ServedChannel, input: JobRequest['input'], priority: number | null): JobOrder {
    const violation = inputViolation(model, channel.name, input);
    if (violation === null) return jobOrder(channel, input, priority, this.#options.newBudget);
    throw new EngineError('SUTRA.RUN.INPUT_INVALID', violation, { attributes: { channel: channel.name } });
  }

  /** Returns what an added job found under the key of its `replace`, as a field of its answer. */
  async previousOf(request: JobRequest, id: string): Promise<{ readonly previous?: KeyOutcome }> {
    if (replaceKeyOf(request.debounce) === null) return {};
    const previous = (await afterCommit(readPreviousJob(this.#options.database, id)))?.previous ?? null;
    return previous === null ? {} : { previous };
  }

  /** Moves or cancels the waiting job of a key. @throws EngineError SUTRA.INBOUND.KEY_REUSED, SUTRA.RUN.BUSY */
  change(change: JobChange): Promise<ChangedJob> {
    return changeJob(this.#options, change);
  }

  /** The run takes no further jobs, and succeeds when all that it has are done. */
  async finish(id: string): Promise<RunRow> {
    await this.#options.database.transaction((transaction) => {
      const writes = Promise.all([lockRuns(transaction, [id]), updateRuns(transaction, [id], true)]);
      transaction.commitBehind();
      return writes;
    });
    return afterCommit(this.read(id));
  }

  /** @throws EngineError SUTRA.RUN.NOT_FOUND */
  async read(id: string): Promise<RunRow> {
    const run = await readRun(this.#options.database, id);
    if (run === null) throw runNotFound(id);
    return run;
  }

  /**
   * Cancels one job, or with null all jobs that have not succeeded, and then also finishes the run.
   * @throws EngineError SUTRA.RUN.BUSY
   */
  async cancel(runId: string, stepId: string | null): Promise<void> {
    const { database, released } = this.#options;
    for (let tries = 0; tries < CANCEL_TRIES; tries += 1) {
      const { counts, isDone } = await database.transaction((transaction) =>
        cancelUnlocked(transaction, runId, stepId),
      );
      released(counts);
      if (isDone) return;
      await sleep(CANCEL_PAUSE_MS);
    }
    throw new EngineError('SUTRA.RUN.BUSY', `a step of run ${runId} stays locked by another transaction`);
  }

  #remember(head: RunHead): RunHead {
    if (this.#heads.size >= MAX_REMEMBERED_RUNS) this.#heads.clear();
    this.#heads.set(head.id, head);
    return head;
  }
}

function singleJobRun(
  { tenant, module }: Pick<RunHead, 'tenant' | 'module'>,
  { channel, idempotencyKey }: JobRequest,
): NewRunRow {
  const head = newRunHead({ tenant, module, name: channel });
  const keys = idempotencyKey === null ? null : runKeys(channel, `${channel} ${idempotencyKey}`, false);
  return { head, keys, storedKey: keys?.given ?? null, isOfSingleJob: true };
}

function replacementOf(address: ChannelAddress, request: JobRequest): Replacement | null {
  const { debounce = null, idempotencyKey, headerKey = null, isQueued = false, isReplay = false } = request;
  const given = idempotencyKey ?? headerKey;
  const isDebounced = replaceKeyOf(debounce) === null;
  if (debounce === null || (isDebounced && given === null)) return null;
  return {
    ...address,
    key: debounce.key,
    idempotencyKey: requireKey(given),
    isQueued,
    isReplay,
    isDebounced,
  };
}

function settingsOf(request: JobRequest, order: JobOrder, idempotencyKey: string): JobSettings {
  const {
    input,
    maxAttempts,
    timeoutMs,
    retry = null,
    delayMs = null,
    runAtMs = null,
    trace = null,
  } = request;
  return { input, idempotencyKey, maxAttempts, timeoutMs, retry, delayMs, runAtMs, trace, ...order };
}

export function newRunHead(named: Pick<RunHead, 'tenant' | 'module' | 'name'>): RunHead {
  return { id: newId(), keySecret: Buffer.from(drawRandom(32)), ...named };
}

/** Returns the job's own key, if the run's key has the form `<name> <job's key>`. */
export function keyOfSingleJob(name: string, key: string): string | null {
  return key.startsWith(`${name} `) ? key.slice(name.length + 1) : null;
}

function runKeys(name: string, given: string, isOfHeader: boolean): RunKeys {
  const ofJob = keyOfSingleJob(name, given);
  return { given, apart: hashOf(name, given), ofJob, isPerName: isOfHeader || ofJob !== null };
}

/** Cancels the jobs whose rows are not locked by a turn. */
async function cancelUnlocked(
  transaction: Transaction,
  runId: string,
  stepId: string | null,
): Promise<{ readonly counts: ReadonlyMap<string, number>; readonly isDone: boolean }> {
  const [, ids] = await Promise.all([
    lockRuns(transaction, [runId]),
    findCancellableJobs(transaction, runId, stepId),
  ]);
  const tasks = await lockTasksForCompletion(transaction, ids, []);
  const nowMs = (await readTasks(transaction, ids.slice(0, 1)))[0]?.readMs ?? NaN;
  const ends = tasks.map((task) => cancelAttempt(task, nowMs));
  await endAttempts(transaction, ends);
  const ended = tasks.map(
    ({ id, generation }) =>
      ({ id, runId, outcome: 'CANCELLED', attempts: generation, result: null }) as const,
  );
  const counts = await endJobs(transaction, ended);
  await updateRuns(transaction, [runId], stepId === null);
  return { counts, isDone: ended.length === ids.length };
}
