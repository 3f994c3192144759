/** These pages show the deployed packages, with their processes, channels and findings. */
import * as lists from '../../base/operate/list-filters.ts';
import { path, request, withQuery } from '../api/client.ts';
import type { Deployment, DeploymentDetail, Finding } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action } from '../components/action.tsx';
import { formatCount } from '../components/format.ts';
import { Card, Facts, Notice, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { RunningWarnings } from '../components/running-warnings.tsx';
import { Table, FilteredTable } from '../components/table.tsx';
import { ownerOf, Status, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';

const STATES = [
  ['', 'All'],
  ['active', 'Active'],
  ['draining', 'Draining'],
  ['retired', 'Retired'],
] as const;

export function Deployments() {
  return (
    <Page title="Deployments" actions={<Tabs name="state" label="State" tabs={STATES} />}>
      <Card>
        <FilteredTable<Deployment>
          url="/sutra/deployments"
          list={lists.deployments}
          field="deployments"
          filter={{ state: query()['state'] }}
          empty={
            <>
              No deployment here. Deploy a package with <code>sutra deploy</code>.
            </>
          }
          columns={[
            [
              'Module',
              (row) => (
                <TwoLines below={row.id}>
                  <a class="strong" href={path`/console/deployments/${row.id}`}>
                    {ownerOf(row)}
                  </a>
                </TwoLines>
              ),
            ],
            ['Version', ({ version }) => version],
            ['State', ({ state }) => <Status value={state} />],
            ['Deployed', ({ deployedAt }) => <Time at={deployedAt} />],
          ]}
        />
      </Card>
    </Page>
  );
}

export function DrainAction({ deployment }: { deployment: Deployment }) {
  if (!useCan('deploy') || deployment.state !== 'active') return null;
  const drain = () =>
    request('DELETE', path`/admin/deployments/${deployment.id}`).then(() => 'The deployment is draining.');
  return (
    <Action label="Drain" title={`Drain ${ownerOf(deployment)} ${deployment.version}`} isDanger run={drain}>
      <p>
        No process of this module starts a new instance until you deploy it again. Its running instances
        continue.
      </p>
    </Action>
  );
}

export function DeploymentPage({ id }: { id: string }) {
  const canRead = useCan('read');
  return (
    <Loaded of={useApi<DeploymentDetail>(path`/sutra/deployments/${id}`)}>
      {(deployment) => {
        const { load, processes, channels } = deployment;
        const live = formatCount(load.liveInstances);
        return (
          <Page
            title={`${ownerOf(deployment)} ${deployment.version}`}
            parent={['Deployments', '/console/deployments']}
            badge={<Status value={deployment.state} />}
            actions={<DrainAction deployment={deployment} />}
          >
            <Card>
              <Facts
                facts={{
                  Id: <code>{id}</code>,
                  Deployed: <Time at={deployment.deployedAt} />,
                  'Live instances': canRead ? (
                    <a href={withQuery('/console/instances', { deploymentId: id })}>{live}</a>
                  ) : (
                    live
                  ),
                  'Open tasks': formatCount(load.openTasks),
                  'Pending deliveries': formatCount(load.outboxRows),
                  'Next timer start': deployment.startTimers[0] && (
                    <Time at={deployment.startTimers[0].dueAt} />
                  ),
                }}
              />
            </Card>
            {processes === null || channels === null ? (
              <Notice tone="bad">This engine cannot read the package. Its log says why.</Notice>
            ) : (
              <Contents {...deployment} />
            )}
          </Page>
        );
      }}
    </Loaded>
  );
}

function Contents({ id, processes, channels }: DeploymentDetail) {
  const canRead = useCan('read');
  const findings = useApi<{ findings: readonly Finding[] }>(path`/sutra/deployments/${id}/findings`, 'never');
  return (
    <>
      <RunningWarnings findings={findings.data?.findings ?? []} />
      <Card title="Processes">
        <Table
          rows={processes ?? []}
          empty="The package has no process."
          columns={[
            [
              'Name',
              (row) =>
                canRead ? (
                  <a class="strong" href={path`/console/processes/${id}/${row.id}`}>
                    {row.name ?? row.id}
                  </a>
                ) : (
                  row.name
                ),
            ],
            ['Id', (row) => <code>{row.id}</code>],
          ]}
        />
      </Card>
      <Card title="Channels">
        <Table
          rows={channels ?? []}
          empty="The package has no channel."
          columns={[
            ['Name', ({ name }) => name],
            ['Transport', ({ transport }) => transport],
            ['Direction', ({ direction }) => direction],
            ['Address', ({ bind }) => <code>{bind}</code>],
          ]}
        />
      </Card>
      <Card title="Findings">
        <Loaded of={findings}>
          {(data) => (
            <Table
              rows={data.findings}
              empty="The engine has no warning about this package."
              columns={[
                ['Severity', ({ severity }) => <Status value={severity} />],
                ['Finding', ({ code, message }) => <TwoLines below={code}>{message}</TwoLines>],
                ['Place', ({ place }) => <code>{[place.file, place.line].filter(Boolean).join(':')}</code>],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}
