/** The autoscaler's number is what workers can really hold, so a fetch is its judge. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../../worker/index.ts';
import { testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';

const keyed = (limits) => ({ 'concurrency-key': 'payload.account', ...limits });
const TASKS = {
  free: { retry: 3 },
  capped: { service: 'capped' },
  rated: { service: 'rated' },
  serial: keyed({ 'max-concurrent-per-key': 1 }),
  triple: keyed({ 'max-concurrent-per-key': 3 }),
  slow: keyed({ 'per-minute-per-key': 2 }),
  both: keyed({ 'max-concurrent-per-key': 3, service: 'both' }),
  retried: keyed({ 'max-concurrent-per-key': 1 }),
  broken: { service: 'broken' },
  left: { service: 'shared' },
  right: { service: 'shared' },
};
const services = {
  capped: { 'max-concurrent': 4 },
  rated: { 'per-minute': 6 },
  both: { 'max-concurrent': 5 },
  broken: { circuit: { failures: 1, 'open-for': 'PT10M' } },
  shared: { 'max-concurrent': 4 },
};

for (const target of testDatabases()) {
  describe(`the runnable tasks, on ${target.name}`, () => {
    let engine;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      const channels = Object.entries(TASKS).map(([name, task]) => ({ name, transport: 'pull', task }));
      await engine.deploy({
        'package.yaml': "labels: { tenant: default, module: default, version: '1' }",
        'channels.yaml': JSON.stringify({ channels, services }),
      });
      const jobs = Array.from('aaaaabbbbc', (account) => ({ input: { account }, retry: 3 }));
      for (const { name } of channels) await new Client({ baseUrl: engine.url }).enqueueMany(name, jobs);
    });
    after(() => engine.stop());

    const take = (channel, maxTasks = 100) => engine.fetchTasks(channel, { maxTasks, lockDuration: 'PT10M' });

    /** A reading may be reused for a moment, so this waits for one with that many ready tasks. */
    async function runnable(channel, ready) {
      const answer = await eventually(async () => {
        const { body } = await engine.get(`/sutra/backlog?channel=${channel}`);
        return body.ready === ready && body;
      });
      return answer.runnable;
    }

    async function failOne(channel) {
      const [{ id, lockToken }] = await take(channel, 1);
      const failure = { workerId: 'worker-1', lockToken, errorMessage: 'down', retryAfter: 'PT10M' };
      assert.equal((await engine.post(`/sutra/external-tasks/${id}/failure`, failure)).status, 200);
    }

    for (const [channel, count] of Object.entries({
      free: 10,
      capped: 4,
      rated: 6,
      serial: 3,
      triple: 7,
      slow: 5,
      both: 5,
    })) {
      it(`are ${count} on the channel ${channel}, before and after a fetch`, async () => {
        assert.equal(await runnable(channel, 10), count);
        assert.equal((await take(channel)).length, count);
        assert.equal(await runnable(channel, 10 - count), count);
      });
    }

    it('leave out an open circuit, and a key whose task waits for its retry', async () => {
      await failOne('broken');
      await failOne('retried');
      assert.deepEqual([await runnable('broken', 9), await runnable('retried', 9)], [0, 2]);
    });

    it('count a shared limit once, and one task of a channel that another crowds out', async () => {
      assert.equal(await runnable('left,right', 20), 4);
      await take('left');
      assert.deepEqual([await runnable('left,right', 16), await runnable('right', 10)], [4, 1]);
    });
  });
}
