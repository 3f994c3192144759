/** These pages list the operations on sets of instances, and show one with its progress, its failures and its controls. */
import * as lists from '../../base/operate/list-filters.ts';
import { path, post } from '../api/client.ts';
import type { Operation, OperationItem } from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action, CommandForm } from '../components/action.tsx';
import { formatCount, plural, shortId } from '../components/format.ts';
import { Card, Facts, Notice, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PagedTable, Table, FilteredTable } from '../components/table.tsx';
import { Count, InstanceLink, Status, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';

export const ACTION_LABELS = { retry: 'Retry', cancel: 'Cancel', migrate: 'Migrate', move: 'Move' } as const;
export type ActionName = keyof typeof ACTION_LABELS;

const OUTCOMES = [
  ['', 'All'],
  ['failed', 'Failed'],
  ['succeeded', 'Succeeded'],
  ['pending', 'Pending'],
] as const;

const titleOf = ({ action, matched }: Operation): string =>
  `${ACTION_LABELS[action]} ${plural(matched, 'instance')}`;

export function filterText(filter: Readonly<Record<string, unknown>>): string {
  const parts = Object.entries(filter).map(([key, value]) => `${key} = ${String(value)}`);
  return parts.join(', ') || 'All instances';
}

function State({ state, failed }: Operation) {
  return <Status value={state} tone={state === 'done' ? (failed === 0 ? 'good' : 'warn') : undefined} />;
}

export function Operations() {
  return (
    <Page
      title="Operations"
      summary="Changes to many instances at once. Begin one from a list of instances, or from an incident's cause."
    >
      <Card>
        <FilteredTable<Operation>
          url="/sutra/operations"
          list={lists.operations}
          field="operations"
          empty="No operation in the last 7 days."
          columns={[
            [
              'Operation',
              (row) => (
                <TwoLines below={filterText(row.filter)}>
                  <a class="strong" href={path`/console/operations/${row.id}`}>
                    {titleOf(row)}
                  </a>
                </TwoLines>
              ),
            ],
            ['State', (row) => <State {...row} />],
            [
              'Started',
              ({ createdAt, actor }) => (
                <TwoLines below={actor}>
                  <Time at={createdAt} />
                </TwoLines>
              ),
            ],
            ['Succeeded', ({ succeeded }) => <Count value={succeeded} />, 'number'],
            ['Failed', ({ failed }) => <Count value={failed} isBad />, 'number'],
          ]}
        />
      </Card>
    </Page>
  );
}

export function OperationPage({ id }: { id: string }) {
  const url = path`/sutra/operations/${id}`;
  return (
    <Loaded of={useApi<Operation>(url)}>
      {(operation) => (
        <Page
          title={titleOf(operation)}
          parent={['Operations', '/console/operations']}
          badge={<State {...operation} />}
          actions={<Controls operation={operation} url={url} />}
        >
          {operation.pausedBy && <Notice tone="warn">{operation.pausedBy.meaning}</Notice>}
          <Progress {...operation} />
          {operation.reasons.length > 0 && (
            <Card title="Why instances have failed">
              <Table
                rows={operation.reasons}
                keyOf={({ code }) => code}
                empty=""
                columns={[
                  ['Cause', ({ code, meaning }) => <TwoLines below={code}>{meaning}</TwoLines>],
                  ['Instances', ({ count }) => <Count value={count} isBad />, 'number'],
                ]}
              />
            </Card>
          )}
          <Card title="Instances" actions={<Tabs name="outcome" label="Outcome" tabs={OUTCOMES} />}>
            <PagedTable<OperationItem>
              url={`${url}/items`}
              field="items"
              filter={{ outcome: query()['outcome'] }}
              keyOf={({ instanceId }) => instanceId}
              empty="No instance has this outcome."
              columns={[
                ['Instance', ({ instanceId }) => <InstanceLink id={instanceId} />],
                ['Outcome', ({ outcome }) => <Status value={outcome} />],
                ['Cause', ({ code, refusal }) => <TwoLines below={refusal?.message}>{code ?? '–'}</TwoLines>],
              ]}
            />
          </Card>
        </Page>
      )}
    </Loaded>
  );
}

function Progress({ id, matched, succeeded, failed, isSelecting, ...rest }: Operation) {
  return (
    <Card title="Progress">
      <div class="stack boxed">
        <progress
          aria-label="Instances done"
          max={matched || 1}
          value={matched === 0 ? 1 : succeeded + failed}
        />
        <p role="status">
          {isSelecting
            ? `Selecting instances: ${formatCount(matched)} so far.`
            : `${formatCount(succeeded)} of ${formatCount(matched)} succeeded, ${formatCount(failed)} failed.`}
          {rest.state === 'running' && ' It goes on if you close this page.'}
        </p>
      </div>
      <Facts
        facts={{
          Filter: filterText(rest.filter),
          'To version': rest.deploymentId && (
            <a href={path`/console/deployments/${rest.deploymentId}`}>{shortId(rest.deploymentId)}</a>
          ),
          Moves: rest.moves?.map(({ from, to }) => `${from} to ${to}`).join(', '),
          Reason: rest.reason,
          By: rest.actor,
          Started: <Time at={rest.createdAt} />,
          Id: <code>{id}</code>,
        }}
      />
    </Card>
  );
}

function Controls({ operation: { action, state, pausedBy }, url }: { operation: Operation; url: string }) {
  const canSteer = useCan(action === 'cancel' ? 'instances:write' : 'operate');
  if (!canSteer || state === 'done' || state === 'cancelled') return null;
  const send =
    (verb: string, confirmation: string, body = {}) =>
    () =>
      post(`${url}/${verb}`, body).then(() => confirmation);
  return (
    <>
      <Action
        label="Cancel operation"
        title="Cancel this operation"
        isDanger
        run={send('cancel', 'Operation cancelled.')}
      >
        <p>The remaining instances stay as they are. The changes made so far are not undone.</p>
      </Action>
      {pausedBy?.code === 'SUTRA.OPERATION.MOSTLY_FAILING' && (
        <CommandForm
          submit="Resume, and try all"
          look="plain"
          run={send('resume', 'Resumed.', { stopWhenFailing: false })}
        />
      )}
      <CommandForm
        submit={state === 'paused' ? 'Resume' : 'Pause'}
        run={state === 'paused' ? send('resume', 'Resumed.') : send('pause', 'Paused.')}
      />
    </>
  );
}
