/** Finds the cell of a decision table that has a place of its file. */
import type { Place } from '../../../../base/engine-error.ts';
import type { TableCell } from '../../../../base/operate/editor.ts';
import type { XmlDocument, XmlElement } from '../../../data/xml/document.ts';
import { comparePlaces } from '../../../data/xml/file-report.ts';

/** Returns null for a place outside every decision. */
export function cellAt(document: XmlDocument, place: Place): TableCell | null {
  const childAt = (parent: XmlElement | undefined): XmlElement | undefined =>
    parent?.children.findLast((child) => comparePlaces(document.placeOf(child), place) <= 0);
  const indexAt = (parent: XmlElement | undefined, ...names: readonly string[]): number | null => {
    const counted = names.flatMap((name) => parent?.children.filter(({ localName }) => localName === name));
    const index = parent === undefined ? -1 : counted.indexOf(childAt(parent));
    return index < 0 ? null : index;
  };
  const decision = indexAt(document.root, 'decision');
  if (decision === null) return null;
  const table = childAt(childAt(document.root));
  const rule = indexAt(table, 'rule');
  const column =
    rule === null ? indexAt(table, 'input', 'output') : indexAt(childAt(table), 'inputEntry', 'outputEntry');
  return { decision, rule, column };
}
