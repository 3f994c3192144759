/**
 * Moves a page of one person's user tasks to another person, or back to their candidates.
 *
 * R1 Each task gets an ordinary assignment, so its excluded users, its listeners and its history apply.
 * R2 The core checks under the instance's lock that the task is still that person's. So a request can be repeated.
 * R3 The answer names each task of the page, as moved or with the reason why it is not.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { isExcluded } from '../../../definitions/model/user-task.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { UserTasks } from '../user-tasks/user-tasks.ts';

/** The tasks are moved one after the other, and this many are a guess at a second. */
export const MAX_REASSIGNED = 100;

interface Reassignment {
  readonly tenant: string;
  readonly from: string;
  readonly to: string | null;
  readonly cursor: string | null;
}

/** `modules` are those of the tasks that have moved. */
export async function reassignTasks(
  tasks: UserTasks,
  request: Reassignment,
): Promise<{ movedIds: string[]; notMoved: object[]; nextCursor: string | null; modules: string[] }> {
  const { tenant, from, cursor } = request;
  const page = await tasks.list(
    { tenant, assignee: from },
    { order: 'created', limit: MAX_REASSIGNED, cursor },
  );
  const movedIds = [];
  const notMoved = [];
  const modules = new Set<string>();
  for (const task of page.rows) {
    const { id, instanceId, deploymentId, name } = task;
    try {
      await move(tasks, task, request);
      movedIds.push(id);
      modules.add(task.module);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      const { businessKey } = await tasks.summary(task);
      notMoved.push({
        id,
        instanceId,
        deploymentId,
        name,
        businessKey,
        code: error.code,
        message: error.message,
      });
    }
  }
  return { movedIds, notMoved, nextCursor: page.nextCursor, modules: [...modules] };
}

async function move(tasks: UserTasks, task: UserTaskRow, { from, to }: Reassignment): Promise<void> {
  if (to === null && !(await hasOtherCandidates(tasks, task, from)))
    throw new EngineError(
      'SUTRA.USER_TASK.NO_CANDIDATES',
      'the task has no other candidates, so it must go to a person',
    );
  await tasks.reassign(task.id, from, to);
  if ((await tasks.count({ ids: [task.id], assignee: from }, 1)) > 0)
    throw new EngineError(
      'SUTRA.USER_TASK.LISTENER_RUNNING',
      'the task moves only once its listener has agreed',
    );
}

async function hasOtherCandidates(tasks: UserTasks, task: UserTaskRow, from: string): Promise<boolean> {
  if (task.candidateGroups.length > 0) return true;
  const { excludedUsers } = await tasks.read(task);
  return task.candidateUsers.some((name) => name !== from && !isExcluded({ excludedUsers }, name));
}
