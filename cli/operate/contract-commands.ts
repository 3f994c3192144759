/** Defines `sutra task|delivery resolve` and `sutra instance resolve|block|attempts`, which deal with work that must not run twice. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { rowsOf, shown, stringField, type Row } from '../client/row.ts';
import {
  note,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  runAndShow,
  terminalWidth,
  uuid,
  type OperateOptions,
} from './command.ts';
import { formatTable, onOneLine, type Column } from './table.ts';

interface ResolveOptions extends OperateOptions {
  /** The result is wrapped in an object, because commander treats null as a missing value. */
  readonly result?: { readonly result: unknown };
  readonly errorCode?: string;
  readonly errorMessage?: string;
  readonly reason?: string;
}

export function contractCommands(): readonly Command[] {
  return [
    resolveCommand('task'),
    resolveCommand('delivery'),
    resolveCallCommand(),
    blockCommand(),
    attemptsCommand(),
  ];
}

const RESOLVED = {
  task: {
    path: '/admin/external-tasks',
    aboutResult: 'the result that its worker would have sent',
    verb: 'run',
  },
  delivery: {
    path: '/admin/deliveries',
    aboutResult: 'the body that the service would have answered with; a send needs none',
    verb: 'sent',
  },
} as const;

function resolveCommand(noun: keyof typeof RESOLVED): Command {
  const { path, aboutResult, verb } = RESOLVED[noun];
  const command = operateCommand(`${noun} resolve`)
    .description(
      `End a ${noun} that is out of attempts, or waits under the hold, with the outcome that you found in the other system. It is not ${verb} again.`,
    )
    .argument('<id>', `the ${noun}`, uuid)
    .addOption(
      new Option('--result <json>', aboutResult).argParser(resultOf).conflicts(['errorCode', 'errorMessage']),
    )
    .option('--error-code <code>', 'a BPMN error to throw instead')
    .option('--error-message <text>', 'the message of that error')
    .option('--reason <text>', 'the reason, which the history records');
  return command.action((id: string, options: ResolveOptions) => {
    const { result, errorCode, errorMessage, reason } = options;
    if (noun === 'task' && result === undefined && errorCode === undefined)
      command.error('error: give --result or --error-code');
    const body = { ...result, errorCode, errorMessage, reason };
    return runAndShow(
      options,
      (client) => client.post(`${path}/${id}/resolve`, body),
      () => `${id}  resolved`,
    );
  });
}

interface ResolveCallOptions extends OperateOptions, Pick<ResolveOptions, 'reason' | 'result'> {
  readonly notDone?: true;
  readonly undo?: ResolveOptions['result'];
  readonly letGo?: true;
}

const DECISIONS = [
  { option: 'result', action: 'done', outcome: 'was recorded as done' },
  { option: 'notDone', action: 'not-done', outcome: 'was recorded as not done' },
  { option: 'undo', action: 'undo', outcome: 'is to be undone' },
  { option: 'letGo', action: 'let-go', outcome: 'was let go' },
] as const;

function resolveCallCommand(): Command {
  const command: Command = operateCommand('instance resolve')
    .description('Settle a call whose outcome is unknown, with what you found at its target.')
    .argument('<id>', 'the instance', uuid)
    .argument('<call>', 'the number of the call, from the incident or `sutra instance show`')
    .option(
      '--result <json>',
      'a call that still waits was done: its flow goes on with this result',
      resultOf,
    )
    .option('--not-done', 'a call that still waits had no effect: it times out')
    .option('--undo <json>', 'an interrupted call had its effect: undo it with this result', resultOf)
    .option('--let-go', 'an interrupted call needs no undoing, or you have undone it yourself')
    .option('--reason <text>', 'the reason, which the history records');
  return command.action((id: string, call: string, options: ResolveCallOptions) => {
    const [decision, other] = DECISIONS.filter(({ option }) => options[option] !== undefined);
    if (decision === undefined || other !== undefined)
      command.error('error: give one of --result, --not-done, --undo and --let-go');
    const body = { action: decision.action, ...(options.result ?? options.undo), reason: options.reason };
    const path = `/admin/instances/${id}/interrupted-calls/${encodeURIComponent(call)}/resolve`;
    return runAndShow(
      options,
      (client) => client.post(path, body),
      () => `${id}  call ${call} ${decision.outcome}`,
    );
  });
}

/** Parses a JSON argument, and keeps all digits of its numbers. */
function resultOf(text: string): NonNullable<ResolveOptions['result']> {
  const parsed = parseExactJsonText(text);
  if (parsed.ok) return { result: parsed.value };
  throw new InvalidArgumentError(`It must be JSON; ${parsed.message}.`);
}

function blockCommand(): Command {
  return operateCommand('instance block')
    .description('Stop an instance permanently and end the locks of its tasks. This cannot be undone.')
    .argument('<id>', 'the instance', uuid)
    .requiredOption('--reason <text>', 'the reason, which is stored with the block')
    .action((id: string, options: OperateOptions & { readonly reason: string }) =>
      runAndShow(
        options,
        (client) => client.post(`/admin/instances/${id}/block`, { reason: options.reason }),
        (block) => `${id}  blocked since ${shown(block, 'createdAt')}: ${onOneLine(shown(block, 'reason'))}`,
      ),
    );
}

const attemptColumns: readonly Column<Row>[] = [
  { title: 'ENDED', value: (row) => shown(row, 'endedAt') },
  { title: 'TASK', value: (row) => shown(row, 'taskId'), isWhole: true },
  { title: 'CHANNEL', value: (row) => shown(row, 'channel') },
  { title: 'ATTEMPT', value: (row) => shown(row, 'generation') },
  { title: 'STATUS', value: (row) => shown(row, 'status') },
  { title: 'WORKER', value: (row) => shown(row, 'workerId') },
  {
    title: 'WHY',
    value: (row) =>
      ['outcome', 'code', 'errorMessage'].flatMap((field) => stringField(row, field) ?? []).join(': '),
  },
];

function attemptsCommand(): Command {
  return operateCommand('instance attempts')
    .description("List the receipts and lost locks of an instance's tasks.")
    .argument('<id>', 'the instance', uuid)
    .action((id: string, options: OperateOptions) =>
      runAgainstEngine(options, async (client) => {
        const answer = await client.get(`/sutra/instances/${id}/attempts`);
        const attempts = rowsOf(answer, 'attempts');
        if (options.json === true) printJson(answer);
        else if (attempts.length === 0) note('no attempts');
        else print(formatTable(attempts, attemptColumns, terminalWidth()));
        if (answer['isCut'] === true) note('earlier attempts are not shown');
      }),
    );
}
