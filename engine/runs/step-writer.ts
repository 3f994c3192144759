/**
 * Adds steps to runs. Steps that arrive while one transaction commits share the next.
 *
 * W1 A step and its task are one commit, under the run's lock.
 * W2 A key that the run has is answered with the earlier step, also when the run is finished or full.
 */
import { EngineError } from '../../base/engine-error.ts';
import { allAnswered } from '../commit/write/write.ts';
import type { Parking, TransactionalSink } from '../ports/transport.ts';
import { Batcher } from '../relay/batcher.ts';
import type { Database, Transaction } from '../store/driver/database.ts';
import { lockRuns, type LockedRun } from '../store/runs/runs.ts';
import {
  delaySteps,
  findStepsByKey,
  holdSteps,
  insertSteps,
  readStepOutcomes,
  type DelayedStep,
  type NewStep,
  type StepDependency,
  type StepOutcome,
  type StepStanding,
} from '../store/runs/steps.ts';
import { insertTasks } from '../store/tasks/tasks.ts';
import { runNotFound, stepNotFound } from './refusals.ts';
import type { StepTask } from './step-task.ts';

/** Cancelling and deleting a run are one transaction each. */
export const MAX_STEPS = 10_000;

/** Guesses, as for a batch of turns. */
const MAX_BATCH_STEPS = 250;
export const MAX_WAITING_BYTES = 64 * 1024 * 1024;
const BYTES_PER_STEP = 4_096;

export interface AddedStep {
  readonly id: string;
  readonly isDuplicate: boolean;
}

interface Addition {
  readonly task: StepTask;
  readonly after: StepDependency | null;
  answer?: AddedStep | EngineError;
}

/** What a batch has read under its locks, and what it has added since. */
interface Ledger {
  readonly runs: Map<string, LockedRun>;
  /** Step ids by run id and key. */
  readonly keys: Map<string, string>;
  readonly before: ReadonlyMap<string, StepStanding>;
}

export interface StepWriterOptions {
  readonly database: Database;
  readonly sink: TransactionalSink;
  /** A task of the channel will be fetchable after that time. */
  readonly deferred: (channel: string, delayMs: number) => void;
}

export class StepWriter {
  readonly #options: StepWriterOptions;
  readonly #batcher = new Batcher<Addition>({
    write: (additions) => this.#write(additions),
    maxItems: MAX_BATCH_STEPS,
    isCommonFailure: (error) =>
      error instanceof EngineError && error.code === 'SUTRA.PERSISTENCE_UNAVAILABLE',
  });
  #waitingBytes = 0;

  constructor(options: StepWriterOptions) {
    this.#options = options;
  }

  /** @throws EngineError SUTRA.RUN.NOT_FOUND, STEP_NOT_FOUND, FINISHED, FULL; SUTRA.INTAKE.CAPACITY */
  async add(task: StepTask, after: StepDependency | null): Promise<AddedStep> {
    if (this.#waitingBytes > MAX_WAITING_BYTES) {
      const attributes = { retryable: true, retryAfterMs: 1_000 };
      throw new EngineError('SUTRA.INTAKE.CAPACITY', 'too many steps wait to be stored; try again', {
        attributes,
      });
    }
    const addition: Addition = { task, after };
    const bytes = BYTES_PER_STEP + task.body.length;
    this.#waitingBytes += bytes;
    await this.#batcher.submit(addition).finally(() => (this.#waitingBytes -= bytes));
    const { answer = runNotFound(task.instanceId) } = addition;
    if (answer instanceof EngineError) throw answer;
    return answer;
  }

  async #write(additions: readonly Addition[]): Promise<void> {
    const { database, sink, deferred } = this.#options;
    const parkings: Parking[] = [];
    let delayed: readonly DelayedStep[] = [];
    let isCommitted = false;
    try {
      await database.transaction(async (transaction) => {
        const ledger = await readLedger(transaction, additions);
        const added = additions.flatMap((addition) => {
          const step = admit(addition, ledger);
          return step === null ? [] : [{ step, task: addition.task }];
        });
        if (added.length === 0) return;
        const tasksOf = (start: NewStep['start']): StepTask[] =>
          added.filter(({ step }) => step.start === start).map(({ task }) => task);
        const [free, waiting] = [tasksOf('now'), tasksOf('waiting')];
        const due = free.filter(({ time }) => time === null);
        const later = [...waiting, ...free.filter(({ time }) => time !== null)];
        const timed = later.filter(({ time }) => time !== null);
        const steps = added.map(({ step }) => step);
        const waitingIds = waiting.map(({ id }) => id);
        const writes = [insertSteps(transaction, steps)];
        if (later.length > 0) writes.push(insertTasks(transaction, later, [], 0));
        if (waiting.length > 0) writes.push(holdSteps(transaction, waitingIds));
        if (timed.length > 0) writes.push(delaySteps(transaction, timed).then((rows) => (delayed = rows)));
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

async function readLedger(transaction: Transaction, additions: readonly Addition[]): Promise<Ledger> {
  const keys = additions.map(({ task }) => ({ runId: task.instanceId, idempotencyKey: task.idempotencyKey }));
  const beforeIds = additions.flatMap(({ after }) => after?.stepId ?? []);
  const [runs, known, before] = await Promise.all([
    lockRuns(transaction, [...new Set(keys.map(({ runId }) => runId))]),
    findStepsByKey(transaction, keys),
    beforeIds.length === 0 ? [] : readStepOutcomes(transaction, beforeIds),
  ]);
  return {
    runs: new Map(runs.map((run) => [run.id, run])),
    keys: new Map(known.map(({ id, runId, idempotencyKey }) => [runId + idempotencyKey, id])),
    before: new Map(before.map((step) => [step.id, step])),
  };
}

/** Sets the addition's answer. Null: no step is to be written for it. */
function admit(addition: Addition, { runs, keys, before }: Ledger): NewStep | null {
  const { task, after } = addition;
  const { id, instanceId: runId, idempotencyKey } = task;
  const run = runs.get(runId);
  const earlierId = keys.get(runId + idempotencyKey);
  const previous = before.get(after?.stepId ?? '');
  if (run === undefined) addition.answer = runNotFound(runId);
  else if (earlierId !== undefined) addition.answer = { id: earlierId, isDuplicate: true };
  else if (run.isFinished)
    addition.answer = new EngineError('SUTRA.RUN.FINISHED', `run ${runId} is finished`);
  else if (run.stepCount >= MAX_STEPS)
    addition.answer = new EngineError(
      'SUTRA.RUN.FULL',
      `run ${runId} has ${MAX_STEPS} steps, which is the limit`,
    );
  else if (after !== null && previous?.runId !== runId) addition.answer = stepNotFound(runId, after.stepId);
  else {
    const position = run.stepCount + 1;
    runs.set(runId, { ...run, stepCount: position });
    keys.set(runId + idempotencyKey, id);
    addition.answer = { id, isDuplicate: false };
    const start = after === null ? 'now' : startAfter(previous?.outcome ?? null, after.status);
    return stepOf(task, { position, after, start });
  }
  return null;
}

export function stepOf(task: StepTask, place: Pick<NewStep, 'position' | 'after' | 'start'>): NewStep {
  const { id, instanceId: runId, idempotencyKey, channel, policy, retries: maxAttempts } = task;
  return { id, runId, idempotencyKey, channel, terms: policy.contract, maxAttempts, ...place };
}

/** As `RELEASE_STEPS` decides for a step that waits already. */
function startAfter(outcome: StepOutcome | null, wanted: StepDependency['status']): NewStep['start'] {
  if (outcome === null) return 'waiting';
  if (outcome === 'SKIPPED') return 'skipped';
  if (outcome === 'SUCCEEDED') return wanted === 'SUCCEEDED' ? 'now' : 'skipped';
  return wanted === 'FAILED' ? 'now' : 'waiting';
}
