/** This page lists the open user tasks, and those that the user has completed. An opened task stands beside the list. */
import * as lists from '../../../base/operate/list-filters.ts';
import { withQuery, type Query } from '../../api/client.ts';
import { useCan, useName } from '../../api/session.ts';
import { Field, Filters } from '../../components/fields.tsx';
import { Card, Page, Tabs } from '../../components/layout.tsx';
import { filterInAddress, MoreFilters } from '../../components/list-filters.tsx';
import { SearchFields } from '../../components/searched-table.tsx';
import { query } from '../../shell/location.ts';
import { TaskCount, TaskTable } from './task-list.tsx';
import { OpenTask } from './user-task.tsx';

const ORDERS = [
  ['', 'Oldest'],
  ['due', 'Due first'],
  ['priority', 'Priority'],
] as const;

/** The page has controls of its own for these filters. */
const OWN_CONTROLS = ['title', 'value', 'variable', 'instanceId', 'assignee', 'mine', 'ids'];

/** The other tabs set these filters themselves. */
const OF_TABS = ['assigned', 'completed'];

function useTabs(): Readonly<Record<string, readonly [label: string, filter: Query]>> {
  const name = useName();
  const canSeeAll = useCan('read') && name !== null;
  return {
    '': name === null ? ['All', {}] : ['Inbox', { mine: true }],
    assigned: name === null ? ['Assigned', { assigned: true }] : ['Assigned to me', { assignee: name }],
    unassigned: ['Unassigned', { assigned: false }],
    ...(canSeeAll ? { all: ['All', {}] } : {}),
    completed:
      name === null ? ['Completed', { completed: true }] : ['Completed by me', { completedBy: name }],
  };
}

/** @param id the opened task */
export function Inbox({ id = '' }: { id?: string }) {
  const tabs = useTabs();
  const { show = '', order, instanceId } = query();
  const showsAll = Object.keys(tabs[show]?.[1] ?? {}).length === 0;
  const filter = {
    ...filterInAddress(lists.userTasks),
    ...(instanceId === undefined ? tabs[show]?.[1] : { instanceId }),
    order: show === 'completed' ? undefined : order,
  };
  const choices = (
    <>
      {instanceId === undefined ? (
        <Tabs
          name="show"
          label="Tasks"
          clears={{ assignee: null, assigned: null, completed: null }}
          tabs={Object.entries(tabs).map(([value, [label]]) => [value, label])}
        />
      ) : (
        <a class="button" href="/console/tasks">
          Show those of all instances
        </a>
      )}
      {show !== 'completed' && <Tabs name="order" label="Order" tabs={ORDERS} />}
    </>
  );
  if (id === '')
    return (
      <Page
        title={show === 'all' ? 'All tasks' : 'My tasks'}
        badge={<TaskCount filter={filter} />}
        actions={choices}
      >
        <Card>
          <TaskFilters showsAll={showsAll} />
          <TaskTable filter={filter} openId="" />
        </Card>
      </Page>
    );
  const isFiltered = Object.keys(filterInAddress(lists.userTasks)).length > 0;
  // The task comes first, so that the Tab key reaches it without passing every row.
  return (
    <div class="inbox">
      <OpenTask key={id} id={id} filter={filter} />
      <aside class="card" aria-label="My tasks">
        <div class="card-head">
          <TaskCount filter={filter} />
          <a href={withQuery('/console/tasks', query())}>{isFiltered ? 'Change the filter' : 'Filter'}</a>
          {choices}
        </div>
        <TaskTable filter={filter} openId={id} />
      </aside>
    </div>
  );
}

function TaskFilters({ showsAll }: { showsAll: boolean }) {
  const { title, assignee } = query();
  const canRead = useCan('read');
  return (
    <Filters>
      <Field key={`title ${title ?? ''}`} label="Title" name="title" initial={title} />
      {(showsAll || assignee !== undefined) && (
        <Field key={`assignee ${assignee ?? ''}`} label="Assignee" name="assignee" initial={assignee} />
      )}
      {canRead ? (
        <SearchFields />
      ) : (
        <Field
          key={`value ${query()['value'] ?? ''}`}
          label="Number, name or other value"
          name="value"
          initial={query()['value']}
        />
      )}
      {canRead && (
        <MoreFilters
          list={lists.userTasks}
          except={showsAll ? OWN_CONTROLS : [...OWN_CONTROLS, ...OF_TABS]}
        />
      )}
    </Filters>
  );
}
