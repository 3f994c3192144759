import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { MemoryGate } from '../../base/memory-gate.ts';

function entering(gate: MemoryGate, ...sizes: number[]) {
  const inside: (() => void)[] = [];
  for (const bytes of sizes) void gate.enter(bytes).then((leave) => inside.push(leave));
  return inside;
}

test('G1: callers enter in order while they fit, and one over the capacity enters alone', async () => {
  const gate = new MemoryGate(10);
  const inside = entering(gate, 4, 6, 50, 1);
  await setImmediate();
  assert.deepEqual([inside.length, gate.waitingBytes], [2, 51]);
  inside[0]();
  inside[0]();
  await setImmediate();
  assert.equal(inside.length, 2, 'a share is given back once, and the small one does not overtake');
  inside[1]();
  await setImmediate();
  assert.deepEqual([inside.length, gate.waitingBytes], [3, 1]);
  inside[2]();
  await setImmediate();
  assert.equal(inside.length, 4);
});
