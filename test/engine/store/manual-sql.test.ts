/**
 * Follows the manual's SQL for an installation with one role, in the order in which an operator may meet it. The administrator is no
 * superuser, as on a managed database. production-page.test.ts follows the pages for separate roles.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { migrate } from '../../../engine/store/migrate.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';
import { Client } from '../../system/release/story.ts';
import { checkedWrite, declared, storePackage } from '../intake/store-package.ts';
import { statementsOf } from './manual-sql.ts';
import { withEngine } from './on-url.ts';

const MOVED = { SUTRA_DATASOURCE_SCHEMA: 'sutra' };
const MOVE = statementsOf('reference/hosting.md', 'RENAME TO');

const SHOP = {
  'package.yaml': 'labels: { tenant: main, module: orders, version: 1.0.0 }',
  'channels.yaml': `channels:
  - { name: requests, transport: http }
  - { name: orders, transport: http }
  - { name: charge, transport: pull }`,
  'flows/charge.yaml': 'steps: [{ call: charge }]',
  'flows/request.yaml': 'steps: [{ start: requests }]',
  'flows/order.yaml': 'steps: [{ start: orders }]',
};

const inShop = (url: string, env, use: (shop: Client) => Promise<unknown>) =>
  withEngine(
    url,
    async (engine) => {
      await engine.deploy(SHOP);
      return use(new Client(engine.url, 'charge', null));
    },
    env,
  );

async function raiseIncident(shop: Client) {
  await shop.start();
  const task = await shop.fetch();
  await shop.report('publish', task, { values: ['trying'] });
  await shop.report('failure', task, { errorMessage: 'no such account', retries: 0 });
  return task;
}

async function repair(shop: Client, { id, instanceId }) {
  await shop.post(`/admin/external-tasks/${id}/retries`);
  await shop.work();
  const types = (await shop.events(instanceId)).map(({ type }) => type);
  assert.deepEqual(
    types.filter((type) => /^(?:published|incident)/.test(type)),
    ['published', 'incidentRaised', 'incidentResolved'],
  );
  assert.equal((await shop.instance(instanceId)).status, 'completed');
}

const failAndRepair = async (shop: Client) => repair(shop, await raiseIncident(shop));

if (hasServerPrograms && postgresqlOnly().length > 0)
  describe("the manual's SQL", { timeout: 300_000 }, () => {
    let server: OwnPostgres;
    const admin = (database = 'sutra') => server.url(database, 'admin:secret');
    const owner = (database = 'sutra') => server.url(database, 'sutra:change-me');
    const inSchema = (...texts: string[]) => sql(owner(), 'SET search_path = sutra', ...texts);

    before(async () => {
      server = await OwnPostgres.start();
      await sql(server.url(), "CREATE ROLE admin LOGIN CREATEROLE CREATEDB PASSWORD 'secret'");
      await sql(admin('postgres'), ...statementsOf('production.md', 'CREATE DATABASE'));
    });
    after(() => server.stop());

    it('sends a message in the transaction of an application', () =>
      inShop(owner(), {}, async (shop) => {
        await sql(owner(), ...statementsOf('embedding.md', 'SELECT sutra_grant'));
        await sql(owner(), ...statementsOf('embedding.md', 'SELECT sutra_send'));
        assert.equal(
          (await shop.first('/sutra/instances?processId=request', 'instances')).status,
          'completed',
        );
      }));

    const writeRecord = async (engine, key: string) =>
      assert.equal(await checkedWrite(engine, { key }), 'completed');
    const storeIn = (schema: string) => ({
      STORE_URL: `${server.url('sutra', 'bank:of-the-store')}?search_path=${schema}`,
      STORE_USER: 'bank',
      STORE_PASSWORD: 'of-the-store',
    });

    it('creates the table of a data store', async () => {
      await sql(
        admin(),
        "CREATE ROLE bank LOGIN PASSWORD 'of-the-store'",
        'GRANT CREATE ON SCHEMA public TO bank',
      );
      const [table] = statementsOf('reference/packages.md', 'CREATE TABLE');
      const files = storePackage({ ...declared(), 'sql/V2__table.sql': table });
      await withEngine(
        owner(),
        (engine) => engine.deploy(files).then(() => writeRecord(engine, 'before')),
        storeIn('public'),
      );
    });

    it('moves the schema, after which old and new incidents can be repaired', async () => {
      const earlier = await inShop(owner(), {}, raiseIncident);
      await sql(admin(), ...MOVE);
      await inShop(owner(), MOVED, async (shop) => {
        await repair(shop, earlier);
        await failAndRepair(shop);
      });
    });

    it('takes the data store along', async () => {
      await withEngine(owner(), (engine) => writeRecord(engine, 'after'), { ...MOVED, ...storeIn('sutra') });
      const rows = await inSchema('SELECT store_key AS key FROM data_store ORDER BY 1');
      assert.deepEqual(
        rows.map(({ key }) => key),
        ['after', 'before', 'first'],
      );
    });

    it('leaves no function that names the old schema', async () => {
      const naming = `SELECT proname FROM pg_proc
        WHERE pronamespace = 'sutra'::regnamespace AND concat(proconfig, prosrc) ~ '\\mpublic\\M'`;
      assert.deepEqual(await sql(owner(), naming), []);
    });

    it('lets a session with another search path change an incident, and leaves it that path', async () => {
      await inShop(owner(), MOVED, raiseIncident);
      const change = 'UPDATE sutra.incident SET resolved_at = now()';
      assert.deepEqual(await sql(admin(), 'SET search_path = other', 'BEGIN', change, 'SHOW search_path'), [
        { search_path: 'other' },
      ]);
    });

    it('sends a message and a job from the moved schema', () =>
      inShop(owner(), MOVED, async (shop) => {
        await inSchema(
          "SELECT sutra_grant('sutra', 'message', 'main/orders/orders')",
          "SELECT sutra_grant('sutra', 'job', 'main/orders/welcome-mail')",
          ...statementsOf('reference/sql.md', 'SELECT sutra_enqueue'),
        );
        assert.equal((await shop.first('/sutra/instances?processId=order', 'instances')).status, 'completed');
        assert.equal((await shop.first('/sutra/runs', 'runs')).name, 'welcome-mail');
      }));

    it('reads the history as JSON', async () => {
      const [cast] = statementsOf('reference/operate.md', '::jsonb');
      assert.deepEqual(await inSchema(`SELECT DISTINCT jsonb_typeof(${cast}) AS type FROM history`), [
        { type: 'array' },
      ]);
    });

    it('dumps the moved schema alone, and restores it', async () => {
      await server.run('pg_dump', '--format=custom', '--file=sutra.dump', '--schema=sutra', owner());
      await sql(admin(), 'CREATE DATABASE restored OWNER sutra');
      await server.run(
        'pg_restore',
        '--no-owner',
        '--single-transaction',
        `--dbname=${owner('restored')}`,
        'sutra.dump',
      );
      await sql(owner('restored'), 'ANALYZE');
      await inShop(owner('restored'), MOVED, failAndRepair);
    });

    it('adds separate roles to an installation that has its tables already', async () => {
      const roles = statementsOf('reference/hosting.md', 'CREATE ROLE');
      await sql(
        admin(),
        ...roles.filter((text) => !text.includes('sutra_owner')),
        ...statementsOf('reference/hosting.md', 'ON ALL TABLES'),
      );
      await inShop(server.url('sutra', 'sutra_app:change-me-too'), MOVED, failAndRepair);
    });

    it('mends a schema that was moved under release 0.5.0', async (t) => {
      await sql(admin(), 'CREATE DATABASE earlier OWNER sutra');
      const database = await openPgDatabase({ url: owner('earlier'), poolMax: 1 });
      t.after(() => database.close());
      await migrate(database, { migrations: migrations.slice(0, 53) });
      await sql(owner('earlier'), ...MOVE);
      await inShop(owner('earlier'), MOVED, failAndRepair);
    });
  });
