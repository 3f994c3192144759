/** Release 0.7.0 is the first to store the places from which stable keys are made. */
import assert from 'node:assert/strict';
import { inEdition, type Story } from './story.ts';

export const stableKeyStories: readonly Story[] = [
  {
    name: 'stable-keys',
    format: 7,
    files: { 'package.yaml': `${inEdition(5, 'stable-keys')['package.yaml']}\nstable-keys: true` },
    steps: `
  - { call: stable-keys, id: book, compensate: [{ call: stable-keys, id: unbook }] }
  - { for-each: n, in: '=[1, 2]', one-by-one: true, steps: [{ call: stable-keys, id: pay }] }
  - compensate: all`,
    begin: async (client) => {
      const id = await client.start();
      return { id, firstKey: (await client.work()).idempotencyKey };
    },
    finish: async (client, { id, firstKey }) => {
      const tasks = [await client.work(), await client.work(), await client.work()];
      const keys = [firstKey, ...tasks.map((task) => task.idempotencyKey)];
      assert.equal(new Set(keys).size, 4);
      // A later release must go on with the same keys, or a restore across an upgrade would repeat effects.
      assert.deepEqual(
        keys.map((key) => key.replace(`${id}:`, '')),
        ['c7kgz3u8pko7bkrvs', 'ce4fud94hwjl9rah4', 'c6w2ifyx8o1u0u7un', 'caupc4htpxs2xit53'],
      );
    },
  },
];
