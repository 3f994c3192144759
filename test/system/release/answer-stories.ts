/** Release 0.7.0 is the first to store the answer of a failed step, the inputs that runs share, and a cancellation that compensates. */
import assert from 'node:assert/strict';
import { inEdition, type Story } from './story.ts';

const stories: readonly Story[] = [
  {
    name: 'kept-answer',
    files: inEdition(5, 'kept-answer'),
    steps: `
  - try: [{ call: kept-answer, throws: [{ code: RISKY, when: '=if isKnown = true then risk > 80 else risk' }] }]
    on-error: { code-variable: code, steps: [] }`,
    begin: async (client) => {
      const id = await client.start();
      await client.work(() => ({ risk: 99 }));
      return { id };
    },
    finish: async (client, { id }) => {
      await client.post(`/sutra/instances/${id}/variables`, { variables: { isKnown: true } });
      await client.post(`/admin/instances/${id}/retry`);
    },
    variables: { code: 'RISKY' },
  },
  {
    name: 'shared-input',
    files: {
      ...inEdition(5, 'shared-input'),
      'flows/picking.yaml': `inputs: { order: context }
result: { id: =order.id }
steps: [{ call: shared-input, input: none }]`,
    },
    steps: `
  - for-each: line
    in: =[1, 2]
    collect: { picks: pick }
    steps: [{ flow: picking, input: { order: =order }, output: pick }]`,
    begin: async (client) => ({ id: await client.start({ order: { id: 7, text: 'x'.repeat(70_000) } }) }),
    finish: async (client) => {
      await client.work();
      await client.work();
    },
    variables: { picks: [{ id: 7 }, { id: 7 }] },
  },
  {
    name: 'cancelling',
    files: inEdition(5, 'cancelling'),
    steps: `
  - { set: { n: 1 }, compensate: [{ call: cancelling, input: { n: =n } }] }
  - user-task: Look`,
    isCancelled: true,
    begin: async (client) => {
      const id = await client.start();
      await client.post(`/sutra/instances/${id}/cancel`, { compensate: true });
      return { id };
    },
    finish: async (client, { id }) => {
      assert.deepEqual((await client.work()).body, { n: 1 });
      assert.equal((await client.instance(id)).status, 'terminated');
    },
  },
];

export const answerStories = stories.map((story) => ({ ...story, format: 7 }));
