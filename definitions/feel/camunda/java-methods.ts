/**
 * The methods and indexes of strings, lists and maps, as JUEL, Groovy and JavaScript have them. FEEL's own functions give
 * null where those languages throw, so a translation calls these instead (juel/java-calls.ts).
 */
import { isJavaObject } from '../../data/values/java-object.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { ternary, type Builtin } from '../builtins/define.ts';
import { list, text } from '../builtins/parameter.ts';
import { indexOfText } from '../builtins/text-search.ts';
import { equalValues } from '../equality.ts';
import type { FeelContext, FeelValue, Run } from '../runtime.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import { data, elementOf, kindOf } from './juel-conversions.ts';
import { fail, juelMethod, javaToString } from './juel-members.ts';
import { unreadableObject } from './object-values.ts';
import { scriptText } from './script-arithmetic.ts';

interface Call {
  readonly language: string;
  readonly name: string;
  readonly args: readonly FeelValue[];
  readonly run: Run;
}

/** Calls a method on a string, list or map. `member` holds the language and the method's name, as in `groovy size`. */
function invoke(base: FeelValue, member: string, args: readonly FeelValue[], run: Run): FeelValue {
  const [language = '', name = ''] = member.split(' ');
  const [first = null] = args;
  if (isJavaObject(base)) throw unreadableObject();
  // In Groovy, even null has the methods `equals` and `toString`.
  if (base !== null || language === 'groovy') {
    if (name === 'equals') return equalValues(base, first, run) === true;
    if (name === 'toString')
      return language === 'juel' ? javaToString(base, run) : scriptText(base, language, run);
  }
  if (base === null) return fail(`null has no method ${name}`);
  // Groovy reads the property `empty` with `isEmpty()`, except in a map, where it is a key.
  if (name === 'empty')
    return isFeelContext(base) ? (propertyOf(base, name) ?? null) : invoke(base, 'groovy isEmpty', [], run);
  const call = { language, name, args, run };
  const result =
    typeof base === 'string'
      ? ofString(base, call)
      : isList(base)
        ? ofList(base, call)
        : isFeelContext(base)
          ? ofMap(base, call)
          : undefined;
  return result ?? fail(`${kindOf(base)} has no method ${name}`);
}

function ofString(base: string, call: Call): FeelValue | undefined {
  const { language, name, args, run } = call;
  run.meter.spendCharacters(base.length);
  switch (name) {
    case 'size':
      return language === 'groovy' ? base.length : undefined;
    case 'isEmpty':
      return base === '';
    case 'toLowerCase':
      return base.toLowerCase();
    case 'toUpperCase':
      return base.toUpperCase();
    case 'equalsIgnoreCase':
      return (
        (args[0] !== null || language === 'juel') && base.toLowerCase() === textArgument(call).toLowerCase()
      );
    case 'startsWith':
      return base.startsWith(textArgument(call));
    case 'endsWith':
      return base.endsWith(textArgument(call));
    case 'contains':
      // JUEL turns null into an empty String, but this parameter is a CharSequence.
      if (language === 'juel' && args[0] === null) return fail('contains takes a string');
      return indexOfText(base, textArgument(call), run.meter) >= 0;
    case 'indexOf':
      return indexOfText(base, textArgument(call), run.meter);
    case 'concat':
      return base + textArgument(call);
    case 'substring':
      return juelMethod(base, name, boundsOf(base, call), run);
    default:
      return name === 'trim' && language === 'javascript' ? base.trim() : juelMethod(base, name, args, run);
  }
}

/** Returns a method's first argument as a string. JUEL and JavaScript convert any value, but Groovy fails for a non-string. */
function textArgument({ language, name, args: [first = null], run }: Call): string {
  if (language === 'groovy' && typeof first !== 'string') return fail(`${name} takes a string`);
  const written = language === 'juel' ? javaToString(first ?? '', run) : scriptText(first, language, run);
  run.meter.spendCharacters(written.length);
  return written;
}

/** JavaScript moves the bounds of a substring into the string, and puts them in order. Java throws. */
function boundsOf({ length }: string, { language, args }: Call): readonly FeelValue[] {
  if (language === 'juel') return args;
  const bounds = args.map((bound) =>
    typeof bound === 'number' && Number.isInteger(bound) ? bound : fail('substring takes whole numbers'),
  );
  if (language === 'groovy') return bounds;
  return bounds.map((bound) => Math.min(Math.max(bound, 0), length)).sort((one, other) => one - other);
}

function ofList(
  base: readonly FeelValue[],
  { name, args: [sought = null], run }: Call,
): FeelValue | undefined {
  if (name === 'size') return base.length;
  if (name === 'isEmpty') return base.length === 0;
  if (name !== 'contains' && name !== 'indexOf') return undefined;
  run.meter.spend(base.length);
  const index = base.findIndex((item) => equalValues(item, sought, run) === true);
  return name === 'contains' ? index >= 0 : index;
}

function ofMap(base: FeelContext, { name, args: [key = null], run }: Call): FeelValue | undefined {
  // JSON has turned the number keys of a Java map into strings.
  const written = isFeelNumber(key) ? toText(key) : key;
  if (name === 'containsKey') return typeof written === 'string' && propertyOf(base, written) !== undefined;
  const { length } = Object.keys(base);
  run.meter.spend(length);
  return name === 'size' ? length : name === 'isEmpty' ? length === 0 : undefined;
}

/** Evaluates `base[key]`. `how` names the language whose rules apply, or is `get` for Java's method. */
function elementAt(base: FeelValue, key: FeelValue, how: string): FeelValue {
  if (isJavaObject(base)) throw unreadableObject();
  const cannot = (): never => fail(`${base === null ? 'null' : kindOf(base)} has no element at this index`);
  if (how === 'juel' || isFeelContext(base)) {
    const element = elementOf(base, key, true);
    return element === undefined ? cannot() : element;
  }
  if (!isList(base) && (typeof base !== 'string' || how === 'get')) return cannot();
  const isDigits = how !== 'groovy' && typeof key === 'string' && /^(?:0|[1-9]\d*)$/.test(key);
  const index = isDigits ? Number(key) : key;
  if (typeof index !== 'number' || !Number.isInteger(index)) return cannot();
  const element = how === 'groovy' ? base.at(index) : base[index];
  if (element !== undefined)
    return typeof element === 'string' && !element.isWellFormed() ? cannot() : element;
  return how === 'javascript' || (how === 'groovy' && isList(base) && index >= 0) ? null : cannot();
}

export const javaMethods: readonly Builtin[] = [
  ternary('juelCall', ['value', data], ['member', text], ['arguments', list], invoke),
  ternary('juelIndex', ['value', data], ['index', data], ['language', text], elementAt),
];
