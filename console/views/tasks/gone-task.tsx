/** Tells a person why a task that they have opened is no longer there. */
import { ApiError, withQuery } from '../../api/client.ts';
import type { UserTaskPage } from '../../api/responses.ts';
import { useName } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Notice } from '../../components/layout.tsx';
import { TASKS } from './task-list.tsx';

export function isTaskGone(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'SUTRA.USER_TASK.NOT_FOUND';
}

export function GoneTask({ id }: { id: string }) {
  const name = useName();
  const [done] =
    useApi<UserTaskPage>(withQuery(TASKS, { ids: id, completed: true }), 'never').data?.userTasks ?? [];
  const person = done?.completedBy ?? 'Somebody else';
  const text = `${person === name ? 'You have' : `${person} has`} already completed this task.`;
  return <Notice tone="warn">{done === undefined ? 'This task is no longer open to you.' : text}</Notice>;
}
