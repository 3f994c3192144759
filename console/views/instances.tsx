/** This page lists and searches instances. */
import { useEffect } from 'preact/hooks';
import * as lists from '../../base/operate/list-filters.ts';
import { isStepPath } from '../../base/operate/step-names.ts';
import { get, path, type Query, withQuery } from '../api/client.ts';
import { engineNowMs } from '../api/engine-time.ts';
import { namesOf, useDiagram } from '../api/models.ts';
import type { Instance, ProcessDiagram, ProcessList } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Ends, useEndNames } from '../components/ends.tsx';
import { Field, Filters, Select } from '../components/fields.tsx';
import { formatDuration, shortId } from '../components/format.ts';
import { Card, Page } from '../components/layout.tsx';
import { filterInAddress, instantOf, MoreFilters } from '../components/list-filters.tsx';
import { SearchableTable, SearchFields } from '../components/searched-table.tsx';
import { useTicks, type Ticks } from '../components/ticks.tsx';
import {
  ElementName,
  InstanceLink,
  ownerOf,
  ProcessName,
  Status,
  Time,
  TwoLines,
} from '../components/values.tsx';
import { linkWith, navigate, query } from '../shell/location.ts';
import { ErasePerson } from './erase.tsx';
import { ChangeAll } from './start-operation.tsx';

export const STATUSES = [
  ['', 'All'],
  ['running', 'Running'],
  ['stuck', 'Stuck'],
  ['paused', 'Paused'],
  ['failed', 'Failed'],
  ['completed', 'Completed'],
  ['terminated', 'Terminated'],
] as const;

/** Turns a choice among `STATUSES` into a filter. The API has flags for `stuck` and `paused`, which are no statuses. */
export function stateFilter(choice: string | undefined): Query {
  return choice === 'stuck' || choice === 'paused'
    ? { status: undefined, [choice]: 'true' }
    : { status: choice };
}

export function InstanceStatus({
  status,
  incident,
  pausedAt,
}: Pick<Instance, 'status' | 'incident' | 'pausedAt'>) {
  if (incident === null) return <Status value={pausedAt === undefined ? status : 'paused'} />;
  const state = status === 'running' ? 'stuck' : status;
  return <Status value={pausedAt === undefined ? state : `${state}, paused`} tone="bad" />;
}

const OWN_FILTERS = ['value', 'variable', 'status', 'processId', 'createdAfter', 'createdBefore'];

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

export function Instances() {
  const { status = '', processId = '', from, to, deploymentId, elementId } = query();
  // A path names its flow, so it keeps its meaning for another process.
  const path = isStepPath(elementId) ? elementId : null;
  const filter = filterOf(query());
  const processes = useApi<ProcessList>('/sutra/processes', 'never').data?.processes ?? [];
  const latestId = processes.find(({ id }) => id === processId)?.deploymentId;
  const diagram = useDiagram(latestId, processId).data;
  const names = new Map([
    ['', 'All'],
    [processId, processId || 'All'],
    ...processes.map(({ id, name }) => [id, name ?? id] as const),
  ]);
  useEffect(() => void openIfId(query()), [filter['value'], filter['variable']]);
  const ticks = useTicks(filter);
  const actions = [
    <ErasePerson />,
    <ChangeAll filter={ticks.filter} deploymentId={deploymentId ?? latestId} />,
  ];
  return (
    <Page title="Instances" actions={actions}>
      <Card>
        <Filters>
          <SearchFields />
          <Select
            label="State"
            value={status}
            options={STATUSES}
            onChange={(value) => navigate(linkWith({ status: value }))}
          />
          <Select
            label="Process"
            value={processId}
            options={[...names]}
            onChange={(value) => navigate(linkWith({ processId: value, elementId: path, ends: null }))}
          />
          {diagram && latestId && <ElementFilters deploymentId={latestId} diagram={diagram} />}
          <Field
            key={`from ${from ?? ''}`}
            label="Started after"
            name="from"
            type="datetime-local"
            initial={from}
          />
          <Field key={`to ${to ?? ''}`} label="Started before" name="to" type="datetime-local" initial={to} />
          <MoreFilters
            list={lists.instances}
            except={diagram ? [...OWN_FILTERS, 'elementId', 'ends'] : OWN_FILTERS}
          />
        </Filters>
        <InstanceTable filter={filter} ticks={ticks} />
      </Card>
    </Page>
  );
}

function ElementFilters({ deploymentId, diagram }: { deploymentId: string; diagram: ProcessDiagram }) {
  const { elementId = '', ends = '' } = query();
  const endNameOf = useEndNames(deploymentId, diagram);
  const optionsOf = (ids: readonly string[], nameOf: (id: string) => string) =>
    [...new Set(['', ...ids])].map((id) => [id, nameOf(id) || 'Any'] as const);
  return (
    <>
      <Select
        label="At element"
        value={elementId}
        options={optionsOf([...diagram.elements.map(({ id }) => id), elementId], namesOf(diagram))}
        onChange={(value) => navigate(linkWith({ elementId: value, ends: null }))}
      />
      <Select
        label="Ended at"
        value={ends}
        options={optionsOf([...diagram.ends, ends], endNameOf)}
        onChange={(value) => navigate(linkWith({ ends: value, elementId: null }))}
      />
    </>
  );
}

function filterOf({ status, from, to }: ReturnType<typeof query>): Query {
  return {
    ...filterInAddress(lists.instances),
    ...stateFilter(status),
    createdAfter: instantOf(from),
    createdBefore: instantOf(to),
  };
}

/** Opens an item's page if the search is for its id. The search by value runs meanwhile, in case the string is not an id. */
async function openIfId({ value: text = '', variable }: ReturnType<typeof query>): Promise<void> {
  const address = variable === undefined ? await addressOf(text).catch(() => null) : null;
  if (address !== null && query()['value'] === text) navigate(address, true);
}

/** Returns the address of the instance with this id, or of the instances or runs with this short id. */
async function addressOf(text: string): Promise<string | null> {
  if (UUID.test(text))
    return get(path`/sutra/instances/${text}`).then(() => path`/console/instances/${text}`);
  if (!/^[\da-f]{8}$/i.test(text)) return null;
  for (const list of ['instances', 'runs'] as const) {
    const page = await get<Record<typeof list, { id: string }[]>>(
      withQuery(`/sutra/${list}`, { idSuffix: text }),
    );
    const [first, second] = page[list];
    if (second !== undefined) return withQuery(`/console/${list}`, { idSuffix: text });
    if (first !== undefined) return `/console/${list}/${first.id}`;
  }
  return null;
}

export function durationOf({ createdAt, endedAt }: Instance): string {
  return formatDuration((endedAt === null ? engineNowMs() : Date.parse(endedAt)) - Date.parse(createdAt));
}

/** A row names this many of the elements at which its instance waits. */
const MAX_POSITIONS = 3;

function Positions({ waitsAt = [], failure, incident }: Instance) {
  return (
    <TwoLines below={(failure ?? incident)?.code}>
      {waitsAt.slice(0, MAX_POSITIONS).map((position) => (
        <div>{position.map((step, depth) => [depth > 0 && ' › ', <ElementName {...step} />])}</div>
      ))}
      {waitsAt.length > MAX_POSITIONS && <span class="muted">and more</span>}
      {waitsAt.length === 0 && '–'}
    </TwoLines>
  );
}

/** With `callersUrl`, the table lists the instances that wait in a called process. */
export function InstanceTable(props: { filter: Query; ticks?: Ticks | undefined; callersUrl?: string }) {
  const { filter, ticks, callersUrl } = props;
  return (
    <SearchableTable<Instance>
      noun="instance"
      url={callersUrl ?? '/sutra/instances'}
      field="instances"
      filter={callersUrl === undefined ? { ...filter, waits: 'true' } : filter}
      empty="No instance matches."
      columns={[
        [
          'Instance',
          ({ id, businessKey }) => (
            <TwoLines below={businessKey && shortId(id)}>
              {ticks?.boxOf(id)} <InstanceLink id={id} label={businessKey} />
            </TwoLines>
          ),
        ],
        [
          'Process',
          (row) => (
            <TwoLines below={ownerOf(row)}>
              <ProcessName {...row} />
            </TwoLines>
          ),
        ],
        ['State', (row) => <InstanceStatus {...row} />],
        ['At', (row) => (row.endedAt === null ? <Positions {...row} /> : <Ends {...row} />)],
        ['Started', ({ createdAt }) => <Time at={createdAt} />],
        ['Duration', durationOf, 'number'],
      ]}
    />
  );
}
