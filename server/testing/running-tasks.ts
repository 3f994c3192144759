/** Tells running handlers that their tasks are gone. A real worker learns that when it extends a lock, which a test never needs to. */
import type { EngineError } from '../../base/engine-error.ts';
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { explainTasks } from '../../engine/tasks/known-tasks.ts';
import type { Parts } from '../assemble.ts';
import { WORKER_ID } from '../simulator/virtual-clock.ts';

/** Takes the function that aborts a handler, which gets the refusal that a call under its lock would get. */
export type OnGone = (abort: (refusal: EngineError) => void) => void;

export class RunningTasks {
  readonly #aborts = new Map<LockedTask, Parameters<OnGone>[0]>();

  during(task: LockedTask, run: (onGone: OnGone) => Promise<void>): Promise<void> {
    return run((abort) => this.#aborts.set(task, abort)).finally(() => this.#aborts.delete(task));
  }

  async abortGone({ services }: Parts): Promise<void> {
    const tasks = [...this.#aborts.keys()];
    if (tasks.length === 0) return;
    const claimants = tasks.map(({ id: taskId, tokenHash }) => ({ taskId, workerId: WORKER_ID, tokenHash }));
    const explained = await explainTasks(services.database, claimants);
    for (const [index, task] of tasks.entries()) {
      const refusal = explained[index]?.refusal ?? null;
      if (refusal !== null) this.#aborts.get(task)?.(refusal);
    }
  }
}
