import { InvalidArgumentError, type Command } from 'commander';
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { rowOf, shown, type Row } from '../client/row.ts';
import { openInstances, withSetOptions } from './change-commands.ts';
import { count, note, noteWarnings, operateCommand, runAndShow, uuid } from './command.ts';
import { hasFilter } from './filters.ts';
import { runChange, type ChangeCommand, type ChangeOptions } from './run-change.ts';

const set: ChangeCommand = {
  name: 'instance set',
  description: 'Set variables of running or failed instances.',
  noun: 'instance',
  idField: 'instanceId',
  done: 'set',
  send: (client, id, { variables, token, seenFrom, type, reason, dryRun }) =>
    client.post(`/sutra/instances/${id}/variables`, {
      variables,
      tokenId: token,
      elementId: seenFrom,
      types: type,
      reason,
      dryRun,
    }),
  found: openInstances,
};

export function setCommand(): Command {
  const command = operateCommand(set.name)
    .description(set.description)
    .argument('[id]', 'the instance, unless filters select many', (text) =>
      text.includes('=') ? withVariable(text) : uuid(text),
    )
    .argument(
      '[name=json...]',
      `variables with their values, such as amount=90 or 'speed="standard"'`,
      withVariable,
    )
    .option('--seen-from <element>', 'set the variables that this step sees, such as one in a called flow')
    .option('--token <number>', 'set the variables as seen from this token, such as one inside a loop', count)
    .option(
      '--type <path=type>',
      'read this string as that type, as in order.due=date; may be repeated',
      withType,
    )
    .option('--reason <text>', 'the reason, which the history records');
  const refuse = (message: string): never => command.error(`error: ${message}`);
  return withSetOptions(command, set).action(
    (first: string | Row | undefined, others: Row | undefined, options: ChangeOptions) => {
      const names = Object.keys(others ?? {});
      if (typeof first === 'object') {
        const twice = names.find((name) => Object.hasOwn(first, name));
        if (twice !== undefined) return refuse(`${twice} is given twice`);
        if (options['token'] !== undefined)
          return refuse('--token needs an id; with filters, use --seen-from');
        return runChange(set, [], { ...options, variables: { ...first, ...others } }, refuse);
      }
      if (first === undefined || names.length === 0) return refuse("missing required argument 'name=json'");
      if ((options.all ?? options.limit) !== undefined || hasFilter(openInstances.filters, options))
        return refuse('give an id or filters, not both');
      return setOne(first, { ...options, variables: others });
    },
  );
}

function setOne(id: string, options: ChangeOptions): Promise<void> {
  return runAndShow(
    options,
    async (client) => {
      const answer = await set.send(client, id, options);
      noteWarnings(rowOf(answer, 'preview') ?? answer);
      if (options.dryRun === true) note('a dry run: nothing was changed');
      return answer;
    },
    (answer) => `${id}  ${shown(answer, 'status')}`,
  );
}

function withType(text: string, before: Row = {}): Row {
  const [, path, type] = /^(.+)=([^=]+)$/s.exec(text) ?? [];
  if (path === undefined) throw new InvalidArgumentError('It must be path=type, such as order.due=date.');
  return { ...before, [path]: type };
}

/** A value that is not JSON is refused, so that a mistyped number or object does not become a string. */
function withVariable(text: string, before: Row = {}): Row {
  const [, name, json = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  const parsed = parseExactJsonText(json);
  if (name === undefined || !parsed.ok)
    throw new InvalidArgumentError(
      `It must be a name and a JSON value. A string needs double quotes, as in 'speed="standard"'.`,
    );
  if (name.includes('.')) throw new InvalidArgumentError('It sets a whole variable, and not a field of one.');
  if (Object.hasOwn(before, name)) throw new InvalidArgumentError(`${name} is given twice.`);
  return { ...before, [name]: parsed.value };
}
