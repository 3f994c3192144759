/** Finds the wait of an instance that an incoming message satisfies. */
import { takesMessageType } from '../../../definitions/model/message-types.ts';
import { messageTriggersOf, type FlowNode, type SourceDefinition } from '../../../definitions/model/model.ts';
import { isQualifiedType } from '../../../definitions/model/qualified-type.ts';
import { isKeyOfCall, kindOfStableKey } from '../keys/public-key.ts';
import type { Address } from '../mailbox/mailbox.ts';
import { isWithin } from '../state/live-state.ts';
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
 * Otherwise it is the first of the matching waits.
 * @throws NeedsParts if the wait may be in a part that is not loaded
 */
export function findWait(step: Step, stimulus: MessageStimulus): MessageWait | undefined {
  const { key, aliases, channel, isAddressed = false, callId, processes, dequeued } = stimulus;
  const call = key === null ? undefined : findCall(step, key);
  if (call !== undefined && (channel === call.channel || channel === call.requestChannel)) return call;
  if (!isAddressed && aliases.length === 0 && (key === null || !isKeyOfSend(step, key))) return undefined;
  step.requireParts();
  const waits = matchingWaits(step, addressOf(stimulus), isAddressed).filter((wait) => {
    // An answer never queues, so a queued message is none.
    if (wait === call || (wait.kind === 'call' && dequeued !== undefined)) return false;
    const { graph, callId: own } = step.scopeOf(wait);
    return (callId ?? own) === own && (processes === undefined || isChosen(processes, graph.process.id));
  });
  return firstOf(step, waits);
}

export function addressOf({ channel, key, aliases, message }: MessageStimulus): Address {
  return { channel, key, aliases, messageType: message.messageType, qualifiedTypes: message.qualifiedTypes };
}

/**
 * Lists the loaded waits with the right channel and type that share an alias with the message. A message wait needs no alias if
 * the message is addressed to the instance, or has the key of one of its sends.
 */
export function matchingWaits(step: Step, address: Address, isAddressed = false): readonly MessageWait[] {
  const { channel, key, aliases } = address;
  const isForAny = isAddressed || (key !== null && isKeyOfSend(step, key));
  const waits: MessageWait[] = [];
  for (const wait of step.waits.values()) {
    if ((wait.kind !== 'call' && wait.kind !== 'message') || wait.channel !== channel) continue;
    if (!(wait.kind === 'message' && isForAny) && !shareAlias(wait.aliases, aliases)) continue;
    const source = sourceOf(step.scopeOf(wait).graph.node(wait.elementId), wait.trigger);
    if (source === null || takesType(source, address)) waits.push(wait);
  }
  return waits;
}

export function takesType(source: SourceDefinition, { messageType, qualifiedTypes }: Address): boolean {
  return (
    takesMessageType(source, messageType) ||
    qualifiedTypes?.some((name) => takesQualifiedType(source, name)) === true
  );
}

/** The oldest wait comes first, but a handler gives way to the waits inside its block. */
export function firstOf<Of extends MessageWait>(step: Step, waits: readonly Of[]): Of | undefined {
  if (waits.length < 2) return waits[0];
  return waits
    .toSorted((one, other) => one.id - other.id)
    .find((wait) => !isHandler(step, wait) || !waits.some((inner) => surrounds(step, wait, inner)));
}

function isHandler(step: Step, wait: MessageWait): boolean {
  const { graph } = step.scopeOf(wait);
  const { kind } = graph.node(wait.elementId);
  return (kind === 'boundaryEvent' || kind === 'startEvent') && !graph.rules.isOfOtherEngine;
}

function surrounds(step: Step, handler: MessageWait, inner: MessageWait): boolean {
  const block = step.holderOf(handler);
  if (step.holderOf(inner) === block) return false;
  const scopes = 'tokens' in block ? [block] : [...(block.childScopes ?? [])];
  return scopes.some((scope) => isWithin(step.scopeOf(inner), scope));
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
export function isKeyOfSend({ before }: Step, key: string): boolean {
  const prefix = `${before.instanceId}:`;
  if (!key.startsWith(prefix)) return false;
  // An instance keeps no list of its sends, so it takes any key of a form that it may have given out.
  if (kindOfStableKey(key) === 'send') return before.scopes.some(({ visits }) => visits !== undefined);
  const [, digits] = /^(?:\d{1,16}\.)?(?:in\d+-)?([1-9]\d{0,15})$/.exec(key.slice(prefix.length)) ?? [];
  return digits !== undefined && Number(digits) < before.nextSequence;
}
