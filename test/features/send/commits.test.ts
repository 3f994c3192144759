/** The commits of an application that calls `sutra_send`, on a server whose synchronous standby never answers. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';
import { connect, count, grant, taken, turnstile } from './shop.ts';

const SEND = `SELECT sutra_send('order', '{}')`;
const ENQUEUE = `SELECT sutra_enqueue('{"channel": "mail", "input": 1}')`;

if (hasServerPrograms)
  describe('the commit of a transaction that sends', () => {
    let server, url, engine, listener, sessions;
    const notifiers = [];
    before(async () => {
      server = await OwnPostgres.start({}, { max_prepared_transactions: '2' });
      url = server.url();
      engine = await TestEngine.start({ env: { SUTRA_DATASOURCE_URL: url } });
      await engine.deploy(turnstile());
      await grant(url, 'message', 'test/gate/order');
      await grant(url, 'job', 'test/gate/mail');
      [listener, ...sessions] = await Promise.all(Array.from({ length: 13 }, () => connect(url)));
      // Earlier releases listen in the same way.
      await listener
        .on('notification', ({ processId }) => notifiers.push(processId))
        .query('LISTEN sutra_sent');
    });
    after(async () => {
      await Promise.all([listener, ...sessions].map((session) => session.end()));
      await engine.stop();
      await server.stop();
    });

    async function notifies(session, text) {
      await listener.query('SELECT');
      notifiers.length = 0;
      await session.query(text);
      await eventually(() => notifiers.includes(session.processID));
    }

    it('waits for the standby together with the others', async () => {
      await sql(url, `ALTER SYSTEM SET synchronous_standby_names = 'absent'`, 'SELECT pg_reload_conf()');
      // The engine's heartbeat is the first to wait.
      await eventually(async () => (await count(url, `pg_stat_activity WHERE wait_event = 'SyncRep'`)) > 0);
      for (const [index, session] of sessions.entries())
        await session.query(`BEGIN; ${index % 2 ? SEND : ENQUEUE}`);
      const commits = Promise.all(sessions.map((session) => session.query('COMMIT')));
      const waiting = `pg_stat_activity WHERE wait_event = 'SyncRep' AND query = 'COMMIT' AND application_name <> 'sutra'`;
      // Each second has one notifier, and those wait for each other.
      const notifying = `pg_locks WHERE locktype = 'advisory' AND classid = 1937077380`;
      await eventually(
        async () => (await count(url, waiting)) + (await count(url, notifying)) - 1 === sessions.length,
      );
      await sql(url, 'ALTER SYSTEM RESET synchronous_standby_names', 'SELECT pg_reload_conf()');
      await eventually(async () => (await count(url, 'external_task')) === sessions.length);
      await commits;
    });

    it('notifies while other transactions that have sent stay open', async () => {
      const [open, immediate, lone] = sessions;
      await open.query(`BEGIN; ${SEND}`);
      await immediate.query(`BEGIN; SET CONSTRAINTS ALL IMMEDIATE; ${SEND}`);
      await notifies(lone, SEND);
      await notifies(
        lone,
        `BEGIN; SAVEPOINT s; ${SEND}; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK TO s; ${ENQUEUE}; COMMIT`,
      );
      await notifies(immediate, 'COMMIT');
      await open.query('SET CONSTRAINTS ALL IMMEDIATE; SELECT pg_sleep(1)');
      await notifies(lone, SEND);
      await notifies(open, 'COMMIT');
    });

    it('may have two phases', async () => {
      const [prepared, lone] = sessions;
      await taken(url);
      const earlier = await count(url, 'instance');
      await prepared.query(`BEGIN; ${SEND}`);
      await prepared.query(`PREPARE TRANSACTION 'order'`);
      await notifies(lone, SEND);
      await taken(url);
      await prepared.query(`COMMIT PREPARED 'order'`);
      await taken(url);
      assert.equal(await count(url, 'instance'), earlier + 2);
    });
  });
