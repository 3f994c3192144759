/**
 * Converts single values between Camunda's types and ours. variables.ts converts whole sets of variables.
 *
 * W1 A value that a client sets is returned with the same type and value. Numbers keep all their digits.
 * W2 The process sees the plainest form: a Long is a number, a Json is its content, and a Date is a string that FEEL's `date and
 *    time` reads. Bytes, File, Object, Xml and unknown types become a context that names the type, called a mark. Expressions can
 *    read inside an Object that is serialised as JSON (definitions/data/values/java-object.ts).
 * W3 If neither the value nor a mark implies the type, a note such as `Long 5` is stored with it. The note applies only while the
 *    value is unchanged. Any other value has its natural type.
 *
 * A Date is an RFC 3339 string with milliseconds and the offset `-00:00`. That means an instant without a zone, like a Java date,
 * and differs from the offsets that programs write (`Z`, `+00:00`). A String of that form gets a note.
 */
import { isBase64 } from '../../../../base/base64.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { parseExactJsonText } from '../../../../definitions/data/values/exact-json.ts';
import { TYPE_TAG } from '../../../../definitions/data/values/java-object.ts';
import { readNumberLiteral } from '../../../../definitions/data/values/number-literal.ts';
import { compare, isFeelNumber, type FeelNumber } from '../../../../definitions/data/values/number.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { isContext, Temporal, type Context, type Value } from '../../../../definitions/data/values/value.ts';
import { requestInvalid } from './camunda-request.ts';
import { camundaDate } from './engine-ids.ts';

export interface CamundaVariable {
  readonly type: string;
  readonly value: unknown;
  readonly valueInfo: Readonly<Record<string, unknown>>;
}

/** A converted value, with a note of its Camunda type if the value alone does not imply that type. */
export interface TypedValue {
  readonly value: Value;
  readonly note: string | null;
}

type Info = Readonly<Record<string, Value>>;
type Reader = (value: Value, at: string, info: Info) => TypedValue;

const WHOLE_NUMBERS = {
  Short: { min: -(2 ** 15), max: 2 ** 15 - 1 },
  Integer: { min: -(2 ** 31), max: 2 ** 31 - 1 },
  Long: { min: literal('-9223372036854775808'), max: literal('9223372036854775807') },
} as const satisfies Record<string, { min: FeelNumber; max: FeelNumber }>;

/** The values of a Java Double that are not finite numbers. */
const NO_NUMBERS: readonly unknown[] = ['NaN', 'Infinity', '-Infinity'];
const DATE_TEXT = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}-00:00$/;
const CAMUNDA_DATE = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,3})?)(?:Z|([+-]\d\d):?(\d\d))$/;

/** The readers are keyed by the type in lower case, because clients spell types in any case. */
const readers: ReadonlyMap<string, { readonly type: string; readonly read: Reader }> = new Map(
  Object.entries({
    Null: readNull,
    String: readString,
    Boolean: readBoolean,
    Short: readWhole('Short'),
    Integer: readWhole('Integer'),
    Long: readWhole('Long'),
    Double: readDouble,
    Date: readDate,
    Json: readJsonText,
    Bytes: readBytes,
    File: readFile,
    Xml: readXml,
    Object: (value, _at, info) => marked('Object', value, info),
  } satisfies Record<string, Reader>).map(([type, read]) => [type.toLowerCase(), { type, read }]),
);

/** Types whose `valueInfo` says nothing beyond `transient`. */
const PLAIN_TYPES: ReadonlySet<string> = new Set([
  ...Object.keys(WHOLE_NUMBERS),
  'Null',
  'String',
  'Boolean',
  'Double',
  'Date',
  'Json',
]);

/** Converts a typed Camunda value to ours. @throws EngineError SUTRA.COMPAT.REQUEST_INVALID, which names the field `at` */
export function readTyped(type: string | null, value: Value, info: Info, at: string): TypedValue {
  if (type === null) return readUntyped(value);
  const known = readers.get(type.toLowerCase());
  if (known === undefined) return marked(type, value, info);
  if (PLAIN_TYPES.has(known.type)) {
    const [key] = Object.keys(info);
    if (key !== undefined)
      throw requestInvalid(`${at}.valueInfo`, `of the type ${known.type} cannot have ${quoteText(key)}`);
    if (value === null) return noted(known.type, null);
  }
  return known.read(value, at, info);
}

/** Converts a value to a typed Camunda variable. @param note the type note that is stored with the value, if any */
export function writeTyped(value: Value, note: Value | undefined): CamundaVariable {
  const mark = markOf(value);
  if (mark !== null) {
    const { type, value: held, info } = mark;
    return type === 'File'
      ? { type, value: null, valueInfo: fileInfo(info) }
      : { type, value: held, valueInfo: info };
  }
  const type = notedType(value, note) ?? naturalType(value);
  return { type, value: valueFor(type, value), valueInfo: {} };
}

/** The Java client reads the media type as `mimeType`, and the JavaScript client as `mimetype`. */
function fileInfo(info: Info): Info {
  const mimeType = info['mimeType'] ?? info['mimetype'];
  return mimeType === undefined ? info : { ...info, mimeType, mimetype: mimeType };
}

export interface Mark {
  readonly type: string;
  readonly value: Value;
  readonly info: Info;
}

/** Returns null if the value has no mark of a Camunda type. */
export function markOf(value: Value | undefined): Mark | null {
  if (!isContext(value) || !Object.hasOwn(value, TYPE_TAG)) return null;
  const { [TYPE_TAG]: type, value: held = null, valueInfo = {}, ...rest } = value;
  if (typeof type !== 'string' || !isContext(valueInfo) || Object.keys(rest).length > 0) return null;
  return { type, value: held, info: valueInfo };
}

function marked(type: string, value: Value, info: Info): TypedValue {
  const context: Context = {
    [TYPE_TAG]: type,
    value,
    ...(Object.keys(info).length === 0 ? {} : { valueInfo: info }),
  };
  return { value: context, note: null };
}

function noted(type: string, value: Value): TypedValue {
  // A user's value that only looks like a mark is wrapped in a real one, or it would later be read as a mark.
  if (type === 'Json' && markOf(value) !== null) return marked('Json', toPlainJson(value), {});
  return { value, note: naturalType(value) === type ? null : `${type} ${toPlainJson(value)}` };
}

function notedType(value: Value, note: Value | undefined): string | null {
  if (typeof note !== 'string') return null;
  const type = note.slice(0, note.indexOf(' '));
  return note === `${type} ${toPlainJson(value)}` && PLAIN_TYPES.has(type) ? type : null;
}

/** Infers the Camunda type of a value that has no type note. */
function naturalType(value: Value): string {
  if (value === null) return 'Null';
  if (typeof value === 'boolean') return 'Boolean';
  if (typeof value === 'string') return DATE_TEXT.test(value) ? 'Date' : 'String';
  if (isFeelNumber(value)) {
    if (isWhole('Integer', value)) return 'Integer';
    return isWhole('Long', value) ? 'Long' : 'Double';
  }
  return Array.isArray(value) || isContext(value) ? 'Json' : 'String';
}

function valueFor(type: string, value: Value): unknown {
  // A null of the type Json is written as the string `null`.
  if (type === 'Json') return toPlainJson(value);
  if (value instanceof Temporal) return value.text;
  if (type === 'Date' && typeof value === 'string') return camundaDate(new Date(value));
  return value;
}

function readUntyped(value: Value): TypedValue {
  return noted(typeof value === 'string' ? 'String' : naturalType(value), value);
}

function readNull(value: Value, at: string): TypedValue {
  if (value !== null) throw requestInvalid(at, 'is of the type Null and has a value');
  return { value, note: null };
}

/** Reads a String. As in Camunda, a number or boolean is converted to one. */
function readString(value: Value, at: string): TypedValue {
  if (typeof value === 'string') return noted('String', value);
  if (typeof value === 'boolean' || isFeelNumber(value)) return noted('String', toPlainJson(value));
  throw wrong(at, 'String', 'a string');
}

function readBoolean(value: Value, at: string): TypedValue {
  if (typeof value === 'boolean') return { value, note: null };
  if (value === 'true' || value === 'false') return { value: value === 'true', note: null };
  throw wrong(at, 'Boolean', 'true or false');
}

function readWhole(type: keyof typeof WHOLE_NUMBERS): Reader {
  return (value, at) => {
    const number = numberOf(value);
    if (number !== null && isWhole(type, number)) return noted(type, number);
    const { min, max } = WHOLE_NUMBERS[type];
    throw wrong(at, type, `a whole number from ${toPlainJson(min)} to ${toPlainJson(max)}`);
  };
}

function readDouble(value: Value, at: string): TypedValue {
  const number = numberOf(value);
  if (number !== null) return noted('Double', number);
  if (NO_NUMBERS.includes(value)) return marked('Double', value, {});
  throw wrong(at, 'Double', 'a number');
}

/** Also accepts a numeric string, so that a client whose numbers are doubles can send a Long without losing digits. */
function numberOf(value: Value): FeelNumber | null {
  return typeof value === 'string' ? readNumberLiteral(value) : isFeelNumber(value) ? value : null;
}

function readDate(value: Value, at: string): TypedValue {
  const date = typeof value === 'string' ? readCamundaDate(value) : null;
  const text = date?.toISOString().replace('Z', '-00:00') ?? '';
  if (DATE_TEXT.test(text)) return { value: text, note: null };
  throw wrong(at, 'Date', "a text as yyyy-MM-dd'T'HH:mm:ss.SSSZ says, such as 2026-03-01T10:00:00.000+0000");
}

/** Returns null unless the text is a date in a form that Camunda's clients send. */
export function readCamundaDate(text: string): Date | null {
  const [, local = '', hours = '+00', minutes = '00'] = CAMUNDA_DATE.exec(text) ?? [];
  const written = new Date(`${local}Z`);
  // `Date` rolls an impossible day or hour over to the next one, so the result is compared with the input.
  const isReal = !Number.isNaN(written.getTime()) && written.toISOString().startsWith(local.slice(0, 19));
  const date = new Date(isReal ? `${local}${hours}:${minutes}` : Number.NaN);
  return Number.isNaN(date.getTime()) ? null : date;
}

function readJsonText(value: Value, at: string): TypedValue {
  if (typeof value !== 'string') throw wrong(at, 'Json', 'a string with JSON in it');
  const parsed = parseExactJsonText(value);
  if (!parsed.ok)
    throw requestInvalid(at, `is of the type Json and cannot be taken as JSON: ${parsed.message}`);
  return noted('Json', parsed.value as Value);
}

function readBytes(value: Value, at: string, info: Info): TypedValue {
  checkBase64('Bytes', value, at);
  return marked('Bytes', value, info);
}

function readFile(value: Value, at: string, info: Info): TypedValue {
  checkBase64('File', value, at);
  const { filename } = info;
  if (typeof filename !== 'string' || filename === '') {
    throw requestInvalid(`${at}.valueInfo.filename`, 'is required for the type File');
  }
  for (const key of ['mimeType', 'mimetype', 'encoding']) {
    if (typeof (info[key] ?? '') !== 'string')
      throw requestInvalid(`${at}.valueInfo.${key}`, 'must be a string');
  }
  return marked('File', value, info);
}

function checkBase64(type: string, value: Value, at: string): void {
  if (value !== null && (typeof value !== 'string' || !isBase64(value))) throw wrong(at, type, 'base64');
}

function readXml(value: Value, at: string, info: Info): TypedValue {
  if (value !== null && typeof value !== 'string') throw wrong(at, 'Xml', 'a string');
  return marked('Xml', value, info);
}

function isWhole(type: keyof typeof WHOLE_NUMBERS, number: FeelNumber): boolean {
  const isInteger = typeof number === 'number' ? Number.isInteger(number) : number.isInteger();
  const { min, max } = WHOLE_NUMBERS[type];
  return isInteger && compare(number, min) >= 0 && compare(number, max) <= 0;
}

function literal(text: string): FeelNumber {
  const number = readNumberLiteral(text);
  if (number === null) throw new Error(`${text} is no number`);
  return number;
}

/** Creates the error for a value that does not fit its type. It does not quote the value, which may be secret. */
function wrong(at: string, type: string, wanted: string): Error {
  return requestInvalid(at, `is of the type ${type} and must be ${wanted}`);
}
