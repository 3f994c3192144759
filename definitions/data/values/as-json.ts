/** Tells what the JSON of a value would be, without writing it. A large value that has been measured is walked only once. */
import { Decimal } from 'decimal.js';
import { changedEntries, changedList } from './changed-copy.ts';
import { LargeValueMemo } from './large-value-memo.ts';
import { knownFacts } from './memory-size.ts';
import { numberLiteral } from './number-literal.ts';
import { MAX_JSON_DEPTH } from './plain-json.ts';
import { tooDeep } from './value-codec.ts';
import { Temporal, type Value } from './value.ts';

type Entries = Readonly<Record<string, unknown>>;

const jsonValues = new LargeValueMemo<unknown>();
const lengths = new LargeValueMemo<number>();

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
  return lengthOf(value, 0);
}

/** Returns true if the value is large, and was measured without a `Decimal` or `Temporal`. It does not walk the value. */
export function isKnownPlain(value: object): boolean {
  const facts = knownFacts(value);
  return facts !== undefined && facts.decimalCount + facts.temporalCount + facts.rest.length === 0;
}

function lengthOf(value: Value, depth: number): number {
  if (typeof value === 'string') return value.length + '""'.length;
  if (typeof value !== 'object' || value === null) return String(value).length;
  if (value instanceof Decimal) return numberLiteral(value).length;
  if (value instanceof Temporal) return lengthOf(value.text, depth);
  return lengths.of(value, () => collectionLength(value, depth));
}

function collectionLength(collection: object, depth: number): number {
  if (depth > MAX_JSON_DEPTH) throw tooDeep();
  let length = '['.length;
  if (Array.isArray(collection)) {
    for (const item of collection as readonly Value[]) length += lengthOf(item, depth + 1) + ','.length;
  } else {
    const entries = collection as Readonly<Record<string, Value>>;
    for (const key in entries)
      length += key.length + '"":,'.length + lengthOf(entries[key] ?? null, depth + 1);
  }
  return Math.max(length, '[]'.length);
}
