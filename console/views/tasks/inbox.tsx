/** This page lists the open user tasks, and those that the user has completed. */
import * as lists from '../../../base/operate/list-filters.ts';
import { path, type Query } from '../../api/client.ts';
import { engineNowMs } from '../../api/engine-time.ts';
import type { UserTask } from '../../api/responses.ts';
import { useCan, useName } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Field, Filters } from '../../components/fields.tsx';
import { Card, Page, Tabs } from '../../components/layout.tsx';
import { filterInAddress, MoreFilters } from '../../components/list-filters.tsx';
import { SearchableTable, SearchFields } from '../../components/searched-table.tsx';
import { Table, type Column } from '../../components/table.tsx';
import { ownerOf, Status, Time, TwoLines } from '../../components/values.tsx';
import { query } from '../../shell/location.ts';

const ORDERS = [
  ['', 'Oldest'],
  ['due', 'Due first'],
  ['priority', 'Priority'],
] as const;

const COLUMNS: readonly Column<UserTask>[] = [
  [
    'Task',
    (row) => (
      <TwoLines below={ownerOf(row)}>
        <a class="strong" href={path`/console/tasks/${row.id}`}>
          {row.name ?? row.elementId}
        </a>
      </TwoLines>
    ),
  ],
  [
    'Assignee',
    (row) => <TwoLines below={candidatesOf(row)}>{row.assignee ?? <Status value="unassigned" />}</TwoLines>,
  ],
  ['Due', ({ dueAt }) => <Due at={dueAt} />],
  ['Created', ({ createdAt }) => <Time at={createdAt} />],
  ['Priority', ({ priority }) => priority, 'number'],
];

/** A completed task has no page of its own. */
const COMPLETED_COLUMNS: readonly Column<UserTask>[] = [
  [
    'Task',
    (row) => (
      <TwoLines below={ownerOf(row)}>
        <span class="strong">{row.name ?? row.elementId}</span>
      </TwoLines>
    ),
  ],
  ['Completed by', ({ completedBy }) => completedBy ?? '–'],
  ['Completed', ({ completedAt = null }) => <Time at={completedAt} />],
];

/** The page has controls of its own for these filters. */
const OWN_CONTROLS = [
  'title',
  'value',
  'variable',
  'instanceId',
  'assignee',
  'assigned',
  'mine',
  'completed',
];

export function Inbox() {
  const name = useName();
  const canSeeAll = useCan('read') && name !== null;
  const filters: Readonly<Record<string, readonly [label: string, filter: Query]>> = {
    '': name === null ? ['All', {}] : ['Inbox', { mine: true }],
    assigned: name === null ? ['Assigned', { assigned: true }] : ['Assigned to me', { assignee: name }],
    unassigned: ['Unassigned', { assigned: false }],
    ...(canSeeAll ? { all: ['All', {}] } : {}),
    completed:
      name === null ? ['Completed', { completed: true }] : ['Completed by me', { completedBy: name }],
  };
  const { show = '', order, instanceId, title } = query();
  return (
    <Page
      title="My tasks"
      actions={
        <>
          {instanceId === undefined ? (
            <Tabs
              name="show"
              label="Tasks"
              tabs={Object.entries(filters).map(([value, [label]]) => [value, label])}
            />
          ) : (
            <a class="button" href="/console/tasks">
              Show those of all instances
            </a>
          )}
          {show !== 'completed' && <Tabs name="order" label="Order" tabs={ORDERS} />}
        </>
      }
    >
      <Card>
        <Filters>
          <Field key={`title ${title ?? ''}`} label="Title" name="title" initial={title} />
          <SearchFields />
          <MoreFilters list={lists.userTasks} except={OWN_CONTROLS} />
        </Filters>
        <TaskTable
          filter={{
            ...filterInAddress(lists.userTasks),
            ...(instanceId === undefined ? filters[show]?.[1] : { instanceId }),
            order: show === 'completed' ? undefined : order,
          }}
        />
      </Card>
    </Page>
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

function TaskTable({ filter }: { filter: Query }) {
  const isCompleted = Boolean(filter['completed'] ?? filter['completedBy']);
  return (
    <SearchableTable<UserTask>
      noun="task"
      url="/sutra/user-tasks"
      field="userTasks"
      filter={filter}
      empty={isCompleted || filter['title'] ? 'No task matches.' : 'No task is waiting.'}
      columns={isCompleted ? COMPLETED_COLUMNS : COLUMNS}
    />
  );
}

/** Shows the user tasks that are due first on the overview, or nothing while none is open. */
export function TasksDueFirst() {
  const tasks =
    useApi<{ userTasks: readonly UserTask[] }>('/sutra/user-tasks?order=due&limit=3').data?.userTasks ?? [];
  if (tasks.length === 0) return null;
  return (
    <Card title="User tasks that are due first" actions={<a href="/console/tasks">All user tasks</a>}>
      <Table rows={tasks} columns={COLUMNS} empty="" />
    </Card>
  );
}
