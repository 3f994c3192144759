/**
 * Computes the elements that `for`, `some` and `every` iterate over.
 *
 * D1 A domain is a list, or the integers or dates between two ends. A range value must ascend. Any other value but null counts as
 *    a list of one, except in Camunda's FEEL.
 * D2 The whole iteration, including the work for each element, is charged before the elements are created.
 *
 * Source: DMN 1.5, 10.3.2.14, and the standard's conformance tests (0084): no letters, times or durations.
 */
import { Temporal } from '../../data/values/value.ts';
import type { Expression, IterationRange, Span } from '../ast.ts';
import { FeelRange, type FeelValue } from '../runtime.ts';
import { fieldsOf, temporalOf } from '../temporal/fields.ts';
import { isList } from '../value-kind.ts';
import type { Frame } from './evaluation.ts';
import { compileList } from './names.ts';
import type { Scope } from './scope.ts';
import { describe, nullOperand, warn } from './warnings.ts';

/** The budget units for creating each date when iterating over a range of dates. */
const DATE_UNITS = 40;

/** Evaluates the elements of an iteration. Returns null if the value cannot be iterated over. */
export type Domain = (frame: Frame) => readonly FeelValue[] | null;

/** Compiles the domain of an iteration. `units` is the cost of the work for each element, which is charged in advance (D2). */
export function compileDomain(node: Expression | IterationRange, scope: Scope, units: number): Domain {
  if (node.kind === 'iteration-range') {
    const start = scope.compile(node.start);
    const end = scope.compile(node.end);
    const ends = { from: node.from, to: node.to, left: node.start, right: node.end };
    return (frame) => {
      const [first, last] = [start(frame), end(frame)];
      return steps(first, last, frame, units) ?? notIterable(ends, [first, last], frame);
    };
  }
  const code = compileList(node, scope);
  return (frame) => elementsOf(code(frame), node, units, frame);
}

/** Lists the items that a loop over the value visits. @param node the expression that gave the value */
export function elementsOf(
  value: FeelValue,
  node: Span,
  units: number,
  frame: Frame,
): readonly FeelValue[] | null {
  if (value instanceof FeelRange)
    return stepsOfRange(value, frame, units) ?? notIterable(node, [value.start, value.end], frame);
  if (value === null) return warn(frame, node, 'OPERAND', 'null cannot be iterated over', node);
  const list = isList(value) ? value : [value];
  frame.run.meter.iterate(list.length, units);
  return list;
}

function notIterable(node: Span, [first = null, last = null]: readonly FeelValue[], frame: Frame): null {
  const ends = `from ${describe(first)} to ${describe(last)}`;
  const message = `there are no steps ${ends}: only whole numbers and dates have them, in a range upwards`;
  return warn(frame, node, 'OPERAND', message, nullOperand(node, first, last));
}

/** Lists the integers or dates in a range. Returns null if it descends, is unbounded, or has ends of another type. */
function stepsOfRange(range: FeelRange, frame: Frame, units: number): readonly FeelValue[] | null {
  const [start, end] = [positionOf(range.start), positionOf(range.end)];
  if (start === null || end === null || start.isDate !== end.isDate) return null;
  const first = start.at + (range.isStartIncluded ? 0 : 1);
  const last = end.at - (range.isEndIncluded ? 0 : 1);
  if (start.at > end.at) return null;
  return first > last ? [] : upOrDown(first, last, start.isDate, frame, units);
}

/** Lists the integers or dates from `start` to `end` inclusive, up or down. Returns null for ends of any other type. */
function steps(start: FeelValue, end: FeelValue, frame: Frame, units: number): readonly FeelValue[] | null {
  const [first, last] = [positionOf(start), positionOf(end)];
  if (first === null || last === null || first.isDate !== last.isDate) return null;
  return upOrDown(first.at, last.at, first.isDate, frame, units);
}

interface Position {
  /** The integer itself, or for a date the days since 1970-01-01. */
  readonly at: number;
  readonly isDate: boolean;
}

function positionOf(value: FeelValue): Position | null {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? { at: value, isDate: false } : null;
  if (!(value instanceof Temporal)) return null;
  const fields = fieldsOf(value);
  return fields.kind === 'date' ? { at: fields.day, isDate: true } : null;
}

function upOrDown(
  first: number,
  last: number,
  isDate: boolean,
  frame: Frame,
  units: number,
): readonly FeelValue[] {
  const count = Math.abs(last - first) + 1;
  frame.run.meter.iterate(count, units + (isDate ? DATE_UNITS : 0));
  const step = last < first ? -1 : 1;
  return Array.from({ length: count }, (_, index) => {
    const at = first + index * step;
    return isDate ? temporalOf({ kind: 'date', day: at }) : at;
  });
}
