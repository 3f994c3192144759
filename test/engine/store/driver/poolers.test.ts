import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { openPgDatabase } from '../../../../engine/store/driver/pg-database.ts';
import { vacuumQueue } from '../../../../engine/store/maintenance/vacuum.ts';
import { postgresqlOnly, type TestDatabase } from '../../../support/database.ts';
import { hasPgBouncer, sql, startPgBouncer } from '../../../support/own-servers.ts';
import { oddDefaults, runOrder, withEngine } from '../on-url.ts';

const SESSION = {
  name: 'test_session',
  text: `
SELECT current_setting('transaction_isolation') AS isolation, current_setting('work_mem') AS "workMem",
  current_setting('statement_timeout') AS timeout, EXISTS (SELECT FROM pg_prepared_statements) AS "isPrepared"`,
};
const OPTIONS = 'options=-c%20work_mem%3D7MB%20-c%20default_transaction_isolation%3Dserializable';
const expected = { isolation: 'read committed', workMem: '7MB', timeout: '30s' };

/** What the engine's statements see, outside a transaction and inside one. */
async function assertSession(url: string, isPrepared: boolean): Promise<void> {
  const database = await openPgDatabase({ url, poolMax: 1 });
  try {
    assert.deepEqual(await database.run(SESSION, []), [{ ...expected, isPrepared }]);
    const inside = await database.transaction((transaction) => transaction.run(SESSION, []));
    assert.deepEqual(inside, [{ ...expected, isPrepared }]);
    await vacuumQueue(database, { table: 'timer', qualifiedName: 'public.timer', isAnalyzeDue: false });
  } finally {
    await database.close();
  }
}

for (const target of postgresqlOnly()) {
  describe('a database with odd defaults', () => {
    let store: TestDatabase;
    let url: string;
    let pooler: Awaited<ReturnType<typeof startPgBouncer>> | undefined;
    beforeEach(async () => {
      store = await target.create();
      url = store.url ?? '';
      await sql(url, ...oddDefaults(url));
    });
    afterEach(async () => {
      await pooler?.stop();
      await store.drop();
    });

    for (const isPooled of hasPgBouncer ? [false, true] : [false])
      it(`flushes commits and fires triggers, ${isPooled ? 'behind a pooler' : 'directly'}`, async () => {
        const alter = `ALTER DATABASE ${new URL(url).pathname.slice(1)} SET`;
        const text = `SELECT current_setting('synchronous_commit') AS "commit", current_setting('session_replication_role') AS "role"`;
        for (const [given, commit] of Object.entries({
          off: 'on',
          local: 'on',
          remote_apply: 'remote_apply',
        })) {
          await sql(
            url,
            `${alter} synchronous_commit = ${given}`,
            `${alter} session_replication_role = replica`,
          );
          await pooler?.stop();
          pooler = isPooled ? await startPgBouncer(url, { pool_mode: 'transaction' }) : undefined;
          const database = await openPgDatabase({ url: pooler?.url ?? url, poolMax: 1 });
          const read = (runner) => runner.run({ name: '', text }, []);
          const seen = await Promise.all([read(database), database.transaction(read)]).finally(() =>
            database.close(),
          );
          assert.deepEqual(
            seen.flat(),
            [
              { commit, role: 'origin' },
              { commit, role: 'origin' },
            ],
            given,
          );
        }
      });

    it('works over a direct connection', async () => {
      await withEngine(url, runOrder);
      await assertSession(`${url}?${OPTIONS}`, true);
    });

    it('works with pgbouncer=true', async () => {
      await withEngine(`${url}?pgbouncer=true`, runOrder);
      await assertSession(`${url}?pgbouncer=true&${OPTIONS}`, false);
    });

    if (!hasPgBouncer) return;

    it('works behind PgBouncer in session mode, with prepared statements', async () => {
      pooler = await startPgBouncer(url, {});
      await withEngine(pooler.url, runOrder);
      await assertSession(`${pooler.url}?${OPTIONS}`, true);
    });

    it('works behind PgBouncer in transaction mode, and leaves nothing in the sessions that it shares', async () => {
      pooler = await startPgBouncer(url, { pool_mode: 'transaction', default_pool_size: '1' });
      const shared = pooler.url;
      await withEngine(shared, async (engine, lines) => {
        await runOrder(engine);
        assert.equal(lines.filter((line) => line.includes('database.transaction-pooler')).length, 1);
        const left = `SELECT current_setting('enable_seqscan') AS seqscan, current_setting('search_path') AS path,
          (SELECT count(*)::integer FROM pg_prepared_statements) AS prepared,
          (SELECT count(*)::integer FROM pg_listening_channels()) AS channels`;
        assert.deepEqual(await sql(shared, left), [
          { seqscan: 'on', path: 'elsewhere', prepared: 0, channels: 0 },
        ]);
      });
      await assertSession(`${shared}?${OPTIONS}`, false);
    });

    it('is migrated into a schema by two replicas at once behind PgBouncer in transaction mode', async () => {
      pooler = await startPgBouncer(url, { pool_mode: 'transaction', server_round_robin: '1' });
      const start = (use: typeof runOrder) =>
        withEngine(pooler?.url ?? '', use, { SUTRA_DATASOURCE_SCHEMA: 'wf' });
      await Promise.all([start(runOrder), start(() => Promise.resolve())]);
      const counts =
        'SELECT (SELECT count(*) FROM wf.instance) AS wf, (SELECT count(*) FROM public.instance) AS public';
      assert.deepEqual(await sql(url, counts), [{ wf: '1', public: '0' }]);
    });

    it('goes on when PgBouncer is switched to transaction mode under a connection', async () => {
      pooler = await startPgBouncer(url, { server_reset_query_always: '1' });
      const database = await openPgDatabase({ url: `${pooler.url}?${OPTIONS}`, poolMax: 1 });
      try {
        await database.run(SESSION, []);
        await sql(pooler.adminUrl, `SET pool_mode = 'transaction'`);
        await database.run(SESSION, []);
        assert.deepEqual(await database.run(SESSION, []), [{ ...expected, isPrepared: false }]);
      } finally {
        await database.close();
      }
    });

    it("is refused behind PgBouncer in statement mode, in the pooler's words", async () => {
      pooler = await startPgBouncer(url, { pool_mode: 'statement' });
      await assert.rejects(withEngine(pooler.url, runOrder), { message: /statement pooling/ });
    });
  });
}
