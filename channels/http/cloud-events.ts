/**
 * Sends a delivery as a CloudEvent. Its `ce-*` headers have the attributes as plain text, and its key is the event's id.
 * Source: CloudEvents 1.0, HTTP protocol binding §3.1 and §3.2, and JSON event format §3.1.
 */
import { isUtf8 } from 'node:buffer';
import { charsetOf } from '../../base/http/charset.ts';
import type { Delivery } from '../../engine/ports/transport.ts';

export function asCloudEvent(delivery: Delivery, mode: 'binary' | 'structured'): Delivery {
  const all = Object.entries({
    'ce-id': delivery.idempotencyKey,
    ...delivery.headers,
    'ce-specversion': '1.0',
  });
  const attributes = all.filter(([name]) => name.startsWith('ce-'));
  const headers = Object.fromEntries(all.filter(([name]) => !name.startsWith('ce-')));
  if (mode === 'binary') {
    for (const [name, value] of attributes)
      headers[name] = value.replaceAll(/[^!#$&-~]/gu, (each) => encodeURIComponent(each));
    return { ...delivery, headers };
  }
  const event = Object.fromEntries(attributes.map(([name, value]) => [name.slice(3), value]));
  const envelope = JSON.stringify({ ...event, datacontenttype: delivery.contentType });
  const body = Buffer.from(`${envelope.slice(0, -1)}${dataMember(delivery)}}`);
  return { ...delivery, headers, contentType: 'application/cloudevents+json; charset=utf-8', body };
}

/** JSON goes in as its text, so that every number keeps its digits. */
function dataMember({ contentType, body }: Delivery): string {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (bytes.length === 0) return '';
  const isText = isUtf8(bytes) && charsetOf(contentType) === null;
  if (isText && /^(?:application\/|[^;]*\+)json\s*(?:;|$)/i.test(contentType))
    return `,"data":${bytes.toString()}`;
  if (isText && /^text\/|[/+]xml\b/i.test(contentType)) return `,"data":${JSON.stringify(bytes.toString())}`;
  return `,"data_base64":"${bytes.toString('base64')}"`;
}
