/** Estimates the memory that a value takes. Text length says little: `{}` takes 2 characters and 64 bytes. */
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

/** V8 uses two bytes for each character of a string that matches. For any other string the test takes no time. */
const WIDE = /[^\0-\xff]/;
/** A shorter string is not tested, because its fixed size covers the difference. */
const TESTED_FROM_LENGTH = 24;

/** Values are immutable, so a large one is measured once. */
const measured = new WeakMap<object, number>();
const REMEMBERED_FROM_BYTES = 8_192;
/** These measured values hold a `Temporal`. The count grows whenever a measurement meets a `Temporal` or one of them. */
const withTemporals = new WeakSet<object>();
let temporalCount = 0;

/** Whether a finished value holds a date, time or duration. Measuring finds that out, so a large value needs no walk for it. */
export function holdsTemporal(value: unknown): boolean {
  const before = temporalCount;
  memorySize(value);
  return temporalCount > before;
}

/** Returns the `memorySize` of a large value that was measured before, or else 0. It does not walk the value. */
export function knownMemorySize(value: unknown): number {
  return typeof value === 'object' && value !== null ? (measured.get(value) ?? 0) : 0;
}

/** Takes a value, or plain data whose leaves are values. A value that occurs twice counts twice, as it does in JSON. */
export function memorySize(value: unknown): number {
  if (typeof value === 'string') {
    const isWide = value.length >= TESTED_FROM_LENGTH && WIDE.test(value);
    return MEMORY_SIZES.string + value.length * (isWide ? 2 : 1);
  }
  if (typeof value !== 'object' || value === null) return MEMORY_SIZES.scalar;
  const before = temporalCount;
  if (value instanceof Temporal) temporalCount += 1;
  if (value instanceof Decimal || value instanceof Temporal) return MEMORY_SIZES.decimal;
  const known = measured.get(value);
  if (known !== undefined && withTemporals.has(value)) temporalCount += 1;
  if (known !== undefined) return known;
  let size: number = MEMORY_SIZES.collection;
  if (Array.isArray(value)) {
    for (const item of value as readonly unknown[]) size += memorySize(item);
  } else {
    const entries = value as Readonly<Record<string, unknown>>;
    for (const key in entries) {
      // Keys such as "30" come first, and V8 keeps them in a list of their own.
      if (size === MEMORY_SIZES.collection && key >= '0' && key < ':') size += MEMORY_SIZES.numbered;
      size += MEMORY_SIZES.key + key.length + memorySize(entries[key]);
    }
  }
  if (size < REMEMBERED_FROM_BYTES) return size;
  measured.set(value, size);
  if (temporalCount > before) withTemporals.add(value);
  return size;
}
