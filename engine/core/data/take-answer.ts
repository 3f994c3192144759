import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ErrorCondition, ServiceTask } from '../../../definitions/model/model.ts';
import { assignOnArrival } from '../depth-first/inline-work.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { holds, isTrue } from './evaluate.ts';
import { scopeFor } from './scope-variables.ts';

/** The variable that takes a value. With `merged`, its fields become variables, and with `dropped` nothing takes it. */
export type Receiver = { readonly name: string } | 'merged' | 'dropped';

/** Writes a call's answer to its output variable. Without one, each property of a context becomes a variable. */
export function takeAnswer(step: Step, token: LiveToken, node: ServiceTask, answer: Value): void {
  if (node.dropsAnswer === true) return;
  assignOnArrival(step, token, withoutNullResult(token, variablesOfAnswer(token, node, answer)));
}

/** Lists the names that a task's `throws` and outputs read. */
export function namesReadAfterAnswer({ throws, data }: ServiceTask): readonly string[] {
  const sources = data.outputs.flatMap(({ from }) => (from.kind === 'expression' ? from.expression : []));
  return [...throws.map(({ when }) => when), ...sources].flatMap(({ names }) => names);
}

/** Names the variables from which the token's step reads its answer, or those that `answer` would overwrite, each with its scope. */
export function placesOfAnswer({ scope, elementId }: LiveToken, answer?: Value): readonly string[] {
  const node = scope.graph.node(elementId);
  if (node.kind !== 'serviceTask' || node.dropsAnswer === true) return [];
  const merged =
    answer === undefined ? namesReadAfterAnswer(node) : Object.keys(isContext(answer) ? answer : {});
  const names = node.outputVariable === null ? merged : [node.outputVariable];
  const ofRules = node.responseSource?.rules === undefined ? [] : ['validation'];
  return [...names, ...ofRules].map((name) => `${scopeFor(scope, name).id} ${name}`);
}

/** Tells where an answer goes, or the result of a template or decision. */
export function receiverOfAnswer(
  node: ServiceTask,
  { payload, isNamed }: Pick<InboundMessage, 'payload' | 'isNamed'>,
): Receiver {
  if (node.dropsAnswer === true) return 'dropped';
  const result = node.job?.code?.facts.resultVariable;
  // A worker either names its variables, the result among them, or answers with the result alone.
  if (result !== undefined)
    return isContext(payload) && (isNamed === true || Object.hasOwn(payload, result))
      ? 'merged'
      : { name: result };
  if (node.outputVariable !== null) return { name: node.outputVariable };
  return isContext(payload) ? 'merged' : { name: node.responseSource?.variable ?? 'payload' };
}

function variablesOfAnswer({ message }: LiveToken, node: ServiceTask, answer: Value): Context {
  const receiver = receiverOfAnswer(node, { ...message, payload: answer });
  if (typeof receiver === 'object') return { [receiver.name]: answer };
  const result = node.job?.code?.facts.resultVariable;
  const variables = isContext(answer) ? answer : {};
  return result === undefined ? variables : { [result]: null, ...variables };
}

/** Returns the first of the task's `throws` that applies to its answer. */
export function errorOfAnswer(step: Step, token: LiveToken, node: ServiceTask): ErrorCondition | undefined {
  return node.throws.find(({ when }) => holds(step, token, when, node.id, droppedAnswer(token, node)));
}

/** Whether one of the task's `throws` is true for its answer, even if others cannot be evaluated. */
export function isErrorAnswer(step: Step, token: LiveToken, node: ServiceTask): boolean {
  if (token.message?.lost !== undefined) return token.message.lost.isError;
  return node.throws.some(({ when }) => {
    try {
      return isTrue(step, token, when, droppedAnswer(token, node));
    } catch (error) {
      if (error instanceof ElementFailure) return false;
      throw error;
    }
  });
}

/** The `throws` of a task see the properties of an answer that no variable takes. */
function droppedAnswer({ message }: LiveToken, node: ServiceTask): Context | undefined {
  const answer = node.dropsAnswer === true && !node.hasOriginalRequest ? message?.payload : undefined;
  return isContext(answer) ? answer : undefined;
}

/** Takes a script's result out of the variables that it sets, if that result is null. */
export function withoutNullResult({ scope, elementId }: LiveToken, variables: Context): Context {
  const name = scope.graph.rules.dropsNullScriptResults
    ? scope.graph.marks.scriptResults.get(elementId)
    : undefined;
  if (name === undefined || variables[name] !== null) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([key]) => key !== name));
}
