/**
 * The workers of a scenario end tasks with the scenario's answers.
 *
 * They fetch only from channels that have an answer left, or that an `answer` step names. A fetched task without a fitting answer
 * stays locked until such a step, the `timeout` of its contract, or beyond the scenario's end. On a channel that no such step
 * names, that task stands for work that nobody has begun, so compensation does not wait for it.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { checkField, countViolation, durationViolation } from '../../channels/pull/task-limits.ts';
import type { TaskService } from '../../channels/pull/task-service.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { REGISTERED } from '../../definitions/package/scenarios/check-names.ts';
import type {
  Answer,
  AnswerOutcome,
  AnswerResult,
  AnswerStep,
} from '../../definitions/package/scenarios/scenario.ts';
import type { LockProof, TaskCompletion } from '../../engine/ports/task-completion.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { wholeBody } from '../../engine/store/tasks/bodies.ts';
import { readTasks } from '../../engine/store/tasks/settle.ts';
import { jsonResult } from '../api/json-result.ts';
import { FUNCTION_FAILED, hasRetry } from '../call-retry.ts';
import type { AnswerBook, ScriptedRequest } from './answer-book.ts';
import { answerRefused, type Mismatch, mismatch } from './mismatch.ts';
import { WORKER_ID, type SimulatedWorkers } from './virtual-clock.ts';

export interface ScriptedWorkersOptions {
  readonly tasks: () => TaskService;
  readonly book: AnswerBook;
  readonly database: Database;
  readonly heldChannels: ReadonlySet<string>;
  readonly loseLock: (task: LockedTask) => Promise<void>;
  readonly model: PackageModel;
  readonly report: (mismatch: Mismatch) => void;
}

type Failure = Extract<AnswerOutcome, { readonly kind: 'failure' }>;

const LATE_CODES: ReadonlySet<string> = new Set([
  'SUTRA.EXTERNAL_TASK.WITHDRAWN',
  'SUTRA.EXTERNAL_TASK.LOCK_LOST',
  'SUTRA.EXTERNAL_TASK.LOCK_HELD',
]);

function lockOf({ id, lockToken }: LockedTask): LockProof & { readonly lockToken: string } {
  return { taskId: id, workerId: WORKER_ID, lockToken };
}

export class ScriptedWorkers implements SimulatedWorkers {
  readonly #options: ScriptedWorkersOptions;
  readonly #held = new Set<LockedTask>();

  constructor(options: ScriptedWorkersOptions) {
    this.#options = options;
  }

  channels(): readonly string[] {
    const { book, heldChannels } = this.#options;
    return [...new Set([...book.channels(), ...heldChannels])];
  }

  async work(task: LockedTask): Promise<boolean> {
    const kind = (await this.#answer(task))?.outcome.kind ?? 'left-open';
    if (kind === 'left-open') this.#held.add(task);
    return kind !== 'lost-lock';
  }

  /** Gives back the unanswered tasks whose calls were interrupted, so that compensation does not wait for them. */
  async whenIdle(): Promise<boolean> {
    const { database, heldChannels, tasks } = this.#options;
    const open = [...this.#held].filter(
      ({ policy, channel }) => policy.isUndoable === true && !heldChannels.has(channel),
    );
    if (open.length === 0) return false;
    const rows = await readTasks(
      database,
      open.map(({ id }) => id),
    );
    const interrupted = open.filter(({ id, generation }) =>
      rows.some(
        (row) =>
          row.id === id &&
          row.generation === generation &&
          row.policy.isInterrupted === true &&
          row.isLockCurrent,
      ),
    );
    for (const task of interrupted) await tasks().unlock(lockOf(task), { isUnstarted: true });
    return interrupted.length > 0;
  }

  /** Returns false after it has reported that the step cannot be taken. */
  async answerHeld(step: AnswerStep): Promise<boolean> {
    const { book, report } = this.#options;
    for (const task of this.#held) {
      if (task.channel !== step.channel) continue;
      const request = { attempt: task.generation, ...task, body: wholeBody(task.body) };
      try {
        if (step.when !== null && book.evaluate(step.when, request) !== true) continue;
        this.#held.delete(task);
        await this.#reportAnswer(task, step, request);
        return true;
      } catch (error) {
        // A report that comes after its task has gone is one of the races that such a step is for.
        if (error instanceof EngineError && LATE_CODES.has(error.code)) return true;
        const refused = answerRefused(error, request, step.place);
        if (refused === null) throw error;
        report(refused);
        return false;
      }
    }
    const fitting = step.when === null ? '' : ' for which `when` is true';
    report(
      mismatch(
        'SUTRA.SCENARIO.NOT_WAITING',
        `no worker holds a task on ${step.channel}${fitting}`,
        step.place,
      ),
    );
    return false;
  }

  async #answer(task: LockedTask): Promise<Answer | null> {
    const request = { attempt: task.generation, ...task, body: wholeBody(task.body) };
    let answer: Answer | null = null;
    try {
      answer = this.#options.book.take(request);
      if (answer !== null) await this.#reportAnswer(task, answer, request);
    } catch (error) {
      const refused = answerRefused(
        error,
        request,
        answer?.place ?? this.#options.book.placeOf(task.channel),
      );
      if (refused === null) throw error;
      this.#options.report(refused);
    }
    return answer;
  }

  async #reportAnswer(task: LockedTask, { outcome }: Answer, request: ScriptedRequest): Promise<unknown> {
    const tasks = this.#options.tasks();
    const lock = lockOf(task);
    switch (outcome.kind) {
      case 'left-open':
        return null;
      case 'lost-lock':
        return this.#options.loseLock(task);
      case 'failure':
        return this.#fail(task, lock, outcome);
      case 'bpmn-error': {
        const { code, message, variables } = outcome;
        const written = variables === null ? null : jsonResult(variables).body;
        return tasks.raiseError({ ...lock, completionId: null, code, message, variables: written });
      }
      case 'result':
        return tasks.complete({
          ...lock,
          completionId: null,
          result: this.#resultOf(outcome.result, request),
        });
    }
  }

  /** A function that fails where the call has `q:retry` fails an attempt of the call, as in `registered-worker.ts`. */
  #fail(
    task: LockedTask,
    lock: LockProof & { readonly lockToken: string },
    failure: Failure,
  ): Promise<unknown> {
    const { model } = this.#options;
    const tasks = this.#options.tasks();
    const { message, retries, retryAfterMs, code, outcome = null } = failure;
    if (task.channel.startsWith(REGISTERED) && hasRetry(model, task)) {
      return tasks.failCall(lock, { code: code ?? FUNCTION_FAILED, message });
    }
    if (retries !== null) checkField('retries', countViolation(retries, tasks.limits.retries));
    if (retryAfterMs !== null)
      checkField('retry-after', durationViolation(retryAfterMs, tasks.limits.retryTimeout));
    return tasks.fail({ ...lock, message, details: null, outcome, retries, retryTimeoutMs: retryAfterMs });
  }

  #resultOf(result: AnswerResult, request: ScriptedRequest): TaskCompletion['result'] {
    switch (result.kind) {
      case 'value':
        return jsonResult(result.value);
      case 'expression':
        return jsonResult(this.#options.book.evaluate(result.expression, request));
      case 'text':
        return { contentType: 'text/plain', body: Buffer.from(result.text) };
      case 'nothing':
        return jsonResult({});
    }
  }
}
