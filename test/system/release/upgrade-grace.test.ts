/** The stop for the upgrade is an outage, also for an installation that had no outage grace. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const moveBack = (id, lockedAgo, endedAgo) =>
  `UPDATE external_task SET locked_at = now() - interval '${lockedAgo}', visible_at = now() - interval '${endedAgo}' WHERE id = '${id}'`;

for (const target of hasRelease('0.8.0') ? postgresqlOnly() : [])
  it('a lock that ends during the stop lasts, and one that had ended before does not', async (t) => {
    const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.8.0')).create(
      target,
    );
    t.after(() => replicas.stop());
    const old = await replicas.startOld();
    for (const input of [1, 2]) await old.post('/sutra/jobs', { channel: 'ship', input });
    const [lost, held] = await old.fetchTasks('ship', { maxTasks: 2, lockDuration: 'PT5M' });
    await old.process.kill('SIGTERM');
    await replicas.sql(moveBack(lost.id, '9 minutes', '8 minutes'));
    await replicas.sql(moveBack(held.id, '5 minutes', '4 minutes'));

    const engine = await replicas.startNew();
    assert.equal((await engine.complete(held, {})).status, 200);
    assert.equal((await engine.complete(lost, {})).body.code, 'SUTRA.EXTERNAL_TASK.LOCK_LOST');
  });
