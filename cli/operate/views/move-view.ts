/** Shows what a move would do, so that the operator can decide. */
import { rowOf, rowsOf, shown, stringField, stringListField, type Row } from '../../client/row.ts';
import { formatSheet, onOneLine } from '../table.ts';

export function formatMovePreview(answer: Row, preview: Row, width: number | null): string {
  const failure = rowOf(preview, 'failure');
  return formatSheet(
    [
      ['would be', [stringField(answer, 'status') ?? 'unknown']],
      ['failure', failure === null ? [] : [failureLine(failure)]],
      [
        'tokens',
        rowsOf(preview, 'tokens').map(
          (token) => `${shown(token, 'elementId')}, ${shown(token, 'state')} (token ${shown(token, 'id')})`,
        ),
      ],
      ['waits', rowsOf(preview, 'waits').map(at)],
      ['withdrawn', rowsOf(preview, 'endedWaits').map(at)],
      [
        'sends',
        rowsOf(preview, 'sends').map(
          (send) => `${shown(send, 'elementId')} on channel ${shown(send, 'channel')}`,
        ),
      ],
      ...furtherEffects(preview),
    ],
    width,
  );
}

/** Lists the effects of a preview other than tokens, waits and sends. */
export function furtherEffects(preview: Row): readonly (readonly [string, readonly string[]])[] {
  return [
    [
      'signals',
      rowsOf(preview, 'signals').map((signal) => `${shown(signal, 'name')} by ${shown(signal, 'elementId')}`),
    ],
    ['data stores', stringListField(preview, 'stores')],
    ['in vain', stringListField(preview, 'deadJoins').map((id) => `the join ${id} could never fire`)],
    ['warnings', stringListField(preview, 'warnings')],
    ['changes', rowsOf(preview, 'changes').map(changeLine)],
  ];
}

function at(row: Row): string {
  return `${shown(row, 'kind')} at ${shown(row, 'elementId')}`;
}

function changeLine(change: Row): string {
  const kind = shown(change, 'kind').replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  const [name, elementId] = [stringField(change, 'name'), stringField(change, 'elementId')];
  return onOneLine(
    `${kind}${name === null ? '' : ` (${name})`}${elementId === null ? '' : ` at ${elementId}`}`,
  );
}

function failureLine(failure: Row): string {
  return `${shown(failure, 'code')} at ${shown(failure, 'elementId')}: ${onOneLine(shown(failure, 'message'))}`;
}
