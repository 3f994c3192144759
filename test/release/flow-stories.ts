/** Release 0.5.0 is the first to store a snapshot in pages, a loop's whole list, a called flow that was interrupted, published values, and packed rows. */
import assert from 'node:assert/strict';
import { CENTURY, inEdition, type Story } from './story.ts';

const RUN_COUNT = 200;

const stories: readonly Story[] = [
  {
    name: 'published',
    steps: '\n  - call: published',
    begin: async (client) => {
      const id = await client.start();
      const task = await client.fetch();
      await client.report('publish', task, { values: ['Hel', { text: 'lo' }] });
      await client.report('unlock', task, {});
      return { id };
    },
    finish: async (client, { id }) => {
      await client.work();
      const values = (await client.events(id)).flatMap(({ type, value }) =>
        type === 'published' ? value : [],
      );
      assert.deepEqual(values, ['Hel', { text: 'lo' }]);
    },
    variables: { done: true },
  },
  {
    name: 'packed',
    steps: '\n  - { call: packed, id: first }\n  - { call: packed, id: second }',
    begin: async (client) => {
      const id = await client.start({ note: 'a "quoted" \u0001 note' });
      await client.work();
      return { id, events: await client.events(id) };
    },
    finish: async (client, { id, events }) => {
      await client.work();
      assert.deepEqual((await client.events(id)).slice(0, events.length), events);
    },
    variables: { note: 'a "quoted" \u0001 note', done: true },
  },
  {
    name: 'paged',
    files: inEdition(5, 'paged'),
    steps: `
  - set: { total: 0 }
  - for-each: line
    in: =lines
    one-by-one: true
    steps:
      - { set: { net: =line.amount * 2 } }
      - { set: { total: =total + net }, id: add, compensate: [{ set: { total: =total - net }, id: subtract }] }
      - choose: [{ when: =line.amount = 150, steps: [{ call: paged, id: pause, input: { total: =total } }] }]
    collect: { nets: net }
  - set: { highest: =total, collected: =sum(nets) }
  - compensate: all`,
    begin: async (client) => {
      const lines = Array.from({ length: RUN_COUNT }, (_, index) => ({ amount: index + 1 }));
      // The loop's past is stored in chunks. Many variables that are not large make the rest long enough for pages.
      const notes = Object.fromEntries(Array.from({ length: 10 }, (_, n) => [`note${n}`, 'x'.repeat(1_000)]));
      const id = await client.start({ lines, ...notes });
      await client.tokenAt(id, 'pause');
      return { id };
    },
    finish: async (client) => assert.deepEqual((await client.work()).body, { total: 150 * 151 }),
    variables: { highest: RUN_COUNT * (RUN_COUNT + 1), collected: RUN_COUNT * (RUN_COUNT + 1), total: 0 },
  },
  {
    name: 'called-late',
    files: {
      ...inEdition(5, 'called-late'),
      'flows/payment.yaml': `steps:
  - { call: called-late, id: pay, output: paid, compensate: [{ call: called-late, id: undo, input: { id: =paid.id, n: =n } }] }`,
    },
    steps:
      ' [{ parallel: { any: [[{ flow: payment }], [{ user-task: Stop, id: stop }]] } }, { set: { n: 2 } }]',
    begin: async (client) => {
      const id = await client.start({ n: 1 });
      const task = await client.fetch(CENTURY);
      await client.completeUserTask(id, 'stop');
      return { id, held: { id: task.id, lockToken: task.lockToken } };
    },
    finish: async (client, { held }) => {
      await client.report('complete', held, { result: { id: 'late' } });
      assert.deepEqual((await client.work()).body, { id: 'late', n: 1 });
    },
    variables: { n: 2 },
  },
];

export const flowStories = stories.map((story) => ({ ...story, format: 5 }));
