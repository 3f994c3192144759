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
import type { FeelValue } from '../runtime.ts';
import type { Code, Frame } from './evaluation.ts';
import type { Scope } from './scope.ts';
import { describe, warn } from './warnings.ts';

type Junction = Conjunction | Disjunction;

export function compileJunction(node: Junction, scope: Scope): Code {
  const decisive = node.kind === 'disjunction';
  const operands = node.operands.map((operand) => scope.compile(operand));
  const [first, second] = operands;
  if (operands.length !== 2 || first === undefined || second === undefined)
    return junction(node, operands, decisive);
  return (frame) => {
    const left = first(frame);
    if (left === decisive) return decisive;
    const right = second(frame);
    if (right === decisive) return decisive;
    if (left !== !decisive) return unknown(node, left, frame);
    return right === !decisive ? right : unknown(node, right, frame);
  };
}

/** Evaluates `and` or `or`. One operand with the value `decisive` decides the result: false for `and`, true for `or`. */
function junction(node: Junction, operands: readonly Code[], decisive: boolean): Code {
  return (frame) => {
    let odd: FeelValue | undefined;
    for (const operand of operands) {
      const value = operand(frame);
      if (value === decisive) return decisive;
      if (value !== !decisive && odd === undefined) odd = value;
    }
    return odd === undefined ? !decisive : unknown(node, odd, frame);
  };
}

function unknown(node: Junction, value: FeelValue, frame: Frame): null {
  if (value === null) return null;
  const word = node.kind === 'conjunction' ? 'and' : 'or';
  return warn(frame, node, 'CONDITION', `'${word}' takes true and false, not ${describe(value)}`);
}

/** Any condition that is not true takes `else`. */
export function compileIf(node: If, scope: Scope): Code {
  const { condition } = node;
  const test = scope.compile(condition);
  const consequent = scope.compile(node.consequent);
  const alternative = scope.compile(node.alternative);
  return (frame) => {
    const value = test(frame);
    if (value === true) return consequent(frame);
    if (value !== false) {
      warn(
        frame,
        condition,
        'CONDITION',
        `the condition of 'if' is ${describe(value)}, which counts as false`,
      );
    }
    return alternative(frame);
  };
}
