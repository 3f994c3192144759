import { isContext, type Value, type Context } from '../../../definitions/data/values/value.ts';
import type { ErrorCondition, ServiceTask } from '../../../definitions/model/model.ts';
import { assignOnArrival } from '../depth-first/inline-work.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { holds } from './evaluate.ts';

/** Writes a call's answer to its output variable. Without one, each property of a context becomes a variable. */
export function takeAnswer(step: Step, token: LiveToken, node: ServiceTask, answer: Value): void {
  if (node.dropsAnswer === true) return;
  assignOnArrival(step, token, withoutNullResult(token, variablesOfAnswer(token, node, answer)));
}

function variablesOfAnswer({ message }: LiveToken, node: ServiceTask, answer: Value): Context {
  const result = node.job?.code?.facts.resultVariable;
  if (result !== undefined) {
    // A worker either names its variables, the result among them, or answers with the result alone.
    const isNamed = isContext(answer) && (message?.isNamed === true || Object.hasOwn(answer, result));
    return isNamed ? { [result]: null, ...answer } : { [result]: answer };
  }
  if (node.outputVariable !== null) return { [node.outputVariable]: answer };
  return isContext(answer) ? answer : { [node.responseSource?.variable ?? 'payload']: answer };
}

/** Returns the first of the task's `throws` that applies to its answer. Those see the properties of an answer that is dropped, too. */
export function errorOfAnswer(step: Step, token: LiveToken, node: ServiceTask): ErrorCondition | undefined {
  const answer =
    node.dropsAnswer === true && !node.hasOriginalRequest ? (token.message?.payload ?? null) : null;
  return node.throws.find(({ when }) =>
    holds(step, token, when, node.id, isContext(answer) ? answer : undefined),
  );
}

/** Takes a script's result out of the variables that it sets, if that result is null. */
export function withoutNullResult({ scope, elementId }: LiveToken, variables: Context): Context {
  const name = scope.graph.rules.dropsNullScriptResults
    ? scope.graph.marks.scriptResults.get(elementId)
    : undefined;
  if (name === undefined || variables[name] !== null) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([key]) => key !== name));
}
