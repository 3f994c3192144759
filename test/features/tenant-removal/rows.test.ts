/** A removal deletes all rows of its tenant, and none of any other. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import pg from 'pg';
import { ALL_TABLES } from '../../../engine/store/catalogue/selections.ts';
import { DEPENDENT_TABLES, WALKS } from '../../../engine/store/removal/plan.ts';
import { stopTenant } from '../../../engine/store/removal/removed-tenants.ts';
import { takeRemovalStep } from '../../../engine/store/removal/steps.ts';
import { assertRefused } from '../../server/api/tenants/two-tenants.ts';
import { anyDatabase, postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { ok, rows, shop, start, tablesWith } from '../erasure/people.ts';
import { dump, extras, fill, remove, replicas, sql, untilDone } from './tenant-data.ts';

/** The removal writes these itself, or they change with time alone. */
const CHANGING = [
  ...['audit_entry', 'audit_link', 'removed_task', 'removed_tenant', 'tenant_guard', 'operation'],
  ...['replica', 'outage_grace', 'poller', 'purge_progress', 'ceiling_use', 'buffer_check', 'deployment'],
];
const NOBODY = { authority: null, actorName: null };

for (const target of testDatabases()) {
  describe(`the rows of a removed tenant on ${target.name}`, () => {
    const { open } = replicas(target);

    for (const isEncrypted of [false, true]) {
      it(`leaves the database as it was without the tenant, ${isEncrypted ? 'with' : 'without'} encryption`, async () => {
        const engine = await open({ env: isEncrypted ? keysEnv('k1') : {} });
        // The name of the tenant that stays begins with that of the removed one.
        const kept = await fill(engine, 'zeta-2');
        const before = await dump(engine, CHANGING);
        const lists = () =>
          Promise.all(
            ['deployment', 'operation'].map((table) => sql(engine, `SELECT id FROM ${table} ORDER BY id`)),
          );
        const [deployments, operations] = await lists();
        const gone = await fill(engine, 'zeta');

        const dry = await ok(engine, 'POST', '/admin/tenants/zeta/remove', { dryRun: true });
        assert.deepEqual(
          ['instances', 'runs of jobs', 'timers', 'messages', 'records', 'schedules', 'deployments'].map(
            (kind) => dry.counts[kind],
          ),
          [6, 2, 1, 1, 1, 1, 5],
        );
        assert.deepEqual(await rows(engine, 'tenant_guard'), []);

        const { operationId, stays } = await remove(engine, 'zeta');
        assert.equal((await untilDone(engine, operationId)).succeeded, 8);
        assert.deepEqual(await dump(engine, CHANGING), before);
        assert.deepEqual(await lists(), [deployments, [...operations, { id: operationId }]]);
        assert.deepEqual(await tablesWith(engine, 'customer-of-zeta@'), []);
        assert.deepEqual(await tablesWith(engine, ...gone.ids), ['audit_entry']);
        assert.match(stays.join('\n'), /the history[^]*the audit log/);
        const { faults, entryCount } = await ok(engine, 'GET', '/admin/audit/verify');
        assert.deepEqual([faults, entryCount > 0], [[], true]);
        assert.equal((await engine.complete(kept.held, {})).status, 200);
      });
    }
  });
}

for (const target of anyDatabase()) {
  describe(`the catalogue's word on tenants, on ${target.name}`, () => {
    const { open } = replicas(target);

    it('is given for every table, and fits its columns', async () => {
      const engine = await open();
      const columns = await rows(
        engine,
        `information_schema.columns WHERE table_schema = 'public' AND table_name IN (SELECT tablename FROM pg_tables)`,
      );
      const cascading = await sql(
        engine,
        `SELECT conrelid::regclass::text AS name FROM pg_constraint WHERE confdeltype = 'c'`,
      );
      for (const name of new Set(columns.map((column) => column.table_name))) {
        const { tenancy } = ALL_TABLES.find((table) => table.name === name) ?? {};
        assert.ok(tenancy, `say in engine/store/catalogue/tables.ts whose the rows of ${name} are`);
        const links = columns.filter(
          (column) =>
            column.table_name === name &&
            /^(?:tenant|(?:instance|run|task|deployment)_id)$/.test(column.column_name),
        );
        if (tenancy === 'shared') assert.deepEqual(links, [], `${name} has rows of tenants`);
        if (tenancy === 'with-owner')
          assert.ok(
            DEPENDENT_TABLES.some((table) => table.name === name),
            name,
          );
        if (tenancy === 'cascades')
          assert.ok(
            cascading.some((table) => table.name === name),
            name,
          );
      }
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`a removal of many rows on ${target.name}`, () => {
    const { open, stop, url } = replicas(target);

    it('goes on after its engine was killed in the middle of a batch', async () => {
      let engine = await open();
      for (const tenant of ['acme', 'zeta']) {
        await engine.deploy(extras(tenant));
        await start(engine, 'later', {}, tenant);
      }
      await sql(
        engine,
        `INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id)
         SELECT tenant, module, 'orders', n, id FROM instance, generate_series(1001, 3500) AS n`,
      );
      // The second batch of keys waits for the test's lock.
      await sql(
        engine,
        `CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NULL; END $$`,
      );
      await sql(
        engine,
        `CREATE TRIGGER wait AFTER DELETE ON inbox FOR EACH ROW WHEN (OLD.dedup_key = '2500') EXECUTE FUNCTION wait()`,
      );
      await stop();

      const killed = new EngineProcess(await freePort(), { SUTRA_DATASOURCE_URL: url() });
      const locker = new pg.Client(url());
      await locker.connect();
      try {
        await locker.query('SELECT pg_advisory_lock(7)');
        await killed.start();
        const answer = await fetch(`${killed.url}/admin/tenants/acme/remove`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: '{"confirm":"acme"}',
        });
        assert.equal(answer.status, 202, await answer.text());
        const waiting = `SELECT FROM pg_locks WHERE locktype = 'advisory' AND objid = 7 AND NOT granted`;
        await eventually(async () => (await locker.query(waiting)).rowCount > 0, 'the batch waits');
        await killed.kill();
        assert.equal((await locker.query(`SELECT FROM inbox WHERE tenant = 'acme'`)).rowCount, 1500);
      } finally {
        await killed.kill();
        await locker.end();
      }

      engine = await open();
      assertRefused(await engine.post('/acme/extras', { key: 1 }), 410, 'SUTRA.TENANT.REMOVED');
      const [{ operationId }] = (await ok(engine, 'GET', '/sutra/tenants')).removed;
      await untilDone(engine, operationId);
      assert.deepEqual(await sql(engine, `SELECT tenant, count(*)::integer FROM inbox GROUP BY 1`), [
        { tenant: 'zeta', count: 2500 },
      ]);
    });

    it('takes bounded steps, waits for no locked row, and goes on in another engine', async () => {
      let engine = await open();
      for (const tenant of ['acme', 'zeta']) {
        await engine.deploy(shop(tenant));
        await engine.deploy(extras(tenant));
      }
      const long = await start(engine, 'later', {}, 'acme');
      await start(engine, 'later', {}, 'zeta');
      await stop();
      engine = await open({ isHeld: true });
      await sql(
        engine,
        `INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn, ended_at)
         SELECT gen_random_uuid(), deployment_id, tenant, module, process_id, 'completed', '{}', 1, now()
         FROM instance, generate_series(1, 1500)`,
      );
      await sql(
        engine,
        `INSERT INTO history (instance_id, turn, entries) SELECT ?, n, '[]' FROM generate_series(100, 12000) AS n`,
        [long],
      );
      await sql(
        engine,
        `INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id) SELECT tenant, module, 'orders', id, id FROM instance`,
      );
      await stop();

      const first = await open({ isHeld: true });
      const { database } = first.engine;
      await sql(first, 'CREATE TABLE deleted (table_name text, transaction_id bigint)');
      await sql(
        first,
        `CREATE FUNCTION note_deleted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO deleted VALUES (TG_TABLE_NAME, txid_current()); RETURN NULL; END $$`,
      );
      for (const table of ['history', 'instance', 'inbox'])
        await sql(
          first,
          `CREATE TRIGGER note_deleted AFTER DELETE ON ${table} FOR EACH ROW EXECUTE FUNCTION note_deleted()`,
        );
      const locker = await database.knex.transaction();
      // The engine's connections lose an idle transaction, and on a slow machine this one would lose its lock.
      await locker.raw('SET LOCAL idle_in_transaction_session_timeout = 0');
      await locker.raw('SELECT FROM history WHERE instance_id = ? AND turn = 11000 FOR UPDATE', [long]);
      let operationId;
      try {
        operationId = await stopTenant(database, 'acme', [], NOBODY);
        for (let count = 0; count < WALKS.length; count += 1) await takeRemovalStep(database, operationId);
        assert.equal((await rows(first, `instance WHERE id = '${long}'`)).length, 1);
        assertRefused(await first.post('/admin/tenants/acme/admit'), 409, 'SUTRA.TENANT.NOT_EMPTY');
        for (const verb of ['pause', 'cancel'])
          assertRefused(
            await first.post(`/sutra/operations/${operationId}/${verb}`),
            409,
            'SUTRA.TENANT.REMOVAL_FINAL',
          );
      } finally {
        await locker.rollback();
      }
      await stop();

      engine = await open();
      assert.equal((await untilDone(engine, operationId)).succeeded, 1501);
      for (const table of ['instance', 'inbox'])
        assert.deepEqual(await sql(engine, `SELECT tenant, count(*)::integer FROM ${table} GROUP BY 1`), [
          { tenant: 'zeta', count: 1501 },
        ]);
      assert.deepEqual(await rows(engine, `history WHERE instance_id = '${long}'`), []);
      const [{ most }] = await sql(
        engine,
        'SELECT max(count)::integer AS most FROM (SELECT count(*) FROM deleted GROUP BY table_name, transaction_id) AS each',
      );
      assert.equal(most, 10_000);
    });
  });
}
