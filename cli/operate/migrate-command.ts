/** `sutra instance migrate` moves instances to another deployment. A dry run says for each whether that is possible. */
import { InvalidArgumentError, type Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { MIGRATION_CODES } from '../../base/operate/acceptable.ts';
import { acceptOption } from '../client/accept-option.ts';
import type { EngineClient } from '../client/engine-client.ts';
import { rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { changeCommand, openInstances } from './change-commands.ts';
import { readRows } from './pages.ts';
import type { ChangeCommand, ChangeOptions } from './run-change.ts';
import { formatPreviews } from './views/migrate-view.ts';

const migrate: ChangeCommand = {
  name: 'instance migrate',
  description:
    'Let running and failed instances go on with another deployment, their tasks included. One that may come to harm stays where it is.',
  noun: 'instance',
  idField: 'instanceId',
  done: 'migrated',
  prepare: (client, ids, options) =>
    options['to'] === 'latest' ? withLatest(client, ids, options) : Promise.resolve(options),
  send: (client, id, options) => ask(client, id, options, {}),
  operation: ({ to, map, useCurrent, accept }) => ({
    action: 'migrate',
    deploymentId: to,
    elements: map,
    useCurrent,
    accept,
  }),
  preview: {
    send: (client, id, options) => ask(client, id, options, { dryRun: true }),
    format: (results, width) => formatPreviews('migrate', results, width),
    verb: 'migrated',
  },
  found: {
    ...openInstances,
    // Instances that are already on the target deployment are skipped, so that the command can be repeated.
    isMeant: (row, { to }) => stringField(row, 'deploymentId') !== to,
  },
};

export function migrateCommand(): Command {
  return changeCommand(migrate)
    .requiredOption(
      '--to <deployment>',
      'the id of a deployment of the same module, or latest for its active one',
    )
    .option('--map <old=new>', 'an element that has another id there; may be repeated', mapping)
    .option(
      '--use-current <variable>',
      'let new undo steps and keys read its current value, or accept the new value of a key with this name; may be repeated',
      (name: string, before?: readonly string[]) => [...(before ?? []), name],
    )
    .addOption(acceptOption(MIGRATION_CODES))
    .option('--reason <text>', 'the reason, which the history records');
}

/** Replaces `latest` by the active deployment of the one module that the ids or filters mean. */
async function withLatest(
  client: EngineClient,
  ids: readonly string[],
  options: ChangeOptions,
): Promise<ChangeOptions> {
  const meant = await modulesMeant(client, ids, options);
  const query = {
    state: 'active',
    tenant: stringField(options, 'tenant') ?? undefined,
    module: stringField(options, 'module') ?? undefined,
  };
  const { rows } = await readRows(client, { path: '/sutra/deployments', field: 'deployments' }, query, null);
  const [latest, ...others] = rows.filter(
    (row) => meant?.some((each) => moduleOf(each) === moduleOf(row)) ?? true,
  );
  if (latest !== undefined && others.length === 0)
    return { ...options, to: latest['id'], tenant: latest['tenant'], module: latest['module'] };
  const found =
    latest === undefined ? 'none matches' : `these match: ${[latest, ...others].map(moduleOf).join(', ')}`;
  throw new EngineError(
    'SUTRA.CLI.LATEST_UNCLEAR',
    `--to latest needs exactly one module with an active deployment, and ${found}`,
  );
}

/** Returns rows with a tenant and a module, or null if the command line leaves all modules open. */
async function modulesMeant(
  client: EngineClient,
  ids: readonly string[],
  options: ChangeOptions,
): Promise<readonly Row[] | null> {
  const [deploymentId, processId] = [stringField(options, 'deployment'), stringField(options, 'process')];
  // The engine refuses any further instance that is of another module.
  if (ids[0] !== undefined) return [await client.get(`/sutra/instances/${ids[0]}`)];
  if (deploymentId !== null)
    return [await client.get(`/sutra/deployments/${encodeURIComponent(deploymentId)}`)];
  if (processId === null) return null;
  return rowsOf(await client.get('/sutra/processes'), 'processes').filter(({ id }) => id === processId);
}

function moduleOf(row: Row): string {
  return `${shown(row, 'tenant')}/${shown(row, 'module')}`;
}

function ask(client: EngineClient, id: string, options: ChangeOptions, more: Row): Promise<Row> {
  const { to, map, useCurrent, accept, reason } = options;
  return client.post(`/admin/instances/${id}/migrate`, {
    deploymentId: to,
    elements: map,
    useCurrent,
    accept,
    reason,
    ...more,
  });
}

function mapping(
  text: string,
  before: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const [, from = '', to = ''] = /^([^=]+)=([^=]+)$/.exec(text) ?? [];
  if (from === '') throw new InvalidArgumentError('It must be old=new, such as check=review.');
  if (Object.hasOwn(before, from)) throw new InvalidArgumentError(`${from} is mapped already.`);
  return { ...before, [from]: to };
}
