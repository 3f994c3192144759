/** Turns a published Camunda 8 message into one turn for all modules of the tenant whose Camunda 8 models catch it. */
import { EngineError } from '../../base/engine-error.ts';
import { sha256 } from '../../base/sha256.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { ANY_MESSAGE } from '../../definitions/model/vendor-model.ts';
import { dedupKeyOf, idempotencyKeyOf, withKey } from '../codec/dedup.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import { bufferingChannel, bufferingOf } from '../deployments/buffering.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { ChannelRoute } from '../deployments/routing.ts';
import type { InboundDelivery, PublishedDelivery } from '../ports/transport.ts';
import type { BufferedMessage, StoredMessage } from '../store/buffer/messages.ts';
import { queueKeyOf } from '../turns/buffer-keys.ts';
import { publicationTargets, publishedMessage } from '../turns/buffer-plan.ts';
import { inboxKeyOf, startsOf } from '../turns/message-targets.ts';
import type { BufferPlan, Target, TurnKey, TurnRequest } from '../turns/turn.ts';

export interface PublicationDeps {
  readonly deployments: Pick<DeploymentRegistry, 'route' | 'live' | 'holds'>;
  /** @throws EngineError when the channel refuses the body. */
  readonly decode: (route: ChannelRoute, delivery: InboundDelivery) => Promise<InboundMessage>;
  readonly budget: () => TurnBudget;
}

/** A publication may wait for a module that is deployed later, whose credentials its sender was never asked for. */
const CHECKED_HEADER = 'sutra-park-checked';

/** The message's name as its sender has spelt it. */
export const NAME_HEADER = 'sutra-park-name';

export function withChecked(delivery: PublishedDelivery, modules: readonly string[]): PublishedDelivery {
  return { ...delivery, headers: { [CHECKED_HEADER]: modules.join(), ...delivery.headers } };
}

/**
 * @param stored the publication as it is in the buffer; null when it has just arrived
 * @throws EngineError when a channel refuses a publication that has just arrived
 */
export async function publicationRequest(
  { deployments, decode, budget }: PublicationDeps,
  delivery: PublishedDelivery,
  keepMs: number,
  stored: StoredMessage | null,
): Promise<TurnRequest & { readonly buffer: BufferPlan }> {
  const { tenant, channel, headers } = delivery;
  deployments.holds.refuseUnaddressed(tenant);
  const correlationKey = headers['correlation-key'] ?? '';
  const targets: Target[] = [];
  const inboxKeys: TurnKey[] = [];
  const name = headers[NAME_HEADER];
  let isUnchecked = false;
  for (const module of bufferingChannel(bufferingOf(deployments.live()).get(tenant), channel)?.published ??
    []) {
    const route = deployments.route(tenant, module, channel);
    if (route === undefined) continue;
    if (!isNameOf(route.channel, channel, name)) continue;
    if (route.channel.auth !== null && headers[CHECKED_HEADER]?.split(',').includes(module) === false) {
      isUnchecked = true;
      continue;
    }
    try {
      const message = await decode(route, { ...delivery, module });
      const start = startsOf(route, message)[0]?.source ?? null;
      const dedupKey = dedupKeyOf(route.channel, start, message, budget());
      const keyed = withKey(message, dedupKey, start?.dedupKey ?? route.channel.dedupKey);
      targets.push(...publicationTargets(route, keyed, correlationKey, budget()));
      // Camunda takes a message's id again once its time to live is over, so only the buffer remembers it.
      const isRemembered = (start?.dedupKey ?? route.channel.dedupKey) !== null;
      const key = inboxKeyOf(route, dedupKey);
      if (key !== null && isRemembered) inboxKeys.push(key);
    } catch (error) {
      // A module deployed after the message arrived may refuse it. The others still get it.
      if (stored === null || !(error instanceof EngineError) || error.code === 'SUTRA.INTAKE.STOPPING')
        throw error;
    }
  }
  if (isUnchecked && targets.length === 0) {
    // The message is refused, because in the buffer it would hold up later messages.
    const text = `The message was sent before channel ${channel} was deployed, so without its credentials.`;
    throw new EngineError('SUTRA.BUFFER.SENDER_UNCHECKED', text, { attributes: { retryable: false } });
  }
  const message = stored ?? messageOf(delivery, correlationKey, targets, name ?? channel);
  return {
    // Publications with the same correlation key keep their order. Those without a key are independent.
    shardKey: correlationKey === '' ? (message.dedupKey ?? message.id) : correlationKey,
    dedup: null,
    settles: null,
    targets,
    isBroadcast: false,
    buffer: { message, keepMs, position: stored?.position ?? null, inboxKeys },
  };
}

/** A wait whose name is computed takes every spelling. */
function isNameOf(own: ChannelRoute['channel'], channel: string, name: string | undefined): boolean {
  const takes = (published: string): boolean => published === name || published === ANY_MESSAGE;
  return name === undefined || own.name !== channel || own.publishedNames?.some(takes) !== false;
}

/** Each spelling of a name has its own queue, and an id counts only for its name and correlation key. */
function messageOf(
  delivery: PublishedDelivery,
  correlationKey: string,
  targets: readonly Target[],
  exactName: string,
): BufferedMessage {
  const id = idempotencyKeyOf(delivery.headers['idempotency-key']);
  const message = publishedMessage(delivery, correlationKey, id, targets);
  return {
    ...message,
    queueKey: queueKeyOf(delivery.tenant, '', exactName, message.correlationKeys),
    dedupKey: id === null ? null : sha256(JSON.stringify([exactName, correlationKey, id])).toString('hex'),
  };
}
