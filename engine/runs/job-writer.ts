/**
 * Adds jobs to runs. Jobs that arrive while one transaction commits share the next.
 *
 * W1 A job and its task are one commit, under the run's lock.
 * W2 A key that the run has is answered with the earlier job, also when the run is finished or full, or the job is over a ceiling.
 * W3 A single job and its run are one commit too. The run's key is taken before any other lock.
 */
import { EngineError } from '../../base/engine-error.ts';
import { allAnswered } from '../commit/write/write.ts';
import type { Parking, TransactionalSink } from '../ports/transport.ts';
import { Batcher } from '../relay/batcher.ts';
import type { Transaction } from '../store/driver/database.ts';
import { lockDebounceKeys, replaceJob, type Debounce } from '../store/runs/debounce.ts';
import {
  delayJobs,
  findJobsByKey,
  holdJobs,
  insertJobs,
  readJobOutcomes,
  type DelayedJob,
  type KnownJob,
  type NewJob,
  type JobDependency,
  type JobOutcome,
  type JobStanding,
} from '../store/runs/jobs.ts';
import {
  findRuns,
  insertRuns,
  lockRuns,
  updateRuns,
  type EarlierRun,
  type LockedRun,
  type NewRunRow,
} from '../store/runs/runs.ts';
import { storedTerms } from '../store/runs/stored-terms.ts';
import { insertTasks } from '../store/tasks/tasks.ts';
import { admitReplacement, type JobChangeOptions, type Replacement } from './job-change.ts';
import { findRepeated, differenceOf, storedForms, type JobKey } from './job-key.ts';
import type { JobTask } from './job-task.ts';
import { runNotFound, jobNotFound } from './refusals.ts';

/** A run's jobs are limited, because cancelling or deleting it is a single transaction. */
export const MAX_JOBS = 10_000;

/** These limits are guesses, like those for a batch of turns. */
export const MAX_BATCH_JOBS = 250;
export const MAX_WAITING_BYTES = 64 * 1024 * 1024;
const BYTES_PER_JOB = 4_096;

export interface AddedJob {
  readonly id: string;
  /** Workers get this key with the task. */
  readonly idempotencyKey: string;
  readonly isDuplicate: boolean;
  /** Names the parts in which a duplicate differs from the earlier job. */
  readonly difference: string | null;
}

export interface WantedJob {
  readonly task: JobTask;
  readonly key: JobKey;
  readonly after: JobDependency | null;
  readonly debounce: Debounce | null;
  /** This is null unless the job has `replace` or `debounce`, and an idempotency key. */
  readonly replacement: Replacement | null;
  /** This is the answer unless the request repeats an earlier job. */
  readonly refusal: EngineError | null;
}

/** The run of a single job was not stored, because its key is taken. There is no earlier run if one of another name has that key. */
export interface TakenKey {
  readonly earlier: EarlierRun | null;
}

interface Addition extends WantedJob {
  readonly newRun: NewRunRow | null;
  answer?: AddedJob | EngineError;
  taken?: TakenKey | null;
}

interface AdmittedJob extends Pick<Addition, 'task' | 'debounce' | 'newRun'> {
  readonly job: NewJob;
}

/** The rows that a batch has read under its locks, together with the jobs that it has added since. */
interface Ledger {
  readonly runs: Map<string, LockedRun>;
  /** The map's key is the run's id followed by the job's stored key. */
  readonly keys: Map<string, KnownJob>;
  readonly before: ReadonlyMap<string, JobStanding>;
}

export interface JobWriterOptions extends JobChangeOptions {
  readonly sink: TransactionalSink;
}

export class JobWriter {
  readonly #options: JobWriterOptions;
  readonly #batcher = new Batcher<Addition>({
    write: (additions) => this.#write(additions),
    maxItems: MAX_BATCH_JOBS,
    waitsForRound: true,
    isCommonFailure: (error) =>
      error instanceof EngineError && error.code === 'SUTRA.PERSISTENCE_UNAVAILABLE',
  });
  #waitingBytes = 0;

  constructor(options: JobWriterOptions) {
    this.#options = options;
  }

  /** @throws EngineError SUTRA.RUN.NOT_FOUND, STEP_NOT_FOUND, FINISHED, FULL; SUTRA.INTAKE.CAPACITY */
  async add(wanted: WantedJob): Promise<AddedJob> {
    return answerOf(await this.#submit({ newRun: null, ...wanted }));
  }

  /** Stores a single job with its run (W3). @throws EngineError SUTRA.INTAKE.CAPACITY */
  async addWithRun(wanted: WantedJob, newRun: NewRunRow): Promise<AddedJob | TakenKey> {
    const addition = await this.#submit({ newRun, ...wanted });
    return addition.taken ?? answerOf(addition);
  }

  async #submit(addition: Addition): Promise<Addition> {
    if (this.#waitingBytes > MAX_WAITING_BYTES) {
      const attributes = { retryable: true, retryAfterMs: 1_000 };
      throw new EngineError('SUTRA.INTAKE.CAPACITY', 'too many jobs wait to be stored; try again', {
        attributes,
      });
    }
    const bytes = BYTES_PER_JOB + addition.task.body.length;
    this.#waitingBytes += bytes;
    await this.#batcher.submit(addition).finally(() => (this.#waitingBytes -= bytes));
    return addition;
  }

  async #write(additions: readonly Addition[]): Promise<void> {
    const { database, sink, deferred } = this.#options;
    const parkings: Parking[] = [];
    const delayed: DelayedJob[] = [];
    const noteDelayed = (rows: readonly DelayedJob[]): number => delayed.push(...rows);
    const debounceKeys = additions.flatMap(({ debounce }) => debounce?.key ?? []);
    let isCommitted = false;
    try {
      await database.transaction(async (transaction) => {
        const placed = await storeNewRuns(transaction, additions);
        const earlier = debounceKeys.length === 0 ? [] : await lockDebounceKeys(transaction, debounceKeys);
        const earlierRunIds = earlier.map(({ runId }) => runId);
        const ledger = await readLedger(transaction, placed, earlierRunIds);
        const added = placed.flatMap((addition) => admit(addition, ledger) ?? []);
        if (added.length === 0) return;
        if (debounceKeys.length > 0)
          await allAnswered(placed.map((each) => checkReplacement(transaction, each, ledger)));
        const tasksOf = (start: NewJob['start']): JobTask[] =>
          added.filter(({ job }) => job.start === start).map(({ task }) => task);
        const [free, waiting] = [tasksOf('now'), tasksOf('waiting')];
        const due = free.filter(({ time }) => time === null);
        const later = [...waiting, ...free.filter(({ time }) => time !== null)];
        const timed = later.filter(({ time }) => time !== null);
        const jobs = added.map(({ job }) => job);
        const waitingIds = waiting.map(({ id }) => id);
        const grownRunIds = added.filter(({ newRun }) => newRun === null).map(({ job }) => job.runId);
        const writes = [insertJobs(transaction, jobs, grownRunIds)];
        if (later.length > 0) writes.push(insertTasks(transaction, later, [], 0));
        if (waiting.length > 0) writes.push(holdJobs(transaction, waitingIds));
        if (timed.length > 0) writes.push(delayJobs(transaction, timed).then(noteDelayed));
        // A job may also replace one of this very batch, whose run must then end too.
        const changedRunIds = [...earlierRunIds];
        for (const { job, debounce } of added) {
          if (debounce === null) continue;
          changedRunIds.push(job.runId);
          const { key, maxWaitMs } = debounce;
          writes.push(replaceJob(transaction, job.id, job.runId, key, maxWaitMs).then(noteDelayed));
        }
        if (changedRunIds.length > 0) writes.push(updateRuns(transaction, changedRunIds));
        if (due.length > 0) parkings.push(sink.park(transaction, due, new Set()));
        transaction.commitBehind();
        await allAnswered([...writes, ...parkings.map(({ written }) => written)]);
      });
      isCommitted = true;
    } finally {
      for (const parking of parkings) parking.settled(isCommitted);
    }
    for (const { channel, dueInMs } of delayed) deferred(channel, dueInMs);
  }
}

async function checkReplacement(
  transaction: Transaction,
  addition: Addition,
  { runs }: Ledger,
): Promise<void> {
  const { replacement, newRun, task, answer } = addition;
  if (replacement === null || answer === undefined || answer instanceof EngineError || answer.isDuplicate)
    return;
  const runKey = newRun?.storedKey ?? runs.get(task.instanceId)?.storedKey ?? null;
  await admitReplacement(transaction, replacement, runKey);
}

function answerOf({ task, answer = runNotFound(task.instanceId) }: Addition): AddedJob {
  if (answer instanceof EngineError) throw answer;
  return answer;
}

/** Inserts the runs of single jobs. Returns the additions that have a run, and tells the others who has their key. */
async function storeNewRuns(
  transaction: Transaction,
  additions: readonly Addition[],
): Promise<readonly Addition[]> {
  const runs = additions.flatMap(({ newRun }) => newRun ?? []);
  if (runs.length === 0) return additions;
  const storedIds = new Set((await insertRuns(transaction, runs)).map(({ id }) => id));
  const refused = runs.filter(({ head }) => !storedIds.has(head.id));
  const found = refused.length === 0 ? [] : await findRuns(transaction, refused);
  const earlierRuns = new Map(found.map((run) => [run.newId, run]));
  for (const addition of additions) {
    const id = addition.newRun?.head.id;
    addition.taken = id === undefined || storedIds.has(id) ? null : { earlier: earlierRuns.get(id) ?? null };
  }
  return additions.filter(({ taken }) => taken === null);
}

async function readLedger(
  transaction: Transaction,
  additions: readonly Addition[],
  otherRunIds: readonly string[],
): Promise<Ledger> {
  const keys = additions
    .filter(({ newRun }) => newRun === null)
    .flatMap(({ task, key }) =>
      storedForms(key).map((idempotencyKey) => ({ runId: task.instanceId, idempotencyKey })),
    );
  const runIds = [...new Set(keys.map(({ runId }) => runId)), ...otherRunIds];
  const beforeIds = additions.flatMap(({ after }) => after?.stepId ?? []);
  const [runs, known, before] = await Promise.all([
    runIds.length === 0 ? [] : lockRuns(transaction, runIds),
    keys.length === 0 ? [] : findJobsByKey(transaction, keys),
    beforeIds.length === 0 ? [] : readJobOutcomes(transaction, beforeIds),
  ]);
  return {
    runs: new Map(runs.map((run) => [run.id, run])),
    keys: new Map(known.map((job) => [job.runId + job.idempotencyKey, job])),
    before: new Map(before.map((job) => [job.id, job])),
  };
}

/** Sets the addition's answer, and returns null if no job is to be written for it. */
function admit(addition: Addition, { runs, keys, before }: Ledger): AdmittedJob | null {
  const { task, key, after, debounce, newRun } = addition;
  const { id, instanceId: runId } = task;
  const run = newRun === null ? runs.get(runId) : { id: runId, stepCount: 0, isFinished: false };
  // A new run has no earlier job, and no other job of the batch knows its id.
  const found = newRun === null ? findRepeated(key, (stored) => keys.get(runId + stored)) : key.given;
  const storedKey = typeof found === 'string' ? found : found.idempotencyKey;
  // A body's key reaches the worker unchanged. Jobs that share a header are different work, and need different keys.
  const idempotencyKey = key.keyChannel === null ? key.given : storedKey;
  const previous = before.get(after?.stepId ?? '');
  if (run === undefined) addition.answer = runNotFound(runId);
  else if (typeof found !== 'string')
    addition.answer = {
      id: found.id,
      idempotencyKey,
      isDuplicate: true,
      difference: differenceOf(key, found),
    };
  else if (addition.refusal !== null) addition.answer = addition.refusal;
  else if (run.isFinished)
    addition.answer = new EngineError('SUTRA.RUN.FINISHED', `run ${runId} is finished`);
  else if (run.stepCount >= MAX_JOBS)
    addition.answer = new EngineError(
      'SUTRA.RUN.FULL',
      `run ${runId} has ${MAX_JOBS} steps, which is the limit`,
    );
  else if (after !== null && previous?.runId !== runId) addition.answer = jobNotFound(runId, after.stepId);
  else if (previous?.isDebounced === true)
    addition.answer = new EngineError(
      'SUTRA.RUN.AFTER_DEBOUNCED',
      `step ${previous.id} has debounce or replace, so no step can wait for it`,
    );
  else {
    const position = run.stepCount + 1;
    addition.answer = { id, idempotencyKey, isDuplicate: false, difference: null };
    const start = after === null ? 'now' : startAfter(previous?.outcome ?? null, after.status);
    const { keyChannel, inputHash, askedTime } = key;
    const job = {
      ...jobOf(task, { position, after, start }),
      idempotencyKey: storedKey,
      keyChannel,
      inputHash,
      askedTime,
    };
    if (newRun === null) {
      runs.set(runId, { ...run, stepCount: position });
      keys.set(runId + storedKey, job);
    }
    const keyed = idempotencyKey === task.idempotencyKey ? task : { ...task, idempotencyKey };
    return { job, task: keyed, debounce, newRun };
  }
  return null;
}

export function jobOf(task: JobTask, place: Pick<NewJob, 'position' | 'after' | 'start'>): NewJob {
  const { id, instanceId: runId, idempotencyKey, channel, policy, retries: maxAttempts } = task;
  return {
    id,
    runId,
    idempotencyKey,
    channel,
    terms: storedTerms(policy.contract),
    maxAttempts,
    keyChannel: null,
    inputHash: null,
    askedTime: null,
    ...place,
  };
}

/** Decides how a new job starts, by the rule that `RELEASE_JOBS` applies to a job that already waits. */
function startAfter(outcome: JobOutcome | null, wanted: JobDependency['status']): NewJob['start'] {
  if (outcome === null) return 'waiting';
  if (outcome === 'SKIPPED') return 'skipped';
  if (outcome === 'SUCCEEDED') return wanted === 'SUCCEEDED' ? 'now' : 'skipped';
  return wanted === 'FAILED' ? 'now' : 'waiting';
}
