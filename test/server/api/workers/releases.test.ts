import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Retention } from '../../../../engine/scheduler/retention.ts';
import { silentLog } from '../../../../engine/telemetry/observe.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import {
  admit,
  CHANNEL,
  created,
  digestOf,
  order,
  refused,
  register,
  shop,
  untilWaiting,
} from '../../../support/releases.ts';
import { checkedCall, testSettings } from '../../fixture.ts';

const FETCH = '/sutra/external-tasks/fetch-and-lock';
const AT_ONCE = { asyncResponseTimeout: 'PT0S' };

for (const target of testDatabases()) {
  describe(`releases and registered workers on ${target.name}`, () => {
    let database, admin, worker;
    before(async () => {
      database = await target.open();
      admin = await startSecured({
        database,
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' },
      });
      worker = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    it('admits a digest once: the same request finds it, and another conflicts', async () => {
      const request = {
        digest: digestOf('once'),
        capabilities: ['b', { channel: 'a', credentials: true }],
        metadata: { commit: 'abc' },
      };
      const first = await created(admin.post('/admin/releases', request));
      assert.deepEqual(first.capabilities, [
        { channel: 'a', effect: null, credentials: true },
        { channel: 'b', effect: null, credentials: false },
      ]);
      const again = await admin.post('/admin/releases', {
        ...request,
        capabilities: request.capabilities.toReversed(),
      });
      assert.deepEqual([again.status, again.body], [200, first]);
      for (const change of [{ capabilities: ['a', 'b'] }, { metadata: {} }]) {
        await refused(
          admin.post('/admin/releases', { ...request, ...change }),
          409,
          'SUTRA.RELEASE.CONFLICT',
        );
      }
      assert.deepEqual((await admin.get(`/sutra/releases/${first.id}`)).body, first);
    });

    it('names the field of a bad admission or registration', async () => {
      const release = { digest: digestOf('bad'), capabilities: ['a'] };
      const registration = { release: digestOf('bad'), channels: ['a'], capacity: 1 };
      for (const [path, body, field] of [
        ['/admin/releases', { ...release, digest: 'latest' }, 'digest'],
        ['/admin/releases', { ...release, capabilities: [] }, 'capabilities'],
        ['/admin/releases', { ...release, capabilities: ['a', { channel: 'a' }] }, 'capabilities'],
        ['/admin/releases', { ...release, metadata: { note: 'x'.repeat(5_000) } }, 'metadata'],
        ['/sutra/workers', { ...registration, release: 'latest' }, 'release'],
        ['/sutra/workers', { ...registration, capacity: 0 }, 'capacity'],
        ['/sutra/workers', { ...registration, capacity: 1_001 }, 'capacity'],
      ]) {
        const problem = await refused(admin.post(path, body), 400, 'SUTRA.HTTP.FIELD_INVALID');
        assert.equal(problem.attributes.field, field);
      }
    });

    it('answers as its OpenAPI document says', async () => {
      const checked = checkedCall(admin.url);
      const send = async (method, path, json?) => {
        const answer = await checked(method, path, { headers: admin.headers, ...(json && { json }) });
        assert.ok(answer.status < 300, answer.text);
        return answer.json;
      };
      const release = await send('POST', '/admin/releases', { digest: digestOf('doc'), capabilities: ['a'] });
      const { id } = await send('POST', '/sutra/workers', {
        release: release.id,
        channels: ['a'],
        capacity: 1,
      });
      for (const path of ['releases', `releases/${release.id}`, 'workers', `workers/${id}`])
        await send('GET', `/sutra/${path}`);
      await send('DELETE', `/sutra/workers/${id}`);
      await send('POST', `/admin/workers/${id}/revoke`);
      await send('DELETE', `/admin/releases/${release.id}`);
    });

    it('registers only for channels of the release, and fetches only those of the registration', async () => {
      const release = await admit(admin, 'exact', { capabilities: [CHANNEL, 'other'] });
      const request = { release: release.digest, channels: ['record@1.0.1'], capacity: 1 };
      await refused(worker.post('/sutra/workers', request), 422, 'SUTRA.WORKER.CHANNEL_UNDECLARED');
      await refused(
        worker.post('/sutra/workers', { ...request, release: digestOf('none') }),
        404,
        'SUTRA.RELEASE.NOT_FOUND',
      );
      const workerId = await register(worker, release.digest);
      await refused(
        worker.post(FETCH, { workerId, channels: ['other'] }),
        422,
        'SUTRA.WORKER.CHANNEL_UNDECLARED',
      );
    });

    it("gives a worker only the tasks of its release's module", async () => {
      await admin.deploy(shop({ module: 'mine' }));
      await admin.deploy(shop({ module: 'yours' }));
      const workerId = await register(worker, (await admit(admin, 'mine')).id, 5);
      await order(admin, 'yours');
      const instanceId = await order(admin, 'mine');
      const tasks = await worker.fetchTasks(CHANNEL, { workerId });
      assert.deepEqual(
        tasks.map((task) => task.instanceId),
        [instanceId],
      );
    });

    it('keeps the releases and workers of a tenant from the principals of another', async () => {
      const release = await admit(admin, 'sealed');
      const workerId = await register(worker, release.id);
      const other = await principalWith(
        admin,
        ['deployer', 'operator', 'worker'].map((role) => ({ role, tenant: 'other' })),
      );
      const request = { digest: release.digest, capabilities: ['x'] };
      for (const tenant of ['test', undefined]) {
        await refused(other.post('/admin/releases', { ...request, tenant }), 403, 'SUTRA.WORKER.FORBIDDEN');
      }
      const registration = { release: release.id, channels: [CHANNEL], capacity: 1 };
      await refused(other.post('/sutra/workers', registration), 404, 'SUTRA.RELEASE.NOT_FOUND');
      await refused(other.get(`/sutra/releases/${release.id}`), 404, 'SUTRA.RELEASE.NOT_FOUND');
      await refused(other.call('DELETE', `/admin/releases/${release.id}`), 404, 'SUTRA.RELEASE.NOT_FOUND');
      await refused(other.get(`/sutra/workers/${workerId}`), 404, 'SUTRA.WORKER.NOT_FOUND');
      await refused(other.call('DELETE', `/sutra/workers/${workerId}`), 404, 'SUTRA.WORKER.NOT_FOUND');
      await refused(other.call('POST', `/admin/workers/${workerId}/revoke`), 404, 'SUTRA.WORKER.NOT_FOUND');
      assert.deepEqual((await other.get('/sutra/workers')).body.workers, []);
      const own = await created(other.post('/admin/releases', { ...request, tenant: 'other' }));
      assert.deepEqual((await other.get('/sutra/releases')).body.releases, [own]);

      await refused(
        admin.post('/sutra/workers', { ...registration, release: release.digest }),
        422,
        'SUTRA.RELEASE.AMBIGUOUS',
      );
      assert.equal(
        (await admin.get(`/sutra/workers/${await register(worker, release.digest)}`)).body.releaseId,
        release.id,
      );
    });

    it("refuses another principal that names a worker's id", async () => {
      await admin.deploy(shop({ module: 'owned' }));
      const workerId = await register(worker, (await admit(admin, 'owned')).id);
      await order(admin, 'owned');
      const task = await worker.fetchTask(CHANNEL, { workerId });
      const colleague = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
      await refused(colleague.post(FETCH, { workerId, channels: [CHANNEL] }), 403, 'SUTRA.WORKER.FORBIDDEN');
      await refused(colleague.complete(task, {}, { workerId }), 403, 'SUTRA.WORKER.FORBIDDEN');
      await refused(colleague.call('DELETE', `/sutra/workers/${workerId}`), 403, 'SUTRA.WORKER.FORBIDDEN');
      assert.equal((await worker.complete(task, {}, { workerId })).status, 200);
    });

    it('gives the tasks of a pinned channel to that release alone, by claim, hand-off, id and every API', async () => {
      await admin.deploy(shop({ module: 'pinned', task: `release: "${digestOf('pinned')}"` }));
      const scoped = await principalWith(admin, [{ role: 'worker', tenant: 'test', module: 'pinned' }]);
      const right = await register(scoped, (await admit(admin, 'pinned')).id, 5);
      const wrong = await register(
        scoped,
        (await admit(admin, 'pinned', { digest: digestOf('older') })).id,
        5,
      );
      const waiting = ['plain', wrong].map((workerId) =>
        scoped.fetchTasks(CHANNEL, { workerId, asyncResponseTimeout: 'PT0.4S' }),
      );
      await untilWaiting(admin, 2);
      const instanceId = await order(admin, 'pinned');
      assert.deepEqual(await Promise.all(waiting), [[], []]);
      const [{ id }] = (await admin.get(`/sutra/external-tasks?instanceId=${instanceId}`)).body.tasks;
      const lock = (workerId) =>
        scoped.post(`/engine-rest/external-task/${id}/lock`, { workerId, lockDuration: 60_000 });
      for (const workerId of ['plain', wrong]) {
        assert.deepEqual(await scoped.fetchTasks(CHANNEL, { workerId, ...AT_ONCE }), []);
        const topics = [{ topicName: CHANNEL, lockDuration: 60_000 }];
        assert.deepEqual(
          (await scoped.post('/engine-rest/external-task/fetchAndLock', { workerId, maxTasks: 1, topics }))
            .body,
          [],
        );
        const jobs = {
          type: CHANNEL,
          worker: workerId,
          timeout: 60_000,
          maxJobsToActivate: 1,
          requestTimeout: -1,
        };
        assert.deepEqual((await scoped.post('/v2/jobs/activation', jobs)).body.jobs, []);
        assert.equal((await lock(workerId)).status, 403);
      }
      assert.equal((await lock(right)).status, 204);
      await order(admin, 'pinned');
      assert.equal((await scoped.fetchTasks(CHANNEL, { workerId: right })).length, 1);
    });

    it('lets the old release finish the tasks of the old deployment while the new one takes the new', async () => {
      const instances = [];
      const workers = [];
      for (const version of ['1.0.0', '1.1.0']) {
        await admin.deploy(shop({ module: 'rolling', version, task: `release: "${digestOf(version)}"` }));
        workers.push(
          await register(worker, (await admit(admin, 'rolling', { digest: digestOf(version) })).id, 5),
        );
        instances.push(await order(admin, 'rolling'));
      }
      for (const [index, workerId] of workers.entries()) {
        const tasks = await worker.fetchTasks(CHANNEL, { workerId });
        assert.deepEqual(
          tasks.map((task) => task.instanceId),
          [instances[index]],
        );
      }
    });

    it('refuses a release that must not repeat its work on a channel that would repeat it', async () => {
      const release = await admit(admin, 'unsafe', { capabilities: [{ channel: CHANNEL, effect: 'once' }] });
      const workerId = await register(worker, release.id);
      await admin.deploy(shop({ module: 'unsafe' }));
      await refused(
        worker.post(FETCH, { workerId, channels: [CHANNEL] }),
        422,
        'SUTRA.WORKER.EFFECT_MISMATCH',
      );
      const request = { release: release.id, channels: [CHANNEL], capacity: 1 };
      await refused(worker.post('/sutra/workers', request), 422, 'SUTRA.WORKER.EFFECT_MISMATCH');
    });

    it('ends the locks of a revoked worker, and refuses every call of it', async () => {
      await admin.deploy(shop({ module: 'revoked' }));
      const release = await admit(admin, 'revoked');
      const [workerId, next] = [await register(worker, release.id), await register(worker, release.id)];
      await order(admin, 'revoked');
      const task = await worker.fetchTask(CHANNEL, { workerId, lockDuration: 'PT1H' });
      const full = worker.post(FETCH, { workerId, channels: [CHANNEL] });
      await order(admin, 'revoked').then((id) => admin.post(`/sutra/instances/${id}/cancel`, {}));
      const { body } = await admin.call('POST', `/admin/workers/${workerId}/revoke`);
      assert.deepEqual([body.status, body.activeLocks], ['revoked', 0]);
      const again = await worker.fetchTask(CHANNEL, { workerId: next });
      assert.deepEqual([again.id, again.attempts], [task.id, 2]);
      await refused(full, 409, 'SUTRA.WORKER.REVOKED');
      const proof = { workerId, lockToken: task.lockToken };
      for (const [path, more] of [
        ['complete', {}],
        ['failure', { errorMessage: 'no' }],
        ['bpmn-error', { errorCode: 'NO' }],
        ['extend-lock', { lockDuration: 'PT1M' }],
        ['unlock', {}],
        ['progress', { progress: 1 }],
        ['credentials', { slot: 'api' }],
      ] as const) {
        await refused(
          worker.post(`/sutra/external-tasks/${task.id}/${path}`, { ...proof, ...more }),
          409,
          'SUTRA.WORKER.REVOKED',
        );
      }
      await refused(
        worker.post('/sutra/external-tasks/complete', { workerId, tasks: [{ id: task.id }] }),
        409,
        'SUTRA.WORKER.REVOKED',
      );
    });

    it('does not hand out a task with effect once again when its worker is revoked', async () => {
      await admin.deploy(shop({ module: 'paid', task: 'effect: once' }));
      const release = await admit(admin, 'paid', { capabilities: [{ channel: CHANNEL, effect: 'once' }] });
      const [workerId, next] = [await register(worker, release.id), await register(worker, release.id)];
      await order(admin, 'paid');
      const task = await worker.fetchTask(CHANNEL, { workerId, lockDuration: 'PT1H' });
      await admin.call('POST', `/admin/workers/${workerId}/revoke`);
      await eventually(
        async () => (await admin.get(`/sutra/external-tasks/${task.id}`)).body.state === 'failed',
      );
      assert.deepEqual(await worker.fetchTasks(CHANNEL, { workerId: next, ...AT_ONCE }), []);
    });

    it('revokes the workers of a withdrawn release, and takes no new one', async () => {
      const release = await admit(admin, 'withdrawn');
      const workerId = await register(worker, release.id);
      assert.notEqual((await admin.call('DELETE', `/admin/releases/${release.id}`)).body.withdrawnAt, null);
      await refused(worker.post(FETCH, { workerId, channels: [CHANNEL] }), 409, 'SUTRA.WORKER.REVOKED');
      await refused(
        worker.post('/sutra/workers', { release: release.id, channels: [CHANNEL], capacity: 1 }),
        404,
        'SUTRA.RELEASE.NOT_FOUND',
      );
      const { digest, tenant, module } = release;
      await refused(
        admin.post('/admin/releases', { digest, tenant, module, capabilities: [CHANNEL] }),
        409,
        'SUTRA.RELEASE.CONFLICT',
      );
    });

    it('lists workers newest first, by filter and in pages', async () => {
      const release = await admit(admin, 'listed');
      const ids = [];
      for (let count = 0; count < 3; count += 1) ids.unshift(await register(worker, release.id));
      await worker.call('DELETE', `/sutra/workers/${ids[1]}`);
      const list = async (query) => (await admin.get(`/sutra/workers?${query}`)).body;
      const idsOf = async (query) => (await list(query)).workers.map(({ id }) => id);
      assert.deepEqual(await idsOf(`release=${release.digest}&status=active`), [ids[0], ids[2]]);
      assert.deepEqual(await idsOf(`module=listed&channel=other`), []);
      const { nextCursor, workers } = await list(`release=${release.id}&channel=${CHANNEL}&limit=2`);
      assert.deepEqual(
        [workers[0].principalId, workers[0].tenant, workers[0].module],
        [worker.id, 'test', 'listed'],
      );
      assert.deepEqual(await idsOf(`release=${release.id}&cursor=${nextCursor}`), [ids[2]]);
    });

    it('forgets silent workers and withdrawn releases after a week, but no worker that calls or holds a lock', async () => {
      await admin.deploy(shop({ module: 'old' }));
      const release = await admit(admin, 'old');
      const withdrawn = await admit(admin, 'old', { digest: digestOf('gone') });
      await admin.call('DELETE', `/admin/releases/${withdrawn.id}`);
      const [silent, busy, calling] = [
        await register(worker, release.id),
        await register(worker, release.id),
        await register(worker, release.id),
      ];
      await order(admin, 'old');
      await worker.fetchTask(CHANNEL, { workerId: busy });
      const weekAgo = database.knex.raw(`now() - interval '7 days'`);
      await database.knex('worker').where({ module: 'old' }).update({ last_contact_at: weekAgo });
      await database.knex('worker_release').where({ id: withdrawn.id }).update({ withdrawn_at: weekAgo });
      await worker.fetchTasks(CHANNEL, { workerId: calling, ...AT_ONCE });
      await new Retention({ database, settings: testSettings, log: silentLog }).sweep();
      // The engine's own first sweep comes at a random time, and may be the one that deletes them.
      const idsIn = (table) => database.knex(table).where({ module: 'old' }).orderBy('id').pluck('id');
      await eventually(
        async () => (await idsIn('worker')).length + (await idsIn('worker_release')).length <= 3,
      );
      assert.deepEqual(
        [await idsIn('worker'), await idsIn('worker_release')],
        [[busy, calling].sort(), [release.id]],
      );
      await refused(
        worker.post(FETCH, { workerId: silent, channels: [CHANNEL] }),
        409,
        'SUTRA.WORKER.REVOKED',
      );
    });
  });
}
