/** The interpreter's rules for a call that succeeds after it was interrupted. */
import { Scope } from './scope.ts';
import { evaluate } from './steps.ts';

export const NO_TAIL = { tail: undefined, endTail: undefined };

/**
 * A `tail` names the `try` or flow with undo steps that finishes with a step, and the called flows between the two. It `isAlone`
 * if those undo steps cover no other step. An `end` that stands in no block of its flow has the `endTail`. Loops and branches
 * have work or a join after their last step.
 */
export function tailAt(steps, index, at) {
  const [step, next] = steps.slice(index);
  if (step.parallel || step.repeat || step['for-each']) return NO_TAIL;
  const tail = next === undefined ? at.tail : 'end' in next ? at.endTail : undefined;
  const hasHandlers = Object.keys(step).some((key) => key.startsWith('on-'));
  const isAlone = index === 0 && !hasHandlers && (step.call ?? step.try ?? step.flow) !== undefined;
  return isAlone ? { tail } : { tail: notAlone(tail), endTail: notAlone(at.endTail) };
}

const notAlone = (tail) => tail && { ...tail, isAlone: false };

/** The interrupted calls that are not settled. Each holds a part of the flow: the instance, a run of a loop, or undo steps. */
export class Holds {
  root = { isLeft: false };
  #calls = new Set();

  /** Adds the call, and gives it the function that settles it. */
  add(call, { parts }) {
    this.#calls.add(call);
    return Object.assign(call, { part: parts.at(-1), settle: () => this.#calls.delete(call) });
  }

  /** Lists the calls that hold these parts. The hold on a part that was left moves outwards. */
  callsOf(parts) {
    const running = (part) => (part.isLeft ? running(part.outer) : part);
    return [...this.#calls].filter(({ part }) => parts.includes(running(part)));
  }

  /** Runs the body as a part of its own, which does not end while it is held. */
  *within(outer, body) {
    const part = { outer, isLeft: false };
    try {
      yield* body(part);
      yield () => this.callsOf([part]).length === 0;
    } finally {
      part.isLeft = true;
    }
  }
}

/** Returns whether the call has succeeded. A result reaches its undo steps through the results of the flows between the two. */
export function takeLateReport(
  { step, callers, record, scope: around = record?.at.scope },
  { result, error },
) {
  if (step === undefined) return error === undefined;
  let scope = withOutput(step, around, result);
  const read = (name) => scope.get(name) ?? null;
  const hasFailed = error !== undefined || step.throws?.some(({ when }) => evaluate(when, read) === true);
  if (hasFailed || record === undefined) return !hasFailed;
  for (const caller of callers) {
    const fields = Object.entries(caller.step.signature.result);
    const value = Object.fromEntries(fields.map(([name, text]) => [name, evaluate(text, read)]));
    scope = withOutput(caller.step, caller.at.scope, value);
  }
  for (const [name, value] of scope.values) {
    record.at.scope.names.add(name);
    record.at.scope.set(name, value);
  }
  return true;
}

function withOutput({ output }, parent, value) {
  const scope = new Scope(parent, { names: output === undefined ? [] : [output] });
  if (output !== undefined) scope.set(output, value);
  return scope;
}
