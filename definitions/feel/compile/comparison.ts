/**
 * Compiles `=`, `!=`, `<`, `<=`, `>`, `>=` and `between`.
 *
 * C1 Null is equal to null and to nothing else. Values of different types are neither equal nor unequal.
 * C2 Two times, or two dates and times, of which one has a zone and the other has none, are unequal. They have no order.
 * C3 Most conditions compare with a constant number or string, so these have a fast path with a single type check.
 *
 * Source: DMN 1.5, 10.3.2.15, tables 52 to 55; for C2 the standard's conformance tests (0068).
 */
import { Temporal } from '../../data/values/value.ts';
import type {
  Between,
  Comparison,
  EqualityOperator,
  EqualityTest,
  Expression,
  OrderOperator,
  Span,
} from '../ast.ts';
import { equalValues } from '../equality.ts';
import { compareValues, type Order } from '../order.ts';
import type { FeelValue } from '../runtime.ts';
import { constantOf } from './constants.ts';
import { guarded, type Code, type Frame } from './evaluation.ts';
import { compileInput } from './names.ts';
import type { Scope } from './scope.ts';
import { describe, nullOperand, ONE_ZONE, warn } from './warnings.ts';

export function compileComparison(node: Comparison, scope: Scope): Code {
  const left = scope.compile(node.left);
  const { operator } = node;
  if (operator === '=' || operator === '!=') {
    const code = compileEquality(node, operator, left, node.right, scope);
    return node.left.kind === 'null' || node.right.kind === 'null' ? guarded(code) : code;
  }
  const constant = constantOf(node.right);
  if (typeof constant === 'number') return compareToNumber[operator](left, constant, node);
  return compareAny(operator, left, scope.compile(node.right), node);
}

/** Compiles a unary test such as `= 5`, which compares the tested value with its operand. */
export function compileEqualityTest(node: EqualityTest, scope: Scope): Code {
  const input = compileInput({ kind: 'input', from: node.from, to: node.to }, scope);
  return compileEquality(node, node.operator, input, node.operand, scope);
}

function compileEquality(
  node: Span,
  operator: EqualityOperator,
  left: Code,
  right: Expression,
  scope: Scope,
): Code {
  const constant = constantOf(right);
  const isNegated = operator === '!=';
  if (constant === null) return (frame) => (left(frame) === null) !== isNegated;
  if (typeof constant === 'string') {
    return (frame) => {
      const value = left(frame);
      return typeof value === 'string'
        ? (value === constant) !== isNegated
        : equality(value, constant, isNegated, node, frame);
    };
  }
  if (typeof constant === 'number') {
    return (frame) => {
      const value = left(frame);
      return typeof value === 'number'
        ? (value === constant) !== isNegated
        : equality(value, constant, isNegated, node, frame);
    };
  }
  const code = scope.compile(right);
  return (frame) => equality(left(frame), code(frame), isNegated, node, frame);
}

function equality(
  left: FeelValue,
  right: FeelValue,
  isNegated: boolean,
  node: Span,
  frame: Frame,
): boolean | null {
  const isEqual = areEqual(left, right, frame);
  if (isEqual !== null) return isEqual !== isNegated;
  return warn(frame, node, 'COMPARE', `${describe(left)} and ${describe(right)} cannot be equal`);
}

/** Returns null if the values, or their elements, are of different types (C1). */
export function areEqual(left: FeelValue, right: FeelValue, frame: Frame): boolean | null {
  const isEqual = equalValues(left, right, frame.run);
  return isEqual === null && areSameTemporalKind(left, right) ? false : isEqual;
}

/** Only their zones can keep two such values from being compared (C2). */
function areSameTemporalKind(left: FeelValue, right: FeelValue): boolean {
  return left instanceof Temporal && right instanceof Temporal && left.kind === right.kind;
}

const compareToNumber = {
  '<': (left, constant, node) => (frame) => {
    const value = left(frame);
    return typeof value === 'number' ? value < constant : ordered('<', value, constant, node, frame);
  },
  '<=': (left, constant, node) => (frame) => {
    const value = left(frame);
    return typeof value === 'number' ? value <= constant : ordered('<=', value, constant, node, frame);
  },
  '>': (left, constant, node) => (frame) => {
    const value = left(frame);
    return typeof value === 'number' ? value > constant : ordered('>', value, constant, node, frame);
  },
  '>=': (left, constant, node) => (frame) => {
    const value = left(frame);
    return typeof value === 'number' ? value >= constant : ordered('>=', value, constant, node, frame);
  },
} satisfies Record<OrderOperator, (left: Code, constant: number, node: Span) => Code>;

function compareAny(operator: OrderOperator, left: Code, right: Code, node: Span): Code {
  return (frame) => ordered(operator, left(frame), right(frame), node, frame);
}

const holds = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
} satisfies Record<OrderOperator, (order: Order) => boolean>;

/** Applies `<`, `<=`, `>` or `>=`. It warns and returns null if the two values have no order. */
export function ordered(
  operator: OrderOperator,
  left: FeelValue,
  right: FeelValue,
  node: Span,
  frame: Frame,
): boolean | null {
  const order = compareValues(left, right, frame.run);
  if (order !== null) return holds[operator](order);
  if (areSameTemporalKind(left, right)) frame.run.noteFailure(node, ONE_ZONE);
  const message = `${describe(left)} and ${describe(right)} have no order`;
  return warn(frame, node, 'COMPARE', message, nullOperand(node, left, right));
}

/** Compiles `value between low and high`, which includes both bounds. */
export function compileBetween(node: Between, scope: Scope): Code {
  const value = scope.compile(node.value);
  const low = scope.compile(node.low);
  const high = scope.compile(node.high);
  const lower = { from: node.from, to: node.to, left: node.value, right: node.low };
  const upper = { ...lower, right: node.high };
  return (frame) => {
    const between = value(frame);
    const isAbove = ordered('>=', between, low(frame), lower, frame);
    const isBelow = ordered('<=', between, high(frame), upper, frame);
    return both(isAbove, isBelow);
  };
}

/** FEEL's three-valued `and` of two booleans that may be null. */
export function both(left: boolean | null, right: boolean | null): boolean | null {
  if (left === false || right === false) return false;
  return left === true && right === true ? true : null;
}
