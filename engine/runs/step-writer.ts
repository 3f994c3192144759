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
import { knownFormat, requireFormat } from '../store/format/format.ts';
import { lockDebounceKeys, replaceStep, type Debounce } from '../store/runs/debounce.ts';
import { lockRuns, updateRuns, type LockedRun } from '../store/runs/runs.ts';
import {
  delaySteps,
  findStepsByKey,
  holdSteps,
  insertSteps,
  readStepOutcomes,
  type DelayedStep,
  type KnownStep,
  type NewStep,
  type StepDependency,
  type StepOutcome,
  type StepStanding,
} from '../store/runs/steps.ts';
import { insertTasks } from '../store/tasks/tasks.ts';
import { runNotFound, stepNotFound } from './refusals.ts';
import { findRepeated, hasOtherInput, storedForms, type StepKey } from './step-key.ts';
import type { StepTask } from './step-task.ts';

/** A run's steps are limited, because cancelling or deleting it is a single transaction. */
export const MAX_STEPS = 10_000;

/** These limits are guesses, like those for a batch of turns. */
const MAX_BATCH_STEPS = 250;
export const MAX_WAITING_BYTES = 64 * 1024 * 1024;
const BYTES_PER_STEP = 4_096;

export interface AddedStep {
  readonly id: string;
  /** Workers get this key with the task. */
  readonly idempotencyKey: string;
  readonly isDuplicate: boolean;
  readonly hasOtherInput: boolean;
}

interface WantedStep {
  readonly task: StepTask;
  readonly key: StepKey;
  readonly after: StepDependency | null;
  readonly debounce: Debounce | null;
}

interface Addition extends WantedStep {
  answer?: AddedStep | EngineError;
}

interface AdmittedStep extends Pick<WantedStep, 'task' | 'debounce'> {
  readonly step: NewStep;
}

/** The rows that a batch has read under its locks, together with the steps that it has added since. */
interface Ledger {
  readonly runs: Map<string, LockedRun>;
  /** The map's key is the run's id followed by the step's stored key. */
  readonly keys: Map<string, KnownStep>;
  readonly before: ReadonlyMap<string, StepStanding>;
}

export interface StepWriterOptions {
  readonly database: Database;
  readonly sink: TransactionalSink;
  /** Announces that a task of the channel becomes fetchable after `delayMs`. */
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
  async add(wanted: WantedStep): Promise<AddedStep> {
    if (this.#waitingBytes > MAX_WAITING_BYTES) {
      const attributes = { retryable: true, retryAfterMs: 1_000 };
      throw new EngineError('SUTRA.INTAKE.CAPACITY', 'too many steps wait to be stored; try again', {
        attributes,
      });
    }
    const { task } = wanted;
    const addition: Addition = { ...wanted };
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
    const delayed: DelayedStep[] = [];
    const noteDelayed = (rows: readonly DelayedStep[]): number => delayed.push(...rows);
    const debounceKeys = additions.flatMap(({ debounce }) => debounce?.key ?? []);
    let isCommitted = false;
    try {
      await database.transaction(async (transaction) => {
        // Release 0.3.0 would let a job wait for one that is replaced, and would not show what replaced it.
        if (debounceKeys.length > 0 && knownFormat(database) < 4)
          await requireFormat(transaction, 4, 'a job with `debounce`');
        const earlierRunIds =
          debounceKeys.length === 0 ? [] : await lockDebounceKeys(transaction, debounceKeys);
        const ledger = await readLedger(transaction, additions, earlierRunIds);
        const added = additions.flatMap((addition) => admit(addition, ledger) ?? []);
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
        if (timed.length > 0) writes.push(delaySteps(transaction, timed).then(noteDelayed));
        for (const { step, debounce } of added) {
          if (debounce === null) continue;
          const { key, maxWaitMs } = debounce;
          writes.push(replaceStep(transaction, step.id, step.runId, key, maxWaitMs).then(noteDelayed));
        }
        if (earlierRunIds.length > 0) writes.push(updateRuns(transaction, earlierRunIds));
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

async function readLedger(
  transaction: Transaction,
  additions: readonly Addition[],
  otherRunIds: readonly string[],
): Promise<Ledger> {
  const keys = additions.flatMap(({ task, key }) =>
    storedForms(key).map((idempotencyKey) => ({ runId: task.instanceId, idempotencyKey })),
  );
  const beforeIds = additions.flatMap(({ after }) => after?.stepId ?? []);
  const [runs, known, before] = await Promise.all([
    lockRuns(transaction, [...new Set(keys.map(({ runId }) => runId)), ...otherRunIds]),
    findStepsByKey(transaction, keys),
    beforeIds.length === 0 ? [] : readStepOutcomes(transaction, beforeIds),
  ]);
  return {
    runs: new Map(runs.map((run) => [run.id, run])),
    keys: new Map(known.map((step) => [step.runId + step.idempotencyKey, step])),
    before: new Map(before.map((step) => [step.id, step])),
  };
}

/** Sets the addition's answer, and returns null if no step is to be written for it. */
function admit(addition: Addition, { runs, keys, before }: Ledger): AdmittedStep | null {
  const { task, key, after, debounce } = addition;
  const { id, instanceId: runId } = task;
  const run = runs.get(runId);
  const found = findRepeated(key, (stored) => keys.get(runId + stored));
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
      hasOtherInput: hasOtherInput(key, found),
    };
  else if (run.isFinished)
    addition.answer = new EngineError('SUTRA.RUN.FINISHED', `run ${runId} is finished`);
  else if (run.stepCount >= MAX_STEPS)
    addition.answer = new EngineError(
      'SUTRA.RUN.FULL',
      `run ${runId} has ${MAX_STEPS} steps, which is the limit`,
    );
  else if (after !== null && previous?.runId !== runId) addition.answer = stepNotFound(runId, after.stepId);
  else if (previous?.isDebounced === true)
    addition.answer = new EngineError(
      'SUTRA.RUN.AFTER_DEBOUNCED',
      `step ${previous.id} has debounce, so no step can wait for it`,
    );
  else {
    const position = run.stepCount + 1;
    runs.set(runId, { ...run, stepCount: position });
    addition.answer = { id, idempotencyKey, isDuplicate: false, hasOtherInput: false };
    const start = after === null ? 'now' : startAfter(previous?.outcome ?? null, after.status);
    const { keyChannel, inputHash } = key;
    const step = {
      ...stepOf(task, { position, after, start }),
      idempotencyKey: storedKey,
      keyChannel,
      inputHash,
    };
    keys.set(runId + storedKey, step);
    return { step, task: { ...task, idempotencyKey }, debounce };
  }
  return null;
}

export function stepOf(task: StepTask, place: Pick<NewStep, 'position' | 'after' | 'start'>): NewStep {
  const { id, instanceId: runId, idempotencyKey, channel, policy, retries: maxAttempts } = task;
  return {
    id,
    runId,
    idempotencyKey,
    channel,
    terms: policy.contract,
    maxAttempts,
    keyChannel: null,
    inputHash: null,
    ...place,
  };
}

/** Decides how a new step starts, by the rule that `RELEASE_STEPS` applies to a step that already waits. */
function startAfter(outcome: StepOutcome | null, wanted: StepDependency['status']): NewStep['start'] {
  if (outcome === null) return 'waiting';
  if (outcome === 'SKIPPED') return 'skipped';
  if (outcome === 'SUCCEEDED') return wanted === 'SUCCEEDED' ? 'now' : 'skipped';
  return wanted === 'FAILED' ? 'now' : 'waiting';
}
