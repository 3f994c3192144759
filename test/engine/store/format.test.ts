import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { readFormat } from '../../../engine/store/format/format.ts';
import { listReplicas } from '../../../engine/store/format/replicas.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const setFormat = (database, number) => database.knex('database_format').update({ number });

for (const target of testDatabases())
  describe(`the format number on ${target.name}`, () => {
    it('is the newest in a new database, which gets no trigger', async (t) => {
      const database = await target.open();
      t.after(() => database.close());
      assert.equal(await readFormat(database), NEWEST_FORMAT);
      assert.deepEqual(await database.knex('pg_trigger').where({ tgname: 'check_format' }), []);
    });

    it('keeps an engine from starting if it is newer than the engine knows', async () => {
      const database = await target.open();
      await setFormat(database, NEWEST_FORMAT + 1);
      await assert.rejects(TestEngine.start({ database }), {
        code: 'SUTRA.STORE.FORMAT_UNKNOWN',
        message: new RegExp(`has format ${NEWEST_FORMAT + 1}; this engine knows none after ${NEWEST_FORMAT}`),
      });
    });
  });

for (const target of postgresqlOnly())
  describe('the replicas of a database', () => {
    let store, database;
    beforeEach(async () => {
      store = await target.createInProcess();
      database = await store.open();
    });
    afterEach(() => database.close().then(() => store.drop()));

    it('are listed while they run', async () => {
      const engines = [await TestEngine.start({ database: await store.open() })];
      try {
        engines.push(await TestEngine.start({ database: await store.open() }));
        assert.deepEqual(
          (await listReplicas(database)).map(({ format }) => format),
          [NEWEST_FORMAT, NEWEST_FORMAT],
        );
      } finally {
        for (const engine of engines) await engine.stop();
      }
      assert.deepEqual(await listReplicas(database), []);
    });
  });
