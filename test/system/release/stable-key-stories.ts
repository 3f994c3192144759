/** Release 0.7.0 is the first to store the places from which stable keys are made. Edition 6 has them without a key. */
import assert from 'node:assert/strict';
import { inEdition, type Story } from './story.ts';

export const stableKeyStories: readonly Story[] = [
  storyOf('stable-keys', 7, {
    'package.yaml': `${inEdition(5, 'stable-keys')['package.yaml']}\nstable-keys: true`,
  }),
  storyOf('edition-6', 8, inEdition(6, 'edition-6')),
];

function storyOf(name: string, format: number, files: Story['files']): Story {
  return {
    name,
    format,
    files,
    steps: `
  - { call: ${name}, id: book, compensate: [{ call: ${name}, id: unbook }] }
  - { for-each: n, in: '=[1, 2]', one-by-one: true, steps: [{ call: ${name}, id: pay }] }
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
  };
}
