/** Sends an instance's messages to the outbox. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { SendDefinition } from '../../../definitions/model/model.ts';
import { auditValue } from '../data/audit.ts';
import { evaluateVariables } from '../data/copied-values.ts';
import { evaluate, evaluateHeaders, kindOf } from '../data/evaluate.ts';
import { taskFairnessKey } from '../data/fairness-key.ts';
import { outgoingMessage, verbatimOn } from '../data/outgoing-message.ts';
import { visibleContext } from '../data/scope-variables.ts';
import { checkTaskInput } from '../data/task-input.ts';
import { taskPriority } from '../data/task-priority.ts';
import { sizeOf } from '../data/value-size.ts';
import { hasStableKeys, nextPlace } from '../keys/places.ts';
import { markOfBody, markRequest } from '../secrets/requests.ts';
import { quotable } from '../secrets/site-marks.ts';
import type { SendEffect } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { ChannelDirectory } from '../state/stimulus.ts';

/**
 * A sent message costs the turn's budget `SEND_UNITS`, plus one unit for each `SIZE_PER_UNIT` of its body (value-size.ts), which
 * must be encoded and stored. 10,000 parallel calls that each send all variables could take gigabytes.
 */
const SEND_UNITS = 200;
const SIZE_PER_UNIT = 4;

/**
 * Creates the idempotency key of a send or call: `<instance id>:[<part>.][in<callId>-][call-]<n>`, where the instance never
 * reuses `n`. The intake reads the instance and the part from the key. A call's key is marked, so that a late response to a
 * failed attempt satisfies no other wait on the channel. The job of a `canceling` listener is marked too, so that a cancellation
 * spares it. With `stable-keys`, the key that others see is appended (keys/public-key.ts).
 */
export function newIdempotencyKey(step: Step, token: LiveToken, kind: 'send' | 'call' | 'canceling'): string {
  const { partId, callId } = token.scope;
  const part = partId === null ? '' : `${partId}.`;
  const called = callId === 0 ? '' : `in${callId}-`;
  const key = `${step.context.instanceId}:${part}${called}${kind === 'send' ? '' : `${kind}-`}${step.allocate()}`;
  return hasStableKeys(token.scope) ? `${key}~${kind === 'call' ? 'c' : 's'}${nextPlace(token, kind)}` : key;
}

/** Emits a send and its history entry. `audited` is the body as the history shows it, or undefined to show none. */
export function emitSend(step: Step, scope: LiveScope, effect: SendEffect, audited: Value | undefined): void {
  const { elementId, channel, idempotencyKey } = effect;
  step.budget.spend(SEND_UNITS + Math.ceil(sizeOf(effect.body) / SIZE_PER_UNIT));
  step.effects.push(effect);
  step.historyOf(scope, 'sent', elementId, { channel, idempotencyKey }, audited);
}

/** `q:send`: a message that expects no answer. Without a body, all visible variables are sent. */
export function sendMessage(step: Step, token: LiveToken, definition: SendDefinition): void {
  const channel = definition.channel ?? destinationOf(step, token, definition);
  const headers = evaluateHeaders(step, token, definition.headers);
  const value =
    definition.body === null ? visibleContext(token.scope) : evaluateVariables(step, token, definition.body);
  const { scope, elementId } = token;
  const channels = channelsAt(step, scope);
  const given = { contentType: definition.contentType, body: value };
  const { contentType, body } = definition.isVerbatim
    ? verbatimOn(channels?.outgoingOf?.(channel), given)
    : given;
  checkTaskInput(token, channels, channel, body);
  const priority = taskPriority(step, token, channels, { channel, body, headers });
  const fairnessKey = taskFairnessKey(step, token, channels, { channel, body, headers });
  const effect: SendEffect = {
    kind: 'send',
    deploymentId: scope.deploymentId,
    processId: scope.graph.process.id,
    elementId,
    channel,
    idempotencyKey: newIdempotencyKey(step, token, 'send'),
    headers,
    contentType,
    body,
    expectsAnswer: false,
    priority,
    registeredName: null,
    deadlineMs: null,
    terminalWait: null,
  };
  const message = outgoingMessage(step, scope, channelsAt(step, scope)?.outgoingOf?.(channel), effect);
  const sent = message === effect ? effect : { ...effect, ...message };
  const keyed = fairnessKey === null ? sent : { fairnessKey, ...sent };
  const mark = markOfBody(token, definition.body);
  const request = { input: value, mark, body: sent.body, headers: definition.headers };
  const marked =
    scope.writes.marks && markRequest(token, { ...request, channel: channels?.definitionOf?.(channel) });
  const audited = auditValue(scope, scope.graph.node(elementId), value, mark);
  emitSend(step, scope, marked === null ? keyed : { secrets: marked.secrets, ...keyed }, audited);
}

function destinationOf(step: Step, token: LiveToken, definition: SendDefinition): string {
  const value = definition.destination === null ? null : evaluate(step, token, definition.destination);
  if (typeof value === 'string' && value !== '') return declaredChannel(step, token, definition, value);
  throw new ElementFailure(
    'SUTRA.CORE.DESTINATION_INVALID',
    `the destination of ${token.elementId} must be the name of a channel and is ${value === '' ? 'empty' : `a ${kindOf(value)}`}`,
  );
}

function declaredChannel(
  step: Step,
  token: LiveToken,
  { destination }: SendDefinition,
  channel: string,
): string {
  const channels = channelsAt(step, token.scope);
  if (channels === undefined || channels.has(channel)) return channel;
  throw new ElementFailure(
    'SUTRA.CORE.CHANNEL_UNKNOWN',
    `the destination of ${token.elementId} is ${quotable(token, destination, channel)}, and the package declares no channel of that name that can be sent to`,
  );
}

/** Returns the channels of the package that the scope's process comes from. */
export function channelsAt({ context }: Step, { deploymentId }: LiveScope): ChannelDirectory | undefined {
  return deploymentId === context.deploymentId ? context.channels : context.calls?.channelsOf(deploymentId);
}
