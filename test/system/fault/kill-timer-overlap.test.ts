import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { startKillStage } from './kill-stage.ts';

const files = [
  { path: 'package.yaml', text: "labels: { tenant: default, module: often, version: '1' }" },
  {
    path: 'flows/often.yaml',
    text: 'steps: [{ start: { timer: R/PT1S, overlap: skip } }, { user-task: Check }]',
  },
];

for (const target of postgresqlOnly()) {
  test(`a timer start with overlap: skip runs one instance at a time across kills on ${target.name}`, async (t) => {
    const { engine } = await startKillStage(t, target);
    const call = async (path, body) => {
      const post = body && {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      };
      const response = await fetch(engine.url + path, post);
      assert.ok(response.ok, path);
      return response.status === 204 ? null : response.json();
    };
    const openTasks = async () => (await call('/sutra/user-tasks')).userTasks;
    const nextAt = async () => (await call('/sutra/timer-starts')).timerStarts[0].nextAt;
    /** Returns the open tasks once the timer has been due in the new process. */
    const afterKill = async () => {
      await engine.kill();
      await engine.start();
      const first = await nextAt();
      await eventually(async () => (await nextAt()) !== first);
      return (await openTasks()).map(({ id }) => id);
    };

    await call('/admin/deployments', { files });
    const { id } = await eventually(async () => (await openTasks())[0]);
    assert.deepEqual(await afterKill(), [id]);

    await call(`/sutra/user-tasks/${id}/complete`, {});
    const later = await afterKill();
    assert.equal(later.length, 1);
    assert.notEqual(later[0], id);
    assert.deepEqual((await call('/sutra/incidents')).incidents, []);
  });
}
