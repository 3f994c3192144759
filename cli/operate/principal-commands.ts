/** `sutra whoami`, and the commands that create, change and delete principals and keys. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { parseDuration } from '../../base/iso8601.ts';
import { isUuid } from '../../base/new-id.ts';
import { parseGrant } from '../../config/roles.ts';
import { Refusal, type EngineClient } from '../client/engine-client.ts';
import { rowsOf, shown, type Row } from '../client/row.ts';
import { grantsOf, groupsOf } from './columns.ts';
import { note, operateCommand, runAndShow, terminalWidth, uuid, type OperateOptions } from './command.ts';
import { principalList } from './pages.ts';
import { formatSheet, onOneLine, type Fact } from './table.ts';

interface FieldOptions extends OperateOptions {
  readonly grant?: readonly Row[];
  readonly group?: readonly string[];
  /** The flag `--no-subject` makes this false. The same holds for the groups. */
  readonly subject?: string | false;
  readonly groups?: boolean;
  readonly name?: string;
  readonly disable?: true;
  readonly enable?: true;
  readonly actsForUsers?: boolean;
}

const WHO = ['<principal>', 'its name or id'] as const;

export function principalCommands(): readonly Command[] {
  const whoami = operateCommand('whoami')
    .description('Show the principal that your key or token belongs to.')
    .action((options: OperateOptions) =>
      runAndShow(
        options,
        (client) => client.get('/sutra/me'),
        (me) => (me['id'] === null ? 'anonymous: authentication is off' : sheetOf(me)),
      ),
    );
  const remove = operateCommand('principal delete')
    .description('Delete a principal and its keys.')
    .argument(...WHO)
    .action((who: string, options: OperateOptions) =>
      runOn(
        who,
        options,
        (client, path) => client.delete(path),
        (row) => `deleted ${onOneLine(shown(row, 'name'))}`,
      ),
    );
  return [whoami, showCommand(), createCommand(), updateCommand(), remove, ...keyCommands()];
}

function showCommand(): Command {
  return operateCommand('principal show')
    .description('Show a principal with its grants and keys.')
    .argument(...WHO)
    .action((who: string, options: OperateOptions) =>
      runOn(
        who,
        options,
        async (client, path) => ({ ...(await client.get(path)), ...(await client.get(`${path}/keys`)) }),
        sheetOf,
      ),
    );
}

function withFields(command: Command): Command {
  return command
    .option(
      '--grant <grant>',
      'role[:tenant[/module[/channel+channel]]], where * is any; may be repeated',
      grants,
    )
    .option(
      '--group <name>',
      'a group for user tasks; may be repeated',
      (name, before: string[] | undefined) => [...(before ?? []), name],
    )
    .option('--subject <sub>', 'link the OIDC tokens with this subject')
    .option(
      '--acts-for-users',
      'record the user that it names when it completes a user task, as for a portal',
    );
}

function createCommand(): Command {
  return withFields(operateCommand('principal create'))
    .description('Create a principal: a person or a program, with its roles.')
    .argument('<name>', 'unique; the audit log shows it')
    .action((name: string, options: FieldOptions) =>
      runAndShow(
        options,
        (client) => client.post(principalList.path, { name, grants: [], ...fieldsOf(options) }),
        sheetOf,
      ),
    );
}

function updateCommand(): Command {
  const command = withFields(operateCommand('principal update'))
    .description('Change a principal. --grant and --group replace the whole list.')
    .argument(...WHO)
    .option('--no-subject', 'remove the link')
    .addOption(new Option('--no-groups', 'remove all groups').conflicts('group'))
    .option('--no-acts-for-users', 'record the principal itself again')
    .option('--name <name>', 'rename it')
    .addOption(new Option('--disable', 'refuse its keys and tokens').conflicts('enable'))
    .option('--enable', 'accept them again');
  return command.action((who: string, options: FieldOptions) => {
    const fields = fieldsOf(options);
    if (Object.keys(fields).length === 0) command.error('error: name something to change');
    return runOn(who, options, (client, path) => client.patch(path, fields), sheetOf);
  });
}

function keyCommands(): readonly Command[] {
  const create = operateCommand('principal create-key')
    .description('Create a key for a principal, and print it. It is never shown again.')
    .argument(...WHO)
    .option('--expires <when>', 'an instant, or a duration from now such as P90D (default: never)', expiry)
    .action((who: string, options: OperateOptions & { readonly expires?: string | number }) => {
      return runOn(
        who,
        options,
        async (client, path) => client.post(`${path}/keys`, await keyTerms(client, path, options.expires)),
        (row) => {
          note(`created key ${keyLine(row)}`);
          return shown(row, 'key');
        },
      );
    });
  const revoke = operateCommand('principal revoke-key')
    .description('Revoke a key. Every replica refuses it within 2 seconds.')
    .argument(...WHO)
    .argument('<key-id>', 'as `sutra principal show` shows it', uuid)
    .action((who: string, keyId: string, options: OperateOptions) =>
      runOn(
        who,
        options,
        (client, path) => client.delete(`${path}/keys/${keyId}`),
        () => `revoked ${keyId}`,
      ),
    );
  return [create, revoke];
}

/** Looks the principal up by its name or id, passes its API path to `call`, and prints the response. */
function runOn(
  who: string,
  options: OperateOptions,
  call: (client: EngineClient, path: string) => Promise<Row>,
  format: (answer: Row) => string,
): Promise<void> {
  return runAndShow(
    options,
    async (client) => call(client, `${principalList.path}/${await idOf(client, who)}`),
    format,
  );
}

async function idOf(client: EngineClient, who: string): Promise<string> {
  if (isUuid(who)) return who;
  const [found] = rowsOf(await client.get(principalList.path, { name: who }), principalList.field);
  if (found !== undefined) return shown(found, 'id');
  throw new Refusal(404, 'SUTRA.PRINCIPAL.NOT_FOUND', `there is no principal ${JSON.stringify(who)}`);
}

function fieldsOf({ name, grant, group, groups, subject, disable, enable, actsForUsers }: FieldOptions): Row {
  const fields = {
    name,
    grants: grant,
    groups: groups === false ? [] : group,
    subject: subject === false ? null : subject,
    isDisabled: disable ?? (enable === true ? false : undefined),
    actsForUsers,
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

function grants(text: string, before: readonly Row[] | undefined): readonly Row[] {
  const grant = parseGrant(text);
  if (typeof grant === 'string') throw new InvalidArgumentError(`${grant}.`);
  return [...(before ?? []), Object.fromEntries(Object.entries(grant).filter(([, value]) => value !== null))];
}

/** Turns a duration into milliseconds. Any other string is left for the engine to check. */
function expiry(text: string): string | number {
  if (!text.startsWith('P')) return text;
  const duration = parseDuration(text);
  if (!duration.ok) throw new InvalidArgumentError(`${duration.message}.`);
  const instant = new Date(Date.now() + duration.ms);
  if (Number.isNaN(instant.getTime())) throw new InvalidArgumentError('It is too long.');
  return duration.ms;
}

/** A duration counts from the engine's time, which any answer tells to the second. */
async function keyTerms(client: EngineClient, path: string, expires?: string | number): Promise<Row> {
  if (typeof expires !== 'number') return expires === undefined ? {} : { expiresAt: expires };
  await client.get(path);
  const nowMs = Math.min(Math.max(Date.now(), client.nowMs), client.nowMs + 1_000);
  return { expiresAt: new Date(nowMs + expires).toISOString() };
}

function keyLine(key: Row): string {
  return `${shown(key, 'id')}, ${key['expiresAt'] === null ? 'never expires' : `expires ${shown(key, 'expiresAt')}`}`;
}

function sheetOf(row: Row): string {
  const text = (name: string): Fact => [name, shown(row, name) === '' ? [] : [shown(row, name)]];
  const facts: Fact[] = [
    text('name'),
    text('id'),
    text('subject'),
    ['state', row['isDisabled'] === true ? ['disabled'] : []],
    ['grants', grantsOf(row)],
    ['groups', groupsOf(row)],
    ['acts for', row['actsForUsers'] === true ? ['the users that it names'] : []],
    ['keys', rowsOf(row, 'keys').map(keyLine)],
  ];
  return formatSheet(facts, terminalWidth());
}
