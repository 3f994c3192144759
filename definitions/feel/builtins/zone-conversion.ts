/**
 * `date and time(date, timezone)`, which gives the same instant in another time zone.
 *
 * Source: Camunda 8 manual, FEEL, conversion functions. The standard has no such function.
 */
import { Temporal } from '../../data/values/value.ts';
import type { Expression, StringLiteral } from '../ast.ts';
import type { FeelValue, Run } from '../runtime.ts';
import { dateTimeAtInstant, dateTimeAtLocal, pointOf } from '../temporal/date-time.ts';
import { fieldsOf, temporalOf } from '../temporal/fields.ts';
import { parseTime } from '../temporal/parse.ts';
import type { Zone } from '../temporal/shapes.ts';
import { refuse } from './parameter.ts';
import { payForTemporalText } from './temporal-text-cost.ts';

function suffixOf(zoneName: string): string {
  return /^(?:Z$|[+-])/.test(zoneName) ? zoneName : `@${zoneName}`;
}

/** Reads an IANA name or an offset. Returns null for any other string. */
export function zoneNamed(zoneName: string): Zone | null {
  return parseTime(`00:00:00${suffixOf(zoneName)}`)?.zone ?? null;
}

/** Converts a date and time to the zone. A value without a zone keeps its clock time. */
export function inZone(given: FeelValue | undefined, zoneName: string, run: Run): FeelValue {
  payForTemporalText(suffixOf(zoneName), run);
  const zone = zoneNamed(zoneName);
  const fields = given instanceof Temporal ? fieldsOf(given) : null;
  if (zone === null || fields?.kind !== 'date-time') {
    return refuse(run, 'date and time() takes a date and time, and the name or offset of a time zone');
  }
  return temporalOf(
    fields.zone === null ? dateTimeAtLocal(fields, zone) : dateTimeAtInstant(pointOf(fields), zone),
  );
}

/** Returns the zone that this node writes out, if it is a call of the conversion. */
export function writtenZoneOf(node: Expression): StringLiteral | null {
  const zone = zoneArgumentOf(node);
  return zone?.kind === 'string' ? zone : null;
}

function zoneArgumentOf(node: Expression): Expression | null {
  if (node.kind !== 'invocation' || node.callee.kind !== 'name' || node.callee.name !== 'date and time')
    return null;
  const args = node.arguments;
  if (args.kind === 'named') return args.entries.find(({ name }) => name.name === 'timezone')?.value ?? null;
  const [, second] = args.values;
  return second?.kind === 'string' ? second : null;
}
