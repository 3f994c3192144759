/**
 * Compiles unary tests, and the tests after `in`.
 *
 * T1 A value passes a range if it is inside it, and a list if it equals an element or is inside an element that is a range. It
 *    passes any other test if it equals it.
 * T2 A test that mentions `?` is a condition, and must be true. So is a test such as `other > 5`, which gives a boolean when the
 *    tested value is not one. A literal `true` is compared like any literal.
 * T3 A function is a condition with the value as its argument.
 * T4 If a value cannot be compared with a range's ends, the result is null, not false.
 * T5 A test that is null may be a missing list, so it is a failure unless another test passes. After `in`, so is a value that
 *    cannot be compared with any entry. Neither changes the result. A table judges types by column (dmn/table/matching.ts).
 *
 * Source: DMN 1.5, 10.3.2.15, table 55; 10.3.2.10 for unary tests. By that text, values of different types would give null, but
 * the standard's conformance tests expect false (0072).
 */
import { childExpressions, type Expression, type In } from '../ast.ts';
import { FeelFunction, FeelRange, type FeelValue } from '../runtime.ts';
import { isList, kindOf } from '../value-kind.ts';
import { areEqual, both, ordered } from './comparison.ts';
import { constantOf } from './constants.ts';
import { guarded, type Code, type Frame } from './evaluation.ts';
import { INPUT_NAME, NameScope, type Scope } from './scope.ts';
import { describe, warn } from './warnings.ts';

/** A test returns null if it cannot be decided. */
export type Test = (frame: Frame, value: FeelValue) => boolean | null;

/** The outcome of a test whose entries all have another type than the value. It counts as false. */
const OTHER_TYPE = 'other-type';
type Outcome = boolean | null | typeof OTHER_TYPE;
type SingleTest = (frame: Frame, value: FeelValue) => Outcome;

/** Compiles `value in (test, test)`. */
export function compileIn(node: In, scope: Scope): Code {
  const value = scope.compile(node.value);
  const test = compileTests(node.tests, scope, node);
  const hasOnlyRanges = node.tests.every(({ kind }) => kind === 'range');
  const code: Code = (frame) => {
    const tested = value(frame);
    if (tested === null && hasOnlyRanges) frame.run.noteFailure(node, 'null has no order', node.value);
    const { failures } = frame.run;
    const result = test(frame, tested);
    // A test such as `[1..5]` does not name the value that it failed on.
    if (
      result === null &&
      failures.first?.operand === null &&
      node.tests.some((each) => each === failures.first?.part)
    )
      failures.first = { ...failures.first, part: node };
    return result;
  };
  return node.tests.some(isNullTest) ? guarded(code) : code;
}

const testKinds: readonly Expression['kind'][] = [
  'list',
  'range',
  'comparison',
  'conjunction',
  'disjunction',
];

/** Whether a test says what null means, as `null` and `!= null` do. A null in a computed list, as in `ids[item != null]`, does not. */
export function isNullTest(node: Expression): boolean {
  if (node.kind === 'null') return true;
  return (testKinds.includes(node.kind) || namesInput(node)) && childExpressions(node).some(isNullTest);
}

/**
 * Compiles a list of tests into one that passes if any of them does. Inside them, `?` is the tested value.
 * @param owner the `in` that has the tests, or null for unary tests
 */
export function compileTests(nodes: readonly Expression[], scope: Scope, owner: In | null = null): Test {
  const inner = new NameScope(scope, INPUT_NAME);
  const tests = nodes.map((node) => compileTest(node, inner, owner ?? node));
  const { slot } = inner;
  return (frame, value) => {
    if (slot !== null) frame.slots[slot] = value;
    let result: Outcome = OTHER_TYPE;
    const { failures } = frame.run;
    const before = failures.first;
    for (const test of tests) {
      const earlier = failures.takeSince(before);
      const isPassed = test(frame, value);
      if (isPassed === true) return true;
      failures.first = earlier ?? failures.first;
      result = either(result, isPassed);
    }
    if (result !== OTHER_TYPE) return result;
    if (owner !== null) frame.run.noteFailure(owner, `${describe(value)} cannot be equal to any of these`);
    return false;
  };
}

/** Combines two outcomes as `or` does. One entry that can be compared with the value forgives the types of the others. */
function either(one: Outcome, other: Outcome): Outcome {
  if (one === true || other === true) return true;
  if (one === null || other === null) return null;
  return one === OTHER_TYPE ? other : false;
}

/** @param part the expression that fails if the test is null (T5) */
function compileTest(node: Expression, scope: Scope, part: Expression): SingleTest {
  const code = scope.compile(node);
  const constant = constantOf(node);
  if (typeof constant === 'string' || typeof constant === 'number' || typeof constant === 'boolean') {
    const kind = kindOf(constant);
    return (_, value) =>
      value === constant || (value === null || kindOf(value) === kind ? false : OTHER_TYPE);
  }
  if (node.kind === 'range') return rangeTest(node, code);
  if (namesInput(node)) return (frame, value) => conditionHolds(code(frame), value, node, frame);
  const mayBeNull = isNullTest(node);
  return (frame, value) => {
    const result = code(frame);
    if (result === null && !mayBeNull)
      frame.run.noteFailure(part, 'a value cannot be looked up in null', node);
    if (typeof result !== 'boolean') return passes(value, result, node, frame);
    return typeof value === 'boolean' ? result === value : result;
  };
}

/** Tests whether a value is in a range. The result is null if the range's ends are invalid. */
function rangeTest(node: Expression, code: Code): SingleTest {
  return (frame, value) => {
    const range = code(frame);
    if (!(range instanceof FeelRange)) return null;
    return value instanceof FeelRange ? isEqual(value, range, frame) : isIn(value, range, node, frame);
  };
}

/** Whether the test refers to the tested value, by `?` or as in `= 5`. A `?` after a nested `in` belongs to that `in`. */
export function namesInput(node: Expression): boolean {
  if (node.kind === 'input' || node.kind === 'equality-test') return true;
  if (node.kind === 'in') return namesInput(node.value);
  return childExpressions(node).some(namesInput);
}

function conditionHolds(result: FeelValue, value: FeelValue, node: Expression, frame: Frame): Outcome {
  return typeof result === 'boolean' || result === null ? result : passes(value, result, node, frame);
}

/** Whether the value matches the test's value: equals it, is in its range or list, or satisfies its function (T1, T3). */
function passes(value: FeelValue, expected: FeelValue, node: Expression, frame: Frame): Outcome {
  if (expected instanceof FeelFunction && !(value instanceof FeelFunction)) {
    return isAccepted(value, expected, node, frame);
  }
  if (expected instanceof FeelRange && !(value instanceof FeelRange))
    return isIn(value, expected, node, frame);
  const asWhole = isEqual(value, expected, frame);
  if (asWhole === true || !isList(expected)) return asWhole;
  return either(asWhole, isAmong(value, expected, node, frame));
}

function isAmong(value: FeelValue, list: readonly FeelValue[], node: Expression, frame: Frame): Outcome {
  frame.run.meter.spend(list.length);
  let result: Outcome = list.length === 0 ? false : OTHER_TYPE;
  for (const element of list) {
    const isRange = element instanceof FeelRange && !(value instanceof FeelRange);
    const isPassed = isRange ? isIn(value, element, node, frame) : isEqual(value, element, frame);
    if (isPassed === true) return true;
    result = either(result, isPassed);
  }
  return result;
}

function isEqual(value: FeelValue, expected: FeelValue, frame: Frame): Outcome {
  return areEqual(value, expected, frame) ?? OTHER_TYPE;
}

/** Whether a value is in a range. Returns null if it cannot be compared with an end. */
function isIn(value: FeelValue, range: FeelRange, node: Expression, frame: Frame): boolean | null {
  const { start, end, isStartIncluded, isEndIncluded, operator } = range;
  if (operator !== null) {
    const isSame = areEqual(value, start, frame);
    if (isSame !== null) return isSame === (operator === '=');
    frame.run.noteFailure(node, `${describe(value)} and ${describe(start)} cannot be equal`);
    return null;
  }
  const isAbove = start === null || ordered(isStartIncluded ? '>=' : '>', value, start, node, frame);
  const isBelow = end === null || ordered(isEndIncluded ? '<=' : '<', value, end, node, frame);
  return both(isAbove, isBelow);
}

function isAccepted(
  value: FeelValue,
  condition: FeelFunction,
  node: Expression,
  frame: Frame,
): boolean | null {
  const takesOne = condition.signatures.some(
    ({ names, least = names.length, isVariadic = false }) => least <= 1 && names.length === 1 && !isVariadic,
  );
  if (!takesOne) return warn(frame, node, 'CALL', 'a function that tests a value takes one argument');
  frame.run.place = node;
  const result = condition.invoke([value], frame.run);
  return typeof result === 'boolean' ? result : null;
}
