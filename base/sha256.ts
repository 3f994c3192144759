import { hash } from 'node:crypto';

/** A string is hashed as UTF-8. The digest is fetched as a string, because the runtime's own buffer costs more than the hash. */
export function sha256(data: string | Uint8Array): Buffer {
  return Buffer.from(hash('sha256', data, 'binary'), 'binary');
}
