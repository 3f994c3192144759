/** Defines the verb `list` of each noun, and `sutra audit`. Each prints a table or JSON. */
import { Option, type Command } from 'commander';
import * as lists from '../../base/operate/list-filters.ts';
import type { EngineClient } from '../client/engine-client.ts';
import { numberOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { auditCommands } from './audit-commands.ts';
import {
  auditColumns,
  contractColumns,
  deadLetterColumns,
  deliveryColumns,
  deploymentColumns,
  incidentColumns,
  incidentGroupColumns,
  instanceColumns,
  messageColumns,
  operationColumns,
  principalColumns,
  releaseColumns,
  runColumns,
  scheduleColumns,
  taskColumns,
  timerStartColumns,
  withAskedColumns,
  workerColumns,
  userTaskColumns,
  type Columns,
} from './columns.ts';
import {
  count,
  note,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  terminalWidth,
  type OperateOptions,
} from './command.ts';
import { addFilters, instanceFilters, queryOf, userTaskFilters, type Filter, filtersOf } from './filters.ts';
import {
  auditList,
  deadLetterList,
  deliveryList,
  incidentList,
  incidentSummary,
  instanceList,
  messageList,
  noteFilterWarnings,
  principalList,
  readRows,
  releaseList,
  runList,
  taskList,
  workerList,
  userTaskList,
  type ListRoute,
} from './pages.ts';
import { formatTable, onOneLine } from './table.ts';
import { deliveryNotes, scheduleNotes, timerStartNotes } from './views/row-notes.ts';

interface ListCommand {
  readonly name: string;
  readonly description: string;
  readonly route: ListRoute;
  readonly filters: readonly Filter[];
  readonly columns: Columns;
  /** The hint tells the operator what can be done about the rows. */
  readonly hint?: string;
  /** Returns lines about the rows that need attention. They go to standard error, so the table stays as programs read it. */
  readonly notes?: (rows: readonly Row[]) => readonly string[];
  readonly verbs?: () => readonly Command[];
  /** With `--summary`, the same filters give groups instead. */
  readonly summary?: { readonly route: ListRoute; readonly columns: Columns };
}

const principals: ListCommand = {
  name: 'principal list',
  description: 'List principals by name.',
  route: principalList,
  filters: [],
  columns: principalColumns,
};

const withWaits: Filter = {
  option: new Option(
    '--waits',
    'add where each instance waits, also inside the processes that it has called',
  ),
  query: () => ({ waits: 'true' }),
};

const withEnds: Filter = {
  option: new Option('--with-ends', 'add the ends that each ended instance has reached'),
  query: () => ({}),
};

const commands: readonly ListCommand[] = [
  {
    name: 'instance list',
    description: 'List process instances, newest first.',
    route: instanceList,
    filters: [...instanceFilters, withWaits, withEnds],
    columns: instanceColumns,
  },
  {
    name: 'operation list',
    description: 'List operations on sets of instances, newest first.',
    route: { path: '/sutra/operations', field: 'operations' },
    filters: filtersOf(lists.operations),
    columns: operationColumns,
  },
  {
    name: 'task list',
    description: 'List the tasks for workers, oldest first.',
    route: taskList,
    filters: filtersOf(lists.tasks),
    columns: taskColumns,
  },
  {
    name: 'user-task list',
    description: 'List open user tasks, oldest first, or completed ones.',
    route: userTaskList,
    filters: userTaskFilters,
    columns: userTaskColumns,
  },
  {
    name: 'incident list',
    description: 'List the failures that wait for a person, oldest first.',
    route: incidentList,
    filters: filtersOf(lists.incidents),
    columns: incidentColumns,
    summary: { route: incidentSummary, columns: incidentGroupColumns },
    hint: [
      'The id is what these take, once the cause is gone:',
      '  instance-failed    sutra instance show|retry|cancel',
      '  task-terminal      sutra task show|retry|resolve|discard',
      '  delivery-poisoned  sutra delivery retry|resolve|discard',
      '  dead-letter        sutra dead-letter show|retry|discard',
      '  outcome-unknown    sutra instance show|resolve',
    ].join('\n'),
  },
  {
    name: 'delivery list',
    description: 'List the outgoing messages that have not been delivered, oldest first.',
    route: deliveryList,
    filters: filtersOf(lists.deliveries),
    columns: deliveryColumns,
    notes: deliveryNotes,
  },
  {
    name: 'dead-letter list',
    description: 'List the inputs that the engine could not process, oldest first.',
    route: deadLetterList,
    filters: filtersOf(lists.deadLetters),
    columns: deadLetterColumns,
  },
  {
    name: 'message list',
    description: 'List buffered and queued messages, oldest first.',
    route: messageList,
    filters: filtersOf(lists.bufferedMessages),
    columns: messageColumns,
  },
  {
    name: 'job list',
    description: 'List jobs by their runs, newest first. A job that was enqueued alone has a run of its own.',
    route: runList,
    filters: filtersOf(lists.runs),
    columns: runColumns,
  },
  {
    name: 'schedule list',
    description: 'List schedules, with their next time and the outcome of their last one.',
    route: { path: '/sutra/schedules', field: 'schedules', isLarge: true },
    filters: filtersOf(lists.schedules),
    columns: scheduleColumns,
    notes: scheduleNotes,
  },
  {
    name: 'timer-start list',
    description: 'List the timer starts of active deployments, with their next time.',
    route: { path: '/sutra/timer-starts', field: 'timerStarts' },
    filters: filtersOf(lists.timerStarts),
    columns: timerStartColumns,
    notes: timerStartNotes,
  },
  {
    name: 'contract list',
    description: 'List the contracts that are published or deployed.',
    route: { path: '/sutra/contracts', field: 'contracts' },
    filters: filtersOf(lists.contracts),
    columns: contractColumns,
  },
  {
    name: 'deployment list',
    description: 'List deployments, newest first.',
    route: { path: '/sutra/deployments', field: 'deployments' },
    filters: filtersOf(lists.deployments),
    columns: deploymentColumns,
  },
  principals,
  {
    name: 'audit',
    description: 'List who changed what, newest first.',
    route: auditList,
    filters: filtersOf(lists.auditEntries),
    columns: auditColumns,
    verbs: auditCommands,
  },
  {
    name: 'release list',
    description: 'List the releases of workers, newest first.',
    route: releaseList,
    filters: filtersOf(lists.releases),
    columns: releaseColumns,
  },
  {
    name: 'worker list',
    description: 'List registered workers, and the others that have fetched within a minute.',
    route: workerList,
    filters: filtersOf(lists.workers),
    columns: workerColumns,
  },
];

const DEFAULT_LIMIT = 50;

interface ListOptions extends OperateOptions, Readonly<Record<string, unknown>> {
  readonly limit: number;
  readonly all?: true;
  readonly cursor?: string;
  readonly summary?: true;
}

export function listCommands(): readonly Command[] {
  return commands.map((list) => {
    const command = addFilters(operateCommand(list.name).description(list.description), list.filters)
      .option('--limit <number>', 'list at most this many rows', count, DEFAULT_LIMIT)
      .addOption(new Option('--all', 'all rows, however many').conflicts('limit'))
      .option(
        '--cursor <text>',
        'continue from the `nextCursor` of an earlier --json output; give the same filters',
      )
      .action((options: ListOptions) =>
        options.summary === true
          ? runSummary(list, options)
          : runAgainstEngine(options, (client) => printList(client, list, options)),
      );
    for (const verb of list.verbs?.() ?? []) command.addCommand(verb);
    if (list.summary === undefined) return command;
    const summary = new Option('--summary', 'count by kind, code, process and element, largest group first');
    return command.addOption(summary.conflicts(['limit', 'all', 'cursor']));
  });
}

function runSummary({ name, route, filters, summary }: ListCommand, options: ListOptions): Promise<void> {
  return runAgainstEngine(options, async (client) => {
    if (summary === undefined) throw new Error(`there is no summary of ${name}`);
    const query = queryOf(filters, options);
    const answer = noteFilterWarnings(client, query, await client.get(summary.route.path, query));
    if (options.json === true) {
      printJson(answer);
      return;
    }
    const groups = rowsOf(answer, summary.route.field);
    if (groups.length === 0) {
      note(`no ${plural(route)}`);
      return;
    }
    print(formatTable(groups, summary.columns(client.nowMs), terminalWidth()));
    note(
      `${String(numberOf(answer, 'incidentCount'))} ${plural(route)}${answer['isCut'] === true ? ', also in groups that are not shown' : ''}`,
    );
  });
}

async function printList(client: EngineClient, list: ListCommand, options: ListOptions): Promise<void> {
  const query = { ...queryOf(list.filters, options), cursor: options.cursor };
  const limit = options.all === true ? null : options.limit;
  const { rows, ...rest } = await readRows(client, list.route, query, limit);
  if (options.json === true) {
    printJson({ [list.route.field]: rows, ...rest });
    return;
  }
  const { nextCursor, search, warnings = [] } = rest;
  const columns = list.route === instanceList ? withAskedColumns(options) : list.columns;
  if (rows.length === 0) note(`no ${plural(list.route)}${nextCursor === null ? '' : ' so far'}`);
  else print(formatTable(rows, columns(client.nowMs), terminalWidth()));
  if (search !== undefined) note(searchNote(search, nextCursor));
  else if (nextCursor !== null) note(`${String(rows.length)} are shown; there are more: --limit, --all`);
  for (const line of list.notes?.(rows) ?? []) note(line);
  for (const warning of warnings) note(`warning: ${onOneLine(warning)}`);
  if (list.hint !== undefined && rows.length > 0) note(`\n${list.hint}`);
}

function searchNote(search: Row, nextCursor: string | null): string {
  const indexed = [search['indexedPaths']].flat().join(', ');
  const reachedAt = stringField(search, 'reachedAt');
  const covered = [
    `looked in ${stringField(search, 'variable') ?? 'business keys, aliases and all variables'}`,
    indexed !== '' && `used the index of ${indexed}`,
    `read ${shown(search, 'scannedCount')} one by one${reachedAt === null ? '' : `, as far as ${reachedAt}`}`,
    search['isHidden'] === true && 'hidden values never match',
  ];
  const rest = nextCursor === null ? '' : `\nthere may be more: --all, or --cursor ${nextCursor}`;
  return onOneLine(covered.filter(Boolean).join('; ')) + rest;
}

function plural({ field }: ListRoute): string {
  return field.replace(/[A-Z]/g, (capital) => ` ${capital.toLowerCase()}`);
}
