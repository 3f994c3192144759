/**
 * Ids of rows: UUIDs of version 7, so that what is made later is stored behind what was made before (RFC 9562 §5.7).
 *
 * I1 Within a process they rise, also within a millisecond and when the clock goes back.
 */
import { v7 } from 'uuid';
import { drawRandom } from './random-bytes.ts';

const RANDOM_BYTES = 16;
let lastMs = -Infinity;
/** 32 bits, of which the first is free for what follows within the millisecond. */
let sequence = 0;

export function newId(): string {
  const random = drawRandom(RANDOM_BYTES);
  const nowMs = Date.now();
  if (nowMs > lastMs) {
    lastMs = nowMs;
    sequence = random.readUInt32BE(0) >>> 1;
  } else {
    sequence += 1;
  }
  return v7({ random, msecs: lastMs, seq: sequence });
}

/** Accepts every UUID version, in upper or lower case. */
export function isUuid(text: string): boolean {
  return /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i.test(text);
}
