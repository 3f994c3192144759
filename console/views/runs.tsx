/** These pages show jobs, grouped by their runs. The API calls a job a step. */
import * as lists from '../../base/operate/list-filters.ts';
import { path, post, withQuery } from '../api/client.ts';
import type { ListedRun, Run, Step } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action, DetailsButton } from '../components/action.tsx';
import { shortId } from '../components/format.ts';
import { Card, Facts, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PagedTable, FilteredTable } from '../components/table.tsx';
import { Json, ownerOf, Status, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';
import { Attempts } from './attempts.tsx';
import { Erase } from './erase.tsx';
import { Replay } from './replay.tsx';

const STATES = [
  ['', 'All'],
  ['RUNNING', 'Running'],
  ['SUCCEEDED', 'Succeeded'],
  ['FAILED', 'Failed'],
] as const;

function State({ status }: { status: string }) {
  return <Status value={status.toLowerCase().replace('_', ' ')} />;
}

export function Runs() {
  return (
    <Page
      title="Jobs"
      summary="A job is a task without a process. Each row is a run, which groups one or more jobs."
      actions={<Tabs name="status" label="State" tabs={STATES} />}
    >
      <Card>
        <FilteredTable<ListedRun>
          url="/sutra/runs"
          list={lists.runs}
          field="runs"
          filter={{ status: query()['status'] }}
          empty="No run matches."
          columns={[
            [
              'Run',
              ({ id, name }) => (
                <TwoLines below={shortId(id)}>
                  <a class="strong" href={path`/console/runs/${id}`}>
                    {name}
                  </a>
                </TwoLines>
              ),
            ],
            ['Module', ownerOf],
            ['State', ({ detailedStatus }) => <State status={detailedStatus} />],
            ['Started', ({ createdAt }) => <Time at={createdAt} />],
            ['Jobs', ({ stepCount }) => stepCount, 'number'],
          ]}
        />
      </Card>
    </Page>
  );
}

export function RunPage({ id }: { id: string }) {
  const url = path`/sutra/runs/${id}`;
  const canCancel = useCan('instances:write');
  return (
    <Loaded of={useApi<Run & { steps: readonly Step[] }>(withQuery(url, { limit: 1 }))}>
      {(run) => (
        <Page
          title={run.name}
          parent={['Jobs', '/console/runs']}
          badge={<State {...run} />}
          actions={
            <>
              <Erase noun="run" url={path`/admin/runs/${id}/erase`} next="/console/runs" />
              {canCancel && run.endedAt === null && (
                <Action
                  label="Cancel run"
                  title={`Cancel ${run.name}`}
                  isDanger
                  run={() => post(`${url}/cancel`).then(() => 'Cancelled.')}
                >
                  <p>Every job that has not ended is cancelled.</p>
                </Action>
              )}
            </>
          }
        >
          <Card>
            <Facts
              facts={{
                Id: <code>{id}</code>,
                Module: ownerOf(run),
                Started: <Time at={run.createdAt} />,
                Ended: run.endedAt && <Time at={run.endedAt} />,
                'Takes more jobs': run.isFinished ? 'no' : 'yes',
              }}
            />
          </Card>
          <Card title="Jobs">
            <Steps url={url} />
          </Card>
          {run.stepCount === 1 && <Attempts attempts={run.steps[0]?.executions ?? []} />}
        </Page>
      )}
    </Loaded>
  );
}

function JobActions(job: Step) {
  return (
    <div class="row end">
      <DetailsButton title={`Job on ${job.channel}`}>
        <Facts
          facts={{
            Id: <code>{job.id}</code>,
            'Idempotency key': <code>{job.idempotencyKey}</code>,
            Due: job.dueAt && <Time at={job.dueAt} />,
            Result: job.result !== undefined && <Json value={job.result} />,
          }}
        />
        <Attempts attempts={job.executions} />
      </DetailsButton>
      {(job.status === 'EXHAUSTED' || job.status === 'CANCELLED') && (
        <Replay id={job.id} channel={job.channel} />
      )}
    </div>
  );
}

function Steps({ url }: { url: string }) {
  return (
    <PagedTable<Step>
      url={url}
      field="steps"
      empty="It has no job yet."
      columns={[
        [
          'Job',
          (row) => (
            <TwoLines below={shortId(row.id)}>
              <strong>{row.channel}</strong>
            </TwoLines>
          ),
        ],
        [
          'State',
          (row) => (
            <TwoLines
              below={
                row.replacedBy ? (
                  <a href={path`/console/runs/${row.replacedBy.runId}`}>Replaced by a later job</a>
                ) : (
                  row.lastError
                )
              }
            >
              <State {...row} />
            </TwoLines>
          ),
        ],
        ['After', ({ after }) => (after ? `${shortId(after.stepId)} ${after.status.toLowerCase()}` : '–')],
        ['Attempts', ({ attempts, maxAttempts }) => `${attempts} of ${maxAttempts}`, 'number'],
        ['Actions', (row) => <JobActions {...row} />, 'actions'],
      ]}
    />
  );
}
