/** RFC 3339 has no names of time zones, so a date and time that leaves the engine gets the offset that its zone has then. */
import { changedEntries, changedList } from '../../data/values/changed-copy.ts';
import { LargeValueMemo } from '../../data/values/large-value-memo.ts';
import { holdsTemporal, knownMemorySize } from '../../data/values/memory-size.ts';
import { isContext, Temporal, type Context, type Value } from '../../data/values/value.ts';
import { pointOf } from './date-time.ts';
import { fieldsOf, temporalOf } from './fields.ts';

/** These are the flags of `zonesIn`. A time of day has no date, so the offset of its zone is unknown. */
const ZONED_DATE_TIME = 1;
export const ZONED_TIME = 2;

/** Matches the name of a zone, and an offset with seconds. */
const BEYOND_RFC_3339 = /@|T.*[+-]\d\d:\d\d:\d\d$/;

const knownZones = new LargeValueMemo<number>();
const converted = new LargeValueMemo<unknown>();

/** Tells which kinds of times in the value have a zone that RFC 3339 cannot write. It copies nothing, as most values have none. */
export function zonesIn(value: Value): number {
  return holdsTemporal(value) ? findZones(value) : 0;
}

function findZones(value: Value): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Temporal) {
    if (!BEYOND_RFC_3339.test(value.text)) return 0;
    return value.kind === 'time' ? ZONED_TIME : ZONED_DATE_TIME;
  }
  if (knownMemorySize(value) > 0 && !holdsTemporal(value)) return 0;
  return knownZones.of(value, () => {
    let zones = 0;
    if (Array.isArray(value)) for (const item of value as readonly Value[]) zones |= findZones(item);
    else if (isContext(value)) for (const key in value) zones |= findZones(value[key] ?? null);
    return zones;
  });
}

/** Gives each date and time in the value its offset. Returns the same object if nothing changes. */
export function withOffsets<Given extends Value>(value: Given): Given {
  // The conversion keeps every list and context, and only replaces one date and time by another.
  return (zonesIn(value) & ZONED_DATE_TIME) === 0 ? value : (convert(value) as Given);
}

function convert(value: unknown): unknown {
  if (value instanceof Temporal) return withOffset(value);
  if (knownMemorySize(value) > 0 && !holdsTemporal(value)) return value;
  if (Array.isArray(value)) return converted.of(value, () => changedList(value, 0, convert));
  if (!isContext(value as Value)) return value;
  return converted.of(value as Context, () => changedEntries(value as Context, 0, convert));
}

function withOffset(value: Temporal): Temporal {
  if (zonesIn(value) !== ZONED_DATE_TIME) return value;
  const fields = fieldsOf(value);
  if (fields.kind !== 'date-time') return value;
  const seconds = fields.offsetSeconds;
  if (seconds % 60 === 0) return temporalOf({ ...fields, zone: { kind: 'offset', seconds } });
  // The offsets of local mean time have seconds. Only UTC keeps such an instant exact.
  return temporalOf({
    ...fields,
    ...pointOf(fields),
    zone: { kind: 'offset', seconds: 0 },
    offsetSeconds: 0,
  });
}
