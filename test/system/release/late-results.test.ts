/** The incidents of late results also hold for a call that an earlier release has interrupted. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pay, saga, Saga } from '../../features/contracts/saga.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

for (const target of hasRelease('0.4.0') ? postgresqlOnly() : []) {
  it('undoes the late result of a call of 0.4.0', async (t) => {
    const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.4.0')).create(
      target,
    );
    t.after(() => replicas.stop());
    const old = await replicas.startOld(keysEnv('a'));
    const run = await Saga.begin(old, [{ id: 'both', parallel: [[saga(pay())], [{ call: '$beside' }]] }]);
    const [task, beside] = [await run.take('pay'), await run.take('beside')];
    await run.interrupt();

    run.engine = await replicas.upgradeFrom(old, keysEnv('a'));
    assert.equal((await run.complete(task, { id: 'late' }, { stopSeen: true })).status, 200);

    await run.complete(beside);
    assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['late'], []]);
  });

  it('takes an overdue report of a call of 0.6.0, and closes the incident of that release', async (t) => {
    const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.6.0')).create(
      target,
    );
    t.after(() => replicas.stop());
    const old = await replicas.startOld(keysEnv('a'));
    const run = await Saga.begin(old, [saga(pay())]);
    const task = await run.take('pay');
    await run.interrupt();
    await old.process.kill('SIGTERM');

    await replicas.sql('UPDATE timer SET due_at = now()');
    run.engine = await replicas.startOld(keysEnv('a'));
    await eventually(async () => (await run.incidents(run.id)).includes('CORE.REPORT_OVERDUE'));
    run.engine = await replicas.upgradeFrom(run.engine, keysEnv('a'));

    await run.complete(task, { id: 'late' });
    assert.deepEqual(await run.undoAll(), ['late']);
    assert.deepEqual(await run.incidents(run.id), []);
  });
}
