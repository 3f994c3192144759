/** The overview's cards of deliveries that keep failing, and of times that are skipped. Each renders nothing while there are none. */
import { ApiError, get, path, post, withQuery } from '../../api/client.ts';
import type {
  Delivery,
  FailingChannel,
  FailingChannelList,
  Page,
  Schedule,
  TimerStart,
} from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Action } from '../../components/action.tsx';
import { formatCount, plural } from '../../components/format.ts';
import { Card, CutNotice } from '../../components/layout.tsx';
import { Table } from '../../components/table.tsx';
import { Count, InstanceLink, ownerOf, ProcessName, Time, TwoLines } from '../../components/values.tsx';

export const NO_ERROR = 'an attempt has ended without a result';

/** One click tries this many deliveries of a channel. The others follow at their own times. */
const MAX_TRIED = 200;
const MAX_SKIPPING = 10;

type Skipping = TimerStart | Schedule;

export function useFailingWork(): { failing: FailingChannelList | undefined; skipping: readonly Skipping[] } {
  const filter = { skipping: 'true', limit: MAX_SKIPPING };
  const starts = useApi<Page<'timerStarts', TimerStart>>(withQuery('/sutra/timer-starts', filter)).data;
  const schedules = useApi<Page<'schedules', Schedule>>(withQuery('/sutra/schedules', filter)).data;
  return {
    failing: useApi<FailingChannelList>('/sutra/deliveries/failing').data,
    skipping: [...(starts?.timerStarts ?? []), ...(schedules?.schedules ?? [])],
  };
}

export function FailingChannels({ data }: { data: FailingChannelList | undefined }) {
  if (data === undefined || data.channels.length === 0) return null;
  return (
    <Card title="Failing deliveries">
      <CutNotice isCut={data.isCut} />
      <Table
        rows={data.channels}
        keyOf={({ tenant, module, channel }) => `${tenant} ${module} ${channel}`}
        empty={null}
        columns={[
          ['Channel', (row) => <TwoLines below={ownerOf(row)}>{row.channel}</TwoLines>],
          ['Deliveries', ({ count }) => <Count value={count} />],
          ['First failure', ({ failingSince }) => <Time at={failingSince} />],
          [
            'The oldest, and its last error',
            ({ instanceId, attempts, lastError }) => (
              <TwoLines below={lastError ?? NO_ERROR}>
                <InstanceLink id={instanceId} />, {plural(attempts, 'attempt')}
              </TwoLines>
            ),
          ],
          ['Actions', (row) => <TryChannelNow {...row} />, 'actions'],
        ]}
      />
    </Card>
  );
}

function TryChannelNow({ tenant, module, channel, count }: FailingChannel) {
  if (!useCan('operate')) return null;
  const run = async (): Promise<string> => {
    const { deliveries } = await get<Page<'deliveries', { id: string }>>(
      withQuery('/sutra/deliveries', { tenant, module, channel, failing: 'true', limit: MAX_TRIED }),
    );
    const holds: string[] = [];
    for (const { id } of deliveries) holds.push(...(await tryNow(id)));
    const dueCount = holds.length;
    const left = dueCount < deliveries.length ? ' The others are being tried, or have arrived.' : '';
    return `Due now: ${formatCount(dueCount)} of ${formatCount(deliveries.length)}.${left}${holds.at(-1) ?? ''}`;
  };
  return (
    <Action label="Try now" title={`Try the failing deliveries to ${channel} now`} run={run}>
      <p>
        {count > MAX_TRIED ? `The oldest ${MAX_TRIED}` : 'They'} no longer wait for their next attempt. Each
        keeps its idempotency key, and the attempt counts like any other.
      </p>
    </Action>
  );
}

/** Makes a delivery due. Returns the sentences that say which service still holds it back, if one does. */
export async function requeue(id: string): Promise<string> {
  const { heldBy } = await post<Pick<Delivery, 'heldBy'>>(
    path`/admin/deliveries/${id}/requeue?keepDoubt=true`,
  );
  return heldBy ? ` Nothing is sent yet to the service ${heldBy.service}. ${heldBy.explanation}` : '';
}

/** Returns nothing if the delivery has arrived since it was listed, or an attempt is under way. */
async function tryNow(id: string): Promise<readonly string[]> {
  try {
    return [await requeue(id)];
  } catch (error) {
    if (error instanceof ApiError && [404, 409].includes(error.status)) return [];
    throw error;
  }
}

export function SkippedTimes({ rows }: { rows: readonly Skipping[] }) {
  if (rows.length === 0) return null;
  const tab = rows.some((row) => 'processId' in row) ? 'processes' : undefined;
  return (
    <Card
      title="Skipped starts and jobs"
      actions={<a href={withQuery('/console/schedules', { of: tab })}>All schedules</a>}
    >
      <Table
        rows={rows}
        empty={null}
        columns={[
          [
            'Process or schedule',
            (row) => (
              <TwoLines below={ownerOf(row)}>
                {'name' in row ? <strong>{row.name}</strong> : <ProcessName {...row} />}
              </TwoLines>
            ),
          ],
          ['Times skipped', ({ skippedCount }) => <Count value={skippedCount} />],
          ['Blocked by', (row) => <Blocker row={row} />],
          ['Next', ({ nextAt }) => <Time at={nextAt} />],
        ]}
      />
    </Card>
  );
}

function Blocker({ row }: { row: Skipping }) {
  if ('runningInstanceId' in row) {
    return (
      <>
        Instance <InstanceLink id={row.runningInstanceId ?? ''} />, which has not ended
      </>
    );
  }
  if (row.lastOutcome !== 'SKIPPED') return <code>{row.lastOutcome}</code>;
  return (
    <>
      Its <a href={path`/console/runs/${row.lastRunId ?? ''}`}>last job</a>, which is still open
    </>
  );
}
