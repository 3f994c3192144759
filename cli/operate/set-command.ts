import { InvalidArgumentError, type Command } from 'commander';
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { shown, type Row } from '../client/row.ts';
import { count, noteWarnings, operateCommand, runAndShow, uuid, type OperateOptions } from './command.ts';

interface SetOptions extends OperateOptions {
  readonly token?: number;
  readonly keepTypes?: true;
  readonly reason?: string;
}

export function setCommand(): Command {
  return operateCommand('instance set')
    .description('Set variables of a running or failed instance.')
    .argument('<id>', 'the instance', uuid)
    .argument(
      '<name=json...>',
      `variables with their values, such as amount=90 or 'speed="standard"'`,
      withVariable,
    )
    .option('--token <number>', 'set the variables as seen from this token, such as one inside a loop', count)
    .option('--keep-types', 'read a string in the place of a date, a time or a duration as one')
    .option('--reason <text>', 'the reason, which the history records')
    .action((id: string, variables: Row, options: SetOptions) =>
      runAndShow(
        options,
        (client) =>
          client
            .post(`/sutra/instances/${id}/variables`, {
              variables,
              tokenId: options.token,
              keepTypes: options.keepTypes,
              reason: options.reason,
            })
            .then(noteWarnings),
        (answer) => `${id}  ${shown(answer, 'status')}`,
      ),
    );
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
