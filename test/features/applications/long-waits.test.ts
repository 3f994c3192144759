/** A sender waits for its reply across holds, replicas and kills, and its message has its effect once. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createServer, request as httpRequest } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { createClient, ReplyTimeoutError, WaitTimeoutError } from '../../../worker/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { CLIENTS } from './clients.ts';

const FILES = {
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /orders }
  - { name: timed, transport: http, bind: POST /timed, dedup-key: =payload.id + string(now()), dead-letters: true }
  - { name: payments, transport: http, bind: POST /payments, ack-mode: on-persist }
  - { name: questions, transport: http, bind: POST /questions }
  - { name: notes, transport: http, bind: POST /notes }`,
  'flows/order.yaml': `steps:
  - { start: orders, variable: order, alias: { id: =order.id } }
  - { wait: payments, variable: payment, alias: { id: =payment.id } }
  - { id: paid, reply: '={ paid: order.id }' }
  - { wait: questions, variable: question, alias: { id: =question.id } }
  - { id: answered, reply: '={ answered: order.id }' }
on-message:
  - { channel: notes, variable: note, alias: { id: =note.id }, continue: true, steps: [{ set: { isNoted: true } }] }`,
  'flows/timed.yaml': `steps:
  - { start: timed, variable: order, alias: { timed: =order.id } }
  - wait: { signal: never }
  - reply: =1`,
};

/** Passes the requests to the engines in turn, and counts their responses. */
async function balancer(t, urls: readonly string[]) {
  const seen = { requestCount: 0, statuses: [] as number[] };
  const server = createServer((request, response) => {
    const url = `${urls[seen.requestCount++ % urls.length]}${request.url}`;
    const passed = httpRequest(
      url,
      { method: request.method, headers: request.headers, agent: false },
      (answer) => {
        seen.statuses.push(answer.statusCode);
        answer.pipe(response.writeHead(answer.statusCode, answer.headers));
      },
    );
    passed.on('error', () => response.destroy());
    response.on('close', () => passed.destroy());
    request.pipe(passed);
  });
  return { seen, settings: { baseUrl: `http://127.0.0.1:${await listen(t, server)}`, retryFor: 'PT0S' } };
}

for (const target of postgresqlOnly()) {
  describe('a wait for a reply', () => {
    let store, short: EngineProcess, usual: EngineProcess, engine: TestEngine;
    const idsOf = async (key: string) =>
      (await engine.get(`/sutra/instances?key=${key}`)).body.instances.map(({ id }) => id);
    const pay = (id: string) => engine.post('/payments', { id });
    const order = async (id: string) =>
      (await engine.post('/orders', { id }, { 'sutra-max-hold': 'PT0S' })).body.instanceId;
    const direct = () => ({ baseUrl: usual.url });

    before(async () => {
      store = await target.create();
      short = new EngineProcess(await freePort(), { ...store.env, SUTRA_HTTP_MAX_HOLD: 'PT0.1S' });
      usual = new EngineProcess(await freePort(), store.env);
      await usual.start();
      engine = new TestEngine(usual, null);
      await engine.deploy(FILES);
      await short.start();
    });
    after(async () => {
      await Promise.all([short.kill(), usual.kill()]);
      await store.drop();
    });

    it('goes on across holds and a kill, in every client', async (t) => {
      const waits = [];
      for (const call of Object.values(CLIENTS)) {
        const [id, { seen, settings }] = [randomUUID(), await balancer(t, [short.url])];
        waits.push({ id, seen, sent: call(settings, 'sendAndWait', ['/orders', { id }]) });
      }
      await eventually(() => waits.every(({ seen }) => seen.statuses.length >= 3));
      await short.kill();
      await eventually(() => waits.every(({ seen }) => seen.requestCount >= seen.statuses.length + 3));
      for (const { id } of waits) await pay(id);
      await short.start();
      for (const { id, sent } of waits) {
        const { instanceId, ...rest } = await sent;
        assert.deepEqual(rest, { duplicate: false, reply: { paid: id } });
        assert.deepEqual(await idsOf(id), [instanceId]);
      }
    });

    for (const [name, call] of Object.entries(CLIENTS)) {
      it(`goes from replica to replica, with holds that fit its callTimeout, in ${name}`, async (t) => {
        const [id, { seen, settings }] = [randomUUID(), await balancer(t, [short.url, usual.url])];
        const sent = call({ ...settings, callTimeout: 'PT2S' }, 'sendAndWait', ['/orders', { id }]);
        await eventually(() => seen.statuses.length >= 4);
        await pay(id);
        assert.deepEqual((await sent).reply, { paid: id });
        assert.equal((await idsOf(id)).length, 1);
      });

      it(`names the instance when its time is over, and can begin again, in ${name}`, async () => {
        const id = randomUUID();
        const wait = (options) => call(direct(), 'sendAndWait', ['/orders', { id }], options);
        const error = await wait({ timeout: 'PT0.2S' }).catch((thrown: unknown) => thrown);
        assert.deepEqual([error.name, error.isAccepted], ['ReplyTimeoutError', true]);
        await pay(id);
        const sent = await wait({ idempotencyKey: error.idempotencyKey });
        assert.deepEqual(sent, { instanceId: error.instanceId, duplicate: true, reply: { paid: id } });
        assert.deepEqual(await idsOf(id), [error.instanceId]);
      });

      it(`says that a silent engine has not confirmed the message, in ${name}`, async (t) => {
        const baseUrl = `http://127.0.0.1:${await listen(
          t,
          createServer(() => {}),
        )}`;
        const sent = call({ baseUrl }, 'sendAndWait', ['/orders', {}], { timeout: 'PT0.1S' });
        await assert.rejects(sent, { name: 'ReplyTimeoutError', isAccepted: false, instanceId: null });
      });

      it(`can be cancelled in the middle of a hold, in ${name}`, async (t) => {
        const [id, cancelling] = [randomUUID(), new AbortController()];
        const { seen, settings } = await balancer(t, [usual.url]);
        const sent = call(settings, 'sendAndWait', ['/orders', { id }], { signal: cancelling.signal });
        await eventually(async () => (await idsOf(id)).length === 1);
        cancelling.abort();
        await assert.rejects(sent, { name: 'AbortError' });
        assert.deepEqual(seen, { requestCount: 1, statuses: [] });
      });

      it(`follows a message through the mailbox, in ${name}`, async (t) => {
        const [id, { seen, settings }] = [randomUUID(), await balancer(t, [short.url])];
        const instanceId = await order(id);
        const sent = call(settings, 'sendAndWait', ['/questions', { id }]);
        await eventually(() => seen.statuses.length >= 3);
        await pay(id);
        assert.deepEqual(await sent, { instanceId, duplicate: false, reply: { answered: id } });
      });

      it(`never lets a repetition count as a new message, in ${name}`, async () => {
        const id = randomUUID();
        const sent = call({ baseUrl: short.url }, 'sendAndWait', ['/timed', { id }]);
        await assert.rejects(sent, { code: 'SUTRA.INBOUND.MESSAGE_FORGOTTEN', status: 410 });
        assert.equal((await idsOf(id)).length, 1);
        assert.deepEqual((await engine.get('/admin/dead-letters')).body.deadLetters, []);
      });

      it(`ends when no reply can come, in ${name}`, async (t) => {
        const [id, { seen, settings }] = [randomUUID(), await balancer(t, [short.url])];
        const sent = call(settings, 'sendAndWait', ['/orders', { id }]);
        await eventually(() => seen.statuses.length >= 1);
        const noted = await call(direct(), 'sendAndWait', ['/notes', { id }]);
        assert.equal(noted.status, 'running');
        await engine.post(`/sutra/instances/${noted.instanceId}/cancel`, {});
        assert.equal((await sent).status, 'terminated');
        const instanceId = await order(`${id}-2`);
        const paid = await call(direct(), 'sendAndWait', ['/payments', { id: `${id}-2` }]);
        assert.deepEqual(paid, { instanceId, duplicate: false });
      });
    }

    it('throws an error that is also a WaitTimeoutError', async () => {
      const sent = createClient(direct()).sendAndWait('/orders', { id: randomUUID() }, { timeout: 'PT0S' });
      await assert.rejects(
        sent,
        (error) => error instanceof ReplyTimeoutError && error instanceof WaitTimeoutError,
      );
    });

    it('does not queue a message again that was discarded between two holds', async () => {
      const id = randomUUID();
      await order(id);
      const headers = { 'idempotency-key': id, 'sutra-max-hold': 'PT0S' };
      const { messageId } = (await engine.post('/questions', { id }, headers)).body;
      const again = () => engine.post('/questions', { id }, { ...headers, 'sutra-accepted-as': messageId });
      assert.equal((await again()).body.messageId, messageId);
      const discarded = await engine.call('DELETE', `/admin/buffered-messages/${messageId}`);
      assert.ok(discarded.status < 300, JSON.stringify(discarded.body));
      assert.equal((await again()).body.code, 'SUTRA.INBOUND.MESSAGE_FORGOTTEN');
    });

    it('gives the reply only to a repetition with the same content', async () => {
      const id = randomUUID();
      const headers = { 'idempotency-key': id, 'sutra-max-hold': 'PT0S' };
      const { instanceId } = (await engine.post('/orders', { id }, headers)).body;
      await pay(id);
      const again = (body) => engine.post('/orders', body, { ...headers, 'sutra-accepted-as': instanceId });
      assert.equal((await again({ id: 'other' })).body.code, 'SUTRA.INBOUND.KEY_REUSED');
      assert.deepEqual((await again({ id })).body, { paid: id });
    });

    it('refuses a wrong header, and keeps nothing', async () => {
      const id = randomUUID();
      for (const headers of [{ 'sutra-max-hold': '5' }, { 'sutra-accepted-as': 'A-1' }])
        assert.equal(
          (await engine.post('/orders', { id }, headers)).body.code,
          'SUTRA.HTTP_CHANNEL.WAIT_INVALID',
        );
      assert.deepEqual(await idsOf(id), []);
    });
  });
}
