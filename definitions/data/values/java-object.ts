/**
 * Values of Camunda 7's type `Object`: a serialised Java object with the name of its class.
 *
 * A variable holds one as its client sent it, `{"@camundaType": "Object", value, valueInfo}`, so the class name goes
 * wherever the value is copied. Expressions see the content if it is serialised as JSON (feel/camunda/object-values.ts).
 */
import { parseExactJsonText } from './exact-json.ts';
import { toPlainJson } from './plain-json.ts';
import { isContext, ownProperty, type Context, type Value } from './value.ts';

/** The key that names the Camunda 7 type of a context. */
export const TYPE_TAG = '@camundaType';

const JSON_FORMAT = /^application\/json\s*(?:;|$)/i;

export type JavaObject = Context & { readonly [TYPE_TAG]: 'Object' };

export function isJavaObject(value: unknown): value is JavaObject {
  return typeof value === 'object' && value !== null && TYPE_TAG in value && value[TYPE_TAG] === 'Object';
}

/** Returns the deserialised value, or undefined if the object is not serialised as JSON and only Java can read it. */
export function contentOf(object: JavaObject): Value | undefined {
  const value = ownProperty(object, 'value') ?? null;
  if (value === null) return null;
  if (!JSON_FORMAT.test(infoOf(object, 'serializationDataFormat'))) return undefined;
  if (typeof value !== 'string') return value;
  const parsed = parseExactJsonText(value);
  // The cast is safe, because the JSON reader produces only values.
  return parsed.ok ? (parsed.value as Value) : undefined;
}

/** Returns the Java class, such as `java.util.ArrayList<com.example.Parcel>`, or an empty string if the client named none. */
export function classOf(object: JavaObject): string {
  return infoOf(object, 'objectTypeName');
}

/**
 * Wraps a list or map from inside an `Object` as an `Object` of its own, because a Java client reads type `Json` as a string.
 * @param className defaults to the class that Java reads untyped JSON into
 */
export function asObject(part: Value, className?: string): Value {
  if (!Array.isArray(part) && !isContext(part)) return part;
  const objectTypeName = className ?? (isContext(part) ? 'java.util.LinkedHashMap' : 'java.util.ArrayList');
  const valueInfo = { objectTypeName, serializationDataFormat: 'application/json' };
  return { [TYPE_TAG]: 'Object', value: toPlainJson(part), valueInfo };
}

/** Returns the class of a list's elements, if the list's class names it. */
export function elementClassOf(list: JavaObject): string | undefined {
  const name = classOf(list);
  const [, generic, array] = /^(?:[^<]+<(.+)>|\[L(.+);)$/.exec(name) ?? [];
  const element = generic ?? array;
  return element === 'java.lang.Object' ? undefined : element;
}

function infoOf(object: JavaObject, key: string): string {
  const info = ownProperty(object, 'valueInfo');
  const text = isContext(info) ? ownProperty(info, key) : null;
  return typeof text === 'string' ? text : '';
}
