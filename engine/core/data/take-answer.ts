import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import type { LiveToken } from '../state/live-state.ts';
import { assign, assignAll } from './scope-variables.ts';

/** Writes a call's answer to its output variable. Without one, each property of a context becomes a variable. */
export function takeAnswer({ scope, message }: LiveToken, node: ServiceTask, answer: Value): void {
  if (node.dropsAnswer === true) return;
  const result = node.job?.code?.facts.resultVariable;
  if (result !== undefined) {
    // A worker either names its variables, the result among them, or answers with the result alone.
    const isNamed = isContext(answer) && (message?.isNamed === true || Object.hasOwn(answer, result));
    assignAll(scope, isNamed ? { [result]: null, ...answer } : { [result]: answer });
  } else if (node.outputVariable !== null) assign(scope, node.outputVariable, answer);
  else if (isContext(answer)) assignAll(scope, answer);
  else assign(scope, node.responseSource?.variable ?? 'payload', answer);
}
