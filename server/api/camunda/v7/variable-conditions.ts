/**
 * Parses conditions on variables. A URL has a comma-separated list of `name_operator_value`. A body has objects with `name`,
 * `operator` and `value`. A message's correlation keys are typed values that are compared for equality.
 */
import { numberLiteral, readNumberLiteral } from '../../../../definitions/data/values/number-literal.ts';
import { compare, isFeelNumber } from '../../../../definitions/data/values/number.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import {
  ownProperty,
  Temporal,
  type Context,
  type Value,
} from '../../../../definitions/data/values/value.ts';
import { isLike, MAX_PATTERN_CHARACTERS } from '../shared/like.ts';
import { CamundaFields } from './camunda-request.ts';

export type VariableCondition = (variables: Context) => boolean;

type Comparison = (actual: Value, wanted: Value) => boolean;

const COMPARISONS: Readonly<Record<string, Comparison>> = {
  eq: isSame,
  neq: (actual, wanted) => !isSame(actual, wanted),
  gt: (actual, wanted) => order(actual, wanted) === 1,
  gteq: (actual, wanted) => [0, 1].includes(order(actual, wanted) ?? -1),
  lt: (actual, wanted) => order(actual, wanted) === -1,
  lteq: (actual, wanted) => [0, -1].includes(order(actual, wanted) ?? 1),
  like: (actual, wanted) =>
    typeof actual === 'string' && typeof wanted === 'string' && isLike(actual, wanted),
};

/** The limit is enough for any handwritten query. Each condition is tested against each instance that is read. */
const MAX_CONDITIONS = 50;

export function readConditions(fields: CamundaFields, name: string): readonly VariableCondition[] {
  const raw = fields.raw(name) ?? [];
  const list: unknown = typeof raw === 'string' ? raw.split(',') : raw;
  if (!Array.isArray(list)) throw fields.refuse(name, 'must be a list of conditions');
  if (list.length > MAX_CONDITIONS)
    throw fields.refuse(name, `has more than ${String(MAX_CONDITIONS)} conditions`);
  return list.map((item: unknown) =>
    typeof item === 'string' ? ofText(fields, name, item) : ofObject(item, name),
  );
}

/** Returns conditions that require each of the variables to exist and have the given value. */
export function equalToAll(variables: Context): readonly VariableCondition[] {
  return Object.entries(variables).map(([name, value]) => condition(name, isSame, value));
}

function ofText(fields: CamundaFields, name: string, text: string): VariableCondition {
  const match = /^(.+?)_(eq|neq|gteq|gt|lteq|lt|like)_(.*)$/s.exec(text);
  const [, variable = '', operator = '', value = ''] = match ?? [];
  const comparison = COMPARISONS[operator];
  if (match === null || comparison === undefined) {
    throw fields.refuse(
      name,
      'is written name_operator_value, with one of eq, neq, gt, gteq, lt, lteq, like',
    );
  }
  return checked(fields, name, variable, comparison, valueOf(value));
}

/** A URL has no types, so a value that spells a number or a boolean is read as one. */
function valueOf(text: string): Value {
  if (text === 'true' || text === 'false') return text === 'true';
  return readNumberLiteral(text) ?? text;
}

function ofObject(item: unknown, name: string): VariableCondition {
  const fields = new CamundaFields(item, ['name', 'operator', 'value'], `${name}.`);
  const operator = fields.text('operator') ?? 'eq';
  const comparison = Object.hasOwn(COMPARISONS, operator) ? COMPARISONS[operator] : undefined;
  const variable = fields.text('name');
  if (comparison === undefined)
    throw fields.refuse('operator', `must be one of ${Object.keys(COMPARISONS).join(', ')}`);
  if (variable === null) throw fields.refuse('name', 'is required');
  // The cast is safe, because the exact JSON reader returns only plain values.
  const value = fields.raw('value') as Value;
  return checked(fields, 'value', variable, comparison, value);
}

function checked(
  fields: CamundaFields,
  name: string,
  variable: string,
  comparison: Comparison,
  value: Value,
): VariableCondition {
  if (comparison !== COMPARISONS['like']) return condition(variable, comparison, value);
  const pattern = isFeelNumber(value) ? numberLiteral(value) : value;
  if (typeof pattern === 'string' && pattern.length <= MAX_PATTERN_CHARACTERS) {
    return condition(variable, comparison, pattern);
  }
  throw fields.refuse(name, `of like must be a text of at most ${String(MAX_PATTERN_CHARACTERS)} characters`);
}

/** As in Camunda, a missing variable matches no condition, not even "not equal". */
function condition(variable: string, comparison: Comparison, wanted: Value): VariableCondition {
  return (variables) => {
    const actual = ownProperty(variables, variable);
    return actual !== undefined && comparison(actual, wanted);
  };
}

/** Compares two values. Dates are compared as ISO strings, because either may have arrived as a string. */
function isSame(actual: Value, wanted: Value): boolean {
  const [left, right] = [plain(actual), plain(wanted)];
  if (isFeelNumber(left) && isFeelNumber(right)) return compare(left, right) === 0;
  return toPlainJson(left) === toPlainJson(right);
}

function plain(value: Value): Value {
  return value instanceof Temporal ? value.text : value;
}

/** Returns null if the two values cannot be ordered. */
function order(actual: Value, wanted: Value): -1 | 0 | 1 | null {
  const [left, right] = [plain(actual), plain(wanted)];
  if (isFeelNumber(left) && isFeelNumber(right)) return compare(left, right);
  if (typeof left !== 'string' || typeof right !== 'string') return null;
  return left === right ? 0 : left < right ? -1 : 1;
}
