/** The interpreter's rules for a call that succeeds after it was interrupted. */
import { Scope } from './scope.ts';
import { evaluate } from './steps.ts';

export const NO_TAIL = { tail: undefined, endTail: undefined };

/**
 * A `tail` names the `try` or flow with undo steps that finishes with a step, and the called flows between the two. An `end`
 * that stands in no block of its flow has the `endTail`. Loops and branches have work or a join after their last step.
 */
export function tailAt(step, next, at) {
  if (step.parallel || step.repeat || step['for-each']) return NO_TAIL;
  if (next === undefined) return {};
  return { tail: 'end' in next ? at.endTail : undefined };
}

/** Settles the record that waits for a call. A result reaches its undo steps through the results of the flows between the two. */
export function takeLateReport(
  record,
  { step, callers, scope: around = record.at.scope },
  { result, error },
) {
  let scope = withOutput(step, around, result);
  const read = (name) => scope.get(name) ?? null;
  const hasFailed = error !== undefined || step.throws?.some(({ when }) => evaluate(when, read) === true);
  record.report = hasFailed ? 'failed' : 'succeeded';
  for (const caller of callers) {
    const fields = Object.entries(caller.step.signature.result);
    const value = Object.fromEntries(fields.map(([name, text]) => [name, evaluate(text, read)]));
    scope = withOutput(caller.step, caller.at.scope, value);
  }
  for (const [name, value] of scope.values) {
    record.at.scope.names.add(name);
    record.at.scope.set(name, value);
  }
}

function withOutput({ output }, parent, value) {
  const scope = new Scope(parent, { names: output === undefined ? [] : [output] });
  if (output !== undefined) scope.set(output, value);
  return scope;
}
