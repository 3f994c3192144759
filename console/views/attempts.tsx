/** Lists the attempts of tasks, oldest first. */
import { path } from '../api/client.ts';
import type { Attempt } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Card } from '../components/layout.tsx';
import { Table } from '../components/table.tsx';
import { Status, Time, TwoLines } from '../components/values.tsx';

/** Loads the receipts and lost locks of an instance's tasks. */
export function useAttempts(instanceId: string | null) {
  const url = instanceId === null ? null : path`/sutra/instances/${instanceId}/attempts`;
  return useApi<{ attempts: readonly (Attempt & { taskId: string })[] }>(url).data?.attempts ?? [];
}

export function Attempts({ attempts }: { attempts: readonly Attempt[] }) {
  if (attempts.length === 0) return null;
  return (
    <Card title="Attempts">
      <Table
        rows={attempts}
        empty=""
        columns={[
          [
            'Result',
            ({ status, outcome, error, reasonCode }) => (
              <TwoLines below={error ?? reasonCode}>
                <Status value={status.toLowerCase()} />{' '}
                {outcome === 'unknown' && <Status value="outcome unknown" tone="warn" />}
              </TwoLines>
            ),
          ],
          ['Worker', ({ workerId, channel }) => <TwoLines below={channel}>{workerId}</TwoLines>],
          ['Ended', ({ endedAt }) => <Time at={endedAt} />],
        ]}
      />
    </Card>
  );
}
