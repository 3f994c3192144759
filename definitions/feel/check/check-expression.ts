/**
 * Checks expressions and unary tests before they run, for unknown names and incompatible types.
 *
 * - An error is wrong for all data: an unknown name, an impossible value, or a condition that never holds. So the caller may
 *   refuse the expression. A null value is never an error.
 * - Nothing is reported that depends on names or types which are not fully known.
 */
import type { Expression, UnaryTests } from '../ast.ts';
import type { ValueKind } from '../value-kind.ts';
import { typeOfArithmetic, typeOfNegation } from './arithmetic.ts';
import { typeOfInvocation } from './calls.ts';
import { Checker } from './checker.ts';
import { withoutChoices } from './choices.ts';
import { inputType, typeOfBetween, typeOfComparison, typeOfEqualityTest, typeOfRange } from './comparison.ts';
import { checkCondition, typeOfFilter, typeOfIf, typeOfJunction } from './conditions.ts';
import type { FeelFinding } from './findings.ts';
import { typeOfFor, typeOfQuantified } from './iteration.ts';
import { typeOfContext, typeOfFunction, typeOfInstanceOf, typeOfLiteral } from './literals.ts';
import { typeOfName, typeOfPath } from './paths.ts';
import type { CheckScope } from './scope.ts';
import { describe, listOf, mayBe, unionOf, type StaticType } from './static-type.ts';
import { checkTests, typeOfIn } from './tests.ts';

export type { FeelCode, FeelFinding } from './findings.ts';
export type { CheckScope } from './scope.ts';

export interface CheckedExpression {
  /** The expression's result has this type. */
  readonly type: StaticType;
  /** The errors and warnings, in source order. */
  readonly findings: readonly FeelFinding[];
}

/** Describes the values, apart from null, that an expression must give. */
export interface Expectation {
  /** A message calls the value by this name, such as `the condition`. */
  readonly what: string;
  readonly kinds: readonly ValueKind[];
  /** The text completes a sentence such as "must be a list". */
  readonly wanted: string;
}

/** Infers an expression's type and reports its mistakes. If `expected` is null, the result may have any type. */
export function checkExpression(
  tree: Expression,
  scope: CheckScope,
  expected: Expectation | null = null,
): CheckedExpression {
  const checker = Checker.of(scope, typeOf);
  const type = expected === null ? checker.typeOf(tree) : typeOfExpected(tree, expected, checker);
  return { type, findings: checker.findings };
}

function typeOfExpected(
  tree: Expression,
  { what, kinds, wanted }: Expectation,
  checker: Checker,
): StaticType {
  if (kinds.length === 1 && kinds[0] === 'boolean') return checkCondition(tree, what, checker);
  const type = checker.typeOf(tree);
  if (mayBe(type, ...kinds)) return type;
  const message = `${what} must be ${wanted}, and is ${describe(type)}`;
  return checker.error('SUTRA.FEEL.TYPE_MISMATCH', tree, message);
}

/** @param input the type of the value that is tested */
export function checkUnaryTests(
  tests: UnaryTests,
  input: StaticType,
  scope: CheckScope,
): readonly FeelFinding[] {
  if (tests.kind === 'any') return [];
  const checker = Checker.of(scope, typeOf);
  checkTests(tests.tests, input, checker);
  return checker.findings;
}

function typeOf(node: Expression, checker: Checker): StaticType {
  switch (node.kind) {
    case 'number':
    case 'string':
    case 'boolean':
    case 'null':
    case 'at':
      return typeOfLiteral(node, checker);
    case 'name':
      return typeOfName(node, checker);
    case 'input':
      return inputType(node, checker);
    case 'path':
      return typeOfPath(node, checker);
    case 'filter':
      return typeOfFilter(node, checker);
    case 'invocation':
      return withoutChoices(typeOfInvocation(node, checker));
    case 'arithmetic':
      return withoutChoices(typeOfArithmetic(node, checker));
    case 'negation':
      return withoutChoices(typeOfNegation(node, checker));
    case 'comparison':
      return typeOfComparison(node, checker);
    case 'between':
      return typeOfBetween(node, checker);
    case 'in':
      return typeOfIn(node, checker);
    case 'conjunction':
    case 'disjunction':
      return typeOfJunction(node, checker);
    case 'if':
      return typeOfIf(node, checker);
    case 'for':
      return typeOfFor(node, checker);
    case 'quantified':
      return typeOfQuantified(node, checker);
    default:
      return typeOfBoxed(node, checker);
  }
}

type Boxed = Extract<
  Expression,
  { readonly kind: 'context' | 'list' | 'range' | 'equality-test' | 'function' | 'instance-of' }
>;

function typeOfBoxed(node: Boxed, checker: Checker): StaticType {
  switch (node.kind) {
    case 'context':
      return typeOfContext(node, checker);
    case 'list':
      return listOf(unionOf(node.items.map((item) => checker.typeOf(item))));
    case 'range':
      return typeOfRange(node, checker);
    case 'equality-test':
      return typeOfEqualityTest(node, checker);
    case 'function':
      return typeOfFunction(node, checker);
    case 'instance-of':
      return typeOfInstanceOf(node, checker);
  }
}
