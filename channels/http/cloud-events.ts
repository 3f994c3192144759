/**
 * Maps CloudEvents to each transport's headers. Inside the engine, attributes are `ce-*` headers: plain text in a delivery, and
 * encoded as in HTTP in an inbound message. Source: the protocol bindings of CloudEvents 1.0, and its JSON event format §3.1.
 */
import { isUtf8 } from 'node:buffer';
import { TYPED_ATTRIBUTES_HEADER } from '../../base/broker-address.ts';
import { charsetOf } from '../../base/http/charset.ts';
import type { Delivery } from '../../engine/ports/transport.ts';

interface Binding {
  /** The header of an attribute may have any of these prefixes, and the engine writes the first. */
  readonly prefixes: readonly [string, ...string[]];
  readonly isPercentEncoded: boolean;
  /** `datacontenttype` is a header like the other attributes. */
  readonly hasTypeAttribute?: true;
  /** The HTTP binding's headers are sent too. A consumer that deduplicates by `ce-id` would not notice if they were missing. */
  readonly hasHttpHeadersToo?: true;
  /** Older versions of the protocol have no headers, so a structured event may have no content type. */
  readonly mayBeUntyped?: true;
}

const HTTP: Binding = { prefixes: ['ce-'], isPercentEncoded: true };

/** A transport that is not listed here follows the binding of HTTP. */
const BINDINGS: Readonly<Record<string, Binding>> = {
  rabbitmq: { prefixes: ['cloudEvents_', 'cloudEvents:'], isPercentEncoded: false, hasHttpHeadersToo: true },
  nats: { ...HTTP, hasTypeAttribute: true, mayBeUntyped: true },
  mqtt: { prefixes: [''], isPercentEncoded: false, mayBeUntyped: true },
  kafka: { prefixes: ['ce_'], isPercentEncoded: false },
};

export const STRUCTURED_TYPE = 'application/cloudevents+json; charset=utf-8';
const REQUIRED = ['specversion', 'id', 'source', 'type'];

/** The delivery's key is the event's id. */
export function asCloudEvent(
  delivery: Delivery,
  mode: 'binary' | 'structured',
  transport = 'http',
): Delivery {
  const { [TYPED_ATTRIBUTES_HEADER]: typed, ...given } = delivery.headers;
  const all = Object.entries({
    'ce-id': delivery.idempotencyKey,
    ...given,
    'ce-specversion': '1.0',
  });
  const attributes = all.flatMap(([name, value]) =>
    name.startsWith('ce-') ? [[name.slice(3), value] as const] : [],
  );
  const headers = Object.fromEntries(all.filter(([name]) => !name.startsWith('ce-')));
  if (mode === 'binary') {
    const own = BINDINGS[transport] ?? HTTP;
    if (own.hasTypeAttribute) attributes.push(['datacontenttype', delivery.contentType]);
    for (const { prefixes, isPercentEncoded } of own.hasHttpHeadersToo ? [HTTP, own] : [own])
      for (const [name, value] of attributes)
        headers[prefixes[0] + name] = isPercentEncoded ? percentEncoded(value) : value;
    return { ...delivery, headers };
  }
  const typedNames = typed?.split(',') ?? [];
  const members = attributes.map(([name, text]): [string, unknown] => [
    name,
    typedNames.includes(name) ? JSON.parse(text) : text,
  ]);
  const envelope = JSON.stringify({
    ...Object.fromEntries(members),
    datacontenttype: delivery.contentType,
  });
  const body = Buffer.from(`${envelope.slice(0, -1)}${dataMember(delivery)}}`);
  return { ...delivery, headers, contentType: STRUCTURED_TYPE, body };
}

function percentEncoded(value: string): string {
  return value.toWellFormed().replaceAll(/[^!#$&-~]/gu, (each) => encodeURIComponent(each));
}

/** A JSON body is embedded without parsing, so that every number keeps its digits. */
function dataMember({ contentType, body }: Delivery): string {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (bytes.length === 0) return '';
  const isText = isUtf8(bytes) && charsetOf(contentType) === null;
  if (isText && /^(?:application\/|[^;]*\+)json\s*(?:;|$)/i.test(contentType))
    return `,"data":${bytes.toString()}`;
  if (isText && /^text\/|[/+]xml\b/i.test(contentType)) return `,"data":${JSON.stringify(bytes.toString())}`;
  return `,"data_base64":"${bytes.toString('base64')}"`;
}

/** Converts a binary event's headers to `ce-*` headers. The result is empty for other messages. @param headers in lower case */
export function eventHeadersOf(
  transport: string,
  headers: Readonly<Record<string, string>>,
): Record<string, string> {
  const { prefixes, isPercentEncoded } = BINDINGS[transport] ?? HTTP;
  const isUsed = (prefix: string): boolean =>
    // Without a prefix, `id` and `type` could be anybody's headers.
    (prefix === '' ? REQUIRED : ['specversion']).every((name) => prefix.toLowerCase() + name in headers);
  const prefix = isPercentEncoded ? undefined : prefixes.find(isUsed)?.toLowerCase();
  if (prefix === undefined) return {};
  const found: Record<string, string> = {};
  for (const [header, value] of Object.entries(headers)) {
    const name = header.slice(prefix.length);
    // The MQTT adapter adds the header `topic`.
    if (header.startsWith(prefix) && /^[a-z0-9]+$/.test(name) && header !== 'topic')
      found[`ce-${name}`] = percentEncoded(value);
  }
  return found;
}

/** Returns whether a body without a content type is a structured event. */
export function isUntypedEvent(transport: string, body: Uint8Array): boolean {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (BINDINGS[transport]?.mayBeUntyped !== true || !bytes.includes('"specversion"')) return false;
  try {
    const event = JSON.parse(bytes.toString()) as Readonly<Record<string, unknown>>;
    return REQUIRED.every((name) => typeof event[name] === 'string');
  } catch {
    return false;
  }
}
