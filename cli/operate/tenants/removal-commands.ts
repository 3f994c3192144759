/** `sutra tenant remove` and `sutra tenant admit`. */
import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import { EngineError } from '../../../base/engine-error.ts';
import type { EngineClient } from '../../client/engine-client.ts';
import { rowOf, shown, stringListField, type Row } from '../../client/row.ts';
import { note, noteWarnings, operateCommand, runAndShow, type OperateOptions } from '../command.ts';
import { follow, OPERATIONS } from '../operations/follow.ts';

interface RemoveOptions extends OperateOptions {
  readonly confirm?: string;
  readonly dryRun?: true;
  readonly wait?: true;
}

const pathOf = (tenant: string, verb: string): string =>
  `/admin/tenants/${encodeURIComponent(tenant)}/${verb}`;

export function tenantRemovalCommands(): readonly Command[] {
  return [
    operateCommand('tenant remove')
      .description("Stop a tenant's work permanently, and delete all that it has in this database.")
      .argument('<tenant>', 'the tenant')
      .option('--confirm <tenant>', 'the name once more, instead of typing it at the question')
      .option('--dry-run', 'remove nothing; only count what would be removed')
      .option('--wait', 'also wait until all its rows are deleted')
      .action((tenant: string, options: RemoveOptions) =>
        runAndShow(options, (client) => remove(client, tenant, options), format),
      ),
    operateCommand('tenant admit')
      .description('Let the name of a removed tenant be used again.')
      .argument('<tenant>', 'the tenant, whose rows must have been deleted')
      .action((tenant: string, options: OperateOptions) =>
        runAndShow(
          options,
          (client) => client.post(pathOf(tenant, 'admit')).then(noteWarnings),
          () => `admitted the tenant ${tenant}`,
        ),
      ),
  ];
}

async function remove(client: EngineClient, tenant: string, options: RemoveOptions): Promise<Row> {
  const path = pathOf(tenant, 'remove');
  if (options.dryRun === true) return client.post(path, { dryRun: true, confirm: options.confirm });
  const confirm = options.confirm ?? (await ask(await client.post(path, { dryRun: true })));
  if (confirm !== tenant)
    throw new EngineError(
      'SUTRA.CLI.NOT_CONFIRMED',
      `nothing was removed: type the name ${tenant} at the question, or give --confirm ${tenant}`,
    );
  const answer = await client.post(path, { confirm });
  if (options.wait !== true) return answer;
  const operation = await follow(client, await client.get(`${OPERATIONS}/${shown(answer, 'operationId')}`));
  return { ...answer, operation };
}

/** Returns null if the input ends without a line. */
async function ask(preview: Row): Promise<string | null> {
  note(format(preview));
  process.stderr.write(
    `This cannot be cancelled or undone. To remove it from ${shown(preview, 'server')}, type its name: `,
  );
  const lines = createInterface({ input: process.stdin });
  const line = await lines[Symbol.asyncIterator]().next();
  lines.close();
  if (!process.stdin.isTTY) note('');
  return line.done === true ? null : line.value.trim();
}

function format(answer: Row): string {
  const subject = `the tenant ${shown(answer, 'tenant')}`;
  const server = shown(answer, 'server');
  const stays = ['what stays:', ...stringListField(answer, 'stays').map((each) => `  ${each}`)];
  if (answer['isDryRun'] === true) {
    const counts = rowOf(answer, 'counts') ?? {};
    const lines = Object.keys(counts)
      .sort()
      .map((kind) => `  ${kind}: ${shown(counts, kind) || 'too many to count'}`);
    return [`would remove ${subject} from ${server}`, ...lines, ...stays].join('\n');
  }
  if ('operation' in answer) return [`removed ${subject} from ${server}`, ...stays].join('\n');
  const next = `its rows are being deleted: sutra operation show ${shown(answer, 'operationId')} --wait`;
  return [`stopped ${subject} in ${server}`, next, ...stays].join('\n');
}
