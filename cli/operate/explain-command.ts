/** `sutra instance explain` shows the inputs, matched rules and outputs of an instance's decisions. */
import type { Command } from 'commander';
import { hiddenReason } from '../../base/operate/hidden-words.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { rowOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { operateCommand, runAndShow, terminalWidth, uuid, type OperateOptions } from './command.ts';
import { formatSheet, type Fact } from './table.ts';

export function explainCommand(): Command {
  return operateCommand('instance explain')
    .description('Show the decisions that an instance has made: inputs, matched rules and outputs.')
    .argument('<id>', 'the instance', uuid)
    .action((instanceId: string, options: OperateOptions) =>
      runAndShow(
        options,
        async (client) => {
          const decisions: Row[] = [];
          let cursor: string | undefined;
          do {
            const page = await client.get(`/sutra/instances/${instanceId}/decisions`, { cursor });
            decisions.push(...rowsOf(page, 'decisions'));
            cursor = stringField(page, 'nextCursor') ?? undefined;
          } while (cursor !== undefined);
          return { instanceId, decisions };
        },
        (answer) => rowsOf(answer, 'decisions').map(format).join('\n\n') || 'no decisions',
      ),
    );
}

const valueOf = (row: Row | undefined): string => toPlainJson(row?.['value'] ?? null);

function format(decision: Row): string {
  const version = stringField(decision, 'version') ?? shown(decision, 'deploymentId');
  return formatSheet(
    [
      [
        'decision',
        [
          `${shown(decision, 'decision')} of version ${version}, at ${shown(decision, 'elementId')}, ${shown(decision, 'at')}`,
        ],
      ],
      ['inputs', rowsOf(decision, 'inputs').map((input) => `${shown(input, 'name')} = ${valueOf(input)}`)],
      ...rowsOf(decision, 'steps').map(stepFact),
      ['result', [resultOf(decision)]],
    ],
    terminalWidth(),
  );
}

function resultOf(decision: Row): string {
  if (decision['hasResult'] !== true) return 'none: the decision has failed';
  if (decision['isOmitted'] === true)
    return 'not kept: the record is larger than sutra.history.max-payload-bytes, or the deployment is older than release 0.3.0';
  const withheld = stringField(decision, 'withheld');
  return withheld === null
    ? valueOf(decision)
    : `withheld, with the rules, because ${hiddenReason(withheld)}`;
}

function stepFact(step: Row): Fact {
  const table = rowOf(step, 'table');
  const head = `${shown(step, 'name')} gave ${valueOf(step)}`;
  if (table === null) return ['step', [head]];
  const values = rowsOf(step, 'inputs');
  const columns = rowsOf(table, 'inputs').map(
    (column, index) => `${shown(column, 'expression')} = ${valueOf(values[index])}`,
  );
  const matches = rowsOf(step, 'matches').map((match) => {
    const cells = rowsOf(table, 'rules').find(({ number }) => number === match['rule'])?.['inputs'];
    const tests = Array.isArray(cells) ? cells.map((cell) => String(cell ?? '-')).join(' | ') : '';
    return `  rule ${shown(match, 'rule')}: ${tests} -> ${valueOf(match)}`;
  });
  return [
    'table',
    [
      `${head} (${shown(table, 'hitPolicy')})`,
      `  ${columns.join(' | ')}`,
      ...(matches.length === 0 ? ['  no rule matched'] : matches),
    ],
  ];
}
