import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as roundEnded } from 'node:timers/promises';
import { RequestBatch, MAX_BATCH_SIZE } from '../../../../server/api/http/scheduling/request-batch.ts';

for (const count of [1, MAX_BATCH_SIZE - 1, MAX_BATCH_SIZE, 3 * MAX_BATCH_SIZE + 2]) {
  test(`C1, C2: of ${count} requests full batches begin at once, the others when the round ends`, async () => {
    const batch = new RequestBatch();
    const arrived = Array.from({ length: count }, (_, index) => index);
    const begun: number[] = [];
    for (const index of arrived) batch.add(() => begun.push(index));
    assert.equal(begun.length, count - (count % MAX_BATCH_SIZE));
    await roundEnded();
    assert.deepEqual(begun, arrived);
  });
}

test('C3: a request of the next round begins before what the batch has put off to that round', async () => {
  const batch = new RequestBatch();
  const begun: string[] = [];
  batch.add(() => setImmediate(() => begun.push('batch')));
  await roundEnded();
  batch.add(() => begun.push('fetch'));
  await roundEnded();
  assert.deepEqual(begun, ['fetch', 'batch']);
});
