/**
 * The workers of a scenario: they fetch and lock tasks as any worker does, and answer them from the book.
 *
 * W1 Only channels with an answer left are fetched from; other tasks stay open.
 * W2 A task that was fetched and finds no answer, or is to be left open, stays locked beyond the scenario's end, or
 *    until the `timeout` of its contract.
 */
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { ANY_RELEASE } from '../../channels/pull/dispatch/queue.ts';
import type { ServiceGates } from '../../channels/pull/dispatch/service-gates.ts';
import { checkField, countViolation, durationViolation } from '../../channels/pull/task-limits.ts';
import type { TaskService } from '../../channels/pull/task-service.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { REGISTERED } from '../../definitions/scenarios/check-names.ts';
import type { Answer, AnswerOutcome, AnswerResult } from '../../definitions/scenarios/scenario.ts';
import type { LockProof, TaskCompletion } from '../../engine/ports/task-completion.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { nextVisibleAt, type QueuePair } from '../../engine/store/tasks/fetch.ts';
import { dueLostLocks, nextLockExpiry } from '../../engine/store/tasks/lost-locks.ts';
import { jsonResult } from '../api/json-result.ts';
import { FUNCTION_FAILED, hasRetry } from '../call-retry.ts';
import type { AnswerBook, AskedFor } from './answer-book.ts';
import { answerRefused, type Mismatch } from './mismatch.ts';

export interface ScriptedWorkersOptions {
  readonly database: Database;
  readonly tasks: TaskService;
  readonly gates: ServiceGates;
  readonly book: AnswerBook;
  readonly model: PackageModel;
  readonly report: (mismatch: Mismatch) => void;
}

const WORKER_ID = 'scenario';
/** 100 years: a lock never expires in a scenario, so that a task left open is not fetched again. */
const LOCK_MS = 100 * 366 * 86_400_000;

const LOST_LOCK_BATCH = 200;

type Failure = Extract<AnswerOutcome, { readonly kind: 'failure' }>;

export class ScriptedWorkers {
  readonly #options: ScriptedWorkersOptions;

  constructor(options: ScriptedWorkersOptions) {
    this.#options = options;
  }

  /** Answers what can be answered now; whether there was something. */
  async work(): Promise<boolean> {
    let hasWorked = await this.#settleLostLocks();
    for (let locked = await this.#fetch(); locked !== null; locked = await this.#fetch()) {
      hasWorked = true;
      // Such a task may come back at once and without end, and only the caller counts the rounds.
      if ((await this.#answer(locked))?.outcome.kind === 'lost-lock') break;
    }
    return hasWorked;
  }

  async #settleLostLocks(): Promise<boolean> {
    const { database, tasks } = this.#options;
    const ids = await dueLostLocks(database, LOST_LOCK_BATCH);
    for (const id of ids) await tasks.settleLostLock(id);
    return ids.length > 0;
  }

  /** In how many milliseconds there is a task to fetch, or a lock runs out; null: none that is known of. */
  async nextDueInMs(): Promise<number | null> {
    const due = await nextVisibleAt(this.#options.database, this.#pairs());
    // A task that is due and was not fetched waits at a gate.
    const delays = [...due.values()].filter((delayMs) => delayMs > 0);
    if (delays.length < due.size)
      delays.push(...(await this.#options.gates.opensInMs(this.#options.database)));
    const expiry = await nextLockExpiry(this.#options.database);
    if (expiry.nextDueAtMs !== null) delays.push(expiry.nextDueAtMs - expiry.nowMs);
    return delays.length === 0 ? null : Math.min(...delays);
  }

  #pairs(): readonly QueuePair[] {
    const { deploymentId } = this.#options.model;
    return this.#options.book.channels().map((channel) => ({ queue: channel, channel, deploymentId }));
  }

  async #fetch(): Promise<LockedTask | null> {
    const channels = this.#options.book.channels();
    if (channels.length === 0) return null;
    const demand = {
      workerId: WORKER_ID,
      channels,
      access: { scope: null, release: ANY_RELEASE },
      maxTasks: 1,
      lockDurationMs: LOCK_MS,
      waitMs: 0,
    };
    const { tasks } = await this.#options.tasks.fetch(demand, new AbortController().signal);
    return tasks[0] ?? null;
  }

  async #answer(task: LockedTask): Promise<Answer | null> {
    const asked = { attempt: task.generation, ...task };
    let answer: Answer | null = null;
    try {
      answer = this.#options.book.take(asked);
      if (answer !== null) await this.#give(task, answer, asked);
    } catch (error) {
      const refused = answerRefused(error, asked, answer?.place ?? this.#options.book.placeOf(task.channel));
      if (refused === null) throw error;
      this.#options.report(refused);
    }
    return answer;
  }

  async #give(task: LockedTask, { outcome }: Answer, asked: AskedFor): Promise<unknown> {
    const { tasks } = this.#options;
    const lock = { taskId: task.id, workerId: WORKER_ID, lockToken: task.lockToken };
    switch (outcome.kind) {
      case 'left-open':
        return null;
      case 'lost-lock':
        return tasks.extend(lock, 0);
      case 'failure':
        return this.#fail(task, lock, outcome);
      case 'bpmn-error': {
        const { code, message, variables } = outcome;
        const written = variables === null ? null : jsonResult(variables).body;
        return tasks.raiseError({ ...lock, completionId: null, code, message, variables: written });
      }
      case 'result':
        return tasks.complete({ ...lock, completionId: null, result: this.#resultOf(outcome.result, asked) });
    }
  }

  /** A function that fails where the call has `q:retry` fails an attempt of the call, as in `registered-worker.ts`. */
  #fail(
    task: LockedTask,
    lock: LockProof & { readonly lockToken: string },
    failure: Failure,
  ): Promise<unknown> {
    const { tasks, model } = this.#options;
    const { message, retries, retryAfterMs, code, outcome = null } = failure;
    if (task.channel.startsWith(REGISTERED) && hasRetry(model, task)) {
      return tasks.failCall(lock, { code: code ?? FUNCTION_FAILED, message });
    }
    if (retries !== null) checkField('retries', countViolation(retries, tasks.limits.retries));
    if (retryAfterMs !== null)
      checkField('retry-after', durationViolation(retryAfterMs, tasks.limits.retryTimeout));
    return tasks.fail({ ...lock, message, details: null, outcome, retries, retryTimeoutMs: retryAfterMs });
  }

  #resultOf(result: AnswerResult, asked: AskedFor): TaskCompletion['result'] {
    switch (result.kind) {
      case 'value':
        return jsonResult(result.value);
      case 'expression':
        return jsonResult(this.#options.book.evaluate(result.expression, asked));
      case 'text':
        return { contentType: 'text/plain', body: Buffer.from(result.text) };
      case 'nothing':
        return jsonResult({});
    }
  }
}
