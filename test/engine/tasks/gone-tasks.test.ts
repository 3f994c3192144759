import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { purgeEndedRuns, purgeIdleRuns } from '../../../engine/store/runs/purge.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith } from '../../support/principals.ts';
import { JOB, shown } from './doors.ts';
import { everyDoor } from './scene.ts';

const beat = async (stage, task) =>
  shown((await stage.call(task, 'extend-lock', { lockDuration: 'PT1M' })).body);

for (const target of anyDatabase()) {
  describe(`a worker whose task has gone on ${target.name}`, () => {
    const scene = everyDoor(target, { env: { SUTRA_EXTERNAL_TASK_MAX_ATTEMPTS: '2' } });
    const workerOf = async (stage, tenant) =>
      new Stage(await principalWith(scene.engine, [{ role: 'worker', tenant }]), stage.module);

    for (const terms of ['plain', 'step']) {
      it(`learns that another has done it, and another tenant learns nothing, when it is ${terms}`, async () => {
        const { stage, start } = await scene.open('native', terms);
        const [worker, stranger] = [await workerOf(stage, 'acme'), await workerOf(stage, 'other')];
        await start();
        const task = await worker.take(JOB);
        await worker.call(task, 'unlock');
        await stage.complete(await stage.take(JOB));
        assert.deepEqual(
          [await beat(worker, task), await beat(stranger, task)],
          ['NOT_FOUND done', 'NOT_FOUND'],
        );
        assert.equal(shown((await stranger.complete(task)).body), 'NOT_FOUND');
        assert.equal(await beat(worker, { ...task, id: randomUUID() }), 'NOT_FOUND');
      });
    }

    it('learns of a resolution, a block, and a cancelled run that is no longer kept', async () => {
      const { stage, start } = await scene.open('native', 'once');
      await start();
      const resolved = await stage.take(JOB);
      await stage.fail(resolved, 'unknown');
      await stage.admin(resolved, 'resolve', { result: {} });
      assert.equal(await beat(stage, resolved), 'NOT_FOUND done');
      await start();
      const blocked = await stage.take(JOB);
      await scene.engine.post(`/admin/instances/${blocked.instanceId}/block`, { reason: 'test' });
      assert.equal(await beat(stage, blocked), 'BLOCKED cancelled');
      const steps = await scene.open('native', 'step');
      const cancel = await steps.start();
      const step = await steps.stage.take(JOB);
      await cancel();
      await purgeEndedRuns(scene.engine.engine.database, 0, 100);
      await purgeIdleRuns(scene.engine.engine.database, 0, 100);
      assert.equal(await beat(stage, step), 'NOT_FOUND cancelled');
    });

    it('is told the reason on its stream', async () => {
      const { stage, start } = await scene.open('native', 'step');
      const stream = await scene.stream({ workerId: 'w', channels: [stage.channel(JOB)] });
      const cancel = await start();
      await stream.take(stage.channel(JOB));
      await cancel();
      assert.equal(shown(await stream.next('cancel')), 'TERMINAL cancelled');
    });

    for (const terms of ['plain', 'contract']) {
      it(`leaves one warning for each lost lock, when it is ${terms}`, async () => {
        const { stage, start } = await scene.open('native', terms);
        await start();
        const { id, instanceId } = await stage.take(JOB, { lockDuration: 'PT0.001S' });
        await stage.take(JOB, { lockDuration: 'PT0.001S' });
        await eventually(
          async () => (await stage.poll(JOB)).length + (await stage.incidents(instanceId)).length,
        );
        assert.deepEqual(await stage.incidents(instanceId), ['EXTERNAL_TASK.TERMINAL']);
        const isIt = (line) => line.startsWith('warn external-task.lock-lost') && line.includes(id);
        await eventually(() => scene.engine.log.lines.filter(isIt).length === 2);
      });
    }
  });
}
