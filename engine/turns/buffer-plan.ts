/** Plans for messages that may be buffered: those of a channel with `buffer`, those that a mailbox keeps, and Camunda 8 publications. */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { isKeyOfCall } from '../core/keys/public-key.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import { correlates } from '../deployments/buffering.ts';
import { matchStarts, type ChannelRoute } from '../deployments/routing.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import type { BufferedMessage } from '../store/buffer/messages.ts';
import { queueKeyOf, storableKey, waitKeyOf } from './buffer-keys.ts';
import { aliasTarget, keyedTargets, startTargets } from './message-targets.ts';
import type { AliasTarget, BufferPlan, StartTarget, Target } from './turn.ts';

/**
 * Returns for how long a message of the channel may wait for an instance. A start that correlates needs no `buffer`: its message
 * may come just before the instance ends, and then starts the next one.
 */
export function keepMsOf({ channel, starts, hasMessageWaits }: ChannelRoute, maxKeepMs: number): number {
  if (!hasMessageWaits) return 0;
  // The operator may have lowered the ceiling since the deployment; `CeilingCheck` logs that.
  if (channel.bufferMs !== undefined) return Math.min(channel.bufferMs, maxKeepMs);
  return starts.some(correlates) ? maxKeepMs : 0;
}

/** Whether a wait that is not a call's could take the message. */
export function mayBeQueued(route: ChannelRoute, targets: readonly Target[]): boolean {
  if (!route.hasMessageWaits || (route.hasCallWaits && targets.some(echoesCall))) return false;
  return targets.some((target) => target.kind !== 'start' && !echoesCall(target));
}

/** Returns null if the message has no key that a later wait could have, because keeping it would be pointless. */
export function channelBufferPlan(
  route: ChannelRoute,
  { headers, contentType, body }: InboundDelivery,
  message: InboundMessage,
  budget: TurnBudget,
  {
    id,
    keepMs,
    fallbackKey,
  }: { readonly id: string; readonly keepMs: number; readonly fallbackKey: string | null },
): BufferPlan | null {
  const { tenant, module, channel } = route;
  const keys = laterKeys(route, message, budget);
  if (keys.length === 0) return null;
  const values = [...new Set(keys.map(([, value]) => value))];
  return {
    message: {
      id,
      tenant,
      module,
      channel: channel.name,
      queueKey: queueKeyOf(tenant, module, channel.name, [
        message.qualifiedTypes?.[0] ?? message.messageType,
        keys,
      ]),
      waitKeys: values.map((value) => waitKeyOf(tenant, channel.name, value)),
      correlationKeys: values,
      dedupKey: message.dedupKey?.text ?? fallbackKey,
      headers,
      contentType,
      body,
      mayStart: [],
      receivedBy: [],
    },
    keepMs,
    position: null,
    inboxKeys: null,
  };
}

/** Returns the alias names and values that a later wait could match. The instance id of an echoed send has the name null. */
function laterKeys(
  route: ChannelRoute,
  message: InboundMessage,
  budget: TurnBudget,
): readonly (readonly [name: string | null, value: string])[] {
  let targets: readonly Target[];
  try {
    targets = keyedTargets(route, message, budget);
  } catch (error) {
    // Only a message that starts an instance gets here, and the aliases of waits need not fit it.
    if (error instanceof EngineError) return [];
    throw error;
  }
  // A call waits from the commit that sends its request, so its answer is never early. A late one must not answer the next call.
  if (route.hasCallWaits && targets.some(echoesCall)) return [];
  return targets.flatMap((target): (readonly [string | null, string])[] => {
    if (target.kind === 'alias') return target.keys.map(({ name, value }) => [name, value]);
    return echoesCall(target) ? [] : [[null, target.instanceId]];
  });
}

export function echoesCall({ stimulus }: Target): boolean {
  return stimulus.kind === 'message' && stimulus.key !== null && isKeyOfCall(stimulus.key);
}

/** Where a publication can go in one module: the waits with its key, and one start event of each process. */
export function publicationTargets(
  route: ChannelRoute,
  message: InboundMessage,
  correlationKey: string,
  budget: TurnBudget,
): readonly (AliasTarget | StartTarget)[] {
  const replyTo = { channel: route.channel.name, dedupKey: message.dedupKey?.text ?? null };
  const starts = startTargets(route, matchStarts(route, message), message, replyTo).map((start) => {
    if (correlationKey === '') return start;
    const startKey = { name: `correlationKey:${start.processId}`, value: storableKey(correlationKey) };
    return { ...start, stimulus: { startKey, ...start.stimulus } };
  });
  const waits = aliasTarget(route, message, budget, correlationKey);
  return waits === null ? starts : [waits, ...starts];
}

/** Builds the stored form of a publication whose targets are known. */
export function publishedMessage(
  { tenant, channel, headers, contentType, body }: Omit<InboundDelivery, 'module'>,
  correlationKey: string,
  dedupKey: string | null,
  targets: readonly Target[],
): BufferedMessage {
  const found = targets.flatMap((target) => (target.kind === 'alias' ? target.keys : []));
  const values = [...new Set([storableKey(correlationKey), ...found.map(({ value }) => value)])];
  const mayStart = targets.flatMap((target) => (target.kind === 'start' ? [target.processId] : []));
  return {
    id: newId(),
    tenant,
    module: '',
    channel,
    queueKey: queueKeyOf(tenant, '', channel, values),
    waitKeys: values.map((value) => waitKeyOf(tenant, channel, value)),
    correlationKeys: values,
    dedupKey,
    headers,
    contentType,
    body,
    mayStart: [...new Set(mayStart)].sort(),
    receivedBy: [],
  };
}
