/** What workers ask for and use below the ceilings, and who was refused. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Worker } from '../../../../worker/index.ts';
import { sutra } from '../../../support/command.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { call, flows, packageFiles, start } from '../../../support/packages.ts';
import { ADMIN_KEY, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';

const files = packageFiles({
  channels: [
    '  - { name: orders, transport: http, bind: "POST /channels/orders", ack-mode: on-persist }',
    '  - { name: work, transport: pull }',
  ].join('\n'),
  processes: {
    order: `${start('orders')}${call('ask', 'work')}<endEvent id="end"/>${flows('start -> ask', 'ask -> end')}`,
  },
});
const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
const FETCH = '/sutra/external-tasks/fetch-and-lock';

async function ceiling(caller, name, query = '') {
  const { body } = await caller.get(`/sutra/ceilings${query}`);
  return body.ceilings.find(({ key }) => key.endsWith(name));
}

for (const target of testDatabases()) {
  describe(`the use of ceilings on ${target.name}`, () => {
    let store, admin, worker, tenant;
    const sql = (text) => admin.engine.database.run({ name: '', text }, []);
    before(async () => {
      store = await target.createInProcess();
      admin = await startSecured({ database: await store.open({ poolMax: 4 }), env });
      await admin.deploy(files);
      [{ tenant }] = (await admin.get('/sutra/deployments')).body.deployments;
      worker = await principalWith(admin, [{ role: 'worker', tenant }], { name: 'scoring' });
    });
    after(async () => {
      await admin.stop();
      await store.drop();
    });

    it('has what workers asked for, and what they used', async () => {
      await admin.post('/channels/orders', {});
      const task = await worker.fetchTask('work', { lockDuration: 'PT5M' });
      const lock = { workerId: 'worker-1', lockToken: task.lockToken };
      await worker.post(`/sutra/external-tasks/${task.id}/extend-lock`, { ...lock, lockDuration: 'PT20M' });
      await worker.post(`/sutra/external-tasks/${task.id}/failure`, {
        ...lock,
        errorMessage: 'no',
        retryTimeout: 'PT0.02S',
      });
      await sql(`UPDATE external_task SET visible_at = now()`);
      const again = await worker.fetchTask('work', { lockDuration: 'PT5M' });
      // Without its copy in the row cache, the completion reads when the lock began.
      await sql(`UPDATE external_task SET locked_at = now() - interval '3 hours'`);
      for (const _ of ['once', 'repeated']) assert.equal((await worker.complete(again, {})).status, 200);
      await worker.fetchTasks('work', { asyncResponseTimeout: 'PT0S' });

      const locks = await ceiling(admin, 'max-lock-duration');
      assert.equal(locks.value, 'PT1H');
      assert.deepEqual(locks.asked, { count: 3, p50: 'PT5M', p95: 'PT20M', max: 'PT20M' });
      assert.equal(locks.used.count, 2);
      assert.match(locks.used.max, /^PT3H/);
      const waits = await ceiling(admin, 'max-async-response-timeout');
      assert.deepEqual([waits.asked.count, waits.asked.max, waits.used.count], [3, 'PT10S', 3]);
      const { asked, used } = await ceiling(admin, 'max-retry-timeout');
      assert.deepEqual(
        [asked, used.max],
        [{ count: 1, p50: 'PT0.02S', p95: 'PT0.02S', max: 'PT0.02S' }, 'PT0.02S'],
      );
      assert.equal((await ceiling(admin, 'max-tasks')).asked, null);
    });

    it('names who was refused, through every API', async (test) => {
      const refusal = await worker.post(FETCH, {
        workerId: 'native',
        channels: ['work'],
        lockDuration: 'PT2H',
      });
      assert.equal(refusal.body.attributes.ceiling, 'sutra.external-task.max-lock-duration');
      await worker.post(FETCH, { workerId: 'native', channels: ['work'], lockDuration: 'PT90M' });
      await worker.post(FETCH, { workerId: 'too-short', channels: ['work'], lockDuration: 'PT0S' });
      await worker.post(FETCH, { workerId: 'a\u0007'.repeat(200), channels: ['work'], lockDuration: 'P9D' });
      const topics = [{ topicName: 'work', lockDuration: 3 * 3_600_000 }];
      await worker.post('/engine-rest/external-task/fetchAndLock', {
        workerId: 'seven',
        maxTasks: 1,
        topics,
      });
      await worker.post('/v2/jobs/activation', {
        worker: 'eight',
        type: 'work',
        maxJobsToActivate: 1,
        timeout: 4 * 3_600_000,
      });
      const entry = { id: crypto.randomUUID(), errorMessage: 'no', retryTimeout: 'P2D' };
      await worker.post('/sutra/external-tasks/failure', { workerId: 'many', tasks: [entry] });

      const { refused, refusedCount } = await ceiling(admin, 'max-lock-duration');
      assert.deepEqual(
        refused.map((row) => [row.workerId, row.principal, row.tenant, row.mostAsked, row.count]).sort(),
        [
          ['eight', 'PT4H', 1],
          ['native', 'PT2H', 2],
          ['seven', 'PT3H', 1],
        ].map(([id, ...rest]) => [id, 'scoring', tenant, ...rest]),
      );
      assert.equal(refusedCount, 4);
      assert.deepEqual(
        (await ceiling(admin, 'max-retry-timeout')).refused.map((row) => row.workerId),
        ['many'],
      );

      const streaming = new Worker({
        ...{ baseUrl: admin.url, headers: worker.headers, workerId: 'streaming', transport: 'stream' },
        ...{ lockDuration: 'PT5H', channels: { work: () => ({}) } },
      });
      test.after(() => streaming.stop());
      void Promise.resolve(streaming.start()).catch(() => {});
      await eventually(
        async () => (await ceiling(admin, 'max-lock-duration')).refused[0].workerId === 'streaming',
      );
    });

    it('shows a tenant its own workers, and a worker nothing', async () => {
      await admin.post(FETCH, { workerId: 'of-all', channels: ['work'], lockDuration: 'PT2H' });
      const own = await ceiling(
        await principalWith(admin, [{ role: 'viewer', tenant }]),
        'max-lock-duration',
      );
      assert.deepEqual(
        [own.asked.count, own.refused.some(({ workerId }) => workerId === 'of-all')],
        [3, false],
      );
      const other = await ceiling(
        await principalWith(admin, [{ role: 'viewer', tenant: 'other' }]),
        'max-lock-duration',
      );
      assert.deepEqual(
        [other.value, other.asked.count, other.used.max, other.refused],
        ['PT1H', 0, null, []],
      );
      assert.equal((await worker.get('/sutra/ceilings')).status, 403);
    });

    it('is printed by the command', async () => {
      const { stdout } = await sutra(['worker', 'ceilings', '--url', admin.url], {
        ENGINE_API_KEY: ADMIN_KEY,
      });
      assert.match(stdout, /^external-task.max-lock-duration +PT1H +PT5M\/PT20M\/PT20M +PT\S+ +\d+$/m);
      assert.match(
        stdout,
        new RegExp(`^external-task.max-lock-duration +native +scoring +${tenant} +PT2H +2 `, 'm'),
      );
    });

    it('keeps to the period, and counts but does not name a flood of workers', async () => {
      await sql(`UPDATE ceiling_use SET hour = hour - interval '30 hours'`);
      for (let n = 0; n < 70; n += 1)
        await worker.post(FETCH, { workerId: `w${n}`, channels: ['work'], maxTasks: 101 + n });
      const { refusedCount, refused } = await ceiling(admin, 'max-tasks');
      assert.deepEqual([refusedCount, refused.length], [70, 20]);
      assert.equal((await ceiling(admin, 'max-lock-duration')).asked.count, 0);
      assert.equal((await ceiling(admin, 'max-lock-duration', '?hours=31')).asked.count, 3);
      assert.equal((await admin.get('/sutra/ceilings?hours=169')).status, 400);
    });

    if (target.name !== 'embedded')
      it("has another replica's counts, which deletes the old ones and the oldest refusals", async () => {
        await sql(`UPDATE ceiling_use SET hour = hour - interval '8 days'`);
        await sql(
          `INSERT INTO ceiling_use SELECT now(), 'x', 'refused', 'flood', '', n::text, 0, 1, 1, now() FROM generate_series(1, 2100) AS n`,
        );
        const other = await startSecured({ database: await store.open({ poolMax: 2 }) });
        await new SignedIn(other, worker.key).fetchTasks('work', {
          lockDuration: 'PT7M',
          asyncResponseTimeout: 'PT0S',
        });
        await other.stop();
        assert.equal((await ceiling(admin, 'max-lock-duration')).asked.max, 'PT7M');
        assert.deepEqual(await sql('SELECT count(*)::integer FROM ceiling_use'), [{ count: 2_003 }]);
      });
  });
}
