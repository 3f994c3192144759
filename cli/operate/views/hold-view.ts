/** Formats the answer of `GET /sutra/hold` for `sutra hold show`. */
import { numberOf, rowOf, rowsOf, shown, stringField, type Row } from '../../client/row.ts';
import { formatSheet, formatTable, type Column } from '../table.ts';
import { instantWithAge } from '../time.ts';

const OVERDUE: Readonly<Record<string, string>> = {
  timers: 'timers',
  timerStarts: 'timer starts',
  schedules: 'schedules',
  deliveries: 'deliveries',
  expiredLocks: 'expired locks',
  sentBySql: 'messages sent by SQL',
  operations: 'operations',
};
/** The engine counts no further. */
const MAX_COUNT = 10_000;

const whole = (title: string, name: string): Column<Row> => ({
  title,
  value: (row) => shown(row, name),
  isWhole: true,
});

export function formatHold(hold: Row, nowMs: number, width: number | null): string {
  if (hold['isHeld'] !== true) return 'The engine is not held.';
  const when = (row: Row, name: string): string => instantWithAge(stringField(row, name), nowMs);
  const overdue = Object.entries(OVERDUE).flatMap(([name, label]) => {
    const count = numberOf(rowOf(hold, 'overdue') ?? {}, name) ?? 0;
    return count === 0 ? [] : `${label}: ${count}${count < MAX_COUNT ? '' : ' or more'}`;
  });
  const sheet = formatSheet(
    [
      ['held since', [when(hold, 'since')]],
      ['overdue', overdue.length === 0 ? ['nothing'] : overdue],
    ],
    width,
  );
  const table = (title: string, rows: readonly Row[], columns: readonly Column<Row>[]): string[] =>
    rows.length === 0 ? [] : [`${title}:\n${formatTable(rows, columns, width)}`];
  const timers = table('The timers that have been due longest', rowsOf(hold, 'timers'), [
    whole('INSTANCE', 'instanceId'),
    { title: 'PROCESS', value: (row) => shown(row, 'processId') },
    { title: 'ELEMENT', value: (row) => shown(row, 'elementId') },
    { title: 'DUE', value: (row) => when(row, 'dueAt') },
  ]);
  const repeats = rowOf(hold, 'repeats') ?? {};
  const items = rowsOf(repeats, 'items');
  const work = table(
    `Waiting work to look up at its receiver (${items.length} of ${shown(repeats, 'count')})`,
    items,
    [
      whole('KIND', 'kind'),
      whole('ID', 'id'),
      whole('CHANNEL', 'channel'),
      whole('IDEMPOTENCY KEY', 'idempotencyKey'),
      { title: 'KEY EXPIRES', value: (row) => when(row, 'keyExpiresAt') || 'effect: once', isWhole: true },
    ],
  );
  return [sheet, ...timers, ...work].join('\n\n');
}

export function holdAdvice(hold: Row): readonly string[] {
  if (hold['isHeld'] !== true) return [];
  const repeats = rowOf(hold, 'repeats') ?? {};
  const listedCount = rowsOf(repeats, 'items').length;
  const isCut = (numberOf(repeats, 'count') ?? 0) > listedCount;
  return [
    '\nThe engine cannot know what was done after a backup, and will do it again, also in steps that instances have yet to reach.',
    ...(listedCount > 0
      ? ['Record the work that was done:\n  sutra task|delivery resolve <id> --result <json>']
      : []),
    ...(isCut ? ['All waiting work, with its keys:\n  sutra task|delivery list --all --json'] : []),
  ];
}
