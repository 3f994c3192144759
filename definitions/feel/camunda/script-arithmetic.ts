/**
 * The arithmetic operators of Groovy and JavaScript, which also work on strings and collections. JavaScript calculates in
 * binary. Groovy calculates in decimals, as it does for whole numbers and literals.
 */
import { isJavaObject } from '../../data/values/java-object.ts';
import { toText } from '../../data/values/number-text.ts';
import { canonical, isFeelNumber, settle, toDecimal, type FeelNumber } from '../../data/values/number.ts';
import { ternary, unary, type Builtin } from '../builtins/define.ts';
import { text } from '../builtins/parameter.ts';
import { indexOfText } from '../builtins/text-search.ts';
import { equalValues } from '../equality.ts';
import { add, multiply, subtract } from '../number-arithmetic.ts';
import type { FeelValue, Run } from '../runtime.ts';
import { isFeelContext, isList } from '../value-kind.ts';
import { data } from './juel-conversions.ts';
import { javaToString } from './juel-members.ts';
import { javaClasses } from './object-values.ts';
import { cannot, isScalar, operate } from './script-operators.ts';

/** The pseudo class name of a collection that a script has built. A collection without any class is treated as Spin JSON. */
const BUILT = 'script';
/** The units of the turn's budget for one operation on decimals, which takes some microseconds. */
const DECIMAL_UNITS = 200;
/** Groovy rounds a quotient that does not end to this many places. Source: its class BigDecimalMath. */
const QUOTIENT_PLACES = 10;

/** Writes a value as the language does when it joins the value to a string. */
export function scriptText(value: FeelValue, language: string, run: Run): string {
  if (isFeelNumber(value) && language === 'javascript') return String(Number(toText(value)));
  const className = isScalar(value) ? undefined : javaClasses.get(value);
  const isJavaCollection =
    className?.startsWith('java.util.') === true || (className === '' && isList(value));
  const isOwn = className === BUILT || (language === 'groovy' && isJavaCollection);
  const written = isOwn ? collectionText(value, language, run) : javaToString(value, run);
  run.meter.spendCharacters(written.length);
  return written;
}

function collectionText(value: FeelValue, language: string, run: Run): string {
  run.meter.spend(1);
  const inner = (item: FeelValue): string => collectionText(item, language, run);
  const isGroovy = language === 'groovy';
  if (isList(value))
    return isGroovy ? `[${value.map(inner).join(', ')}]` : value.map((item) => inner(item ?? '')).join(',');
  if (!isFeelContext(value) || isJavaObject(value)) return scriptText(value, language, run);
  const entries = Object.entries(value).map(([key, item]) => `${key}:${inner(item)}`);
  return isGroovy ? `[${entries.join(', ') || ':'}]` : '[object Object]';
}

/** Applies an arithmetic operator as JavaScript does. Returns null if the result has no FEEL value, such as `NaN`. */
function inJavaScript(left: FeelValue, sign: string, right: FeelValue, run: Run): FeelValue {
  if (sign === '+' && (typeof left === 'string' || typeof right === 'string'))
    return scriptText(left, 'javascript', run) + scriptText(right, 'javascript', run);
  if (!isScalar(left) || !isScalar(right)) return null;
  const [one = NaN, other = NaN] = [left, right].map((each) =>
    Number(isFeelNumber(each) ? toText(each) : each),
  );
  const results = {
    '+': one + other,
    '-': one - other,
    '*': one * other,
    '/': one / other,
    '%': one % other,
  };
  return canonical(new Map(Object.entries(results)).get(sign) ?? NaN);
}

function inGroovy(left: FeelValue, sign: string, right: FeelValue, run: Run): FeelValue {
  const textFor = (value: FeelValue): string => scriptText(value, 'groovy', run);
  if (isJavaObject(left) || isJavaObject(right)) return null;
  if (isFeelNumber(left) && isFeelNumber(right)) return ofDecimals(left, sign, right, run);
  if (sign === '*') return repeated(left, right, run);
  if (sign === '-' && typeof left === 'string') return withoutFirst(left, textFor(right), run);
  if (isList(left) && (sign === '+' || sign === '-'))
    return ofLists(left, sign, isList(right) ? right : [right], run);
  if (sign !== '+') return null;
  if (isFeelContext(left) && isFeelContext(right)) {
    run.meter.spend(Object.keys(left).length + Object.keys(right).length);
    return { ...left, ...right };
  }
  const isJoined =
    typeof left === 'string' || (typeof right === 'string' && (left === null || isFeelNumber(left)));
  return isJoined ? textFor(left) + textFor(right) : null;
}

function withoutFirst(whole: string, part: string, run: Run): string {
  const at = indexOfText(whole, part, run.meter);
  return at < 0 ? whole : whole.slice(0, at) + whole.slice(at + part.length);
}

function ofDecimals(left: FeelNumber, sign: string, right: FeelNumber, run: Run): FeelNumber | null {
  if (sign === '+') return add(left, right);
  if (sign === '-') return subtract(left, right);
  run.meter.spend(DECIMAL_UNITS);
  if (sign === '*') return multiply(left, right);
  if (right === 0) return null;
  const [dividend, divisor] = [toDecimal(left), toDecimal(right)];
  const quotient = dividend.dividedBy(divisor);
  if (sign === '%') return settle(dividend.minus(quotient.truncated().times(divisor)));
  // A quotient with 30 or more of the 34 possible digits is taken to be non-terminating, and gets rounded.
  if (quotient.precision() < 30) return settle(quotient);
  return settle(
    quotient.toDecimalPlaces(Math.max(dividend.decimalPlaces(), divisor.decimalPlaces(), QUOTIENT_PLACES)),
  );
}

function repeated(value: FeelValue, count: FeelValue, run: Run): FeelValue {
  if (typeof count !== 'number' || count < 0 || (typeof value !== 'string' && !isList(value))) return null;
  run.meter.spend(Math.ceil((value.length + 1) * count));
  return isList(value) ? Array.from({ length: count }, () => value).flat() : value.repeat(count);
}

function ofLists(left: readonly FeelValue[], sign: string, right: readonly FeelValue[], run: Run): FeelValue {
  run.meter.spend(sign === '+' ? left.length + right.length : left.length * right.length);
  if (sign === '+') return [...left, ...right];
  return left.filter((item) => right.every((other) => equalValues(item, other, run) !== true));
}

/** Applies a script's arithmetic operator. `operator` holds the language and the symbol, as in `groovy -`. */
function calculate(left: FeelValue, operator: string, right: FeelValue, run: Run): FeelValue {
  const [language = '', sign = ''] = operator.split(' ');
  const result = (language === 'groovy' ? inGroovy : inJavaScript)(left, sign, right, run);
  if (isList(result)) run.meter.limitList(result.length);
  return result ?? cannot(`apply ${sign} to`, left, right);
}

/** Compares two values as Groovy does: a one-character string that is compared with a number counts as its character code. */
function compareInGroovy(left: FeelValue, operator: string, right: FeelValue, run: Run): FeelValue {
  const beside = (value: FeelValue, other: FeelValue): FeelValue =>
    typeof value === 'string' && value.length === 1 && isFeelNumber(other) ? value.charCodeAt(0) : value;
  return operate(beside(left, right), operator, beside(right, left), run);
}

/** Marks a copy of a collection as built by the script. The original may become a variable, which would lose the mark when stored. */
function built(value: FeelValue, run: Run): FeelValue {
  if (!isList(value) && !isFeelContext(value)) return value;
  const copy = isList(value) ? [...value] : { ...value };
  run.meter.spend(Object.keys(copy).length);
  javaClasses.set(copy, BUILT);
  return copy;
}

export const scriptArithmetic: readonly Builtin[] = [
  ternary('scriptArithmetic', ['value', data], ['operator', text], ['other', data], calculate),
  ternary('scriptComparison', ['value', data], ['operator', text], ['other', data], compareInGroovy),
  unary('scriptCollection', ['value', data], built),
];
