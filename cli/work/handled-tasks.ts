/** This handler serves every channel. It passes a task from the SDK to the program, and returns the program's outcome. */
import { ResultAfterStop } from '../../worker/attempt/outcome.ts';
import { formatDuration } from '../../worker/duration.ts';
import {
  BpmnError,
  DrainError,
  NonRetryableError,
  RetryableError,
  TaskResult,
  type Task,
  type HandlerContext,
} from '../../worker/index.ts';
import type { Outcome } from './outcome.ts';
import type { RunTask } from './run-task.ts';
import type { TaskInput } from './task-input.ts';

export class HandledTasks {
  readonly #runTask: RunTask;
  readonly #running = new Set<Promise<unknown>>();
  #unfinishedCount = 0;

  constructor(runTask: RunTask) {
    this.#runTask = runTask;
  }

  get runningCount(): number {
    return this.#running.size;
  }

  /** Counts the tasks that were stopped because the drain time was over. */
  get unfinishedCount(): number {
    return this.#unfinishedCount;
  }

  readonly handler = (task: Task, context: HandlerContext): Promise<TaskResult | undefined> => {
    const handled = this.#handle(task, context);
    const ended: Promise<unknown> = handled.then(
      () => this.#running.delete(ended),
      () => this.#running.delete(ended),
    );
    this.#running.add(ended);
    return handled;
  };

  /** Resolves when all programs have ended, including those whose tasks the SDK has abandoned. */
  async allEnded(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  async #handle(task: Task, context: HandlerContext): Promise<TaskResult | undefined> {
    const { signal } = context;
    const progress = (value: unknown): Promise<unknown> => context.progress(value);
    const outcome = await this.#runTask(inputOf(task), { signal, progress });
    if (signal.aborted) {
      if (signal.reason instanceof DrainError) this.#unfinishedCount += 1;
      const hasResult = outcome.kind === 'completed' && outcome.result !== null;
      if (hasResult && task.undoable === true)
        throw new ResultAfterStop('the program gave a result after it was stopped', { cause: signal.reason });
      throw signal.reason;
    }
    return resultOrThrow(outcome);
  }
}

function inputOf({ body, ...task }: Task): TaskInput {
  return { ...task, body: bytesOf(body) };
}

/** Returns a task's body as bytes. `parseWithBodyBytes` has usually converted it already. */
function bytesOf(body: unknown): Uint8Array {
  return body instanceof Uint8Array
    ? body
    : Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
}

/** Returns the result for the SDK, or throws the error that the SDK reports as a failure or a BPMN error. */
function resultOrThrow(outcome: Outcome): TaskResult | undefined {
  switch (outcome.kind) {
    case 'completed': {
      const { result } = outcome;
      return result === null ? undefined : new TaskResult(result.bytes, result.contentType);
    }
    case 'bpmn-error':
      throw new BpmnError(outcome.code, outcome.variables, outcome.message ?? undefined);
    case 'failed': {
      const { message, details, isRetryable, retryAfterMs, usesAttempt = true } = outcome;
      const known = outcome.outcome === undefined ? {} : { outcome: outcome.outcome };
      if (!isRetryable) throw new NonRetryableError(message, { details, ...known });
      const retryAfter = retryAfterMs === null ? {} : { retryAfter: formatDuration(retryAfterMs) };
      throw new RetryableError(message, { details, usesAttempt, ...known, ...retryAfter });
    }
  }
}
