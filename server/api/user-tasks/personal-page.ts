/** SQL compares only names. This file also takes out of a list the tasks that are not for the person behind the name. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { exclusionOf, type PersonNames } from '../../../definitions/model/user-task.ts';
import { isInScope } from '../../../engine/ports/scope.ts';
import { MAX_SCANNED_ROWS, type Page } from '../../../engine/store/queries/list.ts';
import {
  cursorAfterTask,
  type ListedUserTask,
  type UserTaskPageRequest,
  type UserTaskRow,
} from '../../../engine/store/queries/user-tasks.ts';
import type { Caller } from '../http/access.ts';
import type { Services } from '../services.ts';

/** A page that has lost tasks is filled up in batches of this size, which is a guess. */
const BATCH_ROWS = 200;

export async function readPersonalPage(
  people: Services['identity']['people'],
  caller: Caller,
  page: UserTaskPageRequest,
  read: (batch: UserTaskPageRequest) => Promise<Page<ListedUserTask>>,
): Promise<Page<UserTaskRow>> {
  if (caller.principal === null) return read(page);
  const { name } = caller.principal;
  const names = new Map<string, Promise<PersonNames>>();
  const namesakeTimes = new Map<string, Promise<number>>();
  const isShown = async (task: UserTaskRow, excludedUsers: readonly string[] | null): Promise<boolean> => {
    const { tenant, assignee, completedBy, createdAt } = task;
    if (assignee === null && excludedUsers !== null) {
      const person = await getOrAdd(names, tenant, () => people.namesOf(caller, tenant, name));
      return exclusionOf(excludedUsers, person) === null;
    }
    if (completedBy !== name || isInScope(caller.scope('read'), task)) return true;
    const seenAtMs = await getOrAdd(namesakeTimes, tenant, () =>
      people.namesakeSeenAtMs(caller, tenant, name),
    );
    return seenAtMs < createdAt.getTime();
  };
  const rows: UserTaskRow[] = [];
  for (let batch = page, readCount = 0; ; readCount += BATCH_ROWS) {
    const found = await read(batch);
    for (const { excludedUsers = null, ...task } of found.rows) {
      if (!(await isShown(task, excludedUsers))) continue;
      const last = rows.at(page.limit - 1);
      if (last !== undefined) return { rows, nextCursor: cursorAfterTask(page, last) };
      rows.push(task);
    }
    const isLast =
      found.nextCursor === null || found.rows.length < batch.limit || readCount >= MAX_SCANNED_ROWS;
    if (isLast || rows.length === page.limit) return { ...found, rows };
    batch = { ...page, cursor: found.nextCursor, offset: 0, limit: BATCH_ROWS };
  }
}
