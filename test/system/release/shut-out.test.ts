/**
 * The real release 0.1.0 where no check can see it: idle behind a pooler, under an application name of its own. Then
 * authentication is turned on by a role that owns nothing. It needs build-release.sh.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { loadSettings } from '../../../config/load.ts';
import { sql as oldReleases } from '../../../engine/store/migrations/0026-old-releases.ts';
import { administerDatabase } from '../../../server/database-admin.ts';
import { runOrder, withEngine } from '../../engine/store/on-url.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import {
  hasPgBouncer,
  hasServerPrograms,
  OwnPostgres,
  sql,
  startPgBouncer,
} from '../../support/own-servers.ts';
import { simpleOrder } from '../../support/packages.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const AUTHENTICATED = { SUTRA_AUTH_MODE: 'required', SUTRA_ADMIN_OPEN: 'false' };

if (hasRelease('0.1.0') && hasPgBouncer && hasServerPrograms && postgresqlOnly().length > 0) {
  describe('a replica of release 0.1.0 that is idle behind a pooler', { timeout: 300_000 }, () => {
    const replicas = new MixedReplicas();
    let server: OwnPostgres, pooler, old, task;
    const as = (role: string, database = 'sutra') => server.url(database, `${role}:secret`);

    before(async () => {
      server = await OwnPostgres.start();
      replicas.atEnd(() => server.stop());
      const roles = ['owner', 'app', 'reports'].map((role) => `CREATE ROLE ${role} LOGIN PASSWORD 'secret'`);
      await sql(server.url(), ...roles, 'CREATE DATABASE sutra OWNER owner');
      await sql(
        as('owner'),
        'ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC',
        'ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO app',
        'ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO app',
        'ALTER DEFAULT PRIVILEGES GRANT USAGE, SELECT ON SEQUENCES TO app',
        'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reports',
      );
      pooler = await startPgBouncer(as('owner'), { pool_mode: 'transaction', default_pool_size: '1' });
      replicas.atEnd(pooler.stop);
      old = await replicas.startOld({
        SUTRA_DATASOURCE_URL: `${pooler.url}?pgbouncer=true&application_name=pod-7`,
      });
      await old.deploy(simpleOrder());
      await old.post('/channels/orders', { card: '4111' });
      task = await old.fetchTask('work', { lockDuration: 'PT10M' });
      await withEngine(as('owner'), () => Promise.resolve());
    });
    after(() => replicas.stop());

    it('works after the migration, and changes nothing once authentication is on', async () => {
      assert.equal((await old.post('/channels/orders', { card: '4222' })).status, 202);
      // The old replica deletes expired rows at a random moment of its first minute. A new engine that sees this write
      // refuses to start, as it should, so the test starts it again.
      const anonymous = await eventually(async () => {
        try {
          return await withEngine(as('app'), (engine) => engine.get('/sutra/instances'), AUTHENTICATED);
        } catch (error) {
          if (error.code !== 'SUTRA.STORE.OLD_REPLICA_RUNNING') throw error;
          return null;
        }
      });
      assert.equal(anonymous.status, 401);
      for (const answer of [
        await old.post('/channels/orders', { card: '4333' }),
        await old.complete(task, {}),
        await old.post(`/sutra/instances/${task.instanceId}/cancel`, {}),
        await old.call('PUT', '/admin/data-stores/cards/records/one?tenant=test', { value: '4111' }),
      ])
        assert.equal(answer.status, 503);
    });

    it('leaves this build working behind the same pooler', () =>
      withEngine(pooler.url, async (engine) => {
        assert.equal((await engine.complete(task, {})).status, 200);
        assert.equal((await engine.complete(await engine.fetchTask('work'), {})).status, 200);
        await runOrder(engine);
      }));

    it('lets a role that only reads see the status', async () => {
      const { settings } = loadSettings({ env: { SUTRA_DATASOURCE_URL: as('reports') } });
      assert.equal((await administerDatabase(settings, null)).format, 2);
    });

    it("refuses none of an operator's statements, also under the engine's name and with encryption", async () => {
      await withEngine(as('app'), runOrder, keysEnv('k1'));
      for (const url of [as('owner'), `${as('app')}?application_name=sutra`, pooler.url]) {
        const rows = await sql(
          url,
          'ANALYZE instance',
          'select count(*) from "instance"',
          '\nUPDATE instance SET updated_at = updated_at',
          "\nDELETE FROM history WHERE instance_id = '00000000-0000-0000-0000-000000000000'",
          '\nSELECT count(*) AS "withElements" FROM instance WHERE active_elements IS NOT NULL',
        );
        assert.deepEqual(rows, [{ withElements: '4' }]);
      }
    });

    it('stays shut out of a restored dump', async () => {
      const named = (database: string) => `${as('owner', database)}?application_name=sutra`;
      await server.run('pg_dump', '--format=custom', '--inserts', '--file=sutra.dump', named('sutra'));
      await sql(server.url(), 'CREATE DATABASE restored OWNER owner');
      const restore = (...options: string[]) =>
        server.run(
          'pg_restore',
          '--no-owner',
          '--single-transaction',
          `--dbname=${named('restored')}`,
          ...options,
          'sutra.dump',
        );
      await restore();
      await sql(named('restored'), 'DELETE FROM history');
      await restore('--data-only', '--table=history');
      await withEngine(as('owner', 'restored'), runOrder, keysEnv('k1'));
      await assert.rejects(sql(named('restored'), 'SET sutra.format = 1', 'DELETE FROM timer'), {
        message: /may no longer write: it knows format 1/,
      });
    });
  });
}

if (hasRelease('0.1.0'))
  it('knows every statement with which release 0.1.0 writes', async () => {
    const list = `import { findStatements } from './test/store/store-statements.ts';
      console.log(JSON.stringify((await findStatements()).map(({ statement }) => statement.text)));`;
    const command = ['--import', 'tsx', '--input-type=module', '--eval', list];
    const { stdout } = await promisify(execFile)(process.execPath, command, { cwd: releases[0].dir });
    const writes = JSON.parse(stdout).filter((text) =>
      /\b(INSERT|DELETE)\b|(?<!FOR |KEY )\bUPDATE\b/.test(text),
    );
    const digests = writes.map((text) => createHash('sha256').update(text).digest('hex').slice(0, 12));
    assert.deepEqual(oldReleases.match(/\b[\da-f]{12}\b/g), [...new Set<string>(digests)].toSorted());
  });
