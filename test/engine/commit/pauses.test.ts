import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runWithPauses } from '../../../base/steps.ts';
import { applyTurns } from '../../../engine/commit/apply/apply.ts';

test('the event loop runs between the slow turns of a batch', async () => {
  const events = [];
  const slowTurn = (index) => ({
    index,
    buffer: null,
    dedup: null,
    targets: [],
    get settlesOnly() {
      events.push('turn');
      setImmediate(() => events.push('request'));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
      return true;
    },
  });
  const state = { records: new Map(), tableRefusals: [], buffer: null, takenPlaces: null };
  await runWithPauses(applyTurns([0, 1, 2].map(slowTurn), state));
  assert.deepEqual(events, ['turn', 'request', 'turn', 'request', 'turn']);
});
