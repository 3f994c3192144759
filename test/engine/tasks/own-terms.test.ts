import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stages } from '../../features/contracts/stage.ts';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';

function retired({ engine, deploymentId }) {
  const isRetired = async () =>
    /retired/i.test((await engine.get(`/sutra/deployments/${deploymentId}`)).body.state);
  return eventually(isRetired, 'the old deployment retires', 60_000);
}

for (const target of anyDatabase()) {
  describe(`a task on ${target.name}`, () => {
    const deploy = stages(target, { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S' });

    it('keeps its own terms when no live deployment states them', async () => {
      const stage = await deploy({ a: { timeout: 'PT10M', 'lost-lock': 'spends', 'retry-timeout': 'PT0S' } });
      const { engine } = stage;
      const id = await stage.start();
      const deploymentId = await engine.deploy(
        stage.files({ a: null }, [{ call: '$a', output: 'a' }], {}, '2'),
      );
      assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
      await retired(stage);
      const first = await stage.take('a', { lockDuration: 'PT0.001S' });
      const second = await stage.take();
      assert.deepEqual([second.id, second.retries], [first.id, first.retries - 1]);
      assert.equal((await stage.complete(second)).body.receipt.status, 'completed');
    });

    it('is handed out after a retry although its deployment has retired meanwhile', async () => {
      const stage = await deploy({ a: null }, [{ send: '$a' }]);
      await stage.start();
      const task = await stage.take();
      await stage.call(task, 'failure', { errorMessage: 'no', retries: 0 });
      await stage.redeploy({ a: null }, [{ send: '$a' }], {}, '2');
      await retired(stage);
      assert.equal((await stage.admin(task, 'retries')).status, 200);
      assert.equal((await stage.take()).id, task.id);
    });
  });
}
