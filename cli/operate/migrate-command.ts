/** `sutra instance migrate`: lets instances go on with another deployment, or says for each whether it can. */
import { InvalidArgumentError, type Command } from 'commander';
import type { EngineClient } from '../client/engine-client.ts';
import { textOf, type Row } from '../client/row.ts';
import { changeCommand, openInstances } from './change-commands.ts';
import type { ChangeCommand, ChangeOptions } from './run-change.ts';
import { formatMigrations } from './views/migrate-view.ts';

const migrate: ChangeCommand = {
  name: 'instance migrate',
  description: 'Let running and failed instances go on with another deployment, their tasks included.',
  noun: 'instance',
  idField: 'instanceId',
  done: 'migrated',
  send: (client, id, options) => ask(client, id, options, {}),
  operation: ({ to, map }) => ({
    action: 'migrate',
    deploymentId: to,
    ...(map === undefined ? {} : { elements: map }),
  }),
  preview: {
    send: (client, id, options) => ask(client, id, options, { dryRun: true }),
    format: formatMigrations,
    verb: 'migrated',
  },
  found: {
    ...openInstances,
    // What is there already is not asked again: the same command may be repeated.
    isMeant: (row, { to }) => textOf(row, 'deploymentId') !== to,
  },
};

export function migrateCommand(): Command {
  return changeCommand(migrate)
    .requiredOption('--to <deployment>', 'the deployment, of the same module, as the engine lists it')
    .option('--map <old=new>', 'an element that has another id there; may be repeated', mapping)
    .option('--reason <text>', 'why, for the history');
}

function ask(client: EngineClient, id: string, options: ChangeOptions, more: Row): Promise<Row> {
  const { to, map, reason } = options;
  return client.post(`/admin/instances/${id}/migrate`, {
    deploymentId: to,
    ...(map === undefined ? {} : { elements: map }),
    ...(reason === undefined ? {} : { reason }),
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
