import { hash } from 'node:crypto';

/** SHA-256, of a text in UTF-8. By way of a string: a buffer that the runtime makes for it costs more than the hash. */
export function sha256(data: string | Uint8Array): Buffer {
  return Buffer.from(hash('sha256', data, 'binary'), 'binary');
}
