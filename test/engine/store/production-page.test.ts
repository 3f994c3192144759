/** Follows the statements of docs/production.md and docs/reference/hosting.md: separate roles, `sutra db`, a backup and a restore. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { migrations } from '../../../engine/store/migration-list.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { freePort } from '../../support/engine-process.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';
import { CANARY } from './encryption/canary.ts';
import { pageOf, statementsOf } from './manual-sql.ts';
import { beginOrder, finishOrder, runOrder, withEngine } from './on-url.ts';

const page = pageOf('production.md');
const SCHEMA = { SUTRA_DATASOURCE_SCHEMA: 'sutra' };

/** The arguments of the page's one call of `program`. */
function argumentsOf(program: string, url: string): string[] {
  const line = new RegExp(`^${program} (.*)$`, 'm').exec(page)?.[1] ?? '';
  return line.split(' ').map((word) => word.replace(/"\$\w+"/, url));
}

describe('a command that cannot reach the database', () => {
  it('ends with exit code 2, the reason and a code, and without the password', async () => {
    const env = { SUTRA_DATASOURCE_URL: `postgres://app:hunter2@127.0.0.1:${await freePort()}/sutra` };
    for (const args of [['serve'], ['db', 'status']]) {
      const { code, stderr } = await sutra(args, env);
      assert.equal(code, 2);
      assert.match(stderr, /^sutra: .*connection refused.*\[SUTRA\.PERSISTENCE_UNAVAILABLE\]$/m);
      assert.doesNotMatch(stderr, /hunter2/);
    }
  });
});

if (hasServerPrograms && postgresqlOnly().length > 0) {
  describe('an installation with separate roles', { timeout: 120_000 }, () => {
    let server: OwnPostgres;
    /** The administrator is no superuser, as on a managed database. */
    const admin = (database = 'postgres') => server.url(database, 'admin:secret');
    const owner = (database = 'sutra') => server.url(database, 'sutra_owner:change-me');
    const app = (database = 'sutra') => server.url(database, 'sutra_app:change-me-too');
    const db = (url: string, ...args: string[]) =>
      sutra(['db', ...args], { SUTRA_DATASOURCE_URL: url, ...SCHEMA });

    before(async () => {
      server = await OwnPostgres.start();
      await sql(server.url(), "CREATE ROLE admin LOGIN CREATEROLE CREATEDB PASSWORD 'secret'");
      await sql(admin(), ...statementsOf('production.md', 'CREATE DATABASE'));
      await sql(admin('sutra'), ...statementsOf('reference/hosting.md', 'CREATE ROLE'));
    });
    after(() => server.stop());

    it('does not start before its owner has migrated it', async () => {
      await assert.rejects(withEngine(app(), runOrder, SCHEMA), {
        code: 'SUTRA.STORE.PERMISSION_DENIED',
        message: /permission denied for schema sutra.*sutra db migrate/,
      });
      const { code, stdout } = await db(app(), 'status');
      assert.equal(code, 1);
      assert.match(stdout, /^version +0\npending +0001-initial$/m);
    });

    it('is migrated by its owner, and then runs under the role that can only read and write', async () => {
      const migrated = await db(owner(), 'migrate', '--json');
      assert.equal(migrated.code, 0, migrated.stderr);
      assert.deepEqual(
        JSON.parse(migrated.stdout).applied,
        migrations.map(({ name }) => name),
      );
      const { code, stdout } = await db(app(), 'status');
      assert.equal(code, 0);
      assert.match(stdout, /up to date/);
      await withEngine(app(), runOrder, SCHEMA);
    });

    it('is dumped while it runs, and the restored copy finishes the order that was open', async () => {
      const instanceId = await withEngine(
        app(),
        async (engine) => {
          const begun = await beginOrder(engine);
          await server.run('pg_dump', ...argumentsOf('pg_dump', app()));
          return begun;
        },
        SCHEMA,
      );
      await sql(admin(), 'CREATE DATABASE restored OWNER sutra_owner');
      await server.run('pg_restore', ...argumentsOf('pg_restore', owner('restored')));
      assert.equal(await withEngine(app('restored'), finishOrder, SCHEMA), instanceId);
    });

    it('is encrypted by that role, so that a dump shows no payload and is of use only with the key', async () => {
      const keyed = { ...SCHEMA, ...keysEnv('k1') };
      const dumpHasCanary = async () => {
        await server.run('pg_dump', '--file=plain.sql', app());
        return readFileSync(server.file('plain.sql'), 'utf8').includes(CANARY);
      };
      const record = '/admin/data-stores/cards/records/one?tenant=acme';
      await withEngine(app(), (engine) => engine.call('PUT', record, { value: CANARY }), SCHEMA);
      assert.equal(await dumpHasCanary(), true);
      await rekey({ SUTRA_DATASOURCE_URL: app(), ...SCHEMA }, 'k1');
      assert.equal(await dumpHasCanary(), false);

      await server.run('pg_dump', ...argumentsOf('pg_dump', app()));
      await sql(admin(), 'CREATE DATABASE encrypted OWNER sutra_owner');
      await server.run('pg_restore', ...argumentsOf('pg_restore', owner('encrypted')));
      const readiness = await withEngine(
        app('encrypted'),
        (engine) => engine.get('/sutra/health/ready'),
        SCHEMA,
      );
      assert.match(readiness.body.detail, /lacks the encryption key k1/);
      assert.equal(
        (await withEngine(app('encrypted'), (engine) => engine.get(record), keyed)).body.value,
        CANARY,
      );
    });

    it("tells its owner what to grant if the engine's role lacks a table, and leaves a reporting role alone", async () => {
      await sql(admin(), 'CREATE ROLE reports');
      // A role that was granted the tables of 0.7.0 one by one lacks all that are newer.
      const lacking = [
        'account',
        'channel_count',
        'forgotten_time',
        'incident_notice',
        'notice_sender',
        'old_text',
        'outage_grace',
        'skipped_start',
        'split',
        'start_pause',
        'start_request',
      ]
        .map((table) => `sutra.${table}`)
        .join(', ');
      await sql(
        owner(),
        'GRANT SELECT ON sutra.external_task TO reports',
        `REVOKE ALL ON ${lacking} FROM sutra_app`,
      );
      const { code, stdout } = await db(owner(), 'migrate');
      assert.equal(code, 0);
      const remedies = stdout.match(/GRANT .*/g);
      assert.deepEqual(remedies, [`GRANT DELETE, INSERT, SELECT, UPDATE ON ${lacking} TO sutra_app;`]);
      const own = await db(app(), 'status');
      assert.deepEqual([own.code, own.stdout.match(/GRANT .*/g)], [0, remedies], own.stderr);
      assert.match(own.stdout, /^warning .* triggers .* split .*permission denied/m);
      await sql(owner(), ...remedies);
      assert.doesNotMatch((await db(app(), 'status')).stdout, /permission denied/);
      assert.deepEqual(JSON.parse((await db(owner(), 'status', '--json')).stdout).missingGrants, []);
    });

    it('names a grant that is missing', async () => {
      const denied = (message: RegExp) =>
        assert.rejects(withEngine(app(), runOrder, SCHEMA), {
          code: 'SUTRA.STORE.PERMISSION_DENIED',
          message,
        });
      await sql(owner(), 'REVOKE DELETE ON sutra.timer FROM sutra_app');
      await denied(/\(DELETE\) on these tables: timer$/);
      await sql(owner(), 'REVOKE DELETE ON sutra.poller FROM sutra_app');
      await denied(/\(DELETE\) on these tables: poller, timer$/);
      await sql(owner(), 'REVOKE SELECT ON sutra.schema_migration FROM sutra_app');
      await denied(/schema_migration/);
      await sql(owner(), 'REVOKE USAGE ON SCHEMA sutra FROM sutra_app');
      await denied(/USAGE on schema sutra/);
    });
  });
}
