import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import {
  ALIGNMENT_MS,
  MIN_ALIGNED_FETCHES,
  LONG_WAIT_MS,
  waitLengthMs,
} from '../../../channels/pull/dispatch/wait-length.ts';

const instant = fc.double({ min: 0, max: 1e10, noNaN: true });
const longWait = fc.integer({ min: LONG_WAIT_MS, max: 86_400_000 });

test('W1: in a crowd a long wait ends on the last beat before its time', () => {
  fc.assert(
    fc.property(longWait, instant, (askedMs, nowMs) => {
      const waitMs = waitLengthMs(askedMs, MIN_ALIGNED_FETCHES, nowMs);
      assert.ok(waitMs <= askedMs && waitMs > askedMs - ALIGNMENT_MS);
      assert.ok((Math.floor(nowMs) + waitMs + 1) % ALIGNMENT_MS <= 1);
    }),
  );
});

test('W2: a short wait, and one among few, is as long as was asked', () => {
  fc.assert(
    fc.property(longWait, fc.nat(LONG_WAIT_MS - 1), instant, (longMs, shortMs, nowMs) => {
      assert.equal(waitLengthMs(longMs, MIN_ALIGNED_FETCHES - 1, nowMs), longMs);
      assert.equal(waitLengthMs(shortMs, MIN_ALIGNED_FETCHES, nowMs), shortMs);
    }),
  );
});
