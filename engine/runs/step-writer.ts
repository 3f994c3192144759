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
  findStepsByKey,
  holdSteps,
  insertSteps,
  readStepOutcomes,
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

export class StepWriter {
  readonly #database: Database;
  readonly #sink: TransactionalSink;
  readonly #batcher = new Batcher<Addition>({
    write: (additions) => this.#write(additions),
    maxItems: MAX_BATCH_STEPS,
    isCommonFailure: (error) =>
      error instanceof EngineError && error.code === 'SUTRA.PERSISTENCE_UNAVAILABLE',
  });
  #waitingBytes = 0;

  constructor(database: Database, sink: TransactionalSink) {
    this.#database = database;
    this.#sink = sink;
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
    const parkings: Parking[] = [];
    let isCommitted = false;
    try {
      await this.#database.transaction(async (transaction) => {
        const ledger = await readLedger(transaction, additions);
        const added = additions.flatMap((addition) => {
          const step = admit(addition, ledger);
          return step === null ? [] : [{ step, task: addition.task }];
        });
        if (added.length === 0) return;
        const tasksOf = (start: NewStep['start']): StepTask[] =>
          added.filter(({ step }) => step.start === start).map(({ task }) => task);
        const [due, waiting] = [tasksOf('now'), tasksOf('waiting')];
        const writes = [
          insertSteps(
            transaction,
            added.map(({ step }) => step),
          ),
        ];
        if (waiting.length > 0) {
          writes.push(insertTasks(transaction, waiting, [], 0));
          writes.push(
            holdSteps(
              transaction,
              waiting.map(({ id }) => id),
            ),
          );
        }
        if (due.length > 0) parkings.push(this.#sink.park(transaction, due, new Set()));
        transaction.commitBehind();
        await allAnswered([...writes, ...parkings.map(({ written }) => written)]);
      });
      isCommitted = true;
    } finally {
      for (const parking of parkings) parking.settled(isCommitted);
    }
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
  const { id, instanceId: runId, idempotencyKey, channel } = task;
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
    return {
      id,
      runId,
      idempotencyKey,
      position,
      channel,
      after,
      start,
      terms: task.policy.contract,
      maxAttempts: task.retries,
    };
  }
  return null;
}

/** As `RELEASE_STEPS` decides for a step that waits already. */
function startAfter(outcome: StepOutcome | null, wanted: StepDependency['status']): NewStep['start'] {
  if (outcome === null) return 'waiting';
  if (outcome === 'SKIPPED') return 'skipped';
  if (outcome === 'SUCCEEDED') return wanted === 'SUCCEEDED' ? 'now' : 'skipped';
  return wanted === 'FAILED' ? 'now' : 'waiting';
}
