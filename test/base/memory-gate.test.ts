import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { MemoryGate } from '../../base/memory-gate.ts';

/** Returns the shares that are inside, by their size. */
function entering(gate: MemoryGate, ...sizes: number[]) {
  const inside = new Map<number, () => void>();
  for (const bytes of sizes) void gate.enter(bytes).then((leave) => inside.set(bytes, leave));
  return inside;
}

test('G1: a share passes a larger one that waits, and one over the capacity enters alone', async () => {
  const gate = new MemoryGate(10);
  const inside = entering(gate, 4, 6, 50, 1);
  const leave = async (bytes) => {
    inside.get(bytes)?.();
    await setImmediate();
    return [...inside.keys()];
  };
  assert.deepEqual([await leave(0), gate.waitingBytes], [[4, 6], 51]);
  assert.deepEqual(await leave(4), [4, 6, 1]);
  await leave(6);
  assert.deepEqual(await leave(6), [4, 6, 1], 'a share is given back once');
  assert.deepEqual(await leave(1), [4, 6, 1, 50]);
});

for (const capacity of [0, 1_000])
  test(`G1: an endless run of small shares does not starve a large one, at a capacity of ${capacity}`, async () => {
    const gate = new MemoryGate(capacity);
    let [passedCount, isLargeInside] = [0, false];
    const keepEntering = async () => {
      for (; !isLargeInside && passedCount < 10_000; passedCount += 1) {
        const leave = await gate.enter(10);
        await setImmediate();
        leave();
      }
    };
    const senders = Array.from({ length: 8 }, keepEntering);
    (await gate.enter(2_000).finally(() => (isLargeInside = true)))();
    assert.ok(passedCount > 150 && passedCount < 250, `${passedCount} have passed`);
    await Promise.all(senders);
  });

test('G2: small shares enter beside one that fills the gate, as far as the reserve goes', async () => {
  const inside = entering(new MemoryGate(1_600), 5_000, 4_000, 60, 40, 35, 25, 10);
  await setImmediate();
  assert.deepEqual([...inside.keys()], [5_000, 40, 25, 10]);
  inside.get(5_000)();
  await setImmediate();
  inside.get(60)();
  inside.get(35)();
  await setImmediate();
  assert.ok(inside.has(4_000), 'a large share does not wait for the reserve');
});
