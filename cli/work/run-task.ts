/** Both `--exec` and `--http` of `sutra work` implement this interface for running a task. */
import type { Outcome } from './outcome.ts';
import type { TaskInput } from './task-input.ts';

export interface RunContext {
  /** The signal is aborted when the lock is lost, the task is cancelled, its deadline passes, or the worker stops. */
  readonly signal: AbortSignal;
  /** Shows a note to operators. Rejects when the engine does not take it. */
  readonly progress: (value: unknown) => Promise<unknown>;
}

/** Runs a task, and resolves when its program has ended completely, also after an abort. */
export type RunTask = (task: TaskInput, context: RunContext) => Promise<Outcome>;
