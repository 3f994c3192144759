import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { listTenants } from '../../../../engine/store/tenant-list.ts';
import { sutraOrThrow } from '../../../support/command.ts';
import { testDatabases } from '../../../support/database.ts';
import { ADMIN_KEY, principalWith } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';
import { order, startTenants } from './two-tenants.ts';

const IDLE = { instances: 0, tasks: 0, deliveries: 0, schedules: 0, started: 0, completed: 0, share: 0 };

for (const target of testDatabases()) {
  describe(`the list of tenants on ${target.name}`, () => {
    let database, admin;
    const sql = (text) => database.run({ name: '', text }, []);
    const list = async (caller = admin, query = '') =>
      (await checkedCall(admin.url)('GET', `/sutra/tenants${query}`, { headers: caller.headers })).json;
    const work = async (channel) => admin.complete(await admin.fetchTask(channel), {});

    before(async () => {
      database = await target.open();
      admin = await startTenants(database);
      for (const module of ['shop', 'bank']) await order(admin, { tenant: 'acme', module });
      await work('work');
      await admin.post('/sutra/jobs', { tenant: 'jobs', channel: 'print', input: {} });
      await work('print');
      await admin.post('/sutra/jobs', { tenant: 'jobs', channel: 'print', input: {}, delay: 'PT1H' });
      const schedule = { tenant: 'yearly', cron: '0 0 30 6 *', channel: 'report', input: {} };
      await admin.call('PUT', '/sutra/schedules/report', schedule);
    });
    after(() => admin.stop());

    it('has every tenant with its live work and its share, also one without a package', async () => {
      assert.deepEqual((await list()).tenants, [
        { ...IDLE, tenant: 'acme', instances: 2, tasks: 3, started: 2, completed: 1, share: 0.75 },
        { ...IDLE, tenant: 'jobs', tasks: 1, completed: 1, share: 0.25 },
        { ...IDLE, tenant: 'yearly', schedules: 1 },
        { ...IDLE, tenant: 'zeta' },
      ]);
    });

    it("shows a caller only its scope, and no share of the others' load", async () => {
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'acme', module: 'shop' }]);
      assert.deepEqual(
        (await list(viewer)).tenants.map(({ tenant, instances, started, share }) => [
          tenant,
          instances,
          started,
          share,
        ]),
        [['acme', 1, 1, 1]],
      );
    });

    it('counts all kinds of work over one shorter period, if one has too many rows', async () => {
      await sql(`UPDATE receipt SET created_at = created_at - interval '30 minutes'`);
      await sql(`UPDATE task_attempt SET ended_at = ended_at - interval '30 minutes'`);
      await order(admin, { tenant: 'zeta', module: 'shop' });
      const { tenants } = await listTenants(database, null, 3_600_000, 2);
      assert.deepEqual(
        tenants.map(({ started, completed }) => [started, completed]),
        [
          [1, 0],
          [0, 0],
          [0, 0],
          [1, 0],
        ],
      );
      assert.equal((await list()).tenants[0].completed, 1);
      assert.equal((await list(admin, '?minutes=20')).tenants[0].completed, 0);
    });

    it('is printed by the command, which says what it could not count', async () => {
      // A task that an earlier release stored leaves a receipt, which names no tenant.
      await sql(`INSERT INTO receipt (task_id, generation, outcome, channel, instance_id)
        VALUES (gen_random_uuid(), 1, 'completed', 'work', gen_random_uuid())`);
      const args = ['tenant', 'list', '--url', admin.url];
      const { stdout, stderr } = await sutraOrThrow(args, { ADMIN_API_KEY: ADMIN_KEY });
      assert.match(stdout, /^TENANT +INSTANCES +TASKS +DELIVERIES +SCHEDULES +STARTED +COMPLETED +SHARE\n/);
      assert.match(stdout, /^zeta +1 +2 +0 +0 +1 +0 +\d\d%$/m);
      assert.match(stderr, /count for no tenant, because their instances are deleted: 1\./);
    });
  });
}
