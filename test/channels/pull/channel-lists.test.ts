import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { ChannelLists, MAX_NAMES } from '../../../channels/pull/dispatch/channel-lists.ts';

const names = fc.array(fc.constantFrom('a', 'b', 'ab', 'a,b'), { minLength: 1, maxLength: 4 });

test('a list has each name once, in order, and its key is that of all lists of the same channels', () => {
  fc.assert(
    fc.property(names, names, (one, other) => {
      const lists = new ChannelLists();
      const [first, second] = [lists.of(one), lists.of(other)];
      assert.deepEqual([first.channels, second.channels], [[...new Set(one)], [...new Set(other)]]);
      const isSame = one.every((name) => other.includes(name)) && other.every((name) => one.includes(name));
      assert.equal(first.key === second.key, isSame);
    }),
  );
});

test('L1, L2: the same names give the same array, until too many others were asked for', () => {
  const lists = new ChannelLists();
  const { channels } = lists.of(['a', 'b']);
  for (let count = 2; count < MAX_NAMES; count += 1) lists.of([`once-${count}`]);
  assert.equal(lists.of(['a', 'b']).channels, channels);
  lists.of(['one more']);
  assert.notEqual(lists.of(['a', 'b']).channels, channels);
});
