/**
 * Operators as Groovy and JavaScript have them, for translated scripts (dialects/script). Where the language throws, or
 * where its result is no value here, such as `NaN`, the element fails.
 */
import { isJavaObject } from '../../data/values/java-object.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber, type FeelNumber } from '../../data/values/number.ts';
import { binary, ternary, unary, type Builtin } from '../builtins/define.ts';
import { text, type Parameter } from '../builtins/parameter.ts';
import { equalValues } from '../equality.ts';
import { add } from '../number-arithmetic.ts';
import { compareValues } from '../order.ts';
import type { FeelValue, Run } from '../runtime.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import { data, juelNumber, kindOf } from './juel-conversions.ts';
import { fail, javaToString } from './juel-members.ts';
import { unreadableObject } from './object-values.ts';

export function isScalar(value: FeelValue): value is null | boolean | string | FeelNumber {
  return value === null || typeof value !== 'object' || isFeelNumber(value);
}

export function cannot(what: string, ...operands: readonly FeelValue[]): never {
  if (operands.some(isJavaObject)) throw unreadableObject();
  return fail(
    `the script cannot ${what} ${operands.map((each) => (each === null ? 'null' : kindOf(each))).join(' and ')}`,
  );
}

function isTrue(value: FeelValue, language: string): boolean {
  if (isScalar(value)) return Boolean(value);
  if (language !== 'groovy') return true;
  if (isJavaObject(value)) throw unreadableObject();
  return isList(value) ? value.length > 0 : !isFeelContext(value) || Object.keys(value).length > 0;
}

/** Converts a value to a number as the language does. Returns undefined where JavaScript gives `NaN` or Groovy throws. */
function numberOf(value: FeelValue, language: string): FeelNumber | undefined {
  if (language === 'groovy') return isFeelNumber(value) ? value : undefined;
  return typeof value === 'boolean'
    ? Number(value)
    : juelNumber(typeof value === 'string' ? value.trim() : value);
}

function sum(left: FeelValue, right: FeelValue, language: string, run: Run): FeelValue {
  const isJoined =
    typeof left === 'string' ||
    (typeof right === 'string' && isScalar(left) && (language !== 'groovy' || typeof left !== 'boolean'));
  if (isJoined) {
    const [one = '', other = ''] = [left, right].map((each) =>
      isFeelNumber(each) ? toText(each) : javaToString(each, run),
    );
    run.meter.spendCharacters(one.length + other.length);
    return one + other;
  }
  const [one, other] = [numberOf(left, language), numberOf(right, language)];
  return (one === undefined || other === undefined ? null : add(one, other)) ?? cannot('add', left, right);
}

/** Tests two values for equality. `isLoose` selects JavaScript's `==`, which compares values of different types as numbers. */
function areEqual(left: FeelValue, right: FeelValue, isLoose: boolean, run: Run): boolean {
  if (left === null || right === null) return left === right;
  if (isJavaObject(left) || isJavaObject(right)) throw unreadableObject();
  if (!isLoose || kindOf(left) === kindOf(right)) return equalValues(left, right, run) === true;
  const [one, other] = [numberOf(left, 'javascript'), numberOf(right, 'javascript')];
  return one !== undefined && other !== undefined && equalValues(one, other, run) === true;
}

/** Orders two values as the language does. Returns null if every comparison of them is false, as with `NaN`. */
function orderOf(left: FeelValue, right: FeelValue, language: string, run: Run): number | null {
  // In Groovy null is less than anything else.
  if (language === 'groovy' && (left === null || right === null))
    return Number(left !== null) - Number(right !== null);
  const areTexts = typeof left === 'string' && typeof right === 'string';
  if (language === 'groovy' || areTexts || !isScalar(left) || !isScalar(right))
    return compareValues(left, right, run) ?? cannot('compare', left, right);
  const [one, other] = [numberOf(left, language), numberOf(right, language)];
  return one === undefined || other === undefined ? null : compareValues(one, other, run);
}

/** Applies a script's `+` or comparison. `operator` holds the language and the symbol, as in `groovy <=`. */
export function operate(left: FeelValue, operator: string, right: FeelValue, run: Run): FeelValue {
  const [language = '', sign = ''] = operator.split(' ');
  if (sign === '+') return sum(left, right, language, run);
  if (/^[=!]/.test(sign)) {
    const isJavaScript = language !== 'groovy';
    // JavaScript compares objects by their identity, which a variable does not keep.
    if (isJavaScript && left !== null && right !== null && !(isScalar(left) && isScalar(right)))
      return cannot('compare', left, right);
    return areEqual(left, right, isJavaScript && sign.length === 2, run) === sign.startsWith('=');
  }
  const order = orderOf(left, right, language, run);
  return order !== null && (order === 0 ? sign.endsWith('=') : order < 0 === sign.startsWith('<'));
}

function lengthOf(value: FeelValue): FeelValue {
  if (typeof value === 'string' || isList(value)) return value.length;
  if (isJavaObject(value)) throw unreadableObject();
  return isFeelContext(value) ? (propertyOf(value, 'length') ?? null) : null;
}

const value: Parameter<FeelValue> = ['value', data];
const language: Parameter<string> = ['language', text];

export const scriptOperators: readonly Builtin[] = [
  binary('scriptTruth', value, language, isTrue),
  binary(
    'scriptNumber',
    value,
    language,
    (given, of) => numberOf(given, of) ?? cannot('calculate with', given),
  ),
  ternary('scriptOperation', value, ['operator', text], ['other', data], operate),
  unary('scriptPresent', value, (given) => given ?? fail('the script reads a property or method of null')),
  unary('scriptLength', value, lengthOf),
  ternary('scriptPut', ['variables', data], ['name', data], value, (variables, name, given) =>
    isFeelContext(variables) && typeof name === 'string' && name !== '' && name !== '__proto__'
      ? { ...variables, [name]: given }
      : cannot('name a variable with', name),
  ),
];
