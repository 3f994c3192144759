import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyDatabase } from '../../../../support/database.ts';
import { eight, job } from '../small-models.ts';
import { startCamunda8 } from './fixture.ts';
import { requestsTo } from './requests.ts';

for (const target of anyDatabase())
  test(`a replica starts a process of which no notification has told it, on ${target.name}`, async (t) => {
    const database = await target.open();
    const env = { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' };
    const now = new Date();
    const first = await startCamunda8(database, env);
    await requestsTo(first).upload({ 'late.bpmn': eight('late', 'work', job('work')) });
    await database.knex('deployment').update({ state: 'retired', drained_at: now, retired_at: now });
    const second = await startCamunda8(database, env);
    t.after(() => Promise.all([first.stop(), second.stop()]).finally(() => database.close()));
    await database.knex('deployment').update({ state: 'active', drained_at: null, retired_at: null });
    await requestsTo(second).start('late');
    assert.equal((await requestsTo(second).jobs('work')).length, 1);
  });
