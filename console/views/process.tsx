/** This page shows where the instances of one version of a process are, on the diagram and in a list. */
import { path, withQuery } from '../api/client.ts';
import { namesOf, useDiagram } from '../api/models.ts';
import type { Deployment, ElementStatistics, ProcessDiagram } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi, type Resource } from '../api/use-api.ts';
import { Legend } from '../components/charts.tsx';
import { Select } from '../components/fields.tsx';
import { formatCount, plural } from '../components/format.ts';
import { Card, CutNotice, Notice, Page, Tabs } from '../components/layout.tsx';
import { Loaded, Problem } from '../components/loaded.tsx';
import { useTicks } from '../components/ticks.tsx';
import { ownerOf, Status } from '../components/values.tsx';
import { Diagram, usePreloadedViewer } from '../diagram/diagram.tsx';
import { linkWith, navigate, query } from '../shell/location.ts';
import { DrainAction } from './deployments.tsx';
import { InstanceTable, stateFilter, STATUSES } from './instances.tsx';
import { ChangeAll } from './start-operation.tsx';
import { ProcessTimings, useTimings } from './timings.tsx';
import { useVersions, versionOption } from './versions.ts';

const VIEWS = [
  ['', 'Where instances are'],
  ['timings', 'What is slow'],
] as const;

export function ProcessPage({ id: deploymentId, part: processId }: { id: string; part: string }) {
  const diagram = useDiagram(deploymentId, processId);
  const deployment = useApi<Deployment>(path`/sutra/deployments/${deploymentId}`).data;
  const canStart = useCan('messages:send') && deployment?.state === 'active';
  const { view } = query();
  // The statistics, the timings and the viewer load without waiting for the diagram.
  const statistics = useApi<ElementStatistics>(
    view === 'timings' ? null : path`/sutra/deployments/${deploymentId}/processes/${processId}/statistics`,
  );
  const timings = useTimings(deploymentId, processId, deployment);
  usePreloadedViewer();
  return (
    <Page
      title={diagram.data?.name ?? processId}
      parent={['Processes', '/console/processes']}
      badge={deployment && <Status value={deployment.state} />}
      summary={
        deployment && (
          <a href={path`/console/deployments/${deploymentId}`}>
            {ownerOf(deployment)} {deployment.version}
          </a>
        )
      }
      actions={
        deployment && (
          <>
            <Versions deployment={deployment} processId={processId} />
            <DrainAction deployment={deployment} />
            {canStart && (
              <a class="button primary" href={withQuery('/console/start', { deploymentId, processId })}>
                Start
              </a>
            )}
          </>
        )
      }
    >
      <div class="row">
        <Tabs name="view" label="View" tabs={VIEWS} />
      </div>
      <Loaded of={diagram}>
        {(data) =>
          view === 'timings' ? (
            <ProcessTimings timings={timings} diagram={data} />
          ) : (
            <>
              <LiveDiagram diagram={data} statistics={statistics} />
              <InstancesAt deploymentId={deploymentId} processId={processId} diagram={data} />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function InstancesAt(props: { deploymentId: string; processId: string; diagram: ProcessDiagram }) {
  const { deploymentId, processId, diagram } = props;
  const { elementId, status } = query();
  const filter = { deploymentId, processId, elementId, ...stateFilter(status) };
  const ticks = useTicks(filter);
  return (
    <Card
      title={elementId === undefined ? 'Instances' : `Instances at ${namesOf(diagram)(elementId)}`}
      actions={
        <>
          <Tabs name="status" label="State" tabs={STATUSES} />
          <ChangeAll filter={ticks.filter} deploymentId={deploymentId} />
        </>
      }
    >
      <InstanceTable filter={filter} ticks={ticks} />
    </Card>
  );
}

function badgesOf({ elementId, instances, incidents }: ElementStatistics['elements'][number]) {
  const badge = (kind: 'active' | 'failed', count: number) => ({
    elementId,
    kind,
    count,
    text: formatCount(count),
  });
  return [badge('active', instances), badge('failed', incidents)].filter(({ count }) => count > 0);
}

function LiveDiagram({
  diagram,
  statistics,
}: {
  diagram: ProcessDiagram;
  statistics: Resource<ElementStatistics>;
}) {
  const { elements = [], uncounted = 0, isCut } = statistics.data ?? {};
  const { elementId: selected = '' } = query();
  const select = (elementId: string | null): void => navigate(linkWith({ elementId }), true);
  const counts = new Map(
    elements.map(({ elementId, instances }) => [elementId, ` (${formatCount(instances)})`]),
  );
  const options = diagram.elements.map(
    ({ id, name }) => [id, (name || id) + (counts.get(id) ?? '')] as const,
  );
  const badges = elements.flatMap(badgesOf);
  return (
    <>
      {statistics.error && <Problem error={statistics.error} note="The counts may be out of date." />}
      <CutNotice isCut={isCut} />
      {uncounted > 0 && (
        <Notice>
          The counts leave out {plural(uncounted, 'instance')} from an earlier release, until the engine has
          read them.
        </Notice>
      )}
      <Card
        title="Diagram"
        actions={
          <>
            <Legend
              items={[
                { label: 'Instances', tone: 'info' },
                { label: 'Incidents', tone: 'bad' },
              ]}
            />
            <Select
              label="Element"
              value={selected}
              options={[['', 'All elements'], ...options]}
              onChange={select}
            />
          </>
        }
      >
        <Diagram
          diagram={diagram}
          badges={badges}
          marks={[...badges.map(({ elementId, kind }) => [elementId, kind] as const), [selected, 'selected']]}
          onSelect={select}
        />
      </Card>
    </>
  );
}

function Versions({ deployment, processId }: { deployment: Deployment; processId: string }) {
  const versions = useVersions(deployment) ?? [];
  if (versions.length < 2) return null;
  return (
    <Select
      label="Version"
      value={deployment.id}
      options={versions.map(versionOption)}
      onChange={(id) => navigate(path`/console/processes/${id}/${processId}`)}
    />
  );
}
