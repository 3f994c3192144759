import * as lists from '../../base/operate/list-filters.ts';
import { path, post, withQuery } from '../api/client.ts';
import { namesOf, useDiagram } from '../api/models.ts';
import type { TimerStart } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { Action } from '../components/action.tsx';
import { plural } from '../components/format.ts';
import { FilteredTable } from '../components/table.tsx';
import { InstanceLink, ownerOf, ProcessName, Time, TwoLines } from '../components/values.tsx';
import { navigate } from '../shell/location.ts';

export function TimerStarts() {
  return (
    <FilteredTable<TimerStart>
      list={lists.timerStarts}
      url="/sutra/timer-starts"
      field="timerStarts"
      keyOf={({ deploymentId, processId, elementId }) => `${deploymentId} ${processId} ${elementId}`}
      empty="No active process has a timer start."
      columns={[
        [
          'Process',
          (row) => (
            <TwoLines below={ownerOf(row)}>
              <ProcessName {...row} />
            </TwoLines>
          ),
        ],
        ['Start', (row) => <StartEvent {...row} />],
        ['Next', (row) => <NextTime {...row} />],
        ['Overlap', (row) => <Overlap {...row} />],
        ['Actions', (row) => <RunNow {...row} />, 'actions'],
      ]}
    />
  );
}

export function NextTime({ nextAt, pausedAt }: Pick<TimerStart, 'nextAt' | 'pausedAt'>) {
  if (!pausedAt) return <Time at={nextAt} />;
  return (
    <TwoLines below={<Time at={pausedAt} />}>
      <strong>Paused</strong>
    </TwoLines>
  );
}

function StartEvent({ deploymentId, processId, elementId, cron }: TimerStart) {
  const name = namesOf(useDiagram(deploymentId, processId).data)(elementId);
  return <TwoLines below={cron === name ? null : cron}>{name}</TwoLines>;
}

function Overlap({ overlap, runningInstanceId, skippedCount }: TimerStart) {
  if (runningInstanceId === null) return <>{overlap === 'skip' ? 'Skip' : 'Allow'}</>;
  return (
    <TwoLines below={skippedCount > 0 && `${plural(skippedCount, 'time')} so far`}>
      Skipped until <InstanceLink id={runningInstanceId} label={null} /> ends
    </TwoLines>
  );
}

function RunNow({ tenant, module, processId, elementId, runningInstanceId }: TimerStart) {
  if (!useCan('operate') || runningInstanceId !== null) return null;
  const run = async (): Promise<string> => {
    const url = withQuery(path`/admin/timer-starts/${processId}/run`, { tenant, module, elementId });
    navigate(path`/console/instances/${(await post<{ instanceId: string }>(url)).instanceId}`);
    return 'The instance has started.';
  };
  return (
    <Action label="Run now" title={`Start ${processId} now`} run={run}>
      <p>An instance starts as if the time had come. The timer keeps its times.</p>
    </Action>
  );
}
