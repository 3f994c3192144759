/**
 * The real release 0.1.0 where no check can see it: idle behind a pooler, under an application name of its own. Then
 * authentication is turned on by a role that owns nothing. It needs build-release.sh.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { runOrder, withEngine } from '../store/on-url.ts';
import { postgresqlOnly } from '../support/database.ts';
import { eventually } from '../support/eventually.ts';
import { hasPgBouncer, hasServerPrograms, OwnPostgres, sql, startPgBouncer } from '../support/own-servers.ts';
import { simpleOrder } from '../support/packages.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasReleases } from './release-build.ts';
import { packageOf } from './story.ts';

const AUTHENTICATED = { SUTRA_AUTH_MODE: 'required', SUTRA_ADMIN_OPEN: 'false' };
const RECORDS = '/admin/data-stores/cards/records';

if (hasReleases && hasPgBouncer && hasServerPrograms && postgresqlOnly().length > 0) {
  describe('a replica of release 0.1.0 that is idle behind a pooler', { timeout: 300_000 }, () => {
    const replicas = new MixedReplicas();
    let server: OwnPostgres, pooler, old, paths: string[];
    const as = (role: string, database = 'sutra') => server.url(database, `${role}:secret`);
    const answered = async () => {
      const found = [];
      for (const path of paths) if ((await old.get(path)).status < 500) found.push(path);
      return found;
    };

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
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
      });
      const deploymentId = await old.deploy(simpleOrder());
      const { instanceId } = (await old.post('/channels/orders', { card: '4111' })).body;
      const task = await old.fetchTask('work', { lockDuration: 'PT10M' });
      await old.call('PUT', `${RECORDS}/one?tenant=test`, { value: '4111' });
      await old.deploy(packageOf({ name: 'idle', steps: ' [{ call: idle }]' }));
      const key = (await old.post('/v2/process-instances', { processDefinitionId: 'idle', tenantId: 'acme' }))
        .body.processInstanceKey;
      paths = [
        ...['', `/${instanceId}`, `/${instanceId}/history`].map((rest) => `/sutra/instances${rest}`),
        ...['', `/${task.id}`, '/topics'].map((rest) => `/sutra/external-tasks${rest}`),
        ...['', `/${deploymentId}`].map((rest) => `/sutra/deployments${rest}`),
        ...['incidents', 'incidents/summary', 'deliveries'].map((rest) => `/sutra/${rest}`),
        ...['', '/one'].map((rest) => `${RECORDS}${rest}?tenant=test`),
        '/admin/dead-letters',
        `/v2/process-instances/${key}`,
        ...['', '/count', '/topic-names', `/${task.id}`].map((rest) => `/engine-rest/external-task${rest}`),
        ...[
          'deployment',
          'process-definition',
          'process-instance',
          'process-instance/count',
          `process-instance/${instanceId}`,
          `process-instance/${instanceId}/variables`,
        ].map((rest) => `/engine-rest/${rest}`),
      ];
      await withEngine(as('owner'), () => Promise.resolve());
    });
    after(() => replicas.stop());

    it('answers every read after the migration, and none once authentication is on', async () => {
      for (const path of paths) assert.equal((await old.get(path)).status, 200, path);
      const anonymous = await withEngine(as('app'), (engine) => engine.get(paths[0]), AUTHENTICATED);
      assert.equal(anonymous.status, 401);
      assert.deepEqual(await answered(), []);
      await eventually(() => old.process.errors.includes('release 0.1.0 may no longer read'));
    });

    it('leaves this build working behind the same pooler', () => withEngine(pooler.url, runOrder));

    it('leaves queries by hand, reports and maintenance working', async () => {
      assert.deepEqual(await sql(as('owner'), 'ANALYZE', 'SELECT count(*) FROM instance'), [{ count: '3' }]);
      assert.deepEqual(await sql(as('reports'), '\nSELECT count(*) AS "allOrders" FROM instance'), [
        { allOrders: '3' },
      ]);
    });

    it('stays shut out of a restored dump', async () => {
      await server.run('pg_dump', '--format=custom', '--file=sutra.dump', as('owner'));
      await sql(server.url(), 'CREATE DATABASE restored OWNER owner');
      const restored = as('owner', 'restored');
      await server.run(
        'pg_restore',
        '--no-owner',
        '--single-transaction',
        `--dbname=${restored}`,
        'sutra.dump',
      );
      await withEngine(restored, runOrder);
      await assert.rejects(sql(`${restored}?application_name=sutra`, 'SELECT id FROM instance'), {
        message: /release 0\.1\.0 may no longer read this database/,
      });
    });
  });
}
