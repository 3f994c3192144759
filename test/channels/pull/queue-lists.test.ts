import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { LiveQueues } from '../../../channels/pull/dispatch/live-queues.ts';
import { QueueLists, MAX_NAMES } from '../../../channels/pull/dispatch/queue-lists.ts';

const anyone = { scope: null };
const live = new LiveQueues();
live.bind([{ name: '*', deploymentId: 'dep-1', tenant: 'acme', module: 'orders' }]);

const names = fc.array(fc.constantFrom('a', 'b', 'ab', 'a,b'), { minLength: 1, maxLength: 4 });

test('a list has each name once, in order, and its key is that of all lists of the same channels', () => {
  fc.assert(
    fc.property(names, names, (one, other) => {
      const lists = new QueueLists(live);
      const [first, second] = [lists.of(one, anyone), lists.of(other, anyone)];
      assert.deepEqual([first.queues, second.queues], [[...new Set(one)], [...new Set(other)]]);
      const isSame = one.every((name) => other.includes(name)) && other.every((name) => one.includes(name));
      assert.equal(first.key === second.key, isSame);
    }),
  );
});

test('L1, L2: the same names give the same array, until too many others were asked for', () => {
  const lists = new QueueLists(live);
  const { queues } = lists.of(['a', 'b'], anyone);
  for (let count = 2; count < MAX_NAMES; count += 1) lists.of([`once-${count}`], anyone);
  assert.equal(lists.of(['a', 'b'], anyone).queues, queues);
  lists.of(['one more'], anyone);
  assert.notEqual(lists.of(['a', 'b'], anyone).queues, queues);
});
