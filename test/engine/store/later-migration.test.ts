/** An engine starts on a database that a later release has migrated, until the format rises. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { tables } from '../../../engine/store/catalogue/tables.ts';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { migrate } from '../../../engine/store/migrate.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { rekeyDatabase } from '../../../server/database-admin.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { simpleOrder } from '../../support/packages.ts';
import { runOrder } from './on-url.ts';

/** Adds a table, a column to every table, an index, and a backfill that this release does not know. */
const later = {
  version: migrations.length + 1,
  name: 'made-up',
  sql: `
CREATE TABLE made_up (id integer PRIMARY KEY);
${Object.keys(tables)
  .map((table) => `ALTER TABLE ${table} ADD COLUMN made_up text DEFAULT 'x';`)
  .join('\n')}
INSERT INTO backfill (name, format) VALUES ('made-up-values', ${NEWEST_FORMAT + 1});`,
  indexes: { made_up_index: 'timer (made_up)' },
};

const setFormat = (database, number) => database.knex('database_format').update({ number });

for (const target of testDatabases())
  describe(`a later migration on ${target.name}`, () => {
    it('lets an engine start, and finish the work that it had begun', async (t) => {
      const store = await target.createInProcess();
      t.after(() => store.drop());
      const before = await TestEngine.start({ database: await store.open() });
      await before.deploy(simpleOrder());
      const { instanceId } = (await before.post('/channels/orders', {})).body;
      await migrate(before.engine.database, { migrations: [...migrations, later] });
      await before.stop();

      const engine = await TestEngine.start({ database: await store.open() });
      try {
        assert.equal((await engine.complete(await engine.fetchTask('work'), {})).status, 200);
        assert.equal((await engine.instance(instanceId)).status, 'completed');
        await runOrder(engine);
        await setFormat(engine.engine.database, NEWEST_FORMAT + 1);
      } finally {
        await engine.stop();
      }
      await assert.rejects(TestEngine.start({ database: await store.open() }), {
        code: 'SUTRA.STORE.FORMAT_UNKNOWN',
      });
    });
  });

for (const target of postgresqlOnly())
  describe('a later migration, by command', () => {
    it('is shown in the status, and leaves encrypting to the release that knows it', async (t) => {
      const store = await target.create();
      t.after(() => store.drop());
      const database = await store.open();
      await migrate(database, { migrations: [...migrations, later] }).finally(() => database.close());
      assert.match((await sutra(['db', 'status'], store.env)).stdout, /^later +made-up /m);
      const { settings } = loadSettings({ env: { ...store.env, ...keysEnv('k1') } });
      await assert.rejects(rekeyDatabase(settings, { isDecrypting: false }), {
        code: 'SUTRA.STORE.MIGRATION_UNKNOWN',
      });
    });
  });
