import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { NO_POLICY } from '../../../definitions/model/service-policy.ts';
import { afterClaim, allowanceOf } from '../../../engine/gates/allowance.ts';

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

test('W3: no second has more hand-outs than the rate, and a claim at each opening gets nearly all of them', () => {
  const lateness = fc.array(fc.oneof(fc.integer({ min: 0, max: 20 }), fc.integer({ min: 0, max: 1_500 })), {
    minLength: 40,
    maxLength: 80,
  });
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 300 }), lateness, fc.boolean(), (perSecond, delays, isPrompt) => {
      let state = { ...idle, nextStartMs: null, nowMs: 1e6, policy: { ...NO_POLICY, perSecond } };
      const times = [];
      for (const delayMs of delays) {
        const { count } = allowanceOf(state);
        assert.ok(count > 0);
        times.push(...Array(count).fill(state.nowMs));
        state = afterClaim(state, Array(count).fill({ id: 'a', lockMs: 1 }));
        state.nowMs =
          Math.ceil(allowanceOf(state).opensAtMs ?? state.nowMs) + (isPrompt ? delayMs % 20 : delayMs);
      }
      assert.ok(times.slice(perSecond).every((atMs, index) => atMs - times[index] > 1_000));
      if (isPrompt) assert.ok(times.at(-1) - times[0] <= (times.length * 1_050) / perSecond);
    }),
  );
});
