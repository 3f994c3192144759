/** `sutra release admit|withdraw` and `sutra worker revoke`. */
import type { Command } from 'commander';
import * as lists from '../../base/operate/list-filters.ts';
import { shown } from '../client/row.ts';
import { changeCommand } from './change-commands.ts';
import { workerColumns } from './columns.ts';
import { operateCommand, print, printJson, runAgainstEngine, type OperateOptions } from './command.ts';
import { filtersOf } from './filters.ts';
import { workerList } from './pages.ts';

interface AdmitOptions extends OperateOptions {
  readonly tenant?: string;
  readonly module?: string;
  readonly credentials?: readonly string[];
  readonly once?: readonly string[];
}

export function releaseCommands(): readonly Command[] {
  return [
    admitCommand(),
    changeCommand({
      name: 'release withdraw',
      description: 'Withdraw releases: their workers are revoked, and no new one can register.',
      noun: 'release',
      idField: 'id',
      send: (client, id) => client.delete(`/admin/releases/${id}`),
    }),
    changeCommand({
      name: 'worker revoke',
      description: 'Revoke registered workers and end their locks.',
      noun: 'worker',
      idField: 'id',
      send: (client, id) => client.post(`/admin/workers/${id}/revoke`),
      found: {
        route: workerList,
        state: { kind: 'registered', status: 'active' },
        filters: filtersOf(lists.workers, 'kind', 'status', 'present'),
        columns: workerColumns,
      },
    }),
  ];
}

function admitCommand(): Command {
  const repeatable = (text: string, before: readonly string[] = []): readonly string[] => [...before, text];
  const command = operateCommand('release admit')
    .description('Admit a build of a worker, and print the id of the release.')
    .argument('<digest>', 'sha256: and 64 hexadecimal digits, such as the digest of its image')
    .argument('<channel...>', 'the channels that it can serve')
    .option('--tenant <name>', 'only for this tenant')
    .option('--module <name>', 'only for this module')
    .option('--credentials <channel>', "it may ask for this channel's credentials; repeatable", repeatable)
    .option('--once <channel>', 'its work on this channel must not be repeated; repeatable', repeatable);
  return command.action((digest: string, channels: readonly string[], options: AdmitOptions) => {
    const { tenant, module, credentials = [], once = [] } = options;
    const other = [...credentials, ...once].find((channel) => !channels.includes(channel));
    if (other !== undefined) command.error(`error: ${other} is not one of the release's channels`);
    const capabilities = channels.map((channel) => ({
      channel,
      credentials: credentials.includes(channel),
      effect: once.includes(channel) ? 'once' : undefined,
    }));
    return runAgainstEngine(options, async (client) => {
      const release = await client.post('/admin/releases', { digest, tenant, module, capabilities });
      if (options.json === true) printJson(release);
      else print(shown(release, 'id'));
    });
  });
}
