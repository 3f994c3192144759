import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as roundEnded } from 'node:timers/promises';
import { Cohort, MAX_COHORT } from '../../../server/api/http/request-batch.ts';

for (const count of [1, MAX_COHORT - 1, MAX_COHORT, 3 * MAX_COHORT + 2]) {
  test(`C1, C2: of ${count} requests full cohorts begin at once, the others when the round ends`, async () => {
    const cohort = new Cohort();
    const arrived = Array.from({ length: count }, (_, index) => index);
    const begun: number[] = [];
    for (const index of arrived) cohort.add(() => begun.push(index));
    assert.equal(begun.length, count - (count % MAX_COHORT));
    await roundEnded();
    assert.deepEqual(begun, arrived);
  });
}

test('C3: a request of the next round begins before what the cohort has put off to that round', async () => {
  const cohort = new Cohort();
  const begun: string[] = [];
  cohort.add(() => setImmediate(() => begun.push('batch')));
  await roundEnded();
  cohort.add(() => begun.push('fetch'));
  await roundEnded();
  assert.deepEqual(begun, ['fetch', 'batch']);
});
