/** A replica that stops, as under SIGSTOP or in a paused virtual machine, while it holds row locks. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterEach, beforeEach, describe, it } from 'node:test';
import pg from 'pg';
import { beginOrder, withEngine } from '../../engine/store/on-url.ts';
import { postgresqlOnly, type TestDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { hasPgBouncer, sql, startPgBouncer } from '../../support/own-servers.ts';
import { programArguments } from '../../support/program.ts';
import { within } from './database-faults.ts';

const TIMEOUT = { SUTRA_DATASOURCE_IDLE_IN_TRANSACTION_TIMEOUT: 'PT3S' };

for (const target of postgresqlOnly()) {
  describe('a frozen replica', { timeout: 180_000 }, () => {
    let store: TestDatabase;
    let url: string;
    const cleanUps: (() => unknown)[] = [];
    beforeEach(async () => {
      store = await target.create();
      url = store.url;
    });
    afterEach(async () => {
      for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
      await store.drop();
    });

    const sessionCount = async (where: string) =>
      (await sql(url, `SELECT FROM pg_stat_activity WHERE datname = current_database() AND ${where}`)).length;

    it('blocks an instance for no longer than the setting, and repeats its turn when it wakes', async () => {
      const frozen = new EngineProcess(await freePort(), { SUTRA_DATASOURCE_URL: url, ...TIMEOUT });
      const blocker = new pg.Client(url);
      cleanUps.push(
        () => frozen.kill(),
        () => blocker.end(),
      );
      await withEngine(url, async (other) => {
        const instanceId = await beginOrder(other);
        await Promise.all([frozen.start(), blocker.connect()]);
        const setVariable = (replica: string, name: string) =>
          fetch(`${replica}/sutra/instances/${instanceId}/variables`, {
            method: 'POST',
            headers: { 'content-type': 'application/json', connection: 'close' },
            body: JSON.stringify({ variables: { [name]: true } }),
          }).then(async (response) => ({ status: response.status, text: await response.text() }));

        // The turn waits for the table, and gets the instance's row when its replica is frozen already.
        await blocker.query('BEGIN; LOCK TABLE instance IN EXCLUSIVE MODE');
        const interrupted = setVariable(frozen.url, 'ofFrozen');
        await eventually(() =>
          sessionCount(`wait_event_type = 'Lock' AND state = 'active' AND query ~ 'snapshot'`),
        );
        process.kill(frozen.pid, 'SIGSTOP');
        await blocker.query('ROLLBACK');
        await eventually(() => sessionCount(`state = 'idle in transaction' AND backend_xid IS NOT NULL`));
        await within(9_000, 'the wait for the instance', () =>
          eventually(async () => (await setVariable(other.engine.url, 'ofOther')).status === 200),
        );

        process.kill(frozen.pid, 'SIGCONT');
        const { status, text } = await interrupted;
        assert.equal(status, 200, text);
        assert.match(frozen.errors, /idle-in-transaction-timeout.*batch-rerun/);
        const { variables } = (await other.get(`/sutra/instances/${instanceId}`)).body;
        assert.deepEqual([variables.ofFrozen, variables.ofOther], [true, true]);
      });
    });

    it('loses its locks to another replica if it froze while sending or receiving, also behind PgBouncer', async () => {
      const urls = [url];
      if (hasPgBouncer) {
        const pooler = await startPgBouncer(url, { pool_mode: 'transaction' });
        cleanUps.push(pooler.stop);
        urls.push(`${pooler.url}?pgbouncer=true`);
      }
      await sql(url, `CREATE TABLE held AS SELECT generate_series(1, ${3 * urls.length})`);
      const lockedCount = async () =>
        3 * urls.length - (await sql(url, 'SELECT FROM held FOR UPDATE SKIP LOCKED')).length;
      const program = spawn(
        process.execPath,
        [...programArguments(new URL('frozen-program.ts', import.meta.url)), ...urls],
        { stdio: 'ignore' },
      );
      const exited = once(program, 'exit');
      cleanUps.push(() => program.kill('SIGKILL') && exited);
      for (const wait of ['ClientRead', 'ClientWrite'])
        await eventually(
          async () => (await sessionCount(`state = 'active' AND wait_event = '${wait}'`)) === urls.length,
          wait,
        );

      // The server itself ends only those that are between two round trips.
      await eventually(async () => (await lockedCount()) === 2 * urls.length);
      await withEngine(
        urls.at(-1),
        async (_engine, lines) => {
          await within(9_000, 'the wait for the rows', () =>
            eventually(async () => (await lockedCount()) === 0),
          );
          await eventually(() => lines.join().includes('warn database.stalled-sessions-ended'));
        },
        TIMEOUT,
      );
    });

    it('is like one whose turn always takes too long, which is refused after one more attempt', async () => {
      await withEngine(url, async (other) => {
        await beginOrder(other);
        const task = await other.fetchTask('work');
        const result = Array.from({ length: 100_000 }, (_, n) => ({ n }));
        await withEngine(`${url}?idle_in_transaction_session_timeout=1ms`, async (engine, lines) => {
          const { body } = await engine.post(`/sutra/instances/${task.instanceId}/variables`, {
            variables: { result },
          });
          assert.equal(body.code, 'SUTRA.INTAKE.TURN_FAILED');
          assert.match(body.detail, /idle-in-transaction-timeout/);
          assert.equal(lines.filter((line) => line.includes('batch-rerun')).length, 1);
        });
        assert.equal((await other.complete(task, {})).status, 200);
      });
    });
  });
}
