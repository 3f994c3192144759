import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { migrate } from '../../../engine/store/migrate.ts';
import { Client } from '../../../worker/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { sql } from '../../support/own-servers.ts';
import { connect, count, turnstile } from './shop.ts';

const DENIED = { code: '42501' };

for (const target of postgresqlOnly()) {
  describe('the right to send, with the engine in a schema of its own and no superuser', () => {
    const suffix = randomBytes(4).toString('hex');
    const [owner, runner, shop, clerk] = ['owner', 'runner', 'Shop', 'clerk'].map(
      (name) => `${name}_${suffix}`,
    );
    let store, engine, app;
    const urlOf = (role) => Object.assign(new URL(store.url), { username: role, password: 'secret' }).href;
    const open = (role) => openPgDatabase({ url: urlOf(role), poolMax: 3, schema: "Flow's $$" });
    const change = (verb, kind, channel, role = owner) =>
      sql(urlOf(role), `SELECT "Flow's $$".sutra_${verb}('${shop}', '${kind}', '${channel}')`);
    const send = (rest, client = app) => client.query(`SELECT "Flow's $$".sutra_send(${rest})`);

    before(async () => {
      store = await target.create();
      const defaults = `ALTER DEFAULT PRIVILEGES FOR ROLE ${owner} IN SCHEMA "Flow's $$" GRANT`;
      await sql(
        store.url,
        'DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO PUBLIC',
        ...[owner, runner, shop, clerk].map((role) => `CREATE ROLE "${role}" LOGIN PASSWORD 'secret'`),
        `CREATE SCHEMA "Flow's $$" AUTHORIZATION ${owner}; GRANT USAGE ON SCHEMA "Flow's $$" TO ${runner}`,
        `${defaults} SELECT, INSERT, UPDATE, DELETE ON TABLES TO ${runner}`,
        `${defaults} USAGE, SELECT ON SEQUENCES TO ${runner}`,
        `${defaults} EXECUTE ON FUNCTIONS TO ${runner}`,
      );
      const database = await open(owner);
      await migrate(database).finally(() => database.close());
      engine = await TestEngine.start({ database: await open(runner) });
      await engine.deploy(turnstile());
      app = await connect(urlOf(shop));
    });
    after(async () => {
      await app?.end();
      await engine?.stop();
      await store.drop();
      await sql(
        process.env.SUTRA_TEST_DATABASE_URL,
        `DROP ROLE "${owner}", "${runner}", "${shop}", "${clerk}"`,
      );
    });

    it('is not held by a role that may only use the schema, nor given by one that does not own it', async () => {
      await assert.rejects(send(`'order', '{}'`), DENIED);
      await sql(store.url, `GRANT USAGE ON SCHEMA "Flow's $$" TO ${clerk}`);
      await assert.rejects(
        sql(urlOf(clerk), `SELECT "Flow's $$".sutra_send('order', '{}')`),
        /permission denied for function/,
      );
      await assert.rejects(change('grant', 'message', 'test/gate/order', runner), /only the owner/);
    });

    it('covers the granted channel, and no other channel, tenant or kind', async () => {
      await change('grant', 'message', 'test/gate/order');
      await new Client({ baseUrl: engine.url })
        .inTransaction(app, { schema: "Flow's $$" })
        .send('order', { n: 1 });
      assert.equal((await engine.fetchTask('ship')).body.n, 1);
      await assert.rejects(send(`'enter', '{}'`), {
        ...DENIED,
        hint: /sutra_grant\('Shop_\w+', 'message', '<tenant>\/<module>\/enter'\)/,
      });
      await assert.rejects(send(`'order', '{}', tenant => 'other'`), DENIED);
      await assert.rejects(
        app.query(`SELECT "Flow's $$".sutra_enqueue('{"channel": "order", "input": 1}')`),
        DENIED,
      );
      await assert.rejects(
        app.query(`SELECT "Flow's $$".sutra_cancel_job('{"channel": "order", "key": "k"}')`),
        DENIED,
      );
    });

    it("gives no right to a table, and to no other function that has its owner's rights", async () => {
      const { rows: tables } = await app.query(`
        SELECT relname FROM pg_class WHERE relnamespace = '"Flow''s $$"'::regnamespace AND relkind = 'r'
          AND has_table_privilege(oid, 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER')`);
      assert.deepEqual(tables, []);
      const { rows: functions } = await app.query(`
        SELECT proname, proconfig FROM pg_proc
        WHERE pronamespace = '"Flow''s $$"'::regnamespace AND prosecdef AND has_function_privilege(oid, 'EXECUTE') ORDER BY 1`);
      const proconfig = ['search_path=pg_catalog, pg_temp'];
      assert.deepEqual(functions, [
        { proname: 'sutra_enqueue', proconfig },
        { proname: 'sutra_send', proconfig },
      ]);
      await assert.rejects(change('grant', 'message', 'test/gate/enter', shop), DENIED);
    });

    it("is not confused by the application's own tables of the same names", async () => {
      await app.query(`
        CREATE TEMP TABLE send_grant AS SELECT '${shop}' AS role_name, 'message' AS kind, 'test' AS tenant, 'gate' AS module, 'enter' AS channel;
        CREATE TABLE public.send_queue (id integer)`);
      await assert.rejects(send(`'enter', '{}'`), DENIED);
      await send(`'order', '{"n": 2}'`);
      assert.equal((await engine.fetchTask('ship')).body.n, 2);
    });

    it('passes to the members of a role, and follows SET ROLE', async (t) => {
      await sql(store.url, `GRANT "${shop}" TO ${clerk}`);
      const [member, admin] = [await connect(urlOf(clerk)), await connect(store.url)];
      t.after(() => Promise.all([member.end(), admin.end()]));
      await send(`'order', '{"n": 3}'`, member);
      assert.equal((await engine.fetchTask('ship')).body.n, 3);
      await admin.query(`SET ROLE ${runner}`);
      await assert.rejects(send(`'order', '{}'`, admin), new RegExp(`the role ${runner} may not`));
    });

    it('asks for the tenant where two have the channel, and ends with the last revocation', async () => {
      await change('grant', 'message', 'other/gate/order');
      await assert.rejects(send(`'order', '{}'`), /several modules/);
      await send(`'order', '{"n": 4}', tenant => 'test'`);
      assert.equal((await engine.fetchTask('ship')).body.n, 4);
      await change('revoke', 'message', 'test/gate/order');
      await assert.rejects(send(`'order', '{}', tenant => 'test'`), /may not send/);
      await change('revoke', 'message', 'other/gate/order');
      await assert.rejects(send(`'order', '{}'`), /permission denied for function/);
    });

    it('follows a renamed schema once the functions are defined again', async () => {
      await change('grant', 'message', 'test/gate/order');
      await engine.stop();
      await sql(store.url, `ALTER SCHEMA "Flow's $$" RENAME TO sutra`);
      await sql(urlOf(owner), 'SET search_path = sutra', 'SELECT define_send_functions()');
      await app.query(`SELECT sutra.sutra_send('order', '{}')`);
      await sql(urlOf(owner), `SELECT sutra.sutra_grant('${shop}', 'job', 'test/gate/mail')`);
      await app.query(`SELECT sutra.sutra_cancel_job('{"channel": "mail", "key": "k"}')`);
      assert.equal(await count(store.url, 'sutra.send_queue'), 2);
    });
  });
}
