/** `kill -9` of an engine whose commits hand each next task to a stream, or to a registered function. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, Worker } from '../../../worker/index.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { allEnded } from '../../support/fault-audit.ts';
import { killCount } from '../../support/kill-count.ts';
import { programArguments } from '../../support/program.ts';
import { startKillStage } from './kill-stage.ts';

const remote = (id) => ({ call: '$a', id, output: id });
const local = (id, n) => ({ call: 'registered:count', id, input: { n }, output: id });
const STEPS = [remote('a'), remote('b'), local('c', 0), local('d', '=c'), remote('e')];
const SENDERS = 8;
/** Another for each attempt. */
const markOf = ({ id, attempts }) => `${id} ${attempts}`;

for (const target of postgresqlOnly()) {
  test(`every step is taken once under kills on ${target.name}`, { timeout: 480_000 }, async (t) => {
    let isSending = true;
    t.after(() => (isSending = false));
    const env = { SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: 'PT2S' };
    const program = programArguments(new URL('./chain-program.ts', import.meta.url));
    const { engine, api, database, clients } = await startKillStage(t, target, env, program);
    const stage = await Stage.deploy(api, { a: null }, STEPS);

    const acknowledged = [];
    let registrations = 0;
    const worker = new Worker({
      baseUrl: engine.url,
      transport: 'auto',
      concurrency: 32,
      maxBackoff: 'PT0.1S',
      pollTimeout: 'PT2S',
      channels: { [stage.channel('a')]: markOf },
      log: () => {},
    });
    clients.push(worker);
    worker.on('completed', ({ task }) => acknowledged.push(task));
    worker.on('registered', () => (registrations += 1));
    await worker.start();

    const client = new Client({ baseUrl: engine.url, retryFor: 'PT5M' });
    const ids = [];
    const send = async () => {
      while (isSending) {
        const { instanceId } = await client.send(`/channels/${stage.module}`, {});
        ids.push(instanceId);
        await client.waitForInstance(instanceId);
      }
    };
    const senders = Array.from({ length: SENDERS }, send);
    for (let kills = 0; kills < killCount(3); kills += 1) {
      await eventually(() => registrations > kills);
      const wanted = acknowledged.length + 40;
      await eventually(() => acknowledged.length >= wanted);
      await engine.kill();
      await engine.start();
    }
    isSending = false;
    await Promise.all(senders);
    await allEnded(database, 30_000);

    const instances = new Map(await Promise.all(ids.map(async (id) => [id, await api.instance(id)])));
    for (const { status, variables } of instances.values())
      assert.deepEqual([status, variables.c, variables.d], ['completed', 1, 2]);
    for (const task of acknowledged)
      assert.equal(instances.get(task.instanceId).variables[task.elementId], markOf(task));
    const text = `
SELECT count(*) FILTER (WHERE entry ->> 'event' = 'taskCompleted')::integer AS count
FROM history CROSS JOIN LATERAL jsonb_array_elements(entries::jsonb) AS entry
GROUP BY instance_id`;
    const counts = (await database.run({ name: '', text }, [])).map(({ count }) => count);
    assert.deepEqual(counts, Array(ids.length).fill(STEPS.length));
  });
}
