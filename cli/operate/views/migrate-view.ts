/** Shows what a migration would do to each instance, or what prevents it, so that the operator can decide. */
import { rowOf, rowsOf, shown, stringListField, type Row } from '../../client/row.ts';
import { inWords, isUnknown, missingVariablesOf, type ChangeResult } from '../changes.ts';
import { formatTable, type Column } from '../table.ts';
import { furtherEffects } from './move-view.ts';

interface Line {
  readonly id: string;
  readonly result: string;
  readonly element: string;
  readonly what: string;
}

const columns: readonly Column<Line>[] = [
  { title: 'ID', value: ({ id }) => id, isWhole: true },
  { title: 'RESULT', value: ({ result }) => result, isWhole: true },
  { title: 'ELEMENT', value: ({ element }) => element },
  { title: 'WHAT', value: ({ what }) => what },
];

/** Prints one line for each instance, or one for each reason why it cannot be changed. */
export function formatPreviews(
  verb: 'migrate' | 'cancel',
  results: readonly ChangeResult[],
  width: number | null,
): string {
  return formatTable(
    results.flatMap((result) => linesOf(verb, result)),
    columns,
    width,
  );
}

function linesOf(verb: string, result: ChangeResult): readonly Line[] {
  const { id, answer, error } = result;
  if (error === null) {
    const what = effectsOf(rowOf(answer ?? {}, 'preview') ?? {}).join('; ');
    return [{ id, result: `would ${verb}`, element: '', what }];
  }
  const outcome = isUnknown(result) ? 'unknown' : 'refused';
  const { code, detail, reasons = [] } = error;
  if (reasons.length === 0) return [{ id, result: outcome, element: '', what: `${detail} [${code}]` }];
  return reasons.map((reason) => ({
    id,
    result: outcome,
    element: shown(reason, 'elementId'),
    what: shown(reason, 'message'),
  }));
}

function effectsOf(preview: Row): readonly string[] {
  const warningCount = stringListField(preview, 'warnings').length;
  const failure = rowOf(preview, 'failure');
  return [
    ...(failure === null ? [] : [`failed at ${shown(failure, 'elementId')}: ${shown(failure, 'code')}`]),
    ...missingVariablesOf(preview),
    ...(warningCount === 0 ? [] : [inWords(warningCount, 'warning')]),
    ...each('waits from then on for', rowsOf(preview, 'newWaits')),
    ...each('waits no more for', rowsOf(preview, 'endedWaits')),
    ...each('sends', rowsOf(preview, 'sends')),
    ...furtherEffects(preview).flatMap(([what, lines]) =>
      lines.length === 0 ? [] : `${what}: ${lines.join(', ')}`,
    ),
  ];
}

function each(what: string, rows: readonly Row[]): readonly string[] {
  const places = rows.map(
    (row) => `${shown(row, 'kind') || shown(row, 'channel')} at ${shown(row, 'elementId')}`,
  );
  return places.length === 0 ? [] : [`${what} ${places.join(', ')}`];
}
