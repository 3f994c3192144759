/**
 * Measures values: the memory that one takes, and in the same walk the counts from which its other sizes and its costs follow.
 * Text length says little about memory: `{}` takes 2 characters and 64 bytes.
 *
 * The facts about a large value are kept for as long as it lives, so measure only values that will not change. Each value that
 * comes from a program is the engine's own copy.
 */
import { Decimal } from 'decimal.js';
import { Temporal } from './value.ts';

/** The sizes are bytes, rounded from V8's layout on 64 bits. Strings and keys add one for each character, or two (`WIDE`). */
export const MEMORY_SIZES = {
  scalar: 8,
  string: 24,
  key: 32,
  collection: 64,
  numbered: 256,
  decimal: 128,
} as const;

/** Copying, comparing or searching this many characters costs one budget unit. */
export const CHARACTERS_PER_UNIT = 8;

/**
 * This many characters of a property name count as one in a value's size. Ordinary names are thus free, and names alone reach
 * the limit only when the value's JSON would exceed V8's longest string.
 */
export const NAME_CHARACTERS_PER_SIZE = 64;

/** V8 uses two bytes for each character of a string that matches. For any other string the test takes no time. */
const WIDE = /[^\0-\xff]/;
/** A shorter string is not tested, because its fixed size covers the difference. */
const TESTED_FROM_LENGTH = 24;

const REMEMBERED_FROM_BYTES = 8_192;

/** A part that occurs twice counts twice, as it does in JSON. */
interface Counts {
  memoryBytes: number;
  /** Counts the items and entries at any depth. */
  innerCount: number;
  keyCount: number;
  /** Counts the characters of strings, the digits of each `Decimal`, and long names by `NAME_CHARACTERS_PER_SIZE`. */
  characterCount: number;
  /** The sum of the strings' budget units, each rounded up. */
  stringUnits: number;
  decimalCount: number;
  temporalCount: number;
}

export interface ValueFacts extends Readonly<Counts> {
  /** How deeply lists and contexts nest. A flat list has 1. */
  readonly levels: number;
  /** The facts leave out these last items of a list. They were appended to a measured list, and are not yet measured. */
  readonly rest: readonly unknown[];
}

const NO_ITEMS: readonly unknown[] = [];
const measured = new WeakMap<object, ValueFacts>();

/** Returns the facts about a large value that was measured before, without a walk. The caller must add their `rest`. */
export function knownFacts(value: object): ValueFacts | undefined {
  return measured.get(value);
}

/** Returns the `memorySize` of a large value that was measured before, or else 0. It does not walk the value. */
export function knownMemorySize(value: unknown): number {
  const facts = typeof value === 'object' && value !== null ? measured.get(value) : undefined;
  return facts?.rest.length === 0 ? facts.memoryBytes : 0;
}

/** Returns a list with `items` at its end. Whatever is known about `list` need not be found again for the longer one. */
export function appended<Item>(list: readonly Item[], items: readonly Item[]): readonly Item[] {
  const longer = [...list, ...items];
  const facts = measured.get(list);
  if (facts !== undefined) measured.set(longer, { ...facts, rest: [...facts.rest, ...items] });
  return longer;
}

/** Whether a finished value holds a date, time or duration. */
export function holdsTemporal(value: unknown): boolean {
  return measure(value).temporalCount > 0;
}

/** Takes a value, or plain data whose leaves are values. */
export function memorySize(value: unknown): number {
  return measure(value).memoryBytes;
}

/** Works like `memorySize`, and returns all counts. */
export function measure(value: unknown): Readonly<Counts> {
  const total: Counts = {
    memoryBytes: 0,
    innerCount: 0,
    keyCount: 0,
    characterCount: 0,
    stringUnits: 0,
    decimalCount: 0,
    temporalCount: 0,
  };
  if (!addedLeaf(total, value)) addCollection(total, value as object);
  return total;
}

/** Adds the value to the total, or returns false if it is a list or context. */
function addedLeaf(total: Counts, value: unknown): boolean {
  if (typeof value === 'string') {
    const isWide = value.length >= TESTED_FROM_LENGTH && WIDE.test(value);
    total.memoryBytes += MEMORY_SIZES.string + value.length * (isWide ? 2 : 1);
    total.characterCount += value.length;
    total.stringUnits += Math.ceil(value.length / CHARACTERS_PER_UNIT);
  } else if (typeof value !== 'object' || value === null) {
    total.memoryBytes += MEMORY_SIZES.scalar;
  } else if (value instanceof Temporal) {
    total.memoryBytes += MEMORY_SIZES.decimal;
    total.temporalCount += 1;
  } else if (value instanceof Decimal) {
    total.memoryBytes += MEMORY_SIZES.decimal;
    total.characterCount += value.precision();
    total.decimalCount += 1;
  } else return false;
  return true;
}

/**
 * Adds a list or context to the total, and returns its levels. Its facts are what it has added, so a small one needs no object.
 * It calls itself directly, because the stack must hold the deepest value.
 */
function addCollection(total: Counts, value: object): number {
  const { memoryBytes, innerCount, keyCount, characterCount, stringUnits, decimalCount, temporalCount } =
    total;
  const known = measured.get(value);
  if (known === undefined) total.memoryBytes += MEMORY_SIZES.collection;
  else addCounts(total, known);
  if (known?.rest.length === 0) return known.levels;
  let levels = known?.levels ?? 1;
  if (Array.isArray(value)) {
    const items: readonly unknown[] = known?.rest ?? value;
    total.innerCount += items.length;
    for (const item of items)
      if (!addedLeaf(total, item)) levels = Math.max(levels, 1 + addCollection(total, item as object));
  } else {
    for (const key in value) {
      addKey(total, key, total.keyCount === keyCount);
      const item = (value as Readonly<Record<string, unknown>>)[key];
      if (!addedLeaf(total, item)) levels = Math.max(levels, 1 + addCollection(total, item as object));
    }
  }
  if (total.memoryBytes - memoryBytes < REMEMBERED_FROM_BYTES) return levels;
  measured.set(value, {
    memoryBytes: total.memoryBytes - memoryBytes,
    innerCount: total.innerCount - innerCount,
    keyCount: total.keyCount - keyCount,
    characterCount: total.characterCount - characterCount,
    stringUnits: total.stringUnits - stringUnits,
    decimalCount: total.decimalCount - decimalCount,
    temporalCount: total.temporalCount - temporalCount,
    levels,
    rest: NO_ITEMS,
  });
  return levels;
}

function addKey(total: Counts, key: string, isFirst: boolean): void {
  // Keys such as "30" come first, and V8 keeps them in a list of their own.
  if (isFirst && key >= '0' && key < ':') total.memoryBytes += MEMORY_SIZES.numbered;
  total.memoryBytes += MEMORY_SIZES.key + key.length;
  total.characterCount += Math.floor(key.length / NAME_CHARACTERS_PER_SIZE);
  total.innerCount += 1;
  total.keyCount += 1;
}

function addCounts(total: Counts, counts: Readonly<Counts>): void {
  total.memoryBytes += counts.memoryBytes;
  total.innerCount += counts.innerCount;
  total.keyCount += counts.keyCount;
  total.characterCount += counts.characterCount;
  total.stringUnits += counts.stringUnits;
  total.decimalCount += counts.decimalCount;
  total.temporalCount += counts.temporalCount;
}
