import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { simpleOrder } from '../../support/packages.ts';

for (const target of postgresqlOnly()) {
  it(`an expired lock that cannot be ended is logged, and a fetch gets the task behind it (${target.name})`, async (test) => {
    const log = collectingLog();
    const database = await target.open();
    const engine = await TestEngine.start({ database, log });
    test.after(() => engine.stop());
    await engine.deploy(simpleOrder());
    await engine.post('/channels/orders', {});
    const { id } = await engine.fetchTask('work');
    const isHeld = `id <> '${id}' OR lock_owner IS NOT NULL`;
    await database.knex.raw(`ALTER TABLE external_task ADD CONSTRAINT stuck CHECK (${isHeld}) NOT VALID`);
    await database.knex.raw("UPDATE external_task SET visible_at = now() - interval '1 minute'");
    const { instanceId } = (await engine.post('/channels/orders', {})).body;

    const task = await engine.fetchTask('work');

    assert.equal(task.instanceId, instanceId);
    await eventually(() =>
      log.lines.some((line) => line.startsWith(`error lost-lock.settle-failed {"taskId":"${id}"`)),
    );
    await database.knex.raw('ALTER TABLE external_task DROP CONSTRAINT stuck');
  });
}
