/** `kill -9` of an engine that runs the orders and the lists of jobs of a new project, with that project's SDK options. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FIVE_CALLS_PATH, PLACE, projectOptions, PULL_CHANNEL } from '../../../bench/peers/project.ts';
import { Client, Worker } from '../../../worker/index.ts';
import { projectFiles } from '../../engine/commit/new-project.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { killCount } from '../../support/kill-count.ts';
import { startKillStage } from './kill-stage.ts';

const REQUEST = { id: 'R-1', amount: 120 };
const WAIT_MS = 120_000;

for (const target of postgresqlOnly()) {
  test(`each call and each job ends once under kills on ${target.name}`, { timeout: 480_000 }, async (t) => {
    let isSending = true;
    t.after(() => (isSending = false));
    const { engine, api, database, clients } = await startKillStage(t, target);
    const files = await projectFiles();
    // Each kill may cost a task an attempt.
    const channels = files['channels.yaml'].replace('attempts: 3', 'attempts: 50').replace('PT3S', 'PT0.01S');
    await api.deploy({ ...files, 'channels.yaml': channels });
    const client = new Client({
      baseUrl: engine.url,
      retryFor: 'PT2M',
      ...PLACE,
      ...(await projectOptions('client')),
    });
    const worker = new Worker({
      baseUrl: engine.url,
      ...(await projectOptions('worker')),
      concurrency: 32,
      lockDuration: 'PT3S',
      maxBackoff: 'PT0.5S',
      channels: { [PULL_CHANNEL]: () => ({ approved: true }) },
    });
    clients.push(worker);
    const [orderIds, runIds, completedIds] = [[], [], []];
    worker.on('completed', ({ task }) => completedIds.push(task.id));
    await worker.start();
    const { knex } = database;
    const taskCount = async () => (await knex('external_task').pluck('id')).length;
    const sending = (async () => {
      while (isSending) {
        await eventually(async () => !isSending || (await taskCount()) < 64, 'room for more tasks', WAIT_MS);
        orderIds.push((await client.send(FIVE_CALLS_PATH, REQUEST)).instanceId);
        const jobs = await client.enqueueMany(PULL_CHANNEL, Array(3).fill({ input: REQUEST }));
        runIds.push(...jobs.map(({ runId }) => runId));
      }
    })();
    for (let kills = 0; kills < killCount(1); kills += 1) {
      const earlierCount = completedIds.length;
      await eventually(() => completedIds.length > earlierCount + 40, 'more completed tasks', WAIT_MS);
      await engine.kill();
      await engine.start();
    }
    isSending = false;
    await sending;
    await eventually(async () => (await taskCount()) === 0, 'the end of all tasks', WAIT_MS);

    const endedIds = async (table) => (await knex(table).whereNotNull('ended_at').pluck('id')).sort();
    assert.deepEqual([await endedIds('instance'), await endedIds('run')], [orderIds.sort(), runIds.sort()]);
    // A lock can expire while the engine restarts. The history then notes the late result, under a turn's number.
    const { rows } = await knex.raw(`
      SELECT DISTINCT status, turn - (
        SELECT count(*)::integer FROM history WHERE instance_id = instance.id AND entries LIKE '%"resultDropped"%'
      ) AS turns
      FROM instance`);
    assert.deepEqual(rows, [{ status: 'completed', turns: 6 }]);
    assert.deepEqual(await knex('run_step').distinct('outcome'), [{ outcome: 'SUCCEEDED' }]);
    const stored = await knex('task_attempt').where({ status: 'completed' }).pluck('task_id');
    assert.equal(stored.length, 5 * orderIds.length + runIds.length);
    assert.deepEqual(
      completedIds.filter((id) => !stored.includes(id)),
      [],
    );
    assert.deepEqual([await knex('timer'), await knex('alias')], [[], []]);
  });
}
