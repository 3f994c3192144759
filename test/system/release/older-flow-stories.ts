/**
 * These flows name no edition, and are right under the rules of their release. Today's rules would change their results, or refuse them.
 * Each waits before the step whose meaning differs, so the later build decides the result.
 */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import type { Client, Story } from './story.ts';

/** The flow waits at this call during the upgrade. */
const check = (channel: string) => `{ call: ${channel}, id: check, input: none, output: checked }`;

const begin = async (client: Client) => ({ id: await client.start({ order: 'O-1' }) });

const stories: readonly Story[] = [
  {
    // The properties of a result become variables if its step has no `output`.
    name: 'merged-discount',
    steps: `
  - set: { discount: 0 }
  - ${check('merged-discount')}
  - { call: merged-discount, id: quote, input: { order: =order } }
  - { call: merged-discount, id: charge, input: { amount: =100 - discount }, output: charged }`,
    begin,
    finish: async (client) => {
      await client.work();
      await client.work(() => ({ discount: 20 }));
      assert.deepEqual((await client.work()).body, { amount: 80 });
    },
  },
  {
    // An `end` inside a loop ends only the run of its item.
    name: 'skipped-item',
    steps: `
  - for-each: item
    in: =[1, 2, 3]
    one-by-one: true
    steps:
      - choose: [{ when: =item = 2, steps: [{ end: skipped }] }]
      - { call: skipped-item, id: pay, input: { item: =item }, output: paid }`,
    begin,
    finish: async (client, { id }) => {
      const paid = [];
      while ((await client.instance(id)).status === 'running') paid.push((await client.work()).body.item);
      assert.deepEqual(paid, [1, 3]);
    },
  },
  {
    // The runs of a loop share a variable that nothing outside the loop uses.
    name: 'growing-list',
    steps: `
  - ${check('growing-list')}
  - for-each: item
    in: =[1, 2, 3]
    one-by-one: true
    steps:
      - set: { items: '=if items = null then [item] else append(items, item)' }
      - choose:
          - when: =item = 3
            steps: [{ call: growing-list, id: report, input: { items: =items }, output: reported }]`,
    begin,
    finish: async (client) => {
      await client.work();
      assert.deepEqual((await client.work()).body, { items: [1, 2, 3] });
    },
  },
  {
    // Parallel runs write one variable. That race refuses a new file, but a stored one must go on.
    name: 'gathered-list',
    steps: `
  - set: { gathered: '=[]' }
  - for-each: item
    in: =[1, 2, 3]
    steps:
      - { call: gathered-list, id: pick, input: { item: =item }, output: picked }
      - set: { gathered: '=append(gathered, item)' }
  - { call: gathered-list, id: report, input: { items: =gathered }, output: reported }`,
    begin,
    finish: async (client) => {
      const picks = [await client.fetch(), await client.fetch(), await client.fetch()];
      picks.sort((one, other) => one.body.item - other.body.item);
      for (const task of picks) await client.report('complete', task, { result: {} });
      assert.deepEqual((await client.work()).body, { items: [1, 2, 3] });
    },
  },
  {
    // The payment may have been made before the 504, so the later 400 proves nothing.
    name: 'refused-payment',
    steps: `
  - try: [{ call: peer, id: pay, input: { order: =order }, output: paid, retry: { attempts: 50, delay: PT1S } }]
    on-error:
      code: SUTRA.EXTERNAL_TASK.TERMINAL
      steps: [{ call: refused-payment, id: pay-another-way, input: { order: =order }, output: paid }]`,
    movesByItself: true,
    laterPeerStatus: 400,
    begin: async (client) => {
      client.peer.statuses.set('/refused-payment', 504);
      const { id } = await begin(client);
      await eventually(async () => /504/.test(JSON.stringify((await client.deliveryOf(id)).lastError)));
      return { id };
    },
    finish: async (client, { id }) => {
      const { code, subjectId } = await client.incidentOf(id);
      assert.match(code, /^SUTRA\.OUTBOX\.(OUTCOME_UNKNOWN|KEY_EXPIRED)$/);
      assert.deepEqual((await client.get(`/sutra/external-tasks?instanceId=${id}`)).tasks, []);
      client.peer.statuses.set('/refused-payment', 200);
      await client.post(`/admin/deliveries/${subjectId}/requeue`);
    },
  },
  {
    // Nothing sets `coupon`.
    name: 'absent-variable',
    steps: `
  - ${check('absent-variable')}
  - { call: absent-variable, id: charge, input: { coupon: =coupon }, output: charged }`,
    begin,
    finish: async (client, { id }) => {
      await client.work();
      const { elementId, message } = await client.incidentOf(id);
      assert.deepEqual([elementId, /coupon/.test(message)], ['charge', true]);
      await client.post(`/sutra/instances/${id}/variables`, { variables: { coupon: null } });
      await client.post(`/admin/instances/${id}/retry`);
      assert.deepEqual((await client.work()).body, { coupon: null });
    },
  },
];

export const olderFlowStories = stories.map((story) => ({
  ...story,
  format: 7,
  variables: { order: 'O-1' },
}));
