/** A job with a debounce key replaces the one that waits, whichever replica or door each of them came through. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { connect, count, grant, taken } from '../../features/send/shop.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { NOW, succeed } from './run-calls.ts';

const HOUR_MS = 3_600_000;
const numbers = Array.from({ length: 30 }, (_, n) => n);

for (const target of anyDatabase()) {
  // The embedded database has one replica, and no other program can connect to it.
  const isShared = target.name !== 'embedded';
  describe(`debounced jobs on ${isShared ? 'two replicas' : 'the embedded database'}`, () => {
    let store, engines, clients, engine, client;
    before(async () => {
      store = await (isShared ? target.create() : target.createInProcess());
      engine = await TestEngine.start({ database: await store.open() });
      engines = isShared ? [engine, await TestEngine.start({ database: await store.open() })] : [engine];
      clients = [engine, engines.at(-1)].map(({ url }) => new Client({ baseUrl: url }));
      [client] = clients;
    });
    after(async () => {
      await Promise.all(engines.map((each) => each.stop()));
      await store.drop();
    });

    const debounced = { delay: 'PT0S', debounce: { key: 'account-1' } };
    const add = (channel, input, options = {}) =>
      client.enqueue(channel, input, { ...debounced, ...options });
    const fetchAll = (channel) => engine.fetchTasks(channel, { maxTasks: 50, ...NOW });
    const inputsOn = async (channel) =>
      (await fetchAll(channel)).map(({ body }) => body).sort((a, b) => a - b);

    it('keeps the order of calls that one client does not await, although the first is slow', async () => {
      let requestCount = 0;
      // The first request is lost, so the client repeats it after a pause.
      const slowFirst = (url, init) =>
        requestCount++ === 0 ? Promise.reject(new Error('the connection was reset')) : fetch(url, init);
      const hasty = new Client({ baseUrl: engine.url, fetch: slowFirst, batchSends: false });
      const refused = { ...debounced, priority: 0.5 };
      const added = await Promise.allSettled(
        numbers.map((n) => hasty.enqueue('hasty', n, n === 3 ? refused : debounced)),
      );
      assert.equal(added.filter(({ status }) => status === 'rejected').length, 1);
      assert.deepEqual(await inputsOn('hasty'), [numbers.at(-1)]);
    });

    it('runs only the last job, and gives its result to those that it replaced', async () => {
      const [first, second] = [await add('last', 1), await add('last', 2), await add('last', 3)];
      const { status, steps } = await client.getRun(first.runId);
      assert.deepEqual(
        [status, steps[0].status, steps[0].replacedBy],
        ['SUCCEEDED', 'SKIPPED', { id: second.id, runId: second.runId }],
      );
      assert.equal((await succeed(engine, 'last', { indexed: 3 })).body, 3);
      assert.deepEqual(await client.waitForResult(first), { indexed: 3 });
    });

    it('lists a delayed job as waiting and a replaced one as skipped, and keeps their statuses', async () => {
      await add('listed', 1, { delay: 'PT1H' });
      await add('listed', 2, { delay: 'PT1H' });
      await client.enqueue('listed', 3);
      await client.cancelJob(await client.enqueue('listed', 4, { delay: 'PT1H' }));
      const { runs } = (await engine.get('/sutra/runs?name=listed')).body;
      assert.deepEqual(runs.map(({ status, detailedStatus }) => `${status} ${detailedStatus}`).toReversed(), [
        'SUCCEEDED SKIPPED',
        'RUNNING WAITING',
        'RUNNING RUNNING',
        'FAILED FAILED',
      ]);
    });

    it('leaves a job that has begun or was cancelled, and those of other keys, channels and tenants', async () => {
      await add('apart', 1);
      const begun = await engine.fetchTask('apart');
      const cancelled = await add('apart', 2);
      await client.cancelJob(cancelled);
      await add('apart', 3);
      await add('apart', 4, { debounce: { key: 'account-2' } });
      await add('apart', 5, { tenant: 'north' });
      await add('other', 6);
      assert.deepEqual(await inputsOn('apart'), [3, 4, 5]);
      assert.equal((await engine.complete(begun, {})).status, 200);
      assert.equal((await client.getStep(cancelled)).status, 'CANCELLED');
    });

    it('begins the delay again, but ends it at the longest wait after the first job', async () => {
      const stepWith = async (delay) =>
        client.getStep(await add('waits', {}, { delay, debounce: { key: 'k', maxWait: 'PT2H' } }));
      const [first, second, third] = [await stepWith('PT1H'), await stepWith('PT1H'), await stepWith('PT2H')];
      assert.equal(Date.parse(second.dueAt), Date.parse(second.createdAt) + HOUR_MS);
      assert.equal(Date.parse(third.dueAt), Date.parse(first.createdAt) + 2 * HOUR_MS);
    });

    it('tells a repeated request from a change back to an earlier input', async () => {
      for (const n of [1, 2, 1]) await add('repeated', n, { idempotencyKey: `change-${n}` });
      assert.deepEqual(await inputsOn('repeated'), [2]);
      const { id } = await client.createRun('changes');
      for (const input of [1, 2, 1])
        await engine.post(`/sutra/runs/${id}/steps`, { channel: 'back', input, ...debounced });
      assert.deepEqual(await inputsOn('back'), [1]);
    });

    it('keeps exactly one of the jobs that reach both replicas at once', async () => {
      await Promise.all(numbers.map((n) => clients[n % 2].enqueue('race', n, debounced)));
      assert.equal((await inputsOn('race')).length, 1);
    });

    it('never replaces a job that a worker gets at the same moment', async () => {
      const jobs = [await add('fetched', -1)];
      const fetched = new Set();
      for (const n of numbers) {
        const [job, tasks] = await Promise.all([
          clients[1].enqueue('fetched', n, debounced),
          n % 3 === 0 ? [] : fetchAll('fetched'),
        ]);
        jobs.push(job);
        for (const { id } of tasks) fetched.add(id);
      }
      for (const job of jobs.slice(0, -1))
        assert.equal((await client.getStep(job)).status, fetched.has(job.id) ? 'RUNNING' : 'SKIPPED');
    });

    if (isShared)
      it('keeps the last of the jobs of a transaction', async (t) => {
        await grant(store.url, 'job', 'default/default/by-sql');
        await add('by-sql', -1);
        const app = await connect(store.url);
        t.after(() => app.end());
        await app.query('BEGIN');
        for (const n of numbers) await client.inTransaction(app).enqueue('by-sql', n, debounced);
        await app.query('COMMIT');
        await taken(store.url);
        assert.equal(await count(store.url, "external_task WHERE channel = 'by-sql'"), 1);
        // The other replica may still be repeating these jobs, which locks the task for a moment. So this fetch waits.
        assert.equal((await engine.fetchTask('by-sql')).body, numbers.at(-1));
      });

    it('refuses a debounce without a delay, a longest wait below the delay, and a dependency', async () => {
      await assert.rejects(add('wrong', 1, { delay: undefined }), /debounce needs a delay/);
      await assert.rejects(
        add('wrong', 1, { delay: 'PT2S', debounce: { key: 'k', maxWait: 'PT1S' } }),
        /maxWait must not be shorter/,
      );
      const { id: runId } = await client.createRun('chain');
      const { id } = await add('wrong', 1, { runId });
      await assert.rejects(add('wrong', 2, { runId, after: id }), /debounce cannot stand beside after/);
      await assert.rejects(client.enqueue('wrong', 3, { runId, after: id }), {
        code: 'SUTRA.RUN.AFTER_DEBOUNCED',
      });
    });
  });
}
