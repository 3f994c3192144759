/** `sutra instance timings`: how long each element of a process takes. */
import { InvalidArgumentError, type Command } from 'commander';
import { parseDuration } from '../../base/iso8601.ts';
import { numberOf, rowOf, rowsOf, shown, type Row } from '../client/row.ts';
import { operateCommand, runAndShow, terminalWidth, type OperateOptions } from './command.ts';
import { addFilters, queryOf, timingFilters } from './filters.ts';
import { formatTable, type Column } from './table.ts';
import { measuredTime } from './time.ts';

interface TimingOptions extends OperateOptions, Readonly<Record<string, unknown>> {
  readonly period?: string;
  readonly steps?: true;
}

export function timingsCommand(): Command {
  const command = operateCommand('instance timings')
    .description('Show how long each element of a process takes, slowest first.')
    .argument('<process>', 'the id of the process')
    .option('--period <duration>', 'how far back, such as PT1H or P7D; default: P1D', minutesOf)
    .option('--steps', 'only the steps that the author wrote, in the words of the picture');
  return addFilters(command, timingFilters).action((processId: string, options: TimingOptions) => {
    const query = { processId, minutes: options.period, ...queryOf(timingFilters, options) };
    const show = (timings: Row): string => format(timings, options.steps === true);
    return runAndShow(options, (client) => client.get('/sutra/timings', query), show);
  });
}

function minutesOf(text: string): string {
  const parsed = parseDuration(text);
  if (!parsed.ok) throw new InvalidArgumentError(parsed.message);
  if (parsed.ms === 0 || parsed.ms % 60_000 !== 0)
    throw new InvalidArgumentError('It must be whole minutes, from PT1M.');
  return String(parsed.ms / 60_000);
}

function percentiles(prefix: string, measure: string): readonly Column<Row>[] {
  return ['p50', 'p95'].map((percentile) => ({
    title: `${prefix}${percentile.toUpperCase()}`,
    value: (row) => measuredTime(numberOf(rowOf(row, measure) ?? {}, `${percentile}Ms`)),
    isWhole: true,
  }));
}

const ELEMENT: Column<Row> = { title: 'ELEMENT', value: (row) => shown(row, 'elementId') };
const STEP: Column<Row> = { title: 'STEP', value: (row) => shown(row, 'label') || shown(row, 'elementId') };

const FIGURES: readonly Column<Row>[] = [
  { title: 'COUNT', value: (row) => shown(rowOf(row, 'duration') ?? {}, 'count'), isWhole: true },
  ...percentiles('', 'duration'),
  ...percentiles('WAITING ', 'waiting'),
  ...percentiles('WORKING ', 'working'),
];

function format(timings: Row, asSteps: boolean): string {
  const period = `from ${shown(timings, 'from')} to ${shown(timings, 'to')}`;
  const whole = rowOf(timings, 'duration') === null ? [] : [{ ...timings, elementId: '(whole instance)' }];
  const rows = [
    ...whole,
    ...rowsOf(timings, 'elements').filter(({ isStep }) => !asSteps || isStep !== false),
  ];
  if (rows.length === 0) return `nothing ended ${period}`;
  const all = `${timings['isCut'] === true ? 'more than ' : ''}${shown(timings, 'instanceCount')}`;
  const basis =
    timings['isSampled'] === true
      ? `a sample of ${shown(timings, 'sampledCount')} of ${all} instances; the counts are estimates`
      : `instances read: ${all}`;
  return `${formatTable(rows, [asSteps ? STEP : ELEMENT, ...FIGURES], terminalWidth())}\n\n${period}; ${basis}`;
}
