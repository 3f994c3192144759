import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly, testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import {
  admit,
  CHANNEL,
  digestOf,
  metric,
  order,
  refused,
  register,
  shop,
  untilWaiting,
} from '../../../support/releases.ts';
import { checkedCall } from '../../fixture.ts';

const AT_ONCE = { asyncResponseTimeout: 'PT0S' };

const gauge = (engine, name, module) =>
  metric(engine, `sutra_task_queue_${name}{tenant="test",module="${module}",channel="${CHANNEL}"}`);
const unservedCount = (engine, reason) => metric(engine, `sutra_task_queues_unserved{reason="${reason}"}`);

/** A reading may be reused for a moment, so this waits for the expected one. */
function untilBacklog(engine, module, expected) {
  let queue;
  return eventually(
    async () => {
      [queue] = (await engine.get(`/sutra/backlog?module=${module}`)).body.queues;
      return Object.entries(expected).every(([field, value]) => queue?.[field] === value) && queue;
    },
    () => `${JSON.stringify(expected)}, but it is ${JSON.stringify(queue)}`,
    20_000,
  );
}

for (const target of testDatabases()) {
  describe(`the backlog on ${target.name}`, () => {
    let database, admin;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database });
    });
    after(() => admin.stop());

    const workerOf = (module) => principalWith(admin, [{ role: 'worker', tenant: 'test', module }]);

    it('counts ready and locked tasks over the versions of a module, and no delayed or terminal one', async () => {
      await admin.deploy(shop({ module: 'counts' }));
      assert.match(
        (await admin.get('/metrics')).body,
        /^sutra_task_queue_entries\{tenant="test",module="counts",channel="record@1.0.0"\} 0$/m,
      );
      for (let count = 0; count < 4; count += 1) await order(admin, 'counts');
      await admin.deploy(shop({ module: 'counts', version: '1.1.0' }));
      await order(admin, 'counts');
      const worker = await workerOf('counts');
      const [delayed, terminal] = await worker.fetchTasks(CHANNEL, { maxTasks: 3 });
      for (const [{ id }, more] of [
        [delayed, { retryTimeout: 'PT1H' }],
        [terminal, { retries: 0 }],
      ]) {
        await worker.post(`/sutra/external-tasks/${id}/failure`, {
          workerId: 'worker-1',
          errorMessage: 'no',
          ...more,
        });
      }
      await database.knex.raw(
        `UPDATE external_task SET visible_at = now() - interval '1 hour' WHERE id = (SELECT id FROM external_task WHERE generation = 0 LIMIT 1)`,
      );
      await eventually(async () => (await gauge(admin, 'oldest_age_seconds', 'counts')) >= 3_600);
      assert.deepEqual(
        [await gauge(admin, 'entries', 'counts'), await gauge(admin, 'locked', 'counts')],
        [2, 1],
      );
      const { json } = await checkedCall(admin.url)('GET', `/sutra/backlog?channel=${CHANNEL}`, {
        headers: admin.headers,
      });
      assert.deepEqual(
        [json.total, json.ready, json.locked, Math.floor(json.oldestAgeSeconds / 60)],
        [3, 2, 1, 60],
      );
    });

    it('tells a module without workers from a channel without one, and forgets a silent worker', async () => {
      await admin.deploy(shop({ module: 'lonely' }));
      await order(admin, 'lonely');
      await untilBacklog(admin, 'lonely', { ready: 1, unserved: 'no_worker' });
      assert.deepEqual(
        [await unservedCount(admin, 'no_worker'), await unservedCount(admin, 'no_supporting_worker')],
        [1, 0],
      );
      const worker = await workerOf('lonely');
      await worker.fetchTasks('record@2.0.0', AT_ONCE);
      await untilBacklog(admin, 'lonely', { unserved: 'no_supporting_worker' });
      const { id } = await worker.fetchTask(CHANNEL);
      await worker.post(`/sutra/external-tasks/${id}/unlock`, { workerId: 'worker-1' });
      await untilBacklog(admin, 'lonely', { ready: 1, unserved: null });
      await admin.get('/sutra/workers');
      await database.knex.raw(`UPDATE poller SET last_contact_at = now() - interval '61 seconds'`);
      await untilBacklog(admin, 'lonely', { unserved: 'no_worker' });
      assert.deepEqual((await admin.get('/sutra/workers')).body.workers, []);
    });

    it('counts a worker that is too busy to fetch as present', async () => {
      await admin.deploy(shop({ module: 'busy' }));
      await Promise.all([order(admin, 'busy'), order(admin, 'busy')]);
      await (await workerOf('busy')).fetchTask(CHANNEL);
      await admin.get('/sutra/workers');
      await database.knex('poller').delete();
      await untilBacklog(admin, 'busy', { ready: 1, locked: 1, unserved: null });
    });

    it('needs a worker of the pinned release that is not revoked', async () => {
      await admin.deploy(shop({ module: 'pinned', task: `release: "${digestOf('pinned')}"` }));
      const worker = await workerOf('pinned');
      const workerId = await register(worker, (await admit(admin, 'pinned')).id);
      for (const id of ['plain', workerId]) await worker.fetchTasks(CHANNEL, { workerId: id, ...AT_ONCE });
      await order(admin, 'pinned');
      await untilBacklog(admin, 'pinned', { ready: 1, unserved: null });
      await admin.call('POST', `/admin/workers/${workerId}/revoke`);
      await untilBacklog(admin, 'pinned', { unserved: 'no_supporting_worker' });
    });

    it('lists a polling worker once, with all its channels, after the registered ones', async () => {
      await admin.deploy(shop({ module: 'listed' }));
      const worker = await workerOf('listed');
      const registered = await register(worker, (await admit(admin, 'listed')).id, 4);
      await worker.fetchTasks(CHANNEL, { workerId: registered, ...AT_ONCE });
      await worker.fetchTasks('mail', { workerId: 'mailer', maxTasks: 3, ...AT_ONCE });
      await worker.fetchTasks(CHANNEL, { workerId: 'mailer', maxTasks: 7, ...AT_ONCE });
      const list = async (query) =>
        (
          await checkedCall(admin.url)('GET', `/sutra/workers?module=listed&${query}`, {
            headers: admin.headers,
          })
        ).json;
      const first = await list('limit=1');
      const second = await list(`cursor=${first.nextCursor}`);
      assert.deepEqual(
        [...first.workers, ...second.workers].map(({ id, kind, channels, slots, principalId, isPresent }) => [
          id,
          kind,
          channels,
          slots,
          principalId,
          isPresent,
        ]),
        [
          [registered, 'registered', [CHANNEL], 4, worker.id, true],
          ['mailer', 'polling', ['mail', CHANNEL], 7, worker.id, true],
        ],
      );
      assert.deepEqual((await list('present=false')).workers, []);
    });

    it('shows a tenant nothing of another, and answers 404 for a channel that it does not have', async () => {
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'other' }]);
      assert.deepEqual((await viewer.get('/sutra/backlog')).body, {
        total: 0,
        workable: 0,
        runnable: 0,
        paused: 0,
        ready: 0,
        locked: 0,
        oldestAgeSeconds: 0,
        queues: [],
      });
      assert.deepEqual((await viewer.get('/sutra/workers')).body.workers, []);
      await refused(viewer.get(`/sutra/backlog?channel=${CHANNEL}`), 404, 'SUTRA.WORKER.CHANNEL_UNKNOWN');
      await refused(
        admin.get(`/sutra/backlog?channel=${CHANNEL},recrod`),
        404,
        'SUTRA.WORKER.CHANNEL_UNKNOWN',
      );
    });

    it('leaves its gauges out of a scrape while it cannot count, and serves the others', async () => {
      await database.knex.raw('ALTER TABLE external_task RENAME TO away');
      try {
        const text = await eventually(async () => {
          const { body } = await admin.get('/metrics');
          return !/^sutra_task_queue/m.test(body) && body;
        });
        assert.match(text, /^sutra_fetches_waiting 0$/m);
      } finally {
        await database.knex.raw('ALTER TABLE away RENAME TO external_task');
      }
      assert.equal(await gauge(admin, 'entries', 'counts'), 2);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`the backlog on two replicas of ${target.name}`, () => {
    it('is right at the first scrape of a new replica, which learns of a fetch that waits on the other', async (t) => {
      const stored = await target.createInProcess();
      const engines = [await TestEngine.start({ database: await stored.open() })];
      t.after(async () => {
        for (const engine of engines) await engine.stop();
        await stored.drop();
      });
      const [one] = engines;
      await one.deploy(shop({ module: 'shared' }));
      await order(one, 'shared');
      await one.engine.database.knex.raw(`INSERT INTO external_task
        SELECT (jsonb_populate_record(t, jsonb_build_object('id', gen_random_uuid()))).* FROM external_task AS t, generate_series(1, 12000)`);
      const waiting = one.fetchTasks('mail', { workerId: 'mailer', asyncResponseTimeout: 'PT30S' });
      await untilWaiting(one, 1);
      const other = await TestEngine.start({ database: await stored.open() });
      engines.push(other);
      assert.deepEqual(
        [await gauge(other, 'entries', 'shared'), await unservedCount(other, 'no_supporting_worker')],
        [12_001, 1],
      );
      await one.fetchTasks('later', { workerId: 'latecomer', ...AT_ONCE });
      await eventually(async () => (await other.get('/sutra/workers')).body.workers.length === 2);
      await engines.shift().stop();
      assert.deepEqual(await waiting, []);
    });
  });
}
