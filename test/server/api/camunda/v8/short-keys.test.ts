/** The keys that fit a signed 64-bit integer, where they meet replicas, restarts, collisions, tenants and retention. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { newId } from '../../../../../base/new-id.ts';
import { purgeCamundaKeys } from '../../../../../engine/store/camunda/keys.ts';
import { definitionKeyOf, keyOf } from '../../../../../server/api/camunda/v8/keys.ts';
import { longKeysOf, shortKeysOf } from '../../../../../server/api/camunda/v8/short-keys.ts';
import { anyDatabase } from '../../../../support/database.ts';
import { principalWith } from '../../../../support/principals.ts';
import { everyRole, order, PLACES, startTenants } from '../../tenants/two-tenants.ts';
import { chain, eight, job } from '../small-models.ts';
import { startCamunda8 } from './fixture.ts';
import { requestsTo, userTask } from './requests.ts';

const fits = (key) => BigInt(key) < 2n ** 63n;
const model = (id) => eight(id, `${id}-job`, job(`${id}-job`) + chain(`${id}-job`, 'U') + userTask('U'));

for (const target of anyDatabase()) {
  describe(`short keys on ${target.name}`, () => {
    let database, replica, current, other, api;
    const rowCount = async () => Number((await database.knex('camunda_key').count())[0].count);

    before(async () => {
      database = await target.open();
      [replica, current] = [await startCamunda8(database), await startCamunda8(database)];
      [other, api] = [requestsTo(replica), requestsTo(current)];
    });
    after(async () => {
      await Promise.all([replica.stop(), current.stop()]);
      await database.close();
    });

    test('gives them in answer to the long keys that a client may still hold', async () => {
      await other.upload({ 'early.bpmn': model('early') });
      const { instanceId } = (await replica.post('/sutra/processes/early/start', {})).body;
      const { id: taskId, deployment_id: deploymentId } = await database.knex('external_task').first();
      const [long, longDefinition] = [keyOf(instanceId), definitionKeyOf({ deploymentId, index: 1 })];
      assert.deepEqual([fits(long), fits(longDefinition)], [false, false]);
      const { processInstanceKey: short, processDefinitionKey } = await api.ok(
        'GET',
        `process-instances/${long}`,
      );
      assert.ok(fits(short) && fits(processDefinitionKey));
      await other.jobs('early-job');
      await api.complete({ jobKey: keyOf(taskId) });
      const [task] = await api.search('user-tasks', {
        processInstanceKey: long,
        processDefinitionKey: longDefinition,
      });
      assert.equal(task.processInstanceKey, short);
      const started = await api.ok('POST', 'process-instances', { processDefinitionKey: longDefinition });
      assert.equal(started.processDefinitionKey, processDefinitionKey);
    });

    test('gives the same ones on every replica, in the order of the starts', async () => {
      await api.upload({ 'late.bpmn': model('late') });
      const started = [];
      for (let count = 0; count < 6; count += 1) started.push(await (count % 2 ? api : other).start('late'));
      const found = await Promise.all(
        [other, api].map((each) => each.search('element-instances', { processDefinitionId: 'late' })),
      );
      assert.deepEqual(found[0], found[1]);
      assert.deepEqual([...new Set(found[0].map(({ processInstanceKey }) => processInstanceKey))], started);
      assert.ok(started.every((key, index) => fits(key) && BigInt(key) > BigInt(started[index - 1] ?? 0)));
      const [first] = await api.jobs('late-job');
      await other.complete(first);
      await api.complete(first);
    });

    test('tells apart ids of one millisecond and counter, which several replicas show at once', async () => {
      const stem = newId().slice(0, -4);
      const longKeys = Array.from({ length: 50 }, (_, index) => keyOf(stem + String(index).padStart(4, '0')));
      const orders = [longKeys, longKeys.toReversed(), longKeys.slice(10, 30)];
      const [all, ...others] = await Promise.all(
        orders.map((keys) => shortKeysOf(database, new Map(keys.map((key) => [key, newId()])))),
      );
      assert.equal(new Set(all.values()).size, 50);
      for (const [longKey, shortKey] of others.flatMap((each) => [...each]))
        assert.equal(shortKey, all.get(longKey));
      assert.deepEqual(
        await longKeysOf(
          database,
          longKeys.map((key) => all.get(key)),
        ),
        longKeys,
      );
    });

    test('purges those whose instance is gone, and keeps the others', async () => {
      const key = await api.start('late');
      const { processDefinitionKey } = await api.ok('GET', `process-instances/${key}`);
      const before = await rowCount();
      assert.equal((await purgeCamundaKeys(database, 0, 1_000)).deleted, 50);
      assert.equal(await rowCount(), before - 50);
      assert.equal(
        (await other.ok('GET', `process-instances/${key}`)).processDefinitionKey,
        processDefinitionKey,
      );
    });

    test('answers with null for a missing value, unless the caller is Node.js', async () => {
      const topology = async ({ url }, agent) =>
        (await (await fetch(`${url}/v2/topology`, { headers: { 'user-agent': agent } })).json()).clusterId;
      assert.deepEqual(
        [await topology(current, 'python-httpx/0.28.1'), await topology(current, 'node')],
        [null, undefined],
      );
    });
  });

  test(`a short key of another tenant is answered like an unknown one, and is audited for its tenant, on ${target.name}`, async (t) => {
    const admin = await startTenants(await target.open());
    t.after(() => admin.stop());
    await order(admin, PLACES[0]);
    const request = { type: 'work', timeout: 60_000, maxJobsToActivate: 1 };
    const [{ jobKey, processInstanceKey, processDefinitionKey }] = (
      await admin.post('/v2/jobs/activation', request)
    ).body.jobs;
    const stranger = await principalWith(admin, everyRole({ tenant: 'zeta' }));
    for (const [method, path, key, body] of [
      ['POST', 'jobs/KEY/failure', jobKey, { variables: { a: 1 } }],
      ['GET', 'process-instances/KEY', processInstanceKey],
      ['POST', 'process-instances/KEY/modification', processInstanceKey, {}],
      ['GET', 'element-instances/KEY', jobKey],
      ['PUT', 'element-instances/KEY/variables', jobKey, { variables: { a: 1 } }],
      ['GET', 'process-definitions/KEY', processDefinitionKey],
      ['GET', 'process-definitions/KEY/xml', processDefinitionKey],
      ['POST', 'resources/KEY/deletion', processDefinitionKey, {}],
    ]) {
      const answerFor = async (given) =>
        JSON.stringify(
          (await stranger.call(method, `/v2/${path.replace('KEY', given)}`, body)).body,
        ).replaceAll(given, 'KEY');
      assert.equal(await answerFor(key), await answerFor('1234567890123456789'));
      assert.match(await answerFor(key), /"status":404/);
    }
    const { items } = (await stranger.post('/v2/process-definitions/search', {})).body;
    assert.deepEqual(new Set(items.map(({ tenantId }) => tenantId)), new Set(['zeta']));
    await admin.post(`/v2/process-instances/${processInstanceKey}/cancellation`, {});
    const { entries } = (await admin.get('/admin/audit?tenant=acme')).body;
    assert.ok(entries.some(({ action }) => action.endsWith('/cancellation')));
  });
}
