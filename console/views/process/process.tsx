/** This page shows where the instances of one version of a process are, on the diagram and in a list. */
import { path, withQuery } from '../../api/client.ts';
import { useDiagram } from '../../api/models.ts';
import type { Deployment, ElementStatistics, ProcessDiagram } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { useApi, type Resource } from '../../api/use-api.ts';
import { Legend } from '../../components/charts.tsx';
import { Select } from '../../components/fields.tsx';
import { Card, Page, Tabs } from '../../components/layout.tsx';
import { Loaded, Problem } from '../../components/loaded.tsx';
import { ownerOf, Status } from '../../components/values.tsx';
import { Diagram, usePreloadedViewer } from '../../diagram/diagram.tsx';
import { linkWith, navigate, query } from '../../shell/location.ts';
import { DrainAction } from '../deployments.tsx';
import { ProcessTimings, useTimings } from '../timings.tsx';
import { useVersions, versionOption } from '../versions.ts';
import { badgesOf, CountNotices } from './counts.tsx';
import { InstancesAt, UncountedEnd } from './instances-at.tsx';

const VIEWS = [
  ['', 'Where instances are'],
  ['timings', 'What is slow'],
] as const;

export function ProcessPage({ id: deploymentId, part: processId }: { id: string; part: string }) {
  const diagram = useDiagram(deploymentId, processId);
  const deployment = useApi<Deployment>(path`/sutra/deployments/${deploymentId}`).data;
  const canStart = useCan('messages:send') && deployment?.state === 'active';
  const { view } = query();
  const process = { deploymentId, processId };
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
              <a class="button primary" href={withQuery('/console/start', process)}>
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
              <UncountedEnd diagram={data} statistics={statistics.data} />
              <InstancesAt {...process} diagram={data} statistics={statistics.data} />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function LiveDiagram({
  diagram,
  statistics,
}: {
  diagram: ProcessDiagram;
  statistics: Resource<ElementStatistics>;
}) {
  const { elementId: selected = '' } = query();
  const select = (elementId: string | null): void => navigate(linkWith({ elementId, list: null }), true);
  const badges = badgesOf(statistics.data);
  const counts = new Map(
    badges.filter(({ kind }) => kind !== 'failed').map(({ elementId, text }) => [elementId, ` (${text})`]),
  );
  const options = diagram.elements.map(
    ({ id, name }) => [id, (name || id) + (counts.get(id) ?? '')] as const,
  );
  const marks = badges.flatMap(({ elementId, kind }) =>
    kind === 'ended' ? [] : [[elementId, kind] as const],
  );
  return (
    <>
      {statistics.error && <Problem error={statistics.error} note="The counts may be out of date." />}
      {statistics.data && <CountNotices statistics={statistics.data} />}
      <Card
        title="Diagram"
        actions={
          <>
            <Legend
              items={[
                { label: 'Instances', tone: 'info' },
                { label: 'Incidents', tone: 'bad' },
                { label: 'Ended', tone: 'neutral' },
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
          marks={[...marks, [selected, 'selected']]}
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
