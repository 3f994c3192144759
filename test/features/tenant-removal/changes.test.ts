/** A removal deletes rows, and an admission lets their names and ids come back. Nothing that a replica remembers may outlast that. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { RemovedTenants } from '../../../engine/deployments/removed-tenants.ts';
import { checkedWrite, declared, storePackage } from '../../engine/intake/store-package.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { ok } from '../erasure/people.ts';
import { extras, remove, replicas, sql, untilDone } from './tenant-data.ts';

const RARE_POLLS = { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' };
const NOW = { asyncResponseTimeout: 'PT0S' };

/** Starts a replica whose notifications are lost. */
function startDeaf(options) {
  options.database.listen = () => Promise.resolve();
  return TestEngine.start(options);
}

/** The list of contracts reads the deployments first, as a poll does. */
const poll = (engine) => ok(engine, 'GET', '/sutra/contracts');

async function removeAndAdmit(engine, tenant) {
  await untilDone(engine, (await remove(engine, tenant)).operationId);
  await ok(engine, 'POST', `/admin/tenants/${tenant}/admit`);
}

for (const target of postgresqlOnly()) {
  describe(`what a replica remembers on ${target.name}`, () => {
    const { open, url } = replicas(target);

    it("does not hide a pause that follows the removal of another tenant's service", async () => {
      const [first, second] = [await open(), await open({ env: RARE_POLLS })];
      for (const tenant of ['acme', 'zeta']) await second.deploy(extras(tenant));
      await untilDone(first, (await remove(first, 'acme')).operationId);
      await ok(first, 'POST', '/admin/services/out/pause?tenant=zeta', {});
      await ok(first, 'POST', '/sutra/jobs', { tenant: 'zeta', module: 'extras', channel: 'out', input: 1 });
      assert.deepEqual(await second.fetchTasks('out', NOW), []);
      await ok(first, 'POST', '/admin/services/out/resume?tenant=zeta', {});
      assert.equal((await second.fetchTask('out')).tenant, 'zeta');
    });

    it('stores no work for a deleted package, and gives way to the services and contracts of the new tenant', async () => {
      const [first, deaf] = [await open(), await open({ env: RARE_POLLS }, startDeaf)];
      const job = (channel) => ({ tenant: 'acme', module: 'extras', channel, input: 1 });
      const contract = (type) => ({
        tenant: 'acme',
        module: 'extras',
        channel: 'bill@1.0.0',
        inputSchema: { type },
      });
      const setUp = async (engine, type) => {
        await engine.deploy(extras('acme'));
        await ok(engine, 'POST', '/admin/contracts', contract(type));
        await ok(engine, 'POST', '/sutra/jobs', job('mail'));
      };
      await setUp(deaf, 'string');
      await removeAndAdmit(first, 'acme');
      for (const answer of [
        await deaf.post('/acme/extras', { key: 1 }),
        await deaf.post('/sutra/jobs', job('mail')),
      ])
        assert.deepEqual([answer.status, answer.body.code], [410, 'SUTRA.TENANT.REMOVED']);
      assert.deepEqual(await sql(first, 'SELECT id FROM instance UNION ALL SELECT id FROM run'), []);

      // The service of `keyed` comes back with its earlier revision.
      await setUp(first, 'number');
      await poll(deaf);
      await ok(deaf, 'POST', '/sutra/jobs', job('bill@1.0.0'));
      for (const key of [1, 1]) await ok(deaf, 'POST', '/acme/extras', { key });
      assert.equal((await deaf.fetchTasks('keyed', { maxTasks: 2 })).length, 1);
      await ok(first, 'POST', '/admin/services/keyed/pause?tenant=acme', {});
      await ok(deaf, 'POST', '/acme/extras', { key: 2 });
      assert.deepEqual(await deaf.fetchTasks('keyed', NOW), []);
    });

    it('does not give a package that is deployed again the tables that it had before', async () => {
      const first = await open();
      const { host, pathname, username, password } = new URL(url());
      const env = {
        STORE_URL: `postgresql://${host}${pathname}?search_path=bank`,
        STORE_USER: username,
        STORE_PASSWORD: password || 'unused',
      };
      const [hearing, deaf] = [
        await open({ env }),
        await open({ env: { ...env, ...RARE_POLLS } }, startDeaf),
      ];
      await sql(first, 'CREATE SCHEMA bank');
      await deaf.deploy(storePackage(declared()));
      await poll(hearing);
      await removeAndAdmit(first, 'test');
      await sql(first, 'ALTER TABLE bank.data_store DROP COLUMN module_version');
      await hearing.deploy(storePackage(declared()));
      await poll(deaf);
      for (const [key, engine] of Object.entries({ hearing, deaf }))
        assert.equal(await checkedWrite(engine, { key }), 'completed', key);
    });

    it('does not keep a watched package from being deployed for the new tenant', async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'removal-'));
      t.after(() => rm(folder, { recursive: true }));
      const write = async () => {
        for (const [path, text] of Object.entries(extras('acme'))) {
          await mkdir(dirname(join(folder, 'acme', path)), { recursive: true });
          await writeFile(join(folder, 'acme', path), text);
        }
      };
      await write();
      const env = { SUTRA_DEPLOYMENTS_DIR: folder, SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S' };
      const engine = await open({ env });
      await removeAndAdmit(engine, 'acme');
      await write();
      await eventually(async () => (await engine.post('/acme/extras', { key: 1 })).status === 202);
    });

    it('does not refuse an admitted tenant whose removal came between a poll and its reading of the names', async () => {
      const engine = await open();
      await engine.deploy(extras('acme'));
      const removed = new RemovedTenants(engine.engine.database);
      await engine.deploy(extras('zeta'));
      await untilDone(engine, (await remove(engine, 'zeta')).operationId);
      await removed.polled(['the removal of zeta']);
      await ok(engine, 'POST', '/admin/tenants/zeta/admit');
      await untilDone(engine, (await remove(engine, 'acme')).operationId);
      await removed.polled([]);
      assert.ok(removed.has('acme'));
      await ok(engine, 'POST', '/admin/tenants/acme/admit');
      await removed.polled([]);
      assert.ok(removed.isEmpty);
    });
  });
}
