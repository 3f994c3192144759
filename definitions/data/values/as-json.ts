/** Tells what the JSON of a value would be, without writing it. A large value that has been measured is walked only once. */
import { Decimal } from 'decimal.js';
import { changedEntries, changedList } from './changed-copy.ts';
import { LargeValueMemo } from './large-value-memo.ts';
import { numberLiteral } from './number-literal.ts';
import { MAX_JSON_DEPTH } from './plain-json.ts';
import { tooDeep } from './value-codec.ts';
import { Temporal, type Value } from './value.ts';

type Entries = Readonly<Record<string, unknown>>;

interface Summary {
  length: number;
  /** True if the value holds no `Decimal` and no `Temporal`. */
  isPlain: boolean;
}

const jsonValues = new LargeValueMemo<unknown>();
const summaries = new LargeValueMemo<Readonly<Summary>>();

/**
 * Returns what a reader of the value's JSON would get: each date, time and duration is a string. The other parts are not copied.
 * @throws EngineError SUTRA.CODEC.TOO_DEEP
 */
export function asJsonValue(value: Value): Value {
  return withTemporalTexts(value, 0) as Value;
}

function withTemporalTexts(node: unknown, depth: number): unknown {
  if (typeof node !== 'object' || node === null || node instanceof Decimal) return node;
  if (depth > MAX_JSON_DEPTH) throw tooDeep();
  if (node instanceof Temporal) return node.text;
  if (isKnownPlain(node)) return node;
  return jsonValues.of(node, () =>
    Array.isArray(node)
      ? changedList(node as readonly unknown[], depth, withTemporalTexts)
      : changedEntries(node as Entries, depth, withTemporalTexts),
  );
}

/**
 * Returns the length of the value's JSON, without the escapes in strings.
 * @throws EngineError SUTRA.CODEC.TOO_DEEP
 */
export function jsonLength(value: Value): number {
  const total = { length: 0, isPlain: true };
  add(total, value, 0);
  return total.length;
}

/** Returns true if the value is large, and `jsonLength` has found no `Decimal` or `Temporal` in it. It does not walk the value. */
export function isKnownPlain(value: object): boolean {
  return summaries.get(value)?.isPlain === true;
}

function add(total: Summary, value: Value, depth: number): void {
  if (typeof value === 'string') {
    total.length += value.length + '""'.length;
  } else if (typeof value !== 'object' || value === null) {
    total.length += String(value).length;
  } else if (value instanceof Decimal || value instanceof Temporal) {
    total.length += value instanceof Decimal ? numberLiteral(value).length : jsonLength(value.text);
    total.isPlain = false;
  } else {
    const { length, isPlain } = summaries.of(value, () => summaryOf(value, depth));
    total.length += length;
    total.isPlain &&= isPlain;
  }
}

function summaryOf(collection: object, depth: number): Summary {
  if (depth > MAX_JSON_DEPTH) throw tooDeep();
  const total = { length: '['.length, isPlain: true };
  if (Array.isArray(collection)) {
    total.length += collection.length * ','.length;
    for (const item of collection as readonly Value[]) add(total, item, depth + 1);
  } else {
    const entries = collection as Readonly<Record<string, Value>>;
    for (const key in entries) {
      total.length += key.length + '"":,'.length;
      add(total, entries[key] ?? null, depth + 1);
    }
  }
  total.length = Math.max(total.length, '[]'.length);
  return total;
}
