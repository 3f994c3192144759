/** Workers that hold a removed tenant's tasks are told why they must stop. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Worker } from '../../../worker/index.ts';
import { TASKS } from '../../server/api/tenants/two-tenants.ts';
import { project, shown, WEAVE } from '../../server/api/weave/project.ts';
import { anyDatabase } from '../../support/database.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { nextEvent } from '../../worker/watching.ts';
import { ok } from '../erasure/people.ts';
import { remove, replicas, untilDone } from './tenant-data.ts';

for (const target of anyDatabase()) {
  describe(`the workers of a removed tenant on ${target.name}`, () => {
    const { open } = replicas(target);

    it('get the cause for its tasks in a batch, whose other tasks complete', async () => {
      const engine = await open();
      for (const tenant of ['acme', 'zeta'])
        await ok(engine, 'POST', '/sutra/jobs', { tenant, channel: 'mail', input: 1 });
      const held = await engine.fetchTasks('mail', { maxTasks: 2 });
      held.sort((one, other) => one.tenant.localeCompare(other.tenant));
      await untilDone(engine, (await remove(engine, 'acme')).operationId);
      const ids = [...held.map(({ id }) => id), crypto.randomUUID()];
      const tasks = ids.map((id) => ({ id, result: {} }));
      const body = await ok(engine, 'POST', `${TASKS}/complete`, { workerId: 'worker-1', tasks });
      assert.deepEqual(
        body.tasks.map(({ error }) => error?.attributes.causeCode ?? error?.code),
        ['SUTRA.TENANT.REMOVED', undefined, 'SUTRA.EXTERNAL_TASK.NOT_FOUND'],
      );
    });

    it('abort their handlers, also if they have no other tenant', async () => {
      const admin = await open({}, startSecured);
      const { headers } = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]);
      await ok(admin, 'POST', '/sutra/jobs', { tenant: 'acme', channel: 'mail', input: 1 });
      let reason;
      const mail = async (_task, context) => {
        await remove(admin, 'acme');
        await context.progress(1).catch(() => {});
        ({ reason } = context.signal);
      };
      const worker = new Worker({
        transport: 'poll',
        baseUrl: admin.url,
        headers,
        channels: { mail },
        lockDuration: 'PT10M',
        log() {},
      });
      const lost = nextEvent(worker, 'lock-lost');
      await worker.start();
      const { code } = await lost.finally(() => worker.stop());
      assert.deepEqual(
        [code, reason.name, reason.why],
        ['SUTRA.TENANT.REMOVED', 'WithdrawnError', 'cancelled'],
      );
    });

    for (const transport of ['poll', 'stream'])
      it(`are warned by ${transport} if their key has another tenant too, and other workers are not`, async () => {
        const admin = await open({}, startSecured);
        const gone = `gone-${transport}`;
        const keyOf = async (...tenants) =>
          (
            await principalWith(
              admin,
              tenants.map((tenant) => ({ role: 'worker', tenant })),
            )
          ).headers;
        const [shared, own] = [await keyOf(gone, 'zeta'), await keyOf('zeta')];
        await remove(admin, gone);
        const linesWith = async (headers) => {
          const lines = [];
          const log = (line) => lines.push(line);
          const worker = new Worker({
            baseUrl: admin.url,
            headers,
            transport,
            channels: { mail: () => 1 },
            log,
          });
          const completed = nextEvent(worker, 'completed');
          await ok(admin, 'POST', '/sutra/jobs', { tenant: 'zeta', channel: 'mail', input: 1 });
          await worker.start();
          await completed.finally(() => worker.stop());
          return lines.filter((line) => line.includes('TENANT'));
        };
        assert.deepEqual([await linesWith(own), await linesWith(admin.headers)], [[], []]);
        assert.match(
          (await linesWith(shared)).join('\n'),
          RegExp(`^.*TENANT.REMOVED: .* of ${gone} here.*$`),
        );
        assert.equal(admin.log.lines.filter((line) => line.includes('worker.tenants-left')).length, 1);
      });

    it('are forbidden in the Weave protocol', async () => {
      const admin = await open({ env: WEAVE }, startSecured);
      const worker = await principalWith(
        admin,
        ['test', 'zeta'].map((tenant) => ({ role: 'worker', tenant })),
      );
      const shop = await project(admin, worker, 'shop');
      await shop.start();
      const lease = await shop.take();
      await remove(admin, 'test');
      for (const answer of [await shop.claim(), await shop.complete(lease)]) {
        assert.equal(shown(answer), '403 WV-FORBIDDEN');
        assert.match(answer.body.message, /SUTRA.TENANT.REMOVED/);
      }
    });
  });
}
