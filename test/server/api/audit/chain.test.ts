/** The chain of the audit log, through `sutra audit verify` and its route. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../../support/command.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { sql as runSql } from '../../../support/own-servers.ts';
import { ADMIN_KEY, AUTH_REQUIRED, SignedIn, startSecured } from '../../../support/principals.ts';
import { MixedReplicas } from '../../../system/release/mixed-replicas.ts';
import { hasRelease, releases } from '../../../system/release/release-build.ts';

let count = 0;
const change = async (replica) =>
  assert.equal((await replica.post('/admin/principals', { name: `p-${++count}`, grants: [] })).status, 201);

async function verify(replica, anchor?: string) {
  const all = { faults: [], entryCount: 0 };
  for (let cursor; ;) {
    const query = new URLSearchParams({ ...(anchor && { anchor }), ...(cursor && { cursor }) });
    const { status, body } = await replica.get(`/admin/audit/verify?${query.toString()}`);
    assert.equal(status, 200, JSON.stringify(body));
    all.faults.push(...body.faults);
    all.entryCount += body.entryCount;
    cursor = body.nextCursor;
    if (cursor === null) return { ...body, ...all, kinds: [...new Set(all.faults.map(({ kind }) => kind))] };
  }
}

for (const target of postgresqlOnly()) {
  describe('the chain of the audit log, on two replicas', () => {
    let store, one, two;
    /** As somebody with a database account. */
    const sql = (text) => runSql(store.url, text);
    const asReplica = (text) => one.engine.database.run({ name: '', text }, []);
    const run = (...words) =>
      sutra(['audit', ...words], { ENGINE_URL: one.engine.url, ADMIN_API_KEY: ADMIN_KEY });
    const nth = (index, order = '') =>
      `(SELECT id FROM audit_entry ORDER BY at ${order}, id ${order} OFFSET ${index} LIMIT 1)`;
    /** What a check finds after the statements, which are then undone. */
    async function foundAfter(statements, check = async () => (await verify(two)).kinds) {
      await verify(one);
      await sql('CREATE TABLE e AS TABLE audit_entry; CREATE TABLE l AS TABLE audit_link');
      await sql(statements);
      const found = await check();
      await sql(
        `TRUNCATE audit_entry, audit_link; INSERT INTO audit_entry TABLE e; INSERT INTO audit_link TABLE l; DROP TABLE e, l`,
      );
      return found;
    }
    before(async () => {
      store = await target.create();
      one = await startSecured({ database: await store.open() });
      two = await startSecured({ database: await store.open() });
      await Promise.all(Array.from({ length: 20 }, (_, index) => change(index % 2 ? one : two)));
    });
    after(async () => {
      await Promise.all([one.stop(), two.stop()]);
      await store.drop();
    });

    it('is sealed without being asked, and is intact while both write', async () => {
      await eventually(async () => (await sql('SELECT FROM audit_link WHERE position IS NULL')).length === 0);
      const [first, second] = await Promise.all([verify(one), verify(two), change(one), change(two)]);
      assert.deepEqual([first.faults, second.faults, (await verify(one)).entryCount], [[], [], 22]);
    });

    it('holds up no request while its lock is taken', async () => {
      await two.engine.database.transaction(async (transaction) => {
        await transaction.run({ name: '', text: 'SELECT pg_advisory_xact_lock(1937077352, 1)' }, []);
        await change(one);
      });
    });

    it('finds a change of any column', async () => {
      const values = { uuid: 'gen_random_uuid()', text: "'x'", int4: '200', jsonb: "'{}'", _text: "'{x}'" };
      const columns = await sql(
        "SELECT column_name AS name, udt_name AS type FROM information_schema.columns WHERE table_name = 'audit_entry'",
      );
      for (const { name, type } of columns) {
        const value = values[type] ?? `${name} + interval '1 microsecond'`;
        const expected = name === 'id' ? ['inserted', 'missing'] : ['changed'];
        assert.deepEqual(
          await foundAfter(`UPDATE audit_entry SET ${name} = ${value} WHERE id = ${nth(3)}`),
          expected,
          name,
        );
      }
      assert.deepEqual(await foundAfter(`UPDATE audit_entry SET status = NULL WHERE id = ${nth(3)}`), [
        'changed',
      ]);
    });

    it('finds an inserted entry, and a missing one at the front, in the middle and at the end', async () => {
      const insert =
        "INSERT INTO audit_entry (id, action, target, detail) VALUES (gen_random_uuid(), 'a', 't', '{}')";
      assert.deepEqual(await foundAfter(insert), ['inserted']);
      for (const id of [nth(0), nth(9), nth(0, 'DESC')])
        assert.deepEqual(await foundAfter(`DELETE FROM audit_entry WHERE id = ${id}`), ['missing']);
      for (const id of [nth(0), nth(9)]) {
        const both = `DELETE FROM audit_link WHERE entry_id = ${id}; DELETE FROM audit_entry WHERE id = ${id}`;
        assert.deepEqual(await foundAfter(both), ['chain-broken']);
      }
      assert.deepEqual(await foundAfter("UPDATE audit_link SET written_at = 'epoch' WHERE position = 5"), [
        'chain-broken',
      ]);
    });

    it('needs an anchor to find that its end was cut off', async () => {
      await change(one);
      const { anchor } = await verify(one);
      const last = nth(0, 'DESC');
      const cut = `DELETE FROM audit_link WHERE entry_id = ${last}; DELETE FROM audit_entry WHERE id = ${last}`;
      const both = async () => [(await verify(two)).kinds, (await verify(two, anchor)).kinds];
      assert.deepEqual(await foundAfter(cut, both), [[], ['anchor-not-found']]);
      await change(two);
      assert.deepEqual((await verify(one, anchor)).kinds, []);
      assert.equal((await one.get('/admin/audit/verify?anchor=7')).body.code, 'SUTRA.HTTP.QUERY_INVALID');
    });

    it('takes a status that is written late or never, but none that is set by hand', async () => {
      await asReplica(`INSERT INTO audit_entry (id, at, action, target, detail)
        SELECT gen_random_uuid(), date_trunc('milliseconds', now()), 'open', n, '{}' FROM generate_series(1, 2) AS n`);
      assert.deepEqual((await verify(two)).faults, []);
      await asReplica(`UPDATE audit_entry SET status = 200, detail = '{"id": "x"}' WHERE target = '1'`);
      assert.deepEqual((await verify(two)).faults, []);
      assert.deepEqual(await foundAfter("UPDATE audit_entry SET status = 403 WHERE target = '2'"), [
        'changed',
      ]);
    });

    it('is checked by the command, which names the entry and exits with 1', async () => {
      const [{ id }] = await sql(`SELECT ${nth(2)}`);
      const broken = await foundAfter(`DELETE FROM audit_entry WHERE id = '${id}'`, () => run('verify'));
      assert.equal(broken.code, 1, broken.stderr);
      assert.match(
        broken.stdout,
        new RegExp(`^entry ${id} of \\S+ is missing\nNOT intact: \\d+ entries checked\n$`),
      );
      const { anchor } = await verify(one);
      const intact = await run('verify', '--json', '--anchor', anchor);
      assert.deepEqual([intact.code, JSON.parse(intact.stdout).anchor], [0, anchor]);
    });

    it('is checked and exported over many pages', async () => {
      await asReplica(`INSERT INTO audit_entry (id, at, action, target, status, detail)
        SELECT gen_random_uuid(), date_trunc('milliseconds', now()), 'many', 'bulk-' || n, 200, '{}' FROM generate_series(1, 2100) AS n`);
      const stored = await sql('SELECT id FROM audit_entry ORDER BY at, id');
      const { faults, entryCount } = await verify(two);
      assert.deepEqual([faults, entryCount], [[], stored.length]);
      const lines = async (...words) => (await run('export', ...words)).stdout.trimEnd().split('\n');
      assert.deepEqual(
        (await lines()).map((line) => ({ id: JSON.parse(line).id })),
        stored,
      );
      assert.equal((await lines('--target', 'bulk-2100')).length, 1);
    });

    it('is intact after retention, which deletes the links too', async (t) => {
      const env = { SUTRA_AUDIT_RETENTION: 'PT0.001S', SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT0.1S' };
      await change(one);
      const purging = await startSecured({ database: await store.open(), env });
      t.after(() => purging.stop());
      await eventually(async () => {
        assert.deepEqual((await verify(two)).faults, []);
        return (await sql('SELECT FROM audit_link')).length < 20;
      });
      await purging.stop();
      await change(one);
      const { faults, entryCount, purgedUpTo } = await verify(two);
      assert.deepEqual([faults, entryCount, typeof purgedUpTo], [[], 1, 'string']);
      assert.deepEqual(await foundAfter('DELETE FROM audit_entry'), ['missing']);
    });
  });

  if (hasRelease('0.2.0'))
    it('chains what release 0.2.0 wrote before the upgrade, also if it is killed', async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.2.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      const process = await replicas.startOld(AUTH_REQUIRED);
      const old = new SignedIn(process, ADMIN_KEY);
      for (let round = 0; round < 3; round += 1) await change(old);
      const last = change(old).catch(() => {});
      await Promise.all([process.process.kill(), last]);
      const upgraded = new SignedIn(await replicas.startNew(AUTH_REQUIRED), ADMIN_KEY);
      await change(upgraded);
      await eventually(async () => {
        const { faults, unchainedCount } = await verify(upgraded);
        assert.deepEqual(faults, []);
        return unchainedCount === 0;
      });
      await replicas.sql("UPDATE audit_entry SET actor_name = 'x'");
      const { faults, entryCount } = await verify(upgraded);
      assert.ok(entryCount >= 4);
      assert.equal(new Set(faults.map(({ entryId }) => entryId)).size, entryCount);
    });
}
