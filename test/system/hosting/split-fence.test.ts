/** What the fence of a split waits for, refuses and leaves alone. One standby serves all tests, and the last promotes it. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, afterEach, before, describe, it } from 'node:test';
import pg from 'pg';
import { loadSettings } from '../../../config/load.ts';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { finishSplit } from '../../../engine/store/split/finish.ts';
import { administerDatabase } from '../../../server/database-admin.ts';
import * as split from '../../../server/split-admin.ts';
import { Worker } from '../../../worker/index.ts';
import { openTab } from '../../console/tab.ts';
import { ok } from '../../features/erasure/people.ts';
import { fill, untilDone } from '../../features/tenant-removal/tenant-data.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import {
  hasPgBouncer,
  hasServerPrograms,
  OwnPostgres,
  sql,
  startPgBouncer,
} from '../../support/own-servers.ts';
import { packageFiles } from '../../support/packages.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { nextEvent } from '../../worker/watching.ts';

const ENV = { SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT10M', ...keysEnv('k1') };
const SEND = `SELECT sutra_enqueue('{"tenant": "globex", "module": "jobs", "channel": "mail", "input": 1}')`;
const AS_REPLICA = 'SET session_replication_role = replica';

if (hasServerPrograms) {
  describe('the fence of a split', { timeout: 600_000 }, () => {
    let old, standby, urls, settings;
    const engines = [];
    const open = async (options = {}, start = (given) => TestEngine.start(given), server = old) => {
      const database = await openPgDatabase({ url: server.url(), poolMax: 4 });
      engines.push(await start({ database, env: ENV, ...options }));
      return engines.at(-1);
    };
    const begin = (maxWaitMs = 60_000) => split.begin(settings, urls, ['globex'], maxWaitMs);
    const abort = () => split.abort(settings, urls.old, false);
    const refusal = (code, message) => ({ code: `SUTRA.SPLIT.${code}`, message });
    const status = (migration = null) => administerDatabase(settings, migration);

    async function transaction(test, text) {
      const client = new pg.Client(old.url());
      await client.connect();
      test.after(() => client.end());
      await client.query(text);
      return client;
    }

    before(async () => {
      old = await OwnPostgres.start();
      const engine = await open({ env: { ...ENV, SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT0S' } });
      for (const tenant of ['acme', 'globex']) await fill(engine, tenant);
      await sql(old.url(), `SELECT sutra_grant('postgres', 'job', 'globex/jobs/mail')`);
      standby = await old.startStandby();
      urls = { old: old.url(), new: standby.url() };
      ({ settings } = loadSettings({ env: { SUTRA_DATASOURCE_URL: old.url() } }));
    });
    afterEach(() => Promise.all(engines.splice(0).map((engine) => engine.stop())));
    after(() => Promise.all([old.stop('SIGQUIT'), standby.stop('SIGQUIT')]));

    it('needs an outage grace', async () => {
      await assert.rejects(begin(), refusal('NOT_READY', /outage-grace/));
    });

    it('refuses a write to every table of work, and warns of workers without a key', async (test) => {
      const engine = await open();
      const { warnings } = await begin();
      test.after(abort);
      assert.match(warnings.join(), /^No key shows .*"worker-1"/);
      const tables = await sql(
        old.url(),
        `SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1`,
      );
      const writable = [];
      for (const { tablename } of tables) {
        const write = sql(old.url(), `DELETE FROM ${tablename} WHERE false`);
        await write.then(
          () => writable.push(tablename),
          (error: unknown) => assert.equal(error.constraint, 'split_fence'),
        );
      }
      const bookkeeping =
        'audit_entry audit_link database_format encryption_guard export_horizon key_secret replica';
      assert.equal(writable.join(' '), `${bookkeeping} schema_migration split tenant_guard worker_stream`);
      const report = await status();
      assert.deepEqual([report.split.state, report.missingGuards], ['fenced', undefined]);
      assert.equal((await engine.get('/sutra/health/ready')).status, 200);
      // A change is refused before its first write, which might come only after the split has ended.
      const { body } = await engine.post(`/admin/dead-letters/${randomUUID()}/replay`, {});
      assert.equal(body.attributes.causeCode, 'SUTRA.SPLIT.FENCED');
    });

    it('lets a heartbeat forget a dead replica', async (test) => {
      await begin();
      test.after(abort);
      await sql(
        old.url(),
        `INSERT INTO replica (id, host, pid, release, format, seen_at)
        VALUES (gen_random_uuid(), 'gone', 1, '0.9.0', 9, now() - interval '1 minute')`,
      );
      await open();
      assert.deepEqual(await sql(old.url(), 'SELECT host = \'gone\' AS "isGone" FROM replica'), [
        { isGone: false },
      ]);
    });

    it("waits for an application's transaction, and refuses one whose snapshot is older than the fence", async (test) => {
      const sending = await transaction(test, `BEGIN; ${SEND}`);
      await assert.rejects(begin(500), refusal('WORK_UNDER_WAY', /stayed open/));
      await sending.query('COMMIT');
      const stale = await transaction(test, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
      await begin();
      test.after(abort);
      assert.equal((await sql(standby.url(), 'SELECT FROM send_queue')).length, 1);
      await assert.rejects(stale.query(SEND), { code: '40001' });
    });

    it('refuses a session in which no trigger fires, and only while it stands', async (test) => {
      const stale = await transaction(test, AS_REPLICA);
      await stale.query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
      await begin();
      test.after(abort);
      await assert.rejects(stale.query(SEND), { code: '40001' });
      await stale.query('ROLLBACK');
      const cancel = `SELECT sutra_cancel_job('{"channel": "mail", "key": "k"}')`;
      for (const call of [SEND, cancel, `SELECT sutra_revoke('postgres', 'job', 'globex/jobs/mail')`])
        await assert.rejects(stale.query(call), { constraint: 'split_fence' });
      await abort();
      await stale.query(`BEGIN; ${SEND}; ROLLBACK`);
    });

    it('waits for the tasks of a key for both groups, and not for those of a key for one', async (test) => {
      const admin = await open({}, startSecured);
      const lockWith = async (...tenants) => {
        const grants = tenants.map((tenant) => ({ role: 'worker', tenant }));
        const { headers } = await principalWith(admin, grants);
        await ok(admin, 'POST', '/sutra/jobs', { tenant: 'globex', channel: 'held', input: 1 });
        const request = { workerId: tenants.join('-'), channels: ['held'], lockDuration: 'PT10M' };
        const { body } = await admin.call('POST', '/sutra/external-tasks/fetch-and-lock', request, headers);
        const [{ id, lockToken }] = body.tasks;
        const report = { workerId: request.workerId, lockToken, result: {} };
        return () => admin.call('POST', `/sutra/external-tasks/${id}/complete`, report, headers);
      };
      const [completeOwn, completeShared] = [await lockWith('globex'), await lockWith('acme', 'globex')];
      await assert.rejects(
        begin(2_000),
        refusal('WORK_UNDER_WAY', /both groups .*\("acme-globex"\).* old side is open/),
      );
      assert.equal((await completeShared()).status, 200);
      await begin();
      test.after(abort);
      assert.equal((await completeOwn()).body.attributes.causeCode, 'SUTRA.SPLIT.FENCED');
      await abort();
      assert.equal((await completeOwn()).status, 200);
    });

    it('waits for a registered function of a moving tenant', async (test) => {
      let release;
      const slow = () => new Promise((resolve) => (release = () => resolve({})));
      const engine = await open({ registered: { slow } });
      const files = packageFiles({
        channels: '  - { name: unused, transport: pull }',
        processes: { slow: '<serviceTask id="work" implementation="registered:slow"/>' },
      });
      await engine.deploy({
        ...files,
        'package.yaml': 'labels: { tenant: globex, module: slow, version: "1" }',
      });
      await ok(engine, 'POST', '/sutra/processes/slow/start?tenant=globex', {});
      await eventually(() => release !== undefined);
      await assert.rejects(begin(2_000), refusal('WORK_UNDER_WAY', /registered functions/));
      release();
      await begin();
      test.after(abort);
    });

    it('stays if two commands begin at once, or if the standby falls behind afterwards', async (test) => {
      await sql(standby.url(), 'SELECT pg_wal_replay_pause()');
      const first = begin();
      await eventually(async () => (await status()).split.state === 'closing');
      const second = begin();
      const sessions = `SELECT FROM pg_stat_activity WHERE application_name = 'sutra'`;
      await eventually(async () => (await sql(standby.url(), sessions)).length >= 2);
      await sql(standby.url(), 'SELECT pg_wal_replay_resume()');
      test.after(abort);
      assert.deepEqual([(await first).state, (await second).state], ['fenced', 'fenced']);
      const other = await standby.startStandby({ recovery_min_apply_delay: '1h' });
      test.after(() => other.stop('SIGQUIT'));
      await abort();
      await begin();
      const late = split.begin(settings, { ...urls, new: other.url() }, ['globex'], 500);
      await assert.rejects(late, refusal('STANDBY_BEHIND', /stays fenced/));
      assert.equal((await status()).split.state, 'fenced');
    });

    it('is not reported as standing if another command aborts it while the standby catches up', async () => {
      await sql(standby.url(), 'SELECT pg_wal_replay_pause()');
      await assert.rejects(begin(300), refusal('STANDBY_BEHIND', /old side is open/));
      const waiting = assert.rejects(begin(), refusal('UNDER_WAY', /ended the split meanwhile/));
      await eventually(async () => (await status()).split.state === 'closing');
      await abort();
      await sql(standby.url(), 'SELECT pg_wal_replay_resume()');
      await waiting;
    });

    if (hasPgBouncer)
      it('reaches the standby through a pooler', async (test) => {
        const pooler = await startPgBouncer(standby.url(), { pool_mode: 'transaction' });
        test.after(() => pooler.stop());
        test.after(abort);
        const { state } = await split.begin(settings, { ...urls, new: pooler.url }, ['globex'], 60_000);
        assert.equal(state, 'fenced');
      });

    it('is restored by a migration if a trigger is missing, as the guards of encryption are', async (test) => {
      await begin();
      test.after(abort);
      await sql(old.url(), 'DROP TRIGGER split_fence ON timer', 'DROP TRIGGER encryption_keys ON inbox');
      const expected = ['encryption_keys on inbox', 'split_fence on timer'];
      assert.deepEqual((await status()).missingGuards, expected);
      const report = await status({ lockWaitMs: Infinity });
      assert.deepEqual([report.restoredGuards, report.missingGuards], [expected, undefined]);
    });

    if (hasBrowser)
      it('is shown in the console, until it is lifted', async (test) => {
        const [browser, engine] = await Promise.all([launchBrowser(), open()]);
        test.after(() => browser.close());
        await begin();
        const { page, see } = await openTab(browser, `${engine.url}/console/deployments`);
        await see('The database is fenced for a split');
        await see('These tenants move: globex.');
        await abort();
        await page.getByText('The installation is being split').waitFor({ state: 'detached' });
      });

    it('leaves every tenant on one side, and a handler that runs meanwhile reports once to the new side', async (test) => {
      const engine = await open();
      await ok(engine, 'PUT', '/admin/data-stores/stock/records/nails?tenant=records-only', { value: 1 });
      await ok(engine, 'POST', '/sutra/jobs', { tenant: 'globex', channel: 'long', input: 1 });
      let release;
      let runCount = 0;
      const long = () => new Promise((resolve) => ([release, runCount] = [resolve, runCount + 1]));
      let host = engine.url;
      const options = { channels: { long }, maxBackoff: 'PT0.2S', transport: 'poll', log() {} };
      const reportStatuses = [];
      const send = async (url, request) => {
        const answer = await fetch(url.replace(engine.url, host), request);
        if (url.endsWith('/complete')) reportStatuses.push(answer.status);
        return answer;
      };
      const worker = new Worker({ baseUrl: engine.url, fetch: send, ...options });
      await worker.start();
      test.after(() => worker.stop());
      await eventually(() => runCount === 1);

      const [held, waiting] = [{}, {}];
      for (const tenant of ['acme', 'globex']) {
        await ok(engine, 'POST', '/sutra/jobs', { tenant, channel: 'unlocked', input: 1 });
        waiting[tenant] = await ok(engine, 'POST', '/sutra/jobs', { tenant, channel: 'idle', input: 1 });
        held[tenant] = await engine.fetchTask('unlocked', { lockDuration: 'PT10M' });
      }
      const change = async (side, tenant) => {
        const { id, lockToken } = held[tenant];
        const job = waiting[tenant];
        const answers = [
          await side.post(`/sutra/external-tasks/${id}/unlock`, { workerId: 'worker-1', lockToken }),
          await side.post(`/sutra/runs/${job.runId}/steps/${job.id}/cancel`, {}),
          await side.post(`/sutra/runs/${job.runId}/finish`, {}),
        ];
        return answers.map((answer) => answer.status).join();
      };

      await begin();
      await sql(standby.url(), 'SELECT pg_promote(false)');
      const copy = await openPgDatabase({ url: `${standby.url()}?pgbouncer=true`, poolMax: 2 });
      test.after(() => copy.close());
      // The locked row keeps the old side from deleting the moved tenant's work.
      const blocker = await transaction(
        test,
        `BEGIN; SELECT FROM schedule WHERE tenant = 'globex' FOR UPDATE`,
      );
      const statuses = [];
      const onOpened = async (database) => {
        if (database === copy) return;
        statuses.push(await change(engine, 'globex'), await change(engine, 'acme'));
        await blocker.query('COMMIT');
      };
      const sides = { old: await openPgDatabase({ url: old.url(), poolMax: 2 }), copy };
      test.after(() => sides.old.close());
      const { tenants } = await finishSplit(sides, { hasFailedOver: false, onOpened });
      assert.deepEqual(tenants, { old: ['acme', 'records-only'], new: ['globex'] });
      const moved = await open({}, undefined, standby);
      assert.deepEqual(
        [...statuses, await change(moved, 'globex')],
        ['503,503,503', '200,200,200', '200,200,200'],
      );
      for (const side of [engine, moved])
        for (const { operationId } of (await ok(side, 'GET', '/sutra/tenants')).removed)
          await untilDone(side, operationId);
      await eventually(() =>
        engine.log.lines.some((line) => /worker.tenants-left.*MOVED.* of globex /.test(line)),
      );

      const completed = nextEvent(worker, 'completed');
      release({});
      await eventually(() => reportStatuses.includes(503));
      host = moved.url;
      await completed;
      assert.equal(runCount, 1);
      await assert.rejects(sql(old.url(), AS_REPLICA, SEND), { code: 'SU410' });
    });
  });
}
