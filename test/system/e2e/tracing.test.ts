/** Trace context through an instance, and spans as a collector on loopback receives them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { openTracer } from '../../../engine/telemetry/open-tracer.ts';
import { Worker } from '../../../worker/index.ts';
import { anyDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles, simpleOrder, start } from '../../support/packages.ts';

const [TRACE, PARENT, OTHER_TRACE] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7', 'a'.repeat(32)];
const context = { traceparent: `00-${TRACE}-${PARENT}-01`, tracestate: 'shop=1' };

/** Records requests. `statusOf` gets the number of those before. */
async function recorder(t, statusOf = (_count) => 200) {
  const requests = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      response.writeHead(statusOf(requests.length)).end();
      requests.push({ path: request.url, headers: request.headers, body });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { requests, url: `http://127.0.0.1:${server.address().port}` };
}

const send = (id, channel) =>
  `<sendTask id="${id}"><extensionElements><q:send channel="${channel}"/></extensionElements></sendTask>`;
const alias = '<q:alias name="order" expression="payload.id"/>';

/** A task, a timer, a second message, a delivery, and a local message that starts a process with a task. */
const orderTo = (peerUrl) =>
  packageFiles({
    channels: `  - { name: orders, transport: http, bind: "POST /orders", ack-mode: on-persist }
  - { name: paid, transport: http, bind: "POST /paid", ack-mode: on-persist }
  - { name: work, transport: pull }
  - { name: notify, transport: http, bind: "${peerUrl}/hook" }
  - { name: next, transport: local }`,
    processes: {
      order: `${start('orders', alias)}${call('work-it', 'work')}
        <intermediateCatchEvent id="pause"><timerEventDefinition><timeDuration>PT0.01S</timeDuration></timerEventDefinition></intermediateCatchEvent>
        <receiveTask id="wait"><extensionElements><q:source channel="paid"/>${alias}</extensionElements></receiveTask>
        ${send('tell', 'notify')}${send('go-on', 'next')}
        ${flows('start -> work-it', 'work-it -> pause', 'pause -> wait', 'wait -> tell', 'tell -> go-on')}`,
      follower: `${start('next')}${call('follow', 'work')}${flows('start -> follow')}`,
      plain: `<startEvent id="start"/>${call('do', 'work')}${flows('start -> do')}`,
      own: `<startEvent id="start"/>${call('do', 'work', `<q:header name="TraceParent" value='"mine"'/>`)}${flows('start -> do')}`,
      broken: `<startEvent id="start"/><sendTask id="lost"><extensionElements><q:send destination="secret"/></extensionElements></sendTask>${flows('start -> lost')}`,
    },
  });

for (const target of anyDatabase()) {
  describe(`traces on ${target.name}`, () => {
    /** The SDK reads the process's own environment, and only at the start. */
    async function startEngine(t, otel = {}) {
      const env = {
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
        SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT0.01S',
      };
      const database = await target.open();
      Object.assign(process.env, otel);
      const engine = await TestEngine.start({ database, env }).finally(() => {
        for (const name of Object.keys(otel)) Reflect.deleteProperty(process.env, name);
      });
      t.after(() => engine.stop());
      return engine;
    }

    /** Returns the headers of the order's task, of both attempts to deliver, and of the follower's task. */
    async function runOrder(t, engine) {
      const peer = await recorder(t, (count) => (count === 0 ? 503 : 200));
      await engine.deploy(orderTo(peer.url));
      const order = { id: 'A-1', card: 'canary' };
      const { instanceId } = (await engine.post('/orders', order, { 'idempotency-key': 'k', ...context }))
        .body;
      await engine.post('/orders', order, { 'idempotency-key': 'k', ...context });
      const task = await engine.fetchTask('work');
      await engine.complete(task, {});
      await engine.until(instanceId, ({ tokens }) => tokens[0].elementId === 'wait');
      await engine.post('/paid', order, { traceparent: `00-${OTHER_TRACE}-${PARENT}-01` });
      const followed = await engine.fetchTask('work');
      await eventually(() => peer.requests.length === 2);
      return [task, ...peer.requests, followed].map(({ headers: { traceparent, tracestate } }) => ({
        traceparent,
        tracestate,
      }));
    }

    it("without an exporter, the sender's context reaches every task and delivery unchanged", async (t) => {
      const engine = await startEngine(t);
      assert.deepEqual(await runOrder(t, engine), [context, context, context, context]);
      const headersAfter = async (path, body, headers) => {
        const answer = await engine.post(path, body, headers);
        assert.ok(answer.status < 300, JSON.stringify(answer.body));
        return (await engine.fetchTask('work')).headers;
      };
      for (const [path, body] of [
        ['/sutra/processes/plain/start', {}],
        ['/engine-rest/process-definition/key/plain/start', {}],
        ['/v2/process-instances', { processDefinitionId: 'plain', tenantId: 'test' }],
        ['/engine-rest/message', { messageName: 'next' }],
        ['/v2/messages/correlation', { name: 'next', tenantId: 'test' }],
      ])
        assert.deepEqual(await headersAfter(path, body, context), context, path);
      const event = { specversion: '1.0', id: '1', source: '/s', type: 't', data: { id: 'B' }, ...context };
      assert.deepEqual(
        await headersAfter('/orders', event, { 'content-type': 'application/cloudevents+json' }),
        context,
      );
      assert.deepEqual(await headersAfter('/orders', { id: 'C' }, { traceparent: 'broken' }), {});
      assert.deepEqual(Object.values(await headersAfter('/sutra/processes/own/start', {}, context)), [
        'mine',
      ]);
    });

    it('the context passes signals, conditions, the buffer, called processes and steps, to every kind of worker', async (t) => {
      const engine = await startEngine(t);
      const work = { call: 'work' };
      const order = { order: '=payload.id' };
      const all = {
        thrower: [{ signal: 'rated' }],
        hearer: [{ start: [{ signal: 'rated' }] }, work],
        waiter: [{ wait: { signal: 'filled' } }, work],
        watcher: [{ start: [{ condition: '=stock < 10' }] }, work],
        late: [{ wait: 'early', alias: order }, work],
        caller: [{ flow: 'called' }],
        called: [work],
      };
      await engine.deploy(
        packageFiles({
          channels: `  - { name: early, transport: http, bind: POST /early, ack-mode: on-persist, buffer: PT1M }
  - { name: work, transport: pull }`,
          processes: {},
          files: Object.fromEntries(
            Object.entries(all).map(([id, steps]) => [`flows/${id}.yaml`, JSON.stringify({ steps })]),
          ),
        }),
      );
      const post = async (path, body, headers = context) => {
        const answer = await engine.post(path, body, headers);
        assert.ok(answer.status < 300, JSON.stringify(answer.body));
        return answer.body;
      };
      const expectTraced = async (processId, channel = 'work') => {
        const task = await engine.fetchTask(channel);
        assert.deepEqual([task.processId, task.headers], [processId, context]);
      };
      await post('/sutra/processes/thrower/start', {});
      await expectTraced('hearer');
      await post('/sutra/processes/waiter/start', {}, {});
      await post('/sutra/signals/filled', {});
      await expectTraced('waiter');
      await post('/sutra/conditions', { variables: { stock: 1 } });
      await expectTraced('watcher');
      await post('/early', { id: 'A' }, { 'idempotency-key': 'e', ...context });
      await post('/sutra/processes/late/start', { variables: { payload: { id: 'A' } } }, {});
      await expectTraced('late');
      const run = await post('/sutra/runs', { name: 'mailing' }, {});
      await post(`/sutra/runs/${run.id}/steps`, { channel: 'mail', input: 1 });
      await expectTraced('mailing', 'mail');

      const startCaller = () => post('/sutra/processes/caller/start', {});
      await startCaller();
      const topics = [{ topicName: 'work', lockDuration: 60_000 }];
      const [task] = await post(
        '/engine-rest/external-task/fetchAndLock',
        { workerId: 'w', maxTasks: 1, topics },
        {},
      );
      assert.deepEqual(task.extensionProperties, context);
      await startCaller();
      const activation = { type: 'work', timeout: 60_000, maxJobsToActivate: 1, tenantIds: ['test'] };
      assert.deepEqual((await post('/v2/jobs/activation', activation, {})).jobs[0].customHeaders, context);
      for (const transport of ['poll', 'stream']) {
        const seen = [];
        const channels = { work: ({ headers }) => void seen.push(headers) };
        const worker = new Worker({ baseUrl: engine.url, transport, channels, log: () => {} });
        await worker.start();
        await startCaller();
        await eventually(() => seen.length > 0).finally(() => worker.stop());
        assert.deepEqual(seen, [context], transport);
      }
    });

    it('with an exporter, the spans form one tree below the sender, and hold no payload', async (t) => {
      const collector = await recorder(t);
      const engine = await startEngine(t, {
        OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
        OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
        OTEL_SERVICE_NAME: 'orders-engine',
      });
      const passedOn = await runOrder(t, engine);
      await engine.post('/sutra/processes/broken/start', { variables: { secret: 'canary' } });
      await engine.post(
        '/sutra/processes/plain/start',
        {},
        { traceparent: `00-${OTHER_TRACE}-${PARENT}-00` },
      );
      assert.match(
        (await engine.fetchTask('work')).headers.traceparent,
        new RegExp(`^00-${OTHER_TRACE}-\\w{16}-00$`),
      );
      await engine.stop();

      const exported = collector.requests.map(({ body }) => body.toString());
      assert.doesNotMatch(exported.join(), /canary/);
      assert.match(exported[0], /"service.name","value":\{"stringValue":"orders-engine"/);
      const spans = exported.flatMap((text) => JSON.parse(text).resourceSpans[0].scopeSpans[0].spans);
      const attribute = (span, name) => span.attributes.find(({ key }) => key === name)?.value.stringValue;
      const lineOf = (span) =>
        [span.name, attribute(span, 'sutra.cause'), attribute(span, 'error.type')].filter(Boolean).join(', ');
      const below = (id) =>
        spans
          .filter(({ parentSpanId }) => parentSpanId === id)
          .flatMap((span) => [lineOf(span), ...below(span.spanId).map((line) => `${lineOf(span)} > ${line}`)])
          .sort();
      assert.deepEqual(
        below(PARENT).map((line) => line.replace('start order > ', '')),
        [
          'start order',
          'send next',
          'send next > start follower',
          'send next > start follower > send work',
          'send notify',
          'send notify > deliver notify',
          'send notify > deliver notify, retry',
          'send work',
          'task work, taskCompleted',
          'turn order, messageReceived',
          'turn order, timerFired',
        ],
      );
      const parents = passedOn.map(({ traceparent }) =>
        spans.find(({ traceId, spanId }) => traceparent === `00-${traceId}-${spanId}-01`),
      );
      assert.deepEqual(parents.map(lineOf), [
        'send work',
        'deliver notify, retry',
        'deliver notify',
        'send work',
      ]);
      assert.deepEqual(new Set(passedOn.map(({ tracestate }) => tracestate)), new Set(['shop=1']));
      assert.deepEqual(
        spans.flatMap((span) => span.links.map(({ traceId }) => [lineOf(span), traceId])),
        [['turn order, messageReceived', OTHER_TRACE]],
      );
      assert.deepEqual(
        spans
          .filter(({ traceId }) => traceId !== TRACE)
          .map((span) => [lineOf(span), span.parentSpanId, span.status.code]),
        [['start broken, SUTRA.CORE.CHANNEL_UNKNOWN', undefined, 2]],
      );
    });

    it('a collector that refuses the spans is logged once, and instances run all the same', async (t) => {
      const collector = await recorder(t, () => 400);
      const engine = await startEngine(t, {
        OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${collector.url}/in`,
        OTEL_BSP_SCHEDULE_DELAY: '1',
      });
      await engine.deploy(simpleOrder());
      const { instanceId } = (await engine.post('/channels/orders', {})).body;
      await eventually(() => collector.requests.length > 0);
      await engine.complete(await engine.fetchTask('work'), {});
      assert.equal((await engine.ended(instanceId)).status, 'completed');
      await engine.stop();
      const [{ path, headers, body }] = collector.requests;
      assert.deepEqual(
        [path, headers['content-type'], body.includes('start order')],
        ['/in', 'application/x-protobuf', true],
      );
      assert.ok(collector.requests.length > 1);
      assert.equal(engine.log.lines.filter((line) => line.includes('traces.export-failed')).length, 1);
    });
  });
}

it('no tracer is made without an endpoint, when it is turned off, or for settings that the engine cannot serve', async () => {
  const endpoint = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:4318' };
  for (const [env, warningCount] of [
    [{ OTEL_SERVICE_NAME: 'a', OTEL_EXPORTER_OTLP_ENDPOINT: '' }, 0],
    [{ ...endpoint, OTEL_SDK_DISABLED: 'TRUE' }, 0],
    [{ ...endpoint, OTEL_TRACES_EXPORTER: 'none' }, 0],
    [{ ...endpoint, OTEL_TRACES_EXPORTER: 'zipkin' }, 1],
    [{ ...endpoint, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }, 1],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4318' }, 1],
  ]) {
    const log = collectingLog();
    assert.equal(await openTracer(env, log), null);
    assert.equal(log.lines.length, warningCount);
  }
});
