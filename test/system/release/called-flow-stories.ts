/** Release 0.6.0 is the first to store the undo steps of a called flow that has ended, and an error that may be thrown again. */
import assert from 'node:assert/strict';
import { CENTURY, inEdition, type Story } from './story.ts';

const stories: readonly Story[] = [
  {
    name: 'function-undone',
    files: {
      ...inEdition(5, 'function-undone'),
      'flows/counted.yaml': `inputs: { n: number }
steps: [{ set: { twice: =n * 2 }, compensate: [{ call: function-undone, input: { twice: =twice } }] }]`,
    },
    steps: `
  - try:
      - id: inner
        try: [{ flow: counted, input: { n: 4 } }, { fail: REFUSED }]
        on-error: { steps: [{ user-task: Look, id: look }, rethrow] }
    on-error: { code-variable: code, steps: [{ compensate: all }] }`,
    begin: async (client) => ({ id: await client.start() }),
    finish: async (client, { id }) => {
      await client.completeUserTask(id, 'look');
      assert.deepEqual((await client.work()).body, { twice: 8 });
    },
    variables: { code: 'REFUSED' },
  },
  {
    name: 'function-late',
    files: {
      ...inEdition(5, 'function-late'),
      'flows/paying.yaml': `inputs: { n: number }
result: { id: =paid.id, n: =n }
steps: [{ call: function-late, output: paid }]`,
    },
    steps: `
  - parallel:
      any:
        - - { flow: paying, input: { n: =n }, output: payment, compensate: [{ call: function-late, input: { of: =payment } }] }
        - - { user-task: Stop, id: stop }`,
    begin: async (client) => {
      const id = await client.start({ n: 1 });
      const task = await client.fetch(CENTURY);
      await client.completeUserTask(id, 'stop');
      return { id, held: { id: task.id, lockToken: task.lockToken } };
    },
    finish: async (client, { held }) => {
      await client.report('complete', held, { result: { id: 'late' } });
      assert.deepEqual((await client.work()).body, { of: { id: 'late', n: 1 } });
    },
    variables: { n: 1 },
  },
];

export const calledFlowStories = stories.map((story) => ({ ...story, format: 6 }));
