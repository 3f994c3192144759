import * as lists from '../../base/operate/list-filters.ts';
import { path } from '../api/client.ts';
import type { Schedule } from '../api/responses.ts';
import { Card, Page } from '../components/layout.tsx';
import { FilteredTable } from '../components/table.tsx';
import { ownerOf, Time, TwoLines } from '../components/values.tsx';

export function Schedules() {
  return (
    <Page title="Schedules" summary="A schedule adds a job at each time of its cron expression.">
      <Card>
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
            ['Next', ({ nextAt }) => <Time at={nextAt} />],
            [
              'Last',
              ({ lastAt, lastOutcome }) => (
                <TwoLines below={lastOutcome}>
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
      </Card>
    </Page>
  );
}
