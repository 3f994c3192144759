/** Evaluates which version of a process or decision a call asks for. */
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import { evaluate, kindOf } from '../data/evaluate.ts';
import { quotable } from '../secrets/site-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

type UnknownCode = 'SUTRA.CORE.CALLED_PROCESS_UNKNOWN' | 'SUTRA.CORE.CALLED_DECISION_UNKNOWN';

/** The longest computed id, version or tag, which a failure's message may quote. It is a guess, far above real lengths. */
const MAX_LENGTH = 255;

/** Evaluates the version or tag in a call's binding. @throws ElementFailure if the value is unusable */
export function bindingAt(
  step: Step,
  token: LiveToken,
  binding: CallBinding,
  code: UnknownCode,
): CallBinding<string> {
  if (typeof binding === 'string') return binding;
  return { kind: binding.kind, value: textAt(step, token, binding.value, `the ${binding.kind}`, code) };
}

/** Evaluates the id, version or tag that a call names. @throws ElementFailure when an expression gives neither a string nor a number */
export function textAt(
  step: Step,
  token: LiveToken,
  source: string | CompiledExpression,
  subject: string,
  code: UnknownCode,
): string {
  if (typeof source === 'string') return source;
  const value = evaluate(step, token, source);
  const text = typeof value === 'string' || typeof value === 'number' ? String(value) : null;
  if (text !== null && text !== '' && text.length <= MAX_LENGTH) return text;
  const found = text === null ? kindOf(value) : `${text.length} characters`;
  throw new ElementFailure(
    code,
    `${subject} that ${token.elementId} calls must be a short string or a number; found: ${found}`,
  );
}

/** Returns the end of the failure message "… calls the process x", which says that no such version is deployed. */
export function whichIsMissing(token: LiveToken, source: CallBinding, binding: CallBinding<string>): string {
  if (typeof binding === 'string' || binding.kind === 'deployment') return ', which no active package has';
  const value = quotable(token, typeof source === 'string' ? null : source.value, binding.value);
  return ` with the ${binding.kind} ${value}, which no deployment has`;
}
