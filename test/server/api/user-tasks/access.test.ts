/** Who sees and changes which user task. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { longKeysOf } from '../../../../server/api/camunda/v8/short-keys.ts';
import { sutra } from '../../../support/command.ts';
import { testDatabases } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { act, ASK, idsOf, list, open, outcomeOf, packageOf, TASKS } from './fixture.ts';

const SECRET = `variables: { iban: { sensitive: true } }
steps:
  - { user-task: Transfer, title: '="Pay to " + iban', description: '="To " + iban', assignee: payer, form: pay }
`;
const FORM = JSON.stringify({ properties: { amount: { type: 'number', maximum: 10 } } });

for (const target of testDatabases()) {
  describe(`access to user tasks on ${target.name}`, () => {
    let database, admin, ann, bob;
    const user = (name, groups = []) =>
      principalWith(admin, [{ role: 'user', tenant: 'acme' }], { name, groups });
    const ask = (variables, tenant = 'acme') => open(admin, 'ask', variables, tenant);
    before(async () => {
      database = await target.open();
      admin = await startSecured({
        database,
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' },
      });
      await admin.deploy(
        packageOf('people', { 'flows/ask.yaml': ASK, 'flows/pay.yaml': SECRET, 'forms/pay.json': FORM }),
      );
      await admin.deploy(packageOf('people', { 'flows/ask.yaml': ASK }, { tenant: 'zeta' }));
      [ann, bob] = [await user('ann', ['sales']), await user('bob', ['sales'])];
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    test("a user has their own and their groups' tasks in their tenant, and no other, in every API", async () => {
      const own = [
        await ask({ assignee: 'ann' }),
        await ask({ users: 'ann' }),
        await ask({ groups: 'sales' }),
      ];
      const taken = await ask({ groups: 'sales', assignee: 'bob' });
      const others = [await ask({ groups: 'audit' }), await ask({}), await ask({ assignee: 'ann' }, 'zeta')];
      const seen = idsOf([...own, taken]);
      assert.deepEqual(idsOf(await list(ann)), seen);
      assert.deepEqual(idsOf(await list(ann, 'mine=true')), idsOf(own));
      assert.deepEqual(idsOf((await ann.get('/engine-rest/task')).body), seen);
      const { items, page } = (await ann.post('/v2/user-tasks/search', {})).body;
      const keys = await longKeysOf(
        database,
        items.map(({ userTaskKey }) => userTaskKey),
      );
      assert.deepEqual([keys, page.totalItems], [seen.map(keyOf), 4]);

      for (const { id } of others) {
        for (const path of [
          `${TASKS}/${id}`,
          `/engine-rest/task/${id}/variables`,
          `/v2/user-tasks/${keyOf(id)}`,
        ])
          assert.equal((await ann.get(path)).status, 404, path);
        for (const path of [
          ...['claim', 'unclaim', 'complete'].flatMap((act) => [
            `${TASKS}/${id}/${act}`,
            `/engine-rest/task/${id}/${act}`,
          ]),
          `/v2/user-tasks/${keyOf(id)}/completion`,
        ])
          assert.equal((await ann.post(path, {})).status, 404, path);
      }
      const { instanceId, tokenId } = others[0];
      assert.equal(
        (await ann.post(`/sutra/instances/${instanceId}/user-tasks/${tokenId}/complete`, {})).status,
        403,
      );
    });

    test('a user acts under their own name, and leaves a claimed task to its holder', async () => {
      const task = await ask({ groups: 'sales' });
      assert.equal(await outcomeOf(act(ann, task, 'claim', { user: 'bob' })), 'SUTRA.AUTH.FORBIDDEN');
      assert.equal((await act(bob, task, 'claim')).body.assignee, 'bob');
      for (const action of ['claim', 'unclaim', 'complete'])
        assert.equal(await outcomeOf(act(ann, task, action)), 'SUTRA.USER_TASK.ALREADY_ASSIGNED');
      assert.equal(await outcomeOf(act(ann, task, 'assign', { assignee: 'ann' })), 'SUTRA.AUTH.FORBIDDEN');
      assert.equal(
        (await ann.post(`/v2/user-tasks/${keyOf(task.id)}/assignment`, { assignee: 'ann' })).status,
        409,
      );

      const operator = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }], { name: 'olga' });
      assert.equal((await act(operator, task, 'assign', { assignee: 'ann' })).body.assignee, 'ann');
      assert.equal(await outcomeOf(act(ann, task, 'complete')), 200);
      const { entries } = (await admin.get(`/sutra/instances/${task.instanceId}/history`)).body;
      assert.deepEqual(
        entries.filter(({ event }) => event.startsWith('userTask')).map(({ detail }) => detail.user),
        ['bob', 'olga', 'ann'],
      );
    });

    test('a viewer sees all tasks of the tenant, and changes none', async () => {
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'zeta' }]);
      const task = await ask({ users: viewer.name }, 'zeta');
      assert.deepEqual(await list(viewer), await list(admin, 'tenant=zeta'));
      assert.equal(await outcomeOf(act(viewer, task, 'complete')), 'SUTRA.AUTH.FORBIDDEN');
    });

    test('a sensitive value that only a title names shows in no list or variable, and no API lets a user get round the form', async () => {
      const payer = await user('payer');
      const { id, name } = await open(admin, 'pay', { iban: 'DE44500105175407324931' });
      assert.equal(name, '[withheld]');
      for (const path of [TASKS, '/engine-rest/task', `/engine-rest/task/${id}/variables`]) {
        const { status, body } = await payer.get(path);
        assert.deepEqual([status, JSON.stringify(body).includes('DE445')], [200, false], path);
      }
      const typed = { variables: { iban: { value: 'mine', type: 'String' } } };
      assert.equal((await payer.post(`/engine-rest/task/${id}/complete`, typed)).status, 400);
      const plain = { variables: { amount: 11 } };
      assert.equal((await payer.post(`/v2/user-tasks/${keyOf(id)}/completion`, plain)).status, 400);
      assert.equal((await admin.post(`/v2/user-tasks/${keyOf(id)}/completion`, plain)).status, 400);
    });

    test('the commands list, claim and complete a task', async () => {
      const cy = await user('cy', ['audit-2']);
      const { id, instanceId } = await ask({ groups: 'audit-2' });
      const output = async (...args) => {
        const { code, stdout, stderr } = await sutra(args, { ENGINE_URL: admin.url, ENGINE_API_KEY: cy.key });
        assert.equal(code, 0, stderr);
        return stdout;
      };
      assert.match(await output('user-task', 'list', '--mine'), new RegExp(`${id} .*Ask`));
      assert.equal(await output('user-task', 'claim', id), 'assigned to cy\n');
      assert.match(await output('user-task', 'show', id), /^assignee +cy\ngroups +audit-2$/m);
      assert.match(await output('user-task', 'complete', id, '--variables', '{"n":1}'), /is completed\n$/);
      assert.equal((await admin.instance(instanceId)).variables.answer.n, 1);
    });
  });
}
