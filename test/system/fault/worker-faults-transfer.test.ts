/** A line that cuts every connection after some bytes, in front of a task that is larger than that. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { listen, passOn, slowLine } from '../../support/lines.ts';
import { WORKER_KINDS } from './worker-kinds.ts';

const LARGE = { account: 'a', text: 'x'.repeat(500_000) };
const CUTTING = { onDownload: (bytes) => bytes > 150_000 && 'cut' };
const PATIENCE_MS = 60_000;
/** On a stream the engine itself sees the break, so one SDK is enough there. */
const SDKS = WORKER_KINDS.filter(({ name, isSdk }) => isSdk && (isFullRun || name !== 'Python by stream'));

for (const target of postgresqlOnly()) {
  describe(`a task whose transfer breaks, on ${target.name}`, () => {
    let store, engine, other;
    before(async () => {
      store = await target.createInProcess();
      const env = {
        SUTRA_EXTERNAL_TASK_MAX_RETRY_TIMEOUT: 'PT0.05S',
        SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT0S',
      };
      engine = await TestEngine.start({ database: await store.open(), env });
      other = await TestEngine.start({ database: await store.open(), env });
    });
    after(() => Promise.all([engine.stop(), other.stop()]).then(() => store.drop()));

    const incidentOf = async (id) =>
      (await engine.get('/sutra/incidents')).body.incidents.find((each) => JSON.stringify(each).includes(id));
    const unlock = ({ id, lockToken }, fields = {}, replica = engine) =>
      replica.post(`/sutra/external-tasks/${id}/unlock`, { workerId: 'worker-1', lockToken, ...fields });

    async function jobs(...inputs) {
      const [channel, ids] = [`c${randomUUID()}`, []];
      for (const input of inputs)
        ids.push((await engine.post('/sutra/jobs', { channel, input, retry: 3 })).body.id);
      return { channel, ids };
    }

    async function calls(task, ...inputs) {
      const [channel, ids] = [`c${randomUUID()}`, []];
      await engine.deploy({
        'package.yaml': `labels: { tenant: default, module: ${channel}, version: '1' }`,
        'channels.yaml': JSON.stringify({ channels: [{ name: channel, transport: 'pull', task }] }),
        'flows/p.yaml': `steps: [{ call: ${channel}, input: { account: =account, text: =text } }]`,
      });
      for (const variables of inputs)
        ids.push(
          (await engine.post(`/sutra/processes/p/start?module=${channel}`, { variables })).body.instanceId,
        );
      return { channel, ids };
    }

    /** Fetches reach one replica, and all other calls the other. */
    async function balancer(t) {
      const server = createServer((incoming, response) => {
        const replica = incoming.url.endsWith('fetch-and-lock') ? engine : other;
        // The line in front drops what it has not yet delivered when its server closes.
        incoming.headers.connection = 'keep-alive';
        passOn(incoming, response, new URL(replica.url).port);
      });
      return `http://127.0.0.1:${await listen(t, server)}`;
    }

    /** Returns, for each small task, its account and whether the first task had its incident by then. */
    async function workOff(t, { create, transport }, { channel, ids }, line = CUTTING) {
      const { url } = await slowLine(t, transport === 'poll' ? await balancer(t) : engine.url, line);
      const handled = [];
      const handler = async ({ body }) => ({
        count: handled.push([body.account, (await incidentOf(ids[0])) !== undefined]),
      });
      const channels = { [channel]: handler };
      const worker = create(t, {
        baseUrl: url,
        transport,
        channels,
        concurrency: 1,
        maxBackoff: 'PT0.1S',
        log: () => {},
      });
      await worker.start();
      try {
        const { message } = await eventually(() => incidentOf(ids[0]), 'the incident', PATIENCE_MS);
        assert.match(message, /its transfer to a worker broke 8 times/);
        await eventually(() => handled.length === ids.length - 1, 'the small tasks', PATIENCE_MS);
      } finally {
        await worker.stop();
      }
      return handled;
    }

    for (const kind of SDKS) {
      it(`lets another job pass, and then reaches a person, with ${kind.name}`, async (t) =>
        assert.deepEqual(await workOff(t, kind, await jobs(LARGE, { account: 'b' })), [['b', false]]));
    }

    it('keeps its concurrency key until its incident', async (t) => {
      const task = { 'concurrency-key': 'payload.account', 'max-concurrent-per-key': 1, effect: 'once' };
      const queue = await calls(task, LARGE, { account: 'a', text: '' }, { account: 'b', text: '' });
      assert.deepEqual(await workOff(t, SDKS[0], queue), [
        ['b', false],
        ['a', true],
      ]);
    });

    it('reaches a person although it loses its free locks, if a stream breaks after its last frame', async (t) => {
      const queue = await calls(undefined, { account: 'a', text: 'x'.repeat(120_000) });
      const line = { bytesPerMs: 40, onDownload: (bytes) => bytes > 10_000 && 'cut' };
      await workOff(
        t,
        SDKS.find(({ transport }) => transport === 'stream'),
        queue,
        line,
      );
    });

    it('keeps its place once, then waits, and uses no attempt', async (t) => {
      // Any replica may settle an expired lock, so one with the default ceiling would slow down the other tests by a minute.
      const unhurried = await TestEngine.start({ database: await store.open() });
      t.after(() => unhurried.stop());
      const { channel, ids } = await jobs({}, {});
      let task;
      for (let count = 0; count < 2; count += 1) {
        task = await engine.fetchTask(channel);
        assert.equal(task.id, ids[0]);
        await unlock(task, { transferBroken: true }, unhurried);
      }
      const [passing, again] = [await engine.fetchTask(channel), await engine.fetchTask(channel)];
      assert.deepEqual([passing.id, again.id, again.retries], [ids[1], ids[0], 3]);
      assert.ok(Date.parse(again.lockedAt) - Date.parse(task.lockedAt) >= 1_000);
    });

    it('counts anew after a retry by an operator', async () => {
      const { channel, ids } = await calls(undefined, { account: 'a', text: '' });
      let task;
      for (let count = 0; count < 8; count += 1)
        await unlock((task = await engine.fetchTask(channel)), { transferBroken: true });
      assert.ok(await incidentOf(ids[0]));
      await engine.post(`/admin/external-tasks/${task.id}/retries`, { retries: 1 });
      await unlock(await engine.fetchTask(channel), { transferBroken: true });
      assert.equal((await engine.complete(await engine.fetchTask(channel), {})).status, 200);
    });

    it('is not one that is unlocked, or whose worker stops while it arrives', async (t) => {
      const { channel, ids } = await jobs(LARGE, {});
      for (const { create, transport } of SDKS) {
        for (let count = 0; count < 2; count += 1) {
          const line = await slowLine(t, engine.url, { bytesPerMs: 20 });
          const channels = { [channel]: () => ({}) };
          const worker = create(t, {
            baseUrl: line.url,
            workerId: 'same',
            transport,
            channels,
            concurrency: 1,
            log: () => {},
          });
          await worker.start();
          await eventually(() => line.deliveredBytes > 15_000, 'the task is on its way', PATIENCE_MS);
          await worker.stop();
        }
      }
      for (let count = 0; count < 10; count += 1) {
        const task = await engine.fetchTask(channel);
        assert.deepEqual([task.id, task.retries], [ids[0], 3]);
        await unlock(task);
      }
    });
  });
}
