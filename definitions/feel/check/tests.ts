/** Checks the types of unary tests, and of the tests after `in` (compile/tests.ts). */
import type { Expression, In } from '../ast.ts';
import { constantOf } from '../compile/constants.ts';
import { namesInput } from '../compile/tests.ts';
import type { Checker } from './checker.ts';
import { checkChoice } from './choices.ts';
import { isValue, mayBeEqual, mayHaveOrder } from './comparison.ts';
import { InputNames } from './names.ts';
import { anyType, describe, mayBe, membersOf, simple, type StaticType } from './static-type.ts';

/** One test of several that never passes is only a warning: `x in (null, "", [])` asks whether anything is empty. */
export function typeOfIn(node: In, checker: Checker): StaticType {
  const value = checker.typeOf(node.value);
  return checkTests(node.tests, value, checker, node.tests.length > 1) ? simple('boolean') : anyType;
}

/**
 * Reports the tests that no value of the type can pass, and returns whether there were none.
 * @param isEither makes them warnings, as long as at least one other test can pass
 */
export function checkTests(
  tests: readonly Expression[],
  value: StaticType,
  checker: Checker,
  isEither = false,
): boolean {
  const inner = checker.within(new InputNames(checker.names, value));
  for (const test of tests) checkChoice(value, test, checker);
  const failing = tests
    .map((test) => ({ test, type: inner.typeOf(test) }))
    .filter(({ test, type }) => !mayPass(value, type, test));
  const canPass = isEither && failing.length < tests.length;
  for (const { test, type } of failing) {
    const message = `${describe(value)} never passes this test, which is ${describe(type)}`;
    // Only a literal test is an error. Any other test may evaluate to null, which a null value passes.
    const isError = isValue(test) && !canPass;
    checker.report(isError ? 'error' : 'warning', 'SUTRA.FEEL.TYPE_MISMATCH', test, message);
  }
  return failing.length === 0;
}

function mayPass(value: StaticType, type: StaticType, test: Expression): boolean {
  const isLiteral = constantOf(test) !== undefined;
  // A test that gives a boolean is a condition, unless it is a literal or the tested value is a boolean.
  if (!isLiteral && mayBe(type, 'boolean')) return true;
  if (namesInput(test) && type.kind === 'null') return true;
  return membersOf(type).some((member) => mayMatch(value, member));
}

/** Whether a value of this type may equal the test's value, or be in its range or list. */
function mayMatch(value: StaticType, expected: StaticType): boolean {
  if (mayBeEqual(value, expected) || expected.kind === 'function') return true;
  if (expected.kind === 'range') return mayHaveOrder(value, expected.element);
  if (expected.kind !== 'list') return false;
  return membersOf(expected.element).some(
    (element) =>
      mayBeEqual(value, element) || (element.kind === 'range' && mayHaveOrder(value, element.element)),
  );
}
