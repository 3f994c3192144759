/**
 * A token that fails keeps what its node reads of its message and no variable holds, so that a retry judges the same answer.
 * No view shows it, and it goes with the token. A replica of release 0.6.0 drops it, and then sees only the variables.
 */
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { messageTriggersOf, type FlowNode } from '../../../definitions/model/model.ts';
import { readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import { isWithin, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { headerText } from './evaluate.ts';
import { lookUp, processScopeOf } from './scope-variables.ts';

/** Returns the parts of the token's message that a retry needs, or null if it needs none. */
export function keptMessage({ scope, elementId, message }: LiveToken): InboundMessage | null {
  if (message === null) return null;
  const { node, outgoing } = scope.graph.facts(elementId);
  const conditions = outgoing.flatMap(({ condition }) => condition ?? []);
  const read = new Set([...readsAndWrites(node).expressions, ...conditions].flatMap(({ names }) => names));
  const readsPayload =
    readsDroppedAnswer(node) || (read.has('payload') && lookUp(scope, 'payload') === undefined);
  if (!readsPayload && !read.has('header') && !read.has('event')) return null;
  const { transientVariables } = scope.graph;
  const isTransient = transientVariables.some((name) => takesPayloadIn(node, name));
  return {
    payload: readsPayload && !isTransient ? without(message.payload, transientVariables) : null,
    headers: read.has('header') ? message.headers : {},
    event: read.has('event') ? message.event : {},
    messageType: null,
  };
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
