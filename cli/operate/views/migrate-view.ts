/** Shows what a migration would do to each instance, or what prevents it, so that the operator can decide. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { rowOf, rowsOf, shown, stringField, stringListField, type Row } from '../../client/row.ts';
import { inWords, isUnknown, type ChangeResult } from '../changes.ts';
import { formatTable, onOneLine, type Column } from '../table.ts';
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
  verb: 'migrate' | 'cancel' | 'pause',
  results: readonly ChangeResult[],
  width: number | null,
): string {
  return formatTable(
    results.flatMap((result) => linesOf(verb, result)),
    columns,
    width,
  );
}

/** Formats each note once, with the command for the first instance that got it. */
export function noteLines(results: readonly ChangeResult[]): readonly string[] {
  const groups = new Map<string, { readonly id: string; readonly command: string | null; count: number }>();
  for (const { id, answer } of results)
    for (const note of rowsOf(rowOf(answer ?? {}, 'preview') ?? answer ?? {}, 'notes')) {
      const first = { id, command: stringField(note, 'command'), count: 0 };
      getOrAdd(groups, shown(note, 'message'), () => first).count += 1;
    }
  return [...groups].flatMap(([message, { id, command, count }]) => {
    const which = count === 1 ? id : `${inWords(count, 'instance')}, such as ${id}`;
    return [
      `note: ${which}: ${onOneLine(message)}`,
      ...(command === null ? [] : [`  ${onOneLine(command)}`]),
    ];
  });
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
    what: [stringField(reason, 'code'), shown(reason, 'message')].filter(Boolean).join(' '),
  }));
}

function effectsOf(preview: Row): readonly string[] {
  const warningCount = stringListField(preview, 'warnings').length;
  const failure = rowOf(preview, 'failure');
  return [
    ...(failure === null ? [] : [`failed at ${shown(failure, 'elementId')}: ${shown(failure, 'code')}`]),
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
