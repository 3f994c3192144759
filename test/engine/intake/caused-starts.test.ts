/** An instance that the engine starts by itself has the same keys after a restore, and shares them with no other start. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import pg from 'pg';
import { derivedId, idNextTo, timeOfId } from '../../../base/new-id.ts';
import { throwSignal } from '../../../engine/intake/throw-signal.ts';
import { INSTANCE_LIST } from '../../../engine/store/queries/instances.ts';
import { encodeCursor } from '../../../engine/store/queries/list.ts';
import { chain, eight } from '../../server/api/camunda/small-models.ts';
import { operate, reached } from '../../server/api/operations/stock.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const YEARLY = `{ timer: '0 0 1 1 *' }`;
const OVERDUE_AT = new Date(Date.now() - 3 * 3_600_000).toISOString();
const NEW_YEAR = '2024-01-01T00:00:00Z';
const pay = (name, at = '""') => `{ call: pay, input: { label: '="${name} " + ${at}' } }`;

const packageOf = (flows, { tenant = 'acme', version = '1', keys = '' } = {}) => ({
  'package.yaml': `${keys}\nlabels: { tenant: ${tenant}, module: m, version: '${version}' }`,
  'channels.yaml': `channels:
  - { name: pay, transport: pull }
  - { name: ask, transport: pull }
  - { name: notes, transport: local, broadcast: true }
  - { name: queued, transport: local, buffer: PT1H }
  - { name: orders, transport: http, bind: POST /${tenant}/orders, ack-mode: on-persist }
  - { name: answers, transport: http, bind: POST /${tenant}/answers, ack-mode: on-persist }`,
  ...Object.fromEntries(
    Object.entries(flows).map(([id, steps]) => [`flows/${id}.yaml`, `steps: [${steps}]`]),
  ),
});

const heard = (start, label) => `{ start: ${start}, variable: got }, ${pay(label, 'got.at')}`;
const EVERY_CAUSE = {
  nightly: `{ start: ${YEARLY} }, ${pay('nightly')}, { send: notes, body: '={at: "nightly"}' }`,
  twin: `{ start: ${YEARLY} }, ${pay('twin')}, { signal: news, body: '={at: "twin"}' }`,
  past: `{ start: { timer: '2020-01-01T00:00:00Z' } }, ${pay('past')}`,
  order: `{ for-each: n, in: '=["a", "b"]', steps: [{ call: ask, input: { n: =n } },
    { send: notes, body: '={at: n}' }, { signal: news, body: '={at: n}' }] }`,
  noted: heard('notes', 'noted'),
  copied: heard('notes', 'copied'),
  informed: heard('{ signal: news }', 'informed'),
  warned: heard('{ signal: news }', 'warned'),
  ordered: heard('orders', 'ordered'),
};
/** Three timers, three notes and four signals for two processes each, and two messages by SQL. */
const PAYMENT_COUNT = 3 + 2 * 3 + 2 * 4 + 2;

const sql = async ({ engine }, text) => (await engine.database.knex.raw(text)).rows;

async function makeOverdue(engine) {
  await sql(engine, `UPDATE start_timer SET begun_at = begun_at - interval '1 day'`);
  await sql(engine, `UPDATE start_timer SET due_at = '${OVERDUE_AT}' WHERE due_at > now()`);
}

/** Completes so many payments, and returns their keys by tenant and label. */
async function payments(engine, count) {
  const keys = new Map();
  while (keys.size < count) {
    const task = await engine.fetchTask('pay');
    const label = `${task.tenant} ${task.body.label}`;
    assert.ok(!keys.has(label), label);
    keys.set(label, task.idempotencyKey);
    await engine.complete(task, {});
  }
  return keys;
}

it('derives ids in a way that never changes, because keys begin with them', () => {
  const id = derivedId(Date.UTC(2030, 0), ['cause']);
  assert.deepEqual(
    [id, idNextTo(id, ['start']), derivedId(1, [], 2)],
    [
      '01b8dac5-b400-719b-8686-717f3484c3b1',
      '01b8dac5-b400-719b-8686-718d621411bf',
      '00000000-0001-7000-8000-024f53cda18c',
    ],
  );
});

for (const target of postgresqlOnly()) {
  describe(`starts of the engine's own on ${target.name}`, () => {
    const [databases, engines] = [[], []];
    const stop = () => Promise.all(engines.splice(0).map((engine) => engine.stop()));
    afterEach(async () => {
      await stop();
      for (const database of databases.splice(0)) await database.drop();
    });
    const create = async () => databases[databases.push(await target.create()) - 1];
    /** Stops the engine that runs, and starts another. */
    const start = async (database, isHeld = false, env = {}) => {
      await stop();
      return engines[
        engines.push(await TestEngine.start({ database: await database.open(), isHeld, env })) - 1
      ];
    };
    const backUp = async (database) => {
      await stop();
      const backup = await create();
      const [from, to] = [database, backup].map(({ url }) => new URL(url).pathname.slice(1));
      await backup.drop();
      const admin = new pg.Client(process.env.SUTRA_TEST_DATABASE_URL);
      await admin.connect();
      await admin.query(`CREATE DATABASE ${to} TEMPLATE ${from}`).finally(() => admin.end());
      return backup;
    };

    const PAYOUT = {
      payout: `{ start: ${YEARLY} }, { call: ask, output: list },
        { for-each: to, in: =list, steps: [{ call: pay, input: { label: =to } }] }`,
    };
    const payOut = async (engine, list) => {
      await engine.complete(await engine.fetchTask('ask'), list);
      return payments(engine, list.length);
    };

    for (const [backupIs, change] of Object.entries({
      'restored under another encryption key': (backup) => rekey(backup.env, 'k2', 'k1'),
      'older than the secret of the keys': null,
    }))
      it(`give each item of a list its key again, if the backup is ${backupIs}`, async () => {
        const database = await create();
        const held = await start(database, true, keysEnv('k1'));
        await held.deploy(packageOf(PAYOUT));
        await makeOverdue(held);
        if (change === null) await sql(held, 'DELETE FROM key_secret');
        const backup = await backUp(database);
        const before = await payOut(await start(database, false, keysEnv('k1')), ['ann', 'bob']);
        await change?.(backup);
        const restored = await start(backup, false, keysEnv(change === null ? 'k1' : 'k2'));
        const after = await payOut(restored, ['bob', 'cy']);
        assert.equal(after.get('acme bob'), before.get('acme bob'));
        assert.equal(new Set([...before.values(), ...after.values()]).size, 3);
      });

    it('have the same keys after a restore, whatever their cause, and no two share one', async () => {
      const database = await create();
      const tenants = ['acme', 'zeta'];
      const first = await start(database);
      for (const tenant of tenants) {
        await first.deploy(packageOf({ order: EVERY_CAUSE.order }, { tenant, version: '0' }));
        await first.post(`/sutra/processes/order/start?tenant=${tenant}`, {});
      }
      const held = await start(database, true);
      const [{ role }] = await sql(held, 'SELECT current_user::text AS role');
      for (const tenant of tenants) {
        await held.deploy(packageOf(EVERY_CAUSE, { tenant }));
        const signal = { tenant, name: 'news', payload: { at: 'outside' }, idempotencyKey: null };
        await throwSignal(held.engine.database, signal);
        await sql(held, `SELECT sutra_grant('${role}', 'message', '${tenant}/m/orders')`);
        await sql(
          held,
          `SELECT sutra_send('orders', jsonb_build_object('at', at), tenant => '${tenant}') FROM unnest('{x,y}'::text[]) at`,
        );
      }
      await makeOverdue(held);
      const backup = await backUp(database);
      const run = async (on, order) => {
        const engine = await start(on);
        for (const task of order(await engine.fetchTasks('ask', { maxTasks: 4 })))
          await engine.complete(task, {});
        return payments(engine, 2 * PAYMENT_COUNT);
      };
      const keys = await run(database, (tasks) => tasks);
      assert.equal(new Set(keys.values()).size, keys.size);
      assert.deepEqual(await run(backup, (tasks) => tasks.toReversed()), keys);
    });

    it('keep the keys of a message that waits in the buffer only before the restore', async () => {
      const database = await create();
      const first = await start(database);
      const alias = `{ one: { expression: '="all"', unique: true, on-conflict: correlate } }`;
      await first.deploy(
        packageOf({
          order: `{ for-each: n, in: '=["a", "b"]', one-by-one: true, steps: [{ call: ask, input: none }, { send: queued, body: '={at: n}' }] }`,
          single: `{ start: queued, variable: got, alias: ${alias} }, ${pay('single', 'got.at')},
            { choose: [{ when: =got.at = "never", steps: [{ wait: queued, alias: ${alias}, intended: ALIAS_CONSTANT }] }] }`,
        }),
      );
      await first.post('/sutra/processes/order/start', {});
      const backup = await backUp(database);
      const answer = async (engine) => engine.complete(await engine.fetchTask('ask'), {});
      const engine = await start(database);
      await answer(engine);
      const task = await engine.fetchTask('pay');
      await answer(engine);
      const buffered = await eventually(
        async () => (await sql(engine, 'SELECT id FROM buffered_message'))[0],
      );
      assert.ok(buffered.id > task.id, 'the list of the buffer has the message at its own time');
      await engine.complete(task, {});
      const second = await payments(engine, 1);

      const restored = await start(backup);
      await answer(restored);
      assert.deepEqual([...(await payments(restored, 1)).values()], [task.idempotencyKey]);
      await answer(restored);
      assert.deepEqual(await payments(restored, 1), second);
    });

    it('keep the keys of a message that the backup has waiting for room', async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'caused-'));
      t.after(() => rm(folder, { recursive: true }));
      for (const at of ['a', 'b', 'c']) await writeFile(join(folder, `${at}.json`), JSON.stringify({ at }));
      const env = { SUTRA_OUTBOUND_ALLOW: `file://${folder}` };
      const files = packageOf({ filed: heard('files', 'filed') });
      files['channels.yaml'] += `
  - { name: files, transport: file, direction: inbound, bind: 'file://${folder}', settle: PT0S, max-concurrent-instances: 1 }`;
      const database = await create();
      const first = await start(database, false, env);
      await first.deploy(files);
      await eventually(async () => (await sql(first, 'SELECT FROM waiting_message')).length === 2);
      const backup = await backUp(database);
      const keys = await payments(await start(database, false, env), 3);
      assert.equal(new Set(keys.values()).size, 3);
      assert.deepEqual(await payments(await start(backup, false, env), 3), keys);
    });

    it('get a published message in the order of their starts', async () => {
      const engine = await start(await create(), false, { SUTRA_COMPAT_CAMUNDA8: 'true' });
      const waiting = `<bpmn:startEvent id="on"><bpmn:signalEventDefinition signalRef="news"/></bpmn:startEvent>
        <bpmn:intermediateCatchEvent id="W"><bpmn:messageEventDefinition messageRef="m"/></bpmn:intermediateCatchEvent>`;
      const roots = `<bpmn:signal id="news" name="news"/><bpmn:message id="m" name="go"><bpmn:extensionElements>
        <zeebe:subscription correlationKey="=&quot;k&quot;"/></bpmn:extensionElements></bpmn:message>`;
      await engine.deploy({
        ...packageOf({ order: '{ call: ask, input: none }, { signal: news }' }, { tenant: 'default' }),
        'bpmn/waiter.bpmn': eight('waiter', 'W', waiting + chain('on', 'W'), roots),
      });
      await engine.post('/sutra/processes/order/start', {});
      const { instanceId } = (await engine.post('/sutra/processes/waiter/start', {})).body;
      await engine.complete(await engine.fetchTask('ask'), {});
      const running = async () =>
        (await engine.get('/sutra/instances?processId=waiter&status=running')).body.instances;
      await eventually(async () => (await running()).length === 2);
      await engine.post('/v2/messages/publication', { name: 'go', correlationKey: 'k' });
      assert.deepEqual(
        (await running()).map(({ id }) => id === instanceId),
        [false],
      );
    });

    it("take a timer's time for one cause in all versions, and each run by hand for another", async () => {
      const database = await create();
      const flows = { nightly: `{ start: ${YEARLY} }, ${pay('nightly')}`, past: EVERY_CAUSE.past };
      const versions = ['1', '2', '1'].map((version) => packageOf(flows, { version }));
      const first = await start(database);
      const keys = [];
      for (const files of versions) {
        await first.deploy(files);
        await first.post('/admin/timer-starts/nightly/run');
        // The past date fires only with the first version.
        keys.push(...(await payments(first, keys.length === 0 ? 2 : 1)).values());
      }
      await makeOverdue(await start(database, true));
      const backup = await backUp(database);
      const fired = await payments(await start(database), 1);
      assert.equal(new Set([...keys, ...fired.values()]).size, 5);

      const held = await start(backup, true);
      await held.deploy(packageOf({ nightly: flows.nightly }, { version: '3' }));
      await makeOverdue(held);
      assert.deepEqual(await payments(await start(backup), 1), fired);
      // The time's key stops it if it is armed once more.
      await makeOverdue(await start(backup, true));
      const engine = await start(backup);
      await eventually(
        async () => (await sql(engine, 'SELECT FROM start_timer WHERE due_at > now()')).length === 1,
      );
      assert.equal((await engine.get('/sutra/instances?processId=nightly')).body.instances.length, 4);
    });

    it('take callbacks, and are counted and timed from their start, although their ids are older', async () => {
      const database = await create();
      const held = await start(database, true);
      const nightly = `{ start: ${YEARLY} }, { call: pay, input: none, response: answers }`;
      await held.deploy(packageOf({ nightly }));
      await held.deploy(packageOf({ nightly }, { tenant: 'numbered', keys: 'stable-keys: false' }));
      await makeOverdue(held);
      const engine = await start(database);
      const tasks = [await engine.fetchTask('pay'), await engine.fetchTask('pay')];
      const ageOf = ({ instanceId }) => Math.round((Date.now() - timeOfId(instanceId)) / 3_600_000);
      assert.deepEqual(Object.fromEntries(tasks.map((task) => [task.tenant, ageOf(task)])), {
        acme: 3,
        numbered: 0,
      });
      for (const { tenant, instanceId, idempotencyKey } of tasks) {
        await engine.post(`/${tenant}/answers`, {}, { 'correlation-id': idempotencyKey });
        assert.equal((await engine.ended(instanceId)).status, 'completed');
      }
      const read = async (path) => (await engine.get(path)).body;
      const since = new Date(Date.now() - 600_000).toISOString();
      assert.equal((await read(`/sutra/instances?createdAfter=${since}`)).instances.length, 2);
      assert.deepEqual(
        (await read('/sutra/tenants')).tenants.map(({ started }) => started),
        [1, 1],
      );
      const { started } = await read('/sutra/throughput');
      assert.equal(
        started.reduce((sum, count) => sum + count),
        2,
      );
      const sums = [...(await read('/metrics')).matchAll(/^sutra_instance_duration_seconds_sum.* (\S+)$/gm)];
      assert.ok(sums.length > 0 && sums.every(([, seconds]) => seconds < 600), String(sums));
    });

    it('are listed and searched in the order of their starts, although their causes are older', async () => {
      const engine = await start(await create());
      const keep = `{ set: { kind: '="same"', other: '="same"' } }`;
      const files = packageOf({
        order: `${keep}, { call: ask, input: none }, { send: notes }, { id: again, call: ask, input: none }, { signal: news }`,
        plain: keep,
        noted: `{ start: notes }, ${keep}, ${pay('noted')}`,
        informed: `{ start: { signal: news } }, ${keep}, ${pay('informed')}`,
      });
      await engine.deploy({ ...files, 'package.yaml': `${files['package.yaml']}\nsearchable: [kind]` });
      await engine.post('/sutra/processes/order/start', {});
      for (let round = 0; round < 2; round += 1) {
        await engine.post('/sutra/processes/plain/start', {});
        await engine.complete(await engine.fetchTask('ask'), {});
        await engine.fetchTask('pay');
      }
      for (const filter of [
        '',
        'tenant=acme',
        'createdAfter=2020-01-01T00:00:00Z',
        'variable=kind&value=same',
      ]) {
        const found = [];
        for (let next = ''; next !== null;) {
          const { instances, nextCursor } = (await engine.get(`/sutra/instances?limit=2&${filter}${next}`))
            .body;
          found.push(...instances.map(({ processId }) => processId));
          next = nextCursor && `&cursor=${nextCursor}`;
        }
        assert.deepEqual(found, ['informed', 'plain', 'noted', 'plain', 'order'], filter);
      }
      const idsOf = async (processId) =>
        (await engine.get(`/sutra/instances?processId=${processId}`)).body.instances.map(({ id }) => id);
      const newest = await operate(engine, { action: 'retry', filter: {}, limit: 1 });
      const { items } = (await engine.get(`/sutra/operations/${newest}/items`)).body;
      assert.deepEqual([items[0].instanceId], await idsOf('informed'));
      // Release 0.7.0 went by the ids, so its first batch may have ended before both instances with an older cause.
      const listed = encodeCursor(INSTANCE_LIST, (await idsOf('plain')).slice(-1));
      for (const { filter, cursor } of [
        { filter: {}, cursor: listed },
        { filter: { variable: 'kind', value: 'same' }, cursor: encodeCursor('search', ['indexed', listed]) },
        { filter: { variable: 'other', value: 'same' }, cursor: encodeCursor('search', ['scanned', listed]) },
      ]) {
        const id = await operate(engine, { action: 'retry', filter });
        await reached(engine, id);
        await sql(engine, `DELETE FROM operation_item WHERE operation_id = '${id}'`);
        await sql(
          engine,
          `UPDATE operation SET state = 'paused', matched = 0, failed = 0, next_cursor = '${cursor}' WHERE id = '${id}'`,
        );
        await engine.post(`/sutra/operations/${id}/resume`, {});
        assert.equal((await reached(engine, id)).matched, 3, JSON.stringify(filter));
      }
    });

    it('have the same id if an operator runs their time by hand', async () => {
      const flows = { nightly: `{ start: ${YEARLY} }, ${pay('nightly')}` };
      const overdue = async (isHeld) => {
        const engine = await start(await create(), isHeld);
        await engine.deploy(packageOf(flows));
        await sql(engine, `UPDATE start_timer SET begun_at = '2020-01-01Z', due_at = '${NEW_YEAR}'`);
        return engine;
      };
      const { instanceId } = await (await overdue(false)).fetchTask('pay');
      const held = await overdue(true);
      const path = `/admin/timer-starts/nightly/run?at=${NEW_YEAR}&acknowledgeDuplicateRisk=true`;
      assert.equal((await held.post(path)).body.instanceId, instanceId);
      assert.equal((await held.get('/sutra/hold')).body.overdue.timerStarts, 0);
    });

    it('stay in doubt after a hold, because their time may have run after the backup', async () => {
      const database = await create();
      const held = await start(database, true);
      await held.deploy(packageOf({ nightly: `{ start: ${YEARLY} }, ${pay('nightly')}` }));
      await held.stop();
      const { body } = await (
        await start(database, false)
      ).post(`/admin/timer-starts/nightly/run?at=${NEW_YEAR}`);
      assert.deepEqual(
        [body.code, /has been held/.test(body.detail)],
        ['SUTRA.SCHEDULE.TIME_IN_DOUBT', true],
      );
    });

    it('are left out if an operator skips their overdue times under the hold', async () => {
      const database = await create();
      const held = await start(database, true);
      const flows = {
        nightly: `{ start: ${YEARLY} }, ${pay('nightly')}`,
        twice: `{ start: [${YEARLY}, { timer: R/P300D }] }, ${pay('twice')}`,
        past: EVERY_CAUSE.past,
      };
      for (const tenant of ['acme', 'zeta']) await held.deploy(packageOf(flows, { tenant }));
      const skip = async (path) => (await held.post(`/admin/timer-starts/${path}`)).body;
      assert.equal((await skip('nightly/skip?tenant=acme')).code, 'SUTRA.TIMER_START.NOT_OVERDUE');
      await makeOverdue(held);
      assert.equal((await skip('nightly/skip')).code, 'SUTRA.TIMER_START.AMBIGUOUS');
      assert.equal((await skip('other/skip')).code, 'SUTRA.TIMER_START.NOT_FOUND');
      const { skippedAt, nextAt } = await skip('nightly/skip?tenant=acme');
      assert.deepEqual([skippedAt, new Date(nextAt) > new Date()], [OVERDUE_AT, true]);
      assert.equal((await skip('nightly/skip?tenant=acme')).code, 'SUTRA.TIMER_START.NOT_OVERDUE');
      const again = await skip(`nightly/run?tenant=acme&at=${NEW_YEAR}`);
      assert.match(again.detail, /lost in a restore/);
      const { stdout } = await sutra(['timer-start', 'skip', 'past', '--tenant', 'acme', '--url', held.url]);
      assert.equal(stdout, 'skipped the times since 2020-01-01T00:00:00.000Z; no later time\n');
      for (const { elementId } of (await held.get('/sutra/timer-starts?tenant=acme&processId=twice')).body
        .timerStarts)
        await skip(`twice/skip?tenant=acme&elementId=${elementId}`);
      assert.equal((await held.get('/sutra/hold')).body.overdue.timerStarts, 4);

      const engine = await start(database);
      const tasks = await Promise.all([1, 2, 3, 4].map(() => engine.fetchTask('pay')));
      assert.equal(new Set(tasks.map(({ idempotencyKey }) => idempotencyKey)).size, 4);
      assert.deepEqual((await engine.get('/sutra/instances?tenant=acme')).body.instances, []);
    });
  });
}
