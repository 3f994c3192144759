/** These pages show each channel's tasks, the workers that hold them, and the reason why they wait. */
import * as lists from '../../base/operate/list-filters.ts';
import { path } from '../api/client.ts';
import { engineNowMs } from '../api/engine-time.ts';
import type { Queue, QueueList, Service, Task, Throughput, Backlog } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Meter, Sparkline } from '../components/charts.tsx';
import { formatCount, formatDuration, sum } from '../components/format.ts';
import { Card, CutNotice, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table, FilteredTable } from '../components/table.tsx';
import { Count, ownerOf, Status, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';
import { GateStatus, useServices } from './services.tsx';
import { OwnerLink, TaskActions, TaskState } from './task.tsx';

/** A queue whose oldest ready task is older than this is flagged, because an idle worker takes a task within milliseconds. */
const UNATTENDED_MS = 10_000;

export function Queues() {
  const queues = useApi<QueueList>('/sutra/queues');
  const throughput = useApi<Throughput>('/sutra/throughput?minutes=30');
  return (
    <Page title="Queues" summary="Channels that have tasks, or that completed some in the last 30 minutes.">
      <CutNotice isCut={queues.data?.isCut} />
      <Card>
        <Loaded of={queues}>
          {(data) => <QueueTable queues={data.queues} throughput={throughput.data} />}
        </Loaded>
      </Card>
    </Page>
  );
}

function ageOf({ oldestReadyAt }: Queue): number {
  return oldestReadyAt === null ? 0 : engineNowMs() - Date.parse(oldestReadyAt);
}

function Health({
  queue,
  services,
  backlog,
}: {
  queue: Queue;
  services: readonly Service[] | undefined;
  backlog: Backlog | undefined;
}) {
  const service = services?.find(
    (each) => ownerOf(each) === ownerOf(queue) && each.channels.includes(queue.channel),
  );
  if (service !== undefined && service.status !== 'open')
    return (
      <a href="/console/services">
        <GateStatus {...service} />
      </a>
    );
  const { unserved } = backlog?.queues.find((each) => keyOf(each) === keyOf(queue)) ?? {};
  if (unserved) return <Status tone="warn" value="no worker" />;
  if (ageOf(queue) > UNATTENDED_MS) return <Status tone="warn" value="workers busy" />;
  if (queue.ready + queue.locked > 0) return <Status tone="good" value="working" />;
  if (queue.delayed > 0) return <Status tone="warn" value="retrying" />;
  return <Status value="idle" />;
}

const keyOf = ({ tenant, module, channel }: Pick<Queue, 'tenant' | 'module' | 'channel'>) =>
  JSON.stringify([channel, tenant, module]);

const NO_TASKS = { ready: 0, locked: 0, delayed: 0, held: 0, failed: 0, oldestReadyAt: null };

function Completed({ values }: { values: readonly number[] }) {
  return (
    <span class="gauge">
      <Sparkline values={values} />
      {formatCount(sum(values))}
    </span>
  );
}

export function QueueTable({
  queues,
  throughput,
}: {
  queues: readonly Queue[];
  throughput: Throughput | undefined;
}) {
  const services = useServices().data?.services;
  const backlog = useApi<Backlog>('/sutra/backlog').data;
  const completed = new Map(throughput?.channels.map((row) => [keyOf(row), row.completed]));
  const idle = throughput?.channels.map((row): Queue => ({ ...row, ...NO_TASKS })) ?? [];
  const rows = [...new Map([...idle, ...queues].map((row) => [keyOf(row), row])).values()];
  const [longest, oldest] = [Math.max(...rows.map(({ ready }) => ready)), Math.max(...rows.map(ageOf))];
  return (
    <Table
      rows={rows.toSorted((one, other) => keyOf(one).localeCompare(keyOf(other)))}
      keyOf={keyOf}
      empty="No task is waiting."
      columns={[
        [
          'Channel',
          (row) => (
            <TwoLines below={ownerOf(row)}>
              <a class="strong" href={path`/console/queues/${row.channel}`}>
                {row.channel}
              </a>
            </TwoLines>
          ),
        ],
        ['State', (row) => <Health queue={row} services={services} backlog={backlog} />],
        ['Completed', (row) => <Completed values={completed.get(keyOf(row)) ?? []} />],
        [
          'Backlog',
          ({ ready }) => (
            <span class="gauge">
              <Meter of={longest} parts={[['info', ready]]} />
              <Count value={ready} />
            </span>
          ),
        ],
        [
          'Oldest',
          (row) => (
            <span class="gauge">
              <Meter of={Math.max(oldest, UNATTENDED_MS)} parts={[['warn', ageOf(row)]]} />
              {row.oldestReadyAt === null ? '–' : formatDuration(ageOf(row))}
            </span>
          ),
        ],
        ['Locked', ({ locked }) => <Count value={locked} />, 'number'],
        ['Delayed', ({ delayed, held }) => <Count value={delayed + held} />, 'number'],
        ['Out of attempts', ({ failed }) => <Count value={failed} isBad />, 'number'],
      ]}
    />
  );
}

const SHOWN = [
  ['', 'All'],
  ['locked', 'Locked'],
  ['failed', 'Out of attempts'],
] as const;

export function QueuePage({ id: channel }: { id: string }) {
  const { show } = query();
  return (
    <Page
      title={channel}
      parent={['Queues', '/console/queues']}
      actions={<Tabs name="show" label="Tasks" tabs={SHOWN} />}
    >
      <Card>
        <FilteredTable<Task>
          url="/sutra/external-tasks"
          list={lists.tasks}
          field="tasks"
          filter={{ channel, locked: show === 'locked' || null, state: show === 'failed' ? show : null }}
          empty="No task here."
          columns={[
            [
              'Instance',
              (row) => (
                <TwoLines below={ownerOf(row)}>
                  <OwnerLink {...row} />
                </TwoLines>
              ),
            ],
            ['State', (row) => <TaskState task={row} />],
            ['Created', ({ createdAt }) => <Time at={createdAt} />],
            ['Attempts', ({ attempts }) => attempts, 'number'],
            ['Retries left', ({ retries }) => retries, 'number'],
            ['Actions', (row) => <TaskActions task={row} />, 'actions'],
          ]}
        />
      </Card>
    </Page>
  );
}
