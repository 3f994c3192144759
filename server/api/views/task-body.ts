/** A task's body inside a JSON answer. The stored bytes are copied, which keeps numbers exact and saves writing them again. */
import { isUtf8 } from 'node:buffer';
import { bodyFormOf } from '../http/media-type.ts';

/** A JSON value or a string, as JSON in UTF-8. Null: the body is of another type, or does not match its type. */
export function bodyJson({
  contentType,
  body,
}: {
  readonly contentType: string;
  readonly body: Uint8Array;
}): Buffer | null {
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
