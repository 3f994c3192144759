/** `sutra instance move` moves a token to another element, in one instance or in many. A dry run shows the effects. */
import { InvalidArgumentError, type Command } from 'commander';
import { isObject } from '../../base/plain-data.ts';
import { parseExactJson } from '../../definitions/data/values/exact-json.ts';
import { rowOf, stringField, type Row } from '../client/row.ts';
import { openInstances, withSetOptions } from './change-commands.ts';
import {
  count,
  EXIT_REFUSED,
  note,
  noteWarnings,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  terminalWidth,
  uuid,
} from './command.ts';
import { hasFilter } from './filters.ts';
import { runChange, type ChangeCommand, type ChangeOptions } from './run-change.ts';
import { formatMovePreview } from './views/move-view.ts';

interface MoveOptions extends ChangeOptions {
  readonly from: string;
  readonly to: string;
  readonly token?: number;
  readonly variables?: Row;
}

function fieldsOf({ from, to, token, variables: written, abandon }: ChangeOptions): Row {
  return { moves: [{ from, to, tokenId: token }], variables: written, abandon };
}

const move: ChangeCommand = {
  name: 'instance move',
  description: 'Put a token of an instance at another element of the same process or sub-process.',
  noun: 'instance',
  idField: 'instanceId',
  send: (client, id, { dryRun, reason, ...options }) =>
    client.post(`/admin/instances/${id}/move`, { ...fieldsOf(options), dryRun, reason }),
  operation: (options) => ({ action: 'move', ...fieldsOf(options) }),
  found: { ...openInstances, fixed: ({ from }) => ({ elementId: String(from) }) },
};

export function moveCommand(): Command {
  const command = operateCommand(move.name)
    .description(move.description)
    .argument('[id]', 'the instance', uuid)
    .requiredOption('--from <element>', 'the element where the token is')
    .requiredOption('--to <element>', 'the element at which it continues')
    .option('--token <number>', 'which token, when several are there', count)
    .option('--variables <json>', 'variables of the process that are written first', variables)
    .option(
      '--abandon',
      'move even if that interrupts a call that can have its effect; nothing awaits or undoes it',
    )
    .option('--reason <text>', 'the reason, which the history records');
  const refuse = (message: string): never => command.error(`error: ${message}`);
  return withSetOptions(command, move).action((id: string | undefined, options: MoveOptions) => {
    if (id === undefined) return runChange(move, [], options, refuse);
    if (
      (options.all ?? options.limit ?? options.detach) !== undefined ||
      hasFilter(openInstances.filters, options)
    )
      return refuse('give an id or filters, not both');
    return runAgainstEngine(options, async (client) =>
      report(id, await move.send(client, id, options), options),
    );
  });
}

function report(id: string, answer: Row, { json, dryRun }: MoveOptions): void {
  const hasFailed = stringField(answer, 'status') === 'failed';
  if (hasFailed) process.exitCode = EXIT_REFUSED;
  if (json === true) {
    printJson(answer);
    return;
  }
  const preview = rowOf(answer, 'preview');
  if (dryRun === true) {
    print(formatMovePreview(answer, preview ?? {}, terminalWidth()));
    note('a dry run: nothing was changed');
    return;
  }
  noteWarnings(answer);
  if (hasFailed) note(`${id}  moved, and failed: sutra instance show ${id}`);
  else print(`${id}  ${stringField(answer, 'status') ?? 'moved'}`);
}

/** Parses an argument that must be a JSON object, and keeps all digits of its numbers. */
function variables(text: string): Row {
  const parsed = parseExactJson(new TextEncoder().encode(text));
  if (parsed.ok && isObject(parsed.value)) return parsed.value;
  throw new InvalidArgumentError(`It must be a JSON object${parsed.ok ? '' : `; ${parsed.message}`}.`);
}
