/** From a delivery as it came in to a decoded message: payload, CloudEvent attributes, message type and headers. */
import type { Value } from '../../definitions/values/value.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { attributesOf, STRUCTURED_TYPE, structuredEvent } from './cloud-events.ts';
import { decodeBody, mediaType, type DecodedChannel } from './codec.ts';

/** Never given to a process, whoever sends them. */
const reservedHeaders: ReadonlySet<string> = new Set([
  'sutra-park-deployment',
  'sutra-park-instance',
  'sutra-park-checked',
]);

/** @throws EngineError SUTRA.CODEC.* */
export function decodeMessage(channel: DecodedChannel, delivery: InboundDelivery): InboundMessage {
  const headers = cleanHeaders(delivery.headers);
  const named = headers['message-type'];
  const { eventMode } = channel;
  const mayBeStructured = eventMode !== 'none' && eventMode !== 'binary';
  if (
    eventMode === 'structured' ||
    (mayBeStructured && mediaType(delivery.contentType) === STRUCTURED_TYPE)
  ) {
    const { event, payload } = structuredEvent(channel, delivery, named);
    return { payload, headers, event, messageType: named ?? text(event['type']) };
  }
  const event = attributesOf(channel, delivery);
  const messageType = named ?? text(event['type']);
  return {
    payload: decodeBody(channel, delivery.contentType, delivery.body, messageType),
    headers,
    event,
    messageType,
  };
}

function cleanHeaders(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const kept: Record<string, string> = {};
  for (const name of Object.keys(headers)) {
    if (!reservedHeaders.has(name)) kept[name] = headers[name] ?? '';
  }
  return kept;
}

function text(value: Value | undefined): string | null {
  return typeof value === 'string' ? value : null;
}
