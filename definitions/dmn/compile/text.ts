/**
 * Compiles the FEEL expressions and unary tests of a decision model, keeping their places in the file.
 *
 * - A syntax error is reported at its place, and the expression evaluates to null.
 * - A warning refers to the text that is being evaluated (feel/compile/evaluation.ts, V4).
 */
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Expression, UnaryTests } from '../../feel/ast.ts';
import { MAX_EXPRESSION_LENGTH } from '../../feel/check-text.ts';
import { ParseError } from '../../feel/check-text.ts';
import { constantOf } from '../../feel/compile/constants.ts';
import { heightOf, heightOfAll, unitsOf } from '../../feel/compile/cost.ts';
import type { Code } from '../../feel/compile/evaluation.ts';
import { freeNamesOf } from '../../feel/compile/free-names.ts';
import type { Test } from '../../feel/compile/tests.ts';
import { compileUnaryTests } from '../../feel/compile/unary-tests.ts';
import type { PlacedText } from '../../feel/failures.ts';
import { parseExpression, parseUnaryTests, type ParseOptions } from '../../feel/parse-expression.ts';
import { fail } from '../decision-run.ts';
import type { SourceText } from '../model.ts';
import { inferredType } from '../types/inferred-type.ts';
import { anyItem, type ItemType } from '../types/item-types.ts';
import type { BoxedScope, Compiled } from './scope.ts';

/** Evaluating a FEEL expression adds this much to the estimated stack use of its syntax tree. */
const TEXT_HEIGHT = 1;

export function compileText(source: SourceText, scope: BoxedScope): Compiled {
  const tree = readExpression(source, scope);
  if (tree === null)
    return { code: (frame) => unreadable(source, frame), type: anyItem, height: TEXT_HEIGHT };
  const type = inferredType(tree, scope.names);
  const height = TEXT_HEIGHT + heightOf(tree);
  const constant = constantOf(tree);
  if (constant !== undefined) return { code: () => constant, type, height };
  return { code: inText(source, unitsOf(tree), scope.scope.compile(tree)), type, height };
}

function unreadable(source: SourceText, frame: Parameters<Code>[0]): null {
  return fail(frame, 'SUTRA.FEEL.SYNTAX_INVALID', source.placeAt(0), 'the expression cannot be read');
}

/** Wraps code so that its warnings refer to `text`, and each run costs `units`. */
export function inText(text: PlacedText, units: number, code: Code): Code {
  return (frame) => {
    const { run } = frame;
    const outer = run.text;
    run.meter.spend(units);
    run.text = text;
    const value = code(frame);
    run.text = outer;
    return value;
  };
}

/** Unary tests that can be run. */
export interface CompiledTests {
  readonly tree: UnaryTests;
  readonly test: Test;
  readonly units: number;
  readonly height: number;
}

/** Compiles unary tests over a value of the type `input`. It returns null if they have a syntax error. */
export function compileTestText(
  source: SourceText,
  input: ItemType,
  scope: BoxedScope,
): CompiledTests | null {
  const tree = readTests(source, input, scope);
  if (tree === null) return null;
  const nodes = tree.kind === 'any' ? [] : tree.tests;
  const test = compileUnaryTests(tree, scope.scope);
  return {
    tree,
    test: testInText(source, test),
    units: nodes.reduce((total, node) => total + unitsOf(node), 1),
    height: TEXT_HEIGHT + heightOfAll(nodes),
  };
}

/** Compiles each test of a comma-separated list separately. A negated list stays one test. */
export function compileEachTest(
  { tree }: CompiledTests,
  source: SourceText,
  scope: BoxedScope,
): readonly Test[] {
  if (tree.kind === 'any') return [];
  const parts = tree.isNegated ? [tree] : tree.tests.map((node) => ({ ...tree, tests: [node] }));
  return parts.map((part) => testInText(source, compileUnaryTests(part, scope.scope)));
}

function testInText(text: PlacedText, test: Test): Test {
  return (frame, value) => {
    const { run } = frame;
    const outer = run.text;
    run.text = text;
    const isPassed = test(frame, value);
    run.text = outer;
    return isPassed;
  };
}

function readExpression(source: SourceText, scope: BoxedScope): Expression | null {
  const { expressions } = scope.trees;
  const known = expressions.get(source.text);
  const tree = known ?? read(source, scope, parseExpression);
  expressions.set(source.text, tree);
  if (tree !== null) check(source, tree, null, scope);
  return tree;
}

function readTests(source: SourceText, input: ItemType, scope: BoxedScope): UnaryTests | null {
  const { tests } = scope.trees;
  const known = tests.get(source.text);
  const tree = known ?? read(source, scope, parseUnaryTests);
  tests.set(source.text, tree);
  if (tree !== null) check(source, tree, input, scope);
  return tree;
}

/** Matches a text without letters outside strings. It contains no names, so the parser needs no list of known names. */
const nameless = /^(?:"(?:\\[^]|[^"\\])*"|[^"\p{L}_])*$/u;
const noNames = new Map<string, null>();

/** Parses the text, or reports its syntax error and returns null. */
function read<T>(
  source: SourceText,
  scope: BoxedScope,
  parse: (text: string, options: ParseOptions) => T,
): T | null {
  try {
    const hasNoNames = source.text.length <= MAX_EXPRESSION_LENGTH && nameless.test(source.text);
    const knownNames = hasNoNames ? noNames : scope.knownNames;
    return parse(source.text, { knownNames, dialect: scope.compilation.feelDialect });
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    scope.error('SUTRA.FEEL.SYNTAX_INVALID', source.placeAt(error.offset), error.message);
    return null;
  }
}

/** Passes a parsed text on to the static checks, and reports the unknown names in it. */
function check(
  source: SourceText,
  tree: Expression | UnaryTests,
  input: ItemType | null,
  scope: BoxedScope,
): void {
  const { names, isInFilter, compilation } = scope;
  compilation.onText({ source, dialect: compilation.feelDialect, tree, names, input, isInFilter });
  if (isInFilter) return;
  for (const { name, from, mayBeProperty, isCalled } of freeNamesOf(tree)) {
    const isKnown = names.has(name) || scope.scope.program.builtins.has(name);
    const mayBeData = compilation.isOpen ? !isCalled : mayBeProperty;
    if (isKnown || mayBeData || scope.reported.has(name)) continue;
    scope.reported.add(name);
    scope.error('SUTRA.FEEL.NAME_UNKNOWN', source.placeAt(from), unknownName(name, scope));
  }
}

function unknownName(name: string, { names }: BoxedScope): string {
  const near = nearestName(name, names.keys());
  const hint = near === null ? '' : `; did you mean ${quoteText(near)}?`;
  return `nothing that is required or declared here has the name ${quoteText(name)}${hint}`;
}
