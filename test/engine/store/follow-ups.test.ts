/** A migration's indexes follow its commit, beside running replicas. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import pg from 'pg';
import { createFollowUpLoop } from '../../../engine/scheduler/backfill-loop.ts';
import { listBackfills } from '../../../engine/store/format/backfills.ts';
import { finishMigrations, migrate } from '../../../engine/store/migrate.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { describeSchema } from './catalogue.ts';
import { runOrder } from './on-url.ts';

const indexing = {
  version: migrations.length + 1,
  name: 'indexing',
  sql: 'SELECT 1',
  indexes: { instance_made_up: 'instance (updated_at, id)' },
  replacedIndexes: ['instance_replaced'],
};
const withIndex = { migrations: [...migrations, indexing] };

for (const target of postgresqlOnly())
  describe('what follows a migration', () => {
    let store, database, other;
    beforeEach(async () => {
      store = await target.create();
      database = await store.open();
      other = new pg.Client(store.url);
      await other.connect();
      await other.query('CREATE INDEX instance_replaced ON instance (updated_at)');
    });
    afterEach(async () => {
      await other.end();
      await database.close();
      await store.drop();
    });

    const rows = async (text) => (await database.knex.raw(text)).rows;
    const validity = async (name = 'instance_made_up') =>
      (await rows(`SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('${name}')`))[0]
        ?.indisvalid;
    const builders = () =>
      rows('SELECT pid FROM pg_stat_progress_create_index WHERE datname = current_database()');
    const startLoop = async () => {
      const loop = createFollowUpLoop(database, [indexing], silentLog);
      await loop.start();
      return loop;
    };
    /** A concurrent build waits for every transaction that may write to its table. */
    const holdUpBuilds = () => other.query('BEGIN; LOCK TABLE instance IN ROW EXCLUSIVE MODE');

    it('builds an index while the table takes orders, once for two replicas', async (t) => {
      await holdUpBuilds();
      await migrate(database, withIndex);
      const loops = [await startLoop(), await startLoop()];
      t.after(() => Promise.all(loops.map((loop) => loop.stop())));
      await eventually(async () => (await validity()) === false);
      const engine = await TestEngine.start({ database: await store.open() });
      await runOrder(engine).finally(() => engine.stop());
      await assert.rejects(finishMigrations(database, { ...withIndex, lockWaitMs: 0 }), {
        code: 'SUTRA.STORE.MIGRATION_BUSY',
      });
      assert.equal((await builders()).length, 1);
      await other.query('COMMIT');
      await eventually(async () => (await listBackfills(database)).length === 0);
      assert.equal(await validity(), true);
    });

    it('stops without waiting for a build, and builds a broken index again', async () => {
      await holdUpBuilds();
      await migrate(database, withIndex);
      const loop = await startLoop();
      await eventually(async () => (await validity()) === false);
      await loop.stop();
      await rows(
        'SELECT pg_terminate_backend(pid) FROM pg_stat_progress_create_index WHERE datname = current_database()',
      );
      await eventually(async () => (await builders()).length === 0);
      await other.query('COMMIT');
      assert.deepEqual([await validity(), await validity('instance_replaced')], [false, true]);
      await finishMigrations(database, withIndex);
      assert.deepEqual(
        [await validity(), await validity('instance_replaced'), await listBackfills(database)],
        [true, undefined, []],
      );
    });
  });
