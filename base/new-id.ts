/**
 * Generates the ids of rows. They are UUIDs of version 7, so that new rows go to the end of an index (RFC 9562 §5.7). Within a
 * process the ids always rise, even in one millisecond or when the clock goes back.
 */
import { v7 } from 'uuid';
import { databaseNowMs } from './database-time.ts';
import { drawRandom } from './random-bytes.ts';

const RANDOM_BYTES = 16;
let lastMs = -Infinity;
/** A 32-bit counter within the millisecond. It starts at a random value below 2^31, which leaves room to count up. */
let sequence = 0;

export function newId(): string {
  const random = drawRandom(RANDOM_BYTES);
  const nowMs = databaseNowMs();
  if (nowMs > lastMs) {
    lastMs = nowMs;
    sequence = random.readUInt32BE(0) >>> 1;
  } else {
    sequence += 1;
  }
  return v7({ random, msecs: lastMs, seq: sequence });
}

/** Returns the time at which `newId` made the id, in milliseconds. */
export function timeOfId(id: string): number {
  return Number.parseInt(id.slice(0, 8) + id.slice(9, 13), 16);
}

/** Accepts every UUID version, in upper or lower case. */
export function isUuid(text: string): boolean {
  return /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i.test(text);
}
