/** Measures values, so that a model whose data grows without end fails instead of filling the memory. */
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { Temporal, type Context, type Value } from '../../../definitions/data/values/value.ts';

/**
 * The largest value that an expression may give. It equals the default payload limit in bytes, so a received message can be
 * passed on: in JSON a value and its name take at least `NODE_SIZE` bytes, except in a list of single digits.
 */
export const MAX_VALUE_SIZE = 10 * 1024 * 1024;
/**
 * The size counted for each value's quotes and comma, in addition to a string's characters or a long number's digits.
 * Creating, measuring and encoding 2 million values took 0.15 s.
 */
const NODE_SIZE = 3;

/**
 * This many characters of a property name count as one. Ordinary names are thus free, and names alone reach the limit only
 * when the value's JSON would exceed V8's longest string.
 */
const NAME_CHARACTERS_PER_SIZE = 64;

const largeSizes = new LargeValueMemo<number>();

/** Whether the value exceeds `MAX_VALUE_SIZE`; measuring stops there. A part that occurs twice counts twice, as it does in storage. */
export function isTooLarge(value: Value): boolean {
  return sizeLeft(value, MAX_VALUE_SIZE) < 0;
}

/** Returns the size of the value, but at most `MAX_VALUE_SIZE`. */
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
  if (!Array.isArray(value))
    for (const name in value as Context) rest -= Math.floor(name.length / NAME_CHARACTERS_PER_SIZE);
  for (const item of Array.isArray(value) ? (value as readonly Value[]) : Object.values(value as Context)) {
    rest = sizeLeft(item, rest);
    if (rest < 0) return rest;
  }
  largeSizes.offer(value, size - rest);
  return rest;
}
