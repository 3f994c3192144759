import type { Command } from 'commander';
import { rowOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { count, operateCommand, runAndShow, terminalWidth, type OperateOptions } from './command.ts';
import { formatTable, onOneLine, type Column } from './table.ts';
import { ageOf } from './time.ts';

export function ceilingsCommand(): Command {
  return operateCommand('worker ceilings')
    .description('Show the ceilings, what workers ask for and use, who was refused, and what exceeds one.')
    .option('--hours <count>', 'how far to look back, up to 168', count, 24)
    .action((options: OperateOptions & { readonly hours: number }) =>
      runAndShow(
        options,
        (client) => client.get('/sutra/ceilings', { hours: String(options.hours) }),
        format,
      ),
    );
}

const field = (title: string, name: string): Column<Row> => ({ title, value: (row) => shown(row, name) });
const ceiling: Column<Row> = {
  title: 'CEILING',
  value: (row) => shown(row, 'key').replace('sutra.', ''),
  keepsEnd: true,
};

function spread(name: string): Column<Row> {
  return {
    title: `${name.toUpperCase()} P50/P95/MAX`,
    value: (row) =>
      ['p50', 'p95', 'max'].flatMap((part) => stringField(rowOf(row, name) ?? {}, part) ?? []).join('/'),
  };
}

function excessesOf(row: Row, nowMs: number): string[] {
  const exceeded = rowsOf(row, 'exceeded');
  if (exceeded.length === 0) return [];
  const columns = [
    field('ASKED BY', 'source'),
    field('TENANT', 'tenant'),
    field('MODULE', 'module'),
    field('MOST', 'mostAsked'),
    field('TIMES', 'count'),
    {
      title: 'LAST',
      value: (each: Row) =>
        each['lastAt'] === null ? 'deployed' : ageOf(stringField(each, 'lastAt'), nowMs),
    },
  ];
  return [
    `Over ${shown(row, 'key')}, which applies instead:\n${formatTable(exceeded, columns, terminalWidth())}`,
  ];
}

function format(answer: Row, nowMs: number): string {
  const ceilings = rowsOf(answer, 'ceilings');
  const columns = [
    ceiling,
    field('VALUE', 'value'),
    spread('asked'),
    spread('used'),
    field('REFUSED', 'refusedCount'),
  ];
  const parts = [formatTable(ceilings, columns, terminalWidth())];
  const refused = ceilings.flatMap((row) =>
    rowsOf(row, 'refused').map((caller) => ({ key: row['key'] ?? null, ...caller })),
  );
  const callerColumns = [
    ...[
      ceiling,
      field('REFUSED WORKER', 'workerId'),
      field('PRINCIPAL', 'principal'),
      field('TENANT', 'tenant'),
    ],
    ...[field('MOST ASKED', 'mostAsked'), field('TIMES', 'count')],
    { title: 'LAST', value: (row: Row) => ageOf(stringField(row, 'lastAt'), nowMs) },
  ];
  if (refused.length > 0) parts.push(formatTable(refused, callerColumns, terminalWidth()));
  parts.push(...ceilings.flatMap((row) => excessesOf(row, nowMs)));
  const errors = rowOf(answer, 'lastReload')?.['errors'];
  if (Array.isArray(errors) && errors.length > 0)
    parts.push(
      ['The last reload changed nothing:', ...errors.map((error) => `  ${onOneLine(String(error))}`)].join(
        '\n',
      ),
    );
  return parts.join('\n\n');
}
