/** How large a value is, so that a model that lets one grow without end fails instead of filling the memory. */
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { Temporal, type Context, type Value } from '../../../definitions/data/values/value.ts';

/**
 * The default cap of payloads, in bytes: what came in as a message can be given on. As JSON its values take
 * `NODE_SIZE` bytes or more, with the names of properties, unless it is a list of little but digits.
 */
export const MAX_VALUE_SIZE = 10 * 1024 * 1024;
/**
 * Of each value, besides the characters of a string and the digits of a long number: its quotes and a comma. Names of properties are not counted: they
 * are as long as their author wrote them. To make, look at and encode 2 million values took 0.15 s.
 */
const NODE_SIZE = 3;

const largeSizes = new LargeValueMemo<number>();

/** Stops looking as soon as the value is too large. What is in it twice counts twice, as it does when stored. */
export function isTooLarge(value: Value): boolean {
  return sizeLeft(value, MAX_VALUE_SIZE) < 0;
}

/** The size of the value, or the largest when it is larger. */
export function sizeOf(value: Value): number {
  return MAX_VALUE_SIZE - Math.max(0, sizeLeft(value, MAX_VALUE_SIZE));
}

/** Subtracts the value's size from `size`, which may go below zero. Recursion is safe, as values nest a few hundred deep at most. */
function sizeLeft(value: Value, size: number): number {
  const left = size - NODE_SIZE;
  if (typeof value === 'string') return left - value.length;
  if (typeof value !== 'object' || value === null || value instanceof Temporal) return left;
  if (isFeelNumber(value)) return left - value.precision();
  const known = largeSizes.get(value);
  if (known !== undefined) return size - known;
  let rest = left;
  for (const item of Array.isArray(value) ? (value as readonly Value[]) : Object.values(value as Context)) {
    rest = sizeLeft(item, rest);
    if (rest < 0) return rest;
  }
  largeSizes.offer(value, size - rest);
  return rest;
}
