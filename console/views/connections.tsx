/** Lists the connections to brokers and folders. It renders nothing if the engine has none. */
import type { ConnectionList } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Card } from '../components/layout.tsx';
import { Table } from '../components/table.tsx';
import { Count, Status, Time, TwoLines } from '../components/values.tsx';

/** The states of a connection are ordered from worst to best. */
const TONES = { down: 'bad', paused: 'warn', connecting: 'neutral', standby: 'neutral', up: 'good' } as const;

export function Connections() {
  const connections = useApi<ConnectionList>('/sutra/connections').data?.connections ?? [];
  if (connections.length === 0) return null;
  return (
    <Card title="Brokers and folders">
      <Table
        rows={Object.keys(TONES).flatMap((state) => connections.filter((row) => row.state === state))}
        empty={null}
        columns={[
          ['Channel', (row) => <TwoLines below={`${row.tenant}/${row.module}`}>{row.channel}</TwoLines>],
          [
            'Transport',
            (row) => <TwoLines below={row.bind}>{`${row.transport}, ${row.direction}`}</TwoLines>,
          ],
          [
            'State',
            (row) => (
              <TwoLines below={row.detail}>
                <Status value={row.state} tone={TONES[row.state]} />
              </TwoLines>
            ),
          ],
          ['Since', (row) => <Time at={row.since} />],
          ['Waiting for room', ({ waiting }) => waiting && <Count value={waiting.count} />],
          ['Oldest', ({ waiting }) => waiting && <Time at={waiting.oldestAt} />],
        ]}
      />
    </Card>
  );
}
