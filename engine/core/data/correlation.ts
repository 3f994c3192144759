/** Finds the wait of an instance that an incoming message satisfies. */
import { takesMessageType } from '../../../definitions/model/message-types.ts';
import { messageTriggersOf, type FlowNode, type SourceDefinition } from '../../../definitions/model/model.ts';
import { isQualifiedType } from '../../../definitions/model/qualified-type.ts';
import { isKeyOfCall, kindOfStableKey } from '../keys/public-key.ts';
import type { AliasValue, Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { ProcessChoice, Stimulus } from '../state/stimulus.ts';

type MessageStimulus = Extract<Stimulus, { readonly kind: 'message' }>;
export type MessageWait = Extract<Wait, { readonly kind: 'message' | 'call' }>;

/** Says whether the source asks for a namespace, and takes a message whose type has this qualified name. */
export function takesQualifiedType(source: SourceDefinition, name: string): boolean {
  return isQualifiedType(source.messageType) && takesMessageType(source, name);
}

/** Returns the `q:source` of the node's message trigger, or null if it has none, as a call often does. */
export function sourceOf(node: FlowNode, trigger = 0): SourceDefinition | null {
  return messageTriggersOf(node).find((candidate) => candidate.trigger === trigger)?.source ?? null;
}

/** Finds the call that waits under this idempotency key. Each attempt has its own key, so at most one call matches. */
export function findCall(step: Step, key: string): WaitOf<'call'> | undefined {
  for (const wait of step.waits.values()) {
    if (wait.kind === 'call' && wait.idempotencyKey === key) return wait;
  }
  return undefined;
}

/**
 * Finds the wait that the message satisfies. A call that waits under the message's key comes first, whatever the message type.
 * Otherwise it is the oldest wait with the right channel and type that shares an alias with the message. A message wait needs no
 * alias if the message is addressed to the instance, or has the key of one of its sends.
 * @throws NeedsParts if the wait may be in a part that is not loaded
 */
export function findWait(
  step: Step,
  { key, aliases, channel, message, isAddressed = false, callId, processes }: MessageStimulus,
): MessageWait | undefined {
  const call = key === null ? undefined : findCall(step, key);
  if (call !== undefined && (channel === call.channel || channel === call.requestChannel)) return call;
  const isForAny = isAddressed || (key !== null && isKeyOfSend(step, key));
  if (!isForAny && aliases.length === 0) return undefined;
  step.requireParts();
  let oldest: MessageWait | undefined;
  for (const wait of step.waits.values()) {
    if ((wait.kind !== 'call' && wait.kind !== 'message') || wait.channel !== channel) continue;
    if (wait === call || (oldest !== undefined && oldest.id < wait.id)) continue;
    const isMeant = (wait.kind === 'message' && isForAny) || shareAlias(wait.aliases, aliases);
    if (!isMeant) continue;
    const { graph, callId: own } = step.scopeOf(wait);
    if ((callId ?? own) !== own) continue;
    if (processes !== undefined && !isChosen(processes, graph.process.id)) continue;
    const source = sourceOf(graph.node(wait.elementId), wait.trigger);
    if (
      source === null ||
      takesMessageType(source, message.messageType) ||
      message.qualifiedTypes?.some((name) => takesQualifiedType(source, name))
    )
      oldest = wait;
  }
  return oldest;
}

function isChosen({ only, except }: ProcessChoice, processId: string): boolean {
  return (only === null || only.includes(processId)) && !except.includes(processId);
}

export function shareAlias(left: readonly AliasValue[], right: readonly AliasValue[]): boolean {
  return left.some(({ name, value }) => right.some((other) => other.name === name && other.value === value));
}

/**
 * Whether the message has no alias, and its key belongs to a call of this instance that no longer waits. Such a message can never
 * match later, because each request has its own key.
 */
export function isSpentKey(step: Step, { key, aliases }: MessageStimulus): boolean {
  if (key === null || aliases.length > 0) return false;
  const prefix = `${step.before.instanceId}:`;
  const isOfCall = key.startsWith(prefix) && isKeyOfCall(key);
  return isOfCall && findCall(step, key) === undefined;
}

/** Whether `key` is the idempotency key of a message that this instance sent. A call's key is not. */
function isKeyOfSend({ before }: Step, key: string): boolean {
  const prefix = `${before.instanceId}:`;
  if (!key.startsWith(prefix)) return false;
  // An instance keeps no list of its sends, so it takes any key of a form that it may have given out.
  if (kindOfStableKey(key) === 'send') return before.scopes.some(({ visits }) => visits !== undefined);
  const [, digits] = /^(?:\d{1,16}\.)?(?:in\d+-)?([1-9]\d{0,15})$/.exec(key.slice(prefix.length)) ?? [];
  return digits !== undefined && Number(digits) < before.nextSequence;
}
