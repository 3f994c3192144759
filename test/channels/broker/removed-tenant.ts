/** A removal leaves the tenant's queues and messages to the installation that has the tenant now. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readRemovedTenant, stopTenant } from '../../../engine/store/removal/removed-tenants.ts';
import { takeRemovalStep } from '../../../engine/store/removal/steps.ts';
import { remove, sql } from '../../features/tenant-removal/tenant-data.ts';
import { eventually } from '../../support/eventually.ts';
import { filesOf, STARTS, type Stage } from './stage.ts';

export function removedTenant(stage: Stage): void {
  it('acknowledges nothing for a removed tenant, and leaves its messages to another installation', async (test) => {
    const files = filesOf('moved', { in: stage.end.channel('moved-in', 'inbound') }, STARTS);
    const [old] = (await stage.replicas(test, { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' })).replicas;
    const { database } = old.engine;
    await old.deploy(files);
    await stage.until('moved', 'up', 'inbound', old);
    await stage.send('moved', { n: 0 });
    await eventually(async () => (await sql(old, 'SELECT FROM instance')).length === 1);

    // The replica has not heard of the removal, so it still consumes.
    await stopTenant(database, 'test', [], { authority: null, actorName: null });
    await stage.send('moved', { n: 1 }, 'M-1');
    await stage.untilDetail('moved', /SUTRA.TENANT.REMOVED/, old);
    await stage.peer.publish('moved-in', { body: '{"n":' });
    const { operationId } = await remove(old, 'test');
    // The test takes the steps itself, without the operation's rests.
    while (!(await readRemovedTenant(database, 'test')).isEmpty) await takeRemovalStep(database, operationId);
    assert.deepEqual((await old.get('/sutra/connections')).body.connections, []);
    await stage.send('moved', { n: 2 }, 'M-2');

    await stage.engine.deploy(files);
    await eventually(
      async () => (await stage.instanceCount('moved')) >= 2 && (await stage.deadLetters('moved'))[0],
    );
    assert.equal(await stage.instanceCount('moved'), 2);
  });
}
