/** This page lists every process version that is active or draining. */
import { path } from '../api/client.ts';
import type { Process, ProcessList } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Meter } from '../components/charts.tsx';
import { Card, CutNotice, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table } from '../components/table.tsx';
import { Count, ownerOf, Status, TwoLines } from '../components/values.tsx';

export function Processes() {
  const list = useApi<ProcessList>('/sutra/processes');
  return (
    <Page title="Processes">
      <CutNotice isCut={list.data?.isCut} />
      <Card>
        <Loaded of={list}>{({ processes }) => <ProcessTable processes={processes} />}</Loaded>
      </Card>
    </Page>
  );
}

function ProcessTable({ processes }: { processes: readonly Process[] }) {
  const most = Math.max(...processes.map(({ running, failed }) => running + failed));
  const sortKey = ({ name, id, state }: Process): string => `${name ?? id} ${state}`;
  return (
    <Table
      rows={processes.toSorted((one, other) => sortKey(one).localeCompare(sortKey(other)))}
      keyOf={({ deploymentId, id }) => deploymentId + id}
      empty={
        <>
          Nothing is deployed. Deploy a package with <code>sutra deploy</code>.
        </>
      }
      columns={[
        [
          'Process',
          (row) => (
            <TwoLines below={row.id}>
              <a class="strong" href={path`/console/processes/${row.deploymentId}/${row.id}`}>
                {row.name ?? row.id}
              </a>
            </TwoLines>
          ),
        ],
        ['Module', ownerOf],
        ['Version', ({ version }) => version],
        ['State', ({ state }) => <Status value={state} />],
        [
          'Instances',
          ({ running, failed }) => (
            <Meter
              of={most}
              parts={[
                ['info', running],
                ['bad', failed],
              ]}
            />
          ),
        ],
        ['Running', ({ running }) => <Count value={running} />, 'number'],
        ['Failed', ({ failed }) => <Count value={failed} isBad />, 'number'],
      ]}
    />
  );
}
