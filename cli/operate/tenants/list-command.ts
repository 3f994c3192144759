import { Option, type Command } from 'commander';
import { numberOf, rowsOf, shown, stringField, type Row } from '../../client/row.ts';
import {
  count,
  note,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  terminalWidth,
  type OperateOptions,
} from '../command.ts';
import { formatTable, type Column } from '../table.ts';
import { instantWithAge } from '../time.ts';

const columns: readonly Column<Row>[] = [
  ...['tenant', 'instances', 'tasks', 'deliveries', 'schedules', 'started', 'completed'].map(
    (name): Column<Row> => ({ title: name.toUpperCase(), value: (row) => shown(row, name), isWhole: true }),
  ),
  { title: 'SHARE', value: (row) => `${Math.round(100 * (numberOf(row, 'share') ?? 0))}%`, isWhole: true },
];

export function tenantListCommand(): Command {
  return operateCommand('tenant list')
    .description("Show each tenant's live work, and its share of the recent load.")
    .option('--minutes <count>', 'how far to look back for the load, up to a week', count, 60)
    .addOption(
      new Option('--names', 'print only the names, one a line, without removed tenants').conflicts('json'),
    )
    .action((options: OperateOptions & { readonly minutes: number; readonly names?: true }) =>
      runAgainstEngine(options, async (client) => {
        const answer = await client.get('/sutra/tenants', { minutes: String(options.minutes) });
        const tenants = rowsOf(answer, 'tenants');
        if (options.json === true) return printJson(answer);
        if (tenants.length === 0) note('no tenants');
        if (options.names === true) return tenants.forEach((row) => print(shown(row, 'tenant')));
        if (tenants.length > 0) print(formatTable(tenants, columns, terminalWidth()));
        for (const row of rowsOf(answer, 'removed')) print(removalLine(row));
        if (tenants.length > 0) for (const line of notesOn(answer, client.nowMs)) note(line);
      }),
    );
}

function removalLine(row: Row): string {
  const tenant = shown(row, 'tenant');
  if (row['isEmpty'] === true) return `removed: ${tenant}`;
  return `being removed: ${tenant} (sutra operation show ${shown(row, 'operationId')} --wait)`;
}

function notesOn(answer: Row, nowMs: number): string[] {
  const since = instantWithAge(stringField(answer, 'since'), nowMs);
  const notes = [`The load is the instances started and the tasks completed since ${since}.`];
  const unknown = numberOf(answer, 'completedWithoutTenant') ?? 0;
  if (unknown > 0)
    notes.push(`Completed tasks that count for no tenant, because their instances are deleted: ${unknown}.`);
  if (answer['isCut'] === true) notes.push('The largest counts were cut off; the real numbers are higher.');
  return notes;
}
