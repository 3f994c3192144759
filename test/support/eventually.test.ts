import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './eventually.ts';

test('eventually returns the first truthy value of its probe', async () => {
  const answers = [false, null, undefined, 'there', 'too late'];
  assert.equal(await eventually(() => answers.shift()), 'there');
});

test('eventually fails after its timeout and says what was awaited', async () => {
  const waiting = eventually(
    () => false,
    () => 'the door is open',
    10,
  );
  await assert.rejects(waiting, /not reached within 10 ms: the door is open/);
});

test('eventually does not hide an error of its probe', async () => {
  await assert.rejects(
    eventually(() => Promise.reject(new Error('broken'))),
    /broken/,
  );
});
