/**
 * The one place that decides how PostgreSQL values look in JavaScript, for both databases.
 *
 * V1 Results: `bigint` is a number (beyond 2^53 the statement rejects), `timestamptz` a `Date`, `bytea` a
 *    `Buffer`, `json` and `jsonb` parsed, `date`, `timestamp`, `interval` and `numeric` the server's text, and
 *    arrays hold elements of these.
 * V2 Parameters: string, number, bigint, boolean, null, `Date`, `Uint8Array`, and arrays of these. A `json` or
 *    `jsonb` parameter is JSON text: an object or a nested array is refused, because an array could mean
 *    either a PostgreSQL array or a JSON one. `undefined` is refused: it is a forgotten value, not a null.
 * V3 No parser comes from `pg.types`. That table belongs to the whole program, and an application may change it.
 */
import { commonJs } from '../../../base/load-package.ts';

type Parse = (text: string) => unknown;

const oid = {
  bool: 16,
  int2: 21,
  int4: 23,
  oid: 26,
  float4: 700,
  float8: 701,
  json: 114,
  jsonb: 3802,
  bytea: 17,
  int8: 20,
  timestamptz: 1184,
} as const;

/** An array of a type that is missing here stays the server's text. */
const arrayOid = {
  bool: 1000,
  bytea: 1001,
  int2: 1005,
  int4: 1007,
  text: 1009,
  varchar: 1015,
  oid: 1028,
  uuid: 2951,
  int8: 1016,
  float4: 1021,
  float8: 1022,
  timestamp: 1115,
  timestamptz: 1185,
  date: 1182,
  interval: 1187,
  numeric: 1231,
  json: 199,
  jsonb: 3807,
} as const;

const parseDate = commonJs('postgres-date') as Parse;
/** This parser gives strings and nulls, nested as the array was. */
const { parse: parseArray } = commonJs('postgres-array') as { readonly parse: Parse };

const asText: Parse = (text) => text;
const asBoolean: Parse = (text) => text === 't';
const asJson: Parse = (text) => JSON.parse(text);

function asInteger(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value)) {
    throw new RangeError(`bigint ${text} is beyond the exact range of a number (2^53 - 1)`);
  }
  return value;
}

function asInstant(text: string): Date {
  const value: unknown = parseDate(text);
  if (value instanceof Date && !Number.isNaN(value.getTime())) return value;
  throw new RangeError(`timestamptz ${text} is not an instant that a Date can hold`);
}

/** Remembers a column's last value, because neighbouring rows of one commit have the same time and the driver's parser is slow. */
function asRepeatedInstant(): Parse {
  let last = { text: '', ms: 0 };
  return (text) => {
    if (text !== last.text) last = { text, ms: asInstant(text).getTime() };
    return new Date(last.ms);
  };
}

function asBytes(text: string): Buffer {
  // Every session sets `bytea_output` to hex. If that setting is lost, an error is better than a corrupt body.
  if (!text.startsWith('\\x'))
    throw new RangeError('the session writes bytea with another bytea_output than hex');
  return Buffer.from(text.slice(2), 'hex');
}

/** Reads the text form of an array, nested or not, its elements by `parse`. */
function asArrayOf(parse: Parse): Parse {
  const convert = (element: unknown): unknown => {
    if (Array.isArray(element)) return element.map(convert);
    return typeof element === 'string' ? parse(element) : null;
  };
  return (text) => convert(parseArray(text));
}

const parsers = new Map<number, Parse>([
  [oid.bool, asBoolean],
  [oid.int2, Number],
  [oid.int4, Number],
  [oid.oid, Number],
  [oid.float4, Number],
  [oid.float8, Number],
  [oid.int8, asInteger],
  [oid.bytea, asBytes],
  [oid.json, asJson],
  [oid.jsonb, asJson],
  [arrayOid.bool, asArrayOf(asBoolean)],
  [arrayOid.oid, asArrayOf(Number)],
  [arrayOid.text, asArrayOf(asText)],
  [arrayOid.varchar, asArrayOf(asText)],
  [arrayOid.uuid, asArrayOf(asText)],
  [arrayOid.int2, asArrayOf(Number)],
  [arrayOid.int4, asArrayOf(Number)],
  [arrayOid.int8, asArrayOf(asInteger)],
  [arrayOid.float4, asArrayOf(Number)],
  [arrayOid.float8, asArrayOf(Number)],
  [arrayOid.bytea, asArrayOf(asBytes)],
  [arrayOid.timestamptz, asArrayOf(asInstant)],
  [arrayOid.json, asArrayOf(asJson)],
  [arrayOid.jsonb, asArrayOf(asJson)],
  [arrayOid.date, asArrayOf(asText)],
  [arrayOid.timestamp, asArrayOf(asText)],
  [arrayOid.interval, asArrayOf(asText)],
  [arrayOid.numeric, asArrayOf(asText)],
]);

/** The driver's `types` option. */
export const resultTypes = {
  getTypeParser(dataType: number): Parse {
    if (dataType === oid.timestamptz) return asRepeatedInstant();
    return parsers.get(dataType) ?? asText;
  },
};

function refuse(name: string, position: number, what: string): never {
  throw new TypeError(`parameter $${position + 1} of ${name} is ${what}`);
}

/** A parameter as it is sent: in its text form, or in its binary one. */
type BoundValue = string | Uint8Array;

function boundElement(value: unknown, name: string, position: number): BoundValue {
  if (typeof value === 'string') return value;
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean')
    return String(value);
  if (value instanceof Uint8Array) return value;
  if (value instanceof Date) {
    return Number.isNaN(value.getTime()) ? refuse(name, position, 'an invalid Date') : value.toISOString();
  }
  if (value === undefined) refuse(name, position, 'undefined');
  return refuse(
    name,
    position,
    `of a type that is not bound as it is (${typeof value}); pass JSON as its text`,
  );
}

/** Source: PostgreSQL manual, "Array Input and Output Syntax". */
function arrayText(elements: readonly (BoundValue | null)[]): string {
  const texts = elements.map((element) => {
    if (element === null) return 'NULL';
    const text = typeof element === 'string' ? element : `\\x${Buffer.from(element).toString('hex')}`;
    return `"${text.replaceAll(/["\\]/g, '\\$&')}"`;
  });
  return `{${texts.join(',')}}`;
}

/**
 * Converts a non-null parameter of the statement `name` to the form in which it is sent. `position` counts from 0.
 * @throws TypeError for a value that cannot be bound (V2)
 */
export function boundValue(value: unknown, name: string, position: number): BoundValue {
  if (!Array.isArray(value)) return boundElement(value, name, position);
  return arrayText(
    value.map((element: unknown) => (element === null ? null : boundElement(element, name, position))),
  );
}
