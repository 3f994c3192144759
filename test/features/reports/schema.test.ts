/** The schema of the views, on a server of its own. The engine's owner is no superuser. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { migrate } from '../../../engine/store/migrate.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { statementsOf } from '../../engine/store/manual-sql.ts';
import { withEngine } from '../../engine/store/on-url.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';
import { book, bookings, PAGE } from './bookings.ts';

const [GRANT] = statementsOf(PAGE, 'SELECT sutra_grant');
const [CHOOSE] = statementsOf(PAGE, 'SELECT sutra_create_views');
const ODD = `"Flow's $$ %s"`;

if (hasServerPrograms && postgresqlOnly().length > 0)
  describe('the schema of the views', { timeout: 300_000 }, () => {
    let server: OwnPostgres;
    const owner = (database = 'shared') => server.url(database, 'sutra:change-me');
    const inSchema = (schema: string, ...texts: string[]) =>
      sql(owner(), `SET search_path = ${schema}`, ...texts);
    const tenantsIn = async (schema: string, database = 'shared') => {
      const rows = await sql(
        server.url(database, 'analyst:change-me'),
        `SELECT tenant FROM ${schema}.instances`,
      );
      return rows.map(({ tenant }) => tenant);
    };
    const install = (schema: string, tenant: string) =>
      withEngine(
        owner(),
        async (engine) => {
          await engine.deploy(bookings(tenant));
          await book(engine, `${tenant}/bookings`, { customer: 'Ada', nights: 1 });
        },
        { SUTRA_DATASOURCE_SCHEMA: schema },
      );

    async function restore(database: string, ...options: string[]): Promise<void> {
      await server.run('pg_dump', '--format=custom', '--file=sutra.dump', ...options, owner());
      await sql(server.url(), `CREATE DATABASE ${database} OWNER sutra`);
      await server.run(
        'pg_restore',
        '--no-owner',
        '--single-transaction',
        `--dbname=${owner(database)}`,
        'sutra.dump',
      );
    }

    before(async () => {
      server = await OwnPostgres.start();
      await sql(server.url(), "CREATE ROLE sutra LOGIN PASSWORD 'change-me'", 'CREATE DATABASE shared');
      await sql(server.url(), ...statementsOf(PAGE, 'CREATE ROLE'));
      await sql(
        server.url('shared'),
        'CREATE SCHEMA first AUTHORIZATION sutra',
        `CREATE SCHEMA ${ODD} AUTHORIZATION sutra`,
      );
    });
    after(() => server.stop());

    it('is not needed to install, and tells an owner that may not create it what to ask for', async () => {
      await install('first', 'acme');
      const create = 'CREATE SCHEMA report AUTHORIZATION sutra';
      const publish = "SELECT first.sutra_create_views('report')";
      const hint = `Let an administrator run ${create}. Then: ${publish}`;
      await assert.rejects(inSchema('first', GRANT), { code: '42501', hint });
      await sql(server.url('shared'), create);
      await assert.rejects(inSchema('first', GRANT), { code: '42P06' });
      await sql(owner(), publish);
      await inSchema('first', GRANT);
      assert.deepEqual(await tenantsIn('report'), ['acme']);
      await assert.rejects(tenantsIn('first'), /permission denied for schema first/);
    });

    it('is not taken over by a second installation, which chooses another', async () => {
      await sql(server.url('shared'), 'GRANT CREATE ON DATABASE shared TO sutra', 'CREATE SCHEMA others');
      await install(ODD.slice(1, -1), 'globex');
      const grant = GRANT.replace('acme', 'globex');
      await assert.rejects(inSchema(ODD, grant), { code: '42P06', hint: /sutra_create_views/ });
      for (const taken of ['report', 'others', 'first'])
        await assert.rejects(
          inSchema(ODD, `SELECT sutra_create_views('${taken}')`),
          /is not empty, or does not belong to sutra/,
        );
      for (const name of ['NULL', "''", "repeat('x', 64)"])
        await assert.rejects(inSchema(ODD, `SELECT sutra_create_views(${name})`), { code: '22023' });
      await sql(server.url('shared'), `SET search_path = ${ODD}`, CHOOSE);
      await inSchema(ODD, CHOOSE, grant);
      assert.deepEqual([await tenantsIn('report'), await tenantsIn('sutra_report')], [['acme'], ['globex']]);
      await assert.rejects(
        inSchema(ODD, "SELECT sutra_create_views('third')"),
        /already in the schema sutra_report/,
      );
    });

    it('comes back with a dump of the database, or of both schemas', async () => {
      await sql(server.url('shared'), 'DROP SCHEMA others');
      await restore('whole');
      assert.deepEqual(await tenantsIn('report', 'whole'), ['acme']);
      await restore('two', '--schema=first', '--schema=report');
      assert.deepEqual(await tenantsIn('report', 'two'), ['acme']);
    });

    it("is created again with its grants after a dump of the engine's schema alone", async () => {
      await restore('alone', '--schema=first');
      await sql(owner('alone'), "SELECT first.sutra_create_views('report')");
      assert.deepEqual(await tenantsIn('report', 'alone'), ['acme']);
    });

    it('needs its grants again after a dump without privileges', async () => {
      await restore('bare', '--no-privileges');
      await assert.rejects(tenantsIn('report', 'bare'), { code: '42501' });
      await sql(owner('bare'), 'SET search_path = first', GRANT);
      assert.deepEqual(await tenantsIn('report', 'bare'), ['acme']);
    });

    it("can be renamed, and so can the engine's", async () => {
      await sql(owner(), 'ALTER SCHEMA report RENAME TO "B I"', 'ALTER SCHEMA first RENAME TO moved');
      assert.deepEqual(await tenantsIn('"B I"'), ['acme']);
      await inSchema('moved', 'SELECT define_send_functions()', GRANT.replace('grant', 'revoke'));
      await assert.rejects(tenantsIn('"B I"'), { code: '42501' });
      await inSchema('moved', GRANT);
      assert.deepEqual(await tenantsIn('"B I"'), ['acme']);
    });

    it("lets a later migration change a column's type below a user's own view", async (t) => {
      await sql(
        server.url('shared'),
        'CREATE SCHEMA own; CREATE VIEW own.instances AS SELECT i.tenant FROM "B I".instances AS i LEFT JOIN "B I".incidents ON code = status',
        'GRANT USAGE ON SCHEMA own TO analyst; GRANT SELECT ON own.instances TO analyst',
      );
      const [{ text }] = await inSchema('moved', "SELECT pg_get_viewdef('report_incidents') AS text");
      const replace = (query) =>
        `CREATE OR REPLACE VIEW report_incidents WITH (security_barrier) AS ${query}`;
      const later = {
        version: migrations.length + 1,
        name: 'made-up',
        sql: `${replace(String(text).replace('n.code', 'NULL::text AS code'))}
          ALTER TABLE incident ALTER COLUMN code TYPE varchar;
          ${replace(String(text).replace('n.code', 'n.code::text'))}`,
      };
      const database = await openPgDatabase({ url: owner(), poolMax: 1, schema: 'moved' });
      t.after(() => database.close());
      assert.deepEqual(await migrate(database, { migrations: [...migrations, later] }), [later]);
      assert.deepEqual(await tenantsIn('own'), ['acme']);
    });
  });
