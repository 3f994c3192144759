/**
 * JUEL's type conversions, as functions that translated JUEL calls (juel/operators.ts).
 *
 * Where JUEL has a result, they give it. Where JUEL throws, the strict functions fail the element. The lenient ones leave
 * the value to FEEL's operators. They serve the files that have standard FEEL, such as those of jBPM.
 *
 * Source: Jakarta Expression Language 4.0, sections 1.7 to 1.10 and 1.23, as Camunda 7's JUEL implements them.
 */
import { classOf, isJavaObject } from '../../data/values/java-object.ts';
import { readNumberLiteral } from '../../data/values/number-literal.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber, type FeelNumber } from '../../data/values/number.ts';
import { Temporal } from '../../data/values/value.ts';
import { binary, ternary, unary, type Builtin } from '../builtins/define.ts';
import { any, text, type Kind, type Parameter } from '../builtins/parameter.ts';
import { equalValues } from '../equality.ts';
import { FeelEvaluationError } from '../errors.ts';
import { compareValues } from '../order.ts';
import { FeelFunction, type FeelValue, type Run } from '../runtime.ts';
import { temporalUnits } from '../temporal-units.ts';
import { dateTimeFrom } from '../temporal/functions.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import { unreadableObject } from './object-values.ts';

const NUMBER = /^([+-]?)(\d*)(?:\.(\d*))?([eE][+-]?\d+)?$/;
/** A longer string is not converted to a number. Java's numbers have far fewer characters. */
const MAX_NUMBER_LENGTH = 400;

/** Converts a value to a number as JUEL does, with null and the empty string as 0. Returns undefined where JUEL throws. */
export function juelNumber(value: FeelValue): FeelNumber | undefined {
  if (isFeelNumber(value)) return value;
  if (value === null || value === '') return 0;
  if (typeof value !== 'string' || value.length > MAX_NUMBER_LENGTH) return undefined;
  const [, sign, whole = '', fraction = '', exponent = ''] = NUMBER.exec(value.trim()) ?? [];
  if (whole === '' && fraction === '') return undefined;
  const digits = `${whole.replace(/^0+/, '') || '0'}${fraction === '' ? '' : `.${fraction}`}`;
  return readNumberLiteral(`${sign === '-' ? '-' : ''}${digits}${exponent}`) ?? undefined;
}

/** Converts a value to a boolean as JUEL does: a string is true only if it is `true`, ignoring case. Undefined means JUEL throws. */
function juelBoolean(value: FeelValue): boolean | undefined {
  if (typeof value === 'string') return value.length === 4 && value.toLowerCase() === 'true';
  if (value === null) return false;
  return typeof value === 'boolean' ? value : undefined;
}

/** Parses a string that is compared with a date and time, because a Camunda `Date` is stored as a string and `now()` is not. */
function besideDate(value: FeelValue, other: FeelValue, run: Run): FeelValue {
  if (typeof value !== 'string' || !(other instanceof Temporal) || other.kind !== 'date-time') return value;
  run.meter.spend(temporalUnits(other));
  run.meter.spendCharacters(value.length);
  return dateTimeFrom(value) ?? value;
}

/** Returns undefined if JUEL cannot compare the values. */
function areEqual(left: FeelValue, right: FeelValue, run: Run): boolean | undefined {
  const isNumeric = isFeelNumber(left) || isFeelNumber(right);
  const isLogical = typeof left === 'boolean' || typeof right === 'boolean';
  const convert = isNumeric ? juelNumber : isLogical ? juelBoolean : null;
  const one = convert === null ? besideDate(left, right, run) : convert(left);
  const other = convert === null ? besideDate(right, left, run) : convert(right);
  return one === undefined || other === undefined ? undefined : equalValues(one, other, run) === true;
}

/** Returns undefined if JUEL cannot order the values. */
function orderOf(left: FeelValue, right: FeelValue, run: Run): number | undefined {
  const isNumeric = isFeelNumber(left) || isFeelNumber(right);
  const convert = (value: FeelValue, other: FeelValue): FeelValue | undefined => {
    if (isNumeric) return juelNumber(value);
    // Booleans can be ordered as strings, because "false" comes before "true".
    return typeof value === 'boolean' ? String(value) : besideDate(value, other, run);
  };
  const [one, other] = [convert(left, right), convert(right, left)];
  return one === undefined || other === undefined ? undefined : (compareValues(one, other, run) ?? undefined);
}

function compared(left: FeelValue, sign: string, right: FeelValue, run: Run): boolean | undefined {
  if (left === null || right === null)
    return sign === '!=' ? left !== right : left === right && sign.endsWith('=');
  if (sign === '=' || sign === '!=') {
    const isEqual = areEqual(left, right, run);
    return isEqual === undefined ? undefined : isEqual === (sign === '=');
  }
  const order = orderOf(left, right, run);
  if (order === undefined) return undefined;
  return order === 0 ? sign.endsWith('=') : order < 0 === sign.startsWith('<');
}

/** Evaluates `base[key]` as JUEL does. Returns undefined where JUEL throws. */
export function elementOf(base: FeelValue, key: FeelValue, isStrict: boolean): FeelValue | undefined {
  if (base === null || key === null) return null;
  if (isList(base)) {
    // Java cuts the fraction off a number, and parses a string as a whole number.
    const isRefused = typeof key === 'string' && (isStrict ? !/^[+-]?\d+$/.test(key) : key === '');
    const index = isRefused ? undefined : juelNumber(key);
    if (index === undefined) return undefined;
    return typeof index === 'number' ? (base[Math.trunc(index)] ?? null) : null;
  }
  if (!isFeelContext(base) || isJavaObject(base)) return undefined;
  // JSON has turned the number keys of a Java map into strings.
  const name = isFeelNumber(key) ? toText(key) : key;
  return typeof name === 'string' ? (propertyOf(base, name) ?? null) : null;
}

/** Describes a value's type for an error message. The value itself is not shown, because it may be secret. */
export function kindOf(value: FeelValue): string {
  if (isFeelNumber(value)) return 'a number';
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (value instanceof Temporal) return `a ${value.kind}`;
  return isList(value) ? 'a list' : 'a map';
}

/** A parameter that reads a function as null, because FEEL resolves an unset variable such as `count` to the built-in function. */
export const data: Kind<FeelValue> = {
  ...any,
  read: (given) => (given instanceof FeelFunction ? null : any.read(given)),
};

/** Whether a string with a fraction is compared with an integer. JUEL fails then, because it cannot convert `2.5` to a `Long`. */
function isFractionBesideWhole(text: FeelValue, number: FeelValue): boolean {
  return (
    typeof text === 'string' && /[.eE]/.test(text) && isFeelNumber(number) && !toText(number).includes('.')
  );
}

function conversions(isStrict: boolean): readonly Builtin[] {
  const failed = (lenient: FeelValue, operands: readonly FeelValue[], what: string): FeelValue => {
    if (!isStrict) return lenient;
    if (operands.some(isJavaObject)) throw unreadableObject();
    throw new FeelEvaluationError(`JUEL cannot ${what.replace('%', operands.map(kindOf).join(' with '))}`);
  };
  const value: Parameter<FeelValue> = ['value', data];
  const other: Parameter<FeelValue> = ['other', data];
  return [
    unary('juelNumber', value, (given) => juelNumber(given) ?? failed(given, [given], 'read % as a number')),
    unary(
      'juelBoolean',
      value,
      (given) => juelBoolean(given) ?? failed(given, [given], 'read % as a boolean'),
    ),
    ternary(
      'juelCompare',
      value,
      ['operator', text],
      other,
      (left, sign, right, run) =>
        (isStrict && (isFractionBesideWhole(left, right) || isFractionBesideWhole(right, left))
          ? undefined
          : compared(left, sign, right, run)) ??
        failed(false, [left, right], 'compare %: they have no common type'),
    ),
    binary('juelElement', value, other, (base, key) => {
      const element = elementOf(base, key, isStrict);
      return element === undefined ? failed(null, [base, key], 'index %') : element;
    }),
    // Only Java could tell the size of a collection that is not serialised as JSON.
    unary('juelCollection', value, (given) =>
      isJavaObject(given) && /^(?:java\.util\.|\[)/.test(classOf(given)) ? failed(given, [given], '') : given,
    ),
  ];
}

export const lenientConversions: ReadonlyMap<string, FeelFunction> = new Map(conversions(false));
export const strictConversions: ReadonlyMap<string, FeelFunction> = new Map(conversions(true));

/** Whether an expression with these functions fails where Camunda 7 would, instead of giving null. */
export function isStrict(builtins: ReadonlyMap<string, FeelFunction>): boolean {
  return builtins.get('juelNumber') === strictConversions.get('juelNumber');
}
