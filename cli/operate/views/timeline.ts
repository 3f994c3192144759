import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
/** Prints the history of an instance, one line for each entry. */
import { historySentence } from '../../../history/history-sentences.ts';
import { rowOf, shown, type Row } from '../../client/row.ts';
import { formatTable, onOneLine, type Column } from '../table.ts';

export function describeEntry(entry: Row): string {
  const event = shown(entry, 'event');
  const { payload, ...detail } = rowOf(entry, 'detail') ?? {};
  const hint = event === 'decided' ? '; sutra instance explain says how' : '';
  const audited = payload === undefined ? '' : `  ${toPlainJson(payload)}`;
  return onOneLine(historySentence(event, detail).text) + hint + audited;
}

const columns: readonly Column<Row>[] = [
  { title: 'AT', value: (entry) => shown(entry, 'at'), isWhole: true },
  { title: 'TURN', value: (entry) => shown(entry, 'turn'), isWhole: true },
  { title: 'ELEMENT', value: (entry) => shown(entry, 'elementId') },
  { title: 'WHAT', value: describeEntry },
];

export function formatTimeline(entries: readonly Row[], width: number | null): string {
  return formatTable(entries, columns, width);
}
