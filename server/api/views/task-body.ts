/** A task's body inside a JSON answer. The stored bytes are copied, which keeps numbers exact and saves writing them again. */
import { isUtf8 } from 'node:buffer';
import type { SentContent } from '../../../engine/ports/transport.ts';
import { wholeBody } from '../../../engine/store/tasks/bodies.ts';
import { bodyFormOf } from '../http/media-type.ts';

/** Returns a JSON or text body as JSON in UTF-8. Returns null if the body has another type, or does not match its type. */
export function bodyJson({
  contentType,
  body: given,
  bodyValues,
}: Omit<SentContent, 'headers'>): Buffer | null {
  const body = wholeBody(given);
  // A body with large values was written by the engine, so it needs no check.
  if (bodyValues !== undefined) return Buffer.from(body.buffer, body.byteOffset, body.length);
  const form = bodyFormOf(contentType);
  if ((form !== 'json' && form !== 'text') || !isUtf8(body)) return null;
  const bytes = Buffer.isBuffer(body) ? body : Buffer.from(body);
  if (form === 'text') return Buffer.from(JSON.stringify(bytes.toString()));
  try {
    JSON.parse(bytes.toString());
    return bytes;
  } catch {
    return null;
  }
}
