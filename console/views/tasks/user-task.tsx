/** Here a person reads the facts of a user task, fills in its form, and goes on to the next task. */
import { path, withQuery, type Query } from '../../api/client.ts';
import type { UserTaskDetail } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Card, Facts, Page } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { InstanceLink, ownerOf, Status, Time } from '../../components/values.tsx';
import { query } from '../../shell/location.ts';
import { Assignment, useHold } from './assignment.tsx';
import { CaseFacts } from './case-facts.tsx';
import { Completion } from './completion.tsx';
import { GoneTask, isTaskGone } from './gone-task.tsx';
import { useNextTask } from './next-task.ts';
import { candidatesOf, Due, useCaseName } from './task-list.tsx';

/** @param filter the filter and the order of the list from which the task was opened */
export function OpenTask({ id, filter }: { id: string; filter: Query }) {
  const loaded = useApi<UserTaskDetail>(path`/sutra/user-tasks/${id}`, 'after-commands');
  const openNext = useNextTask(id, filter);
  const isGone = isTaskGone(loaded.error);
  return (
    <div class="stack">
      {isGone && loaded.data === undefined ? (
        <GoneTask id={id} />
      ) : (
        <Loaded of={isGone ? { ...loaded, error: undefined } : loaded}>
          {(task) => <TaskPage task={task} openNext={openNext} />}
        </Loaded>
      )}
      {loaded.data === undefined && loaded.error && <a href={listAddress()}>Back to my tasks</a>}
    </div>
  );
}

function listAddress(): string {
  return withQuery('/console/tasks', query());
}

function TaskPage({ task, openNext }: { task: UserTaskDetail; openNext: ReturnType<typeof useNextTask> }) {
  const canRead = useCan('read');
  const hold = useHold(task);
  const key = useCaseName(task, task.summary);
  // The heading has this value already.
  const facts = Object.entries(task.variables).filter(
    ([name, value]) => name !== 'businessKey' || value !== key,
  );
  return (
    <Page
      title={task.name ?? task.elementId}
      parent={['My tasks', listAddress()]}
      badge={<span class="case">{key}</span>}
      summary={task.description}
      actions={
        <>
          <Assignment task={task} hold={hold} />
          <button type="button" onClick={() => void openNext(hold.person, false)}>
            Next task
          </button>
        </>
      }
    >
      {facts.length > 0 && (
        <section class="card boxed" aria-label="Facts">
          <CaseFacts variables={Object.fromEntries(facts)} labels={task.labels} />
        </section>
      )}
      <section
        class="card boxed"
        aria-label={`Form of ${task.summary?.businessKey ?? task.name ?? task.elementId}`}
      >
        <Completion task={task} hold={hold} takesFocus onDone={() => openNext(hold.person, true)} />
      </section>
      <Card>
        <Facts
          facts={{
            Assignee: hold.assignee ?? <Status value="unassigned" />,
            'Offered to': candidatesOf(task),
            Due: task.dueAt && <Due at={task.dueAt} />,
            Priority: task.priority,
            Created: <Time at={task.createdAt} />,
            Module: canRead && ownerOf(task),
            Instance: canRead && <InstanceLink id={task.instanceId} />,
          }}
        />
      </Card>
    </Page>
  );
}

/** Shows a task alone, without its facts or a list. */
export function TaskCard({ task, onDone }: { task: UserTaskDetail; onDone: () => void }) {
  const hold = useHold(task);
  return (
    <Card title={task.name ?? task.elementId} actions={<Assignment task={task} hold={hold} />}>
      <div class="boxed">
        <Completion task={task} hold={hold} onDone={onDone} />
      </div>
    </Card>
  );
}
