import { parseExactJsonText } from '../../data/values/exact-json.ts';
/**
 * Properties, methods and text as Java has them, for the JUEL of Camunda 7 files (juel/exact.ts).
 * Where Java throws, or where only Java could know the result, the element fails.
 */
import { isJavaObject } from '../../data/values/java-object.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import { Temporal } from '../../data/values/value.ts';
import { binary, ternary, unary, type Builtin } from '../builtins/define.ts';
import { list, text, type Parameter } from '../builtins/parameter.ts';
import { indexOfText } from '../builtins/text-search.ts';
import { equalValues } from '../equality.ts';
import { FeelEvaluationError } from '../errors.ts';
import type { FeelContext, FeelValue, Run } from '../runtime.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import { data, juelNumber, kindOf } from './juel-conversions.ts';
import { deserialised, javaClasses, unreadableObject } from './object-values.ts';

/** The budget units for converting one item of a list or map to a string. */
const ITEM_UNITS = 5;
/** Matches the class name of a bean, whose properties are fixed: any class that is not in `java.*` and not an array. */
const BEAN = /^(?!java\.|\[)./;

export function fail(message: string): never {
  throw new FeelEvaluationError(message);
}

/** Reads a property as JUEL does. With `isJson` the base is a Spin JSON node, for which a missing property is an error. */
function property(base: FeelValue, name: string, isJson: boolean, run: Run): FeelValue {
  if (base === null) return null;
  if (isJavaObject(base)) throw unreadableObject();
  if (!isFeelContext(base)) return fail(`JUEL cannot read the property ${name} of ${kindOf(base)}`);
  const className = javaClasses.get(base);
  const value = propertyOf(base, name);
  if (value === undefined) {
    const isBean = BEAN.test(className ?? '');
    return isJson || isBean
      ? fail(`the ${isBean ? 'Java object' : 'JSON value'} has no property ${name}`)
      : null;
  }
  if (className !== undefined && typeof value === 'object' && value !== null) javaClasses.set(value, '');
  return deserialised(value, run.meter);
}

/** Works like Java's `toString`. A list or context that is no Java object is a Spin node, whose text is JSON. */
export function javaToString(value: FeelValue, run: Run): string {
  if (typeof value !== 'object' || value === null || isFeelNumber(value) || value instanceof Temporal)
    return javaText(value, '', run);
  if (isJavaObject(value)) throw unreadableObject();
  const className = javaClasses.get(value);
  const written = className === undefined ? toPlainJson(value) : javaText(value, className, run);
  run.meter.spendCharacters(written.length);
  return written;
}

function javaText(value: FeelValue, className: string, run: Run): string {
  run.meter.spend(ITEM_UNITS);
  if (isFeelNumber(value)) return toText(value);
  if (value instanceof Temporal) return value.text;
  if (typeof value !== 'object' || value === null) return String(value);
  // If a collection names no custom element class, Java reads its nested values as collections too.
  const inner = /^java\.util\.\w+(?:<(?:java\.\w+\.\w+[, ]*)+>)?$/.test(className) ? className : '';
  if (isList(value) && !className.startsWith('['))
    return `[${value.map((item) => javaText(item, inner, run)).join(', ')}]`;
  if (!isFeelContext(value) || !className.startsWith('java.util.'))
    return fail('only Java can write this object as text; write its properties');
  const entries = Object.entries(value).map(([key, item]) => `${key}=${javaText(item, inner, run)}`);
  return `{${entries.join(', ')}}`;
}

/** A method returns undefined where Java throws. Arguments are converted as JUEL converts them. */
type TextMethod = (
  base: string,
  args: readonly FeelValue[],
  text: (index: number) => string,
  run: Run,
) => FeelValue | undefined;

const textMethods: Readonly<Record<string, TextMethod | undefined>> = {
  length: (base) => base.length,
  trim: trimmed,
  isBlank: (base) => base.trim() === '',
  concat: (base, _, textAt) => base + textAt(0),
  indexOf: (base, _, textAt, run) => indexOfText(base, textAt(0), run.meter),
  substring: (base, args) => {
    const [from, to = base.length] = args.map((arg) => juelNumber(arg) ?? null);
    if (typeof from !== 'number' || typeof to !== 'number' || from < 0 || from > to || to > base.length)
      return undefined;
    const part = base.slice(from, to);
    return part.isWellFormed() ? part : undefined;
  },
};

/** Java trims control characters and the space, and no other white space. */
function trimmed(base: string): string {
  let [start, end] = [0, base.length];
  while (start < end && base.charCodeAt(start) <= 0x20) start += 1;
  while (start < end && base.charCodeAt(end - 1) <= 0x20) end -= 1;
  return base.slice(start, end);
}

/** Calls a Java method as JUEL does. Calling a method on null gives null. */
export function juelMethod(base: FeelValue, name: string, args: readonly FeelValue[], run: Run): FeelValue {
  if (base === null) return null;
  if (isJavaObject(base)) throw unreadableObject();
  const [first = null] = args;
  if (name === 'toString') return javaToString(base, run);
  if (name === 'equals') return equalValues(base, first, run) === true;
  if (name === 'hasProp')
    return isFeelContext(base) && propertyOf(base, javaToString(first, run)) !== undefined;
  // `toDate` returns the string form in which a Camunda `Date` is stored.
  if (name === 'toDate' && base instanceof Temporal && base.text.endsWith('Z'))
    return new Date(base.text).toISOString().replace('Z', '-00:00');
  const ofText = typeof base === 'string' && Object.hasOwn(textMethods, name) ? textMethods[name] : undefined;
  if (typeof base !== 'string' || ofText === undefined) return fail(`${kindOf(base)} has no method ${name}`);
  const textAt = (index: number): string => {
    const arg = args[index] ?? '';
    const written = javaToString(arg, run);
    run.meter.spendCharacters(written.length);
    return written;
  };
  run.meter.spendCharacters(base.length);
  const result = ofText(base, args, textAt, run);
  return result === undefined ? fail(`the arguments of ${name} do not fit the string`) : result;
}

function json(value: FeelValue, run: Run): FeelValue {
  if (typeof value !== 'string') return value;
  run.meter.spend(value.length);
  const parsed = parseExactJsonText(value);
  // The cast is safe, because the JSON parser returns only FEEL values.
  return parsed.ok ? (parsed.value as FeelContext) : fail('the string is not JSON');
}

const value: Parameter<FeelValue> = ['value', data];
const name: Parameter<string> = ['name', text];

export const juelMembers: readonly Builtin[] = [
  binary('juelProperty', value, name, (base, key, run) => property(base, key, false, run)),
  binary('juelProp', value, name, (base, key, run) => property(base, key, true, run)),
  ternary('juelMethod', value, name, ['arguments', list], juelMethod),
  unary('juelJson', value, json),
  // `type` records the Java type that a client sent, as in `Double 5`. A whole `Double` is then written with `.0`.
  binary('juelText', value, ['type', data], (given, type, run) => {
    const written = given === null ? '' : javaToString(given, run);
    return isFeelNumber(given) && type === `Double ${written}` && !written.includes('.')
      ? `${written}.0`
      : written;
  }),
  unary('juelDivisor', value, (given) =>
    given === 0 ? fail('JUEL divides by zero here, which gives no number') : given,
  ),
  unary('juelDouble', value, (given) => (typeof given === 'string' ? (juelNumber(given) ?? given) : given)),
  // The body is only a fallback: a call with a name is compiled to a test of whether that variable exists (compile/invocation.ts).
  unary('juelHasVariable', value, () => true),
];
