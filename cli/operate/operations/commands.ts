/** `sutra operation show|pause|resume|cancel`. */
import type { Command } from 'commander';
import type { EngineClient } from '../../client/engine-client.ts';
import { rowOf, rowsOf, shown, stringField, type Row } from '../../client/row.ts';
import {
  EXIT_REFUSED,
  operateCommand,
  runAndShow,
  terminalWidth,
  uuid,
  type OperateOptions,
} from '../command.ts';
import { keptLines, warningLines } from '../erase-command.ts';
import { formatSheet } from '../table.ts';
import { instantWithAge } from '../time.ts';
import { follow, OPERATIONS, progressLine, stopNotice } from './follow.ts';

interface Options extends OperateOptions {
  readonly wait?: true;
  readonly keepGoing?: true;
}

const WAIT = [
  '--wait',
  'follow it until it no longer runs; exit code 1 unless all instances have succeeded',
] as const;

export function operationCommands(): readonly Command[] {
  return [
    command(
      'show',
      'Show how far an operation has got, and why instances have failed or what an erasure keeps.',
      (client, path) => client.get(path),
    ).option(...WAIT),
    command('pause', 'Pause an operation.', (client, path) => client.post(`${path}/pause`)),
    command('resume', 'Let a paused operation go on.', (client, path, { keepGoing }) =>
      client.post(`${path}/resume`, keepGoing === true ? { stopWhenFailing: false } : {}),
    )
      .option('--keep-going', 'it no longer pauses itself when nearly all instances fail')
      .option(...WAIT),
    command(
      'cancel',
      'End an operation, or close an erasure. The changes that it has made are not undone.',
      (client, path) => client.post(`${path}/cancel`),
    ),
  ];
}

function command(
  verb: string,
  description: string,
  call: (client: EngineClient, path: string, options: Options) => Promise<Row>,
): Command {
  const run = async (client: EngineClient, id: string, options: Options): Promise<Row> => {
    const answer = await call(client, `${OPERATIONS}/${id}`, options);
    if (options.wait !== true) return answer;
    const operation = await follow(client, answer);
    if (operation['state'] !== 'done' || operation['failed'] !== 0) process.exitCode = EXIT_REFUSED;
    return operation;
  };
  return operateCommand(`operation ${verb}`)
    .description(description)
    .argument('<id>', 'the operation', uuid)
    .action((id: string, options: Options) =>
      runAndShow(options, (client) => run(client, id, options), format),
    );
}

function format(operation: Row, nowMs: number): string {
  const given = (name: string): readonly string[] => [shown(operation, name)].filter((text) => text !== '');
  const filter = rowOf(operation, 'filter') ?? {};
  const sheet = formatSheet(
    [
      ['operation', given('id')],
      ['action', given('action')],
      [
        'to',
        [
          ...given('deploymentId'),
          ...rowsOf(operation, 'moves').map((move) => `${shown(move, 'to')}, from ${shown(move, 'from')}`),
        ],
      ],
      ['filter', Object.keys(filter).map((key) => `${key} = ${shown(filter, key)}`)],
      ['reason', given('reason')],
      ['by', given('actor')],
      ['started', [instantWithAge(stringField(operation, 'createdAt'), nowMs)]],
      ['state', given('state')],
      ['progress', [progressLine(operation)]],
      [
        'failures',
        rowsOf(operation, 'reasons').map((reason) => `${shown(reason, 'count')}  ${shown(reason, 'code')}`),
      ],
    ],
    terminalWidth(),
  );
  const notice = operation['state'] === 'paused' ? stopNotice(operation) : null;
  return [sheet, notice, erasureText(operation)].filter((text) => text !== null).join('\n\n');
}

/** Returns null if the operation is no erasure. */
function erasureText(operation: Row): string | null {
  if (operation['isOpen'] !== true) return operation['isOpen'] === false ? 'the erasure is closed' : null;
  const kept = rowsOf(operation, 'kept').flatMap(keptLines);
  return [
    ...warningLines(operation),
    ...(kept.length > 0 ? kept : [`nothing is kept${operation['isSelecting'] === true ? ' so far' : ''}`]),
    `to close the erasure and delete this list: sutra operation cancel ${shown(operation, 'id')}`,
  ].join('\n');
}
