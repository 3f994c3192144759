/** A team's figures by person, group and process. Each count of open tasks links to those tasks. */
import { useState } from 'preact/hooks';
import { withQuery, type Query } from '../../api/client.ts';
import type { Process, TeamFigures } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { formatCount } from '../../components/format.ts';
import { Card } from '../../components/layout.tsx';
import { Table, type Column } from '../../components/table.tsx';
import { Count, Status, TwoLines } from '../../components/values.tsx';
import { Reassign } from './reassign.tsx';

type Counts = TeamFigures['total'];

const OPEN = { name: 'open', label: 'Open', filter: {}, isBad: false } as const;
const OVERDUE = {
  name: 'overdue',
  label: 'Overdue',
  filter: { overdue: true, order: 'due' },
  isBad: true,
} as const;
const UNASSIGNED = {
  name: 'unassigned',
  label: 'Unassigned',
  filter: { assigned: false },
  isBad: false,
} as const;
const OWNERLESS = {
  name: 'ownerless',
  label: 'Ownerless',
  filter: { ownerless: true },
  isBad: true,
} as const;
export const OPEN_FIGURES = [OPEN, OVERDUE, UNASSIGNED, OWNERLESS];

export function tasksAddress(filter: Query): string {
  return withQuery('/console/tasks', { show: 'all', ...filter });
}

/** The share is rounded down, so that 100 % means that no task was late. */
export function shareInTime({ inTime, late }: Counts): string {
  return inTime + late === 0 ? '–' : `${Math.floor((100 * inTime) / (inTime + late))} %`;
}

function countColumns<Row extends Counts>(
  figures: typeof OPEN_FIGURES,
  filterOf: (row: Row) => Query,
): Column<Row>[] {
  const links = figures.map(({ name, label, filter, isBad }): Column<Row> => {
    const cell = (row: Row) => {
      const count = <Count value={row[name]} isBad={isBad} />;
      return row[name] === 0 ? count : <a href={tasksAddress({ ...filterOf(row), ...filter })}>{count}</a>;
    };
    return [label, cell, 'number'];
  });
  const share = (row: Row) => {
    const dueCount = row.inTime + row.late;
    return dueCount === 0 ? '–' : `${shareInTime(row)} of ${formatCount(dueCount)}`;
  };
  return [
    ...links,
    ['Done', (row) => <Count value={row.inTime + row.late + row.withoutDue} />, 'number'],
    ['In time', share, 'number'],
  ];
}

export function TeamTables({ figures, processes }: { figures: TeamFigures; processes: readonly Process[] }) {
  const { tenant } = figures;
  const nameOf = ({ module, processId }: TeamFigures['processes'][number]) =>
    processes.find((each) => each.tenant === tenant && each.module === module && each.id === processId)
      ?.name ?? processId;
  return (
    <>
      <People {...figures} />
      <Card title="By group">
        <Table
          rows={figures.groups}
          empty="No task is offered to a group."
          columns={[
            ['Group', ({ name }) => name],
            ...countColumns<TeamFigures['groups'][number]>([OPEN, OVERDUE, UNASSIGNED], ({ name }) => ({
              tenant,
              candidateGroup: name,
            })),
          ]}
        />
      </Card>
      <Card title="By process">
        <Table
          rows={figures.processes}
          empty="No task is open, and none was done in this period."
          columns={[
            ['Process', (row) => <TwoLines below={row.module}>{nameOf(row)}</TwoLines>],
            ...countColumns<TeamFigures['processes'][number]>(OPEN_FIGURES, ({ module, processId }) => ({
              tenant,
              module,
              processId,
            })),
          ]}
        />
      </Card>
    </>
  );
}

type Person = TeamFigures['people'][number];

export function isUnknownAssignee({ isKnown, open }: Person): boolean {
  return isKnown === false && open > 0;
}

function People({ tenant, people }: TeamFigures) {
  // The dialog stands outside the table, because a person's row may go once their tasks have moved.
  const [from, setFrom] = useState<string | null>(null);
  const columns: Column<Person>[] = [
    [
      'Person',
      (row) => (
        <>
          {row.name} {isUnknownAssignee(row) && <Status value="not known" tone="warn" />}
        </>
      ),
    ],
    ...countColumns<Person>([OPEN, OVERDUE], ({ name }) => ({ tenant, assignee: name })),
  ];
  const button = ({ name, open }: Person) =>
    open > 0 && (
      <button type="button" aria-label={`Reassign the tasks of ${name}`} onClick={() => setFrom(name)}>
        Reassign
      </button>
    );
  if (useCan('instances:write')) columns.push(['Actions', button, 'actions']);
  return (
    <Card title="By person">
      <Table rows={people} keyOf={({ name }) => name} columns={columns} empty="No task is assigned." />
      {from !== null && <Reassign tenant={tenant} from={from} onClose={() => setFrom(null)} />}
    </Card>
  );
}
