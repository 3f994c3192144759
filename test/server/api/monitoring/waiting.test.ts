/** Wherever the engine retries or waits without end, an operator is told. The tests of deliveries go on from one another. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../../worker/index.ts';
import { sutraOrThrow } from '../../../support/command.ts';
import { testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { failingPayout, IBAN, payouts, skipNight, SLOW_RETRIES, sql, startBank } from './payouts.ts';
import { assertFiring, samplesOf, sum } from './scrapes.ts';

/** A reading may be reused for a moment, so this waits for a scrape that has the expected figure. */
const scrapeWith = (engine, isExpected) =>
  eventually(async () => {
    const { body } = await engine.get('/metrics');
    return isExpected(body) && body;
  });

for (const target of testDatabases()) {
  describe(`a payout whose bank fails, on ${target.name}`, () => {
    let bank, database, engine, id;
    before(async () => {
      [bank, database] = await Promise.all([startBank(), target.open()]);
      engine = await TestEngine.start({ database, env: { ...SLOW_RETRIES, ...keysEnv('a') } });
      await engine.deploy(payouts('pay', bank.url));
      id = await failingPayout(engine, 'pay');
    });
    after(() => {
      bank.close();
      return engine.stop();
    });

    const sutra = (...args) => sutraOrThrow([...args, '--url', engine.url]);
    const listed = async (query) => (await engine.get(`/sutra/deliveries?${query}`)).body.deliveries;
    const tryNow = (delivery) => engine.post(`/admin/deliveries/${delivery.id}/requeue`);
    const untilFailed = (attempt) =>
      eventually(async () => {
        const rows = await sql(database, `SELECT FROM outbox WHERE failed_attempt = ${attempt}`);
        return rows.length === 2;
      });

    it('shows its deliveries as failing, with their errors, and is not stuck', async () => {
      const { deliveries, incident } = (await engine.get(`/sutra/instances/${id}`)).body;
      assert.deepEqual(deliveries.map(({ processId, elementId }) => `${processId} ${elementId}`).sort(), [
        'announcement tell',
        'payment book',
      ]);
      assert.equal(incident, null);
      assert.deepEqual((await engine.get('/sutra/instances?stuck=true')).body.instances, []);
      assert.equal((await listed('failing=true')).length, 2);
      assert.deepEqual([await listed('failing=false'), await listed('failing=true&module=other')], [[], []]);
      const { channels } = (await engine.get('/sutra/deliveries/failing')).body;
      assert.deepEqual(
        channels.map(({ channel, count, instanceId }) => [channel, count, instanceId]).sort(),
        [
          ['advice', 1, id],
          ['transfer', 1, id],
        ],
      );
      const { lastError } = channels.find(({ channel }) => channel === 'transfer');
      assert.equal(lastError, `the peer answered 500: no such account: {"iban":"${IBAN}"}`);
      const { stdout, stderr } = await sutra('instance', 'show', id);
      assert.match(stdout, /last error: the peer answered 500.*\n.*failing since /);
      assert.match(stdout + stderr, /sutra delivery retry \S+ +# to try it now/);
    });

    it('tries them now under the same key, and logs each channel once, without the payload', async () => {
      const first = await listed('failing=true');
      await sutra('delivery', 'retry', '--failing');
      await untilFailed(2);
      for (const attempt of [3, 4]) {
        for (const delivery of first) assert.equal((await tryNow(delivery)).status, 200);
        await untilFailed(attempt);
      }
      assert.deepEqual([bank.keys.length, new Set(bank.keys).size], [8, 2]);
      const sinces = (deliveries) => deliveries.map(({ failingSince }) => failingSince);
      assert.deepEqual(sinces(await listed('failing=true')), sinces(first));
      const lines = engine.log.lines.filter((line) => line.startsWith('warn outbox.delivery-failing'));
      assert.equal(lines.length, 2);
      for (const line of lines)
        assert.match(line, new RegExp(`${id}.*"attempt":3,"cause":"the peer answered 500"}`));
      assert.ok(!engine.log.lines.join().includes(IBAN));
    });

    it('counts the skipped nights across a deployment, names the instance, and fires both alerts', async () => {
      assert.deepEqual((await engine.get('/sutra/timer-starts?skipping=true')).body.timerStarts, []);
      await skipNight(engine, database, 'pay', 1);
      assertFiring(await scrapeWith(engine, (all) => sum(all, 'sutra_outbox_failing') === 2), []);
      await engine.deploy(payouts('pay', bank.url, '2'));
      await skipNight(engine, database, 'pay', 2);
      const { stdout, stderr } = await sutra('timer-start', 'list', '--skipping');
      assert.equal(stdout.trim().split('\n').length, 2);
      assert.match(stderr, new RegExp(`payout was skipped 2 times, .*sutra instance show ${id}`));
      await sql(database, `UPDATE outbox SET failing_since = now() - interval '1 day'`);
      const metrics = await scrapeWith(
        engine,
        (all) =>
          sum(all, 'sutra_outbox_failing_seconds') > 86_400 && sum(all, 'sutra_start_timer_skips') === 2,
      );
      assertFiring(metrics, ['SutraDeliveriesFailing', 'SutraStartsSkipped']);
    });

    it('shows nothing any more once the bank is back', async () => {
      bank.status = 200;
      for (const delivery of await listed('failing=true')) await tryNow(delivery);
      await scrapeWith(
        engine,
        (all) => sum(all, 'sutra_outbox_failing') + sum(all, 'sutra_start_timer_skips') === 0,
      );
      assert.equal((await engine.get(`/sutra/instances/${id}`)).body.status, 'completed');
      assert.deepEqual((await engine.get('/sutra/deliveries/failing')).body.channels, []);
    });

    it('sends no second request beside one that is under way', async () => {
      bank.status = 500;
      await failingPayout(engine, 'pay');
      assert.deepEqual((await engine.get('/sutra/timer-starts?skipping=true')).body.timerStarts, []);
      const [delivery] = await listed('failing=true');
      const sentCount = bank.keys.length;
      bank.status = null;
      await tryNow(delivery);
      await eventually(() => bank.keys.length > sentCount);
      assert.equal((await tryNow(delivery)).body.code, 'SUTRA.DELIVERY.NOT_POISONED');
    });
  });

  describe(`other work that waits, on ${target.name}`, () => {
    const LABELS = "labels: { tenant: default, module: default, version: '1' }";
    async function start(t, files, options = {}) {
      const database = await target.open();
      const engine = await TestEngine.start({ database, ...options });
      t.after(() => engine.stop());
      await engine.deploy({ 'package.yaml': LABELS, ...files });
      return { engine, database, client: new Client({ baseUrl: engine.url }) };
    }

    it('shows a delivery that fails on a transport other than HTTP', async (t) => {
      const files = {
        'channels.yaml': 'channels: [{ name: work, transport: pull }]',
        'flows/once.yaml': 'steps: [{ call: work }]',
      };
      const { engine, database } = await start(t, files, { env: SLOW_RETRIES });
      await engine.post('/sutra/processes/once/start', {});
      // The row has the id of the task that it would become, so its move fails.
      await sql(
        database,
        `INSERT INTO outbox (id, transport, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
          idempotency_key, headers, content_type, body, expects_answer, retries, priority, policy)
        SELECT id, 'pull', deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
          idempotency_key, '{}', 'application/json', '{}', true, 1, 0, '{}'
        FROM external_task`,
      );
      await scrapeWith(engine, (all) => sum(all, 'sutra_outbox_failing', 'channel="work"') === 1);
      const [{ transport, lastError }] = (await engine.get('/sutra/deliveries?failing=true')).body.deliveries;
      assert.deepEqual([transport, lastError.split(':')[0]], ['pull', 'moving the delivery failed']);
    });

    it('shows a send that its broker does not take, and fires the alert', async (t) => {
      const broker = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
      await once(broker, 'listening');
      t.after(() => broker.close());
      const bind = `mqtt://127.0.0.1:${broker.address().port}`;
      const channel = { name: 'out', transport: 'mqtt', direction: 'outbound', bind, topic: 'paid' };
      const files = {
        'channels.yaml': JSON.stringify({ channels: [channel] }),
        'flows/once.yaml': 'steps: [{ send: out }]',
      };
      const { engine, database } = await start(t, files, { env: SLOW_RETRIES });
      const { instanceId } = (await engine.post('/sutra/processes/once/start', {})).body;
      await scrapeWith(engine, (all) => sum(all, 'sutra_outbox_failing', 'channel="out"') === 1);
      assert.match((await engine.instance(instanceId)).deliveries[0].lastError, /^not sent over mqtt: /);
      await sql(database, `UPDATE outbox SET failing_since = now() - interval '1 day'`);
      const metrics = await scrapeWith(engine, (all) => sum(all, 'sutra_outbox_failing_seconds') > 600);
      assertFiring(metrics, ['SutraDeliveriesFailing', 'SutraBrokerDown']);
    });

    it('names the open circuit that holds a delivery back, and alerts on it and on a task behind it', async (t) => {
      const bank = await startBank();
      t.after(() => bank.close());
      const channels = [
        { name: 'pay', transport: 'http', bind: bank.url, service: 'bank' },
        { name: 'work', transport: 'pull', task: { service: 'bank' } },
      ];
      const services = { bank: { circuit: { failures: 1, 'open-for': 'PT1H' } } };
      const files = {
        'channels.yaml': JSON.stringify({ channels, services }),
        'flows/pay.yaml': 'steps: [{ call: pay }]',
      };
      const { engine, database, client } = await start(t, files, { env: SLOW_RETRIES });
      const listed = async () => (await engine.get('/sutra/deliveries')).body.deliveries;
      const sutra = (...args) => sutraOrThrow([...args, '--url', engine.url]);
      await engine.post('/sutra/processes/pay/start', {});
      await eventually(async () => (await listed())[0].lastError !== null);
      await engine.post('/sutra/processes/pay/start', {});
      await client.enqueue('work', {});

      const [failed, untried] = await listed();
      assert.match(
        (await sutra('delivery', 'retry', failed.id)).stderr,
        /1 of these waits for the service bank/,
      );
      assert.match((await sutra('delivery', 'list')).stderr, /2 of these wait for the service bank/);
      const refusal = await engine.post(`/admin/deliveries/${untried.id}/requeue`);
      assert.match(JSON.stringify(refusal.body), /NOT_POISONED/);
      assert.match(JSON.stringify(refusal.body), /It waits for the service bank/);

      for (const table of ['outbox', 'external_task'])
        await sql(database, `UPDATE ${table} SET visible_at = now() - interval '1 hour'`);
      assert.deepEqual(await engine.fetchTasks('work', { asyncResponseTimeout: 'PT0S' }), []);
      const metrics = await scrapeWith(engine, (all) =>
        ['sutra_overdue_seconds', 'sutra_task_queue_oldest_age_seconds'].every(
          (name) => sum(all, name) >= 3_600,
        ),
      );
      assertFiring(metrics, ['SutraWorkOverdue', 'SutraQueueOld', 'SutraCircuitOpen']);
      assert.deepEqual(
        [bank.keys.length, sum(metrics, 'sutra_service_circuit_open', 'service="bank"')],
        [1, 1],
      );
      bank.status = 200;
      await engine.post('/admin/services/bank/resume');
      await scrapeWith(engine, (all) => sum(all, 'sutra_service_circuit_open') === 0);
    });

    it('tells of a secret that is missing, for an incoming and for an outgoing channel', async (t) => {
      const auth = { kind: 'bearer', reference: 'env:BANK_TOKEN' };
      const channels = [
        { name: 'in', transport: 'http', bind: 'POST /channels/in', auth },
        { name: 'out', transport: 'http', bind: 'https://bank.invalid/', auth },
      ];
      const files = {
        'channels.yaml': JSON.stringify({ channels }),
        'flows/inbound.yaml': 'steps: [{ start: in }]',
        'flows/once.yaml': 'steps: [{ call: out }]',
      };
      const { engine } = await start(t, files, { env: SLOW_RETRIES });
      assert.ok(engine.log.lines.some((line) => /^error http-channel.secret-unresolved.*"in"/.test(line)));
      const { status, body } = await engine.post('/channels/in', {});
      assert.deepEqual([status, body.code], [503, 'SUTRA.HTTP_CHANNEL.AUTH_UNRESOLVED']);
      await engine.post('/sutra/processes/once/start', {});
      await scrapeWith(engine, (all) => sum(all, 'sutra_outbox_failing', 'channel="out"') === 1);
      const [{ lastError }] = (await engine.get('/sutra/deliveries/failing')).body.channels;
      assert.match(lastError, /the secret behind the auth of channel out is not set/);
    });

    it('shows a schedule with the job that blocks it, until that job has ended', async (t) => {
      const { engine, database } = await start(t, {
        'channels.yaml': 'channels: [{ name: work, transport: pull, task: { retry: 3 } }]',
      });
      const schedule = { cron: '0 0 1 1 *', channel: 'work', input: {}, overlap: 'skip' };
      const put = () => engine.call('PUT', '/sutra/schedules/nightly', schedule);
      const skipping = async () => (await engine.get('/sutra/schedules?skipping=true')).body.schedules;
      const nextNight = async () => {
        await sql(database, 'UPDATE schedule SET due_at = now()');
        // Setting it again keeps its time, and wakes the loop.
        await put();
        await eventually(
          async () => (await sql(database, 'SELECT FROM schedule WHERE due_at > now()')).length,
        );
      };
      await put();
      await nextNight();
      const task = await engine.fetchTask('work', { lockDuration: 'PT10M' });
      assert.deepEqual(await skipping(), []);
      await nextNight();
      await nextNight();
      const [{ skippedCount, lastRunId }] = await skipping();
      assert.deepEqual([skippedCount, lastRunId], [2, task.instanceId]);
      await eventually(() =>
        engine.log.lines.some((line) => line.includes('schedule.skipped') && line.includes(lastRunId)),
      );
      assertFiring(await scrapeWith(engine, (all) => sum(all, 'sutra_schedule_skips') === 2), [
        'SutraJobsSkipped',
      ]);
      await engine.complete(task, {});
      assert.deepEqual(await skipping(), []);

      await sql(database, `UPDATE schedule SET outcome = 'SUTRA.RUN.INPUT_INVALID'`);
      assert.equal((await skipping()).length, 1, 'a refused job counts although none is open');
    });

    it('alerts on a task that is tried again and again, and on those that a pause or a key holds back', async (t) => {
      const channels = [
        { name: 'repeats', transport: 'pull', task: { retry: 100 } },
        { name: 'paused', transport: 'pull', task: { service: 'bank' } },
        {
          name: 'keyed',
          transport: 'pull',
          task: { 'concurrency-key': '="all"', 'max-concurrent-per-key': 1 },
        },
      ];
      const services = { bank: { 'max-concurrent': 5 } };
      const { engine, database, client } = await start(t, {
        'channels.yaml': JSON.stringify({ channels, services }),
      });
      assert.equal((await engine.post('/admin/services/bank/pause', { reason: 'outage' })).status, 200);
      for (const channel of ['repeats', 'paused', 'keyed', 'keyed']) await client.enqueue(channel, {});
      await sql(database, `UPDATE external_task SET visible_at = now() - interval '1 hour'`);
      await sql(database, `UPDATE external_task SET generation = 24 WHERE channel = 'repeats'`);
      for (const channel of ['repeats', 'keyed']) await engine.fetchTask(channel, { lockDuration: 'PT10M' });
      const metrics = await scrapeWith(engine, (all) => sum(all, 'sutra_task_queue_locked') === 2);
      for (const channel of ['paused', 'keyed'])
        assert.ok(
          sum(metrics, 'sutra_task_queue_oldest_age_seconds', `channel="${channel}"`) >= 3_600,
          channel,
        );
      assertFiring(metrics, ['SutraTaskRepeating', 'SutraQueueOld', 'SutraServicePaused']);
    });

    it('alerts on due work of every kind that no loop takes', async (t) => {
      const files = {
        'channels.yaml': `channels:
  - { name: work, transport: pull, task: { retry: 3 } }
  - { name: out, transport: http, direction: outbound, bind: "http://127.0.0.1:9/never-sent" }
  - { name: in, transport: http, bind: POST /channels/in }`,
        'flows/yearly.yaml': `steps:
  - start: { timer: 0 0 1 1 * }
  - parallel: [[{ wait: { timer: { after: P1D } } }], [{ call: work }], [{ send: out }]]`,
        'flows/inbound.yaml': 'steps: [{ start: in }]',
      };
      const stored = await target.createInProcess();
      const database = await stored.open();
      // A held engine runs none of its loops.
      const engine = await TestEngine.start({ database, isHeld: true });
      t.after(() => engine.stop().then(() => stored.drop()));
      await engine.deploy({ 'package.yaml': LABELS, ...files });
      const overdue = (metrics) =>
        samplesOf(metrics).filter(([name]) => name.startsWith('sutra_overdue_seconds'));
      const quiet = overdue(await scrapeWith(engine, (all) => overdue(all).length > 0));
      assert.deepEqual(new Set(quiet.map(([, value]) => value)), new Set(['0']));

      assert.equal((await engine.post('/admin/timer-starts/yearly/run')).status, 201);
      await engine.call('PUT', '/sutra/schedules/yearly', { cron: '0 0 1 1 *', channel: 'work', input: {} });
      const then = `now() - interval '1 day'`;
      for (const text of [
        ...['timer', 'start_timer', 'schedule'].map((table) => `UPDATE ${table} SET due_at = ${then}`),
        `UPDATE outbox SET visible_at = ${then}`,
        `UPDATE external_task SET lock_owner = 'gone', lock_token_hash = 'x', locked_at = ${then}, visible_at = ${then}`,
        `INSERT INTO signal_delivery (tenant, name, payload, instance_id, created_at) SELECT tenant, 's', 'null', id, ${then} FROM instance`,
        `INSERT INTO buffer_check (lookup_key, created_at) VALUES ('k', ${then})`,
        `SELECT sutra_grant(current_user::text, 'message', 'default/default/in')`,
        `SELECT sutra_send('in', '{}')`,
        `UPDATE send_queue SET created_at = ${then}`,
        `INSERT INTO operation (id, action, state, request, scope, matched, stops_failing, code, updated_at)
          VALUES (gen_random_uuid(), 'cancel', 'paused', '{}', 'null', 1, true, 'SUTRA.OPERATION.FAILING', ${then})`,
        `INSERT INTO backfill (name, format, created_at) VALUES ('an-index', 1, ${then})`,
      ])
        await sql(database, text);
      // The gauges of queues are read at other times than those of overdue work.
      const metrics = await scrapeWith(
        engine,
        (all) =>
          sum(all, 'sutra_overdue_seconds', 'upgrade') > 0 &&
          sum(all, 'sutra_task_queue_oldest_age_seconds', 'work') >= 86_400,
      );
      assert.deepEqual(
        overdue(metrics).filter(([, value]) => Number(value) < 86_400),
        [],
      );
      assertFiring(metrics, [
        'SutraWorkOverdue',
        'SutraUpgradeUnfinished',
        'SutraQueueOld',
        'SutraQueueUnserved',
      ]);
    });
  });
}
