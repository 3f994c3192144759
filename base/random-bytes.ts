/** Supplies secure random bytes from a pool, because a call to the generator costs more than the bytes that it returns. */
import { randomFillSync } from 'node:crypto';

const pool = Buffer.alloc(4_096);
let used = pool.length;

/** Returns at most 4,096 bytes that no other caller gets. Use them before the next call, which may overwrite them. */
export function drawRandom(count: number): Buffer {
  if (used + count > pool.length) {
    randomFillSync(pool);
    used = 0;
  }
  used += count;
  return pool.subarray(used - count, used);
}
