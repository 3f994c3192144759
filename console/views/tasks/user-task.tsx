/** On this page a person claims a user task, fills in its form, and completes it. */
import { get, path, post } from '../../api/client.ts';
import { draftOf } from '../../api/drafts.ts';
import type { UserTask, UserTaskDetail } from '../../api/responses.ts';
import { useCan, useName } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Action, CommandForm } from '../../components/action.tsx';
import { Field, jsonOf, TextArea, type FormValues } from '../../components/fields.tsx';
import { Card, Facts, Page } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { InstanceLink, Json, ownerOf, Status, Time } from '../../components/values.tsx';
import { navigate } from '../../shell/location.ts';
import { candidatesOf, Due } from './inbox.tsx';
import { TaskForm } from './task-form.tsx';

/** Without authentication the engine knows no users, so the console asks for a name and remembers it. */
const NAME = 'sutra.name';

export function UserTaskPage({ id }: { id: string }) {
  const canRead = useCan('read');
  return (
    <Loaded of={useApi<UserTaskDetail>(path`/sutra/user-tasks/${id}`, 'after-commands')}>
      {(task) => (
        <Page
          title={task.name ?? task.elementId}
          parent={['My tasks', '/console/tasks']}
          summary={task.description}
          actions={<Assignment task={task} />}
        >
          <Card>
            <Facts
              facts={{
                Assignee: task.assignee ?? <Status value="unassigned" />,
                'Offered to': candidatesOf(task),
                Due: task.dueAt && <Due at={task.dueAt} />,
                Priority: task.priority,
                Created: <Time at={task.createdAt} />,
                Module: ownerOf(task),
                Instance: canRead && <InstanceLink id={task.instanceId} />,
              }}
            />
          </Card>
          <div class="columns">
            <Card title="Form">
              <div class="boxed">
                <Completion task={task} onDone={() => navigate('/console/tasks')} />
              </div>
            </Card>
            <Card title="Variables">
              <div class="boxed">
                <Json value={task.variables} />
              </div>
            </Card>
          </div>
        </Page>
      )}
    </Loaded>
  );
}

export function Assignment({ task }: { task: UserTask }) {
  const name = useName();
  const [canWork, canAssign] = [useCan('user-tasks:work'), useCan('instances:write')];
  const send = (verb: string, body: object) => post(path`/sutra/user-tasks/${task.id}/${verb}`, body);
  const claim = async ({ user }: FormValues): Promise<string> => {
    await send('claim', { user });
    if (user !== undefined) localStorage.setItem(NAME, user);
    return 'The task is yours.';
  };
  const isOpen = canWork && task.assignee === null;
  return (
    <>
      {canAssign && (
        <Action
          label="Assign"
          title="Assign this task"
          run={({ assignee }) => send('assign', { assignee }).then(() => 'Assigned.')}
        >
          <Field label="Assignee" name="assignee" isRequired />
        </Action>
      )}
      {canWork && task.assignee !== null && (canAssign || task.assignee === name) && (
        <CommandForm
          submit="Unclaim"
          look="plain"
          run={() => send('unclaim', {}).then(() => 'The task is unassigned.')}
        />
      )}
      {isOpen && name !== null && <CommandForm submit="Claim" run={claim} />}
      {isOpen && name === null && (
        <Action label="Claim" title="Claim this task" look="primary" run={claim}>
          <Field label="Your name" name="user" isRequired initial={localStorage.getItem(NAME) ?? ''} />
        </Action>
      )}
    </>
  );
}

export function Completion({ task, onDone }: { task: UserTaskDetail; onDone: () => void }) {
  const name = useName();
  const isMine =
    useCan('user-tasks:work') && task.assignee !== null && (name === null || task.assignee === name);
  const lock = isMine
    ? null
    : task.assignee === null
      ? 'Claim the task to complete it.'
      : `It is assigned to ${task.assignee}.`;
  const draft = draftOf(name, task.id);
  const complete = async (submission: object): Promise<string> => {
    const user = name === null ? localStorage.getItem(NAME) : null;
    await post(
      path`/sutra/user-tasks/${task.id}/complete`,
      user === task.assignee ? { ...submission, user } : submission,
    );
    draft.write(null);
    onDone();
    return 'The task is completed.';
  };
  if (task.form !== null)
    return (
      <TaskForm
        key={task.id}
        source={{
          schema: task.form.schema,
          variables: task.variables,
          hiddenVariables: task.hiddenVariables,
          draft,
        }}
        lock={lock}
        readVariables={async () => (await get<UserTaskDetail>(path`/sutra/user-tasks/${task.id}`)).variables}
        complete={complete}
      />
    );
  return (
    <CommandForm
      submit="Complete"
      isDisabled={!isMine}
      run={({ variables }) => complete({ variables: jsonOf('Variables', variables) })}
    >
      <div onInput={({ target }) => draft.write((target as HTMLTextAreaElement).value)}>
        <TextArea
          label="Variables to set"
          name="variables"
          initial={draft.read() ?? '{}'}
          hint={lock ?? 'This task has no form. Give a JSON object.'}
        />
      </div>
    </CommandForm>
  );
}
