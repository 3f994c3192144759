/** What a client and a worker do with an engine that is older than the SDK, and with other refusals. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import { Client, listInstances, RetryableError, Worker } from '../../worker/index.ts';
import { eventually } from '../support/eventually.ts';
import { listen } from '../support/lines.ts';
import { KEPT_LOCK } from '../support/locks.ts';
import { done, inTurn, scene, untilAborted } from './scene.ts';
import { answer, handOut, task, usual } from './scripted-peer.ts';

const UPGRADE = /\. If the address is right, the engine is older than this SDK: upgrade the engine$/;
const REQUEST_INVALID = 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID';

const problem = (status, code, detail, attributes = {}) => ({ status, code, detail, attributes });
const noRoute = (path) => problem(404, 'SUTRA.HTTP.ROUTE_UNKNOWN', `there is no route "${path}"`);
const noField = (field, code = 'SUTRA.HTTP.FIELD_UNKNOWN') =>
  problem(400, code, `field "${field}" is unknown; known are a, b`, { field });
const badQuery = (reason) => problem(400, 'SUTRA.HTTP.QUERY_INVALID', `query parameter "ends" ${reason}`);
const hasAdvice = (lines) => lines.some((line) => UPGRADE.test(line));

/** Starts a server that answers each path with the body that `bodyOf` returns, and with that body's `status`. */
async function engineThat(t, bodyOf) {
  const paths = [];
  const server = createServer((request, response) => {
    const [path] = request.url.split('?');
    paths.push(path);
    const body = bodyOf(path);
    response.writeHead(body.status ?? 200, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  return { baseUrl: `http://127.0.0.1:${await listen(t, server)}`, paths };
}

describe('a client', () => {
  const enqueue = (client) => client.enqueue('mail', {});
  const find = (client) => client.findInstances('A-1', { ends: 'paid' });
  const sendTwo = (client) =>
    client.sendMany('/orders', [{ body: 1 }, { body: 2 }]).catch(({ cause }) => {
      throw cause;
    });
  const enqueueTwo = (client) => Promise.all([enqueue(client), enqueue(client)]);

  for (const [name, call, bodyOf] of [
    ['the route of a job', enqueue, noRoute],
    ['a method', enqueue, () => problem(405, 'SUTRA.HTTP.METHOD_NOT_ALLOWED', 'POST is not possible here')],
    ['a field', enqueue, () => noField('replace')],
    ['a query parameter', find, () => badQuery('is unknown; known are key')],
    ['the route of events', (client) => client.follow('id').next(), noRoute],
    ['the route of a batch of messages', sendTwo, noRoute],
    ['the route of a batch of jobs', enqueueTwo, noRoute],
    ['a field of a batch', sendTwo, () => noField('messages[0].submissionId')],
  ]) {
    it(`says to upgrade, and tries no other way, if the engine does not know ${name}`, async (t) => {
      const { baseUrl, paths } = await engineThat(t, bodyOf);
      await assert.rejects(call(new Client({ baseUrl })), { code: bodyOf('').code, message: UPGRADE });
      assert.equal(paths.length, 1);
    });
  }

  for (const [name, call, bodyOf] of [
    ['the path of a channel', (client) => client.send('/orders', {}), noRoute],
    ['the path of a channel in a batch', sendTwo, () => noRoute('/orders')],
    ['a field that the application has misspelt', enqueue, () => noField('retry.attemps')],
    ['the value of a field', enqueue, () => problem(400, 'SUTRA.HTTP.FIELD_INVALID', 'delay is invalid')],
    ['the value of a query parameter', find, () => badQuery('must not be empty')],
  ]) {
    it(`does not say so if the engine refuses ${name}`, async (t) => {
      const { baseUrl } = await engineThat(t, bodyOf);
      const error = await call(new Client({ baseUrl })).catch((thrown: unknown) => thrown);
      assert.equal(error.code, bodyOf('').code);
      assert.doesNotMatch(error.message, /upgrade/);
    });
  }

  it('does not return the empty list of an engine that takes the path of a step for an id', async (t) => {
    const page = { instances: [], nextCursor: null };
    const client = new Client({ baseUrl: (await engineThat(t, () => page)).baseUrl });
    await assert.rejects(listInstances(client, { elementId: 'review/check' }), { message: UPGRADE });
    assert.deepEqual(await listInstances(client, { elementId: 'check' }), page);
  });
});

describe('a worker', () => {
  const refusing = (body) => (call) => answer(call, body.status, body);
  const reportsOf = (peer) => peer.calls.map(({ call }) => call).filter((call) => call !== 'fetch-and-lock');
  const throwing = (options) => () => Promise.reject(new RetryableError('later', options));

  async function startWorker(t, bodyOf) {
    const { baseUrl, paths } = await engineThat(t, bodyOf);
    const lines = [];
    const worker = new Worker({ baseUrl, channels: { work: done }, log: (line) => lines.push(line) });
    t.after(() => worker.stop());
    await worker.start();
    return { worker, paths, lines };
  }

  it('does not poll an engine without streams, and says to upgrade', async (t) => {
    const { worker, paths, lines } = await startWorker(t, noRoute);
    await assert.rejects(worker.ready(), { code: 'SUTRA.HTTP.ROUTE_UNKNOWN', message: UPGRADE });
    await eventually(() => paths.length > 4);
    assert.deepEqual([...new Set(paths)], ['/sutra/streams']);
    assert.ok(hasAdvice(lines));
  });

  it('polls if a proxy refuses its stream', async (t) => {
    const { worker, lines } = await startWorker(t, (path) =>
      path === '/sutra/streams' ? { status: 404 } : { tasks: [] },
    );
    await worker.ready();
    assert.match(lines[0], /^polling until a stream can be opened/);
    assert.ok(!hasAdvice(lines));
  });

  it('says once to upgrade after a refused fetch, also if an outage came first', () => {
    const acts = inTurn((call) => answer(call, 502, ''), refusing(noField('maxTasks', REQUEST_INVALID)));
    return scene({ 'fetch-and-lock': acts }, done, async ({ peer, lines }) => {
      await peer.until('fetch-and-lock', 4);
      assert.equal(lines.filter((line) => UPGRADE.test(line)).length, 1);
    });
  });

  it('gives back a task that lacks the beginning of its lock, and says to upgrade', () =>
    scene(
      { 'fetch-and-lock': handOut(task('t1', { lockedAt: undefined })) },
      done,
      async ({ peer, lines }) => {
        await peer.until('unlock', 1);
        assert.deepEqual(reportsOf(peer), ['unlock']);
        assert.ok(hasAdvice(lines));
      },
    ));

  for (const [call, field, handler] of [
    ['failure', 'outcome', throwing({ outcome: 'unknown' })],
    ['unlock', 'delay', throwing({ usesAttempt: false })],
  ]) {
    it(`makes no other report if the engine does not know the ${field} of its ${call}`, () => {
      const acts = {
        'fetch-and-lock': handOut(task('t1', { undoable: true })),
        [call]: refusing(noField(field, REQUEST_INVALID)),
      };
      const check = async ({ peer, events, lines }) => {
        await events.until('lock-lost');
        assert.equal(events.payloads[0].code, REQUEST_INVALID);
        assert.match(events.payloads[0].reason.message, UPGRADE);
        assert.deepEqual(reportsOf(peer), [call]);
        assert.ok(hasAdvice(lines));
      };
      return scene(acts, handler, check, { logFailures: false });
    });
  }

  it('extends a lock in no other way if the engine does not know atLeast', () => {
    const acts = {
      'fetch-and-lock': handOut(task('t1')),
      'extend-lock': refusing(noField('atLeast', REQUEST_INVALID)),
    };
    const check = async ({ peer, lines }) => {
      await peer.until('extend-lock', 2);
      for (const { body } of peer.callsOf('extend-lock'))
        assert.deepEqual([body.atLeast, body.lockDuration], [true, KEPT_LOCK]);
      assert.equal(lines.filter((line) => UPGRADE.test(line)).length, 1);
    };
    return scene(acts, untilAborted, check, { lockDuration: KEPT_LOCK });
  });

  it('amends a failure with a wrong value, and does not say to upgrade', () => {
    const wrong = problem(400, REQUEST_INVALID, 'code must not be blank', { field: 'code' });
    const acts = { 'fetch-and-lock': handOut(task('t1')), failure: inTurn(refusing(wrong), usual) };
    return scene(acts, throwing({ code: ' ' }), async ({ events, lines }) => {
      await events.until('failed');
      assert.ok(!hasAdvice(lines));
    });
  });
});
