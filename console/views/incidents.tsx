/** This page lists the open incidents, both grouped by cause and singly. */
import * as lists from '../../base/operate/list-filters.ts';
import { path, withQuery } from '../api/client.ts';
import type {
  Incident,
  IncidentCause,
  IncidentGroup,
  IncidentSummary,
  ProcessList,
} from '../api/responses.ts';
import { useCan } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { plural } from '../components/format.ts';
import { Card, CutNotice, Empty, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table, FilteredTable } from '../components/table.tsx';
import { Count, ElementName, ownerOf, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';
import { LetGo } from './instance/interrupted-calls.tsx';
import { RetryAll } from './retry-all.tsx';
import { OwnerLink } from './task.tsx';

const KINDS: Readonly<Record<IncidentCause['kind'], string>> = {
  'instance-failed': 'Instance failed',
  'task-terminal': 'Task out of attempts',
  'delivery-poisoned': 'Delivery out of attempts',
  'outcome-unknown': 'Outcome unknown',
  'dead-letter': 'Dead letter',
};

export function Incidents() {
  const { kind, code, processId, elementId } = query();
  const filter = { kind, code, processId, elementId };
  const summary = useApi<IncidentSummary>(withQuery('/sutra/incidents/summary', filter));
  const processes = useApi<ProcessList>('/sutra/processes', 'never').data;
  const isFiltered = Object.values(filter).some(Boolean);
  return (
    <Page
      title="Incidents"
      summary={
        summary.data &&
        `${plural(summary.data.incidentCount, 'open incident')}${isFiltered ? ' with this cause' : ''}`
      }
      actions={
        isFiltered && (
          <a class="button" href="/console/incidents">
            Show all causes
          </a>
        )
      }
    >
      <CutNotice isCut={summary.data?.isCut} />
      <Card title="By cause">
        <Loaded of={summary}>{({ groups }) => <CauseTable groups={groups} processes={processes} />}</Loaded>
      </Card>
      <Card title="Oldest first">
        <FilteredTable<Incident>
          url="/sutra/incidents"
          list={lists.incidents}
          field="incidents"
          filter={filter}
          empty="No open incident."
          columns={[
            [
              'Subject',
              (row) => (
                <TwoLines below={ownerOf(row)}>
                  <Subject {...row} />
                </TwoLines>
              ),
            ],
            ['Problem', (row) => <TwoLines below={row.message}>{KINDS[row.kind]}</TwoLines>],
            ['Where', (row) => <Where cause={row} processes={processes} />],
            ['Raised', ({ createdAt }) => <Time at={createdAt} />],
            ['Actions', (row) => <Actions {...row} />, 'actions'],
          ]}
        />
      </Card>
    </Page>
  );
}

function Subject({ instanceId, subjectId, ...rest }: Incident) {
  if (instanceId !== null) return <OwnerLink instanceId={instanceId} {...rest} />;
  return (
    <a class="strong" href={path`/console/dead-letters/${subjectId ?? ''}`}>
      Dead letter
    </a>
  );
}

function Actions({ instanceId, callNumber }: Incident) {
  if (!useCan('operate') || instanceId === null || callNumber === undefined) return null;
  return <LetGo instanceId={instanceId} number={callNumber} />;
}

function Where({ cause, processes }: { cause: IncidentCause; processes: ProcessList | undefined }) {
  if (cause.processId === null) return <span class="muted">–</span>;
  const process = processes?.processes.find(({ id }) => id === cause.processId);
  return (
    <TwoLines below={process?.name ?? cause.processId}>
      <ElementName deploymentId={process?.deploymentId} {...cause} />
    </TwoLines>
  );
}

export function CauseTable({
  groups,
  processes,
}: {
  groups: readonly IncidentGroup[];
  processes: ProcessList | undefined;
}) {
  if (groups.length === 0) return <Empty>Nothing needs attention.</Empty>;
  const linkOf = ({ count: _, ...cause }: IncidentGroup): string => withQuery('/console/incidents', cause);
  return (
    <Table
      rows={groups}
      keyOf={linkOf}
      empty=""
      columns={[
        [
          'Cause',
          (row) => (
            <TwoLines below={row.code}>
              <a class="strong" href={linkOf(row)}>
                {KINDS[row.kind]}
              </a>
            </TwoLines>
          ),
        ],
        ['Where', (row) => <Where cause={row} processes={processes} />],
        ['Incidents', ({ count }) => <Count value={count} isBad />, 'number'],
        ['Actions', (row) => <RetryAll group={row} />, 'actions'],
      ]}
    />
  );
}
