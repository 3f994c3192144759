/**
 * Writes the conditions of a node's outgoing flows as the rows of a decision table.
 *
 * A condition has one row for each of its alternatives. Each operand that is compared with constants of one kind is an axis, and
 * any other test is an axis of true and false. Axes count as independent, so the table has more inputs than can occur. A claim
 * about all its inputs therefore holds for the conditions too.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { ComparisonOperator, Expression } from '../../feel/ast.ts';
import { callOf } from '../nulls/guards.ts';
import { constantsIn, readConstantTests } from './constant-tests.ts';
import type { DeclaredType } from './declared-types.ts';
import { axisOf, type Axis } from './table-space.ts';

export interface Cell {
  /** Cells with the same key are on one axis. */
  readonly key: string;
  /** This is the operand as its author wrote it. */
  readonly name: string;
  readonly operand: Expression;
  /** A unary test of constants. */
  readonly test: string;
}

/** A row matches if all its cells do. */
export type Row = readonly Cell[];

/** A condition with more alternatives is one test. */
const MAX_ROWS = 50;
/** A table with more cells is not judged. */
const MAX_CELLS = 50_000;
const NO_TYPE: DeclaredType = { name: '', allowed: [] };

const MIRRORED = { '=': '=', '!=': '!=', '<': '>', '<=': '>=', '>': '<', '>=': '<=' } as const;
const OPPOSITES: Readonly<Partial<Record<ComparisonOperator, ComparisonOperator>>> = {
  '!=': '=',
  '>=': '<',
  '>': '<=',
};

export function rowsOf({ tree, text }: CompiledExpression): readonly Row[] {
  return rowsWhere(tree, true, text);
}

/** Returns null if the table is too large. */
export function axesOfRows(rows: readonly Row[], type = NO_TYPE): readonly Axis[] | null {
  const names = new Map(rows.flat().map(({ key, name }) => [key, name]));
  if (names.size * rows.length > MAX_CELLS) return null;
  const tests = new Map<string, string[][]>();
  for (const [index, row] of rows.entries())
    for (const { key, test } of row) getOrAdd(tests, key, () => rows.map(() => []))[index]?.push(test);
  return [...tests].map(([key, cells]) => axisOf({ name: names.get(key) ?? '', type, cells }));
}

function rowsWhere(translated: Expression, isTrue: boolean, source: string): readonly Row[] {
  const node = asWritten(translated);
  if (node.kind === 'boolean') return node.value === isTrue ? [[]] : [];
  const [called, denied] = callOf(node);
  if (called === 'not' && denied !== undefined) return rowsWhere(denied, !isTrue, source);
  if (node.kind === 'comparison' && node.right.kind === 'boolean' && isTest(node.left)) {
    const isEqual = (node.operator === '=') === isTrue;
    // `(a > 1) != true` also holds for null, for which the last row stands.
    const ofNull = isEqual ? [] : [[truthCell(node, isTrue, source)]];
    return [...rowsWhere(node.left, node.right.value === isEqual, source), ...ofNull];
  }
  if (node.kind === 'conjunction' || node.kind === 'disjunction') {
    const parts = node.operands.map((operand) => rowsWhere(operand, isTrue, source));
    if ((node.kind === 'disjunction') === isTrue) return parts.flat();
    if (parts.some(({ length }) => length === 0)) return [];
    if (parts.reduce((count, { length }) => count * length, 1) <= MAX_ROWS)
      return parts.reduce((rows, part) => rows.flatMap((row) => part.map((other) => [...row, ...other])));
  }
  return [[constantCell(node, isTrue, source) ?? truthCell(node, isTrue, source)]];
}

function isTest(node: Expression): boolean {
  const kinds = ['comparison', 'between', 'in', 'conjunction', 'disjunction'];
  return kinds.includes(node.kind) || callOf(node)[0] === 'not';
}

/** A comparison with null is a test of true and false, because the axis of a constant need not be covered at null. */
function constantCell(node: Expression, isTrue: boolean, source: string): Cell | null {
  for (const [operand, text] of testsIn(node, ({ from, to }) => source.slice(from, to))) {
    const tests = readConstantTests(text);
    const [kind, other] = new Set(constantsIn(tests).map((constant) => constant.kind));
    if (tests === null || kind === undefined || kind === 'null' || other !== undefined) continue;
    const positive = text.replace(/^!= /, '');
    return cellOf(operand, kind, isTrue === tests.isNegated ? `not(${positive})` : positive, source);
  }
  return null;
}

/** Lists the ways to read a condition as an operand and a unary test. */
function testsIn(
  node: Expression,
  textOf: (part: Expression) => string,
): readonly (readonly [Expression, string])[] {
  switch (node.kind) {
    case 'comparison':
      // Equality with a range does not ask whether the value is in it.
      if (node.left.kind === 'range' || node.right.kind === 'range') return [];
      return [
        [node.left, `${node.operator} ${textOf(node.right)}`],
        [node.right, `${MIRRORED[node.operator]} ${textOf(node.left)}`],
      ];
    case 'between':
      return [[node.value, `[${textOf(node.low)}..${textOf(node.high)}]`]];
    case 'in': {
      const tests = node.tests.flatMap((test) => (test.kind === 'list' ? test.items : [test]));
      return [[node.value, tests.map(textOf).join(', ')]];
    }
    default:
      return [];
  }
}

/** `total >= limit` is on the axis of `total < limit`. */
function truthCell(node: Expression, isTrue: boolean, source: string): Cell {
  const operator = node.kind === 'comparison' ? OPPOSITES[node.operator] : undefined;
  const operand = node.kind === 'comparison' && operator !== undefined ? { ...node, operator } : node;
  return cellOf(operand, 'boolean', String(isTrue === (operand === node)), source);
}

function cellOf(operand: Expression, kind: string, test: string, source: string): Cell {
  const tree = JSON.stringify(operand, (key, value: unknown) =>
    key === 'from' || key === 'to' ? undefined : value,
  );
  return { key: `${kind} ${tree}`, name: source.slice(operand.from, operand.to), operand, test };
}

/** Removes the type conversions that the translation of JUEL has put around a condition. */
function asWritten(node: Expression): Expression {
  const [called, left, sign, right] = callOf(node);
  if (called === 'juelBoolean' && left !== undefined) return asWritten(left);
  if (node.kind === 'comparison')
    return { ...node, left: asWritten(node.left), right: asWritten(node.right) };
  if (called !== 'juelCompare') return node;
  const operator = Object.values(MIRRORED).find((each) => sign?.kind === 'string' && each === sign.value);
  if (left === undefined || right === undefined || operator === undefined) return node;
  return { kind: 'comparison', operator, left, right, from: node.from, to: node.to };
}
