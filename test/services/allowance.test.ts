import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { afterClaim, allowanceOf } from '../../channels/pull/services/allowance.ts';
import { NO_POLICY } from '../../definitions/model/service-policy.ts';

const idle = {
  isPaused: false,
  taskIds: [],
  firstExpiryMs: null,
  starts: [],
  openUntilMs: null,
  probeId: null,
};

test('W1: no minute has more hand-outs than the rate, and the gate opens when it says, at most a second late', () => {
  const step = fc.record({
    // A transaction may have begun before the one that had the row before it.
    passMs: fc.oneof(fc.integer({ min: -50, max: 1_500 }), fc.integer({ min: 0, max: 61_000 })),
    wanted: fc.integer({ min: 1, max: 9 }),
  });
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 20 }),
      fc.array(step, { maxLength: 200, size: 'max' }),
      (perMinute, steps) => {
        let state = { ...idle, nowMs: 1e12, policy: { ...NO_POLICY, perMinute } };
        const times = [];
        const since = (atMs) => times.filter((time) => time > atMs).length;
        for (const { passMs, wanted } of steps) {
          state = { ...state, nowMs: state.nowMs + passMs };
          const { count, opensAtMs } = allowanceOf(state);
          assert.ok(count >= perMinute - since(state.nowMs - 61_000));
          if (count === 0) {
            assert.equal(allowanceOf({ ...state, nowMs: opensAtMs - 1 }).count, 0);
            assert.ok(allowanceOf({ ...state, nowMs: opensAtMs }).count > 0);
          }
          const tasks = Array.from({ length: Math.min(count, wanted) }, () => ({ id: 't', lockMs: 1 }));
          times.push(...tasks.map(() => state.nowMs));
          state = afterClaim(state, tasks);
          assert.ok(state.starts.length <= 72);
        }
        for (const end of times) assert.ok(since(end - 60_000) - since(end) <= perMinute);
      },
    ),
  );
});
