/** The last step of every way by which locked tasks reach a worker with their bodies. */
import type { CurrentTasks, TaskCallPort } from '../../../engine/ports/task-completion.ts';
import { MAX_BODY_BYTES, type LockedTask } from './claim-plan.ts';
import type { TaskDispatcher } from './dispatcher.ts';

interface HandOutDeps {
  readonly calls: TaskCallPort;
  readonly dispatcher: Pick<TaskDispatcher, 'release'>;
}

/** Returns the tasks as their worker gets them. If that fails, they are unlocked. */
export function handOut(
  { calls, dispatcher }: HandOutDeps,
  workerId: string,
  locked: readonly LockedTask[],
): readonly LockedTask[] | Promise<readonly LockedTask[]> {
  calls.handedOut(workerId, locked);
  const withInput = (): Promise<CurrentTasks<LockedTask>> | null =>
    calls.withCurrentInput(locked, MAX_BODY_BYTES);
  const marking = calls.markNeededResults(locked);
  const current = marking?.then(() => withInput() ?? { tasks: locked, surplus: [] }) ?? withInput();
  if (current === null) return locked;
  return current.then(
    async ({ tasks, surplus }: CurrentTasks<LockedTask>) => {
      await dispatcher.release(surplus);
      return tasks;
    },
    async (error: unknown) => {
      await dispatcher.release(locked);
      throw error;
    },
  );
}
