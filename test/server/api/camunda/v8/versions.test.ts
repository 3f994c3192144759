/** Each process, decision and form has its own versions, as in Camunda 8. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { camundaDmn, labelled } from '../../../../support/camunda-decisions.ts';
import { anyDatabase } from '../../../../support/database.ts';
import { eventually } from '../../../../support/eventually.ts';
import { eight, job } from '../small-models.ts';
import { CamundaRest } from '../v7/engine-rest.ts';
import { startCamunda8 } from './fixture.ts';
import { requestsTo, userTask } from './requests.ts';

const model = (id, type) => ({ [`${id}.bpmn`]: eight(id, type, job(type)) });
const shown = (each) => [each.processDefinitionVersion ?? each.version, each.processDefinitionKey];
const rate = (value) => ({
  'rate.dmn': camundaDmn(8, labelled('rate', `<literalExpression><text>${value}</text></literalExpression>`)),
});
const form = (key) => ({
  'f.form': JSON.stringify({ id: 'f', type: 'default', components: [{ type: 'checkbox', key }] }),
});

for (const target of anyDatabase()) {
  describe(`versions in the Camunda 8 API on ${target.name}`, () => {
    let database, engines, api, other;
    before(async () => {
      database = await target.open();
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.1S' };
      engines = [await startCamunda8(database, env), await startCamunda8(database, env)];
      [api, other] = engines.map(requestsTo);
    });
    after(() => Promise.all(engines.map((engine) => engine.stop())));

    const upload = async (files, to = api) =>
      (await to.upload(files)).deployments.flatMap(({ processDefinition }) =>
        processDefinition ? [shown(processDefinition)] : [],
      );
    const listed = async (processDefinitionId, more = {}) =>
      (await other.search('process-definitions', { processDefinitionId, ...more })).map(shown);
    const start = (body) => other.send('POST', 'process-instances', body);
    const startVersion = (processDefinitionId, processDefinitionVersion) =>
      start({ processDefinitionId, processDefinitionVersion });
    const remove = async (key) => (await api.send('POST', `resources/${key}/deletion`)).status;

    test('an earlier file that is uploaded again is a new version, and a repeated upload is none', async () => {
      const versions = [];
      for (const type of ['a1', 'a2', 'a1']) versions.push(...(await upload(model('a', type))));
      assert.deepEqual(
        versions.map(([number]) => number),
        [1, 2, 3],
      );
      assert.equal(new Set(versions.map(([, key]) => key)).size, 3);
      assert.deepEqual(await upload(model('a', 'a1'), other), [versions[2]]);
      assert.deepEqual(await listed('a'), versions);
      assert.deepEqual(await listed('a', { isLatestVersion: true }), [versions[2]]);
      assert.equal((await upload({ 'renamed.bpmn': model('a', 'a1')['a.bpmn'] }))[0][0], 4);
    });

    test('a file that is carried over keeps its version and its key, wherever they are shown or asked for', async () => {
      const kept = { 'kept.bpmn': eight('kept', 'u', userTask('u')) };
      const [, version] = await upload({ ...model('changed', 'c1'), ...kept });
      const processDefinitionKey = version[1];
      await api.start('kept');
      assert.equal((await upload(model('changed', 'c2')))[0][0], 2);
      for (const answer of [await start({ processDefinitionKey }), await startVersion('kept', 1)])
        assert.deepEqual(shown(answer.body), version);
      for (const path of ['process-instances', 'user-tasks'])
        assert.deepEqual((await other.search(path, { processDefinitionKey })).map(shown), [
          version,
          version,
          version,
        ]);
      assert.deepEqual(await listed('kept'), [version]);
      assert.deepEqual(await listed('kept', { isLatestVersion: true }), [version]);
      assert.deepEqual(await upload(kept), [version]);
      assert.equal(await remove(processDefinitionKey), 409);
      // The files of one upload get new versions together.
      const together = await upload({ ...model('changed', 'c3'), ...kept });
      assert.deepEqual(
        together.map(([number]) => number),
        [3, 2],
      );
    });

    test('a version whose deployment has retired starts by its number and by its key', async () => {
      const [first] = await upload(model('r', 'r1'));
      await upload(model('r', 'r2'));
      await eventually(
        async () => (await database.knex('deployment').where({ module: 'r', state: 'retired' })).length,
      );
      assert.deepEqual(shown((await startVersion('r', 1)).body), first);
      assert.deepEqual(shown((await start({ processDefinitionKey: first[1] })).body), first);
      assert.deepEqual((await other.jobs('r1')).map(shown), [first, first]);
      assert.equal((await startVersion('r', -1)).body.processDefinitionVersion, 2);
      assert.equal((await startVersion('r', 3)).status, 404);
    });

    test('a deleted version starts nothing, leaves a later one with its bytes, and its number is not used again', async () => {
      const versions = [];
      for (const type of ['d1', 'd2', 'd1']) versions.push(...(await upload(model('d', type))));
      assert.deepEqual([await remove(versions[0][1]), await remove(versions[0][1])], [200, 404]);
      assert.deepEqual(await listed('d'), versions.slice(1));
      assert.equal((await startVersion('d', 1)).status, 404);
      assert.equal((await start({ processDefinitionKey: versions[0][1] })).status, 404);
      assert.equal(await remove(versions[2][1]), 200);
      const [fourth] = await upload(model('d', 'd1'));
      assert.deepEqual([fourth[0], await listed('d')], [4, [versions[1], fourth]]);
    });

    test('decisions and forms count their own versions', async () => {
      const asks = { 'asks.bpmn': eight('asks', 'u', userTask('u', '<zeebe:formDefinition formId="f"/>')) };
      const find = ({ deployments }, kind) => deployments.find((each) => each[kind])[kind];
      const first = await api.upload({ ...asks, ...rate(1), ...form('a') });
      await api.upload(rate(2));
      const decision = find(await api.upload(rate(3)), 'decisionDefinition');
      const processInstanceKey = await api.start('asks');
      const [task] = await api.search('user-tasks', { processInstanceKey });
      const served = await api.ok('GET', `user-tasks/${task.userTaskKey}/form`);
      assert.deepEqual([served.version, served.formKey], [1, find(first, 'form').formKey]);
      assert.equal(find(await api.upload({ ...asks, ...form('b') }), 'form').version, 2);
      const { decisionDefinitionKey } = decision;
      for (const body of [{ decisionDefinitionId: 'rate' }, { decisionDefinitionKey }]) {
        const answer = await api.ok('POST', 'decision-definitions/evaluation', body);
        assert.deepEqual(
          [answer.output, answer.decisionDefinitionVersion, answer.decisionDefinitionKey],
          ['3', 3, decisionDefinitionKey],
        );
      }
    });

    test('concurrent uploads on two replicas get different numbers', async () => {
      const all = await Promise.all(
        [1, 2, 3, 4].map((n) => upload(model('x', `x${n}`), n % 2 ? api : other)),
      );
      assert.deepEqual(all.map(([[number]]) => number).sort(), [1, 2, 3, 4]);
    });

    test('a package that records no versions has the number of its deployment, from which an upload counts on', async () => {
      const camunda7 = new CamundaRest(engines[0]);
      await camunda7.deploy({ ...model('o', 'o1'), ...model('q', 'q1') });
      await camunda7.deploy(model('o', 'o2'));
      assert.equal((await startVersion('o', 1)).status, 400);
      const counted = await listed('q');
      assert.deepEqual(
        counted.map(([number]) => number),
        [1, 2],
      );
      assert.equal((await upload(model('o', 'o3')))[0][0], 3);
      assert.deepEqual(await listed('q'), counted);
      assert.deepEqual(shown((await start({ processDefinitionKey: counted[1][1] })).body), counted[1]);
    });
  });
}
