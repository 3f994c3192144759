/**
 * The workers of a scenario: they answer tasks from the book.
 *
 * W1 Only channels with an answer left are fetched from; other tasks stay open.
 * W2 A task that was fetched and finds no answer, or is to be left open, stays locked beyond the scenario's end, or
 *    until the `timeout` of its contract.
 */
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { checkField, countViolation, durationViolation } from '../../channels/pull/task-limits.ts';
import type { TaskService } from '../../channels/pull/task-service.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { REGISTERED } from '../../definitions/package/scenarios/check-names.ts';
import type { Answer, AnswerOutcome, AnswerResult } from '../../definitions/package/scenarios/scenario.ts';
import type { LockProof, TaskCompletion } from '../../engine/ports/task-completion.ts';
import { jsonResult } from '../api/json-result.ts';
import { FUNCTION_FAILED, hasRetry } from '../call-retry.ts';
import type { AnswerBook, AskedFor } from './answer-book.ts';
import { answerRefused, type Mismatch } from './mismatch.ts';
import { WORKER_ID, type SimulatedWorkers } from './virtual-clock.ts';

export interface ScriptedWorkersOptions {
  readonly tasks: () => TaskService;
  readonly book: AnswerBook;
  readonly model: PackageModel;
  readonly report: (mismatch: Mismatch) => void;
}

type Failure = Extract<AnswerOutcome, { readonly kind: 'failure' }>;

export class ScriptedWorkers implements SimulatedWorkers {
  readonly #options: ScriptedWorkersOptions;

  constructor(options: ScriptedWorkersOptions) {
    this.#options = options;
  }

  channels(): readonly string[] {
    return this.#options.book.channels();
  }

  async work(task: LockedTask): Promise<boolean> {
    return (await this.#answer(task))?.outcome.kind !== 'lost-lock';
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
    const tasks = this.#options.tasks();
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
