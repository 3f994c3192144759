/** Follows who holds a user task, and lets a person claim it, give it back, or assign it. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError, get, path, post, withQuery } from '../../api/client.ts';
import type { UserTask, UserTaskDetail, UserTaskPage } from '../../api/responses.ts';
import { useCan, useName } from '../../api/session.ts';
import { useLoad } from '../../api/use-api.ts';
import { Action, CommandForm, Dialog } from '../../components/action.tsx';
import { Field } from '../../components/fields.tsx';
import { PersonField } from './person-field.tsx';
import { TASKS } from './task-list.tsx';

/** Without authentication the engine knows no users, so the console asks for a name and remembers it. */
export const NAME = 'sutra.name';

export interface TaskHold {
  assignee: string | null;
  /** The name under which the person works, or null if the console must ask for it. */
  person: string | null;
  /** The name that a completion sends. It is set only without authentication, and only if the person has given it. */
  user: string | null;
  /** The reason why the person cannot fill in the form, or null if they can. */
  lock: string | null;
  isGone: boolean;
  /** Claims the task unless the person has it. Callers share one request. @throws ApiError */
  claim: (name?: string) => Promise<void>;
}

export function useHold(task: UserTaskDetail): TaskHold {
  const [name, canWork] = [useName(), useCan('user-tasks:work')];
  const [claims, setClaims] = useState({ count: 0, assignee: task.assignee });
  // The task's row is small, unlike its variables. A claim changes the key, so that an answer from before it is dropped.
  const rows = useLoad(`${task.id} ${claims.count}`, () =>
    get<UserTaskPage>(withQuery(TASKS, { ids: task.id })),
  ).data?.userTasks;
  const [row = claims.count === 0 ? task : claims] = rows ?? [];
  const { assignee } = row;
  const claiming = useRef<Promise<void> | null>(null);
  useEffect(() => void (claiming.current = null), [assignee]);
  // Without authentication, a person who opens an assigned task is taken to be its assignee.
  const [firstAssignee] = useState(task.assignee);
  const person =
    name ?? (assignee !== null && assignee === firstAssignee ? assignee : localStorage.getItem(NAME));
  const send = async (user: string | null): Promise<void> => {
    try {
      const claimed = await post<UserTask>(
        path`/sutra/user-tasks/${task.id}/claim`,
        name === null ? { user } : {},
      );
      if (name === null && user !== null) localStorage.setItem(NAME, user);
      setClaims(({ count }) => ({ count: count + 1, assignee: claimed.assignee }));
    } catch (error) {
      claiming.current = null;
      if (error instanceof ApiError && error.status === 409)
        setClaims(({ count }) => ({ count: count + 1, assignee }));
      throw error;
    }
  };
  const lockOf = (): string | null => {
    if (rows?.length === 0) return 'This task is no longer open to you. Somebody else may have done it.';
    if (!canWork) return 'You may see this task, but not do it.';
    if (assignee !== null && assignee !== person) return `It is assigned to ${assignee}.`;
    if (name !== null && task.excludedUsers?.includes(name) === true)
      return 'You are excluded from this task, so somebody else must do it.';
    return null;
  };
  return {
    assignee,
    person,
    user: name === null && person === localStorage.getItem(NAME) ? person : null,
    lock: lockOf(),
    isGone: rows?.length === 0,
    claim: (given) => (assignee === null ? (claiming.current ??= send(given ?? person)) : Promise.resolve()),
  };
}

export function Assignment({ task, hold }: { task: UserTask; hold: TaskHold }) {
  const name = useName();
  const [canWork, canAssign] = [useCan('user-tasks:work'), useCan('instances:write')];
  const [isAsking, setAsking] = useState(false);
  const send = (verb: string, body: object) =>
    post<UserTask>(path`/sutra/user-tasks/${task.id}/${verb}`, body);
  const isOpen = hold.lock === null && hold.assignee === null;
  return (
    <>
      {canAssign && (
        <Action
          label="Assign"
          title="Assign this task"
          run={({ assignee }) =>
            send('assign', { assignee }).then(({ warnings = [] }) => ['Assigned.', ...warnings].join(' '))
          }
        >
          <PersonField tenant={task.tenant} label="Assignee" name="assignee" />
        </Action>
      )}
      {canWork && hold.assignee !== null && (canAssign || hold.assignee === name) && (
        <CommandForm
          submit="Unclaim"
          look="plain"
          run={() => send('unclaim', {}).then(() => 'The task is unassigned.')}
        />
      )}
      {isOpen && name !== null && (
        <CommandForm submit="Claim" look="plain" run={() => hold.claim().then(() => 'The task is yours.')} />
      )}
      {isOpen && name === null && (
        <button type="button" onClick={() => setAsking(true)}>
          Claim
        </button>
      )}
      {isAsking && <AskName hold={hold} onClose={() => setAsking(false)} />}
    </>
  );
}

export function AskName({ hold, onClose }: { hold: TaskHold; onClose: () => void }) {
  return (
    <Dialog title="Claim this task" onClose={onClose}>
      <CommandForm
        submit="Claim"
        run={({ user }) => hold.claim(user).then(() => 'The task is yours.')}
        onClose={onClose}
      >
        <Field label="Your name" name="user" isRequired initial={hold.person ?? ''} />
      </CommandForm>
    </Dialog>
  );
}
