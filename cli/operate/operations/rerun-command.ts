/** `sutra instance rerun` starts copies of ended instances. A dry run lists the effects that they may repeat. */
import { Option, type Command } from 'commander';
import * as lists from '../../../base/operate/list-filters.ts';
import { OUTSIDE_START_WARNING, RERUN_NOTES } from '../../../base/operate/rerun-words.ts';
import type { EngineClient } from '../../client/engine-client.ts';
import { rowsOf, shown, type Row } from '../../client/row.ts';
import { changeCommand } from '../change-commands.ts';
import { resultLine, type ChangeResult } from '../changes.ts';
import { instanceColumns } from '../columns.ts';
import { note } from '../command.ts';
import { filtersOf, queryOf, type Filter } from '../filters.ts';
import { instanceList, noteFilterWarnings } from '../pages.ts';
import type { ChangeCommand, ChangeOptions } from '../run-change.ts';
import { onOneLine } from '../table.ts';
import { OPERATIONS } from './follow.ts';

const statusFilter: Filter = {
  option: new Option('--status <status>', 'only in this status').choices(['completed', 'terminated']),
  query: (value) => ({ status: String(value) }),
};

const filters = [
  statusFilter,
  ...filtersOf(lists.instances, 'status', 'ids', 'elementId', 'failureCode', 'failureElement'),
];

function fieldsOf(options: ChangeOptions): Row {
  const { from, includeOnce, includeUnknown, includeCopies, includeTriggered, includeUntil } = options;
  return { from, includeOnce, includeUnknown, includeCopies, includeTriggered, includeUntil };
}

const send: ChangeCommand['send'] = (client, id, { dryRun, reason, ...options }) =>
  client.post(`/admin/instances/${id}/rerun`, { ...fieldsOf(options), dryRun, reason });

/** A filter takes at most this many ids. */
const MAX_FILTER_IDS = 200;

/** Named instances, and those of a dry run, are sent one by one. So the engine is first asked whether it refuses them as a set. */
async function checkProcesses(
  client: EngineClient,
  ids: readonly string[],
  options: ChangeOptions,
): Promise<void> {
  const ask = (filter: Row): Promise<Row> =>
    client.post(OPERATIONS, { action: 'rerun', ...fieldsOf(options), filter, dryRun: true, limit: 1 });
  if (ids.length === 0 && options.dryRun === true) await ask(queryOf(filters, options));
  if (ids.length > 1) await ask({ ids: ids.join() });
}

const rerun: ChangeCommand = {
  name: 'instance rerun',
  description: 'Start a copy of each ended instance on the active version, with its final variables.',
  noun: 'instance',
  idField: 'instanceId',
  send,
  operation: (options) => ({ action: 'rerun', ...fieldsOf(options) }),
  prepare: async (client, ids, options) => {
    await checkProcesses(client, ids, options);
    // Only a tenant's first rerun needs no confirmation. A dry run prints the warning among its notes.
    if (options.dryRun !== true && ids.length === 1 && options['includeUntil'] === undefined)
      noteFilterWarnings(client, {}, { warnings: [OUTSIDE_START_WARNING] });
    return options;
  },
  preview: {
    send,
    format: (results) => [...results.flatMap(previewLines), ...RERUN_NOTES].join('\n'),
    verb: 'run again',
  },
  found: {
    route: instanceList,
    state: {},
    isMeant: ({ endedAt, rerunOf, rerunAs, rerunFrom }, { from }) =>
      endedAt !== null && rerunOf === undefined && (rerunAs === undefined || rerunFrom !== from),
    filters,
    columns: instanceColumns,
  },
  noteLeft: (_, { json }) => {
    if (json !== true) note('a filter leaves out copies, and instances that already have this copy');
    return Promise.resolve();
  },
};

export function rerunCommand(): Command {
  return changeCommand(rerun)
    .option('--from <step>', 'begin at this step, such as charge or review/check (default: the start)')
    .option('--include-once', 'let a copy repeat work that has effect: once')
    .option('--include-unknown', 'also run an instance again that has a call of unknown outcome')
    .option('--include-copies', 'also run an instance again that is a copy; needs ids')
    .option('--include-triggered', 'also run an instance again that another one may have started')
    .option(
      '--include-until <instant>',
      'confirm, for instances up to this past time, that none has started another through an outside system',
    )
    .option('--reason <text>', "the reason, which the copy's history records")
    .hook('preAction', (command) => {
      if (command.args.length > MAX_FILTER_IDS)
        command.error(`error: give at most ${MAX_FILTER_IDS} ids, or a filter`);
      if (command.getOptionValue('includeCopies') === true && command.args.length === 0)
        command.error('error: --include-copies goes with ids, because a filter leaves out copies');
    });
}

function previewLines(result: ChangeResult): readonly string[] {
  const { id, answer } = result;
  if (answer === null || answer['duplicate'] === true) return [resultLine(result)];
  const effects = rowsOf(answer, 'effects').map((effect) => `  ${onOneLine(shown(effect, 'message'))}`);
  const outlook = effects.length === 0 ? 'with no effects' : 'and may have these effects:';
  return [`${id}  would run again on version ${shown(answer, 'version')}, ${outlook}`, ...effects];
}
