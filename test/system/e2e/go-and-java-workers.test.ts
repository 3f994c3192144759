/** The Go and Java workers of the examples charge cards, with a key, through a faulty network, on an engine that is killed. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, afterEach, before, describe, it } from 'node:test';
import { pay, saga, Saga } from '../../features/contracts/saga.ts';
import { projectDir } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { FaultProxy } from '../../support/fault-proxy.ts';
import { isFullRun } from '../../support/full-run.ts';
import { KEPT_LOCK } from '../../support/locks.ts';
import { ADMIN_KEY, AUTH_REQUIRED, principalWith, SignedIn } from '../../support/principals.ts';
import { answer as respond, ScriptedPeer, task as peerTask } from '../../worker/scripted-peer.ts';
import { languages } from './compiled-workers.ts';
import { WorkerProcess } from './worker-process.ts';

const INVALID = 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID';
const SHORT_LOCK = { 'lock-duration': KEPT_LOCK };
const CHARGE = { call: '$pay', output: 'paid' };

class Order extends Saga {
  channel(name) {
    return { pay: 'charge', beside: 'score-request' }[name] ?? super.channel(name);
  }
}

/** Holds each request until the test answers it. */
async function startBank() {
  const requests = [];
  const server = createServer((request, response) => {
    const answer = (status = 200, json = '{"id":"p1"}') => response.writeHead(status).end(json);
    void text(request).then((body) =>
      requests.push({ key: request.headers['idempotency-key'], body, response, answer }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, requests, url: `http://127.0.0.1:${server.address().port}` };
}

for (const target of anyDatabase()) {
  for (const { part, build, exitCode } of languages) {
    describe(`the ${part} on ${target.name}`, () => {
      let command, store, engine, admin, proxy, bank, worker, startWorker;
      before(async () => {
        command = await build(
          join(projectDir, 'examples/workers'),
          join(projectDir, '.cache/example-workers'),
        );
        store = await target.create();
        engine = new EngineProcess(await freePort(), { ...store.env, ...AUTH_REQUIRED });
        await engine.start();
        admin = new SignedIn({ engine }, ADMIN_KEY);
        [proxy, bank] = [await FaultProxy.start(engine.url), await startBank()];
        const { key } = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]);
        const env = { ENGINE_URL: proxy.url, ENGINE_API_KEY: key, BANK_URL: bank.url };
        startWorker = () => (worker = new WorkerProcess(command, env));
        startWorker();
      });
      afterEach(() => assert.equal(bank.requests.splice(0).length, 0, 'the bank got a request too many'));
      after(async () => {
        await worker.end('SIGKILL');
        bank.server.close().closeAllConnections();
        await Promise.all([proxy.stop(), engine.kill()]);
        await store.drop();
      });

      const until = (isTrue) => eventually(isTrue, () => worker.output, 60_000);
      const begin = (step, task = {}) =>
        Order.begin(admin, [step], { task: { 'lock-duration': 'PT5M', ...task } });
      const nextRequest = () => until(() => bank.requests.shift());
      const tasksOf = async (id) => (await admin.get(`/sutra/external-tasks?instanceId=${id}`)).body.tasks;
      const incidentsOf = (order, id = order.id) =>
        until(async () => (await order.incidents(id)).join() || false);
      const variablesOf = async (order) => {
        await until(async () => (await order.status(order.id)) === 'completed');
        return (await admin.instance(order.id)).variables;
      };

      it('scores an order, and does not retry one without an amount', async () => {
        const score = (amount) =>
          begin({ call: '$beside', input: { amount, country: 'FR' }, output: 'scored' });
        assert.deepEqual((await variablesOf(await score(2000))).scored, { score: 70 });
        const bad = await score('plenty');
        assert.equal(await incidentsOf(bad), 'EXTERNAL_TASK.TERMINAL');
        assert.equal((await tasksOf(bad.id))[0].attempts, 1);
        recordEvidence(part);
      });

      it('says to upgrade an older engine, and does not report in another way', async (t) => {
        const order = { channel: 'score-request', body: { amount: 1 }, lockedAt: new Date().toISOString() };
        const fetches = [
          (call) => respond(call, 400, { code: INVALID, detail: 'maxTasks is over the limit' }),
          (call) => respond(call, 200, { tasks: [peerTask('t1', { ...order, lockedAt: undefined })] }),
          (call) => respond(call, 200, { tasks: [peerTask('t2', order)] }),
        ];
        const peer = await ScriptedPeer.start({
          'fetch-and-lock': (call) => fetches[call.number - 1]?.(call),
          complete: (call) =>
            respond(call, 400, { code: INVALID, detail: 'field "stopSeen" is unknown; known are' }),
        });
        const early = new WorkerProcess(command, { ENGINE_URL: peer.url });
        t.after(() => early.end('SIGKILL').then(() => peer.stop()));
        await eventually(
          () => /t2 was not reported.*upgrade the engine$/m.test(early.output),
          () => early.output,
        );
        assert.match(early.output, /no lockedAt.*upgrade the engine$/m);
        assert.match(early.output, /over the limit$/m);
        const reports = peer.calls.filter(({ call }) => call !== 'fetch-and-lock');
        assert.deepEqual(
          reports.map(({ call, taskId }) => [call, taskId]),
          [['complete', 't2']],
        );
      });

      it('runs eight tasks at once, and locks no more', async () => {
        const order = await begin({ 'for-each': 'item', in: '=[1,2,3,4,5,6,7,8,9]', steps: [CHARGE] });
        await until(() => bank.requests.length === 8);
        assert.equal((await tasksOf(order.id)).filter(({ attempts }) => attempts > 0).length, 8);
        bank.requests.shift().answer();
        await until(() => bank.requests.length === 8);
        for (const request of bank.requests.splice(0)) request.answer();
        await variablesOf(order);
      });

      it('states the outcome of a failure, repeats it, and throws a BPMN error', async () => {
        const step = {
          try: [{ ...CHARGE, input: { amount: '=12345678901234567.89' } }],
          'on-error': { code: 'DECLINED', steps: [{ end: 'declined' }] },
        };
        const order = await begin(step, { effect: 'once', retry: { attempts: 2, delay: 'PT0.01S' } });
        const first = await nextRequest();
        proxy.strike('empty-502', ['failure']);
        first.answer(429);
        await until(() => proxy.struckCount('failure') > 0);
        await proxy.calm();
        const second = await nextRequest();
        assert.deepEqual([second.key, second.body], [first.key, '{"amount":12345678901234567.89}']);
        second.answer(402);
        assert.equal((await variablesOf(order)).paid, undefined);
      });

      it('repeats a result whose answer is lost', async () => {
        const order = await begin(CHARGE);
        const passed = proxy.passedCount('complete');
        proxy.strike('drop-after', ['complete']);
        (await nextRequest()).answer();
        assert.deepEqual((await variablesOf(order)).paid, { id: 'p1' });
        await proxy.calm();
        await until(() => proxy.passedCount('complete') > passed);
      });

      it('reports a result that it got while the engine was dead', async () => {
        const order = await begin(CHARGE, { effect: 'once' });
        const request = await nextRequest();
        await engine.kill();
        request.answer();
        await engine.start();
        assert.deepEqual((await variablesOf(order)).paid, { id: 'p1' });
        assert.doesNotMatch(worker.output, /not reported/);
      });

      it('does not charge again if the result is refused', async () => {
        const order = await begin(CHARGE);
        (await nextRequest()).answer(200, '['.repeat(600) + ']'.repeat(600));
        assert.equal(await incidentsOf(order), 'EXTERNAL_TASK.TERMINAL');
      });

      it('keeps the lock in an interrupted saga, and finishes the charge so that it is refunded', async () => {
        const order = await begin(saga(pay()), SHORT_LOCK);
        const request = await nextRequest();
        await order.interrupt();
        const passed = proxy.passedCount('extend-lock');
        await until(() => proxy.passedCount('extend-lock') >= passed + 5);
        request.answer();
        assert.deepEqual([await order.undoAll(), await order.incidents(order.id)], [['p1'], []]);
      });

      it('raises an incident in an interrupted saga if the charge may have been made', async () => {
        const order = await begin(saga(pay()));
        const request = await nextRequest();
        await order.interrupt();
        request.answer(504);
        assert.equal(await incidentsOf(order), 'CORE.OUTCOME_UNKNOWN');
      });

      it('aborts the work of a cancelled instance', async () => {
        const order = await begin(CHARGE, SHORT_LOCK);
        const { response } = await nextRequest();
        await admin.post(`/sutra/instances/${order.id}/cancel`, {});
        await until(() => response.closed);
        assert.match(worker.output, /no longer locked: 409/);
      });

      it('aborts the work if no extension is answered before the lock ends, and reports nothing', async () => {
        const failureCount = proxy.passedCount('failure');
        proxy.strike('drop-before', ['extend-lock']);
        const order = await begin(CHARGE, { ...SHORT_LOCK, effect: 'once' });
        const { response } = await nextRequest();
        await until(() => response.closed);
        assert.equal(await incidentsOf(order), 'EXTERNAL_TASK.OUTCOME_UNKNOWN');
        const [{ id }] = await tasksOf(order.id);
        await until(() => worker.output.includes(`task ${id} was not reported: its handler was told`));
        assert.equal(proxy.passedCount('failure'), failureCount);
        await proxy.calm();
      });

      it('finishes its task after SIGTERM, and leaves a later one free', async () => {
        const order = await begin(CHARGE);
        const request = await nextRequest();
        const ended = worker.end('SIGTERM');
        await until(() => worker.output.includes('stopping'));
        await order.start();
        request.answer();
        assert.equal(await ended, exitCode, worker.output);
        assert.deepEqual([await order.status(order.id), (await order.poll('pay')).length], ['completed', 1]);
      });

      if (!isFullRun) return;
      it('reports an unknown outcome for work that outlasts its stop', async () => {
        const order = await begin(CHARGE, { effect: 'once' });
        startWorker();
        await nextRequest();
        assert.equal(await worker.end('SIGTERM'), exitCode, worker.output);
        assert.deepEqual(await order.incidents(order.id), ['EXTERNAL_TASK.OUTCOME_UNKNOWN']);
      });
    });
  }
}
