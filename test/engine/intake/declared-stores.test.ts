/** `expect="unchanged"`, and the stores that `datastores.yaml` keeps in a package's own table. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { checkedWrite, declared, stampPackage, storePackage } from './store-package.ts';

const CONFLICT = 'SUTRA.CORE.RECORD_UNEXPECTED';
const upload = (files) => ({ files: Object.entries(files).map(([path, text]) => ({ path, text })) });
const findingsOf = (files) =>
  compilePackage(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })))
    .findings.filter(({ code }) => /STORE|TRANSACTION|UNUSED/.test(code))
    .map(({ message }) => message)
    .join('\n');

describe('datastores.yaml', () => {
  const yaml = declared()['datastores.yaml'];
  it('is read with its migrations', () => {
    assert.equal(findingsOf(storePackage(declared())), '');
  });

  for (const [change, why] of [
    [
      { 'datastores.yaml': yaml.replace('env:STORE_PASSWORD', 'hunter2') },
      /^password-ref must be env:NAME[^2]*$/,
    ],
    [{ 'datastores.yaml': yaml.replace('type: sql', 'type: redis') }, /type/],
    [{ 'datastores.yaml': yaml.replace('coverage', 'accounts') }, /another store has this name/],
    [
      { 'datastores.yaml': yaml.replace('name: accounts', 'name: account') },
      /"accounts" is not in datastores.yaml/,
    ],
    [{ 'datastores.yaml': yaml.replace('migrations: sql', 'migrations: none') }, /no .sql file in "none"/],
    [{ 'sql/V002__again.sql': '' }, /has the version of another/],
    [{ 'sql/table.sql': '' }, /named V<number>__<name>.sql/],
  ])
    it(`reports ${why.source}`, () =>
      assert.match(findingsOf(storePackage(Object.assign(declared(), change))), why));

  it('refuses a transaction that can wait', () => {
    const middle = '<userTask id="middle"/>';
    assert.match(
      findingsOf(storePackage(declared(), { middle })),
      /"middle" can wait, but the transaction "move"/,
    );
    assert.equal(findingsOf(storePackage({}, { middle })), '');
  });
});

for (const target of testDatabases()) {
  it(`expect="unchanged" writes only the record that was read, on ${target.name}`, async (t) => {
    const engine = await TestEngine.start({ database: await target.open() });
    t.after(() => engine.stop());
    await engine.deploy(storePackage());
    const record = (method, key, value) =>
      engine.call(method, `/admin/data-stores/accounts/records/${key}?tenant=test`, value && { value });
    for (const key of ['quiet', 'same', 'anew', 'gone', 'blind']) await record('PUT', key, { sum: 4 });
    const anew = async () => [await record('DELETE', 'anew'), await record('PUT', 'anew', { sum: 5 })];
    assert.deepEqual(
      [
        await checkedWrite(engine, { key: 'quiet' }),
        await checkedWrite(engine, { key: 'absent' }),
        await checkedWrite(engine, { key: 'own', isFirst: true }),
        await checkedWrite(engine, { key: 'quiet', isFirst: true }),
        await checkedWrite(engine, { key: 'unread', isBlind: true }),
      ],
      Array(5).fill('completed'),
    );
    assert.deepEqual(
      [
        await checkedWrite(engine, { key: 'same' }, () => record('PUT', 'same', { sum: 4 })),
        await checkedWrite(engine, { key: 'anew' }, anew),
        await checkedWrite(engine, { key: 'gone' }, () => record('DELETE', 'gone')),
        await checkedWrite(engine, { key: 'made' }, () => record('PUT', 'made', { sum: 4 })),
        await checkedWrite(engine, { key: 'blind', isBlind: true }),
        await checkedWrite(engine, { key: 'quiet' }, () => checkedWrite(engine, { key: 'quiet' })),
      ],
      Array(6).fill(CONFLICT),
    );
    assert.deepEqual((await record('GET', 'anew')).body.value, { sum: 5 });
  });
}

for (const target of postgresqlOnly()) {
  describe(`a declared store on ${target.name}`, () => {
    const suffix = randomUUID().slice(0, 8);
    const role = `store_${suffix}`;
    let made, admin, env, engine, other;
    const sql = async (text) => (await admin.knex.raw(text)).rows;
    const replica = async (more) => TestEngine.start({ database: await made.open(), env: more });
    before(async () => {
      made = await target.create();
      admin = await made.open();
      await sql(
        `CREATE ROLE ${role} LOGIN PASSWORD 'of-the-store'; CREATE SCHEMA bank AUTHORIZATION ${role}`,
      );
      const { host, pathname } = new URL(made.url);
      env = {
        ...made.env,
        STORE_URL: `postgresql://${host}${pathname}?search_path=bank`,
        STORE_USER: role,
        STORE_PASSWORD: 'of-the-store',
        OTHER_URL: `postgresql://${host}/postgres`,
        OWN_URL: made.url,
      };
      engine = await replica(env);
      await engine.deploy(storePackage(declared()));
      // It has none of the store's credentials.
      other = await replica({});
    });
    after(async () => {
      await Promise.all([engine?.stop(), other?.stop()]);
      await sql(`DROP OWNED BY ${role}; DROP ROLE ${role}`);
      await admin.close();
      await made.drop();
    });

    it('runs no migration in a dry run, but names a secret that the replica lacks', async () => {
      const files = storePackage({
        ...declared(),
        'sql/V099__more.sql': 'CREATE TABLE IF NOT EXISTS of_dry_run ()',
      });
      assert.equal((await engine.post('/admin/deployments?dryRun=true', upload(files))).status, 200);
      assert.deepEqual(await sql(`SELECT FROM pg_class WHERE relname = 'of_dry_run'`), []);
      assert.match(
        (await other.post('/admin/deployments?dryRun=true', upload(files))).body.detail,
        /STORE_USER is not set/,
      );
    });

    const set = (sums) =>
      sql(`INSERT INTO bank.data_store (store_name, store_key, store_value)
        VALUES ${Object.entries(sums)
          .map(([key, sum]) => `('accounts', '${key}', '{"sum":${sum}}')`)
          .join()}
        ON CONFLICT (store_name, store_key) DO UPDATE SET store_value = EXCLUDED.store_value, rev = data_store.rev + 1`);
    const row = async (key) => (await sql(`SELECT * FROM bank.data_store WHERE store_key = '${key}'`))[0];
    const sums = (...keys) =>
      Promise.all(keys.map(async (key) => JSON.parse((await row(key)).store_value).sum));
    const transfer = async (source, into, amounts, on = engine) => {
      const answer = await on.post('/sutra/processes/transfer/start', {
        variables: { source, target: into, amounts },
      });
      assert.equal(answer.status, 201, JSON.stringify(answer.body));
      return on.instance(answer.body.instanceId);
    };

    it('gets a time in a zone with its offset', async () => {
      await engine.deploy(stampPackage());
      await engine.post('/sutra/processes/stamp/start', {});
      assert.deepEqual(JSON.parse((await row('stamp')).store_value), { due: '2030-03-05T17:00:00+01:00' });
    });

    it('is searched by an erasure, which can then remove the record', async () => {
      await set({ 'c-4711': 1 });
      const variables = { key: 'unrelated', businessKey: 'c-4711' };
      const { instanceId } = (await engine.post('/sutra/processes/checked/start', { variables })).body;
      const [{ kind, id, columns }] = (await engine.post(`/admin/instances/${instanceId}/erase`, {})).body
        .kept;
      assert.deepEqual([kind, columns], ['table-record', ['"bank".data_store.store_key']]);
      await other.post('/admin/mentions/erase', { tenant: 'test', kind, id });
      assert.equal(await row('c-4711'), undefined);
    });

    it('has the rows of its migrations, and commits a transaction to them', async () => {
      assert.equal((await transfer('first', 'second', [0.1])).status, 'completed');
      const columns = async (key) =>
        Object.values(await row(key)).filter((value) => !(value instanceof Date));
      assert.deepEqual(await columns('first'), ['accounts', 'first', null, null, null, 2, '{"sum":99.9}']);
      assert.deepEqual(await columns('second'), [
        'accounts',
        'second',
        'test',
        'main',
        'v1',
        1,
        '{"sum":0.1}',
      ]);
      assert.deepEqual(await sql('SELECT key FROM data_record'), []);
      const put = await engine.call('PUT', '/admin/data-stores/accounts/records/a?tenant=test', { value: 1 });
      assert.equal(put.body.code, 'SUTRA.RECORD.IN_OWN_TABLE');
    });

    it('rolls back a cancelled transaction', async () => {
      await set({ a: 10, b: 0 });
      assert.equal((await transfer('a', 'b', [11])).tokens[0].elementId, 'declined');
      assert.deepEqual(await sums('a', 'b'), [10, 0]);
    });

    it('rolls back a failed one, and a retry reads anew', async () => {
      await set({ a: 10, b: 499 });
      const [full, fine] = await Promise.all([transfer('a', 'b', [2]), transfer('first', 'second', [1])]);
      assert.deepEqual(
        [full.failure.elementId, full.failure.code, fine.status],
        ['move', 'SUTRA.CORE.RECORD_REFUSED', 'completed'],
      );
      assert.match(full.failure.message, /constraint at_most_500/);
      await sql(`UPDATE bank.data_store SET store_value = 'no JSON' WHERE store_key = 'b'`);
      await engine.post(`/admin/instances/${full.id}/retry`, {});
      assert.match(
        (await engine.instance(full.id)).failure.message,
        /rolled back, because look failed: .* not JSON/,
      );
      assert.deepEqual(await sums('a'), [10]);
      await set({ a: 20, b: 1 });
      await engine.post(`/admin/instances/${full.id}/retry`, {});
      assert.deepEqual(await sums('a', 'b'), [18, 3]);
    });

    it('loses no update between parallel transactions, instances, deployments and replicas', async () => {
      await set({ a: 200, b: 200 });
      await engine.deploy({
        ...storePackage(declared()),
        'package.yaml': 'labels: { tenant: second, module: bank, version: "1" }',
      });
      const starts = Array.from({ length: 24 }, (_, index) => {
        const variables = index % 3 === 0 ? { source: 'b', target: 'a' } : { source: 'a', target: 'b' };
        const [on, tenant] =
          index % 2 === 0 ? [other, 'test'] : [engine, index % 4 === 1 ? 'test' : 'second'];
        return on.post(`/sutra/processes/transfer/start?tenant=${tenant}`, {
          variables: { ...variables, amounts: [1, 2, 3] },
        });
      });
      for (const { status, body } of await Promise.all(starts))
        assert.equal(status, 201, JSON.stringify(body));
      assert.deepEqual(await sums('a', 'b'), [152, 248]);
    });

    it('refuses another database, lent credentials, and migrations that fail or reach too far', async () => {
      for (const [files, why] of [
        [
          declared('OTHER_URL'),
          /must name the engine's own PostgreSQL database, because a turn is one commit/,
        ],
        [declared('OWN_URL'), /one of the engine's own secrets/],
        [declared('UNSET_URL'), /UNSET_URL/],
        [
          { ...declared(), 'sql/V11__x.sql': 'DELETE FROM data_store; DELETE FROM public.instance' },
          /V11__x.sql failed: permission denied/,
        ],
        [
          { ...declared(), 'sql/V11__x.sql': 'ALTER TABLE data_store DROP COLUMN rev' },
          /data_store cannot be used: column d.rev/,
        ],
        [
          { ...declared(), 'sql/V11__x.sql': 'ALTER TABLE data_store DROP CONSTRAINT data_store_pkey' },
          /needs a primary key/,
        ],
      ]) {
        const { status, body } = await engine.post(
          '/admin/deployments',
          upload(storePackage(files, { version: 'v2' })),
        );
        assert.equal(status, 422, JSON.stringify(body));
        assert.match(body.detail, why);
      }
      assert.equal((await row('second')).rev, 2);
    });

    it('runs the migrations again at a start', async () => {
      await sql('DROP TABLE bank.data_store');
      const start = { variables: { source: 'first', target: 'b', amounts: [1] } };
      const { instanceId } = (await engine.post('/sutra/processes/transfer/start?tenant=test', start)).body;
      assert.match((await engine.instance(instanceId)).failure.message, /cannot be read \(SQLSTATE 42P01\)/);
      await (await replica(env)).stop();
      await engine.post(`/admin/instances/${instanceId}/retry`, {});
      assert.deepEqual(await sums('first', 'b'), [99, 1]);
    });

    it('checks expect="unchanged" against rev', async () => {
      assert.equal(await checkedWrite(engine, { key: 'b' }), 'completed');
      assert.equal(await checkedWrite(engine, { key: 'new', isFirst: true }), 'completed');
      assert.equal(await checkedWrite(engine, { key: 'b' }, () => set({ b: 77 })), CONFLICT);
    });
  });
}
