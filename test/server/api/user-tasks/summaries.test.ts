/** A list says which case each task belongs to, and how many tasks there are. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, list, open, packageOf, TASKS } from './fixture.ts';

const ASK = '{ user-task: Ask, candidate-groups: sales }';
const CARD = 'variables: { card: { sensitive: true } }';
const FILES = {
  'flows/plain.yaml': `steps: [${ASK}]`,
  'flows/outer.yaml': 'steps: [{ flow: inner, input: { amount: =amount } }]',
  'flows/inner.yaml': `inputs: { amount: number }\nsteps: [${ASK}]`,
  'flows/many.yaml': `steps: [{ for-each: line, in: =lines, steps: [${ASK}] }]`,
};

for (const target of testDatabases()) {
  describe(`summaries and counts of user tasks on ${target.name}`, () => {
    let admin, database, ann;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database });
      await admin.deploy({
        ...FILES,
        'package.yaml': "labels: { tenant: acme, module: cases, version: '1' }",
      });
      await admin.deploy(
        packageOf('cards', {
          'flows/card.yaml': `${CARD}\nsteps: [{ set: { copy: =card } }, ${ASK}]`,
        }),
      );
      ann = await principalWith(admin, [{ role: 'user' }], { name: 'ann', groups: ['sales'] });
    });
    after(() => admin.stop());
    const summaryOf = async (caller, { id }, more = '') =>
      (await list(caller, `ids=${id}&withSummaries=true${more}`))[0].summary;
    const countOf = async (caller, query) => {
      const { count, isCountCut } = (await caller.get(`${TASKS}?limit=1&withCount=true&${query}`)).body;
      return [count, isCountCut];
    };

    it('gives the key and three short values, and only when asked', async () => {
      const order = { story: 'x'.repeat(61), customer: 'Ada', total: 12.5, city: 'Bonn', zip: '53111' };
      const task = await open(admin, 'plain', { businessKey: 'A-1', order });
      const facts = ['customer', 'total', 'city'].map((name) => ({ name, value: order[name] }));
      assert.equal(task.summary, undefined);
      assert.deepEqual(await summaryOf(ann, task), { businessKey: 'A-1', facts });
      assert.deepEqual((await ann.get(`${TASKS}/${task.id}`)).body.summary, { businessKey: 'A-1', facts });
    });

    it("keeps the caller's key from a clerk whose task is in a called flow, even after its completion", async () => {
      const task = await open(admin, 'outer', { businessKey: 'patient-7', amount: 5 });
      const facts = [{ name: 'amount', value: 5 }];
      assert.deepEqual(await summaryOf(ann, task), { businessKey: null, facts });
      assert.deepEqual(await summaryOf(admin, task), { businessKey: 'patient-7', facts });
      assert.doesNotMatch(JSON.stringify((await ann.get(`${TASKS}/${task.id}`)).body), /patient/);
      await act(ann, task, 'complete');
      assert.equal((await summaryOf(ann, task, '&completed=true')).businessKey, null);
      assert.equal((await summaryOf(admin, task, '&completed=true')).businessKey, 'patient-7');
    });

    it('shows nothing that came from a secret, and all else whatever it resembles', async () => {
      const task = await open(admin, 'card', { card: '4111', shop: 'Corner', branch: '4111' });
      const facts = [
        { name: 'shop', value: 'Corner' },
        { name: 'branch', value: '4111' },
      ];
      for (const caller of [ann, admin]) assert.deepEqual((await summaryOf(caller, task)).facts, facts);
      await act(ann, task, 'complete');
      assert.deepEqual((await summaryOf(ann, task, '&completed=true')).facts, facts);
    });

    it("tells a loop's tasks apart by their item, and counts what the caller may see, up to a limit", async () => {
      const { instanceId } = await open(admin, 'many', { a: 1, b: 2, c: 3, lines: ['pen', 'ink'] });
      const tasks = await list(ann, `instanceId=${instanceId}&withSummaries=true`);
      const items = tasks.map(({ summary }) => summary.facts.find(({ name }) => name === 'line').value);
      assert.deepEqual(items.toSorted(), ['ink', 'pen']);
      const stranger = await principalWith(admin, [{ role: 'user' }]);
      assert.deepEqual(await countOf(ann, `instanceId=${instanceId}`), [2, false]);
      assert.deepEqual(await countOf(ann, `instanceId=${instanceId}&title=other`), [0, false]);
      assert.deepEqual(await countOf(stranger, ''), [0, false]);
      assert.deepEqual(await list(stranger, `ids=${tasks[0].id}&withSummaries=true`), []);
      assert.deepEqual(await countOf(ann, 'value=pen'), [2, false]);

      await database.knex.raw(
        `INSERT INTO user_task
        SELECT (jsonb_populate_record(t, jsonb_build_object('id', gen_random_uuid(), 'token_id', 1000 + n))).*
        FROM user_task AS t, generate_series(1, 1000) AS n WHERE t.id = ?`,
        [tasks[0].id],
      );
      assert.deepEqual(await countOf(ann, 'mine=true'), [1000, true]);
    });
  });
}
