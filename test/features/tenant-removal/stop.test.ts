/** Once a removal has answered, nothing of its tenant acts or lands, and the other tenants go on. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { WebSocket } from 'ws';
import { stopTenant } from '../../../engine/store/removal/removed-tenants.ts';
import { assertRefused, TASKS } from '../../server/api/tenants/two-tenants.ts';
import { anyDatabase, postgresqlOnly, testDatabases } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { ok, rows, start } from '../erasure/people.ts';
import { extras, remove, replicas, sql, untilDone } from './tenant-data.ts';

const NOBODY = { authority: null, actorName: null };
const assertRemoved = (answer) => assertRefused(answer, 410, 'SUTRA.TENANT.REMOVED');
const fetchNow = (caller) =>
  caller.post(`${TASKS}/fetch-and-lock`, {
    workerId: 'worker-1',
    channels: ['keyed'],
    asyncResponseTimeout: 'PT0S',
  });
const filesOf = (tenant) => ({
  files: Object.entries(extras(tenant)).map(([path, text]) => ({ path, text })),
});
const job = (tenant?: string) => ({ tenant, channel: 'mail', input: 1 });

async function deployBoth(engine, receiver?: string) {
  for (const tenant of ['acme', 'zeta']) await engine.deploy(extras(tenant, receiver));
}

async function startReceiver(t) {
  const paths = [];
  const server = createServer((request, response) => {
    paths.push(request.url);
    response.writeHead(200, { connection: 'close' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { paths, url: `http://127.0.0.1:${server.address().port}` };
}

for (const target of testDatabases()) {
  describe(`a removed tenant on ${target.name}`, () => {
    const { open } = replicas(target);

    it('is refused to senders, workers and deployers while the others go on, and can be admitted again', async () => {
      const env = {
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
      };
      const admin = await open({ env }, startSecured);
      await deployBoth(admin);
      const roles = (tenant) => ['worker', 'producer', 'deployer'].map((role) => ({ role, tenant }));
      const own = await principalWith(admin, roles('acme'));
      const other = await principalWith(admin, roles('zeta'));
      const both = await principalWith(admin, [...roles('acme'), ...roles('zeta')]);
      for (const key of [1, 2]) await ok(own, 'POST', '/acme/extras', { key });
      const held = await both.fetchTask('keyed');
      await ok(other, 'POST', '/zeta/extras', { key: 1 });
      await ok(own, 'POST', '/sutra/jobs', job());
      const principals = await rows(admin, 'principal ORDER BY id');

      const waiting = own.post(`${TASKS}/fetch-and-lock`, {
        workerId: 'worker-2',
        channels: ['out'],
        asyncResponseTimeout: 'PT20S',
      });
      const stream = new WebSocket(`${admin.url.replace('http', 'ws')}/sutra/streams`, {
        headers: own.headers,
      });
      await once(stream, 'open');
      const closed = once(stream, 'close');

      const { operationId } = await remove(admin, 'acme');
      await closed;
      assert.deepEqual((await waiting).body.tasks ?? [], []);
      assertRemoved(await own.get('/sutra/streams'));
      assertRemoved(
        await admin.post('/v2/jobs/activation', {
          type: 'keyed',
          timeout: 1000,
          maxJobsToActivate: 1,
          tenantIds: ['acme'],
        }),
      );
      for (const caller of [admin, own, both]) {
        assertRemoved(await caller.post('/acme/extras', { key: 3 }));
        assertRemoved(
          await caller.post('/sutra/messages/batch', {
            path: '/acme/extras',
            messages: [{ body: '{}', idempotencyKey: 'a' }],
          }),
        );
        assertRemoved(await caller.post('/sutra/jobs', job('acme')));
        assertRemoved(await caller.post('/sutra/processes/later/start?tenant=acme', {}));
        assertRemoved(await caller.post('/sutra/signals/news?tenant=acme', {}));
        assertRemoved(await caller.post('/admin/deployments', filesOf('acme')));
        assertRemoved(await caller.post('/engine-rest/message', { messageName: 'orders', tenantId: 'acme' }));
        assertRemoved(await caller.post('/v2/signals/broadcast', { signalName: 'news', tenantId: 'acme' }));
      }
      assertRemoved(
        await admin.call('PUT', '/admin/data-stores/stock/records/nails?tenant=acme', { value: 1 }),
      );
      assertRemoved(await admin.call('PUT', '/sutra/schedules/daily', { cron: '0 0 * * *', ...job('acme') }));
      assertRemoved(await fetchNow(own));
      assertRemoved(await own.complete(held, {}));
      const withdrawn = await both.complete(held, {});
      assertRefused(withdrawn, 409, 'SUTRA.EXTERNAL_TASK.WITHDRAWN');
      assert.equal(withdrawn.body.attributes.causeCode, 'SUTRA.TENANT.REMOVED');
      assertRefused(await other.complete(held, {}), 404, 'SUTRA.EXTERNAL_TASK.NOT_FOUND');
      const poll = (...filters) =>
        both.post('/engine-rest/external-task/fetchAndLock', {
          workerId: 'worker-3',
          maxTasks: 1,
          topics: filters.map((tenantIdIn, index) => ({
            topicName: `idle-${index}`,
            lockDuration: 1000,
            tenantIdIn,
          })),
        });
      assertRemoved(await poll(['acme'], ['acme']));
      assert.equal((await poll(['acme', 'zeta'])).status, 200);
      assert.equal((await poll(['acme'], undefined)).status, 200);
      assertRefused(await other.post('/sutra/signals/news?tenant=acme', {}), 404, 'SUTRA.TENANT.NOT_FOUND');
      assertRefused(await both.post('/sutra/jobs', job()), 409, 'SUTRA.TENANT.AMBIGUOUS');
      const { tasks } = (await fetchNow(both)).body;
      assert.deepEqual(
        tasks.map(({ tenant }) => tenant),
        ['zeta'],
      );
      assert.equal((await both.complete(tasks[0], {})).status, 200);

      await untilDone(admin, operationId);
      assert.equal((await remove(admin, 'acme')).operationId, operationId);
      assert.deepEqual(await rows(admin, 'principal ORDER BY id'), principals);
      const { warnings } = await ok(admin, 'POST', '/admin/tenants/acme/admit');
      assert.deepEqual(
        warnings.toSorted(),
        [own, both].map(({ name }) => `the grants of the principal ${name} hold again for "acme"`).sort(),
      );
      await own.deploy(extras('acme'));
      await ok(own, 'POST', '/acme/extras', { key: 1 });
      assert.equal((await own.complete(await own.fetchTask('keyed'), {})).status, 200);
      await ok(own, 'POST', '/sutra/jobs', job());
      assert.equal((await own.complete(await own.fetchTask('mail'), {})).status, 200);
      const audited = await sql(
        admin,
        `SELECT tenant, detail ->> 'event' AS event FROM audit_entry WHERE action LIKE '%/tenants/%' ORDER BY at`,
      );
      assert.deepEqual(
        audited,
        ['TENANT_REMOVED', 'TENANT_REMOVED', 'TENANT_ADMITTED'].map((event) => ({ tenant: 'acme', event })),
      );
    });
  });
}

for (const target of anyDatabase()) {
  describe(`the request for a removal on ${target.name}`, () => {
    const { open, stop } = replicas(target);

    it('needs an administrator of all tenants, a tenant that exists, and its name again', async () => {
      const admin = await open({}, startSecured);
      await deployBoth(admin);
      const path = '/admin/tenants/acme/remove';
      for (const grant of [
        { role: 'admin', tenant: 'acme' },
        { role: 'admin', module: 'extras' },
        { role: 'operator' },
      ]) {
        const caller = await principalWith(admin, [grant]);
        assertRefused(await caller.post(path, { confirm: 'acme' }), 403, 'SUTRA.AUTH.FORBIDDEN');
        assertRefused(await caller.post('/admin/tenants/acme/admit'), 403, 'SUTRA.AUTH.FORBIDDEN');
      }
      for (const body of [{}, { confirm: 'zeta' }])
        assertRefused(await admin.post(path, body), 400, 'SUTRA.HTTP.FIELD_INVALID');
      for (const name of ['Acme', 'acm', 'default'])
        assertRefused(
          await admin.post(`/admin/tenants/${name}/remove`, { confirm: name }),
          404,
          'SUTRA.TENANT.NOT_FOUND',
        );
      assertRefused(await admin.post('/admin/tenants/acme/admit'), 404, 'SUTRA.TENANT.NOT_REMOVED');
      assert.deepEqual(await sql(admin, `SELECT FROM pg_trigger WHERE tgname LIKE '%removed_tenant'`), []);
      await ok(admin, 'POST', '/acme/extras', { key: 1 });
    });

    it('withholds the data that is not deleted yet from operators, because no package says what is sensitive', async () => {
      const admin = await open({}, startSecured);
      await admin.deploy(extras('acme'));
      const path = '/admin/data-stores/stock/records/card?tenant=acme';
      await ok(admin, 'PUT', path, { value: { card: '4111-secret' } });
      await sql(admin, `ALTER TABLE operation ALTER due_at SET DEFAULT now() + interval '1 hour'`);
      const { operationId } = await remove(admin, 'acme');
      const operator = await principalWith(admin, [{ role: 'operator' }]);
      assert.doesNotMatch(JSON.stringify(await ok(operator, 'GET', path)), /4111-secret/);
      const { tenants, removed } = await ok(operator, 'GET', '/sutra/tenants');
      assert.deepEqual([tenants, removed], [[], [{ tenant: 'acme', operationId, isEmpty: false }]]);
      assert.equal((await operator.get(`/sutra/operations/${operationId}`)).status, 404);
    });

    it('refuses the callers of the default tenant, who name none', async () => {
      const engine = await open();
      await engine.deploy(extras('default'));
      await ok(engine, 'POST', '/sutra/jobs', job());
      await remove(engine, 'default');
      for (const channel of ['mail', 'new'])
        assertRemoved(await engine.post('/sutra/jobs', { channel, input: 1 }));
      const cancel = { channel: 'mail', key: 'k', idempotencyKey: 'c' };
      assertRemoved(await engine.post('/sutra/jobs/cancel', cancel));
      assertRemoved(await engine.post('/sutra/signals/news', {}));
      await ok(engine, 'POST', '/sutra/jobs', job('zeta'));
    });

    it("makes a start skip the tenant's packages in a watched folder", async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'sutra-removal-'));
      t.after(() => rm(folder, { recursive: true }));
      for (const tenant of ['acme', 'zeta'])
        for (const [path, text] of Object.entries(extras(tenant))) {
          await mkdir(dirname(join(folder, tenant, path)), { recursive: true });
          await writeFile(join(folder, tenant, path), text);
        }
      const env = { SUTRA_DEPLOYMENTS_DIR: folder };
      const first = await open({ env });
      const restart = async () => {
        await stop();
        const engine = await open({ env });
        const warnings = engine.log.lines.filter((line) => line.includes('"package":"acme"'));
        assert.match(
          warnings.join('\n'),
          /^warn deployment-skipped \{"package":"acme","code":"SUTRA.TENANT.REMOVED".*$/,
        );
        return engine;
      };
      // The first restart comes before the deployment's row is deleted, as in a split.
      await sql(first, `ALTER TABLE operation ALTER due_at SET DEFAULT now() + interval '1 hour'`);
      const { operationId } = await remove(first, 'acme');
      await sql(await restart(), 'UPDATE operation SET due_at = now()');
      await untilDone(await restart(), operationId);
      const engine = await restart();
      assert.deepEqual(await sql(engine, 'SELECT tenant FROM deployment'), [{ tenant: 'zeta' }]);
      assertRemoved(await engine.post('/acme/extras', { key: 1 }));
    });

    it('works under a hold, and no due timer, schedule or delivery acts after it', async (t) => {
      const receiver = await startReceiver(t);
      let engine = await open();
      await deployBoth(engine, receiver.url);
      for (const tenant of ['acme', 'zeta']) {
        await start(engine, 'later', {}, tenant);
        await ok(engine, 'PUT', '/sutra/schedules/yearly', { cron: '0 0 29 2 *', ...job(tenant) });
      }
      await stop();
      engine = await open({ isHeld: true });
      for (const table of ['timer', 'schedule'])
        await sql(engine, `UPDATE ${table} SET due_at = now() - interval '1 minute'`);
      await untilDone(engine, (await remove(engine, 'acme')).operationId);
      await stop();
      engine = await open();
      assert.equal((await engine.fetchTask('mail')).tenant, 'zeta');
      await eventually(() => receiver.paths.length > 0, 'the timer has fired');
      assert.deepEqual(receiver.paths, ['/zeta']);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`work that meets a removal on ${target.name}`, () => {
    const { open, stop } = replicas(target);

    it('is refused by the database on a replica that has not heard of it, before any row is deleted', async (t) => {
      const receiver = await startReceiver(t);
      const engine = await open({ env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' } });
      const { database } = engine.engine;
      await deployBoth(engine, receiver.url);
      for (const key of [1, 2]) await ok(engine, 'POST', '/acme/extras', { key });
      const held = await engine.fetchTask('keyed');
      for (const tenant of ['acme', 'zeta']) await ok(engine, 'POST', '/sutra/jobs', job(tenant));
      const heldJob = (await engine.fetchTasks('mail', { maxTasks: 2 })).find(
        ({ tenant }) => tenant === 'acme',
      );
      const waiting = await start(engine, 'later', {}, 'acme');
      await sql(
        engine,
        `INSERT INTO outbox (id, transport, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
           idempotency_key, headers, content_type, body, expects_answer, retries, priority, policy, visible_at)
         SELECT gen_random_uuid(), 'http', deployment_id, tenant, module, '1', 'out', process_id, id, 'send', 'key', '{}',
           'application/json', '{}', false, 3, 0, '{}', now() + interval '1 hour' FROM instance WHERE id = ?`,
        [waiting],
      );
      // The operation takes no step, as if its replica had been killed right after the commit.
      await sql(engine, `ALTER TABLE operation ALTER due_at SET DEFAULT now() + interval '1 hour'`);
      const operationId = await stopTenant(database, 'acme', [], NOBODY);
      await sql(engine, 'UPDATE outbox SET visible_at = now()');

      const answers = await Promise.all(
        [1, 2, 3].flatMap((key) =>
          ['acme', 'zeta'].flatMap((tenant) => [
            engine.post(`/${tenant}/extras`, { key }),
            engine.post('/sutra/jobs', job(tenant)),
          ]),
        ),
      );
      assert.deepEqual(
        answers.map(({ status }) => Math.floor(status / 100) === 2 || status),
        Array(3).fill([410, 410, true, true]).flat(),
      );
      assertRemoved(await engine.complete(held, {}));
      assertRemoved(await engine.complete(heldJob, {}));
      assertRemoved(await engine.post(`/sutra/instances/${waiting}/variables`, { variables: { a: 1 } }));
      assert.deepEqual(
        [...new Set((await fetchNow(engine)).body.tasks.map(({ tenant }) => tenant))],
        ['zeta'],
      );
      await start(engine, 'sending', {}, 'zeta');
      await eventually(() => receiver.paths.length > 0, "the other tenant's delivery arrives");
      assert.deepEqual(receiver.paths, ['/zeta']);

      await sql(engine, 'UPDATE operation SET due_at = now()');
      await stop();
      const next = await open();
      await untilDone(next, operationId);
      assert.deepEqual(await rows(next, `outbox WHERE tenant = 'acme'`), []);
      assert.deepEqual(receiver.paths, ['/zeta']);
    });

    it('is refused on such a replica too if it ends at once, and no instance is kept', async () => {
      const engine = await open({
        env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H', SUTRA_INSTANCE_RETENTION: 'PT0S' },
      });
      const flow = { 'flows/keyed.yaml': `steps: [{ start: orders }, { set: { seen: =true } }]` };
      for (const tenant of ['acme', 'zeta']) await engine.deploy({ ...extras(tenant), ...flow });
      await ok(engine, 'POST', '/acme/extras', {});
      await stopTenant(engine.engine.database, 'acme', [], NOBODY);
      const [refused, taken] = await Promise.all(
        ['acme', 'zeta'].map((tenant) => engine.post(`/${tenant}/extras`, {})),
      );
      assertRemoved(refused);
      assert.equal(taken.status, 202);
    });

    it('leaves nothing behind under load on two replicas, and costs the other tenant no request', async () => {
      const engines = [await open(), await open()];
      await deployBoth(engines[0]);
      await eventually(
        async () => (await engines[1].post('/zeta/extras', { key: 0 })).status === 202,
        'it has the packages',
      );
      const statuses = { acme: [], zeta: [] };
      let isOver = false;
      const send = async (engine, tenant) => {
        for (let key = 0; !isOver; key += 1)
          for (const [path, body] of [
            [`/${tenant}/extras`, { key }],
            ['/sutra/jobs', job(tenant)],
          ])
            statuses[tenant].push((await engine.post(path, body)).status);
      };
      const senders = engines.flatMap((engine) => ['acme', 'zeta'].map((tenant) => send(engine, tenant)));
      let operationId;
      try {
        await eventually(() => statuses.acme.length > 20, 'the load runs');
        ({ operationId } = await remove(engines[0], 'acme'));
        const { length } = statuses.zeta;
        await eventually(() => statuses.zeta.length > length + 20, 'the load goes on');
      } finally {
        isOver = true;
        await Promise.all(senders);
      }
      await untilDone(engines[1], operationId);
      assert.deepEqual(
        statuses.zeta.filter((status) => status >= 300),
        [],
      );
      assert.deepEqual([...new Set(statuses.acme.filter((status) => status >= 300))], [410]);
      const tenants = await sql(engines[0], 'SELECT tenant FROM instance UNION ALL SELECT tenant FROM run');
      assert.deepEqual(tenants, Array(statuses.zeta.length + 1).fill({ tenant: 'zeta' }));
      assert.deepEqual(await rows(engines[0], `external_task WHERE tenant = 'acme'`), []);
    });

    it("waits for an application's open send, and refuses its later ones, also from an older snapshot", async () => {
      const engine = await open();
      const { knex } = engine.engine.database;
      await deployBoth(engine);
      await engine.deploy(extras('first'));
      await remove(engine, 'first');
      for (const tenant of ['acme', 'zeta'])
        await sql(engine, `SELECT sutra_grant(current_user, 'message', '${tenant}/extras/orders')`);
      const send = (runner, tenant) =>
        runner.raw(`SELECT sutra_send('orders', '{"key": 1}', tenant => ?)`, [tenant]);
      const old = await knex.transaction({ isolationLevel: 'repeatable read' });
      const sending = await knex.transaction();
      let operationId;
      try {
        await old.raw('SELECT FROM instance');
        await send(sending, 'acme');

        const removing = remove(engine, 'acme');
        await eventually(
          async () => (await rows(engine, `pg_locks WHERE classid = 1937077400 AND NOT granted`)).length > 0,
          'the removal waits',
        );
        await send(knex, 'zeta');
        await sending.commit();
        ({ operationId } = await removing);
        await assert.rejects(send(knex, 'acme'), {
          code: 'SU410',
          message: /the tenant "acme" has been removed/,
        });
        await assert.rejects(send(knex, null), /in several modules/);
        await send(old, 'zeta');
        await assert.rejects(send(old, 'acme'), { code: '40001' });
      } finally {
        for (const each of [old, sending]) if (!each.isCompleted()) await each.rollback();
      }
      await untilDone(engine, operationId);
      for (const table of ['send_queue', 'instance', 'dead_letter'])
        assert.deepEqual(await rows(engine, `${table} WHERE tenant = 'acme'`), []);
    });
  });
}
