/** A primary with a synchronous standby, both named in the URL. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { withEngine } from '../../engine/store/on-url.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { pause, type FaultLoad } from '../../support/fault-load.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';
import { simpleOrder } from '../../support/packages.ts';
import {
  notReady,
  ready,
  underLoad,
  within,
  withReplicas,
  working,
  type Replica,
} from './database-faults.ts';

const sessions = async (server: OwnPostgres, where: string, select = 'pid') =>
  (await sql(server.url(), `SELECT ${select} FROM pg_stat_activity WHERE ${where}`)).length;

const requireStandby = (server: OwnPostgres, name: string) =>
  sql(server.url(), `ALTER SYSTEM SET synchronous_standby_names = '${name}'`, 'SELECT pg_reload_conf()');

if (hasServerPrograms && postgresqlOnly().length > 0) {
  describe('a failover', { timeout: 240_000 }, () => {
    let primary: OwnPostgres;
    let standby: OwnPostgres | undefined;
    beforeEach(async () => {
      primary = await OwnPostgres.start();
    });
    afterEach(() => Promise.all([primary.stop('SIGQUIT'), standby?.stop('SIGQUIT')]));

    /** One replica asks for a writable server, and the other takes any. */
    async function withStandby(disturb: (replicas: Replica[], load: FaultLoad) => Promise<void>) {
      standby = await primary.startStandby();
      await requireStandby(primary, '*');
      await eventually(
        async () =>
          (await sql(primary.url(), `SELECT FROM pg_stat_replication WHERE sync_state = 'sync'`)).length,
      );
      const url = `postgres://postgres@127.0.0.1:${primary.port},127.0.0.1:${standby.port}/postgres`;
      await withReplicas([`${url}?target_session_attrs=read-write`, url], (replicas) =>
        underLoad(
          replicas.map(({ engine }) => engine),
          (load) => disturb(replicas, load),
        ),
      );
    }

    async function promote(replicas: Replica[], load: FaultLoad): Promise<void> {
      await sql(standby.url(), 'SELECT pg_promote()');
      await within(10_000, 'resuming', async () => {
        await Promise.all(replicas.map(({ engine }) => ready(engine)));
        await working(load);
      });
      await eventually(async () => (await sessions(standby, `query LIKE 'LISTEN %'`)) === replicas.length);
    }

    it('after a kill loses nothing, resumes within 10 s, and does not go back to the old primary', async () => {
      await withStandby(async (replicas, load) => {
        await primary.kill();
        await notReady(replicas[0].engine, /no connection/);
        await notReady(replicas[1].engine, /read-only/);
        const unlogged = replicas[1].engine.engine.database.run(
          { name: '', text: 'SELECT FROM worker_stream' },
          [],
        );
        await assert.rejects(unlogged, { code: 'SUTRA.PERSISTENCE_UNAVAILABLE', message: /read-only/ });
        await promote(replicas, load);

        writeFileSync(primary.file('data/standby.signal'), '');
        await primary.restart();
        await sessions(standby, `application_name LIKE 'sutra%'`, 'pg_terminate_backend(pid)');
        await Promise.all(replicas.map(({ engine }) => ready(engine)));
        await working(load);
        assert.equal(await sessions(primary, `application_name LIKE 'sutra%'`), 0);
      });
    });

    it('from a primary that falls silent loses nothing, and resumes within 10 s', async () => {
      await withStandby(async (replicas, load) => {
        primary.freeze();
        await promote(replicas, load);
        for (const { lines } of replicas) assert.match(lines.join(), /connections-dropped .*does not answer/);
      });
    });

    it('cannot lose an order, because none is acknowledged while the standby is missing', async () => {
      await withEngine(`${primary.url()}?connect_timeout=2`, async (engine) => {
        await engine.deploy(simpleOrder());
        const order = (key: string) => engine.post('/channels/orders', {}, { 'idempotency-key': key });
        const assertRefused = ({ status, body }, outcome: string) => {
          assert.deepEqual([status, body.attributes?.outcome], [503, outcome]);
          assert.match(body.detail, /synchronous standby/);
        };
        const orderCount = async () => (await sql(primary.url(), 'SELECT FROM instance')).length;
        const waitingCount = () => sessions(primary, `wait_event = 'SyncRep'`);
        await requireStandby(primary, 'absent');
        // The checkpointer applies the setting, and each connection asks for it once a second.
        await sql(primary.url(), 'CHECKPOINT');
        await pause(1_000);

        // PostgreSQL reports a commit whose wait was cancelled as done, and shows its rows.
        const first = order('one');
        await eventually(async () => {
          await sessions(primary, `wait_event = 'SyncRep'`, 'pg_cancel_backend(pid)');
          return orderCount();
        });
        assertRefused(await first, 'unknown');
        assertRefused(await within(15_000, 'the refusal of a duplicate', () => order('one')), 'unknown');

        await notReady(engine, /synchronous standby/);
        const waiting = await waitingCount();
        assertRefused(await order('two'), 'not-done');
        assert.equal(await waitingCount(), waiting, 'no further connection is left waiting');

        await requireStandby(primary, '');
        await ready(engine);
        assert.equal((await order('one')).status, 202);
        assert.equal(await orderCount(), 1);
      });
    });
  });
}
