import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { WebSocket } from 'ws';
import { BpmnError, RetryableError, WithdrawnError, Worker } from '../../../../worker/index.ts';
import { Stage } from '../../../features/contracts/stage.ts';
import { certificate } from '../../../support/certificates.ts';
import { anyDatabase, postgresqlOnly, testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { offerUpgrade } from '../../../support/offer-upgrade.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { created, digestOf, metric } from '../../../support/releases.ts';
import { nextEvent } from '../../../worker/watching.ts';
import { gate, replicas } from './scene.ts';

const ONCE = { effect: 'once', 'retry-timeout': 'PT0S' };
const env = {
  SUTRA_MATCHING_PING_INTERVAL: 'PT0.5S',
  SUTRA_MATCHING_MAX_SLOTS_PER_STREAM: '10',
  SUTRA_MATCHING_MAX_SLOTS: '15',
  SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S',
};

for (const target of testDatabases()) {
  describe(`a stream on ${target.name}`, () => {
    const scene = replicas(target, env);

    it('carries tasks, notes, extensions and every outcome, without an HTTP request', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const handler = async ({ body, attempts }, context) => {
        await context.progress({ attempts });
        await context.extend('PT1M');
        if (attempts === 1) throw new RetryableError('not \u0000 yet', { retryAfter: 'PT0S' });
        if (body.order.isBad) throw new BpmnError('BAD');
        return { done: true };
      };
      const fetch = () => assert.fail('a request');
      await scene.worker(scene.a, { channels: { [stage.channel('a')]: handler }, fetch });
      const [good, bad] = [await stage.start(), await stage.start({ isBad: true })];
      assert.deepEqual((await scene.a.ended(good)).variables.a, { done: true });
      assert.equal((await scene.a.ended(bad)).status, 'failed');
    });

    it("gets no more tasks than a service's gates allow", async () => {
      const stage = await Stage.deploy(scene.a, { a: { service: 'gated' } });
      const files = stage.files({ a: { service: 'gated' } }, [{ call: '$a' }], {}, '2');
      const services = { gated: { 'max-concurrent': 1 } };
      await scene.a.deploy({
        ...files,
        'channels.yaml': JSON.stringify({ services, ...JSON.parse(files['channels.yaml']) }),
      });
      const { handler, run, runs } = gate();
      await Promise.all([stage.start(), stage.start()]);
      await scene.worker(scene.a, { channels: { [stage.channel('a')]: handler }, concurrency: 4 });
      const first = await run();
      const { status, body } = await scene.a.post(`/admin/services/gated/pause`, {});
      assert.equal(status, 200, JSON.stringify(body));
      first.open({});
      await scene.a.ended(first.task.instanceId);
      assert.equal(runs.length, 1);
      await scene.b.post(`/admin/services/gated/resume`, {});
      const second = await run(1);
      second.open({});
      assert.equal((await scene.a.ended(second.task.instanceId)).status, 'completed');
    });

    it('sends a result that is too large for a frame over HTTP', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      await scene.worker(scene.a, { channels: { [stage.channel('a')]: () => 'é'.repeat(600_000) } });
      assert.equal((await scene.a.ended(await stage.start())).variables.a.length, 600_000);
    });

    it('aborts the handler of a task that another replica withdraws, and lists the busy worker', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const { handler, run } = gate();
      const channel = stage.channel('a');
      const worker = await scene.worker(scene.a, {
        channels: { [channel]: handler },
        lockDuration: 'PT1H',
        concurrency: 1,
      });
      const id = await stage.start();
      const { signal } = await run();
      const [{ kind, slots }] = (await scene.a.get(`/sutra/workers?channel=${channel}`)).body.workers;
      assert.deepEqual([kind, slots, worker.readiness().isReady], ['streaming', 1, true]);
      await eventually(async () => (await metric(scene.a, 'sutra_stream_slots')) === 1);
      const aborted = once(signal, 'abort');
      assert.equal((await scene.b.post(`/sutra/instances/${id}/cancel`, {})).status, 200);
      await aborted;
      assert.ok(signal.reason instanceof WithdrawnError);
    });

    it('frees its tasks when it breaks, but never repeats an effect that happens once', async () => {
      const [plain, guarded] = [
        await Stage.deploy(scene.a, { a: null }),
        await Stage.deploy(scene.a, { a: ONCE }),
      ];
      const stream = await scene.stream(scene.a, { channels: [plain.channel('a'), guarded.channel('a')] });
      await plain.start();
      const id = await guarded.start();
      const task = await stream.take(plain.channel('a'));
      await stream.take(guarded.channel('a'));
      stream.socket.terminate();
      assert.equal((await plain.take()).id, task.id);
      assert.equal(
        await eventually(async () => (await guarded.incidents(id))[0]),
        'EXTERNAL_TASK.OUTCOME_UNKNOWN',
      );
      assert.deepEqual(await guarded.poll(), []);
      const held = [{ taskId: task.id, lockToken: task.lockToken }];
      const again = await scene.stream(scene.a, { channels: [plain.channel('a')], held });
      assert.equal((await again.next('cancel')).code, 'SUTRA.EXTERNAL_TASK.LOCK_HELD');
    });

    it('takes the result that arrived just before it broke', async () => {
      const stage = await Stage.deploy(scene.a, { a: ONCE });
      const stream = await scene.stream(scene.a, { channels: [stage.channel('a')] });
      const id = await stage.start();
      const { id: taskId, lockToken } = await stream.take(stage.channel('a'));
      stream.send({ type: 'call', id: 9, call: 'complete', taskId }, { lockToken, result: {} });
      stream.socket.close();
      assert.equal((await scene.a.ended(id)).status, 'completed');
    });

    it('is found by pings when it goes silent', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      await stage.start();
      const stream = await scene.stream(scene.a, { channels: [stage.channel('a')] }, { answersPings: false });
      const task = await stream.take(stage.channel('a'));
      assert.equal((await stage.take()).id, task.id);
    });

    it('is not offered a channel again that it has declined, and uses no retry for it', async () => {
      const [one, other] = [
        await Stage.deploy(scene.a, { a: ONCE }),
        await Stage.deploy(scene.a, { a: null }),
      ];
      const channels = [one.channel('a'), other.channel('a')];
      const stream = await scene.stream(scene.a, { channels });
      await one.start();
      const task = await stream.take(channels[0]);
      assert.equal((await stream.call('decline', task)).status, 200);
      await other.start();
      const { tasks } = (await stream.ask({ type: 'fetch' }, { channels })).body;
      assert.deepEqual(
        tasks.map(({ channel }) => channel),
        [channels[1]],
      );
      assert.equal((await one.take()).retries, task.retries);
    });
  });
}

for (const target of anyDatabase()) {
  describe(`the registration of a stream on ${target.name}`, () => {
    const scene = replicas(target, env);
    const channels = { work: () => {} };

    it('is refused above a limit, with both values, and may stop the worker', async () => {
      const worker = scene.newWorker(scene.a, { channels, concurrency: 11, stopOnRejection: true });
      const stopped = nextEvent(worker, 'stopped');
      await worker.start();
      await assert.rejects(worker.ready(), {
        code: 'SUTRA.STREAM.TOO_MANY_SLOTS',
        message: /11 slots.* is 10/,
      });
      assert.equal((await stopped).reason.code, 'SUTRA.STREAM.TOO_MANY_SLOTS');
      assert.equal(worker.readiness().isReady, false);
    });

    it('waits for room on a full replica', async () => {
      const first = await scene.worker(scene.a, { channels, concurrency: 10 });
      const second = scene.newWorker(scene.a, { channels, concurrency: 6, stopOnRejection: true });
      const failed = nextEvent(second, 'poll-failed');
      await second.start();
      assert.match((await failed).error.message, /16 slots.* is 15/);
      await first.stop();
      await second.ready();
    });

    for (const [what, head, body, pattern] of [
      [
        'another version',
        { type: 'register', version: 2, more: 1 },
        {},
        /VERSION_UNSUPPORTED.*version 2.*version 1/,
      ],
      ['a call before it', { type: 'fetch', id: 1 }, {}, /FRAME_INVALID.*before/],
      ['an unknown frame', { type: 'hello' }, {}, /FRAME_INVALID.*type/],
      [
        'no slots',
        { type: 'register', version: 1 },
        { workerId: 'w', channels: ['a'], slots: 0 },
        /FRAME_INVALID.*slots/,
      ],
      [
        'nothing to do',
        { type: 'register', version: 1 },
        { workerId: 'w', slots: 1 },
        /FRAME_INVALID.*channel or a query/,
      ],
    ] as const) {
      it(`is refused for ${what}`, async () => {
        const stream = await scene.stream(scene.a, null);
        stream.send(head, body);
        const { code, detail } = (await stream.next('rejected')).body;
        assert.match(`${code} ${detail}`, pattern);
      });
    }

    it('outlasts calls that are refused', async () => {
      const stream = await scene.stream(scene.a, { channels: ['work'] });
      for (const [body, pattern] of [
        [{ channels: ['other'] }, /not registered the channel/],
        [{ channels: ['work'], maxTasks: 3 }, /3.*2 slots/],
        [{ channels: ['work'], workerId: 'another' }, /by-hand/],
        [{ channels: ['work'], lockDuration: '5' }, /lockDuration/],
        ['{"channels":', /JSON/],
      ]) {
        const reply = await stream.ask({ type: 'fetch' }, body);
        assert.equal(reply.status, 400);
        assert.match(reply.body.detail, pattern);
      }
      const waiting = stream.ask({ type: 'fetch' }, { channels: ['work'] });
      stream.send({ type: 'end-fetch' });
      assert.deepEqual((await waiting).body, { tasks: [] });
    });

    it('is refused to a web page, and explained to a plain request', async () => {
      await assert.rejects(scene.stream(scene.a, null, { origin: 'https://example.com' }), /403/);
      assert.equal((await scene.a.get('/sutra/streams')).body.code, 'SUTRA.STREAM.UPGRADE_REQUIRED');
    });

    it('leaves requests that offer another upgrade as they were', async (t) => {
      const send = offerUpgrade(t);
      const url = `${scene.a.url}/sutra/external-tasks/fetch-and-lock`;
      const body = { workerId: 'w', channels: ['unused'], asyncResponseTimeout: 'PT0S' };
      for (const headers of [{}, { 'transfer-encoding': 'chunked' }, { expect: '100-continue' }])
        assert.deepEqual(await send(url, body, headers), [200, { tasks: [] }]);
      assert.equal(send.sockets.size, 1);
    });

    it('needs options that fit together', () => {
      const make = (options) => () => new Worker({ baseUrl: 'http://localhost', channels, ...options });
      assert.throws(make({ transport: 'push' }), /transport must be/);
      assert.throws(make({ transport: 'poll', queries: { a() {} } }), /queries has an effect only/);
      assert.throws(
        make({ transport: 'stream', queries: { a() {} }, reservedSlots: 8 }),
        /reservedSlots .* 0 to 7/,
      );
    });
  });

  describe(`a stream of a principal on ${target.name}`, () => {
    const scene = replicas(target, env, startSecured);
    const rejectionOf = async (options) => {
      const worker = scene.newWorker(scene.a, { channels: { work: () => {} }, ...options });
      await worker.start();
      return worker.ready().catch((error: unknown) => error.code);
    };

    it('needs a credential whose grant covers its channels', async () => {
      const { key } = await principalWith(scene.a, [{ role: 'worker', tenant: 'acme', channels: ['mail'] }]);
      assert.equal(await rejectionOf({}), 'SUTRA.AUTH.UNAUTHENTICATED');
      assert.equal(await rejectionOf({ auth: key }), 'SUTRA.AUTH.FORBIDDEN');
    });

    it('gets neither tasks nor queries of another tenant', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const { headers } = await principalWith(scene.a, [{ role: 'worker', tenant: 'zeta' }]);
      const channels = [stage.channel('a')];
      const stream = await scene.stream(scene.a, { channels, queries: ['peek'] }, { headers });
      const id = await stage.start();
      assert.deepEqual(
        (await stream.ask({ type: 'fetch' }, { channels, asyncResponseTimeout: 'PT0S' })).body,
        { tasks: [] },
      );
      const { key } = await principalWith(scene.a, [{ role: 'worker', tenant: 'acme' }]);
      await scene.worker(scene.a, { channels: {}, queries: { other: () => 1 }, auth: key });
      assert.equal(
        (await scene.a.post(`/sutra/instances/${id}/queries/peek`, {})).body.code,
        'SUTRA.QUERY.UNKNOWN',
      );
      assert.deepEqual(stream.frames, []);
    });

    it('ends with its key', async () => {
      const { id, key, keyId } = await principalWith(scene.a, [{ role: 'worker' }]);
      const worker = await scene.worker(scene.a, { channels: { work: () => {} }, auth: key });
      const rejected = nextEvent(worker, 'rejected');
      assert.ok((await scene.b.call('DELETE', `/admin/principals/${id}/keys/${keyId}`)).status < 300);
      const { error } = await rejected;
      assert.equal(error.code, 'SUTRA.AUTH.UNAUTHENTICATED');
      assert.deepEqual(worker.readiness(), {
        isReady: false,
        slots: [{ kind: 'shared', count: 8, isRegistered: false, lastRejection: error }],
      });
    });

    it('serves a pinned channel as a registered worker, until that is revoked', async () => {
      const digest = digestOf('streams');
      const stage = await Stage.deploy(scene.a, { a: { release: digest } });
      const channel = stage.channel('a');
      await created(
        scene.a.post('/admin/releases', {
          digest,
          tenant: 'acme',
          module: stage.module,
          capabilities: [channel],
        }),
      );
      const { key } = await principalWith(scene.a, [{ role: 'worker', tenant: 'acme' }]);
      const { handler, run } = gate();
      const worker = await scene.worker(scene.a, {
        channels: { [channel]: handler },
        auth: key,
        release: digest,
      });
      await stage.start();
      const { signal } = await run();
      const stopped = nextEvent(worker, 'stopped');
      await scene.a.post(`/admin/workers/${worker.workerId}/revoke`, {});
      assert.equal((await stopped).reason.code, 'SUTRA.WORKER.REVOKED');
      assert.ok(signal.aborted);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`a stream to one more replica, on ${target.name}`, () => {
    const scene = replicas(target, env);

    it('runs over TLS, and does not open to a server that it cannot verify', async (test) => {
      const authority = certificate('authority');
      const { cert, key } = certificate('localhost', authority);
      const folder = mkdtempSync(join(tmpdir(), 'sutra-stream-'));
      test.after(() => rmSync(folder, { recursive: true }));
      for (const [name, pem] of Object.entries({ cert, key })) writeFileSync(join(folder, name), pem);
      const stage = await Stage.deploy(scene.a, { a: null });
      const secure = await scene.replica({
        SUTRA_HTTP_TLS_CERT_FILE: join(folder, 'cert'),
        SUTRA_HTTP_TLS_KEY_FILE: join(folder, 'key'),
      });
      const channels = { [stage.channel('a')]: () => 'private' };
      const lines = [];
      await scene.newWorker(secure, { channels, log: (...line) => lines.push(JSON.stringify(line)) }).start();
      await eventually(
        () => /certificate|UNABLE_TO_VERIFY/.test(lines.join()),
        () => lines.join(),
      );
      const webSocket = (url, headers) => new WebSocket(url, { headers, ca: authority.cert });
      await scene.worker(secure, { channels, webSocket });
      assert.equal((await scene.a.ended(await stage.start())).variables.a, 'private');
    });

    it('moves on with its running task when that replica stops, and stays ready', async () => {
      const stage = await Stage.deploy(scene.a, { a: ONCE });
      const leaving = await scene.replica();
      let engine = leaving;
      const webSocket = (url, headers) =>
        new WebSocket(url.replace(/:\d+/, `:${engine.engine.port}`), { headers });
      const { handler, run, runs } = gate();
      const worker = await scene.worker(leaving, { channels: { [stage.channel('a')]: handler }, webSocket });
      const id = await stage.start();
      const { open } = await run();
      const registered = nextEvent(worker, 'registered');
      engine = scene.b;
      await leaving.stop();
      assert.ok(worker.readiness().isReady);
      await registered;
      open({});
      assert.equal((await scene.a.ended(id)).status, 'completed');
      assert.equal(runs.length, 1);
    });
  });
}
