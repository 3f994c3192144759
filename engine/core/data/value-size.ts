/** Measures values, so that a model whose data grows without end fails instead of filling the memory. */
import {
  knownFacts,
  memorySize,
  NAME_CHARACTERS_PER_SIZE,
} from '../../../definitions/data/values/memory-size.ts';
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

/** A result of this size is large enough that its facts are kept. */
const MEASURED_FROM_SIZE = 8_192;

/**
 * Whether an expression's result exceeds `MAX_VALUE_SIZE`; measuring stops there. A part that occurs twice counts twice, as it
 * does in storage. A large result that fits is measured, so a list that grows within one turn is not walked at each step.
 */
export function isTooLarge(value: Value): boolean {
  const left = sizeLeft(value, MAX_VALUE_SIZE);
  if (left >= 0 && MAX_VALUE_SIZE - left >= MEASURED_FROM_SIZE) memorySize(value);
  return left < 0;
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
  const known = knownFacts(value);
  if (known !== undefined)
    return leftAfter(
      known.rest as readonly Value[],
      left - NODE_SIZE * known.innerCount - known.characterCount,
    );
  if (Array.isArray(value)) return leftAfter(value as readonly Value[], left);
  let rest = left;
  for (const name in value as Context) rest -= Math.floor(name.length / NAME_CHARACTERS_PER_SIZE);
  return leftAfter(Object.values(value as Context), rest);
}

function leftAfter(items: readonly Value[], size: number): number {
  let left = size;
  for (const item of items) {
    left = sizeLeft(item, left);
    if (left < 0) break;
  }
  return left;
}
