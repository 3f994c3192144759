/** `sutra instance retry` repeats the failed steps of instances, or the tasks and deliveries of stuck ones. */
import { Option, type Command } from 'commander';
import { isStepPath } from '../../../base/operate/step-names.ts';
import { shellWord } from '../../../base/quote-text.ts';
import type { EngineClient } from '../../client/engine-client.ts';
import { rowOf, type Row } from '../../client/row.ts';
import { changeCommand } from '../change-commands.ts';
import { inWords } from '../changes.ts';
import { instanceColumns } from '../columns.ts';
import { note } from '../command.ts';
import { failedInstanceFilters, queryOf, type Filter } from '../filters.ts';
import { incidentList, instanceList, readRows } from '../pages.ts';
import type { ChangeCommand, ChangeOptions } from '../run-change.ts';

/** The note on stuck instances looks at no more than this many. */
const MAX_COUNTED = 1_000;

const FAILED = { status: 'failed' };
/** The engine applies `--code` and `--element` only to failed instances, so `hasMatchingIncident` does it for these. */
const STUCK = { status: 'running', stuck: 'true', failureCode: undefined, failureElement: undefined };

const stuckFilter: Filter = {
  option: new Option(
    '--stuck',
    'also select stuck instances, and retry their tasks and deliveries',
  ).conflicts(['detach', 'stopWhenFailing']),
  query: () => ({}),
};

const retry: ChangeCommand = {
  name: 'instance retry',
  description:
    'Run failed instances again from where they failed, once the cause is gone. Given the id of a stuck instance, retry its tasks and deliveries.',
  noun: 'instance',
  idField: 'instanceId',
  send: (client, id, { reason }) =>
    client.post(`/admin/instances/${id}/retry`, reason === undefined ? undefined : { reason }),
  prepare: (client, _, options) => withIncidentsAtPath(client, options),
  operation: ({ stuck }) => (stuck === true ? null : { action: 'retry' }),
  found: {
    route: instanceList,
    state: ({ stuck }) => (stuck === true ? [FAILED, STUCK] : [FAILED]),
    isMeant: (row, options) => row['status'] === 'failed' || hasMatchingIncident(row, options),
    filters: [...failedInstanceFilters, stuckFilter],
    columns: instanceColumns,
  },
};

export function retryCommand(): Command {
  const command: Command = changeCommand({
    ...retry,
    noteLeft: (client, options) => noteStuck(command, client, options),
  });
  return command.option('--reason <text>', 'the reason, which the history records');
}

/** An instance's row has only the bare id of its incident's step, so the list of incidents must say which ones a path means. */
async function withIncidentsAtPath(client: EngineClient, options: ChangeOptions): Promise<ChangeOptions> {
  const { failureElement: elementId, failureCode: code, tenant } = queryOf(failedInstanceFilters, options);
  if (!isStepPath(elementId)) return options;
  const { rows } = await readRows(client, incidentList, { elementId, code, tenant }, null);
  return { ...options, idsAtPath: new Set(rows.map((row) => row['instanceId'])) };
}

function hasMatchingIncident(instance: Row, options: ChangeOptions): boolean {
  if (options['idsAtPath'] instanceof Set) return options['idsAtPath'].has(instance['id']);
  const { code, elementId } = rowOf(instance, 'incident') ?? {};
  return (options['code'] ?? code) === code && (options['element'] ?? elementId) === elementId;
}

async function noteStuck(command: Command, client: EngineClient, options: ChangeOptions): Promise<void> {
  if (options['stuck'] === true) return;
  const query = { ...queryOf(failedInstanceFilters, options), ...STUCK };
  const { rows, nextCursor } = await readRows(client, instanceList, query, MAX_COUNTED);
  const count = rows.filter((row) => hasMatchingIncident(row, options)).length;
  if (count === 0 && nextCursor === null) return;
  const left =
    count === 0
      ? 'any stuck instances'
      : `${nextCursor === null ? '' : 'at least '}${inWords(count, 'stuck instance')}`;
  note(`this leaves out ${left}, whose tasks or deliveries need new attempts; to retry those too:`);
  note(`  ${['sutra instance retry --stuck', ...repeatedOptions(command)].join(' ')}`);
}

/** These options are not repeated. A header may hold a credential. */
const NOT_REPEATED: ReadonlySet<string> = new Set(['header', 'limit', 'dryRun', 'detach', 'stopWhenFailing']);

function repeatedOptions(command: Command): readonly string[] {
  return command.options.flatMap((option) => {
    const name = option.attributeName();
    if (NOT_REPEATED.has(name) || command.getOptionValueSource(name) !== 'cli') return [];
    const flag = `--${option.name()}`;
    return option.isBoolean() ? flag : `${flag} ${shellWord(String(command.getOptionValue(name)))}`;
  });
}
