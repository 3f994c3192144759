import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EmptyQueues } from '../../../channels/pull/dispatch/empty-queues.ts';

/** What happens before the answer comes to a question that was asked at 10; whether the channel is empty at a time. */
const cases: readonly (readonly [string, (empty: EmptyQueues) => void, atMs: number, isEmpty: boolean])[] = [
  ['is empty a moment later', () => {}, 20, true],
  ['is empty whatever was heard before the question', (empty) => empty.noteWakeUp('a', 9), 20, true],
  ['is empty whatever is heard of another', (empty) => empty.noteWakeUp('b', 11), 20, true],
  ['E1: is not when something was heard meanwhile', (empty) => empty.noteWakeUp('a', 11), 20, false],
  [
    'E1: is not when something was heard at the same instant',
    (empty) => empty.noteWakeUp('a', 10),
    20,
    false,
  ],
  ['E1: is not when deployments changed meanwhile', (empty) => empty.bind(['a'], 11), 20, false],
  ['is empty after deployments changed before the question', (empty) => empty.bind(['a'], 9), 20, true],
  ['E2: is not a quarter of a second later', () => {}, 260, false],
  ['E3: is not kept when no deployment has it', (empty) => empty.bind(['b'], 1), 20, false],
];

describe('a channel on which nothing was found', () => {
  for (const [name, meanwhile, atMs, isEmpty] of cases) {
    it(name, () => {
      const empty = new EmptyQueues();
      empty.bind(['a', 'b'], 0);
      const channels = ['a', 'b'];
      assert.deepEqual(empty.without(channels, 1), channels);
      meanwhile(empty);
      assert.deepEqual(empty.without(channels, 12), channels);
      empty.foundEmpty('a', 10);
      assert.deepEqual(empty.without(channels, atMs), isEmpty ? ['b'] : channels);
    });
  }
});
