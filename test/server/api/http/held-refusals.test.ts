import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FREE_REFUSALS, HeldRefusals } from '../../../../server/api/http/held-refusals.ts';

/** With its free refusals used up, on a clock of the test's. */
function flooded(test, options = {}) {
  test.mock.timers.enable({ apis: ['setTimeout'] });
  const state = { nowMs: 0, busyShare: 1, maxWaitMs: 2_000, released: [] };
  const refusals = new HeldRefusals({
    ...{ nowMs: () => state.nowMs, busyShare: () => state.busyShare, maxWaitMs: () => state.maxWaitMs },
    ...{ maxBytes: Infinity, ...options },
  });
  for (let count = 0; count < FREE_REFUSALS; count += 1) assert.equal(refusals.hold(0), null);
  return Object.assign(state, {
    refusals,
    refuse(count) {
      for (let n = 0; n < count; n += 1) void refusals.hold(0).then(() => state.released.push(n));
    },
    async pass(ms) {
      for (let left = ms; left > 0; left -= 20) {
        state.nowMs += 20;
        test.mock.timers.tick(20);
      }
      await Promise.resolve();
    },
  });
}

describe('refusals of a busy engine', () => {
  it('leave at a fixed rate, the oldest first, and all within eight seconds', async (test) => {
    const flood = flooded(test);
    flood.maxWaitMs = 60_000;
    flood.refuse(5_000);
    await flood.pass(1_000);
    assert.deepEqual(flood.released, [...Array(FREE_REFUSALS).keys()]);
    await flood.pass(6_980);
    assert.ok(flood.refusals.count > 3_000);
    await flood.pass(20);
    assert.deepEqual([flood.released.length, flood.refusals.count], [5_000, 0]);
    await flood.pass(20);
    assert.equal(flood.refusals.hold(0), null);
  });

  it('wait for at most four times max-wait, as it is at the time', async (test) => {
    const flood = flooded(test);
    flood.refuse(1_000);
    await flood.pass(400);
    flood.maxWaitMs = 105;
    await flood.pass(20);
    assert.equal(flood.refusals.count, 0);
  });

  it('leave quickly once the thread has time', async (test) => {
    const flood = flooded(test);
    flood.refuse(1_000);
    flood.busyShare = 0.2;
    await flood.pass(100);
    assert.equal(flood.refusals.count, 0);
  });

  it('are not held beyond their memory, where a body of unknown length counts as large', async (test) => {
    const flood = flooded(test, { maxBytes: 300_000 });
    const isHeld = (bytes) => flood.refusals.hold(bytes) !== null;
    assert.deepEqual([10_000_000, NaN, 100_000, 300].map(isHeld), [true, true, false, true]);
    await flood.pass(20);
    // Those three have left, and one more may be answered at once.
    assert.deepEqual([0, NaN, NaN].map(isHeld), [false, true, true]);
  });
});
