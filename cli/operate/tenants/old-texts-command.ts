/** `sutra tenant withhold-old-texts`. */
import type { Command } from 'commander';
import type { EngineClient } from '../../client/engine-client.ts';
import { shown, stringField, type Row } from '../../client/row.ts';
import { noteWarnings, operateCommand, runAndShow, type OperateOptions } from '../command.ts';

interface WithholdOptions extends OperateOptions {
  readonly dryRun?: true;
  readonly deletedInstances?: true;
}

export function oldTextsCommand(): Command {
  return operateCommand('tenant withhold-old-texts')
    .description(
      'Permanently withhold the errors and published values of ended work in which an upgrade may have left a short secret.',
    )
    .argument('<tenant>', 'the tenant, as sutra db status names it')
    .option('--dry-run', 'withhold nothing; only count the rows')
    .option(
      '--deleted-instances',
      'also reach the histories of deleted instances, which may be of any tenant and package',
    )
    .action((tenant: string, options: WithholdOptions) =>
      runAndShow(options, (client) => withhold(client, tenant, options), format),
    );
}

async function withhold(
  client: EngineClient,
  tenant: string,
  { dryRun, deletedInstances }: WithholdOptions,
): Promise<Row> {
  const path = `/admin/tenants/${encodeURIComponent(tenant)}/withhold-old-texts`;
  for (let query = ''; ;) {
    const answer = await client.post(path + query, { dryRun, deletedInstances });
    const cursor = stringField(answer, 'nextCursor');
    if (cursor === null) return noteWarnings(answer);
    query = `?cursor=${cursor}`;
  }
}

function format(answer: Row): string {
  const verb = answer['isDryRun'] === true ? 'would withhold' : 'withheld';
  return `${verb} old texts of the tenant ${shown(answer, 'tenant')}: ${shown(answer, 'rowCount')}`;
}
