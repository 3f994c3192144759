/** `sutra.external-task.outage-grace`, with replicas that reach their database through a proxy which the test cuts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { Worker } from '../../../worker/index.ts';
import { TcpProxy } from '../../engine/store/tcp-proxy.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { pause } from '../../support/fault-load.ts';
import { KEPT_LOCK, KEPT_LOCK_MS } from '../../support/locks.ts';
import { sql } from '../../support/own-servers.ts';
import { backdateHeartbeat } from './heartbeat.ts';
import { WORKER_KINDS } from './worker-kinds.ts';

const OUTAGE_MS = KEPT_LOCK_MS + 1_000;
const TASKS = '/sutra/external-tasks';
const LOCK_LOST = 'SUTRA.EXTERNAL_TASK.LOCK_LOST';
const AT_ONCE = { workerId: 'other', asyncResponseTimeout: 'PT0S' };
const ENV = {
  SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: KEPT_LOCK,
  SUTRA_COMPAT_CAMUNDA7: 'true',
  SUTRA_COMPAT_CAMUNDA8: 'true',
};
const withGrace = (grace = 'PT1M') => ({ SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: grace });

/** Each channel gets a flow of its name, which calls it. */
function packageWith(tasks) {
  const channels = Object.entries(tasks).map(([name, task]) => ({ name, transport: 'pull', task }));
  return {
    'package.yaml': `labels: { tenant: default, module: default, version: '1.0.0' }`,
    'channels.yaml': JSON.stringify({ channels }),
    ...Object.fromEntries(
      channels.map(({ name }) => [
        `flows/${name}.yaml`,
        `steps: [{ call: ${name}, input: { key: 1 }, merge: true }]`,
      ]),
    ),
  };
}

const FILES = packageWith({
  plain: {},
  once: { effect: 'once' },
  timed: { effect: 'once', timeout: KEPT_LOCK },
  keyed: { 'concurrency-key': 'payload.key', 'max-concurrent-per-key': 1 },
});

async function begin(engine, name) {
  const { body } = await engine.post(`/sutra/processes/${name}/start`, {});
  assert.ok(body.instanceId, JSON.stringify(body));
  return body.instanceId;
}

async function locked(engine, name, lockDuration = 'PT5M') {
  await begin(engine, name);
  return engine.fetchTask(name, { lockDuration });
}

const extend = (engine, { id, lockToken }, lockDuration = KEPT_LOCK, more = {}) =>
  engine.post(`${TASKS}/${id}/extend-lock`, { workerId: 'worker-1', lockToken, lockDuration, ...more });

/** Repeats a request while the engine replaces its broken connections. */
const answered = (request) => eventually(() => request().then((answer) => answer.status !== 503 && answer));

async function startReplicas(t, target, envs, files = FILES) {
  const database = await target.create();
  const { proxy, url } = await TcpProxy.start(database.url);
  const [engines, workers] = [[], []];
  t.after(async () => {
    proxy.restore();
    await Promise.all(workers.map((worker) => worker.stop()));
    await Promise.all(engines.map((engine) => engine.stop()));
    await proxy.stop();
    await database.drop();
  });
  for (const env of envs) {
    const opened = await openPgDatabase({ url, poolMax: 5 });
    engines.push(await TestEngine.start({ database: opened, env: { ...ENV, ...env } }));
    if (engines.length === 1) await engines[0].deploy(files);
  }
  const outage = async () => {
    proxy.takeDown();
    await pause(OUTAGE_MS);
    proxy.restore();
  };
  return { engines, workers, proxy, outage, url: database.url };
}

for (const target of postgresqlOnly()) {
  describe('the outage grace', { concurrency: 3, timeout: 240_000 }, () => {
    it('keeps locks and their limits for every API, also on a replica without the setting', async (t) => {
      const { engines, outage } = await startReplicas(t, target, [withGrace('PT0S'), withGrace()]);
      const [engine] = engines;
      const tasks = [];
      for (const name of ['once', 'keyed', 'plain', 'plain', 'plain', 'plain'])
        tasks.push(await locked(engine, name));
      const [once, keyed, plain, extended, camunda7, cancelled] = tasks;
      await begin(engine, 'keyed');
      await begin(engine, 'plain');
      const activation = { type: 'plain', timeout: KEPT_LOCK_MS, maxJobsToActivate: 1, worker: 'w' };
      const [job] = (await engine.post('/v2/jobs/activation', activation)).body.jobs;
      const [timed] = await Promise.all([
        locked(engine, 'timed'),
        ...tasks.map((task) => extend(engine, task)),
      ]);
      await outage();

      const channels = ['plain', 'once', 'keyed'];
      const fetched = await answered(() => engine.post(`${TASKS}/fetch-and-lock`, { ...AT_ONCE, channels }));
      assert.deepEqual([fetched.body.tasks, fetched.headers.get('sutra-outage-grace')], [[], 'PT1M']);
      assert.equal((await extend(engine, extended)).status, 200);
      for (const task of [once, keyed, plain])
        assert.equal((await engine.complete(task, {})).body.outcome, 'ACCEPTED');
      const path = `/engine-rest/external-task/${camunda7.id}/complete`;
      assert.equal((await engine.post(path, { workerId: 'worker-1' })).status, 204);
      assert.equal((await engine.post(`/v2/jobs/${job.jobKey}/completion`, {})).status, 204);
      assert.equal((await engine.fetchTask('keyed')).attempts, 1);

      assert.equal((await engine.complete(timed, {})).status, 409);
      await engine.post(`/sutra/instances/${cancelled.instanceId}/cancel`, {});
      assert.equal((await extend(engine, cancelled)).body.code, 'SUTRA.EXTERNAL_TASK.WITHDRAWN');
      await eventually(() => /external-task.outage-grace .*"lockCount":7/.test(engine.log.lines.join('\n')));
    });

    it('accepts a report that was on its way to the database during the whole outage', async (t) => {
      const {
        engines: [engine],
        proxy,
      } = await startReplicas(t, target, [withGrace()]);
      const task = await locked(engine, 'once', KEPT_LOCK);
      proxy.partition();
      const report = answered(() => engine.complete(task, {}));
      await pause(OUTAGE_MS);
      proxy.restore();
      assert.equal((await report).body.outcome, 'ACCEPTED');
    });

    it('calls no lock lost while the database is read-only', async (t) => {
      const {
        engines: [engine],
        proxy,
        url,
      } = await startReplicas(t, target, [withGrace()]);
      const setReadOnly = async (value) => {
        const change = `ALTER DATABASE ${new URL(url).pathname.slice(1)} SET default_transaction_read_only = ${value}`;
        await sql(url, 'SET default_transaction_read_only = off', change);
        proxy.cut();
      };
      const task = await locked(engine, 'once', KEPT_LOCK);
      await setReadOnly('on');
      await pause(OUTAGE_MS);
      assert.equal((await engine.complete(task, {})).status, 503);
      assert.equal((await engine.get('/sutra/instances')).status, 200);
      await setReadOnly('off');
      assert.equal((await answered(() => engine.complete(task, {}))).body.outcome, 'ACCEPTED');
    });

    it("returns a dead worker's task after the grace", async (t) => {
      const {
        engines: [engine],
        outage,
      } = await startReplicas(t, target, [withGrace('PT2S')]);
      const task = await locked(engine, 'plain', KEPT_LOCK);
      await outage();
      const backAt = Date.now();
      const request = { workerId: 'other', channels: ['plain'], lockDuration: 'PT1M' };
      const [again] = (await answered(() => engine.post(`${TASKS}/fetch-and-lock`, request))).body.tasks;
      assert.deepEqual([again.id, again.attempts], [task.id, 2]);
      assert.ok(Date.parse(again.lockedAt) >= backAt + 2_000);
      assert.equal((await engine.complete(task, {})).body.code, 'SUTRA.EXTERNAL_TASK.LOCK_HELD');
    });

    it('is given three times in a row, and again after the worker has extended the lock', async (t) => {
      const {
        engines: [engine],
        url,
      } = await startReplicas(t, target, [withGrace()]);
      const task = await locked(engine, 'plain', 'PT30S');
      const lockEnd = async () => (await engine.get(`${TASKS}/${task.id}`)).body.lockExpiresAt;
      const isExtendedByGap = async () => {
        const before = await lockEnd();
        await backdateHeartbeat(url);
        await begin(engine, 'once');
        return (await lockEnd()) > before;
      };
      // A renewal leaves the end that the grace has given, and still counts as a sign of life.
      for (const atLeast of [true, false]) {
        for (const expected of [true, true, true, false]) assert.equal(await isExtendedByGap(), expected);
        await extend(engine, task, 'PT30S', { atLeast });
      }
      assert.equal(await isExtendedByGap(), true);
    });

    it("is given after the database's clock has stepped back", async (t) => {
      const {
        engines: [engine],
        outage,
        url,
      } = await startReplicas(t, target, [withGrace()]);
      const task = await locked(engine, 'once');
      await sql(
        url,
        `UPDATE outage_grace SET seen_at = now() + interval '1 hour', wanted_at = now() + interval '1 hour'`,
      );
      const isCorrected = `SELECT FROM outage_grace WHERE GREATEST(seen_at, wanted_at) <= now()`;
      await eventually(async () => (await sql(url, isCorrected)).length);
      await extend(engine, task);
      await outage();
      assert.equal((await answered(() => engine.complete(task, {}))).body.outcome, 'ACCEPTED');
    });

    it('revives no lock that expired a moment before the outage', async (t) => {
      const {
        engines: [engine],
        outage,
      } = await startReplicas(t, target, [withGrace()]);
      const first = await locked(engine, 'plain');
      await begin(engine, 'once');
      await extend(engine, first, 'PT0.001S');
      await eventually(async () => (await engine.get(`${TASKS}/${first.id}`)).body.lockOwner === null);
      assert.equal((await engine.complete(first, {})).body.code, LOCK_LOST);
      await engine.fetchTask('once');
      await outage();
      assert.equal((await answered(() => engine.complete(first, {}))).body.code, LOCK_LOST);
    });

    it('finds the locks of every priority, and those of a failed instance', async (t) => {
      const files = {
        ...packageWith({ plain: {}, ranked: { priority: '=payload.rank' }, once: { effect: 'once' } }),
        'flows/ranked.yaml': 'steps: [{ call: ranked, input: { rank: =rank } }]',
        'flows/plain.yaml': 'steps: [{ parallel: [[{ call: plain }], [{ call: once }]] }]',
      };
      const {
        engines: [engine],
        url,
      } = await startReplicas(t, target, [withGrace('PT1H')], files);
      for (let rank = 0; rank < 18; rank += 1)
        await engine.post('/sutra/processes/ranked/start', { variables: { rank } });
      await engine.fetchTasks('ranked', { lockDuration: 'PT1M' });
      const { instanceId } = await locked(engine, 'plain');
      const { id, lockToken } = await engine.fetchTask('once');
      await engine.post(`${TASKS}/${id}/bpmn-error`, { workerId: 'worker-1', lockToken, errorCode: 'NO' });
      await engine.until(instanceId, ({ status }) => status === 'failed');
      await backdateHeartbeat(url);
      await begin(engine, 'once');
      const extended = await sql(
        url,
        `SELECT held FROM external_task WHERE visible_at > now() + interval '50 minutes'`,
      );
      assert.deepEqual([extended.length, extended.filter(({ held }) => held).length], [19, 1]);
    });

    it('is the longest that a replica asks for, and ends when none does', async (t) => {
      const { engines, url } = await startReplicas(t, target, [
        withGrace('PT0S'),
        withGrace('PT10S'),
        withGrace('PT20S'),
      ]);
      for (const expected of ['PT20S', 'PT10S', null]) {
        await eventually(async () => {
          const { headers } = await engines[0].post(`${TASKS}/fetch-and-lock`, {
            ...AT_ONCE,
            channels: ['plain'],
          });
          return headers.get('sutra-outage-grace') === expected;
        });
        await engines.pop().stop();
        await sql(url, `UPDATE outage_grace SET wanted_at = now() - interval '21 seconds'`);
      }
    });

    it('is not given if the setting is zero', async (t) => {
      const {
        engines: [engine],
        outage,
        url,
      } = await startReplicas(t, target, [withGrace('PT0S')]);
      const task = await locked(engine, 'plain', KEPT_LOCK);
      await outage();
      assert.equal((await answered(() => engine.complete(task, {}))).body.code, LOCK_LOST);
      assert.deepEqual(await sql(url, 'SELECT FROM outage_grace'), []);
    });
  });

  describe('a worker under the outage grace', { timeout: 240_000 }, () => {
    it('keeps a finished result, whatever its kind', async (t) => {
      const cases = WORKER_KINDS.flatMap((kind, index) => [
        { kind, name: `plain-${index}`, task: {} },
        { kind, name: `once-${index}`, task: { effect: 'once' } },
      ]);
      const files = packageWith(Object.fromEntries(cases.map(({ name, task }) => [name, task])));
      const {
        engines: [engine],
        workers,
        outage,
      } = await startReplicas(t, target, [withGrace()], files);
      let [runCount, isDown] = [0, false];
      const handler = async () => {
        runCount += 1;
        await eventually(() => isDown);
        return { done: true };
      };
      const ids = [];
      for (const { kind, name } of cases) {
        const options = { baseUrl: engine.url, transport: kind.transport, concurrency: 1, log: () => {} };
        workers.push(kind.create(t, { ...options, channels: { [name]: handler } }));
        await workers.at(-1).start();
        ids.push(await begin(engine, name));
      }
      await eventually(() => runCount === cases.length);
      isDown = true;
      await outage();
      for (const id of ids) assert.deepEqual((await engine.ended(id)).variables, { done: true });
      assert.equal(runCount, cases.length);
    });

    it('stops during an outage although it keeps a result', async (t) => {
      const {
        engines: [engine],
        proxy,
      } = await startReplicas(t, target, [withGrace()]);
      const events = [];
      const plain = () => {
        proxy.takeDown();
        events.push('handled');
      };
      const times = { drainTimeout: 'PT0.1S', abortGrace: 'PT0.1S' };
      const worker = new Worker({
        transport: 'poll',
        baseUrl: engine.url,
        log: () => {},
        channels: { plain },
        ...times,
      });
      t.after(() => worker.stop());
      worker.on('lock-lost', ({ reason }) => events.push(reason.name));
      await begin(engine, 'plain');
      await worker.start();
      await eventually(() => events.length);
      await worker.stop();
      assert.deepEqual(events, ['handled', 'DrainError']);
    });
  });
}

for (const target of testDatabases()) {
  it(`by default, the outage grace covers a restart of the only replica, on ${target.name}`, async (t) => {
    const database = await target.createInProcess();
    const start = async () => TestEngine.start({ database: await database.open() });
    let engine = await start();
    t.after(async () => {
      await engine.stop();
      await database.drop();
    });
    await engine.deploy(FILES);
    const task = await locked(engine, 'once', KEPT_LOCK);
    await engine.stop();
    await pause(OUTAGE_MS);
    engine = await start();
    assert.equal((await engine.complete(task, {})).body.outcome, 'ACCEPTED');
  });
}
