import * as lists from '../../base/operate/list-filters.ts';
import { path } from '../api/client.ts';
import type { Schedule } from '../api/responses.ts';
import { Card, Page, Tabs } from '../components/layout.tsx';
import { FilteredTable } from '../components/table.tsx';
import { ownerOf, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';
import { NextTime, TimerStarts } from './timer-starts.tsx';

const KINDS = [
  ['', 'Jobs'],
  ['processes', 'Processes'],
] as const;

export function Schedules() {
  return (
    <Page title="Schedules" summary="A schedule adds jobs at its times, and a timer start starts a process.">
      <div class="row">
        <Tabs name="of" label="Kind" tabs={KINDS} />
      </div>
      <Card>{query()['of'] === 'processes' ? <TimerStarts /> : <JobSchedules />}</Card>
    </Page>
  );
}

function JobSchedules() {
  return (
    <FilteredTable<Schedule>
      list={lists.schedules}
      url="/sutra/schedules"
      field="schedules"
      empty="No schedules. The command sutra schedule set adds one."
      columns={[
        [
          'Schedule',
          (row) => (
            <TwoLines below={ownerOf(row)}>
              <strong>{row.name}</strong>
            </TwoLines>
          ),
        ],
        [
          'Times',
          ({ cron, timeZone }) => (
            <TwoLines below={timeZone}>
              <code>{cron}</code>
            </TwoLines>
          ),
        ],
        ['Channel', ({ channel }) => channel],
        ['Next', (row) => <NextTime {...row} />],
        [
          'Last',
          ({ lastAt, lastOutcome, skippedCount }) => (
            <TwoLines
              below={skippedCount > 1 ? `${lastOutcome ?? ''}, ${skippedCount} times in a row` : lastOutcome}
            >
              <Time at={lastAt} />
            </TwoLines>
          ),
        ],
        [
          'Last job',
          ({ lastRunId }) => lastRunId && <a href={path`/console/runs/${lastRunId}`}>Last job</a>,
          'actions',
        ],
      ]}
    />
  );
}
