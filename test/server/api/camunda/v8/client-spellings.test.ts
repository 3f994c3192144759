/** Requests as Camunda's Java and Python clients write them. A full run tries the clients themselves, in test/system/counterparts. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../../support/database.ts';
import { clientOf, deployModels, eight, job } from '../small-models.ts';
import { startCamunda8 } from './fixture.ts';

for (const target of anyDatabase())
  describe(`the spellings of Camunda 8's clients on ${target.name}`, () => {
    let engine, client, jobKey;
    const search = (filter) => client.send('POST', '/v2/incidents/search', { filter });

    before(async () => {
      engine = await startCamunda8(await target.open());
      client = clientOf(engine);
      await deployModels(engine, 'one', [eight('one', 'work', job('work'))]);
      await client.ok('POST', '/v2/process-instances', { processDefinitionId: 'one' });
      [{ jobKey }] = await client.jobs('work');
      await client.ok('POST', `/v2/jobs/${jobKey}/failure`, { retries: 0 });
    });
    after(() => engine.stop());

    it('finds an incident by operators, and by a date with nanoseconds', async () => {
      for (const [filter, count] of [
        [{ state: { $eq: 'ACTIVE', $in: [] } }, 1],
        [{ state: { $neq: 'ACTIVE' } }, 0],
        [{ state: { $in: ['ACTIVE', 'RESOLVED'] } }, 1],
        [{ state: { $eq: 'PENDING' } }, 0],
        [{ errorType: { $eq: 'JOB_NO_RETRIES', $in: [] } }, 1],
        [{ errorType: { $eq: 'CONDITION_ERROR' } }, 0],
        [{ creationTime: { $gt: '2020-01-01T00:00:00.123456789+02:00' } }, 1],
        [{ creationTime: { $lt: '2020-01-01T00:00:00.123456Z' } }, 0],
      ])
        assert.equal((await search(filter)).body.items?.length, count, JSON.stringify(filter));
    });

    it('names an unknown state, and an operator that it lacks', async () => {
      assert.match((await search({ state: { $eq: 'OPEN' } })).body.detail, /must be one of ACTIVE/);
      assert.match((await search({ errorType: { $neq: 'UNKNOWN' } })).body.detail, /errorType.\$neq/);
    });

    it('refuses a token under a name that no client sends', async () => {
      const { status, body } = await client.send('POST', `/v2/jobs/${jobKey}/completion`, {
        leaseToken: 'one',
      });
      assert.equal(status, 400);
      assert.match(body.detail, /leaseToken/);
    });
  });
