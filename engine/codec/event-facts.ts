/** In the original package format, `event` describes every message, and not only a CloudEvent. */
import { sha256 } from '../../base/sha256.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { headerKeyOf } from './dedup.ts';

/** A message without a key is named by the hash of its body, but equal bodies do not count as duplicates. */
export function withEventFacts(
  channel: ChannelDefinition,
  { contentType, body }: InboundDelivery,
  message: InboundMessage,
): InboundMessage {
  if (channel.addsEventFacts !== true) return message;
  const key =
    headerKeyOf(channel, message.headers) ?? message.event['id'] ?? sha256(body).toString('hex', 0, 16);
  const event = {
    channel: channel.name,
    contentType: contentType ?? '',
    dedupKey: key,
    idempotencyKey: key,
    ...message.event,
  };
  return { ...message, event };
}
