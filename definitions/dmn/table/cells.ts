/**
 * Compiles the input entries of decision tables, with fast paths for the most common kinds.
 *
 * - A list of constants, or a range of numbers, is compared with the value directly. The result is the same as that of
 *   the general unary tests (feel/compile/unary-tests.ts), which evaluate all other entries.
 */
import { childExpressions, type Expression, type RangeLiteral, type UnaryTests } from '../../feel/ast.ts';
import { constantOf } from '../../feel/compile/constants.ts';
import { isNullTest, type Test } from '../../feel/compile/tests.ts';
import type { PlacedText } from '../../feel/failures.ts';
import { kindOf, type ValueKind } from '../../feel/value-kind.ts';
import type { BoxedScope } from '../compile/scope.ts';
import { compileTestText, type CompiledTests } from '../compile/text.ts';
import { fail } from '../decision-run.ts';
import type { SourceText } from '../model.ts';
import type { ItemType } from '../types/item-types.ts';

/** Values of these types can be compared directly, without FEEL's equality. */
export type Key = string | number;

/** A compiled input entry of a decision table's rule. */
export interface Cell {
  /** A cell without a test matches every value. */
  readonly test: Test | null;
  /** The cell matches exactly these values. The list is null if it may match others. */
  readonly keys: readonly Key[] | null;
  /** The cell says what a null input means. */
  readonly isOfNull?: boolean;
  /** The kinds of values that the cell's literals can match, without null. It is null if the cell computes a value. */
  readonly kinds: readonly ValueKind[] | null;
  readonly source: PlacedText | null;
  readonly units: number;
  readonly height: number;
}

const anything: Cell = { test: null, keys: null, kinds: [], source: null, units: 0, height: 1 };

/** @param source null for a blank cell, which matches every value; @param input the type of the tested value */
export function compileCell(source: SourceText | null, input: ItemType, scope: BoxedScope): Cell {
  if (source === null) return anything;
  const compiled = compileTestText(source, input, scope);
  if (compiled === null) return unreadable(source);
  const { tree, test, units, height } = compiled;
  if (tree.kind === 'any') return anything;
  const keys = keysOf(tree);
  const kinds = kindsOf(tree.tests);
  if (keys !== null) return { test: keyTest(keys), keys, kinds, source, units: 1, height: 1 };
  const quick = quickTest(tree, compiled);
  const isOfNull = tree.tests.some(isNullTest);
  return {
    test: quick ?? test,
    keys: null,
    kinds,
    source,
    isOfNull,
    units: quick === null ? units : 1,
    height,
  };
}

/** Returns a cell for which a null input is no failure. */
export function allowingNull(cell: Cell): Cell {
  const { test } = cell;
  if (test === null) return cell;
  const lenient: Test = (frame, value) => {
    const { failures } = frame.run;
    const before = failures.first;
    const isPassed = test(frame, value);
    if (value === null) failures.first = before;
    return isPassed;
  };
  return { ...cell, test: lenient };
}

function unreadable(source: SourceText): Cell {
  const test: Test = (frame) => {
    fail(frame, 'SUTRA.FEEL.SYNTAX_INVALID', source.placeAt(0), 'the input entry cannot be read');
    return false;
  };
  return { test, keys: null, kinds: null, source, units: 1, height: 1 };
}

/** Returns the constants of tests such as `"a", "b"` or `1, 2`, and null for any other tests. */
function keysOf(tree: UnaryTests): readonly Key[] | null {
  if (tree.kind === 'any' || tree.isNegated) return null;
  const keys: Key[] = [];
  for (const node of tree.tests) {
    const value = constantOf(node);
    if (typeof value !== 'string' && typeof value !== 'number') return null;
    keys.push(value);
  }
  return keys;
}

function kindsOf(nodes: readonly Expression[]): Cell['kinds'] {
  const kinds = new Set<ValueKind>();
  for (const node of nodes) {
    if (node.kind === 'list' || node.kind === 'range') {
      const inner = kindsOf(childExpressions(node));
      if (inner === null) return null;
      for (const kind of [node.kind, ...inner]) kinds.add(kind);
    } else {
      const value = constantOf(node);
      if (value === undefined) return null;
      if (value !== null) kinds.add(kindOf(value));
    }
  }
  return [...kinds];
}

function keyTest(keys: readonly Key[]): Test {
  const [key, ...others] = keys;
  if (others.length === 0) return (_, value) => value === key;
  const all = new Set<unknown>(keys);
  return (_, value) => all.has(value);
}

/** Makes a faster test for a single range of numbers, such as `< 5` or `[1..5)`. It returns null for any other tests. */
function quickTest(tree: UnaryTests, { test }: CompiledTests): Test | null {
  const [node, ...others] = tree.kind === 'any' || tree.isNegated ? [] : tree.tests;
  if (node?.kind !== 'range' || others.length > 0) return null;
  const isIn = numberTest(node);
  return isIn === null
    ? null
    : (frame, value) => (typeof value === 'number' ? isIn(value) : test(frame, value));
}

type NumberTest = (value: number) => boolean;

function numberTest({ start, end, isStartIncluded, isEndIncluded }: RangeLiteral): NumberTest | null {
  const low = boundOf(start);
  const high = boundOf(end);
  if (low === undefined || high === undefined) return null;
  if (low !== null && high !== null) {
    const isAbove = above(low, isStartIncluded);
    const isBelow = below(high, isEndIncluded);
    return (value) => isAbove(value) && isBelow(value);
  }
  if (low !== null) return above(low, isStartIncluded);
  return high === null ? null : below(high, isEndIncluded);
}

/** Returns null if there is no bound, and undefined if the bound is no plain JavaScript number. */
function boundOf(node: Expression | null): number | null | undefined {
  if (node === null) return null;
  const value = constantOf(node);
  return typeof value === 'number' ? value : undefined;
}

function above(low: number, isIncluded: boolean): NumberTest {
  return isIncluded ? (value) => value >= low : (value) => value > low;
}

function below(high: number, isIncluded: boolean): NumberTest {
  return isIncluded ? (value) => value <= high : (value) => value < high;
}
