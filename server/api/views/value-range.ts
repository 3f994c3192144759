/** Decides whether a value lies in the range of a search. It agrees with the SQL in `engine/store/searchable/value-ranges.ts`. */
import { isFeelNumber, Decimal128 } from '../../../definitions/data/values/number.ts';
import { leafText, type Leaf } from '../../../definitions/data/values/value-path.ts';
import { timeOf } from '../../../engine/commit/write/typed-values.ts';
import type { ValueRange } from '../../../engine/store/searchable/value-ranges.ts';

export function isInRange(leaf: Leaf, { kind, from, to }: ValueRange): boolean {
  const number = isFeelNumber(leaf) ? leafText(leaf) : null;
  const value = kind === 'number' ? number : timeOf(leaf);
  return value !== null && isInOrder(kind, from ?? value, value) && isInOrder(kind, value, to ?? value);
}

export function isInOrder(kind: ValueRange['kind'], first: string, second: string): boolean {
  return kind === 'number' ? new Decimal128(first).lessThanOrEqualTo(second) : first <= second;
}
