import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { migrate, type MigrateOptions } from '../../../engine/store/migrate.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { openDatabase } from '../../../engine/store/open-database.ts';
import { postgresqlOnly, type TestDatabase } from '../../support/database.ts';
import { collectingLog } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { simpleOrder } from '../../support/packages.ts';
import { beginOrder, finishOrder, runOrder, withEngine } from './on-url.ts';

const IN_WF = '?options=-c%20search_path%3Dwf';
const EMPTY = ['DROP SCHEMA public CASCADE', 'CREATE SCHEMA public'];
const andThen = (text: string) => [
  ...migrations,
  { version: migrations.length + 1, name: 'next', sql: text },
];

for (const target of postgresqlOnly()) {
  let store: TestDatabase;
  let url: string;
  const withStore = (): void => {
    beforeEach(async () => {
      store = await target.create();
      url = store.url ?? '';
    });
    afterEach(() => store.drop());
  };
  const schemas = async () =>
    (await sql(url, `SELECT schemaname FROM pg_tables WHERE tablename = 'external_task' ORDER BY 1`)).map(
      (row) => row['schemaname'],
    );

  describe("the schema of the engine's tables", () => {
    withStore();

    it("is the one of the setting, beside an application's tables of the same names", async () => {
      await sql(
        url,
        ...EMPTY,
        'CREATE TABLE outbox (id integer)',
        'CREATE TABLE schema_migration (id integer)',
      );
      await assert.rejects(withEngine(url, runOrder), {
        code: 'SUTRA.STORE.MIGRATION_FAILED',
        message: /already exists.*sutra\.datasource\.schema/,
      });
      await withEngine(url, runOrder, { SUTRA_DATASOURCE_SCHEMA: "Work flow's" });
      assert.deepEqual(await schemas(), ["Work flow's"]);
    });

    it('cannot be set without a URL, which would start an empty embedded database', async () => {
      await assert.rejects(
        openDatabase({ url: null, schema: 'wf', poolMax: 1, dataDir: 'memory:', log: collectingLog() }),
        {
          code: 'SUTRA.STORE.URL_INVALID',
        },
      );
    });

    it("is the first of the URL's search_path", async () => {
      await sql(url, ...EMPTY);
      await withEngine(`${url}?options=--search_path%3D%22$user%22,WF,public`, beginOrder);
      await withEngine(`${url}?search_path=wf`, finishOrder);
      assert.deepEqual(await schemas(), ['wf']);
    });

    it("must be stated if the tables are in public and the URL's search_path leaves that out", async () => {
      await withEngine(url, beginOrder);
      await sql(url, 'CREATE SCHEMA wf');
      await assert.rejects(
        withEngine(`${url}${IN_WF}`, finishOrder),
        /set sutra\.datasource\.schema to public/,
      );
      await withEngine(`${url}?search_path=wf,public`, finishOrder);
      assert.deepEqual(await schemas(), ['public']);
    });

    it('stays the default schema of the role when the tables are there and the URL has pgbouncer=true', async () => {
      await withEngine(url, beginOrder);
      const name = new URL(url).pathname.slice(1);
      await sql(
        url,
        'ALTER SCHEMA public RENAME TO own',
        'CREATE SCHEMA public',
        `ALTER DATABASE ${name} SET search_path = public, own`,
      );
      await withEngine(`${url}?pgbouncer=true`, finishOrder);
      assert.deepEqual(await schemas(), ['own']);
    });
  });

  describe('a database that is not UTF8', () => {
    withStore();

    it('is used, refuses for good what it cannot store, and records every failure', async () => {
      const latin = `${url}_latin`;
      const name = new URL(latin).pathname.slice(1);
      await sql(url, `CREATE DATABASE ${name} ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0`);
      try {
        const lines = await withEngine(latin, async (engine, logged) => {
          await engine.deploy(simpleOrder());
          assert.equal((await engine.post('/channels/orders', { city: 'Köln' })).status, 202);
          const task = await engine.fetchTask('work');
          assert.deepEqual(task.body, { payload: { city: 'Köln' } });
          const path = `/sutra/external-tasks/${task.id}`;
          for (const { status, body } of [
            await engine.post('/channels/orders', { city: 'Łódź' }),
            await engine.post(`/sutra/instances/${task.instanceId}/variables`, {
              variables: { city: 'Łódź' },
            }),
            await engine.post(`${path}/progress`, { workerId: 'worker-1', progress: 'Łódź' }),
            await engine.post('/sutra/runs', { name: 'Łódź' }),
            await engine.get('/sutra/instances?key=Łódź'),
          ])
            assert.deepEqual(
              [status, body.code, body.attributes?.retryable],
              [422, 'SUTRA.STORE.VALUE_REFUSED', false],
            );
          const failure = {
            workerId: 'worker-1',
            errorMessage: 'Köln said “no”',
            errorDetails: '\0',
            retries: 0,
          };
          assert.equal((await engine.post(`${path}/failure`, failure)).status, 200);
          assert.equal((await engine.get(path)).body.lastError, 'Köln said ?no?');
          return logged;
        });
        assert.match(lines.join(), /error database\.encoding/);
      } finally {
        await sql(url, `DROP DATABASE ${name} WITH (FORCE)`);
      }
    });
  });

  describe('a migration beside other replicas', () => {
    withStore();

    async function migrateAt(at: string, options: MigrateOptions) {
      const database = await openPgDatabase({ url: at, poolMax: 1 });
      return migrate(database, options).finally(() => database.close());
    }

    it('may take longer than any statement, and the others wait for it', async () => {
      const slow = { migrations: andThen('SELECT pg_sleep(3.5)') };
      const impatient = `${url}?statement_timeout=1000&query_timeout=2000`;
      const applied = await Promise.all([migrateAt(impatient, slow), migrateAt(impatient, slow)]);
      assert.deepEqual(
        applied.flat().map(({ name }) => name),
        ['next'],
      );
    });

    it('lets them work while an open transaction keeps it from a table', async () => {
      const log = collectingLog();
      const database = await store.open();
      const count = { name: 'test_count', text: 'SELECT count(*) FROM timer' };
      let migrating: Promise<unknown> | undefined;
      await database.transaction(async (open) => {
        await open.run(count, []);
        migrating = migrateAt(url, { migrations: andThen('ALTER TABLE timer ADD COLUMN more text'), log });
        await eventually(() => log.lines.some((line) => line.includes('migration.blocked')));
        assert.deepEqual(await database.run(count, []), [{ count: 0 }]);
      });
      await migrating;
      await database.close();
      assert.match(log.lines.join(), /migration\.started .*next.*migration\.done/);
    });

    it('does not deadlock with a transaction that takes its tables in another order', async () => {
      const database = await store.open();
      const run = (connection, text) => connection.run({ name: '', text }, []);
      const isWaiting = `SELECT FROM pg_locks WHERE NOT granted AND relation = 'timer'::regclass
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`;
      const log = collectingLog();
      const both = andThen('ALTER TABLE outbox ADD COLUMN more text; ALTER TABLE timer ADD COLUMN most text');
      let migrating: Promise<unknown> | undefined;
      await database.transaction(async (open) => {
        await run(open, 'SELECT FROM timer');
        migrating = migrateAt(url, { migrations: both, log });
        await eventually(async () => (await run(database, isWaiting)).length > 0);
        await run(open, 'SELECT FROM outbox');
      });
      await migrating;
      await database.close();
      assert.equal(log.lines.filter((line) => line.includes('migration.started')).length, 1);
    });

    it('that changes the types of columns costs a running one no request', async () => {
      await withEngine(
        url,
        async (engine) => {
          await runOrder(engine);
          const instanceId = await beginOrder(engine);
          const history = async () => (await engine.get(`/sutra/instances/${instanceId}/history`)).status;
          assert.equal(await history(), 200);
          const change = (table: string, column: string) =>
            sql(url, `ALTER TABLE ${table} ALTER COLUMN ${column} TYPE varchar`);
          await change('history', 'entries');
          assert.equal(await history(), 200);
          await change('external_task', 'element_id');
          await change('instance', 'snapshot');
          await finishOrder(engine);
        },
        { SUTRA_DATASOURCE_POOL_MAX: '1' },
      );
    });
  });
}
