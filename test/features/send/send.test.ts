import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import knexFactory from 'knex';
import pg from 'pg';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { Client } from '../../../worker/index.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { hasPgBouncer, sql, startPgBouncer } from '../../support/own-servers.ts';
import { collector, connect, count, grant, send, taken, turnstile } from './shop.ts';

const letters = async (engine) => (await engine.get('/admin/dead-letters')).body.deadLetters;
const instances = async (engine, processId) =>
  (await engine.get(`/sutra/instances?processId=${processId}`)).body.instances;

for (const target of testDatabases()) {
  describe(`sutra_send through the engine's own Knex on ${target.name}`, () => {
    it('starts the work of a transaction that commits, and none of one that rolls back', async (t) => {
      const engine = await TestEngine.start({ database: await target.open() });
      t.after(() => engine.stop());
      await engine.deploy(turnstile());
      const { knex } = engine.engine.database;
      await knex.raw(
        `SELECT sutra_grant(current_user, 'message', 'test/gate/order'), sutra_grant(current_user, 'job', 'test/gate/mail')`,
      );
      const client = new Client({ baseUrl: engine.url });
      const work = (n) => async (transaction) => {
        await client.inTransaction(transaction).send('order', { n }, { headers: { 'X-Shop': 'north' } });
        await client.inTransaction(transaction).enqueue('mail', { n }, { maxAttempts: 2 });
        if (n === 1) throw new Error('out of stock');
      };
      await assert.rejects(knex.transaction(work(1)), /out of stock/);
      await knex.transaction(work(2));
      assert.equal((await engine.fetchTask('ship')).body.n, 2);
      assert.deepEqual((await engine.fetchTask('mail')).body, { n: 2 });
      assert.equal((await instances(engine, 'order')).length, 1);
      assert.equal((await engine.get('/sutra/runs')).body.runs.length, 1);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe('sutra_send', () => {
    let store, url, app, stops;
    const startEngine = async (env = {}, database?) => {
      const log = collectingLog();
      const engine = await TestEngine.start({ database: database ?? (await store.open()), env, log });
      stops.unshift(() => engine.stop());
      return engine;
    };
    beforeEach(async () => {
      store = await target.create();
      url = store.url;
      app = await connect(url);
      stops = [() => app.end(), () => store.drop()];
      await grant(
        url,
        'message',
        ...['main/collect', 'main/payments', 'gate/enter', 'gate/leave', 'gate/order'].map(
          (name) => `test/${name}`,
        ),
      );
      await grant(url, 'job', 'test/gate/mail', 'test/gate/charge@1');
    });
    afterEach(async () => {
      for (const stop of stops) await stop();
    });

    it('shares its dedup keys with HTTP, and keeps numbers exact', async () => {
      const engine = await startEngine();
      await engine.deploy(turnstile());
      await app.query(`SELECT sutra_send('order', '{"amount": 0.10000000000000000001}', 'order-€1')`);
      await app.query(`SELECT sutra_send('order', '{"amount": 0.10000000000000000001}', 'order-€1')`);
      await taken(url);
      const refused = await new Client({ baseUrl: engine.url })
        .send('/gate/order', {}, { idempotencyKey: 'order-€1' })
        .catch((error: unknown) => error);
      assert.equal(refused.code, 'SUTRA.INBOUND.KEY_REUSED');
      const shown = await fetch(`${engine.url}/sutra/instances/${refused.attributes.instanceId}`);
      assert.match(await shown.text(), /"amount":0\.10000000000000000001/);
      assert.equal(await count(url, 'instance'), 1);
    });

    it("knows a message with a completed call's key as a duplicate, even if its grant came later", async () => {
      const engine = await startEngine();
      await engine.deploy(turnstile());
      await send(app, 'order', {});
      const task = await engine.fetchTask('ship');
      assert.equal((await engine.complete(task, {})).body.outcome, 'ACCEPTED');
      await grant(url, 'message', 'test/gate/ship');
      await send(app, 'ship', {}, task.idempotencyKey);
      await taken(url);
      assert.deepEqual(await letters(engine), []);
    });

    it('takes messages in their order on two replicas, also a start and its first message in one transaction', async () => {
      const [one] = [await startEngine(), await startEngine()];
      await one.deploy(collector());
      const numbers = Array.from({ length: 150 }, (_, n) => n);
      await app.query('BEGIN');
      for (const ref of ['a', 'b']) await send(app, 'collect', { ref, wanted: numbers.length });
      for (const n of numbers) {
        for (const ref of ['a', 'b']) await send(app, 'payments', { ref, n });
        if (n >= 60) await app.query('COMMIT; BEGIN');
      }
      await app.query('COMMIT');
      await taken(url);
      assert.deepEqual(await letters(one), []);
      const found = await instances(one, 'collect');
      assert.equal(found.length, 2);
      for (const { id } of found) assert.deepEqual((await one.instance(id)).variables.seen, numbers);
    });

    it('lets nothing pass a message whose instance is locked', async () => {
      const engine = await startEngine();
      await engine.deploy(collector());
      await engine.deploy(turnstile());
      const { instanceId } = (await engine.post('/channels/collect', { ref: 'a', wanted: 3 })).body;
      const holder = await connect(url);
      stops.unshift(() => holder.end());
      await holder.query('BEGIN; SELECT FROM instance FOR UPDATE');
      for (const n of [1, 2, 3]) await send(app, 'payments', { ref: 'a', n });
      await send(app, 'order', {});
      await engine.fetchTask('ship');
      await holder.query('ROLLBACK');
      assert.deepEqual((await engine.ended(instanceId)).variables.seen, [1, 2, 3]);
    });

    it('holds the messages of a full channel, and lets the message that makes room pass', async () => {
      const engine = await startEngine();
      await engine.deploy(turnstile());
      await app.query(
        `SELECT sutra_send('enter', jsonb_build_object('ref', n)) FROM generate_series(1, 150) AS n`,
      );
      await eventually(() => engine.log.lines.some((line) => /send.held.*CHANNEL_FULL/.test(line)));
      for (const ref of [1, 2]) {
        await send(app, 'leave', { ref });
        await eventually(async () => (await count(url, 'instance')) === ref + 1);
      }
      assert.equal(await count(url, 'send_queue'), 147);
      assert.deepEqual(await letters(engine), []);
    });

    it('makes a dead letter of a refused message, which can be replayed, and holds one that has no room there', async () => {
      const engine = await startEngine({ SUTRA_DEAD_LETTER_MAX_COUNT: '1' });
      const ids = [];
      for (const _try of [1, 2]) ids.push((await send(app, 'order', {}, 'same')).rows[0].id);
      await eventually(() => engine.log.lines.some((line) => /send.held.*max-count/.test(line)));
      const summary = ({ id, kind, tenant, code }) => [id, kind, tenant, code];
      assert.deepEqual((await letters(engine)).map(summary), [
        [ids[0], 'message', 'test', 'SUTRA.INBOUND.CHANNEL_UNKNOWN'],
      ]);
      assert.equal(await count(url, 'send_queue'), 1);
      await engine.deploy(turnstile());
      await taken(url);
      const replayed = await engine.post(`/admin/dead-letters/${ids[0]}/replay`, {});
      assert.deepEqual([replayed.status, replayed.body.duplicate], [200, true]);
    });

    it('adds jobs once and in their order on two replicas, with the keys of the client', async () => {
      const [one] = [await startEngine(), await startEngine()];
      const client = new Client({ baseUrl: one.url });
      const numbers = Array.from({ length: 70 }, (_, n) => n);
      await app.query('BEGIN');
      for (const n of numbers)
        await client.inTransaction(app).enqueue('mail', { n }, n % 2 ? {} : { idempotencyKey: `k${n}` });
      await app.query('COMMIT');
      await taken(url);
      const again = await client.enqueue(
        'mail',
        { n: 0 },
        { idempotencyKey: 'k0', tenant: 'test', module: 'gate' },
      );
      assert.equal(again.duplicate, true);
      const tasks = await one.fetchTasks('mail', { maxTasks: 100 });
      assert.deepEqual(
        tasks.map(({ body }) => body.n),
        numbers,
      );
      assert.equal(await count(url, 'run WHERE is_finished AND step_count = 1'), numbers.length);
      assert.equal(await count(url, 'run'), numbers.length);
    });

    it('gives a job the time that it asks for', async () => {
      const engine = await startEngine();
      const jobs = new Client({ baseUrl: engine.url }).inTransaction(app);
      await jobs.enqueue('mail', 'later', { delay: 'PT1H' });
      await jobs.enqueue('mail', 'tomorrow', { runAt: new Date(Date.now() + 86_400_000) });
      await jobs.enqueue('mail', 'now');
      await taken(url);
      assert.deepEqual(
        (await engine.fetchTasks('mail', { maxTasks: 3 })).map(({ body }) => body),
        ['now'],
      );
      assert.equal(await count(url, 'external_task'), 3);
    });

    it('refuses a job as the route does, leaves no run, and replays it with a correction', async () => {
      const engine = await startEngine();
      const contract = {
        tenant: 'test',
        module: 'gate',
        channel: 'charge@1',
        inputSchema: { type: 'object', required: ['amount'] },
      };
      assert.equal((await engine.post('/admin/contracts', contract)).status, 201);
      const jobs = [
        { input: {} },
        { input: { amount: 1 }, attempts: 2 },
        { input: { amount: 1 }, maxAttempts: 0 },
      ];
      for (const job of jobs) await app.query('SELECT sutra_enqueue($1)', [{ channel: 'charge@1', ...job }]);
      await taken(url);
      const kept = await letters(engine);
      assert.deepEqual(kept.map(({ kind, code }) => `${kind} ${code}`).sort(), [
        'job SUTRA.HTTP.FIELD_INVALID',
        'job SUTRA.HTTP.FIELD_UNKNOWN',
        'job SUTRA.RUN.INPUT_INVALID',
      ]);
      assert.equal(await count(url, 'run'), 0);
      const replay = (body) => engine.post(`/admin/dead-letters/${kept[0].id}/replay`, { body });
      assert.equal((await replay({ channel: 'mail', input: {} })).body.code, 'SUTRA.HTTP.FIELD_INVALID');
      assert.equal((await replay({ channel: 'charge@1', input: { amount: 5 } })).status, 200);
      assert.deepEqual((await engine.fetchTask('charge@1')).body, { amount: 5 });
      assert.equal((await engine.get('/sutra/incidents')).body.incidents.length, 2);
    });

    it('leaves nothing readable under encryption once the engine has taken it', async () => {
      const engine = await startEngine(keysEnv('k1'));
      await engine.deploy(turnstile());
      for (const channel of ['order', 'leave']) await send(app, channel, { card: 'secret-4111' });
      await app.query(`SELECT sutra_enqueue('{"channel": "mail", "input": "secret-4111"}')`);
      await taken(url);
      for (const stored of ['instance AS t', 'dead_letter AS t', 'external_task AS t']) {
        const rows = await sql(url, `SELECT t::text AS row FROM ${stored}`);
        assert.ok(rows.length > 0);
        assert.doesNotMatch(
          JSON.stringify(rows),
          new RegExp(`secret-4111|${Buffer.from('secret-4111').toString('hex')}`),
        );
      }
      const [{ id }] = await letters(engine);
      assert.deepEqual((await engine.get(`/admin/dead-letters/${id}`)).body.body, { card: 'secret-4111' });
    });

    if (!hasPgBouncer) return;

    it('works when the application and the engine are behind PgBouncer in transaction mode', async () => {
      const pooler = await startPgBouncer(url, { pool_mode: 'transaction' });
      const pooled = await connect(pooler.url);
      stops.unshift(
        () => pooled.end(),
        () => pooler.stop(),
      );
      const engine = await startEngine({}, await openPgDatabase({ url: pooler.url, poolMax: 3 }));
      await engine.deploy(turnstile());
      await pooled.query('BEGIN');
      await send(pooled, 'order', { n: 1 });
      await pooled.query('COMMIT');
      assert.equal((await engine.fetchTask('ship')).body.n, 1);
    });
  });

  describe('bad calls', () => {
    let store, app;
    before(async () => {
      store = await target.create();
      app = await connect(store.url);
      await grant(store.url, 'message', 'test/gate/order');
    });
    after(async () => {
      await app.end();
      await store.drop();
    });

    it('are refused by the function itself, and store nothing', async () => {
      const calls = {
        [`sutra_send('order', NULL)`]: /must not be NULL/,
        [`sutra_send('order', '{}', ' ')`]: /blank/,
        [`sutra_send('order', '{}', repeat('k', 256))`]: /255/,
        [`sutra_send('order', '{}', headers => '[]')`]: /object of strings/,
        [`sutra_send('order', '{}', headers => '{"a": ["b"]}')`]: /object of strings/,
        [`sutra_send('order', to_jsonb(repeat('x', 33554432)))`]: /33554434 bytes/,
        [`sutra_enqueue(NULL)`]: /a channel and an input/,
        [`sutra_enqueue('{"channel": "order"}')`]: /a channel and an input/,
        [`sutra_grant('nobody-at-all', 'job', 'a/b/c')`]: /no role/,
        [`sutra_grant(current_user, 'job', 'order')`]: /tenant\/module\/channel/,
        [`sutra_revoke(current_user, 'job', 'a/b/c')`]: /has no grant/,
      };
      for (const [call, message] of Object.entries(calls))
        await assert.rejects(app.query(`SELECT ${call}`), message, call);
      assert.equal(await count(store.url, 'send_queue'), 0);
    });

    it('are refused by the client: a pool, a path, and an option that would be lost', async (t) => {
      const client = new Client({ baseUrl: 'http://127.0.0.1:8080' });
      const [pool, knex] = [
        new pg.Pool({ connectionString: store.url }),
        knexFactory({ client: 'pg', connection: store.url }),
      ];
      t.after(() => Promise.all([pool.end(), knex.destroy()]));
      for (const given of [pool, knex, undefined])
        assert.throws(() => client.inTransaction(given), /not a pool/);
      const sql = client.inTransaction(app);
      await assert.rejects(sql.send('/channels/order', {}), /not its path/);
      await assert.rejects(sql.send('order', { total: NaN }), /NaN/);
      await assert.rejects(sql.enqueue('mail', {}, { runId: 'r' }), /no option "runId"/);
      assert.equal(await count(store.url, 'send_queue'), 0);
    });
  });
}
