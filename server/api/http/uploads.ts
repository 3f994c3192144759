/**
 * Counts the bytes of the request bodies that are arriving under a header `Sutra-Upload`. A sender cannot see whether bytes that
 * it has left to a buffer still move, so it asks by a second request. The id is random, so nobody else can ask.
 */
import type { IncomingMessage } from 'node:http';

const uploads = new Map<string, () => number>();

/** Returns the function that ends the count. */
export function countUpload({ headers }: IncomingMessage, receivedBytes: () => number): () => void {
  const id = headers['sutra-upload'];
  if (typeof id !== 'string' || uploads.has(id)) return () => {};
  uploads.set(id, receivedBytes);
  return () => uploads.delete(id);
}

/** Returns null unless this process is receiving that body. */
export function uploadedBytes(id: string): number | null {
  return uploads.get(id)?.() ?? null;
}
