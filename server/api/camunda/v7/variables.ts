/**
 * Converts between the variables of Camunda's clients, `{name: {type, value, valueInfo}}`, and those of a process.
 * typed-values.ts has the rules for each value.
 *
 * V1 A value's type note is a separate variable, whose name is the value's name plus `@camundaType`. So it travels with the
 *    value, and two notes are never merged. Clients can neither see nor set a note.
 * V2 A transient variable is stored like any other. Only the model decides that a variable is not stored.
 */
import { quoteText } from '../../../../base/quote-text.ts';
import { contentOf, isJavaObject, TYPE_TAG } from '../../../../definitions/data/values/java-object.ts';
import {
  isContext,
  ownProperty,
  type Context,
  type Value,
} from '../../../../definitions/data/values/value.ts';
import { isDefault, requestInvalid } from './camunda-request.ts';
import { markOf, readTyped, writeTyped, type CamundaVariable } from './typed-values.ts';

const MAX_TYPE_LENGTH = 255;
const FIELDS: ReadonlySet<string> = new Set(['type', 'value', 'valueInfo']);

/**
 * Converts a client's variables, as `parseExactJson` read them. Null counts as none. `at` names the field in error messages.
 * @throws EngineError SUTRA.COMPAT.REQUEST_INVALID
 */
export function readVariables(value: unknown, at: string): Context {
  const variables = (value ?? {}) as Value;
  if (!isContext(variables))
    throw requestInvalid(at, 'must be a JSON object with a property for each variable');
  const entries: [string, Value][] = [];
  for (const [name, typed] of Object.entries(variables)) {
    const place = `${at}.${quoteText(name.slice(0, 100))}`;
    if (name === '' || isNote(name))
      throw requestInvalid(place, `is no name of a variable: ${TYPE_TAG} is for notes of types`);
    const { value: held, note } = readVariable(typed, place);
    entries.push([name, held]);
    if (note !== null) entries.push([noteOf(name), note]);
  }
  return Object.fromEntries(entries);
}

/**
 * Converts variables to Camunda's form, keeping their order. If `names` is given, only those are included.
 * @param deserialises whether an `Object` has its content as its value, instead of a string of JSON
 */
export function writeVariables(
  variables: Context,
  names: ReadonlySet<string> | null = null,
  deserialises = false,
): Readonly<Record<string, CamundaVariable>> {
  const written: [string, CamundaVariable][] = [];
  for (const [name, value] of Object.entries(variables)) {
    if (isNote(name) || (names !== null && !names.has(name))) continue;
    const typed = writeTyped(value, ownProperty(variables, noteOf(name)));
    const content = deserialises && isJavaObject(value) ? contentOf(value) : undefined;
    written.push([name, content === undefined ? typed : { ...typed, value: content }]);
  }
  return Object.fromEntries(written);
}

export interface FileContent {
  readonly bytes: Uint8Array;
  /** A value of the type Bytes has no file name. */
  readonly filename: string | null;
  readonly mimetype: string | null;
  readonly encoding: string | null;
}

/** Returns the content of a value of the type File or Bytes, and null for any other value. */
export function fileOf(value: Value | undefined): FileContent | null {
  const mark = markOf(value);
  if (mark === null || (mark.type !== 'File' && mark.type !== 'Bytes')) return null;
  const infoField = (key: string): string | null => {
    const text = ownProperty(mark.info, key);
    return typeof text === 'string' ? text : null;
  };
  return {
    bytes: Buffer.from(typeof mark.value === 'string' ? mark.value : '', 'base64'),
    filename: infoField('filename'),
    mimetype: infoField('mimeType') ?? infoField('mimetype'),
    encoding: infoField('encoding'),
  };
}

/** Returns the name of the variable that holds this variable's type note. The two must be removed together. */
export function noteOf(name: string): string {
  return `${name}${TYPE_TAG}`;
}

export function isNote(name: string): boolean {
  return name.endsWith(TYPE_TAG);
}

function readVariable(typed: Value, at: string): ReturnType<typeof readTyped> {
  if (!isContext(typed)) throw requestInvalid(at, 'must be a JSON object with type, value and valueInfo');
  for (const field of Object.keys(typed)) {
    if (!FIELDS.has(field) && !isDefault(typed[field]))
      throw requestInvalid(`${at}.${quoteText(field.slice(0, 100))}`, 'is no field of a variable');
  }
  const type = ownProperty(typed, 'type') ?? null;
  if (type !== null && (typeof type !== 'string' || type === '' || type.length > MAX_TYPE_LENGTH)) {
    throw requestInvalid(`${at}.type`, `must be a string of 1 to ${String(MAX_TYPE_LENGTH)} characters`);
  }
  const info = ownProperty(typed, 'valueInfo') ?? {};
  if (!isContext(info)) throw requestInvalid(`${at}.valueInfo`, 'must be a JSON object');
  const { transient: isTransient = null, ...rest } = info;
  if (isTransient !== null && typeof isTransient !== 'boolean') {
    throw requestInvalid(`${at}.valueInfo.transient`, 'must be true or false');
  }
  return readTyped(type, ownProperty(typed, 'value') ?? null, withoutNulls(rest), at);
}

/** Drops null entries, because Java clients send null for unset fields. */
function withoutNulls(info: Context): Context {
  return Object.fromEntries(Object.entries(info).filter(([, value]) => value !== null));
}
