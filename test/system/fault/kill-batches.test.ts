/** A client sends batches of messages and jobs to an engine that gets `kill -9`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { killCount } from '../../support/kill-count.ts';
import { startKillStage } from './kill-stage.ts';

async function startSending(t, target) {
  const { engine, api, database } = await startKillStage(t, target);
  const stage = await Stage.deploy(api, { idle: null }, [{ call: '$idle' }]);
  const client = new Client({ baseUrl: engine.url, retryFor: 'PT2M' });
  const acknowledged = [];
  const send = async () => acknowledged.push((await client.send(`/channels/${stage.module}`, {})).instanceId);
  await send();
  const plain = new Client({ baseUrl: engine.url, retryFor: 'PT2M', batchSends: false });
  const jobs = [];
  const note = (added) => jobs.push(...added.map(({ id, runId }) => `${runId} ${id}`));
  const inputs = Array(10).fill({ input: {} });
  return {
    addJobs: {
      singly: async () => note([await plain.enqueue('singly', {})]),
      batched: async () => note(await Promise.all(inputs.map(() => client.enqueue('batched', {})))),
      inBulk: async () => note(await plain.enqueueMany('in-bulk', inputs)),
    },
    assertJobsStoredOnce: async () => {
      const { rows } = await database.knex.raw(`SELECT r.id || ' ' || t.id AS job FROM run r
        LEFT JOIN external_task t ON t.instance_id = r.id AND r.is_finished AND r.step_count = 1`);
      assert.deepEqual(rows.map(({ job }) => job).sort(), jobs.sort());
    },
    jobCount: () => jobs.length,
    engine,
    sendMany: () => Promise.all(Array.from({ length: 20 }, send)),
    metrics: async () => (await fetch(`${engine.url}/metrics`)).text(),
    assertStoredOnce: async () =>
      assert.deepEqual((await database.knex('instance').pluck('id')).sort(), acknowledged.sort()),
  };
}

for (const target of postgresqlOnly()) {
  test(
    `each message of a batch, and each job, is stored once under kills on ${target.name}`,
    { timeout: 480_000 },
    async (t) => {
      let isSending = true;
      t.after(() => (isSending = false));
      const sending = await startSending(t, target);
      const { engine, sendMany, addJobs, metrics, assertStoredOnce } = sending;
      const senders = [sendMany, sendMany, sendMany, ...Object.values(addJobs)].map(async (send) => {
        while (isSending) await send();
      });
      for (let kills = 0; kills < killCount(2); kills += 1) {
        const earlierCount = sending.jobCount();
        await eventually(async () => (await metrics()).includes('/sutra/messages/batch'));
        await eventually(async () => sending.jobCount() > earlierCount + 50);
        await engine.kill();
        await engine.start();
      }
      isSending = false;
      await Promise.all(senders);
      await assertStoredOnce();
      await sending.assertJobsStoredOnce();
    },
  );
}
