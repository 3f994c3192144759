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
import { KeptList } from './erase.tsx';
import { MigrationNote } from './instance/migration-note.tsx';

export const ACTION_LABELS = {
  retry: 'Retry',
  cancel: 'Cancel',
  migrate: 'Migrate',
  move: 'Move',
  rerun: 'Rerun',
  pause: 'Pause',
  resume: 'Resume',
} as const;
export type ActionName = keyof typeof ACTION_LABELS;

const OUTCOMES = [
  ['', 'All'],
  ['failed', 'Failed'],
  ['succeeded', 'Succeeded'],
  ['pending', 'Pending'],
] as const;

const titleOf = ({ action, matched, abandon, filter }: Operation): string =>
  action === 'remove-tenant'
    ? `Remove the tenant ${String(filter['tenant'])}`
    : `${action === 'erase' ? 'Erase' : ACTION_LABELS[action]} ${plural(matched, 'instance')}${abandon === true ? ', and abandon their work' : ''}`;

export function filterText(filter: Readonly<Record<string, unknown>>): string {
  const parts = Object.entries(filter).map(([key, value]) => `${key} = ${String(value)}`);
  return parts.join(', ') || 'All instances';
}

function State({ state, failed, isOpen }: Operation) {
  if (isOpen !== undefined && state === 'done') return <Status value={isOpen ? 'open' : 'closed'} />;
  return <Status value={state} tone={state === 'done' ? (failed === 0 ? 'good' : 'warn') : undefined} />;
}

export function Operations() {
  return (
    <Page
      title="Operations"
      summary="Erasures, and changes to many instances at once. Begin one from a list of instances, or from an incident's cause."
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
          {operation.isOpen === true && <Kept {...operation} />}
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
                [
                  'Instance',
                  ({ instanceId }) =>
                    operation.action === 'erase' ? (
                      <code>{instanceId}</code>
                    ) : (
                      <InstanceLink id={instanceId} />
                    ),
                ],
                ['Outcome', ({ outcome }) => <Status value={outcome} />],
                ['Cause', (item) => <Cause {...item} />],
              ]}
            />
          </Card>
        </Page>
      )}
    </Loaded>
  );
}

function Cause({ code, refusal, warnings = [], notes = [] }: OperationItem) {
  if (notes.length > 0)
    return (
      <details>
        <summary>
          {warnings.length > 0 && `${plural(warnings.length, 'warning')}, `}
          {plural(notes.length, 'note')}
        </summary>
        {warnings.map((warning) => (
          <p key={warning}>Warning: {warning}.</p>
        ))}
        {notes.map((note) => (
          <MigrationNote key={note.message} {...note} />
        ))}
      </details>
    );
  if (warnings.length > 0)
    return <TwoLines below={warnings.join('. ')}>{plural(warnings.length, 'warning')}</TwoLines>;
  return <TwoLines below={refusal?.message}>{code ?? '–'}</TwoLines>;
}

function Kept(erasure: Operation) {
  return (
    <Card title="What is kept">
      <div class="stack boxed">
        <KeptList {...erasure} />
        {erasure.kept?.length === 0 && <p>Nothing is kept{erasure.isSelecting && ' so far'}.</p>}
      </div>
    </Card>
  );
}

function progressText({ action, state, matched, succeeded, failed, isSelecting }: Operation): string {
  if (action === 'erase')
    return `Erased ${plural(succeeded, 'instance')}. The search for other mentions ${state === 'done' ? 'is' : 'is not'} complete.`;
  if (action === 'remove-tenant')
    return `Instances and runs deleted: ${formatCount(succeeded)}. The removal ${state === 'done' ? 'is' : 'is not'} complete.`;
  if (isSelecting) return `Selecting instances: ${formatCount(matched)} so far.`;
  return `${formatCount(succeeded)} of ${formatCount(matched)} succeeded, ${formatCount(failed)} failed.`;
}

function Progress(operation: Operation) {
  const { id, matched, succeeded, failed, ...rest } = operation;
  return (
    <Card title="Progress">
      <div class="stack boxed">
        {rest.action in ACTION_LABELS && (
          <progress
            aria-label="Instances done"
            max={matched || 1}
            value={matched === 0 ? 1 : succeeded + failed}
          />
        )}
        <p role="status">
          {progressText(operation)}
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

function Controls({ operation, url }: { operation: Operation; url: string }) {
  const { action, state, pausedBy, isOpen = false } = operation;
  const canSteer = useCan(action === 'cancel' ? 'instances:write' : 'operate');
  const hasEnded = state === 'done' || state === 'cancelled';
  if (!canSteer || action === 'remove-tenant' || (hasEnded && !isOpen)) return null;
  const send =
    (verb: string, confirmation: string, body = {}) =>
    () =>
      post(`${url}/${verb}`, body).then(() => confirmation);
  const close = (
    <Action label="Close erasure" title="Close this erasure" isDanger run={send('cancel', 'Erasure closed.')}>
      <p>
        The search ends, and the list is deleted. The kept rows stay, and this erasure cannot find them again.
      </p>
    </Action>
  );
  if (hasEnded) return close;
  return (
    <>
      {isOpen ? (
        close
      ) : (
        <Action
          label="Cancel operation"
          title="Cancel this operation"
          isDanger
          run={send('cancel', 'Operation cancelled.')}
        >
          <p>The remaining instances stay as they are. The changes made so far are not undone.</p>
        </Action>
      )}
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
