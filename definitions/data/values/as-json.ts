/** Tells what the JSON of a value would be, without writing it. A large value that has been measured is walked only once. */
import { Decimal } from 'decimal.js';
import { changedEntries, changedList } from './changed-copy.ts';
import { LargeValueMemo } from './large-value-memo.ts';
import { numberLiteral } from './number-literal.ts';
import { MAX_JSON_DEPTH } from './plain-json.ts';
import { tooDeep } from './value-codec.ts';
import { Temporal, type Value } from './value.ts';

type Entries = Readonly<Record<string, unknown>>;

const jsonValues = new LargeValueMemo<unknown>();
const jsonLengths = new LargeValueMemo<number>();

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
  return jsonValues.of(node, () =>
    Array.isArray(node)
      ? changedList(node as readonly unknown[], depth, withTemporalTexts)
      : changedEntries(node as Entries, depth, withTemporalTexts),
  );
}

/** Returns the length of the value's JSON, without the escapes in strings. The caller has bounded its depth. */
export function jsonLength(value: Value): number {
  if (typeof value === 'string') return value.length + '""'.length;
  if (typeof value !== 'object' || value === null) return String(value).length;
  if (value instanceof Decimal) return numberLiteral(value).length;
  if (value instanceof Temporal) return jsonLength(value.text);
  return jsonLengths.of(value, () => {
    let length = '['.length;
    if (Array.isArray(value)) {
      for (const item of value as readonly Value[]) length += jsonLength(item) + ','.length;
    } else {
      const entries = value as Readonly<Record<string, Value>>;
      for (const key in entries) length += key.length + jsonLength(entries[key] ?? null) + '"":,'.length;
    }
    return Math.max(length, '[]'.length);
  });
}
