import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { simpleOrder } from '../../support/packages.ts';

for (const target of postgresqlOnly()) {
  it(`a fetch logs an expired lock that cannot be ended, and gets the task behind it (${target.name})`, async (test) => {
    const log = collectingLog();
    const database = await target.open();
    const engine = await TestEngine.start({ database, log });
    test.after(() => engine.stop());
    await engine.deploy(simpleOrder());
    await engine.post('/channels/orders', {});
    const { id } = await engine.fetchTask('work');
    await database.knex.raw("UPDATE external_task SET visible_at = now() - interval '1 minute'");
    await database.knex.raw(`ALTER TABLE external_task ADD CONSTRAINT stuck CHECK (id <> '${id}') NOT VALID`);
    const { instanceId } = (await engine.post('/channels/orders', {})).body;

    const task = await engine.fetchTask('work');

    await database.knex.raw('ALTER TABLE external_task DROP CONSTRAINT stuck');
    assert.equal(task.instanceId, instanceId);
    assert.ok(log.lines.some((line) => line.startsWith(`error lost-lock.settle-failed {"taskId":"${id}"`)));
  });
}
