/** A held engine serves operators, and does nothing by itself. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { openTab } from '../console/tab.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { postgresqlOnly, testDatabases } from '../support/database.ts';
import { collectingLog, TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { principalWith, startSecured } from '../support/principals.ts';

const labels = (module) => `labels: { tenant: default, module: ${module}, version: '1' }`;
const shop = (spool) => ({
  'package.yaml': labels('default'),
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /channels/orders, ack-mode: on-persist }
  - { name: work, transport: pull }
  - { name: notes, transport: local }
  - { name: files, transport: file, direction: inbound, bind: 'file://${spool}' }`,
  'flows/order.yaml': `steps:
  - start: orders
  - { wait: { timer: PT1H }, id: unpaid }
  - { send: notes, id: note }
  - { user-task: Look, id: look }`,
  'flows/noted.yaml': 'steps: [{ start: notes }, { end: done }]',
  'flows/filed.yaml': 'steps: [{ start: files }, { end: done }]',
  'flows/yearly.yaml': 'steps: [{ start: { timer: { every: R/P300D } } }, { end: done }]',
});

const sql = ({ engine }, text) => engine.database.run({ name: '', text }, []);
const countOf = async (engine, id) =>
  (await engine.get(`/sutra/instances?processId=${id}`)).body.instances.length;
const cancel = async (engine, id) =>
  (await engine.post('/sutra/operations', { action: 'cancel', filter: { ids: id } })).body.id;
const stateOf = async (engine, id) => (await engine.get(`/sutra/operations/${id}`)).body.state;

/** Makes a database, and returns a function that starts an engine on it. */
async function installation(target, t) {
  const created = await target.createInProcess();
  const dir = mkdtempSync(join(tmpdir(), 'sutra-hold-'));
  for (const name of ['spool', 'packages']) mkdirSync(join(dir, name));
  const env = {
    SUTRA_DEPLOYMENTS_DIR: join(dir, 'packages'),
    SUTRA_OUTBOUND_ALLOW: `file://${dir}`,
    SUTRA_COMPAT_CAMUNDA7: 'true',
    SUTRA_COMPAT_CAMUNDA8: 'true',
  };
  const engines = [];
  t.after(async () => {
    for (const engine of engines) await engine.stop();
    await created.drop();
    rmSync(dir, { recursive: true });
  });
  const start = async (options = {}, startEngine = (all) => TestEngine.start(all)) => {
    const engine = await startEngine({ database: await created.open(), env, ...options });
    engines.push(engine);
    return engine;
  };
  return { start, dir };
}

/** Leaves a held engine with four orders, in which work of every kind is overdue. */
async function overdueShop(target, t) {
  const { start, dir } = await installation(target, t);
  const first = await start();
  await first.deploy(shop(join(dir, 'spool')));
  const ids = [];
  while (ids.length < 4) ids.push((await first.post('/channels/orders', {})).body.instanceId);
  await first.call('PUT', '/sutra/schedules/yearly', { cron: '0 0 1 7 *', channel: 'work', input: {} });
  await first.stop();
  const preparing = await start({ isHeld: true });
  for (const table of ['timer', 'start_timer', 'schedule'])
    await sql(preparing, `UPDATE ${table} SET due_at = now() - interval '3 hours'`);
  const [{ role }] = await sql(preparing, 'SELECT current_user::text AS role');
  await sql(preparing, `SELECT sutra_grant('${role}', 'message', 'default/default/orders')`);
  await sql(preparing, `SELECT sutra_send('orders', '{}')`);
  const operationId = await cancel(preparing, ids[0]);
  await eventually(async () => (await stateOf(preparing, operationId)) === 'done');
  // This is an operation of a normal replica, whose last step the backup has missed.
  await sql(
    preparing,
    `UPDATE operation SET state = 'running', is_under_hold = false, updated_at = '2020-01-01'`,
  );
  await preparing.stop();
  writeFileSync(join(dir, 'spool/one.json'), '{}');
  mkdirSync(join(dir, 'packages/new/flows'), { recursive: true });
  writeFileSync(join(dir, 'packages/new/package.yaml'), labels('watched'));
  writeFileSync(join(dir, 'packages/new/flows/watched.yaml'), 'steps: [{ end: done }]');
  return { start, dir, ids: ids.slice(1), operationId, held: await start({ isHeld: true }) };
}

for (const target of testDatabases()) {
  describe(`a held engine on ${target.name}`, () => {
    it('runs commands and new operations, and leaves all else to the next normal start', async (t) => {
      const { start, dir, ids, operationId, held } = await overdueShop(target, t);
      const moved = await held.post(`/admin/instances/${ids[0]}/move`, {
        moves: [{ from: 'unpaid', to: 'note' }],
      });
      assert.equal(moved.status, 200, JSON.stringify(moved.body));
      const own = await cancel(held, ids[1]);
      await eventually(async () => (await stateOf(held, own)) === 'done');
      const { overdue, timers } = (await held.get('/sutra/hold')).body;
      assert.deepEqual(overdue, {
        timers: 1,
        timerStarts: 1,
        schedules: 1,
        deliveries: 1,
        expiredLocks: 0,
        sentBySql: 1,
        operations: 1,
      });
      assert.deepEqual([timers[0].instanceId, timers[0].elementId], [ids[2], 'unpaid']);
      assert.equal((await held.get('/sutra/deployments')).body.deployments.length, 1);
      assert.ok(existsSync(join(dir, 'spool/one.json')));
      assert.deepEqual((await held.get('/sutra/connections')).body.connections, []);
      await held.stop();

      const normal = await start();
      assert.deepEqual((await normal.get('/sutra/hold')).body, { isHeld: false });
      for (const [id, count] of Object.entries({ order: 5, noted: 2, filed: 1, yearly: 1 }))
        await eventually(
          async () => (await countOf(normal, id)) === count,
          () => id,
        );
      await normal.fetchTask('work');
      await eventually(async () => (await stateOf(normal, operationId)) === 'done');
      assert.equal((await normal.get('/sutra/deployments')).body.deployments.length, 2);
    });

    it('counts a lock that has expired, but no lock that lasts and no task that waits', async (t) => {
      const { start } = await installation(target, t);
      const first = await start();
      for (const n of [1, 2, 3]) await first.post('/sutra/jobs', { channel: 'mail', input: { n } });
      const [{ id }] = await first.fetchTasks('mail', { maxTasks: 2, lockDuration: 'PT10M' });
      await first.stop();
      const held = await start({ isHeld: true });
      await sql(held, `UPDATE external_task SET visible_at = now() WHERE id = '${id}'`);
      assert.equal((await held.get('/sutra/hold')).body.overdue.expiredLocks, 1);
    });

    it('refuses senders and workers in every API, and shows a tenant only its own overdue work', async (t) => {
      const { start, held } = await overdueShop(target, t);
      for (const [path, body] of Object.entries({
        '/channels/orders': {},
        '/sutra/processes/order/start': {},
        '/sutra/signals/any': {},
        '/sutra/jobs': { channel: 'work', input: {} },
        '/sutra/external-tasks/fetch-and-lock': { workerId: 'w', channels: ['work'] },
        [`/sutra/external-tasks/${randomUUID()}/complete`]: { workerId: 'w', result: {} },
        '/engine-rest/external-task/fetchAndLock': { workerId: 'w', maxTasks: 1, topics: [] },
        '/v2/jobs/activation': { type: 'work', timeout: 1000, maxJobsToActivate: 1 },
      })) {
        const answer = await held.post(path, body);
        assert.deepEqual([answer.status, answer.headers.has('retry-after')], [503, true], path);
        assert.equal(answer.headers.get('sutra-code') ?? answer.body.code, 'SUTRA.HEALTH.HELD', path);
      }
      assert.equal((await held.get('/sutra/streams')).body.code, 'SUTRA.HEALTH.HELD');
      assert.equal((await held.get('/sutra/health/ready')).status, 200);
      await held.stop();
      const admin = await start({ isHeld: true }, startSecured);
      const seenBy = async (tenant) =>
        (await (await principalWith(admin, [{ role: 'viewer', tenant }])).get('/sutra/hold')).body;
      assert.equal((await seenBy('default')).overdue.timers, 3);
      const { overdue, timers } = await seenBy('other');
      assert.deepEqual([new Set(Object.values(overdue)), timers], [new Set([0]), []]);
    });

    it('goes on with an operation that is resumed under the hold, also after a restart', async (t) => {
      const { start, held, operationId } = await overdueShop(target, t);
      for (const command of ['pause', 'resume'])
        await held.post(`/sutra/operations/${operationId}/${command}`, {});
      await eventually(async () => (await stateOf(held, operationId)) === 'done');
      await sql(held, `UPDATE operation SET state = 'running', due_at = now() + interval '1 second'`);
      await held.stop();
      const again = await start({ isHeld: true });
      await eventually(async () => (await stateOf(again, operationId)) === 'done');
    });
  });
}

for (const target of postgresqlOnly()) {
  describe('a held replica among others', { concurrency: true }, () => {
    const addOlderReplica = (engine, age) =>
      sql(
        engine,
        `INSERT INTO replica (id, host, pid, release, format, seen_at)
        VALUES (gen_random_uuid(), 'web-1', 7, '0.6.0', 6, now() - interval '${age}')`,
      );

    for (const isHeld of [true, false])
      it(`lets only its own kind join a replica that is ${isHeld ? '' : 'not '}held`, async (t) => {
        const { start } = await installation(target, t);
        const first = await start({ isHeld });
        await start({ isHeld });
        await assert.rejects(start({ isHeld: !isHeld }), {
          code: 'SUTRA.STORE.HOLD_CONFLICT',
          message: new RegExp(`pid ${process.pid}`),
        });
        assert.equal((await first.get('/sutra/health/ready')).status, 200);
      });

    it('starts although the backup has the heartbeat of a replica', async (t) => {
      const { start } = await installation(target, t);
      const first = await start({ isHeld: true });
      await addOlderReplica(first, '-1 hour');
      const log = collectingLog();
      const starting = start({ isHeld: true, log });
      await eventually(() => /hold\.waiting.*web-1/.test(log.lines.join('\n')));
      await sql(first, `UPDATE replica SET seen_at = now() - interval '19 seconds' WHERE NOT is_held`);
      assert.equal((await (await starting).get('/sutra/hold')).body.isHeld, true);
    });

    it('stops when a replica that does not know the hold has joined', async (t) => {
      const held = await (await installation(target, t)).start({ isHeld: true });
      await addOlderReplica(held, '0');
      await eventually(async () => {
        if (!held.engine.lifecycle.isStopping) await sql(held, 'UPDATE replica SET seen_at = now()');
        return held.engine.lifecycle.isStopping;
      });
      assert.match(held.log.lines.join('\n'), /error hold\.broken.*0\.6\.0 on web-1/);
    });
  });
}

for (const target of hasBrowser ? postgresqlOnly() : [])
  it('the console says that the engine is held, and links to the instances whose timers are overdue', async (t) => {
    const { held, ids } = await overdueShop(target, t);
    const browser = await launchBrowser();
    t.after(() => browser.close());
    const tab = await openTab(browser, `${held.url}/console`);
    await tab.see('The engine is held');
    await tab.see(/3 timers, 1 timer start, 1 schedule/);
    await tab.see('cannot know what was done after a backup');
    await tab.page.getByText('Overdue timers').click();
    await tab.page.locator(`.notice a[href$="${ids[0]}"]`).waitFor();
    await tab.close();
  });
