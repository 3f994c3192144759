/** Tells from their text whether one of several conditions always holds. */
import type { CompiledExpression } from '../../feel.ts';
import { axesOfRows, rowsOf, type Row } from './condition-rows.ts';
import { RegionSearch, type Region } from './regions.ts';
import { union, type Spans } from './spans.ts';
import { isConstant, type Axis } from './table-space.ts';

/** Forms give booleans as strings, in upper or lower case. */
const TRUTHS = [
  ['"true"', '"false"'],
  ['"yes"', '"no"'],
];
const TRUTH = /"(?:true|false|yes|no)"/gi;

/** A value is taken not to be null, unless a condition asks whether it is. Returns null if they are too many to compare. */
export function isExhaustive(conditions: readonly CompiledExpression[]): boolean | null {
  const rows = conditions
    .flatMap(rowsOf)
    .map((row) =>
      row.map((cell) => ({ ...cell, test: cell.test.replace(TRUTH, (word) => word.toLowerCase()) })),
    );
  return coversAll(rows, valuesButNull);
}

/** An operand that is compared with both words of a pair is taken to have no other value. */
function valuesButNull({ scale: { names, nullClass } }: Axis): Spans {
  const pair = TRUTHS.find((words) => words.every((word) => names.includes(word)));
  if (pair === undefined) return [[0, nullClass]];
  return union(pair.map((word) => [names.indexOf(word), names.indexOf(word) + 1]));
}

/** Tells whether a row matches wherever each axis has one of these values. Returns null if that takes too long. */
export function coversAll(rows: readonly Row[], valuesOf: (axis: Axis) => Spans): boolean | null {
  // The added row matches everything, so it is alone in a region that the others leave out.
  const axes = axesOfRows([...rows, []]);
  if (axes === null) return null;
  const search = RegionSearch.within(axes, valuesOf);
  const lastTested = rows.map((_, row) => axes.findLastIndex(({ entries }) => isConstant(entries[row])));
  const narrow = ({ rules, point }: Region): readonly number[] =>
    rules.some((row) => (lastTested[row] ?? Infinity) < point.length) ? [] : rules;
  const isCovered = search.regions(axes, [...rows.keys(), rows.length], narrow).next().done === true;
  return isCovered && search.hasGivenUp ? null : isCovered;
}
