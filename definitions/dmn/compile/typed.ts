/** Checks values against their declared types during evaluation. */
import type { Place } from '../../../base/engine-error.ts';
import type { Evaluation } from '../../feel/compile/evaluation.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { fail } from '../decision-run.ts';
import { conform, TypeMismatch } from '../types/item-conformance.ts';
import type { ItemType } from '../types/item-types.ts';
import type { Compiled } from './scope.ts';

/** Any object that refers to the current evaluation, such as a frame. */
interface Running {
  readonly run: Evaluation;
}

/** Whether the type accepts every value, so that no check is needed. */
export function isAny({ feelType, checks, base }: ItemType): boolean {
  return feelType.kind === 'any' && checks.length === 0 && base === null;
}

/**
 * Makes an expression's result conform to the type. A result that cannot conform becomes null.
 * @param subject names the value in messages
 */
export function typed(compiled: Compiled, type: ItemType, subject: string, place: Place): Compiled {
  if (isAny(type) || compiled.type === type) return compiled;
  const { code, height } = compiled;
  return {
    code: (frame) => conformed(code(frame), type, subject, place, frame),
    type,
    height: height + 1,
  };
}

export function conformed(
  value: FeelValue,
  type: ItemType,
  subject: string,
  place: Place,
  frame: Running,
): FeelValue {
  const result = conform(value, type, frame.run);
  return result instanceof TypeMismatch ? reportMismatch(result, subject, place, frame) : result;
}

export function reportMismatch(
  { condition, message }: TypeMismatch,
  subject: string,
  place: Place,
  frame: Running,
): null {
  const code = condition === 'type' ? 'SUTRA.DMN.TYPE_MISMATCH' : 'SUTRA.DMN.VALUE_NOT_ALLOWED';
  return fail(frame, code, place, `${subject}: ${message}`);
}
