/** Converts between the engine's messages and those of a broker, by the same rules for every broker. */
import { unescape } from 'node:querystring';
import type { BrokerAddress } from '../../base/broker-address.ts';
import { sha256 } from '../../base/sha256.ts';
import { deliveryMark, fileMark } from '../../engine/intake/queued/repeated-arrivals.ts';
import type { InboundDelivery } from '../../engine/ports/transport.ts';
import { eventHeadersOf, isUntypedEvent, STRUCTURED_TYPE } from '../http/cloud-events.ts';
import { inboundHeaders } from '../http/headers.ts';
import { UnsendableError, type IncomingMessage, type OutgoingMessage } from './adapter.ts';

/** Both a dedup key and a short string of AMQP are limited to this length. */
const MAX_SHORT = 255;
/** The limit is half of the header size that amqplib can encode. */
export const MAX_HEADER_BYTES = 32_768;
const HEADER_NAME = /^[!#$%&'*+\-.^_`|~0-9a-z]{1,255}$/i;
/** NATS cannot carry line breaks, and an MQTT broker disconnects a client that sends any of these. */
const UNSENDABLE = /[\p{Cc}\p{Surrogate}\p{Noncharacter_Code_Point}]/u;
/** A process may not set these headers, because they are commands to a broker or the channel sets them itself. */
const RESERVED = /^(?:nats-.*|cc|bcc|content-type|idempotency-key)$/;

export function contentOf(
  message: IncomingMessage,
  transport: string,
  { events }: Pick<BrokerAddress, 'events'>,
): Pick<InboundDelivery, 'headers' | 'contentType' | 'body'> {
  const all = Object.fromEntries(
    message.headers.flatMap(([name, value]) =>
      value === undefined ? [] : [[storableHeader(name).toLowerCase(), storableHeader(value)] as const],
    ),
  );
  if (events !== 'none') Object.assign(all, eventHeadersOf(transport, all));
  const dataType = events === 'none' ? undefined : all['ce-datacontenttype'];
  let contentType =
    storableHeader(message.contentType ?? '') ||
    all['content-type'] ||
    (dataType && storableHeader(unescape(dataType))) ||
    null;
  if (
    contentType === null &&
    events === undefined &&
    !('ce-id' in all) &&
    isUntypedEvent(transport, message.body)
  )
    contentType = STRUCTURED_TYPE;
  // A CloudEvent has an id of its own, which also holds when it is published twice.
  const isEvent =
    events === 'structured' ||
    (events !== 'none' && (Boolean(all['ce-id']) || /^application\/cloudevents\+/i.test(contentType ?? '')));
  const mark = markOf(message, all['idempotency-key']);
  const id =
    all['idempotency-key'] || storableHeader(message.id ?? '') || (isEvent ? '' : (message.storedId ?? ''));
  if (id.trim() === '') delete all['idempotency-key'];
  else all['idempotency-key'] = id.length > MAX_SHORT ? `sha256:${sha256(id).toString('hex')}` : id;
  return { headers: { ...inboundHeaders(all, null), ...mark }, contentType, body: message.body };
}

/** Returns the headers by which the engine judges the repeat of a message that has no key from its sender. */
function markOf({ id, claim, isRedelivered }: IncomingMessage, keyHeader = ''): InboundDelivery['headers'] {
  if (keyHeader.trim() !== '') return {};
  if (claim !== undefined) return fileMark(claim.id);
  const hasId = keyHeader === '' && id !== undefined && id.trim() !== '';
  return hasId || isRedelivered === undefined ? {} : deliveryMark(isRedelivered);
}

/** A header may have any type and any bytes, but PostgreSQL must be able to store it, at least as a dead letter. */
function storableHeader(value: unknown): string {
  const text = typeof value === 'string' || Buffer.isBuffer(value) ? value.toString() : JSON.stringify(value);
  return text.toWellFormed().replaceAll('\u0000', '\uFFFD');
}

/** @throws UnsendableError naming the header that a broker cannot carry. */
export function outgoing(
  id: string,
  { contentType, body }: { readonly contentType: string; readonly body: Uint8Array },
  given: Readonly<Record<string, string>>,
): OutgoingMessage {
  const entries = Object.entries(given)
    // AMQP's header names are case-sensitive, and its CloudEvents prefix has a capital letter.
    .map(([name, value]) => [name.toLowerCase().replace(/^cloudevents_/, 'cloudEvents_'), value] as const)
    .filter(([name]) => !RESERVED.test(name));
  let size = 0;
  for (const [name, value] of [...entries, ['content-type', contentType] as const]) {
    const bytes = Buffer.byteLength(value);
    if (!HEADER_NAME.test(name))
      throw new UnsendableError(`${JSON.stringify(name.slice(0, 60))} is not a header name`);
    if (UNSENDABLE.test(value))
      throw new UnsendableError(`header ${name} has a character that a broker cannot carry`);
    if (bytes > MAX_SHORT && /^(?:content-type|correlation-id|reply-to)$/.test(name))
      throw new UnsendableError(`header ${name} is longer than ${MAX_SHORT} bytes`);
    // Each header also takes a few bytes for its lengths.
    size += name.length + bytes + 6;
  }
  if (size > MAX_HEADER_BYTES)
    throw new UnsendableError(`the headers have ${size} bytes; the limit is ${MAX_HEADER_BYTES}`);
  const headers = { ...Object.fromEntries(entries), 'idempotency-key': id };
  return { id, contentType, headers, body: Buffer.from(body.buffer, body.byteOffset, body.byteLength) };
}
