/** Converts the result of an expression to the types of JSON: dates, times and durations become text, and fractions doubles. */
import { changedEntries, changedList } from '../data/values/changed-copy.ts';
import { LargeValueMemo } from '../data/values/large-value-memo.ts';
import { canonical, equals, isFeelNumber } from '../data/values/number.ts';
import { Temporal, type Context, type Value } from '../data/values/value.ts';
import { fieldsOf } from './temporal/fields.ts';
import { formatTemporal } from './temporal/print.ts';

const converted = new LargeValueMemo<unknown>();

/** Returns the same object if nothing in it changes. Source: FeelToMessagePackTransformer of Camunda 8. */
export function withJsonTypes(value: Value): Value {
  // The conversion keeps every list and context, and only replaces one leaf by another.
  return asJson(value) as Value;
}

function asJson(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Temporal) return isoText(value);
  if (isFeelNumber(value)) {
    const rounded = value.isInteger() ? value : (canonical(value.toNumber()) ?? value);
    return equals(rounded, value) ? value : rounded;
  }
  const json =
    converted.get(value) ??
    (Array.isArray(value) ? changedList(value, 0, asJson) : changedEntries(value as Context, 0, asJson));
  converted.offer(value, json);
  return json;
}

/** A date and time has the offset in place of its zone's name, and a time without a zone has no seconds if they are 0. */
function isoText(temporal: Temporal): string {
  if (temporal.kind === 'time') return temporal.text.replace(/^(\d\d:\d\d):00$/, '$1');
  const fields = fieldsOf(temporal);
  if (fields.kind !== 'date-time' || fields.zone?.kind !== 'iana') return temporal.text;
  return formatTemporal({ ...fields, zone: { kind: 'offset', seconds: fields.offsetSeconds } });
}
