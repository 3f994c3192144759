/**
 * The types of Camunda 7. It converts a value to the type of its column, where the standard only checks it.
 *
 * Source: Camunda 7 manual, "Data Types in the DMN Engine". Its engine is taken to run in UTC.
 */
import type { Place } from '../../../base/engine-error.ts';
import { fromText } from '../../data/values/number-text.ts';
import { isFeelNumber, isInteger, toDecimal } from '../../data/values/number.ts';
import { Temporal } from '../../data/values/value.ts';
import { writeValue } from '../../feel/builtins/write-value.ts';
import { describe } from '../../feel/compile/warnings.ts';
import { toVariableValue } from '../../feel/result.ts';
import type { FeelValue, Run } from '../../feel/runtime.ts';
import { dateTimeAtLocal, pointOf } from '../../feel/temporal/date-time.ts';
import { fieldsOf, temporalOf } from '../../feel/temporal/fields.ts';
import { dateTimeFrom } from '../../feel/temporal/functions.ts';
import { UTC, type Zone } from '../../feel/temporal/shapes.ts';
import { isFeelContext, isList } from '../../feel/value-kind.ts';
import type { Compiled } from '../compile/scope.ts';
import { fail } from '../decision-run.ts';
import type { TypeReference } from '../model.ts';
import { anyItem } from '../types/item-types.ts';

/** A conversion returns undefined for a value that it cannot convert. */
type Convert = (value: FeelValue, run: Run) => FeelValue | undefined;

/** Parsing a string costs this many units of the evaluation's budget. The number is a guess. */
const CONVERT_UNITS = 60;

const converters: ReadonlyMap<string, Convert> = new Map<string, Convert>([
  [
    'string',
    (value, run) => (typeof value === 'string' ? value : javaText(toVariableValue(value, run.meter), run)),
  ],
  ['boolean', toBoolean],
  ['integer', (value) => toWhole(value, '2147483648')],
  ['long', (value) => toWhole(value, '9223372036854775808')],
  ['double', toNumber],
  ['date', toDate],
]);

/** Converts an expression's value to the type. Null stays null, and a type that Camunda 7 does not know changes nothing. */
export function converted(
  compiled: Compiled,
  type: TypeReference | null,
  subject: string,
  place: Place,
): Compiled {
  const name = type?.text.toLowerCase() ?? '';
  const convert = converters.get(name);
  if (convert === undefined) return compiled;
  const { code, height } = compiled;
  return {
    code: (frame) => {
      const value = code(frame);
      if (value === null) return null;
      if (typeof value === 'string' && name !== 'string') {
        frame.run.meter.spend(CONVERT_UNITS);
        frame.run.meter.spendCharacters(value.length);
      }
      const result = convert(value, frame.run);
      if (result !== undefined) return result;
      const message = `${subject}: ${describe(value)} cannot be converted to ${name}`;
      return fail(frame, 'SUTRA.DMN.TYPE_MISMATCH', place, message);
    },
    type: anyItem,
    height: height + 1,
  };
}

/** Camunda 7's FEEL sees a `Date` as a local date and time, like the literals in its tables. This converts a value likewise. */
export function seenByFeel(value: FeelValue): FeelValue {
  return value instanceof Temporal ? (inZone(value, null) ?? value) : value;
}

/** Writes a value as Java's `toString` does. The caller has checked the value's depth. */
function javaText(value: FeelValue, run: Run): string {
  if (isList(value)) return `[${value.map((item) => javaText(item, run)).join(', ')}]`;
  if (!isFeelContext(value)) return writeValue(value, run);
  return `{${Object.entries(value)
    .map(([key, entry]) => `${key}=${javaText(entry, run)}`)
    .join(', ')}}`;
}

function toBoolean(value: FeelValue): FeelValue | undefined {
  if (typeof value === 'boolean') return value;
  const word = typeof value === 'string' ? value.toLowerCase() : '';
  return word === 'true' || word === 'false' ? word === 'true' : undefined;
}

function toNumber(value: FeelValue): FeelValue | undefined {
  if (isFeelNumber(value)) return value;
  return typeof value === 'string' ? (fromText(value.trim().replace(/^\+/, '')) ?? undefined) : undefined;
}

/** Converts a value to an integer from `-limit` to `limit - 1`, or returns undefined if it is not one. */
function toWhole(value: FeelValue, limit: string): FeelValue | undefined {
  const number = typeof value === 'string' && !/^[+-]?\d+$/.test(value) ? undefined : toNumber(value);
  if (!isFeelNumber(number) || !isInteger(number)) return undefined;
  const decimal = toDecimal(number);
  return decimal.lessThan(limit) && decimal.greaterThanOrEqualTo(`-${limit}`) ? number : undefined;
}

/** Camunda 7 reads a date in a string up to its seconds and ignores the rest, so this does too. */
function toDate(value: FeelValue): FeelValue | undefined {
  const text = typeof value === 'string' ? /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d/.exec(value)?.[0] : undefined;
  const dateTime = text === undefined ? value : dateTimeFrom(text);
  return dateTime instanceof Temporal ? (inZone(dateTime, UTC) ?? undefined) : undefined;
}

/** Converts a date and time to the clock time of UTC, with or without that zone. Any other temporal value gives null. */
function inZone(value: Temporal, zone: Zone | null): Temporal | null {
  const fields = fieldsOf(value);
  return fields.kind === 'date-time' ? temporalOf(dateTimeAtLocal(pointOf(fields), zone)) : null;
}
