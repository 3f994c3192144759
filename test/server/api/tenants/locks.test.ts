/** A lock belongs to the principal that took it. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith } from '../../../support/principals.ts';
import { assertRefused, order, startTenants, TASKS } from './two-tenants.ts';

const acme = { tenant: 'acme', module: 'shop' };
const zeta = { tenant: 'zeta', module: 'shop' };
const workerId = 'worker-1';
const HELD = 'SUTRA.EXTERNAL_TASK.LOCK_HELD';
const NOT_FOUND = 'SUTRA.EXTERNAL_TASK.NOT_FOUND';

for (const target of anyDatabase()) {
  describe(`locks of principals on ${target.name}`, { timeout: 60_000 }, () => {
    let database, admin, holder, colleague, stranger;
    before(async () => {
      database = await target.open();
      admin = await startTenants(database);
      holder = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]);
      colleague = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]);
      stranger = await principalWith(admin, [{ role: 'worker', tenant: 'zeta' }]);
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    async function held() {
      await order(admin, acme);
      return holder.fetchTask('work');
    }

    test('another principal cannot use a lock in any API, even with its worker id and token', async () => {
      const task = await held();
      const { id, lockToken } = task;
      const calls = [
        ...Object.entries({
          complete: {},
          unlock: {},
          failure: { errorMessage: 'no' },
          'bpmn-error': { errorCode: 'E' },
          'extend-lock': { lockDuration: 'PT1S' },
          progress: { progress: 1 },
        }).map(([name, body]) => ['POST', `${TASKS}/${id}/${name}`, { workerId, lockToken, ...body }, 409]),
        ['POST', `/engine-rest/external-task/${id}/complete`, { workerId }, 400],
        ['POST', `/engine-rest/external-task/${id}/lock`, { workerId, lockDuration: 1000 }, 400],
        ['POST', `/engine-rest/external-task/${id}/unlock`, {}, 400],
        ['POST', `/v2/jobs/${keyOf(id)}/completion`, {}, 409],
        ['PATCH', `/v2/jobs/${keyOf(id)}`, { changeset: { timeout: 1 } }, 409],
      ];
      for (const [method, path, body, status] of calls) {
        assertRefused(await colleague.call(method, path, body), status, HELD);
        assertRefused(await stranger.call(method, path, body), 404, NOT_FOUND);
      }
      const spelt = { workerId: `${workerId}\u001f${holder.id}`, lockToken };
      assert.ok((await colleague.post(`${TASKS}/${id}/complete`, spelt)).status >= 400);
      assert.equal((await holder.complete(task, {})).body.outcome, 'ACCEPTED');
    });

    test('in a batch, a task of another tenant is not found and the own one is completed', async () => {
      const foreign = await held();
      await order(admin, zeta);
      const own = await stranger.fetchTask('work');
      const { body } = await stranger.post(`${TASKS}/complete`, {
        workerId,
        tasks: [{ id: foreign.id }, { id: own.id }],
      });
      assert.deepEqual(
        body.tasks.map(({ error, outcome }) => error?.code ?? outcome),
        [NOT_FOUND, 'ACCEPTED'],
      );
    });

    test('only the holder gets the answer of its completion again', async () => {
      const task = await held();
      const complete = (caller) => caller.complete(task, { a: 1 }, { completionId: 'c' });
      const first = await complete(holder);
      assert.deepEqual((await complete(holder)).body, first.body);
      for (const other of [colleague, stranger]) assertRefused(await complete(other), 404, NOT_FOUND);
    });

    test('the holder learns that its task was withdrawn, and another tenant does not', async () => {
      const task = await held();
      await admin.post(`/sutra/instances/${task.instanceId}/cancel`, {});
      assertRefused(await stranger.complete(task, {}), 404, NOT_FOUND);
      assert.equal((await holder.complete(task, {})).body.status, 'IGNORED');
      assertRefused(await stranger.complete(task, {}), 404, NOT_FOUND);
    });

    test("operators see the worker's id as it was given, and Camunda 8 reports find their lock", async () => {
      const task = await held();
      assert.equal((await admin.get(`${TASKS}/${task.id}`)).body.lockOwner, workerId);
      const listed = await admin.get(
        `/engine-rest/external-task?workerId=${workerId}&externalTaskId=${task.id}`,
      );
      assert.deepEqual(
        listed.body.map((view) => view.workerId),
        [workerId],
      );
      assert.equal((await holder.post(`/v2/jobs/${keyOf(task.id)}/completion`, {})).status, 204);
      const { entries } = (await admin.get(`/sutra/instances/${task.instanceId}/history`)).body;
      assert.equal(entries.find(({ event }) => event === 'taskLocked').detail.workerId, workerId);
    });

    test("a waiting worker is handed its own tenant's new task, though another has waited longer", async () => {
      const waiting = async (caller) => {
        const { topics } = (await admin.get(`${TASKS}/topics`)).body;
        const earlier = topics.find(({ channel }) => channel === 'work').waitingFetches;
        const task = caller.fetchTask('work');
        await eventually(
          async () => (await admin.get(`${TASKS}/topics`)).body.topics[1].waitingFetches > earlier,
        );
        return { task };
      };
      const [older, newer] = [await waiting(holder), await waiting(stranger)];
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'zeta' }]);
      assert.equal((await viewer.get(`${TASKS}/topics`)).body.topics[1].waitingFetches, 1);
      const ids = [await order(admin, zeta), await order(admin, acme)];
      assert.deepEqual([(await newer.task).instanceId, (await older.task).instanceId], ids);
    });
  });

  test(`with require-lock-token no API acts on a lock without its token, on ${target.name}`, async (t) => {
    const database = await target.open();
    const admin = await startTenants(database, { SUTRA_EXTERNAL_TASK_REQUIRE_LOCK_TOKEN: 'true' });
    t.after(() => admin.stop().then(() => database.close()));
    await order(admin, acme);
    const task = await admin.fetchTask('work');
    const activation = { type: 'mail', timeout: 60_000, maxJobsToActivate: 1, requestTimeout: -1 };
    for (const [method, path, body] of [
      ['POST', `${TASKS}/${task.id}/complete`, { workerId }],
      ['POST', `${TASKS}/complete`, { workerId, tasks: [{ id: task.id }] }],
      ['POST', `/engine-rest/external-task/${task.id}/complete`, { workerId }],
      ['POST', `/engine-rest/external-task/${task.id}/lock`, { workerId, lockDuration: 1000 }],
      [
        'POST',
        '/engine-rest/external-task/fetchAndLock',
        { workerId, maxTasks: 1, topics: [{ topicName: 'mail', lockDuration: 1000 }] },
      ],
      ['POST', '/v2/jobs/activation', activation],
      ['POST', `/v2/jobs/${keyOf(task.id)}/completion`, {}],
      ['PATCH', `/v2/jobs/${keyOf(task.id)}`, { changeset: { timeout: 1 } }],
    ]) {
      assertRefused(await admin.call(method, path, body), 400, 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID');
    }
    assert.equal((await admin.complete(task, {})).body.outcome, 'ACCEPTED');
    const [{ jobKey, jobLeaseToken }] = (
      await admin.post('/v2/jobs/activation', { ...activation, withLease: true })
    ).body.jobs;
    assert.equal((await admin.post(`/v2/jobs/${jobKey}/completion`, { jobLeaseToken })).status, 204);
  });
}
