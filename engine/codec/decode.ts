/** Decodes an inbound delivery into a message, with its payload, CloudEvent attributes, message type and headers. */
import { QUERY_HEADER } from '../../base/http/channel-query.ts';
import type { Context, Value } from '../../definitions/data/values/value.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { attributesOf, STRUCTURED_TYPE, structuredEvent } from './cloud-events.ts';
import { decodeBody, mediaType, type DecodedChannel } from './codec.ts';
import { decodeByXsd, formatIn, valueByXsd } from './folder-codec.ts';
import { MARKS_HEADER } from './sender-marks.ts';

/** Marks a buffered message whose sender wants no reply. */
export const UNAWAITED_HEADER = 'sutra-park-unawaited';

/** Says what a consumer knows about a message that has no key from its sender (`intake/queued/repeated-arrivals.ts`). */
export const ARRIVAL_HEADER = 'sutra-park-arrival';

/** A process never sees these headers, regardless of their sender. */
const reservedHeaders: ReadonlySet<string> = new Set([
  'sutra-park-deployment',
  'sutra-park-instance',
  'sutra-park-checked',
  'sutra-park-name',
  UNAWAITED_HEADER,
  ARRIVAL_HEADER,
  MARKS_HEADER,
  QUERY_HEADER,
]);

/** @throws EngineError SUTRA.CODEC.* */
export function decodeMessage(channel: DecodedChannel, delivery: InboundDelivery): InboundMessage {
  const message = decodeContent(channel, delivery);
  if (channel.query === undefined) return message;
  return { ...message, event: { ...message.event, ...queryAttribute(channel, delivery) } };
}

/** Returns `query` for a message's `event`, if the channel has that key. A parameter that the request lacked is null. */
export function queryAttribute({ query }: DecodedChannel, { headers }: InboundDelivery): Context {
  if (query === undefined) return {};
  const sent = new URLSearchParams(headers[QUERY_HEADER]);
  return { query: Object.fromEntries(query.map((name) => [name, sent.get(name)])) };
}

function decodeContent(channel: DecodedChannel, delivery: InboundDelivery): InboundMessage {
  const headers = cleanHeaders(delivery.headers);
  const named = headers['message-type'];
  const { eventMode } = channel;
  const mayBeStructured = eventMode !== 'none' && eventMode !== 'binary';
  if (
    eventMode === 'structured' ||
    (mayBeStructured && mediaType(delivery.contentType) === STRUCTURED_TYPE)
  ) {
    const xsd = channel.folder?.xsd ?? null;
    const { event, payload } = structuredEvent(
      xsd === null ? channel : { ...channel, codec: 'text' },
      delivery,
      named,
    );
    if (xsd !== null) return { headers, event, ...valueByXsd(channel, xsd, payload) };
    return { payload, headers, event, messageType: named ?? text(event['type']) };
  }
  const event = attributesOf(channel, delivery);
  const messageType = named ?? text(event['type']);
  const { contentType, body } = delivery;
  if (channel.folder !== undefined) {
    const [{ xsd }, codec] = [channel.folder, formatIn(channel, channel.folder, contentType)];
    if (xsd !== null) return { headers, event, ...decodeByXsd(channel, xsd, codec, contentType, body) };
    return {
      payload: decodeBody({ ...channel, codec }, contentType, body, messageType),
      headers,
      event,
      messageType,
    };
  }
  return {
    payload: decodeBody(channel, contentType, body, messageType),
    headers,
    event,
    messageType,
  };
}

export function cleanHeaders(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const kept: Record<string, string> = {};
  for (const name of Object.keys(headers)) {
    if (!reservedHeaders.has(name)) kept[name] = headers[name] ?? '';
  }
  return kept;
}

function text(value: Value | undefined): string | null {
  return typeof value === 'string' ? value : null;
}
