import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Stage } from '../../../features/contracts/stage.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { replicas } from './scene.ts';

const steps = (count) =>
  Array.from({ length: count }, (_, index) => ({ id: `step${index}`, call: '$a', output: `a${index}` }));

for (const target of testDatabases()) {
  describe(`a sticky channel on ${target.name}`, () => {
    const scene = replicas(target, { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S' });

    /** A stream on one replica has done the first task. The other replica has parked the second. */
    async function afterFirstTask(sticky) {
      const stage = await Stage.deploy(scene.b, { a: { sticky, effect: 'once' } }, steps(2));
      const stream = await scene.stream(scene.a, { workerId: 'worker-1', channels: [stage.channel('a')] });
      await stage.start();
      const task = await stream.take(stage.channel('a'));
      return { stage, stream, finish: async () => assert.equal((await stage.complete(task)).status, 200) };
    }

    it('keeps each instance with one worker', async () => {
      const stage = await Stage.deploy(scene.a, { a: { sticky: 'PT1M' } }, steps(4));
      for (const [index, engine] of [scene.a, scene.a, scene.b].entries())
        await scene.worker(engine, { channels: { [stage.channel('a')]: () => index }, concurrency: 2 });
      for (const id of await Promise.all(Array.from({ length: 12 }, () => stage.start()))) {
        const { a0, a1, a2, a3 } = (await scene.a.ended(id)).variables;
        assert.deepEqual([a1, a2, a3], [a0, a0, a0]);
      }
    });

    it('reaches the waiting worker on another replica', async () => {
      const { stage, stream, finish } = await afterFirstTask('PT1M');
      const taken = stream.take(stage.channel('a'));
      await finish();
      assert.deepEqual(await stage.poll(), []);
      const task = await taken;
      assert.deepEqual([task.attempts, task.effect], [1, 'once']);
      assert.equal((await stream.call('complete', task, { result: {} })).status, 200);
    });

    it('goes to anybody after the wait if the worker is busy', async () => {
      const { stage, finish } = await afterFirstTask('PT1.5S');
      await finish();
      assert.deepEqual(await stage.poll(), []);
      assert.equal((await stage.take()).attempts, 1);
    });

    it('goes to anybody when the worker leaves', async () => {
      const { stage, stream, finish } = await afterFirstTask('PT1M');
      await finish();
      assert.deepEqual(await stage.poll(), []);
      stream.socket.terminate();
      assert.equal((await stage.take()).attempts, 1);
    });

    it('does not wait for a worker that is draining', async () => {
      const { stage, stream, finish } = await afterFirstTask('PT1M');
      stream.send({ type: 'drain' });
      await eventually(async () => (await scene.a.engine.database.knex('worker_stream')).length === 0);
      await finish();
      assert.equal((await stage.poll()).length, 1);
    });

    it('refuses a wait of more than a minute', async () => {
      await assert.rejects(
        Stage.deploy(scene.a, { a: { sticky: 'PT61S' } }),
        /sticky of task .* at most PT1M/,
      );
    });
  });
}
