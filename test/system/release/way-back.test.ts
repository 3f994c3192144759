/** An engine starts on a database that a later release has migrated, until the format rises. A rise is never silent. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { tables } from '../../../engine/store/catalogue/tables.ts';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { readFormat } from '../../../engine/store/format/format.ts';
import { migrate, migrations } from '../../../engine/store/migrate.ts';
import { rekeyDatabase } from '../../../server/database-admin.ts';
import { beginOrder, finishOrder, ORDER, runOrder } from '../../engine/store/on-url.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { simpleOrder } from '../../support/packages.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasReleases, triedReleases } from './release-build.ts';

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
const upload = (files) => ({ files: Object.entries(files).map(([path, text]) => ({ path, text })) });
const withKeys = (keys, version) => {
  const files = simpleOrder(version);
  return upload({ ...files, 'package.yaml': `${keys}\n${files['package.yaml']}` });
};
const inEdition5 = (version) => withKeys('edition: 5', version);
const inFormat6 = (version) => withKeys('edition: 5\nstrict-conditions: true', version);
const rises = (log) => log.lines.filter((line) => line.includes('database.format-raised'));

async function startAtFormat(t, target, format, env = {}) {
  const database = await target.open();
  await setFormat(database, format);
  const log = collectingLog();
  const engine = await TestEngine.start({ database, log, env });
  t.after(() => engine.stop());
  return { database, engine, log };
}

for (const target of testDatabases())
  describe(`the way back on ${target.name}`, () => {
    it('lets an engine start after a later migration, and finish the work that it had begun', async (t) => {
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

    it('ends with the deployment that raises the format, which says so in its answer and in the log', async (t) => {
      const { engine, log } = await startAtFormat(t, target, 4);
      const outcomeOf = async (files) => {
        const { headers, body } = await engine.post('/admin/deployments', files);
        const warnings = body.warnings.filter(({ code }) => code === 'SUTRA.STORE.FORMAT_RAISED');
        return [headers.get('sutra-format-raised'), warnings.length, rises(log).length];
      };
      assert.deepEqual(await outcomeOf(upload(simpleOrder('1.0.0'))), [null, 0, 0]);
      assert.deepEqual(await outcomeOf(inEdition5('2.0.0')), ['5', 1, 1]);
      assert.deepEqual(await outcomeOf(inEdition5('3.0.0')), [null, 0, 1]);
      assert.match(rises(log)[0], /a new package.*format 5/);
      assert.deepEqual(await outcomeOf(inFormat6('4.0.0')), ['6', 1, 2]);
      assert.match(rises(log)[1], /with strict-conditions.*format 6/);
    });

    it('reports a rise by a job or by a turn too', async (t) => {
      const { database, engine, log } = await startAtFormat(t, target, 1);
      await engine.deploy(simpleOrder());
      const { instanceId } = (await engine.post('/channels/orders', {})).body;
      await setFormat(database, 1);
      const blocked = await engine.post(`/admin/instances/${instanceId}/block`, { reason: 'audit' });
      const run = await engine.post('/sutra/runs', { name: 'mail' });
      const job = { channel: 'mail', input: {}, delay: 'PT1S', debounce: { key: 'k' } };
      const added = await engine.post(`/sutra/runs/${run.body.id}/steps`, job);
      assert.deepEqual(
        [blocked, run, added].map(({ headers }) => headers.get('sutra-format-raised')),
        ['2', null, '4'],
      );
      assert.match(rises(log).at(-1), /debounce/);
    });
  });

for (const target of postgresqlOnly())
  describe('the way back, by command', () => {
    it('stays open under `by-command` until the command raises the format', async (t) => {
      const store = await target.create();
      const { database, engine, log } = await startAtFormat(t, store, 4, {
        SUTRA_DATASOURCE_RAISE_FORMAT: 'by-command',
      });
      t.after(() => store.drop());
      const { status, body } = await engine.post('/admin/deployments', inEdition5('1.0.0'));
      assert.deepEqual(
        [status, body.code, await readFormat(database)],
        [409, 'SUTRA.STORE.FORMAT_TOO_LOW', 4],
      );
      assert.match(body.detail, /sutra db migrate --raise-format/);
      await runOrder(engine);

      const env = { ...store.env, SUTRA_DATASOURCE_RAISE_FORMAT: 'by-command' };
      const { stdout, stderr } = await sutra(['db', 'migrate', '--raise-format'], env);
      assert.match(stdout, new RegExp(`^raised +the database now has format ${NEWEST_FORMAT}`, 'm'));
      assert.match(stderr, /database\.format-raised/);
      assert.equal((await engine.post('/admin/deployments', inEdition5('2.0.0'))).status, 201);
      assert.deepEqual(rises(log), []);
    });

    it('shows a later migration in the status, and leaves encrypting to the release that knows it', async (t) => {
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

const NEXT_KEYS = {
  '0.5.0': 'edition: 5\nstrict-conditions: true',
  '0.6.0': 'edition: 5\nstable-keys: true',
  '0.7.0': 'edition: 6',
};

for (const target of hasReleases ? postgresqlOnly() : [])
  for (const release of triedReleases.filter(({ format }) => format >= 5))
    it(`release ${release.version} starts again and finishes the work of this build, until a new key is used`, async (t) => {
      const replicas = await new MixedReplicas(release).create(target);
      t.after(() => replicas.stop());
      const old = await replicas.startOld();
      await beginOrder(old);
      await old.process.kill('SIGTERM');

      const first = await replicas.startNew();
      await finishOrder(first);
      assert.equal((await first.post('/admin/deployments', inEdition5('2.0.0'))).status, 201);
      const { instanceId } = (await first.post('/channels/orders', ORDER)).body;
      await first.stop();

      await old.process.start();
      assert.equal(await finishOrder(old), instanceId);
      await runOrder(old);
      await old.process.kill('SIGTERM');

      const second = await replicas.startNew();
      const tooNew = withKeys(NEXT_KEYS[release.version], '3.0.0');
      assert.equal((await second.post('/admin/deployments', tooNew)).status, 201);
      await assert.rejects(old.process.start(), /FORMAT_UNKNOWN/);
    });
