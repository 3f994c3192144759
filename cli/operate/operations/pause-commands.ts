/** `sutra instance pause` and `sutra instance resume`. */
import type { Command } from 'commander';
import { numberOf, rowOf, rowsOf, shown, type Row } from '../../client/row.ts';
import { changeCommand, openInstances } from '../change-commands.ts';
import { inWords, type ChangeResult } from '../changes.ts';
import { openInstanceFilters } from '../filters.ts';
import type { ChangeCommand, Selection } from '../run-change.ts';
import { formatTable, type Column } from '../table.ts';
import { formatPreviews } from '../views/migrate-view.ts';

/** Each command selects only the instances that it can change, so neither has the filter `--paused`. */
function selection(isPaused: boolean): Selection {
  return {
    ...openInstances,
    fixed: () => ({ paused: String(isPaused) }),
    filters: openInstanceFilters.filter(({ option }) => option.long !== '--paused'),
  };
}

const pause: ChangeCommand = {
  name: 'instance pause',
  description:
    'Pause instances. No task is handed out, nothing is sent and no timer fires; running work may finish, and its result is kept.',
  noun: 'instance',
  idField: 'instanceId',
  done: 'paused',
  send: (client, id, { reason }) => client.post(`/admin/instances/${id}/pause`, { reason }),
  operation: () => ({ action: 'pause' }),
  previewOfNamed: {
    send: (client, id, { reason }) => client.post(`/admin/instances/${id}/pause`, { reason, dryRun: true }),
    format: (results, width) => formatPreviews('pause', results, width),
    verb: 'paused',
  },
  found: selection(false),
};

const resume: ChangeCommand = {
  name: 'instance resume',
  description:
    'Resume paused instances. Each takes its kept results first, then what has become due, oldest first. --dry-run lists these.',
  noun: 'instance',
  idField: 'instanceId',
  done: 'resumed',
  send: (client, id, { reason }) => client.post(`/admin/instances/${id}/resume`, { reason }),
  operation: () => ({ action: 'resume' }),
  preview: {
    send: (client, id) => client.post(`/admin/instances/${id}/resume`, { dryRun: true }),
    format: (results, width) => formatTable(results.flatMap(dueRows), dueColumns, width),
    verb: 'resumed',
  },
  found: selection(true),
};

export function pauseCommands(): readonly Command[] {
  return [
    changeCommand(pause).option('--reason <text>', 'the reason, which readers see and the history records'),
    changeCommand(resume).option('--reason <text>', 'the reason, which the history records'),
  ];
}

const dueColumns: readonly Column<Row>[] = [
  { title: 'ID', value: (row) => shown(row, 'id'), isWhole: true },
  { title: 'WOULD TAKE', value: kindOf, isWhole: true },
  { title: 'ELEMENT', value: (row) => shown(row, 'elementId') },
  { title: 'SINCE', value: (row) => shown(row, 'since'), isWhole: true },
  { title: 'WHAT', value: (row) => shown(row, 'name') },
];

function kindOf(row: Row): string {
  const count = numberOf(row, 'count');
  return count === null ? shown(row, 'kind') : inWords(count, shown(row, 'kind'));
}

function dueRows({ id, answer, error }: ChangeResult): readonly Row[] {
  if (error !== null) return [{ id, kind: 'refused', name: `${error.detail} [${error.code}]` }];
  const preview = rowOf(answer ?? {}, 'preview') ?? {};
  const failure = rowOf(preview, 'failure');
  const rows = rowsOf(preview, 'due').map((due) => ({ id, ...due }));
  const ending =
    failure === null ? '' : `would be failed at ${shown(failure, 'elementId')}: ${shown(failure, 'code')}`;
  if (rows.length === 0) return [{ id, kind: 'nothing', name: ending }];
  return ending === '' ? rows : [...rows, { id, name: ending }];
}
