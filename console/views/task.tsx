/** A worker's task, as the queue and the instance show it. */
import { path, post } from '../api/client.ts';
import type { Payload, Task } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action, DialogButton } from '../components/action.tsx';
import { formatRelative } from '../components/format.ts';
import { Facts, Notice } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Body, Json, Status, Time, TwoLines } from '../components/values.tsx';

function phaseOf(task: Task): readonly [phase: string, note: string | null] {
  if (task.state !== 'open') return [task.state, task.lastError];
  if (task.lockOwner !== null)
    return ['locked', `by ${task.lockOwner}, expires ${formatRelative(task.visibleAt)}`];
  if (task.isHeld) return ['held', 'until its instance is repaired'];
  const isDelayed = Date.parse(task.visibleAt) > Date.now();
  return isDelayed
    ? ['delayed', `next attempt ${formatRelative(task.visibleAt)}`]
    : ['ready', task.lastError];
}

export function TaskState({ task }: { task: Task }) {
  const [phase, note] = phaseOf(task);
  return (
    <TwoLines below={note}>
      <Status value={phase} />
    </TwoLines>
  );
}

export function TaskActions({ task }: { task: Task }) {
  const canRetry = useCan('operate') && task.state === 'failed';
  const retry = () =>
    post(path`/admin/external-tasks/${task.id}/retries`).then(() => 'Workers can fetch the task again.');
  return (
    <div class="row end">
      <DialogButton label="Details" title={`Task on ${task.channel}`} look="quiet">
        {(close) => (
          <div class="stack">
            <TaskDetails id={task.id} />
            <div class="row end">
              <button type="button" onClick={close}>
                Close
              </button>
            </div>
          </div>
        )}
      </DialogButton>
      {canRetry && (
        <Action label="Retry task" title={`Retry the task on ${task.channel}`} run={retry}>
          <p>The task gets new retries, and a worker runs it again with the same body and idempotency key.</p>
        </Action>
      )}
    </div>
  );
}

function TaskDetails({ id }: { id: string }) {
  return (
    <Loaded
      of={useApi<Task & Payload & { lastErrorDetails: string | null; progress: unknown }>(
        path`/sutra/external-tasks/${id}`,
        false,
      )}
    >
      {(task) => (
        <>
          <Facts
            facts={{
              Id: <code>{id}</code>,
              Created: <Time at={task.createdAt} />,
              Attempts: task.attempts,
              'Retries left': task.retries,
              Worker: task.lockOwner,
              Progress: task.progress !== null && <Json value={task.progress} />,
            }}
          />
          {task.lastError !== null && (
            <Notice tone="warn">
              <p>{task.lastError}</p>
              {task.lastErrorDetails !== null && <pre tabIndex={0}>{task.lastErrorDetails}</pre>}
            </Notice>
          )}
          <Body of={task} />
        </>
      )}
    </Loaded>
  );
}
