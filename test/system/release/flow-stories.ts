/** Release 0.5.0 was the first to store a snapshot in pages, a loop's whole list, a called flow that was interrupted, published values, and packed rows. */
import assert from 'node:assert/strict';
import { CENTURY, inEdition, type Story } from './story.ts';

const RUN_COUNT = 200;

const stories: readonly Story[] = [
  {
    name: 'published-values',
    steps: '\n  - call: published-values',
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
    name: 'at-once',
    files: inEdition(5, 'at-once'),
    steps: `
  - for-each: n
    in: =[1, 2, 3, 4, 5]
    at-once: 2
    steps:
      - set: { square: =n * n }
      - { call: at-once, input: { n: =n }, output: double }
    collect: { squares: square, doubles: double }`,
    begin: async (client) => {
      const id = await client.start();
      await client.work(({ n }) => 2 * n);
      return { id };
    },
    finish: async (client, { id }) => {
      assert.equal((await client.get(`/sutra/external-tasks?instanceId=${id}`)).tasks.length, 2);
      for (let left = 4; left > 0; left -= 1) await client.work(({ n }) => 2 * n);
    },
    variables: { squares: [1, 4, 9, 16, 25], doubles: [2, 4, 6, 8, 10] },
  },
  {
    name: 'half-undone',
    files: inEdition(5, 'half-undone'),
    steps: `
  - set: { total: 0 }
  - for-each: n
    in: =for i in 1..${RUN_COUNT} return i
    one-by-one: true
    steps:
      - set: { total: =total + n }
        id: add
        compensate:
          - choose: [{ when: '=n in [150, 20]', steps: [{ call: half-undone, id: undo, input: { n: =n } }] }]
          - { set: { total: =total - n }, id: subtract }
  - compensate: all`,
    begin: async (client) => {
      const id = await client.start();
      await client.tokenAt(id, 'undo');
      return { id };
    },
    finish: async (client) => {
      for (const n of [150, 20]) assert.deepEqual((await client.work()).body, { n });
    },
    variables: { total: 0 },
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
