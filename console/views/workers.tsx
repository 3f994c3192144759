/** Lists the locked tasks with their holders, and the workers that have registered or asked for tasks. */
import * as lists from '../../base/operate/list-filters.ts';
import { path, post } from '../api/client.ts';
import type { Page as ListPage, Task, Worker } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action } from '../components/action.tsx';
import { Meter } from '../components/charts.tsx';
import { plural } from '../components/format.ts';
import { Card, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table, FilteredTable } from '../components/table.tsx';
import { ownerOf, Status, Time, TwoLines } from '../components/values.tsx';
import { OwnerLink, TaskActions } from './task.tsx';

export function Workers() {
  return (
    <Page title="Workers">
      <Locks />
      <Card title="Known workers">
        <FilteredTable<Worker>
          url="/sutra/workers"
          list={lists.workers}
          field="workers"
          empty="No worker has asked for tasks lately."
          columns={[
            [
              'Worker',
              ({ id, name }) => (
                <TwoLines below={name && id}>
                  <strong>{name ?? id}</strong>
                </TwoLines>
              ),
            ],
            [
              'State',
              ({ status, isPresent }) => (
                <Status value={status === 'active' && !isPresent ? 'absent' : status} />
              ),
            ],
            [
              'Channels',
              ({ channels, releaseDigest }) => (
                <TwoLines below={releaseDigest?.slice(0, 19)}>{channels.join(', ')}</TwoLines>
              ),
            ],
            ['Load', (row) => <Load {...row} />],
            ['Last contact', ({ lastContactAt }) => <Time at={lastContactAt} />],
            ['Actions', (row) => <Revoke {...row} />, 'actions'],
          ]}
        />
      </Card>
    </Page>
  );
}

function Load({ activeLocks, slots }: Worker) {
  if (activeLocks === null) return <>{plural(slots, 'slot')}</>;
  return (
    <span class="gauge">
      <Meter of={slots} parts={[['info', activeLocks]]} />
      {activeLocks} of {slots}
    </span>
  );
}

function Revoke({ id, name, kind, status }: Worker) {
  if (!useCan('operate') || kind === 'polling' || status !== 'active') return null;
  return (
    <Action
      label="Revoke"
      title={`Revoke ${name ?? id}`}
      isDanger
      run={() => post(path`/admin/workers/${id}/revoke`).then(() => 'Revoked.')}
    >
      <p>The worker loses its locks at once, and the engine refuses its further calls.</p>
    </Action>
  );
}

function Locks() {
  const locked = useApi<ListPage<'tasks', Task>>('/sutra/external-tasks?locked=true&limit=20');
  return (
    <Card
      title="Locked tasks"
      actions={
        locked.data?.nextCursor && (
          <span class="muted">These are the 20 oldest. Open a queue to see all its tasks.</span>
        )
      }
    >
      <Loaded of={locked}>
        {({ tasks }) => (
          <Table
            rows={tasks}
            empty="No worker holds a task right now."
            columns={[
              ['Worker', ({ lockOwner }) => <strong>{lockOwner}</strong>],
              [
                'Channel',
                (row) => (
                  <TwoLines below={ownerOf(row)}>
                    <a href={path`/console/queues/${row.channel}`}>{row.channel}</a>
                  </TwoLines>
                ),
              ],
              ['For', (row) => <OwnerLink {...row} />],
              ['Lock expires', ({ lockExpiresAt }) => <Time at={lockExpiresAt} />],
              ['Actions', (row) => <TaskActions task={row} />, 'actions'],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
