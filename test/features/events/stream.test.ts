import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectSocket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { loadSettings } from '../../../config/load.ts';
import { withheldText } from '../../../engine/core/secrets/masking.ts';
import { Retention } from '../../../engine/scheduler/retention.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { eventSchemas } from '../../../server/api/rest/schemas/events.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { passTime } from '../../support/locks.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { callAbout, CHAT, connect, eventsSoFar, publish, startProcess, valuesIn } from './following.ts';

const fitsSchema = new Ajv2020({ validateFormats: false }).compile(eventSchemas.StreamEvent);
const lines = (events) => events.map(({ type, elementId }) => [type, elementId].filter(Boolean).join(' '));
const query = ({ engine }, text) => engine.database.run({ name: '', text }, []);
const storedEvents = (engine, id) =>
  query(engine, `SELECT data FROM instance_event WHERE instance_id = '${id}'`);

function sweep({ engine }, env) {
  const { settings } = loadSettings({ env, cwd: import.meta.dirname });
  return new Retention({ database: engine.database, settings, log: silentLog }).sweep();
}

async function enqueue(engine, channel) {
  const run = await engine.post('/sutra/runs', { name: channel, tenant: 'test', module: 'main' });
  const job = await engine.post(`/sutra/runs/${run.body.id}/steps`, { channel, input: {} });
  await engine.post(`/sutra/runs/${run.body.id}/finish`, {});
  return { id: job.body.id, runId: run.body.id };
}

for (const target of testDatabases()) {
  describe(`the events of an instance or a job on ${target.name}`, () => {
    let engine;
    before(async () => {
      const env = { ...keysEnv('one'), SUTRA_EXTERNAL_TASK_MAX_PUBLISHED_BYTES: '12000000' };
      engine = await startSecured({
        database: await target.open(),
        env: { ...env, SUTRA_EXTERNAL_TASK_MAX_PUBLISH_RATE: '10000', SUTRA_AUDIT_READS: 'true' },
      });
      await engine.deploy(CHAT);
    });
    after(() => engine.stop());

    it('tell steps, values, attempts, a user task, a called process, an incident and the end, without variables or messages', async () => {
      const id = await startProcess(engine, 'chat', { question: 'a variable' });
      const stream = await connect(engine, id);
      const ask = await engine.fetchTask('ask');
      await publish(engine, ask, 'Hel', { text: 'lo' });
      await engine.complete(ask, { answer: 'a variable' });
      const events = await stream.until('userTaskCreated');
      const completed = await engine.post(`/sutra/user-tasks/${events.at(-1).userTaskId}/complete`, {});
      assert.equal(completed.status, 200);
      const first = await engine.fetchTask('tool');
      await publish(engine, first, 'wrong');
      await callAbout(engine, first, 'failure', { errorMessage: 'a message', retries: 0 });
      events.push(...(await stream.until('incidentRaised')));
      await engine.post(`/admin/external-tasks/${first.id}/retries`, { retries: 1 });
      const second = await engine.fetchTask('tool');
      await publish(engine, second, 'right');
      await engine.complete(second, {});
      events.push(...(await stream.until()));

      assert.deepEqual(
        lines(events).filter((line) => !/ (?:start|end)\b/.test(line)),
        [
          'started',
          'stepStarted call-ask',
          'published call-ask',
          'published call-ask',
          'attemptSucceeded call-ask',
          'stepEnded call-ask',
          'stepStarted approve',
          'userTaskCreated approve',
          'userTaskEnded approve',
          'stepEnded approve',
          'stepStarted flow-helper',
          'stepStarted call-tool',
          'published call-tool',
          'attemptFailed call-tool',
          'incidentRaised call-tool',
          'incidentResolved call-tool',
          'published call-tool',
          'attemptSucceeded call-tool',
          'stepEnded call-tool',
          'stepEnded flow-helper',
          'ended',
        ],
      );
      assert.deepEqual(
        events
          .filter(({ type }) => type === 'published')
          .map(({ value, taskId, attempt }) => [value, taskId, attempt]),
        [
          ['Hel', ask.id, 1],
          [{ text: 'lo' }, ask.id, 1],
          ['wrong', first.id, 1],
          ['right', first.id, 2],
        ],
      );
      for (const event of events) assert.ok(fitsSchema(event), JSON.stringify(fitsSchema.errors));
      assert.doesNotMatch(JSON.stringify(events), /a variable|a message/);
      assert.deepEqual(await eventsSoFar(engine, id), events);
      const { body: lastTurn } = await engine.get(`/sutra/events/${id}?turns=1`);
      assert.match(lastTurn, /^retry: 1000\n\nid: .*\ndata: .*"attemptSucceeded",.*"call-tool"/);
      for (const [index, event] of events.slice(0, -1).entries())
        assert.deepEqual(await (await connect(engine, id, event.id)).until(), events.slice(index + 1));
      assert.equal((await connect(engine, id, events.at(-1).id)).status, 204);
    });

    it('of a job end when it is out of attempts, go on after a retry, and hold nothing of other jobs', async () => {
      const job = await enqueue(engine, 'report');
      const stream = await connect(engine, job.id);
      const first = await engine.fetchTask('report');
      await publish(engine, first, 1);
      await callAbout(engine, first, 'failure', { errorMessage: 'no', retries: 0 });
      const events = await stream.until();
      assert.deepEqual(
        events.map(({ type, status }) => status ?? type),
        ['published', 'attemptFailed', 'incidentRaised', 'EXHAUSTED'],
      );
      assert.equal((await connect(engine, job.id, events.at(-1).id)).status, 204);
      await engine.post(`/admin/external-tasks/${job.id}/retries`, { retries: 1 });
      const resumed = await connect(engine, job.id, events.at(-1).id);
      const second = await engine.fetchTask('report');
      await publish(engine, second, 2);
      await engine.complete(second, {});
      assert.deepEqual(
        (await resumed.until()).map(({ type, status, value }) => value ?? status ?? type),
        ['incidentResolved', 2, 'SUCCEEDED'],
      );
      const other = await enqueue(engine, 'report');
      const waiting = await connect(engine, other.id);
      await engine.post(`/sutra/runs/${other.runId}/cancel`, {});
      assert.deepEqual(
        (await waiting.until()).map(({ status }) => status),
        ['CANCELLED'],
      );
    });

    it('take values only from the holder of the lock, once for each sequence number, and within the limits', async () => {
      const id = await startProcess(engine, 'once');
      const task = await engine.fetchTask('ask');
      const codeOf = async (fields) => (await callAbout(engine, task, 'publish', fields)).body.code;
      assert.equal(await codeOf({ values: ['a'], sequence: 1 }), undefined);
      assert.equal(await codeOf({ values: ['a'], sequence: 1 }), undefined);
      assert.equal(await codeOf({ values: ['b\0\ud83d'], sequence: 2 }), undefined);
      assert.equal(await codeOf({ values: ['c'], workerId: 'another' }), 'SUTRA.EXTERNAL_TASK.LOCK_HELD');
      assert.match(await codeOf({ values: ['c'], lockToken: 'wrong' }), /LOCK_/);
      assert.equal(await codeOf({ values: [] }), 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID');
      assert.equal(await codeOf({ values: ['x'.repeat(65_536)] }), 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID');
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      assert.equal(await codeOf({ values: ['d'] }), 'SUTRA.EXTERNAL_TASK.WITHDRAWN');
      assert.deepEqual(valuesIn(await eventsSoFar(engine, id)), ['a', 'b\ufffd\ufffd']);
    });

    it('wait for a reader that takes nothing, and its stream ends when its key is revoked', async () => {
      const id = await startProcess(engine, 'once');
      const task = await engine.fetchTask('ask');
      const viewer = await principalWith(engine, [{ role: 'viewer', tenant: 'test' }]);
      const socket = connectSocket(engine.engine.port, '127.0.0.1').on('error', () => {});
      socket.write(
        `GET /sutra/events/${id} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${viewer.key}\r\n\r\n`,
      );
      await once(socket, 'readable');
      const value = 'x'.repeat(59_996);
      for (let count = 0; count < 200; count += 1) await publish(engine, task, value);
      const over = await callAbout(engine, task, 'publish', { values: [1] });
      assert.equal(over.body.code, 'SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_MUCH');
      await engine.call('DELETE', `/admin/principals/${viewer.id}/keys/${viewer.keyId}`);
      await eventually(async () => /^sutra_followers 0$/m.test((await engine.get('/metrics')).body));
      await once(socket.resume(), 'close');
      assert.ok(socket.bytesRead < 200 * value.length, 'the engine has not buffered the rest');
      assert.equal((await connect(viewer, id)).status, 401);
      await engine.complete(task, {});
      assert.equal(valuesIn(await eventsSoFar(engine, id)).length, 200);
    });

    it('need the grant that reads the instance or the job, and are audited as a read', async () => {
      const id = await startProcess(engine, 'once');
      await engine.complete(await engine.fetchTask('ask'), {});
      const job = await enqueue(engine, 'report');
      await engine.complete(await engine.fetchTask('report'), {});
      const statuses = async (grant) => {
        const caller = await principalWith(engine, [grant]);
        return [
          (await caller.get(`/sutra/events/${id}`)).status,
          (await caller.get(`/sutra/events/${job.id}`)).status,
        ];
      };
      assert.deepEqual(await statuses({ role: 'producer', tenant: 'test' }), [403, 200]);
      assert.deepEqual(await statuses({ role: 'producer', tenant: 'test', channels: ['ask'] }), [404, 404]);
      assert.deepEqual(await statuses({ role: 'viewer', tenant: 'other' }), [404, 404]);
      assert.deepEqual(await statuses({ role: 'worker' }), [403, 403]);
      assert.deepEqual(await statuses({ role: 'viewer' }), [200, 200]);
      const { entries } = (await engine.get('/admin/audit?limit=2')).body;
      assert.deepEqual(
        entries.map(({ target, tenant }) => [target, tenant]),
        [job.id, id].map((each) => [`/sutra/events/${each}`, 'test']),
      );
    });

    it('refuse an id that is not of this stream', async () => {
      const id = await startProcess(engine, 'once');
      for (const lastId of ['7', '99-0-0', '1-999999999-0'])
        assert.equal(
          (await engine.get(`/sutra/events/${id}?after=${lastId}`)).body.code,
          'SUTRA.EVENTS.ID_INVALID',
        );
      assert.equal(
        (await engine.get(`/sutra/events/${crypto.randomUUID()}`)).body.code,
        'SUTRA.EVENTS.NOT_FOUND',
      );
      await engine.complete(await engine.fetchTask('ask'), {});
    });

    it('hide sensitive values, are encrypted, and are erased with their instance', async () => {
      await engine.deploy({
        'package.yaml': CHAT['package.yaml'].replace('main', 'cards'),
        'channels.yaml': 'channels:\n  - { name: pay, transport: pull }\n',
        'flows/pay.yaml':
          'variables: { card: { sensitive: true } }\nsteps:\n  - call: pay\n    input: { card: =card }\n',
      });
      const id = await startProcess(engine, 'pay', { card: '4111-1111' });
      await publish(engine, await engine.fetchTask('pay'), 'charging 4111-1111 now', { card: 'any', fee: 2 });
      const stream = await connect(engine, id);
      assert.deepEqual(
        valuesIn([...(await stream.until('published')), ...(await stream.until('published'))]),
        [withheldText('card', 'note'), withheldText('card', 'note')],
      );
      const [{ data }] = await storedEvents(engine, id);
      assert.doesNotMatch(data, /charging/);
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      await stream.until();
      const erased = await engine.post(`/admin/instances/${id}/erase`, {});
      assert.equal(erased.status, 200, JSON.stringify(erased.body));
      assert.deepEqual(await storedEvents(engine, id), []);
      assert.equal((await connect(engine, id)).status, 404);
    });

    it('are deleted with their instance or run', async () => {
      await sweep(engine, { SUTRA_INSTANCE_RETENTION: 'PT0S', SUTRA_RUN_RETENTION: 'PT0.001S' });
      assert.deepEqual(await query(engine, 'SELECT turn FROM instance_event'), []);
    });

    it('an unlock with a delay uses no attempt, is refused over the ceiling, and does not hold up a timeout', async () => {
      await startProcess(engine, 'helper');
      let task = await engine.fetchTask('tool');
      const tooLong = await callAbout(engine, task, 'unlock', { delay: 'P2D' });
      assert.equal(tooLong.body.attributes.ceiling, 'sutra.external-task.max-retry-timeout');
      for (let count = 0; count < 2; count += 1) {
        const askedAt = performance.now();
        assert.equal((await callAbout(engine, task, 'unlock', { delay: 'PT0.2S' })).status, 200);
        task = await engine.fetchTask('tool');
        assert.ok(performance.now() - askedAt >= 200);
        assert.equal(task.retries, 2);
      }
      await engine.complete(task, {});
      const id = await startProcess(engine, 'timed');
      await callAbout(engine, await engine.fetchTask('ask'), 'unlock', { delay: 'PT1H' });
      await passTime(engine, id, 'PT1M');
      assert.equal((await engine.ended(id)).failure.elementId, 'call-ask');
    });
  });

  it(`on ${target.name}, a follower gets only the values of the lock's holder`, async (t) => {
    const database = await target.open();
    const engine = await TestEngine.start({ database });
    t.after(() => engine.stop());
    const job = await enqueue(engine, 'report');
    const stream = await connect(engine, job.id);
    const task = await engine.fetchTask('report');
    await callAbout(engine, task, 'publish', { values: [1], workerId: 'another' });
    await publish(engine, task, 2);
    await engine.complete(task, {});
    assert.deepEqual(valuesIn(await stream.until()), [2]);
  });

  it(`on ${target.name}, an instance that is deleted at its end still gives its last values, and followers and calls are limited`, async (t) => {
    const env = {
      SUTRA_INSTANCE_RETENTION: 'PT0S',
      SUTRA_HTTP_MAX_FOLLOWERS: '1',
      SUTRA_EXTERNAL_TASK_MAX_PUBLISH_RATE: '1',
    };
    const engine = await TestEngine.start({ database: await target.open(), env });
    t.after(() => engine.stop());
    await engine.deploy(CHAT);
    const id = await startProcess(engine, 'once');
    const task = await engine.fetchTask('ask');
    const [{ id: lastId }] = await eventsSoFar(engine, id);
    await publish(engine, task, 'last');
    const burst = await Promise.all(
      [1, 2, 3].map(() => callAbout(engine, task, 'publish', { values: ['more'] })),
    );
    assert.ok(burst.some(({ body }) => body.code === 'SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_OFTEN'));
    await engine.complete(task, {});
    const events = await (await connect(engine, id, lastId)).until();
    assert.deepEqual([valuesIn(events)[0], events.at(-1).status], ['last', 'completed']);
    await query(engine, `UPDATE instance_event SET gone_at = gone_at - interval '1 minute'`);
    await sweep(engine, env);
    assert.deepEqual(await storedEvents(engine, id), []);

    const open = await startProcess(engine, 'once');
    const stream = await connect(engine, open);
    assert.equal((await connect(engine, open)).status, 429);
    // A shutdown ends the stream, and does not wait for it.
    await Promise.race([
      engine.stop(),
      sleep(20_000, null, { ref: false }).then(() => assert.fail('it waits')),
    ]);
    assert.notEqual((await stream.until()).at(-1).type, 'ended');
  });
}
