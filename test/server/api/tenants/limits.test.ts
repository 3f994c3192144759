/** Limits for each tenant. Each test has a tenant of its own, whose entry in the settings is its only limit. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { loadSettings } from '../../../../config/load.ts';
import { Worker } from '../../../../worker/index.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { sql } from '../../../support/own-servers.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';

const RATE = 'SUTRA.TENANT.RATE_EXCEEDED';
const FULL = 'SUTRA.TENANT.INSTANCES_FULL';
const FETCH = '/sutra/external-tasks/fetch-and-lock';

const packageOf = (tenant, inbound = `transport: http, bind: POST /${tenant}, ack-mode: on-persist`) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: 1.0.0 }`,
  'channels.yaml': `channels:
  - { name: in, ${inbound} }
  - { name: paid, transport: http, bind: POST /${tenant}/paid, ack-mode: on-persist }
  - { name: work, transport: pull }`,
  'flows/order.yaml': `steps:
  - { start: in, variable: order, alias: { ref: =order.ref } }
  - { wait: paid, alias: { ref: =payload.ref } }`,
  'flows/manual.yaml': 'steps: [{ call: work }]',
});

it('refuses limits that are malformed, given twice, or could never apply', () => {
  for (const [name, value, reason] of [
    ['LIVE_INSTANCES', '0', /wrong entry at position 1/],
    ['LIVE_INSTANCES', '5,acme=lots', /wrong entry at position 2/],
    ['MESSAGES_PER_MINUTE', 'acme=5,acme=none', /two limits for tenant acme/],
    ['MESSAGES_PER_MINUTE', '5,6', /two limits for all tenants/],
    ['WAITING_FETCHES', '5', /sutra.auth.mode is off/],
  ])
    assert.throws(
      () => loadSettings({ env: { [`SUTRA_TENANTS_MAX_${name}`]: value }, cwd: tmpdir() }),
      reason,
    );
});

for (const target of postgresqlOnly()) {
  describe('limits for each tenant, on two replicas', () => {
    let shared, folder, one, other;
    before(async () => {
      [shared, folder] = await Promise.all([target.create(), mkdtemp(join(tmpdir(), 'sutra-limits-'))]);
      const env = {
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
        SUTRA_OUTBOUND_ALLOW: pathToFileURL(folder).href,
        SUTRA_TENANTS_MAX_MESSAGES_PER_MINUTE: 'doors=3,all=4,shared=2,sql=6000,jobs=6000,folder=3',
        SUTRA_TENANTS_MAX_LIVE_INSTANCES: '100000,live=3,folder=1,held=1,sql=none',
        SUTRA_TENANTS_MAX_WAITING_FETCHES: '2',
      };
      one = await startSecured({ database: await shared.open(), env });
      for (const tenant of ['free', 'doors', 'all', 'shared', 'sql', 'live', 'held'])
        await one.deploy(packageOf(tenant));
      for (const [kind, channel, tenant] of [
        ['message', 'in', 'sql'],
        ['job', 'mail', 'jobs'],
        ['message', 'in', 'held'],
        ['message', 'paid', 'held'],
      ])
        await query(`SELECT sutra_grant(current_user, '${kind}', '${tenant}/shop/${channel}')`);
      other = await startSecured({ database: await shared.open(), env });
    });
    after(async () => {
      await Promise.all([one.stop(), other.stop()]);
      await Promise.all([shared.drop(), rm(folder, { recursive: true })]);
    });

    const query = (text) => sql(shared.url, text);
    const count = async (from) => Number((await query(`SELECT count(*) FROM ${from}`))[0].count);
    const liveIn = (tenant) => count(`instance WHERE tenant = '${tenant}' AND ended_at IS NULL`);
    const metric = async (name) =>
      Number((await one.get('/metrics')).body.split(`\n${name} `)[1]?.split('\n')[0] ?? 0);

    it('refuses a tenant over its rate at every way in, and neither its workers nor another tenant', async () => {
      const run = await one.post('/sutra/runs', { name: 'r', tenant: 'doors', module: 'shop' });
      const job = { channel: 'mail', input: 1, tenant: 'doors', module: 'shop' };
      const start = () => one.post('/sutra/processes/manual/start?tenant=doors', {});
      await one.call('PUT', '/sutra/schedules/yearly', { cron: '0 0 1 1 *', ...job });
      const rerun = '/sutra/schedules/yearly/run?tenant=doors&module=shop&at=2020-01-01T00:00:00Z';
      const stranger = await principalWith(one, [{ role: 'producer', tenant: 'free' }]);
      assert.equal((await stranger.post(rerun, {})).status, 404);
      assert.equal((await start()).status, 201);
      assert.equal((await one.post('/doors', '{ no json')).status, 400);
      assert.equal((await one.post('/doors', { ref: 1 })).status, 202);
      for (const [path, body] of [
        ['/doors', { ref: 2 }],
        ['/doors/paid', { ref: 1 }],
        ['/sutra/processes/manual/start?tenant=doors', {}],
        ['/sutra/signals/go?tenant=doors', {}],
        ['/sutra/conditions?tenant=doors', { variables: {} }],
        ['/sutra/runs', { name: 'r', tenant: 'doors', module: 'shop' }],
        [`/sutra/runs/${run.body.id}/steps`, { channel: 'mail', input: 1 }],
        ['/sutra/jobs', job],
        [rerun, {}],
        ['/sutra/jobs/batch', { jobs: [{ idempotencyKey: 'k', body: JSON.stringify(job) }] }],
        ['/engine-rest/message', { messageName: 'paid', tenantId: 'doors' }],
        ['/engine-rest/process-definition/key/manual/tenant-id/doors/start', {}],
        ['/v2/messages/publication', { name: 'in', tenantId: 'doors' }],
        ['/v2/process-instances', { processDefinitionId: 'manual', tenantId: 'doors' }],
      ] as const) {
        const answer = await one.post(path, body);
        assert.equal(answer.status, 429, `${path}: ${JSON.stringify(answer.body)}`);
        assert.match(JSON.stringify(answer.body), /max-messages-per-minute/);
        // A third of a minute, less what has passed.
        const seconds = Number(answer.headers.get('retry-after'));
        assert.ok(seconds > 2 && seconds <= 21, `${path}: ${seconds}`);
      }
      assert.equal(await liveIn('doors'), 2);
      assert.equal(await metric('sutra_tenant_refusals_total{limit="messages-per-minute"}'), 14);
      const worker = await principalWith(one, [{ role: 'worker', tenant: 'doors' }]);
      assert.equal((await worker.complete(await worker.fetchTask('work'), {})).status, 200);
      assert.equal((await one.post('/free', { ref: 1 })).status, 202);
    });

    it('counts a Camunda message for all once, so that it is not refused half way', async () => {
      for (const ref of [1, 2, 3]) assert.equal((await one.post('/all', { ref })).status, 202);
      const answer = await one.post('/engine-rest/message', {
        messageName: 'paid',
        tenantId: 'all',
        all: true,
      });
      assert.deepEqual([answer.status, await liveIn('all')], [204, 0]);
    });

    it('takes what one replica let in too much from the time after', async () => {
      const spent = (seconds) =>
        eventually(() => count(`tenant_rate WHERE tenant = 'shared' AND full_at > now() + '${seconds} s'`));
      for (const ref of [1, 2]) assert.equal((await one.post('/shared', { ref })).status, 202);
      await spent(45);
      assert.equal((await other.post('/shared', { ref: 3 })).status, 202);
      await spent(75);
      const { headers, body } = await other.post('/shared', { ref: 4 });
      assert.equal(body.code, RATE);
      assert.ok(Number(headers.get('retry-after')) > 45);
    });

    it('starts no instance over the limit, but answers a duplicate and delivers to those that wait', async () => {
      const order = (ref, to = one) => to.post('/live', { ref }, { 'idempotency-key': `k${ref}` });
      const answers = await Promise.all(Array.from({ length: 20 }, (_, ref) => order(ref)));
      const refused = answers.filter(({ status }) => status === 429);
      assert.deepEqual([refused.length, await liveIn('live')], [17, 3]);
      assert.deepEqual([refused[0].body.code, refused[0].headers.get('retry-after')], [FULL, '1']);
      assert.equal((await order(20, other)).body.code, FULL);
      assert.equal((await one.post('/sutra/processes/manual/start?tenant=live', {})).body.code, FULL);
      const ref = answers.findIndex(({ status }) => status === 202);
      assert.equal((await order(ref)).body.duplicate, true);
      assert.equal((await one.post('/live/paid', { ref })).status, 202);
      await eventually(async () => (await order(20, other)).status === 202);
      assert.equal(await liveIn('live'), 3);
    });

    it('takes what was sent by SQL at the rate, in its order, and loses nothing', async () => {
      const place = (tenant) => `tenant => '${tenant}', module => 'shop'`;
      await query(`SELECT sutra_send('in', jsonb_build_object('ref', n), n::text, ${place('sql')}),
        sutra_enqueue(jsonb_build_object('channel', 'mail', 'input', n))
        FROM generate_series(1, 400) AS n`);
      await eventually(async () => (await count('send_queue')) === 0, 'the queue is empty', 60_000);
      assert.deepEqual(
        [await liveIn('sql'), await count('run_step'), await count('dead_letter')],
        [400, 400, 0],
      );
      // Each replica can take 100 at once, and then both together 100 a second.
      // `created_at` is when a transaction began, perhaps before the one ahead of it. It gets its id when it locks its messages.
      const [{ isPaced, order }] = await query(`SELECT max(created_at) - min(created_at) > '1 s' AS "isPaced",
        array_agg(value::integer ORDER BY alias.xmin::text::bigint, value::integer) AS order
        FROM instance JOIN alias ON instance_id = id WHERE instance.tenant = 'sql'`);
      assert.deepEqual([isPaced, order], [true, order.toSorted((left, right) => left - right)]);
    });

    it('lets a message that was sent by SQL pass the start that waits for its instance to end', async () => {
      const send = (channel, ref) =>
        `sutra_send('${channel}', '{"ref": ${ref}}', tenant => 'held', module => 'shop')`;
      await one.post('/held', { ref: 1 });
      await query(`SELECT ${send('in', 2)}`);
      await eventually(() => [one, other].some(({ log }) => log.lines.some((line) => line.includes(FULL))));
      await query(`SELECT ${send('paid', 1)}`);
      await eventually(async () => (await count('send_queue')) === 0);
      assert.deepEqual([await count(`instance WHERE tenant = 'held'`), await liveIn('held')], [2, 1]);
    });

    it("leaves a broker's message waiting, without a dead letter and without using up the rate", async () => {
      await one.deploy(
        packageOf(
          'folder',
          `transport: file, direction: inbound, bind: "${pathToFileURL(folder)}", settle: PT0S`,
        ),
      );
      const done = async () => (await readdir(join(folder, 'done')).catch(() => [])).length;
      const refusals = async () => {
        const texts = await Promise.all([one, other].map(async (each) => (await each.get('/metrics')).body));
        return texts.reduce((sum, text) => sum + Number(/limit="live-instances"} (\d+)/.exec(text)[1]), 0);
      };
      await writeFile(join(folder, '1.json'), '{"ref": 1}');
      await eventually(async () => (await done()) === 1);
      const before = await refusals();
      await writeFile(join(folder, '2.json'), '{"ref": 2}');
      // More tries than the rate allows, and than any other failure gets.
      await eventually(async () => (await refusals()) > before + 5, 'six tries', 30_000);
      await eventually(async () => (await one.post('/folder/paid', { ref: 1 })).status === 202);
      await eventually(async () => (await done()) === 2 && (await count('waiting_message')) === 0);
      assert.deepEqual([await liveIn('folder'), await count('dead_letter')], [1, 0]);
    });

    it("limits a tenant's fetches and streams together, and frees the place of each that ends", async (t) => {
      const own = await principalWith(one, [{ role: 'worker', tenant: 'free' }]);
      const waiting = (wanted) => eventually(async () => (await metric('sutra_fetches_waiting')) === wanted);
      const request = { workerId: 'w', channels: ['idle'], asyncResponseTimeout: 'PT0S' };
      const hangUp = new AbortController();
      const long = own
        .call('POST', FETCH, { ...request, asyncResponseTimeout: 'PT30S' }, {}, hangUp.signal)
        .catch(() => {});
      const channels = { work: () => ({}) };
      const worker = new Worker({ baseUrl: one.url, headers: own.headers, transport: 'stream', channels });
      t.after(() => worker.stop());
      await worker.start();
      await waiting(2);
      const refused = await own.post(FETCH, request);
      assert.deepEqual(
        [refused.body.code, refused.headers.get('retry-after')],
        ['SUTRA.TENANT.FETCHES_FULL', '1'],
      );
      const ofCamunda = await own.post('/engine-rest/external-task/fetchAndLock', {
        workerId: 'w',
        maxTasks: 1,
        topics: [{ topicName: 'work', lockDuration: 1000 }],
      });
      assert.equal(ofCamunda.status, 429);
      for (const grant of [{ role: 'worker', tenant: 'live' }, { role: 'worker' }])
        assert.equal((await (await principalWith(one, [grant])).post(FETCH, request)).status, 200);
      // The stream works at the limit.
      const { body } = await one.post('/sutra/processes/manual/start?tenant=free', {});
      await one.until(body.instanceId, ({ status }) => status === 'completed');
      hangUp.abort();
      await Promise.all([long, worker.stop()]);
      const wait = () => own.post(FETCH, { ...request, asyncResponseTimeout: 'PT0.2S' });
      await eventually(async () =>
        (await Promise.all([wait(), wait()])).every(({ status }) => status === 200),
      );
    });
  });
}
