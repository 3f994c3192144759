/**
 * Reads CloudEvents, so that an event is the same in both modes.
 * Source: CloudEvents 1.0, HTTP protocol binding §3.1 (binary) and §3.2 (structured), and JSON event format §3.1.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { attributeProblem, REQUIRED_ATTRIBUTES } from '../../definitions/data/formats/event-attributes.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { codecFor, decodeBody, type DecodedChannel } from './codec.ts';

export const STRUCTURED_TYPE = 'application/cloudevents+json';

/** Returns the attributes of a binary-mode event, or an empty context for any other message. @throws EngineError */
function binaryAttributes({ headers, contentType }: InboundDelivery): Context {
  const event: Record<string, Value> = {};
  for (const name of Object.keys(headers)) {
    if (name.startsWith('ce-')) event[name.slice(3)] = headerText(name, headers[name] ?? '');
  }
  if (contentType !== null && 'specversion' in event) event['datacontenttype'] ??= contentType;
  return event;
}

/** Returns the event attributes of a message that is no structured event, as `cloudevents-mode` says. @throws EngineError */
export function attributesOf(channel: DecodedChannel, delivery: InboundDelivery): Context {
  const { name, eventMode } = channel;
  if (eventMode === 'none') return {};
  const event = binaryAttributes(delivery);
  if (eventMode === 'binary') requireAttributes(name, event);
  if ('specversion' in event) {
    // Many senders do not encode their headers. A source with percent escapes is then valid only as it was written.
    const source = delivery.headers['ce-source'] ?? null;
    checkAttributes(name, attributeProblem('source', source) === null ? { ...event, source } : event);
  }
  if (eventMode !== 'wrap' || 'specversion' in event) return event;
  const { tenant, module, headers, contentType } = delivery;
  return {
    specversion: '1.0',
    id: headers['idempotency-key'] ?? newId(),
    source: `/${tenant}/${module}/${encodeURIComponent(name)}`,
    type: headers['message-type'] ?? name,
    ...(contentType !== null && { datacontenttype: contentType }),
    ...event,
  };
}

function requireAttributes(channel: string, event: Context): void {
  const missing = REQUIRED_ATTRIBUTES.find((name) => typeof event[name] !== 'string' || event[name] === '');
  if (missing !== undefined)
    throw invalid(
      `Channel ${channel} takes only CloudEvents in the mode of its cloudevents-mode, and the attribute ${missing} is missing.`,
    );
}

/** Optional attributes other than `time` pass as they are, because well-known senders take liberties with them. */
function checkAttributes(channel: string, event: Context): void {
  const hasTime = (event['time'] ?? null) !== null;
  for (const name of hasTime ? [...REQUIRED_ATTRIBUTES, 'time'] : REQUIRED_ATTRIBUTES) {
    const problem = attributeProblem(name, event[name]);
    if (problem !== null) throw invalid(`The CloudEvent on channel ${channel} is invalid: ${problem}.`);
  }
}

/** A `%` that begins no escape stays, because senders that do not encode are common. */
function headerText(name: string, written: string): string {
  const text = /^".*"$/s.test(written) ? written.slice(1, -1).replaceAll(/\\(.)/gs, '$1') : written;
  try {
    const decoded = text.replaceAll(/(?:%[0-9A-Fa-f]{2})+/g, (escapes) => decodeURIComponent(escapes));
    if (!decoded.includes('\u0000')) return decoded;
  } catch {
    // An invalid escape is refused below.
  }
  throw invalid(`The header ${name} has percent escapes that are not UTF-8 text.`);
}

/** @param messageType the type that the message's header names, if any @throws EngineError SUTRA.CODEC.* */
export function structuredEvent(
  channel: DecodedChannel,
  { contentType, body }: InboundDelivery,
  messageType: string | undefined,
): { readonly event: Context; readonly payload: Value } {
  const envelope = decodeBody({ name: channel.name, codec: 'json', schemaName: null }, contentType, body);
  const type = isContext(envelope) ? ownProperty(envelope, 'type') : null;
  if (!isContext(envelope) || typeof type !== 'string')
    throw invalid(
      `The body on channel ${channel.name} is no CloudEvent: it must be a JSON object with id, source, specversion and type.`,
    );
  const { data = null, data_base64: base64 = null, ...event } = envelope;
  if (channel.eventMode === 'structured') requireAttributes(channel.name, event);
  checkAttributes(channel.name, event);
  if (data !== null && base64 !== null)
    throw invalid(`The CloudEvent on channel ${channel.name} has both data and data_base64.`);
  const dataType = typeof event['datacontenttype'] === 'string' ? event['datacontenttype'] : null;
  const decode = (bytes: Uint8Array, declared: string | null): Value =>
    decodeBody(channel, declared, bytes, messageType ?? type);
  const codec = codecFor(channel, dataType);
  if (data !== null || base64 === null) {
    // CSV, XML and forms arrive here as a decoded JSON string, so a byte order mark overrides any charset that they declare.
    const isText = typeof data === 'string' && (codec === 'csv' || codec === 'xml' || codec === 'form');
    return { event, payload: isText ? decode(Buffer.from(`\ufeff${data}`), dataType) : data };
  }
  if (typeof base64 !== 'string' || !/^[A-Za-z0-9+/]*={0,2}$/.test(base64) || base64.length % 4 === 1)
    throw invalid(`data_base64 of the CloudEvent on channel ${channel.name} is not base64.`);
  // Bytes of an unknown type stay base64.
  const isKnown = codec !== null && (dataType ?? channel.codec ?? channel.schemaName) !== null;
  return { event, payload: isKnown ? decode(Buffer.from(base64, 'base64'), dataType) : base64 };
}

function invalid(message: string): EngineError {
  return new EngineError('SUTRA.CODEC.PAYLOAD_INVALID', message);
}
