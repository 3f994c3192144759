import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { readSendUse } from '../../../engine/store/send-queue.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { approve, book, bookings, fail, posted, Roles, urlAs, VIEWS } from './bookings.ts';

const DENIED = { code: '42501' };
const PLACES = ['acme/bookings', 'acme/cabins', 'globex/bookings'];

for (const target of postgresqlOnly()) {
  describe('the right to read', () => {
    const roles = new Roles();
    let store, engine;
    const asRole = (role: string, ...texts: string[]) => sql(urlAs(store.url, role), ...texts);
    const change = (verb: string, role: string, place: string, kind = 'read') =>
      sql(store.url, `SELECT sutra_${verb}('${role}', '${kind}', '${place}')`);

    async function reader(name: string, ...places: string[]): Promise<string> {
      const role = await roles.create(name);
      for (const place of places) await change('grant', role, place);
      return role;
    }

    /** All views must agree. */
    async function placesSeenBy(role: string, ...first: string[]): Promise<unknown[]> {
      const seen = [];
      for (const view of VIEWS) {
        const query = `SELECT DISTINCT tenant || '/' || module AS place FROM report.${view} ORDER BY 1`;
        seen.push((await asRole(role, ...first, query)).map(({ place }) => place));
      }
      for (const places of seen) assert.deepEqual(places, seen[0]);
      return seen[0];
    }

    before(async () => {
      store = await target.create();
      engine = await TestEngine.start({ database: await store.open() });
      for (const place of PLACES) {
        await engine.deploy(bookings(...place.split('/')));
        await fail(engine, await approve(engine, await book(engine, place, { customer: place, nights: 1 })));
        await book(engine, place, { customer: place, nights: 2 });
      }
    });
    after(async () => {
      await engine?.stop();
      await store.drop();
      await roles.drop();
    });

    it('covers the granted module or tenant, and nothing else', async () => {
      assert.deepEqual(await placesSeenBy(await reader('Module reader', 'acme/bookings')), ['acme/bookings']);
      assert.deepEqual(await placesSeenBy(await reader('tenant', 'acme')), ['acme/bookings', 'acme/cabins']);
      assert.deepEqual(await placesSeenBy(await reader('prefix', 'acm', 'acme/book', '%', 'bookings')), []);
    });

    it('does not make the engine poll the send queue', async () => {
      await reader('quiet', 'acme');
      assert.deepEqual(await readSendUse(engine.engine.database), { isInUse: false });
    });

    it('shows a row once, however many grants cover it', async () => {
      const role = await reader('twice', 'acme', 'acme', 'acme/cabins');
      assert.deepEqual(await asRole(role, 'SELECT count(*)::integer FROM report.instances'), [{ count: 4 }]);
    });

    it('shows nothing to a role without a grant, even if it may select', async () => {
      const role = await reader('stranger');
      await assert.rejects(placesSeenBy(role), DENIED);
      await sql(
        store.url,
        `GRANT USAGE ON SCHEMA report TO ${role}; GRANT SELECT ON ALL TABLES IN SCHEMA report TO ${role}`,
      );
      assert.deepEqual(await placesSeenBy(role), []);
      await change('grant', role, 'acme/bookings/confirm', 'job');
      assert.deepEqual(await placesSeenBy(role), []);
    });

    it("runs a reader's own function only on the granted rows", async () => {
      const rows = await asRole(
        await reader('curious', 'globex'),
        'CREATE TEMP TABLE met (customer text)',
        `CREATE FUNCTION pg_temp.note(text) RETURNS boolean LANGUAGE sql COST 0.0001 AS 'INSERT INTO met VALUES ($1) RETURNING true'`,
        ...VIEWS.map((view) => `SELECT FROM report.${view} WHERE pg_temp.note(tenant || '/' || module)`),
        `SELECT FROM report.values WHERE pg_temp.note(coalesce(text_value, 'globex/bookings'))`,
        'SELECT DISTINCT customer FROM met',
      );
      assert.deepEqual(rows, [{ customer: 'globex/bookings' }]);
    });

    it('gives no right to a table, to send or to grant', async () => {
      const role = await reader('limited', 'acme');
      const usable = `SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'v')
        AND has_table_privilege(oid, 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER')`;
      assert.deepEqual(await asRole(role, usable), [{ relname: 'report_marker' }]);
      for (const call of [
        `sutra_send('confirm', '{}')`,
        `sutra_enqueue('{"channel": "confirm", "input": 1}')`,
        `sutra_grant('${role}', 'read', 'globex')`,
        `change_read_grant(true, '${role}', 'globex', '')`,
        `sutra_create_views('mine')`,
      ])
        await assert.rejects(asRole(role, `SELECT ${call}`), DENIED);
      await assert.rejects(asRole(role, 'BEGIN; LOCK TABLE report.instances'), DENIED);
    });

    it('lets nobody write, not even a superuser', async () => {
      for (const view of VIEWS.map((name) => `report.${name}`))
        for (const write of [
          `DELETE FROM ${view}`,
          `UPDATE ${view} SET tenant = 'x'`,
          `INSERT INTO ${view} (tenant) VALUES ('x')`,
        ])
          await assert.rejects(sql(store.url, write), { code: '55000' });
    });

    it('passes to the members of a role, and follows SET ROLE', async () => {
      const [team, member] = [await reader('team', 'globex'), await reader('member', 'acme/cabins')];
      await sql(store.url, `GRANT ${team} TO ${member}`);
      assert.deepEqual(await placesSeenBy(member), ['acme/cabins', 'globex/bookings']);
      assert.deepEqual(await placesSeenBy(member, `SET ROLE ${team}`), ['globex/bookings']);
      await sql(
        store.url,
        `ALTER ROLE ${member} NOINHERIT; REVOKE ${team} FROM ${member}; GRANT ${team} TO ${member}`,
      );
      assert.deepEqual(await placesSeenBy(member), ['acme/cabins']);
    });

    it("fills a materialized view with its owner's rows, whoever refreshes it", async () => {
      const role = await reader('keeper', 'globex');
      await sql(store.url, `CREATE SCHEMA kept AUTHORIZATION ${role}`);
      await asRole(
        role,
        'CREATE MATERIALIZED VIEW kept.tenants AS SELECT DISTINCT tenant FROM report.instances',
      );
      await sql(store.url, 'REFRESH MATERIALIZED VIEW kept.tenants');
      assert.deepEqual(await asRole(role, 'TABLE kept.tenants'), [{ tenant: 'globex' }]);
    });

    it('ends with its revocation, after which the role can be dropped', async () => {
      const role = await reader('leaver', 'acme/cabins', 'globex');
      await assert.rejects(change('revoke', role, 'acme'), /has no grant to read 'acme'/);
      await change('revoke', role, 'globex');
      assert.deepEqual(await placesSeenBy(role), ['acme/cabins']);
      await change('revoke', role, 'acme/cabins');
      await assert.rejects(placesSeenBy(role), DENIED);
      await sql(store.url, `DROP ROLE ${role}`);
    });

    it('is granted and revoked apart from the right to send', async () => {
      const role = await reader('both', 'globex');
      const enqueue = () => asRole(role, `BEGIN; SELECT sutra_enqueue('{"channel": "confirm", "input": 1}')`);
      await change('grant', role, 'globex/bookings/confirm', 'job');
      await change('revoke', role, 'globex');
      await enqueue();
      await change('grant', role, 'globex');
      await change('revoke', role, 'globex/bookings/confirm', 'job');
      await assert.rejects(enqueue(), /permission denied for function/);
      assert.deepEqual(await placesSeenBy(role), ['globex/bookings']);
    });

    for (const [what, leave] of [
      ['dropped', (role) => `DROP OWNED BY ${role}; DROP ROLE ${role}`],
      ['renamed', (role) => `ALTER ROLE ${role} RENAME TO former_${role}`],
    ] as const)
      it(`does not pass from a ${what} role to a new one of its name`, async () => {
        await sql(store.url, leave(await reader(what, 'acme/bookings', 'acme/cabins')));
        await change('revoke', roles.nameOf(what), 'acme/cabins');
        const [role, team] = [await reader(what), await reader(`team_of_${what}`, 'globex')];
        await sql(store.url, `GRANT ${team} TO ${role}`);
        assert.deepEqual(await placesSeenBy(role), ['globex/bookings']);
        await change('grant', role, 'acme/cabins');
        assert.deepEqual(await placesSeenBy(role), ['acme/cabins', 'globex/bookings']);
      });

    it('is refused for a wrong place or an unknown role', async () => {
      const role = await reader('mistaken');
      for (const place of ['', '/', 'acme/', '/bookings', 'acme/bookings/confirm'])
        await assert.rejects(change('grant', role, place), {
          code: '22023',
          message: /'tenant' or 'tenant\/module'/,
        });
      await assert.rejects(change('grant', role, 'acme', 'message'), { code: '22023' });
      await assert.rejects(change('grant', 'nobody at all', 'acme'), /there is no role/);
    });

    it("loses a removed tenant's rows before they are deleted, and holds again once the name is admitted", async () => {
      const role = await reader('auditor', 'acme/cabins', 'globex');
      // This keeps the removal from deleting the rows.
      await sql(
        store.url,
        `CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE lock_not_available; END'`,
        'CREATE TRIGGER keep BEFORE DELETE ON ended_user_task FOR EACH ROW EXECUTE FUNCTION keep()',
      );
      await posted(engine, '/admin/tenants/globex/remove', { confirm: 'globex' });
      assert.deepEqual(await placesSeenBy(role), ['acme/cabins']);
      assert.equal((await sql(store.url, `SELECT FROM ended_user_task WHERE tenant = 'globex'`)).length, 1);

      await sql(
        store.url,
        `CREATE OR REPLACE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN OLD; END'`,
      );
      const admit = async () => (await engine.post('/admin/tenants/globex/admit', {})).body.warnings;
      const warnings = await eventually(admit, 'the removal has ended', 60_000);
      assert.ok(warnings.includes(`the grants of the database role ${role} hold again for "globex"`));
    });
  });
}
