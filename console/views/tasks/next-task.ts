/** Moves from one task of the inbox to the next, by the list's filter and order. */
import { get, path, withQuery, type Query } from '../../api/client.ts';
import type { UserTask, UserTaskPage } from '../../api/responses.ts';
import { useApi } from '../../api/use-api.ts';
import { navigate, query } from '../../shell/location.ts';
import { isOfCompleted, TASKS } from './task-list.tsx';

/** If this many pages have no task for the person, they return to the list. */
const MAX_PAGES = 5;

interface Found {
  id: string;
  cursor: string | undefined;
}

async function findFrom(
  filter: Query,
  first: string | undefined,
  accepts: (task: UserTask) => boolean,
): Promise<Found | null> {
  for (let [cursor, count] = [first, 0]; count < MAX_PAGES; count++) {
    const page = await get<UserTaskPage>(withQuery(TASKS, { ...filter, partial: true, cursor }));
    const task = page.userTasks.find(accepts);
    if (task !== undefined) return { id: task.id, cursor };
    if (page.nextCursor === null) break;
    cursor = page.nextCursor;
  }
  return null;
}

/**
 * Returns a function that opens the next task that no colleague holds. After the last one it begins at the top, and without
 * any it opens the list. It is given the person's name, and whether the browser's history should forget this task.
 */
export function useNextTask(
  id: string,
  filter: Query,
): (person: string | null, isDone: boolean) => Promise<void> {
  const { cursor } = query();
  // A completed task has left the list, so its place is noted while it is open.
  const rows = useApi<UserTaskPage>(withQuery(TASKS, { ...filter, partial: true, cursor }), 'never').data
    ?.userTasks;
  const ids = (rows ?? []).map((task) => task.id);
  const passed = ids.slice(0, ids.indexOf(id) + 1);
  return async (person, isDone) => {
    const { pathname } = location;
    const isFree = (task: UserTask): boolean => task.id !== id && (task.assignee ?? person) === person;
    const find = async (): Promise<Found | null> =>
      (await findFrom(filter, cursor, (task) => isFree(task) && !passed.includes(task.id))) ??
      findFrom(filter, undefined, isFree);
    // The list shows the cause if it cannot be read.
    const next = isOfCompleted(filter) ? null : await find().catch(() => null);
    if (location.pathname !== pathname || !pathname.endsWith(id)) return;
    const address = next === null ? '/console/tasks' : path`/console/tasks/${next.id}`;
    navigate(withQuery(address, { ...query(), cursor: next?.cursor }), isDone);
  };
}
