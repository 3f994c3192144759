/**
 * Finds the matching rules of a decision table.
 *
 * - Rules are tested in order. A rule's entries are tested from the left, until one fails.
 * - Each tested rule and entry is charged to the evaluation's budget.
 * - In a large table whose entries of one input are all strings and numbers (or `-`), only the rules that have the
 *   input's value or `-` are tested.
 * - A column may mix types. An input is a failure for a cell only if no cell of its column can have the input's type.
 *   A literal range is excused only by a literal of that type, because `= order.limit` does not say that strings are expected.
 */
import { nowhere, type Frame } from '../../feel/compile/evaluation.ts';
import { describe } from '../../feel/compile/warnings.ts';
import type { FailedOperation } from '../../feel/failures.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { kindOf, type ValueKind } from '../../feel/value-kind.ts';
import type { Cell, Key } from './cells.ts';

/** Returns the indexes of the matching rules, in order. @param limit the search stops after this many */
export type Matcher = (inputs: readonly FeelValue[], frame: Frame, limit: number) => readonly number[];

/** In a smaller table, testing every rule costs less than using an index. The number is a guess. */
const INDEXED_FROM_RULES = 16;

/** The type of an input is `listed` if a literal of its column has it, and `other` if no cell can match it. */
type Fit = 'listed' | 'other' | 'unknown';

/** Two times may have no order although they have one type, so their failures always count. */
const PLAIN_KINDS: readonly ValueKind[] = ['string', 'number', 'boolean'];

/** @param rules the input entries of each rule */
export function createMatcher(rules: readonly (readonly Cell[])[]): Matcher {
  const all = rules.map((_, number) => number);
  const index = rules.length < INDEXED_FROM_RULES ? null : indexOf(rules);
  const typeTests = (rules[0] ?? []).map((_, column) => typeTest(rules, column));
  return (inputs, frame, limit) => {
    const fits = typeTests.map((test, column) => test(inputs[column] ?? null));
    // The index would skip the cells that fail.
    const testsAll = frame.run.failures.areFatal && fits.includes('other');
    const candidates = testsAll || index === null ? all : index(inputs);
    const found: number[] = [];
    for (const number of candidates) {
      frame.run.meter.spend(1);
      if (!matches(rules[number] ?? [], inputs, fits, frame)) continue;
      found.push(number);
      if (found.length >= limit) break;
    }
    return found;
  };
}

function typeTest(rules: readonly (readonly Cell[])[], column: number): (value: FeelValue) => Fit {
  const isComputed = rules.some((cells) => cells[column]?.kinds === null);
  const kinds = new Set(rules.flatMap((cells) => cells[column]?.kinds ?? []));
  return (value) => {
    const kind = kindOf(value);
    if (kinds.has(kind)) return PLAIN_KINDS.includes(kind) ? 'listed' : 'unknown';
    return isComputed || value === null || kinds.size === 0 ? 'unknown' : 'other';
  };
}

/** As with `and`, a cell that is false forgives the failures of the rule's other cells. */
function matches(
  cells: readonly Cell[],
  inputs: readonly FeelValue[],
  fits: readonly Fit[],
  frame: Frame,
): boolean {
  const { failures, meter } = frame.run;
  const before = failures.first;
  let failure: FailedOperation | null = null;
  let isMatch = true;
  for (let at = 0; at < cells.length && (isMatch || failures.areFatal); at += 1) {
    const cell = cells[at];
    if (cell === undefined || cell.test === null) continue;
    meter.spend(cell.units);
    const input = inputs[at] ?? null;
    const isPassed = cell.test(frame, input) === true;
    if (fits[at] === 'listed' && cell.kinds !== null) failures.first = before;
    if (fits[at] === 'other' && cell.kinds?.length !== 0) {
      const reason = `the input is ${describe(input)}, and no cell of its column has that type`;
      frame.run.noteFailure(nowhere, reason, null, cell.source);
    }
    const own = failures.takeSince(before);
    if (!isPassed && own === null) return false;
    failure ??= own;
    isMatch &&= isPassed;
  }
  failures.first ??= failure;
  return isMatch;
}

type Index = (inputs: readonly FeelValue[]) => readonly number[];

/** Indexes the rules by the first input whose entries are all constants or blank. It returns null if there is none. */
function indexOf(rules: readonly (readonly Cell[])[]): Index | null {
  const width = rules[0]?.length ?? 0;
  for (let column = 0; column < width; column += 1) {
    const cells = rules.map((cells) => cells[column]);
    const isIndexable = cells.every((cell) => cell?.test === null || (cell?.keys ?? null) !== null);
    if (isIndexable && cells.some((cell) => cell?.test !== null)) return indexBy(column, cells);
  }
  return null;
}

function indexBy(column: number, cells: readonly (Cell | undefined)[]): Index {
  const always: number[] = [];
  const byKey = new Map<unknown, number[]>();
  for (const [number, cell] of cells.entries()) {
    if (cell?.test === null) always.push(number);
    for (const key of new Set<Key>(cell?.keys ?? [])) {
      const having = byKey.get(key);
      if (having === undefined) byKey.set(key, [number]);
      else having.push(number);
    }
  }
  return (inputs) => merged(byKey.get(inputs[column] ?? null) ?? [], always);
}

/** Merges two ascending lists. */
function merged(one: readonly number[], other: readonly number[]): readonly number[] {
  if (one.length === 0) return other;
  if (other.length === 0) return one;
  return [...one, ...other].sort((left, right) => left - right);
}
