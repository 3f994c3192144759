/** The rows of user tasks, each with the case that it belongs to, and their count. */
import { useEffect, useRef } from 'preact/hooks';
import { get, path, withQuery, type Query } from '../../api/client.ts';
import { engineNowMs } from '../../api/engine-time.ts';
import type { UserTask, UserTaskPage } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { useApi, useLoad } from '../../api/use-api.ts';
import { formatCount, plural, shortId } from '../../components/format.ts';
import { Card } from '../../components/layout.tsx';
import { isSearch, SearchableTable } from '../../components/searched-table.tsx';
import { Table, type Column } from '../../components/table.tsx';
import { ownerOf, Status, Time, TwoLines } from '../../components/values.tsx';
import { factLine } from './case-facts.tsx';

export const TASKS = '/sutra/user-tasks';

/** Names the case of a task. Without a business key, a person who can look up instances gets the end of the instance's id. */
export function useCaseName({ instanceId }: UserTask, summary: UserTask['summary'] | null): string {
  const canRead = useCan('read');
  return summary?.businessKey ?? (canRead ? shortId(instanceId) : '');
}

/** The address of a task keeps the list's filter, order and page. */
export function taskAddress(id: string): string {
  return path`/console/tasks/${id}` + location.search;
}

/** The rows that appear together ask for their summaries in one request. Open and completed tasks are never in one list. */
let batch: { ids: string[]; page: Promise<UserTaskPage> } | null = null;

async function loadSummary({ id, completedAt }: UserTask): Promise<UserTask['summary']> {
  const ids = batch?.ids ?? [];
  ids.push(id);
  batch ??= {
    ids,
    page: Promise.resolve().then(() => {
      batch = null;
      const completed = completedAt === undefined ? null : true;
      return get(withQuery(TASKS, { ids: ids.join(), limit: ids.length, completed, withSummaries: true }));
    }),
  };
  return (await batch.page).userTasks.find((task) => task.id === id)?.summary;
}

/** A summary costs the engine a read of the instance, so a row asks for it once, and not each time that the list is polled. */
function TaskName({ task, isOpen = false }: { task: UserTask; isOpen?: boolean }) {
  const { data, error } = useLoad(task.id, async () => (await loadSummary(task)) ?? null, 'never');
  const link = useRef<HTMLAnchorElement>(null);
  useEffect(() => {
    const row = link.current?.closest('tr');
    const list = row?.closest('.task-rows');
    // `scrollIntoView` would also scroll the page.
    if (isOpen && row && list) list.scrollTop = row.offsetTop - list.clientHeight / 3;
  }, [isOpen]);
  const isLoading = data === undefined && error === undefined;
  const canRead = useCan('read');
  const [title, key] = [task.name ?? task.elementId, useCaseName(task, data)];
  const name = (
    <>
      {title} {!isLoading && !title.split(' ').includes(key) && <span class="case">{key}</span>}
    </>
  );
  return (
    <TwoLines below={factLine(data?.facts ?? []) || (canRead ? ownerOf(task) : null)}>
      {task.completedAt === undefined ? (
        <a ref={link} class="strong" href={taskAddress(task.id)} aria-current={isOpen ? 'page' : undefined}>
          {name}
        </a>
      ) : (
        <>
          <span class="strong">{name}</span>
          <div>{factLine(data?.answer ?? [], ': ')}</div>
        </>
      )}
    </TwoLines>
  );
}

const TASK_COLUMN: Column<UserTask> = ['Task', (task) => <TaskName task={task} />];

const COLUMNS: readonly Column<UserTask>[] = [
  TASK_COLUMN,
  ['Module', ownerOf],
  [
    'Assignee',
    (row) => <TwoLines below={candidatesOf(row)}>{row.assignee ?? <Status value="unassigned" />}</TwoLines>,
  ],
  ['Due', ({ dueAt }) => <Due at={dueAt} />],
  ['Created', ({ createdAt }) => <Time at={createdAt} />],
  ['Priority', ({ priority }) => priority, 'number'],
];

const COMPLETED_COLUMNS: readonly Column<UserTask>[] = [
  TASK_COLUMN,
  ['Completed by', ({ completedBy }) => completedBy ?? '–'],
  ['Completed', ({ completedAt = null }) => <Time at={completedAt} />],
];

function compactRow(task: UserTask, openId: string) {
  return (
    <>
      <TaskName task={task} isOpen={task.id === openId} />
      <small class="row muted">
        {task.dueAt !== null && (
          <span>
            Due <Due at={task.dueAt} />
          </span>
        )}
        {task.assignee !== null && <span>With {task.assignee}</span>}
      </small>
    </>
  );
}

export function candidatesOf({ candidateUsers, candidateGroups }: UserTask): string | null {
  return [...candidateGroups, ...candidateUsers].join(', ') || null;
}

export function Due({ at }: { at: string | null }) {
  return (
    <span class={at !== null && Date.parse(at) < engineNowMs() ? 'bad-text' : undefined}>
      <Time at={at} />
    </span>
  );
}

export function isOfCompleted(filter: Query): boolean {
  return String(filter['completed']) === 'true' || Boolean(filter['completedBy']);
}

/** @param openId the task whose form stands beside the list, or '' */
export function TaskTable({ filter, openId }: { filter: Query; openId: string }) {
  const isCompleted = isOfCompleted(filter);
  const canRead = useCan('read');
  const needless = [!canRead && 'Module', Boolean(filter['completedBy']) && 'Completed by'];
  const columns = (isCompleted ? COMPLETED_COLUMNS : COLUMNS).filter(
    ([title]) => !needless.some((each) => each === title),
  );
  const isCompact = openId !== '' || (!isCompleted && matchMedia('(max-width: 800px)').matches);
  return (
    <div class={isCompact ? 'task-rows is-compact' : 'task-rows'}>
      <SearchableTable<UserTask>
        noun="task"
        url={TASKS}
        field="userTasks"
        filter={filter}
        empty={isCompleted || filter['title'] ? 'No task matches.' : 'No task is waiting.'}
        columns={isCompact ? [['Task', (task) => compactRow(task, openId)]] : columns}
      />
    </div>
  );
}

/** A search by value reports its own count. */
export function TaskCount({ filter }: { filter: Query }) {
  const url = withQuery(TASKS, { ...filter, limit: 1, partial: true, withCount: true });
  const { count, isCountCut } = useApi<UserTaskPage>(isSearch(filter) ? null : url).data ?? {};
  if (count === undefined) return null;
  return <Status value={isCountCut === true ? `${formatCount(count)}+ tasks` : plural(count, 'task')} />;
}

/** Shows the user tasks that are due first on the overview, or nothing while none is open. */
export function TasksDueFirst() {
  const tasks = useApi<UserTaskPage>(`${TASKS}?order=due&limit=3`).data?.userTasks ?? [];
  if (tasks.length === 0) return null;
  return (
    <Card
      title="User tasks that are due first"
      actions={<a href="/console/tasks?show=all">All user tasks</a>}
    >
      <Table rows={tasks} columns={COLUMNS} empty="" />
    </Card>
  );
}
