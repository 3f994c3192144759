/**
 * Compiles `and`, `or` and `if`.
 *
 * - Null is "unknown": `and` is false when one operand is, whatever the others are, and `or` is true when one is.
 * - A value that is neither true nor false counts as null.
 * - Operands are evaluated from the left, until the result is decided.
 *
 * Source: DMN 1.5, 10.3.2.15, tables 49 and 50.
 */
import type { Conjunction, Disjunction, If } from '../ast.ts';
import type { FailedOperation } from '../failures.ts';
import type { FeelValue } from '../runtime.ts';
import type { Code } from './evaluation.ts';
import type { Scope } from './scope.ts';
import { describe, warn } from './warnings.ts';

type Junction = Conjunction | Disjunction;

/** One operand with the value `decisive` decides the result: false for `and`, true for `or`. It forgives the others' failures. */
export function compileJunction(node: Junction, scope: Scope): Code {
  const decisive = node.kind === 'disjunction';
  const operands = node.operands.map((operand) => ({ operand, code: scope.compile(operand) }));
  return (frame) => {
    const { run } = frame;
    const before = run.failures.first;
    let failure: FailedOperation | null = null;
    let odd: FeelValue | undefined;
    let isDecided = false;
    for (const { operand, code } of operands) {
      const value = code(frame);
      if (value === null) run.noteFailure(node, takesBooleans(node, value), operand);
      const own = run.failures.takeSince(before);
      if (value === decisive && own === null) return decisive;
      failure ??= own;
      if (value === decisive) isDecided = true;
      else if (value !== !decisive && odd === undefined) odd = value;
      if (isDecided && !run.failures.areFatal) break;
    }
    run.failures.first ??= failure;
    if (isDecided) return decisive;
    if (odd === undefined) return !decisive;
    return odd === null ? null : warn(frame, node, 'CONDITION', takesBooleans(node, odd));
  };
}

function takesBooleans({ kind }: Junction, value: FeelValue): string {
  return `'${kind === 'conjunction' ? 'and' : 'or'}' takes true and false, not ${describe(value)}`;
}

/** Any condition that is not true takes `else`. */
export function compileIf(node: If, scope: Scope): Code {
  const { condition } = node;
  const test = scope.compile(condition);
  const consequent = scope.compile(node.consequent);
  const alternative = scope.compile(node.alternative);
  return (frame) => {
    const value = test(frame);
    if (value !== true && value !== false) {
      const message = `the condition of 'if' is ${describe(value)}`;
      frame.run.noteFailure(node, message, value === null ? condition : null);
      warn(frame, condition, 'CONDITION', `${message}, which counts as false`);
    }
    return value === true ? consequent(frame) : alternative(frame);
  };
}
