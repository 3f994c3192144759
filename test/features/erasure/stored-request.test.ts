/** An erasure is an operation: it searches to the end, keeps its list until it is closed, and spares other people's work. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { rekey } from '../../../engine/store/encryption/rekey.ts';
import { readErasure } from '../../../engine/store/erasure/erasures.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { reached } from '../../server/api/operations/stock.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase, postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keyList, keysEnv } from '../../support/encryption.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { ok, rows, start, sweeper } from './people.ts';

const SUBJECT = 'variables: { customerId: { subject-key: true } }';
const ORDER = 'alias: { order: { expression: =order, message: =message.order } }';
const shop = (tenant = 'acme') => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: "1" }`,
  'channels.yaml': `channels:
  - { name: payments, transport: http, bind: POST /${tenant}/payments, ack-mode: on-persist, buffer: PT1H }
  - { name: packed, transport: http, bind: POST /${tenant}/packed, ack-mode: on-persist }`,
  'flows/order.yaml': `${SUBJECT}
steps: [{ wait: packed, variable: message, ${ORDER} }, { wait: payments, variable: message, ${ORDER} }]`,
  'flows/parcel.yaml': 'steps: [{ wait: { timer: PT1H } }]',
});

const erase = (engine, value, more = {}) =>
  ok(engine, 'POST', '/admin/subjects/erase', { keyId: 'acme', subjectName: 'customerId', value, ...more });
const idsOf = (list) => list.map(({ id }) => id);

/** Only the order's key, which the erasure deletes, leads to the parcel. */
async function orderWithParcel(engine, customerId, order) {
  const id = await start(engine, 'order', { customerId, order });
  return { id, parcel: await start(engine, 'parcel', { label: `for ${encodeURIComponent(order)}` }) };
}

/** Adds records whose keys sort before `z`, so that a search must pass them. */
const addRecords = ({ knex }, tenant, count) =>
  knex.raw(
    `INSERT INTO data_record (tenant, store, key, value) SELECT ?, 's', 'a' || n, '1' FROM generate_series(1, ?::integer) AS n`,
    [tenant, count],
  );

for (const target of testDatabases()) {
  describe(`an erasure as an operation, on ${target.name}`, () => {
    let admin;
    before(async () => {
      admin = await startSecured({ database: await target.open(), env: keysEnv('k1') });
      for (const tenant of ['acme', 'zeta']) await admin.deploy(shop(tenant));
      for (const tenant of ['zeta', 'zeta', 'acme', 'acme']) await start(admin, 'parcel', {}, tenant);
    });
    after(() => admin.stop());

    it('searches to the end without the values, is joined by a repetition, and keeps its list until it is closed', async () => {
      const { id, parcel } = await orderWithParcel(admin, 'jane@example.com', 'O 2026/41');
      const first = await erase(admin, 'jane@example.com', { maxRows: 1 });
      const { operationId } = first;
      assert.deepEqual([first.instanceIds, first.kept], [[id], []]);
      assert.match(
        first.warnings.join(),
        new RegExp(`table instance .* operation ${operationId} searches the rest`),
      );
      const done = await reached(admin, operationId);
      assert.deepEqual(
        [done.action, done.succeeded, done.isOpen, idsOf(done.kept)],
        ['erase', 1, true, [parcel]],
      );
      const { search } = await readErasure(admin.engine.database, operationId);
      assert.doesNotMatch(search + JSON.stringify(done), /jane|2026(\/|%2F)41/);
      assert.ok(!JSON.stringify(await rows(admin, 'erasure')).includes(parcel));

      await admin.engine.database.knex.raw(`UPDATE operation SET updated_at = now() - interval '8 days'`);
      for (let count = 0; count < 2; count += 1) await sweeper(admin).sweep();
      for (const more of [{ maxRows: 1 }, { dryRun: true }, {}]) {
        const again = await erase(admin, 'jane@example.com', more);
        assert.deepEqual([again.operationId, again.matched, idsOf(again.kept)], [operationId, 0, [parcel]]);
      }
      await ok(admin, 'POST', `/admin/instances/${parcel}/erase`, {});
      assert.deepEqual((await reached(admin, operationId)).kept, []);

      const closed = await ok(admin, 'POST', `/sutra/operations/${operationId}/cancel`);
      assert.deepEqual([closed.state, closed.isOpen, closed.kept], ['done', false, undefined]);
      assert.notEqual((await erase(admin, 'jane@example.com')).operationId, operationId);
    });

    it('is one operation for requests that race', async () => {
      const { parcel } = await orderWithParcel(admin, 'c-race', 'O-race-1');
      const answers = await Promise.all([1, 2, 3].map(() => erase(admin, 'c-race', { maxRows: 1 })));
      const [id, ...others] = new Set(answers.map(({ operationId }) => operationId));
      const { succeeded, kept } = await reached(admin, id);
      assert.deepEqual([others, succeeded, idsOf(kept)], [[], 1, [parcel]]);
    });

    it('is seen, stopped and joined only by the administrators of its tenant', async () => {
      const { id, parcel } = await orderWithParcel(admin, 'c-2', 'O-2026-42');
      const [own, foreign, ofModule, operator] = await Promise.all(
        [
          { role: 'admin', tenant: 'acme' },
          { role: 'admin', tenant: 'zeta' },
          { role: 'admin', tenant: 'acme', module: 'shop' },
          { role: 'operator' },
        ].map((grant) => principalWith(admin, [grant])),
      );
      const request = `/admin/instances/${id}/erase`;
      const { operationId } = await ok(own, 'POST', request, { maxRows: 1 });
      const path = `/sutra/operations/${operationId}`;
      for (const other of [foreign, ofModule, operator]) {
        assert.ok(!idsOf((await other.get('/sutra/operations')).body.operations).includes(operationId));
        const answers = [
          other.get(path),
          other.get(`${path}/items`),
          other.post(`${path}/pause`),
          other.post(`${path}/cancel`),
        ];
        for (const { status } of await Promise.all(answers)) assert.equal(status, 404);
        assert.equal((await other.post(request, {})).status, other === operator ? 403 : 404);
      }
      assert.deepEqual(idsOf((await reached(own, operationId)).kept), [parcel]);
      const again = await ok(own, 'POST', request, {});
      assert.deepEqual([again.operationId, idsOf(again.kept)], [operationId, [parcel]]);
    });

    it("keeps other people's instances unless they are asked for, and always keeps their messages", async () => {
      const order = (customerId, key) => start(admin, 'order', { customerId, order: key });
      const setCustomer = (id, customerId) =>
        ok(admin, 'POST', `/sutra/instances/${id}/variables`, { variables: { customerId } });
      const own = await order('c-47', 'O-101');
      const corrected = await order('c-47', 'O-102');
      await setCustomer(corrected, 'c-74');
      const shared = await order(['c-11', 'c-47'], 'O-103');
      const inTurn = await order('c-11', 'O-104');
      await setCustomer(inTurn, 'c-47');
      await order('c-90', 'O-105');
      const pay = async (key) =>
        (await ok(admin, 'POST', '/acme/payments', { order: key, by: { customerId: 'c-47' } })).messageId;
      const [foreignPayment, strayPayment] = [await pay('O-105'), await pay('O-999')];

      const preview = await erase(admin, 'c-47', { dryRun: true, includeShared: true });
      assert.deepEqual(preview.instances[0], {
        id: own,
        processId: 'order',
        businessKey: 'O-101',
        status: 'running',
        doubt: null,
      });
      assert.deepEqual(
        preview.instances.map(({ doubt }) => doubt),
        [null, 'former-value', 'other-people', 'other-people'],
      );
      assert.deepEqual(preview.warnings, []);
      assert.deepEqual([preview.operationId, idsOf(preview.kept)], [null, [foreignPayment]]);

      const { matched, instanceIds, messages, kept, operationId } = await erase(admin, 'c-47');
      assert.deepEqual([matched, instanceIds, idsOf(messages)], [1, [own], [strayPayment]]);
      assert.deepEqual(Object.fromEntries(kept.map(({ id, reason }) => [id, reason])), {
        [corrected]: 'former-value',
        [shared]: 'other-people',
        [inTurn]: 'other-people',
        [foreignPayment]: 'other-addressee',
      });
      assert.deepEqual((await reached(admin, operationId)).kept, kept);
      assert.deepEqual((await erase(admin, 'c-47', { includeShared: true })).instanceIds, [
        corrected,
        shared,
        inTurn,
      ]);
    });
  });
}

for (const target of anyDatabase()) {
  it(`an erasure is found again after a change of keys, by the command, and not without the admin key, on ${target.name}`, async (t) => {
    const stored = await target.createInProcess();
    let engine = await TestEngine.start({ database: await stored.open(), env: keysEnv('k1') });
    t.after(() => engine.stop().then(() => stored.drop()));
    await engine.deploy(shop());
    const { parcel } = await orderWithParcel(engine, 'c-1', 'O-2026-43');
    const { operationId } = await erase(engine, 'c-1');
    const stranger = await fetch(`${engine.url}/sutra/operations/${operationId}`, {
      headers: { 'x-forwarded-for': '192.0.2.1' },
    });
    assert.equal(stranger.status, 404, await stranger.text());
    await engine.stop();
    const database = await stored.open();
    await rekey(database, {
      keys: keyList('k2', 'k1'),
      isDecrypting: false,
      onProgress: () => {},
      log: silentLog,
    });
    await database.close();
    engine = await TestEngine.start({ database: await stored.open(), env: keysEnv('k2') });

    const run = async (line) => (await sutra([...line.split(' '), '--url', engine.url])).stdout;
    const again = await run('instance erase --subject customerId=c-1 --tenant acme --keep-shared');
    assert.match(again, new RegExp(`kept instance ${parcel}[^]*sutra operation show ${operationId}`));
    assert.match(await run(`operation show ${operationId}`), new RegExp(`sutra instance erase ${parcel}`));
    assert.match(await run(`operation cancel ${operationId}`), /the erasure is closed/);
    assert.deepEqual(await rows(engine, 'erasure'), []);
  });
}

for (const target of postgresqlOnly()) {
  it('another replica finishes the search of one that is killed, past the rows of other tenants', async (t) => {
    const created = await target.create();
    const database = await created.open();
    const replica = new EngineProcess(await freePort(), created.env);
    const engines = [];
    t.after(async () => {
      await Promise.all([replica.kill(), ...engines.map((engine) => engine.stop())]);
      await database.close();
      await created.drop();
    });
    await replica.start();
    const first = new TestEngine(replica, null);
    await first.deploy(shop());
    const id = await start(first, 'order', { order: 'O-2026-44' });
    await addRecords(database, 'acme', 1_000);
    await addRecords(database, 'zeta', 5_000);
    await database.knex('data_record').insert({ tenant: 'acme', store: 's', key: 'z', value: '"O-2026-44"' });
    // No step can be stored for now, so the kill finds the search unfinished.
    await database.knex
      .raw(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'not yet'; END $$;
      CREATE TRIGGER refuse BEFORE UPDATE ON erasure FOR EACH ROW EXECUTE FUNCTION refuse()`);
    const { operationId, kept } = await ok(first, 'POST', `/admin/instances/${id}/erase`, { maxRows: 10 });
    await replica.kill();
    await database.knex.raw('DROP TRIGGER refuse ON erasure; UPDATE operation SET due_at = now()');
    const second = await TestEngine.start({ database: await created.open() });
    engines.push(second);
    assert.deepEqual([kept, idsOf((await reached(second, operationId)).kept)], [[], ['["acme", "s", "z"]']]);
  });
}
