/** Warnings of compiled code, and the words that they use for values. They name kinds and names, never data. */
import type { Span } from '../ast.ts';
import type { FeelValue, WarningCode } from '../runtime.ts';
import { kindOf, type ValueKind } from '../value-kind.ts';
import type { Frame } from './evaluation.ts';

/** The budget units for building and storing the message of one warning. */
const WARNING_UNITS = 10;

/**
 * Warns why a node has failed, and returns null as its value.
 * @param operand the part that is null or missing, if that is the cause
 */
export function warn(
  frame: Frame,
  node: Span,
  code: WarningCode,
  message: string,
  operand: Span | null = null,
): null {
  const { run } = frame;
  run.meter.spend(WARNING_UNITS);
  run.place = node;
  run.warn(code, message, message, operand);
  return null;
}

/** Warns that a field or an element is absent, which is no failure, and returns null. */
export function absent(frame: Frame, node: Span, code: WarningCode, message: string): null {
  const { failures } = frame.run;
  const before = failures.first;
  warn(frame, node, code, message);
  failures.first = before;
  return null;
}

/** Returns the first operand of a node that is null. A node without `left` or `right` stands for its operands. */
export function nullOperand(
  node: Span & { readonly left?: Span; readonly right?: Span },
  left: FeelValue,
  right: FeelValue,
): Span | null {
  if (left === null) return node.left ?? node;
  return right === null ? (node.right ?? node) : null;
}

export const ONE_ZONE = 'one of the two has a time zone, and the other has none';

export const kindWords: Readonly<Record<ValueKind, string>> = {
  null: 'null',
  boolean: 'a boolean',
  number: 'a number',
  string: 'a string',
  date: 'a date',
  time: 'a time',
  'date-time': 'a date and time',
  'days-time-duration': 'a days and time duration',
  'years-months-duration': 'a years and months duration',
  list: 'a list',
  context: 'a context',
  range: 'a range',
  function: 'a function',
};

/** Names the kind of a value, such as `a number`. */
export function describe(value: FeelValue): string {
  return kindWords[kindOf(value)];
}
