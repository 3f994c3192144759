/** These components show a worker's task on the pages of queues and instances. */
import { path, post } from '../api/client.ts';
import { callEditor, hasEditor } from '../api/editor.ts';
import type { Attempt, Payload, Task } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action, DetailsButton } from '../components/action.tsx';
import { Field, jsonOf, TextArea, type FormValues } from '../components/fields.tsx';
import { formatRelative, shortId } from '../components/format.ts';
import { Facts, Notice } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Body, InstanceLink, Json, Status, Time, TwoLines } from '../components/values.tsx';
import { Attempts, useAttempts } from './attempts.tsx';
import { Replay } from './replay.tsx';

export function phaseOf(task: Task): readonly [phase: string, note: string | null] {
  if (task.state !== 'open') return [task.state === 'failed' ? 'terminal' : task.state, task.lastError];
  if (task.lockOwner !== null)
    return ['locked', `by ${task.lockOwner}, expires ${formatRelative(task.visibleAt)}`];
  if (task.isHeld) return ['held', 'until its instance is repaired'];
  return task.isDelayed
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

/** A job's task has this element id, and has its run's id as `instanceId`. */
const STEP = '(step)';

/** A link to the instance or the run that a task or an incident belongs to. */
export function OwnerLink(props: {
  instanceId: string;
  elementId: string | null;
  businessKey?: string | null;
}) {
  const { instanceId, elementId, businessKey = null } = props;
  if (elementId !== STEP) return <InstanceLink id={instanceId} label={businessKey} />;
  return (
    <a href={path`/console/runs/${instanceId}`}>
      Run <code>{shortId(instanceId)}</code>
    </a>
  );
}

export function TaskActions({ task }: { task: Task }) {
  const canRepair = useCan('operate') && task.state === 'failed';
  const resolve = async ({ result, reason }: FormValues): Promise<string> => {
    await post(path`/admin/external-tasks/${task.id}/resolve`, {
      result: jsonOf('The result', result),
      reason,
    });
    return 'The result is recorded.';
  };
  return (
    <div class="row end">
      <DetailsButton title={`Task on ${task.channel}`}>
        <TaskDetails {...task} />
      </DetailsButton>
      {hasEditor && phaseOf(task)[0] === 'ready' && <AnswerByHand task={task} />}
      {canRepair && (
        <>
          <Action
            label="Record result"
            title={`Record the result of the task on ${task.channel}`}
            look="quiet"
            run={resolve}
          >
            <p>
              Use this if the work was done after all. The task ends with your result, and no worker runs it
              again.
            </p>
            <TextArea
              label="Result"
              name="result"
              initial="{}"
              hint="JSON, as the worker would have returned it."
            />
            <Field label="Reason" name="reason" isRequired />
          </Action>
          <Replay {...task} />
        </>
      )}
    </div>
  );
}

/** Under `sutra dev`, a person can stand in for a worker that has not been written yet. */
function AnswerByHand({ task }: { task: Task }) {
  const answer = async ({ result, errorCode = '' }: FormValues): Promise<string> => {
    const code = errorCode.trim();
    const outcome = code === '' ? { result: jsonOf('The result', result) } : { errorCode: code };
    await callEditor('answer-task', { taskId: task.id, ...outcome });
    return 'The task is answered.';
  };
  return (
    <Action label="Answer" title={`Answer the task on ${task.channel} by hand`} look="primary" run={answer}>
      <TaskInput id={task.id} />
      <TextArea label="Result" name="result" initial="{}" hint="JSON, as a worker would return it." />
      <Field label="Error code" name="errorCode" hint="Optional. The task then throws this BPMN error." />
    </Action>
  );
}

function TaskInput({ id }: { id: string }) {
  return (
    <Loaded of={useApi<Payload>(path`/sutra/external-tasks/${id}`, 'never')}>
      {(task) => <Body of={task} />}
    </Loaded>
  );
}

function TaskDetails({ id, instanceId, elementId }: Task) {
  const ofInstance = useAttempts(elementId === STEP ? null : instanceId).filter(
    ({ taskId }) => taskId === id,
  );
  const job = useApi<{ executions: readonly Attempt[] }>(
    elementId === STEP ? path`/sutra/runs/${instanceId}/steps/${id}` : null,
  );
  return (
    <Loaded
      of={useApi<Task & Payload & { lastErrorDetails: string | null; progress: unknown }>(
        path`/sutra/external-tasks/${id}`,
        'never',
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
          <Attempts attempts={job.data?.executions ?? ofInstance} />
          <Body of={task} />
        </>
      )}
    </Loaded>
  );
}
