/**
 * A token that fails keeps what its node reads of its message and no variable holds, so that a retry judges the same answer.
 * No view shows it, and it goes with the token. The retry of a token that is stored without it sees only the variables.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { messageTriggersOf, type FlowNode, type ServiceTask } from '../../../definitions/model/model.ts';
import { readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import { isWithin, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { headerText } from './evaluate.ts';
import { lookUp, processScopeOf } from './scope-variables.ts';
import { isErrorAnswer, namesReadAfterAnswer } from './take-answer.ts';

/** Returns the parts of the token's message that a retry needs, or null if it needs none. */
export function keptMessage(step: Step, token: LiveToken): InboundMessage | null {
  const { scope, elementId, message } = token;
  if (message === null) return null;
  const lost = message.lost ?? lostAnswer(step, token, message);
  const { node, outgoing } = scope.graph.facts(elementId);
  const conditions = outgoing.flatMap(({ condition }) => condition ?? []);
  const read = new Set([...readsAndWrites(node).expressions, ...conditions].flatMap(({ names }) => names));
  const readsPayload =
    readsDroppedAnswer(node) || (read.has('payload') && lookUp(scope, 'payload') === undefined);
  if (lost === undefined && !readsPayload && !read.has('header') && !read.has('event')) return null;
  const { transientVariables } = scope.graph;
  const isTransient = transientVariables.some((name) => takesPayloadIn(node, name));
  return {
    payload: readsPayload && !isTransient ? without(message.payload, transientVariables) : null,
    headers: read.has('header') ? message.headers : {},
    event: read.has('event') ? message.event : {},
    messageType: null,
    ...(message.secrets && { secrets: message.secrets }),
    ...(lost && { lost }),
  };
}

/** Notes which transient parts of an answer the step reads, and judges them while they are there. */
function lostAnswer(step: Step, token: LiveToken, { payload }: InboundMessage): InboundMessage['lost'] {
  const { scope, elementId, phase } = token;
  const node = scope.graph.node(elementId);
  if (node.kind !== 'serviceTask' || phase !== 'completing') return undefined;
  const isInAnswer = (name: string): boolean =>
    takesPayloadIn(node, name) ||
    (node.outputVariable === null && isContext(payload) && Object.hasOwn(payload, name));
  const names = scope.graph.transientVariables.filter(
    (name) => isInAnswer(name) && namesReadAfterAnswer(node).includes(name),
  );
  return names.length === 0 ? undefined : { names, isError: isErrorAnswer(step, token, node) };
}

/** A retry would take null for a transient answer, and might call a payment declined that has succeeded. @throws ElementFailure */
export function requireAnswer({ scope, message }: LiveToken, node: ServiceTask): void {
  const name = message?.lost?.names.find(
    (each) => namesReadAfterAnswer(node).includes(each) && lookUp(scope, each) === undefined,
  );
  if (name === undefined) return;
  const text = `the answer to ${node.id} cannot be judged again, because ${quoteText(name)} is transient and was not kept; move the token past the step, or onto it to repeat the call`;
  throw new ElementFailure('SUTRA.CORE.ANSWER_NOT_KEPT', text);
}

function readsDroppedAnswer(node: FlowNode): boolean {
  if (!('throws' in node) || node.dropsAnswer !== true) return false;
  return node.throws.length > 0 || node.hasOriginalRequest === true;
}

function takesPayloadIn(node: FlowNode, name: string): boolean {
  if ('outputVariable' in node && node.outputVariable === name) return true;
  return messageTriggersOf(node).some(({ source }) => source.variable === name);
}

function without(payload: Value, names: readonly string[]): Value {
  if (!isContext(payload) || !names.some((name) => Object.hasOwn(payload, name))) return payload;
  return Object.fromEntries(Object.entries(payload).filter(([name]) => !names.includes(name)));
}

/**
 * A kept message hides variables, so an operator could not correct it. This gives it the values that were set as seen from the scope.
 * @throws NeedsParts
 */
export function correctKeptMessages(step: Step, scope: LiveScope, variables: Context): void {
  if (step.before.status !== 'failed') return;
  step.requireParts();
  const [header, event] = [ownProperty(variables, 'header'), ownProperty(variables, 'event')];
  for (const token of step.tokens.values()) {
    const { message } = token;
    if (message === null || !isWithin(token.scope, scope)) continue;
    if (processScopeOf(token.scope) !== processScopeOf(scope)) continue;
    const node = token.scope.graph.node(token.elementId);
    const hidesVariables = readsDroppedAnswer(node) && !('hasOriginalRequest' in node);
    token.message = {
      ...message,
      payload: hidesVariables ? corrected(message.payload, variables) : message.payload,
      headers: isContext(header) ? { ...message.headers, ...asHeaders(header) } : message.headers,
      event: isContext(event) ? { ...message.event, ...event } : message.event,
    };
  }
}

function corrected(payload: Value, variables: Context): Value {
  if (!isContext(payload)) return payload;
  const changed = Object.entries(variables).filter(([name]) => Object.hasOwn(payload, name));
  return { ...payload, ...Object.fromEntries(changed) };
}

function asHeaders(values: Context): InboundMessage['headers'] {
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) => {
      const text = headerText(value);
      return text === null ? [] : [[name, text]];
    }),
  );
}
