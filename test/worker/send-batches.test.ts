/** Concurrent sends and jobs of a client share a request, as do the items of a list, and each is treated as if it had come alone. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { after, before, describe, it } from 'node:test';
import { context, propagation, ROOT_CONTEXT } from '@opentelemetry/api';
import { BulkError, Client } from '../../worker/index.ts';
import { NOW } from '../engine/runs/run-calls.ts';
import { anyDatabase, postgresqlOnly } from '../support/database.ts';
import { principalWith, startSecured } from '../support/principals.ts';

const BATCH = '/sutra/messages/batch';
const JOBS = '/sutra/jobs';
const RATE = 'SUTRA.TENANT.RATE_EXCEEDED';

const packageOf = (tenant) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /${tenant}, ack-mode: on-persist, payload-cap-bytes: 100 }
  - { name: quotes, transport: http, bind: POST /${tenant}/quotes }
  - { name: hook, transport: http, bind: POST /${tenant}/hook, ack-mode: on-persist, auth: { kind: bearer, reference: 'env:HOOK' } }
  - { name: idle, transport: pull }`,
  'flows/order.yaml': 'steps: [{ start: orders, variable: order }, { call: idle }]',
  'flows/hook.yaml': 'steps: [{ start: hook }, { call: idle }]',
  'flows/quote.yaml': 'steps: [{ start: quotes, variable: quote }, { reply: "={ price: quote.n * 3 }" }]',
});

const sendMany = (client, path, count) =>
  Promise.all(Array.from({ length: count }, (_, n) => client.send(path, { n }).catch((error) => error)));

const numbers = (count) => Array.from({ length: count }, (_, n) => n);
const jobsOf = (inputs) => inputs.map((input) => ({ input }));
const messagesOf = (count) => numbers(count).map((n) => ({ body: { n } }));
const outcomesOf = (sending) =>
  sending.then(
    () => 'every item was accepted',
    (error) => {
      assert.ok(error instanceof BulkError, error);
      return error.outcomes.map(({ status, reason }) => reason?.code ?? reason?.name ?? status);
    },
  );

for (const target of anyDatabase()) {
  describe(`batches of messages, on ${target.name}`, () => {
    let admin, producer;
    before(async () => {
      const env = {
        SUTRA_TENANTS_MAX_MESSAGES_PER_MINUTE: 'slow=3',
        SUTRA_SECRETS_ALLOW: 'env:HOOK',
        HOOK: 'hook-token',
      };
      admin = await startSecured({ database: await target.open(), env });
      for (const tenant of ['acme', 'slow']) await admin.deploy(packageOf(tenant));
      producer = await principalWith(admin, [{ role: 'producer' }]);
    });
    after(() => admin.stop());

    /** Returns a client that has sent its first message to the path, and the list of its later requests. */
    async function clientOf(path, options = {}, onResponse = (_line) => {}) {
      const requests = [];
      const watched = async (url, init) => {
        const response = await fetch(url, init);
        requests.push(`${new URL(url).pathname} ${response.status}`);
        onResponse(requests.at(-1));
        return response;
      };
      const client = new Client({
        baseUrl: admin.url,
        auth: producer.key,
        retryFor: 'PT0S',
        fetch: watched,
        ...options,
      });
      await client.send(path, { n: 0 });
      requests.length = 0;
      return { client, requests };
    }

    const postBatch = (caller, path, count = 1) =>
      caller.post(BATCH, {
        path,
        messages: Array.from({ length: count }, (_, n) => ({
          idempotencyKey: `raw-${n}`,
          body: `{"n":${n}}`,
        })),
      });

    it('gives each message its own key, answer and error', async () => {
      const { client, requests } = await clientOf('/acme');
      const earlier = await client.send('/acme', {}, { idempotencyKey: 'earlier' });
      const [fresh, repeated] = await Promise.all([
        client.send('/acme', { note: 'ü"\n😀' }),
        client.send('/acme', {}, { idempotencyKey: 'earlier' }),
        assert.rejects(client.send('/acme', { note: 'x'.repeat(100) }), {
          code: 'SUTRA.HTTP.BODY_TOO_LARGE',
          status: 413,
        }),
        assert.rejects(client.send('/acme', { note: '\0' }), { code: 'SUTRA.CODEC.TEXT_INVALID' }),
      ]);
      assert.deepEqual(requests, ['/acme 202', `${BATCH} 200`]);
      assert.deepEqual(repeated, { ...earlier, duplicate: true });
      const { body } = await admin.get(`/sutra/instances/${fresh.instanceId}`);
      assert.deepEqual(body.variables.order, { note: 'ü"\n😀' });
    });

    for (const [tracer, header, expected] of [
      ['OpenTelemetry', 'tracestate', [`${BATCH} 200`]],
      ['OpenTelemetry with another propagator', 'b3', Array(3).fill('/acme 202')],
      ['a tracer that the client cannot read', null, [`${BATCH} 400`, ...Array(3).fill('/acme 202')]],
    ])
      it(`keeps each message in its caller's trace under ${tracer}`, async (t) => {
        const storage = new AsyncLocalStorage<string>();
        const traceparent = () => `00-${storage.getStore() ?? 'f'.repeat(32)}-${'1'.repeat(16)}-01`;
        if (header !== null) {
          context.setGlobalContextManager({ active: () => ROOT_CONTEXT, disable() {} });
          propagation.setGlobalPropagator({
            inject(_context, carrier, setter) {
              setter.set(carrier, 'traceparent', traceparent());
              setter.set(carrier, header, 'a=b');
            },
          });
          t.after(() => [context, propagation].forEach((api) => api.disable()));
        }
        const requests = [];
        const instrumented = async (url, init) => {
          const headers = { ...init.headers, traceparent: traceparent() };
          const response = await fetch(url, { ...init, headers });
          requests.push(`${new URL(url).pathname} ${response.status}`);
          return response;
        };
        const { client } = await clientOf('/acme', { fetch: instrumented });
        const traceIds = ['a', 'b', 'c'].map((digit) => digit.repeat(32));
        const sent = await Promise.all(traceIds.map((id) => storage.run(id, () => client.send('/acme', {}))));
        assert.deepEqual(requests.slice(1), expected);
        await Promise.all(traceIds.map((id) => storage.run(id, () => client.enqueue('traced', id))));
        await storage.run(traceIds[0], () =>
          client.enqueueMany('traced', jobsOf([traceIds[0], traceIds[0]])),
        );
        assert.equal(requests.at(-1), `${JOBS}/batch 200`);
        const jobs = await tasksOn('traced');
        assert.deepEqual(
          jobs.map(({ body, headers }) => headers.traceparent.slice(3, 35) === body),
          Array(5).fill(true),
        );
        const worker = await principalWith(admin, [{ role: 'worker' }]);
        const wanted = { workerId: 'w', channels: ['idle'], maxTasks: 100, lockDuration: 'PT10M' };
        const { tasks } = (await worker.post('/sutra/external-tasks/fetch-and-lock', wanted)).body;
        const traces = new Map(
          tasks.map((task) => [task.instanceId, task.headers.traceparent?.slice(3, 35)]),
        );
        assert.deepEqual(
          sent.map(({ instanceId }) => traces.get(instanceId)),
          traceIds,
        );
      });

    it('splits more messages than a batch may have', async () => {
      const { client, requests } = await clientOf('/acme');
      const sent = await sendMany(client, '/acme', 102);
      assert.equal(new Set(sent.map(({ instanceId }) => instanceId)).size, 102);
      assert.deepEqual(requests, [`${BATCH} 200`, `${BATCH} 200`]);
      assert.equal((await postBatch(producer, '/acme', 101)).body.code, 'SUTRA.HTTP.FIELD_INVALID');
    });

    it('sends a message alone if it has headers, a signal or an unusual key, or waits for a reply', async () => {
      const { client, requests } = await clientOf('/acme');
      const options = [
        {},
        { headers: { a: 'b' } },
        { signal: new AbortController().signal },
        { idempotencyKey: 'clé' },
      ];
      await Promise.all(options.map((each) => client.send('/acme', {}, each)));
      await sendMany(client, '/acme/quotes', 1);
      await sendMany(client, '/acme/quotes', 2);
      assert.deepEqual(requests, [...Array(4).fill('/acme 202'), ...Array(3).fill('/acme/quotes 200')]);
      assert.throws(
        () => new Client({ baseUrl: admin.url, batchSends: true, headers: () => ({}) }),
        /shares its headers/,
      );
    });

    it('passes on the replies of a channel that has begun to hold its requests', async () => {
      const { client, requests } = await clientOf('/acme');
      const files = packageOf('acme');
      const channels = files['channels.yaml'].replace('/acme,', '/other,').replace('/acme/quotes', '/acme');
      const deploy = (version, changes) =>
        admin.deploy({
          ...files,
          'package.yaml': files['package.yaml'].replace("'1'", `'${version}'`),
          ...changes,
        });
      await deploy(2, { 'channels.yaml': channels });
      const sent = await sendMany(client, '/acme', 2);
      await sendMany(client, '/acme', 2);
      await deploy(3, {});
      assert.deepEqual(
        sent.map(({ reply }) => reply),
        [{ price: 0 }, { price: 3 }],
      );
      assert.deepEqual(requests, [`${BATCH} 200`, '/acme 200', '/acme 200']);
    });

    it('repeats the messages of a batch whose answer is lost, and starts nothing twice', async () => {
      let lostCount = 0;
      const { client } = await clientOf('/acme', { retryFor: 'PT1M' }, (line) => {
        if (line.startsWith(BATCH) && lostCount++ === 0) throw new Error('the connection was reset');
      });
      const earlier = await client.send('/acme', {});
      const sent = await sendMany(client, '/acme', 2);
      assert.deepEqual(
        sent.map(({ duplicate }) => duplicate),
        [false, false],
      );
      const { instances } = (await admin.get(`/sutra/instances?tenant=acme&limit=3`)).body;
      assert.deepEqual(
        new Set(instances.map(({ id }) => id)),
        new Set([earlier, ...sent].map(({ instanceId }) => instanceId)),
      );
      assert.ok(lostCount > 0);
    });

    it("counts each message against its tenant's rate, and refuses a batch of which none fits as a whole", async () => {
      const { client, requests } = await clientOf('/slow');
      const codes = async () => (await sendMany(client, '/slow', 10)).filter(({ code }) => code === RATE);
      assert.deepEqual([(await codes()).length, (await codes()).length], [8, 10]);
      assert.deepEqual(requests, [`${BATCH} 200`, `${BATCH} 429`]);
    });

    it("keeps to the caller's tenant and channels", async () => {
      const local = await principalWith(admin, [{ role: 'producer', tenant: 'acme', channels: ['quotes'] }]);
      for (const path of ['/slow', '/slow/hook', '/nowhere'])
        assert.equal((await postBatch(local, path)).body.code, 'SUTRA.HTTP.ROUTE_UNKNOWN');
      assert.equal((await postBatch(local, '/acme')).body.code, 'SUTRA.AUTH.FORBIDDEN');
    });

    it('falls back to single requests for a channel with its own auth', async () => {
      assert.equal((await postBatch(producer, '/acme/hook')).body.code, 'SUTRA.HTTP.FIELD_INVALID');
      const { client, requests } = await clientOf('/acme/hook', { auth: 'hook-token' });
      await sendMany(client, '/acme/hook', 2);
      await sendMany(client, '/acme/hook', 2);
      assert.deepEqual(requests, [`${BATCH} 401`, ...Array(4).fill('/acme/hook 202')]);
    });

    /** Returns the tasks of the channel in the order in which a worker gets them. */
    async function tasksOn(channel) {
      const worker = await principalWith(admin, [{ role: 'worker' }]);
      const wanted = { workerId: 'w', channels: [channel], maxTasks: 100, lockDuration: 'PT10M', ...NOW };
      const fetchPage = async () => (await worker.post('/sutra/external-tasks/fetch-and-lock', wanted)).body;
      const all = [];
      for (let page = await fetchPage(); page.tasks.length > 0; page = await fetchPage())
        all.push(...page.tasks);
      return all;
    }

    it('adds a job in one request, and gives each job of a batch its own key, answer and error', async () => {
      const { client, requests } = await clientOf('/acme');
      const earlier = await client.enqueue('joined', 1, { idempotencyKey: 'clé' });
      const [fresh, repeated, elsewhere] = await Promise.all([
        client.enqueue('joined', 2),
        client.enqueue('joined', 1, { idempotencyKey: 'clé' }),
        client.enqueue('joined', 3, { idempotencyKey: 'clé', tenant: 'north' }),
        assert.rejects(client.enqueue('joined', 4, { delay: 'soon' }), { code: 'SUTRA.HTTP.FIELD_INVALID' }),
      ]);
      await Promise.all([5, 6].map((n) => client.enqueue('joined', n)));
      assert.deepEqual(requests, [`${JOBS} 201`, `${JOBS}/batch 200`, `${JOBS}/batch 200`]);
      assert.deepEqual(repeated, { ...earlier, duplicate: true });
      assert.equal((await client.getRun(elsewhere.runId)).tenant, 'north');
      const tasks = await tasksOn('joined');
      assert.deepEqual(tasks.map(({ body }) => body).sort(), [1, 2, 3, 5, 6]);
      assert.equal(tasks.find(({ id }) => id === fresh.id).idempotencyKey, fresh.idempotencyKey);
    });

    it('generates keys that begin with the time', async () => {
      const { client } = await clientOf('/acme');
      const earliest = Date.now();
      const keys = (await client.enqueueMany('keyed', jobsOf([1, 1]))).map((job) => job.idempotencyKey);
      assert.notEqual(keys[0], keys[1]);
      assert.match(keys[0], /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
      const time = Number.parseInt(keys[0].replace('-', '').slice(0, 12), 16);
      assert.ok(earliest <= time && time <= Date.now());
    });

    it('adds a list of jobs in its order, in batches of a bounded count and size, without batchSends', async () => {
      const { client, requests } = await clientOf('/acme', { batchSends: false });
      const inputs = [...numbers(102), ...['a', 'b', 'c'].map((letter) => letter.repeat(400_000))];
      const jobs = await client.enqueueMany('listed', jobsOf(inputs), {
        signal: new AbortController().signal,
      });
      assert.deepEqual(await client.enqueueMany('listed', []), []);
      assert.deepEqual(requests, [`${JOBS}/batch 200`, `${JOBS}/batch 200`, `${JOBS} 201`]);
      assert.deepEqual(
        (await tasksOn('listed')).map(({ id, body }) => [id, body]),
        jobs.map(({ id }, index) => [id, inputs[index]]),
      );
    });

    it('keeps the last of the debounced jobs of a list', async () => {
      const { client } = await clientOf('/acme');
      const jobs = ['a', 'b', 'a', 'a'].map((key, input) => ({ input, delay: 'PT0S', debounce: { key } }));
      await client.enqueueMany('debounced', jobs);
      assert.deepEqual((await tasksOn('debounced')).map(({ body }) => body).sort(), [1, 3]);
    });

    it('sends a list of messages, each with its own options, also to a channel that replies', async () => {
      const { client, requests } = await clientOf('/acme', { batchSends: false });
      const keyed = { body: {}, idempotencyKey: 'listed' };
      const sent = await client.sendMany('/acme', [keyed, { body: {}, headers: { a: 'b' } }, keyed]);
      assert.deepEqual(sent[2], { ...sent[0], duplicate: true });
      assert.notEqual(sent[1].instanceId, sent[0].instanceId);
      const quotes = await client.sendMany('/acme/quotes', messagesOf(3));
      assert.deepEqual(
        quotes.map(({ reply }) => reply.price),
        [0, 3, 6],
      );
      assert.deepEqual(requests.sort(), ['/acme 202', `${BATCH} 200`, `${BATCH} 200`]);
    });

    it('sends nothing of a list that has a bad item', async () => {
      const { client, requests } = await clientOf('/acme');
      for (const [item, message] of [
        [{ data: 1 }, /item 1: it has no "input"/],
        [null, /item 1: it has no "input"/],
        [{ input: 1, opts: {} }, /item 1: .* no option "opts"/],
        [{ input: 1, runId: 'r' }, /item 1: .* no option "runId"/],
        [{ input: Number.NaN }, /item 1: .* JSON would lose/],
      ])
        await assert.rejects(client.enqueueMany('unsent', [{ input: 1 }, item]), {
          name: 'TypeError',
          message,
        });
      await assert.rejects(client.enqueueMany('unsent', { input: 1 }), /must be an array/);
      await assert.rejects(client.enqueueMany('unsent', jobsOf([1]), { delay: 'P1D' }), /no option "delay"/);
      await assert.rejects(client.sendMany('/acme', [{ body: 1 }, { body: 1n }]), /item 1/);
      assert.deepEqual(requests, []);
    });

    it('goes on after a refused item, and tells the outcome of each', async () => {
      const { client } = await clientOf('/acme');
      const jobs = jobsOf(numbers(101)).with(1, { input: 1, delay: 'soon' });
      const error = await client.enqueueMany('refused', jobs).catch((thrown: unknown) => thrown);
      assert.match(error.message, /^100 of 101 items were accepted; item 1 failed: SUTRA.HTTP.FIELD_INVALID/);
      assert.equal(error.outcomes[1].reason, error.cause);
      assert.deepEqual(
        (await tasksOn('refused')).map(({ id }) => id),
        error.outcomes.flatMap(({ value }) => value?.id ?? []),
      );
    });

    it('leaves the rest of a list unsent after an abort, an outage or an unknown path', async () => {
      const ended = (reason) => [...Array(100).fill(reason), 'unsent'];
      const { client } = await clientOf('/acme');
      const signal = AbortSignal.abort(new RangeError('enough'));
      const aborted = client.enqueueMany('aborted', jobsOf(numbers(101)), { signal });
      assert.deepEqual(await outcomesOf(aborted), ended('RangeError'));
      assert.deepEqual(await tasksOn('aborted'), []);
      const lost = client.sendMany('/nowhere', messagesOf(101));
      assert.deepEqual(await outcomesOf(lost), ended('SUTRA.HTTP.ROUTE_UNKNOWN'));
      const cutOff = new Client({
        baseUrl: admin.url,
        retryFor: 'PT0S',
        fetch: () => Promise.reject(new Error()),
      });
      assert.deepEqual(await outcomesOf(cutOff.sendMany('/acme', messagesOf(101))), ended('CallError'));
    });

    it('adds jobs one by one through a proxy that refuses batches', async () => {
      const throughProxy = (url, init) =>
        url.endsWith('/batch') ? Promise.resolve(new Response('<html>', { status: 403 })) : fetch(url, init);
      const client = new Client({ baseUrl: admin.url, auth: producer.key, fetch: throughProxy });
      await client.enqueueMany('proxied', jobsOf([1, 2]));
      assert.equal((await tasksOn('proxied')).length, 2);
    });

    it("records each of an operator's jobs in the audit log, under its own tenant", async () => {
      const operator = await principalWith(admin, [{ role: 'operator' }]);
      const client = new Client({ baseUrl: admin.url, auth: operator.key });
      const tenants = ['acme', 'north'];
      const jobs = await client.enqueueMany(
        'audited',
        tenants.map((tenant) => ({ input: {}, tenant })),
      );
      const { entries } = (await admin.get(`/admin/audit?actor=${operator.id}`)).body;
      assert.deepEqual(
        new Set(entries.map(({ tenant, target, detail }) => [tenant, target, detail.runId])),
        new Set([
          [null, `${JOBS}/batch`, undefined],
          ...jobs.map(({ runId }, index) => [tenants[index], JOBS, runId]),
        ]),
      );
    });

    it("records each of an operator's messages in the audit log", async () => {
      const operator = await principalWith(admin, [{ role: 'operator' }]);
      const { answers } = (await postBatch(operator, '/acme', 2)).body;
      const { entries } = (await admin.get(`/admin/audit?actor=${operator.id}`)).body;
      assert.deepEqual(
        new Set(entries.map(({ tenant, target, detail }) => [tenant, target, detail.instanceId])),
        new Set([
          ['acme', BATCH, undefined],
          ...answers.map(({ body }) => ['acme', '/acme', JSON.parse(body).instanceId]),
        ]),
      );
    });
  });

  it(`refuses each message of a batch for which the engine has no room, on ${target.name}`, async (t) => {
    const env = { SUTRA_INTAKE_MAX_IN_FLIGHT: '2', SUTRA_SECRETS_ALLOW: 'env:HOOK', HOOK: 'hook-token' };
    const admin = await startSecured({ database: await target.open(), env });
    t.after(() => admin.stop());
    await admin.deploy(packageOf('acme'));
    const producer = await principalWith(admin, [{ role: 'producer' }]);
    const messages = ['a', 'b', 'c'].map((idempotencyKey) => ({ idempotencyKey, body: '{}' }));
    const { answers } = (await producer.post(BATCH, { path: '/acme', messages })).body;
    assert.deepEqual(
      answers.map(({ body }) => JSON.parse(body).code),
      [undefined, undefined, 'SUTRA.INTAKE.CAPACITY'],
    );
    assert.ok(Number(answers[2].headers['retry-after']) > 0);
  });
}

for (const target of postgresqlOnly())
  it('answers the rest of a batch while the instance of one message is locked', async (t) => {
    const database = await target.open();
    const admin = await startSecured({ database });
    t.after(() => admin.stop());
    await admin.deploy({
      'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
      'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /orders, ack-mode: on-persist }
  - { name: paid, transport: http, bind: POST /paid, ack-mode: on-persist }`,
      'flows/order.yaml': `steps:
  - { start: orders, alias: { n: =payload.n } }
  - { wait: paid, alias: { n: =payload.n } }`,
    });
    const { key } = await principalWith(admin, [{ role: 'producer' }]);
    const client = new Client({ baseUrl: admin.url, auth: key, retryFor: 'PT0S' });
    const [, locked] = await sendMany(client, '/orders', 3);
    await client.send('/paid', { n: 0 });
    const lock = await database.knex.transaction();
    await lock('instance').where({ id: locked.instanceId }).forUpdate();
    const [waiting, free] = [1, 2].map((n) => client.send('/paid', { n }));
    await free;
    await lock.commit();
    const { instanceId, duplicate } = await waiting;
    assert.deepEqual([instanceId, duplicate], [locked.instanceId, false]);
  });
