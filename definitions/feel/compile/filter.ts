/**
 * Compiles filters: `list[condition]` and `list[index]`.
 *
 * - The expression in brackets is an index if it gives a number for the first element. For an empty list it is evaluated once
 *   without an element.
 * - Indexes count from 1, and negative ones from the end.
 * - A single value counts as a list of one, except in Camunda's FEEL. Filtering null gives null.
 * - An element passes if the condition is true for it, and not if it is null.
 *
 * Source: DMN 1.5, 10.3.2.5; 10.3.2.15, table 68.
 */
import { isFeelNumber } from '../../data/values/number.ts';
import type { Expression, Filter, Span } from '../ast.ts';
import type { FailedOperation } from '../failures.ts';
import type { FeelValue } from '../runtime.ts';
import { isList } from '../value-kind.ts';
import { constantOf } from './constants.ts';
import { unitsPerElement } from './cost.ts';
import type { Code, Frame } from './evaluation.ts';
import { FilterNames, isOuter, type FilterName } from './filter-names.ts';
import { compileList } from './names.ts';
import { ElementScope, type Scope } from './scope.ts';
import { absent, describe, warn } from './warnings.ts';

/** Each filter lists the names in all filters inside it. Deeper ones list none, so that compiling stays linear. */
const MAX_NAMED_DEPTH = 4;

export interface FilterParts {
  /** The position of the whole filter, for failures. */
  readonly place: Span;
  readonly source: Code;
  /** The position of the filtered expression, for warnings. */
  readonly sourcePlace: Span;
  /** The filter's condition or index, compiled in a scope that has the current element. */
  readonly test: Code;
  readonly testPlace: Span;
  /** The slot of the frame that holds the current element. */
  readonly slot: number;
  /** The test costs this much for one element. */
  readonly units: number;
  /** Whether the test is known to be a condition, and so never a numeric index. */
  readonly isTruth: boolean;
  /** Whether the test is known to be no condition, so that it forgives no failure. */
  readonly isIndex?: boolean;
  /** Default: every null in the test may come from the element. */
  readonly names?: FilterNames;
  /** Gives the filter's value when a condition is no boolean. Default: the element is left out, with a warning. */
  readonly refuse?: (condition: FeelValue, frame: Frame) => null;
}

export function compileFilter(node: Filter, scope: Scope): Code {
  const { source, condition } = node;
  const code = compileList(source, scope);
  const places = { place: node, testPlace: condition };
  const constant = constantOf(condition);
  if (isFeelNumber(constant)) {
    return (frame) => {
      const list = listOf(code(frame), source, frame);
      return list === null ? null : elementAt(list, constant, places, frame);
    };
  }
  const inner = new ElementScope(scope);
  const { program } = scope;
  program.filterDepth += 1;
  const test = inner.compile(condition);
  program.filterDepth -= 1;
  return filtering({
    ...places,
    source: code,
    sourcePlace: source,
    test,
    slot: inner.slot,
    units: unitsPerElement([condition]),
    isTruth: givesTruth(condition),
    isIndex: condition.kind === 'arithmetic' || condition.kind === 'negation',
    ...(program.filterDepth < MAX_NAMED_DEPTH && { names: new FilterNames(condition, scope) }),
  });
}

export function filtering(parts: FilterParts): Code {
  const { source, sourcePlace, test, slot, units } = parts;
  return (frame) => {
    const list = listOf(source(frame), sourcePlace, frame);
    if (list === null) return null;
    frame.slots[slot] = list[0];
    if (list.length === 0) return filterEmptyList(parts, frame);
    frame.run.meter.spend(units);
    const before = frame.run.failures.first;
    const first = test(frame);
    if (isFeelNumber(first)) return elementAt(list, first, parts, frame);
    frame.run.meter.iterate(list.length, units);
    const result = passing(list, first, before, parts, frame);
    if (first === null && !parts.isTruth && parts.names?.areAllOuter(list, frame) === true)
      frame.run.noteFailure(parts.place, takesNo(null), parts.testPlace);
    return result;
  };
}

function takesNo(value: FeelValue): string {
  return `brackets take an index or a condition, not ${describe(value)}`;
}

/** Expressions of these kinds never give a number. */
const truthKinds: ReadonlySet<Expression['kind']> = new Set<Expression['kind']>([
  'boolean',
  'comparison',
  'between',
  'in',
  'conjunction',
  'disjunction',
  'quantified',
  'instance-of',
  'equality-test',
]);

/** Whether the value of a condition is never a number. */
export function givesTruth(condition: Expression): boolean {
  return truthKinds.has(condition.kind);
}

function listOf(value: FeelValue, place: Span, frame: Frame): readonly FeelValue[] | null {
  if (isList(value)) return value;
  return value === null ? warn(frame, place, 'OPERAND', 'null cannot be filtered', place) : [value];
}

/** Filters an empty list, in which an index finds no element and a condition leaves none. */
function filterEmptyList(parts: FilterParts, frame: Frame): FeelValue {
  const { test, units, isTruth } = parts;
  if (isTruth) return [];
  frame.run.meter.spend(units);
  const value = frame.run.evaluateMuted(test, frame);
  return isFeelNumber(value) ? elementAt([], value, parts, frame) : [];
}

function elementAt(
  list: readonly FeelValue[],
  index: FeelValue,
  { place, testPlace }: Pick<FilterParts, 'place' | 'testPlace'>,
  frame: Frame,
): FeelValue {
  const { length } = list;
  if (typeof index === 'number' && Number.isInteger(index)) {
    const element = index > 0 ? list[index - 1] : list[length + index];
    if (index !== 0 && element !== undefined) return element;
  }
  if (index === 0 || !Number.isInteger(index))
    frame.run.noteFailure(
      place,
      'an index must be a whole number; the first item is [1], and the last is [-1]',
    );
  return absent(frame, testPlace, 'INDEX', `a list of ${length} has no element of this number`);
}

/**
 * Returns the elements that pass the filter. An element may lack a field that the condition reads, and then simply does not pass.
 * @param first the condition's value for the first element, which is already known
 * @param before the evaluation's failure before that element was tested
 */
function passing(
  list: readonly FeelValue[],
  first: FeelValue,
  before: FailedOperation | null,
  { place, test, testPlace, slot, isIndex, names, refuse }: FilterParts,
  frame: Frame,
): readonly FeelValue[] | null {
  const { failures } = frame.run;
  const result: FeelValue[] = [];
  let failure: FailedOperation | null = null;
  let suspect: readonly [FilterName, FailedOperation] | null = null;
  for (const [index, element] of list.entries()) {
    frame.slots[slot] = element;
    const value = index === 0 ? first : test(frame);
    const own = failures.takeSince(before);
    if (own !== null) {
      const isLacking = names?.lacksValue(own, element, frame) ?? own.operand !== null;
      if (!isLacking || isIndex === true) failure ??= own;
      const name = names?.outerNameOf(own, frame);
      if (name !== undefined) suspect ??= [name, own];
    }
    if (value === true) result.push(element);
    else if (value !== false && value !== null) {
      if (refuse !== undefined) return refuse(value, frame);
      frame.run.noteFailure(place, takesNo(value));
      warn(frame, testPlace, 'CONDITION', `the condition is ${describe(value)}, neither true nor false`);
      const refusal = failures.takeSince(before);
      failure ??= refusal;
    }
  }
  if (suspect !== null && isOuter(suspect[0], list, frame)) failure ??= suspect[1];
  failures.first ??= failure;
  frame.run.meter.makeElements(result.length);
  return result;
}
