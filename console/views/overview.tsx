/** The overview page shows the problems that need a person now, and how the work flows. */
import { withQuery } from '../api/client.ts';
import { engineNowMs } from '../api/engine-time.ts';
import type {
  IncidentSummary,
  ProcessList,
  QueueList,
  Service,
  Throughput,
  UserTaskPage,
} from '../api/responses.ts';
import { useApi, type Resource } from '../api/use-api.ts';
import { TimeChart } from '../components/charts.tsx';
import { formatCount, formatDuration, plural, sum } from '../components/format.ts';
import { Card, CutNotice, Notice, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { query } from '../shell/location.ts';
import { Connections } from './connections.tsx';
import { CauseTable } from './incidents.tsx';
import { FailingChannels, SkippedTimes, useFailingWork } from './overview/failing-work.tsx';
import { QueueTable } from './queues.tsx';
import { ServiceTable, useServices } from './services.tsx';
import { TasksDueFirst } from './tasks/task-list.tsx';
import { tasksAddress } from './team/tables.tsx';

const PERIODS = [
  ['5', '5 min'],
  ['', '30 min'],
  ['360', '6 h'],
  ['1440', '24 h'],
] as const;
const SHOWN_CAUSES = 5;
const OVERDUE = { overdue: true, order: 'due' };
/** A rate or a limit on concurrency only slows a service down. */
const STOPPED: ReadonlySet<Service['status']> = new Set(['paused', 'circuit-open', 'half-open']);

export function Overview() {
  const incidents = useApi<IncidentSummary>('/sutra/incidents/summary');
  const processes = useApi<ProcessList>('/sutra/processes');
  const queues = useApi<QueueList>('/sutra/queues');
  const throughput = useApi<Throughput>(
    withQuery('/sutra/throughput', { minutes: query()['minutes'] ?? 30 }),
  );
  const { failing, skipping } = useFailingWork();
  const stopped = useServices().data?.services.filter(({ status }) => STOPPED.has(status)) ?? [];
  const { count: overdueCount = 0, isCountCut = false } =
    useApi<UserTaskPage>(withQuery('/sutra/user-tasks', { ...OVERDUE, limit: 1, withCount: true })).data ??
    {};
  // Without incidents, their card says that nothing needs attention.
  const hidesIncidents =
    incidents.data?.incidentCount === 0 &&
    (failing?.channels.length ?? 0) + skipping.length + stopped.length + overdueCount > 0;
  return (
    <Page title="Overview" actions={<Tabs name="minutes" label="Period" tabs={PERIODS} />}>
      <CutNotice isCut={[processes, queues].some(({ data }) => data?.isCut)} />
      <Figures incidents={incidents.data} processes={processes.data} queues={queues.data} />
      {overdueCount > 0 && (
        <Notice tone="warn">
          <p>
            {isCountCut && 'More than '}
            <a href={tasksAddress(OVERDUE)}>{plural(overdueCount, 'overdue user task')}</a>. The page{' '}
            <a href="/console/team">Team</a> shows who has what.
          </p>
        </Notice>
      )}
      {!hidesIncidents && (
        <Card title="Needs attention" actions={<a href="/console/incidents">All incidents</a>}>
          <Loaded of={incidents}>
            {({ groups }) => <CauseTable groups={groups.slice(0, SHOWN_CAUSES)} processes={processes.data} />}
          </Loaded>
        </Card>
      )}
      <FailingChannels data={failing} />
      <SkippedTimes rows={skipping} />
      {stopped.length > 0 && (
        <Card title="Stopped services" actions={<a href="/console/services">All services</a>}>
          <ServiceTable services={stopped} />
        </Card>
      )}
      <Connections />
      <Charts throughput={throughput} />
      <Card title="Channels" actions={<a href="/console/queues">All queues</a>}>
        <Loaded of={queues}>
          {(data) => <QueueTable queues={data.queues} throughput={throughput.data} />}
        </Loaded>
      </Card>
      <TasksDueFirst />
    </Page>
  );
}

function Figures(props: {
  incidents: IncidentSummary | undefined;
  processes: ProcessList | undefined;
  queues: QueueList | undefined;
}) {
  const { incidents, processes, queues } = props;
  const ages = queues?.queues.flatMap(({ oldestReadyAt }) =>
    oldestReadyAt === null ? [] : [engineNowMs() - Date.parse(oldestReadyAt)],
  );
  const total = <Row,>(rows: readonly Row[] | undefined, of: (row: Row) => number) =>
    rows && formatCount(sum(rows.map(of)));
  const figures = [
    ['Open incidents', 'incidents', incidents && formatCount(incidents.incidentCount)],
    ['Running instances', 'instances?status=running', total(processes?.processes, ({ running }) => running)],
    ['Tasks waiting for a worker', 'queues', total(queues?.queues, ({ ready }) => ready)],
    [
      'Longest wait for a worker',
      'queues',
      ages && (ages.length === 0 ? 'None' : formatDuration(Math.max(...ages))),
    ],
  ] as const;
  return (
    <div class="figures">
      {figures.map(([label, view, value]) => (
        <a class="card" href={`/console/${view}`}>
          <span class="muted">{label}</span>
          <strong class={view === 'incidents' && incidents?.incidentCount ? 'bad-text' : undefined}>
            {value ?? '…'}
          </strong>
        </a>
      ))}
    </div>
  );
}

function Charts({ throughput }: { throughput: Resource<Throughput> }) {
  return (
    <Loaded of={throughput}>
      {(data) => (
        <>
          <CutNotice isCut={data.isCut} />
          <div class="columns">
            <Card title="Instances">
              <TimeChart
                {...data}
                series={[
                  { label: 'started', tone: 'info', values: data.started },
                  { label: 'ended', tone: 'good', values: data.ended },
                ]}
              />
            </Card>
            <Card title="Tasks">
              <TimeChart
                {...data}
                series={[
                  {
                    label: 'completed',
                    tone: 'good',
                    values: data.started.map((_, slot) =>
                      sum(data.channels.map(({ completed }) => completed[slot] ?? 0)),
                    ),
                  },
                ]}
              />
            </Card>
          </div>
        </>
      )}
    </Loaded>
  );
}
