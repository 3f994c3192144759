/** The user task calls of both Camunda APIs. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { node, zeebeFile } from '../../../definitions/vendors/vendor-file.ts';
import { anyDatabase } from '../../../support/database.ts';
import { CamundaRest, camundaModel, inARow } from '../camunda/v7/engine-rest.ts';
import { clientFor, deploy, refusalOf, startCamunda8 } from '../camunda/v8/fixture.ts';
import { act, list } from './fixture.ts';

const form = { id: 'check', type: 'default', components: [{ type: 'checkbox', key: 'isFine' }] };

for (const target of anyDatabase()) {
  describe(`user tasks through the Camunda APIs on ${target.name}`, () => {
    let database, engine;
    before(async () => {
      database = await target.open();
      engine = await startCamunda8(database, { SUTRA_COMPAT_CAMUNDA7: 'true' });
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    test('Camunda 7: query, claim, read the form and complete', async () => {
      const rest = new CamundaRest(engine);
      const model = inARow({
        ask: `<bpmn:userTask id="ask" name="Ask" camunda:candidateGroups="sales" camunda:dueDate="2030-01-01T00:00:00"
          camunda:formKey="camunda-forms:deployment:a.form"/>`,
        rate: `<bpmn:userTask id="rate"><bpmn:extensionElements><camunda:formData><camunda:formField id="stars" type="long">
          <camunda:validation><camunda:constraint name="max" config="5"/></camunda:validation>
          </camunda:formField></camunda:formData></bpmn:extensionElements></bpmn:userTask>`,
      });
      await rest.deploy({ 'seven.bpmn': camundaModel({ seven: model }), 'a.form': JSON.stringify(form) });
      const started = await rest.post('process-definition/key/seven/start', {
        variables: { n: { value: 1 } },
      });
      const [task] = await rest.get('task?candidateGroup=sales&sortBy=dueDate&sortOrder=asc');
      assert.deepEqual(
        [task.name, task.taskDefinitionKey, task.processInstanceId, task.processDefinitionId, task.due],
        ['Ask', 'ask', started.id, started.definitionId, '2030-01-01T00:00:00.000+0000'],
      );
      const path = `task/${task.id}`;
      await rest.post(`${path}/claim`, { userId: 'ann' }, 204);
      assert.equal(
        (await rest.refused('POST', `${path}/claim`, { userId: 'bob' })).type,
        'TaskAlreadyClaimedException',
      );
      assert.deepEqual(await rest.get('task/count?candidateGroup=sales'), { count: 0 });
      assert.deepEqual(await rest.post('task', { assignee: 'ann' }), [{ ...task, assignee: 'ann' }]);
      assert.deepEqual(
        (await rest.get(`${path}/identity-links`)).map(({ type }) => type),
        ['assignee', 'candidate'],
      );
      assert.deepEqual(await rest.get(`${path}/deployed-form`), form);
      assert.equal((await rest.get(`${path}/form-variables`)).n.value, 1);
      assert.equal((await rest.refused('GET', 'task?owner=ann')).status, 400);

      await rest.post(`${path}/complete`, { variables: { big: { value: 2, type: 'Long' } } }, 204);
      assert.equal((await rest.refused('GET', path)).status, 404);
      const [rate] = await list(engine, `instanceId=${started.id}`);
      assert.equal((await rest.get(`task/${rate.id}/variables`)).big.type, 'Long');
      assert.match(
        (await act(engine, rate, 'complete', { variables: { stars: 6 } })).body.detail,
        /stars must be at most 5/,
      );
      await rest.post(`task/${rate.id}/submit-form`, { variables: { stars: { value: 5 } } }, 204);
      assert.equal((await engine.instance(started.id)).status, 'completed');
    });

    test('Camunda 7: an answer is hidden if its form names a secret, although nobody checks that form', async () => {
      const rest = new CamundaRest(engine);
      const declared =
        '<bpmn:extensionElements><q:variables xmlns:q="urn:sutra:q:1.0"><q:variable name="pin" sensitive="true"/></q:variables></bpmn:extensionElements>';
      const asking = (field: string): string => `<bpmn:userTask id="${field}Task"><bpmn:extensionElements>
        <camunda:formData><camunda:formField id="${field}" type="string"/></camunda:formData>
        </bpmn:extensionElements></bpmn:userTask>`;
      const steps = inARow({ nameTask: asking('name'), pinTask: asking('pin') });
      await rest.deploy({ 'safe.bpmn': camundaModel({ safe: declared + steps }) });
      const { id } = await rest.post('process-definition/key/safe/start', {});
      for (const name of ['first', 'second']) {
        const [task] = await list(engine, `instanceId=${id}`);
        await rest.post(`task/${task.id}/complete`, { variables: { [name]: { value: 'said' } } }, 204);
      }
      const { variables, hiddenBy } = await engine.instance(id);
      assert.deepEqual([variables.first, hiddenBy.second], ['said', 'pin']);
    });

    test("Camunda 8's client: search, assign, read the form and complete", async () => {
      const client = clientFor(engine.url);
      const extensions =
        '<zeebe:userTask/><zeebe:assignmentDefinition candidateGroups="=team"/><zeebe:formDefinition formId="check"/>';
      const xml = zeebeFile(node('userTask', 'name="Check"', extensions));
      await deploy(client, { name: 'p.bpmn', xml }, { name: 'check.form', xml: JSON.stringify(form) });
      const { processInstanceKey, processDefinitionKey } = await client.createProcessInstance({
        processDefinitionId: 'p',
        variables: { team: ['audit'] },
      });
      const now = { consistency: { waitUpToMs: 0 } };
      const search = async (filter) => (await client.searchUserTasks({ filter }, now)).items;
      const [task] = await search({ processDefinitionKey, state: 'CREATED', candidateGroup: 'audit' });
      assert.deepEqual(
        [task.name, task.processInstanceKey, task.priority],
        ['Check', processInstanceKey, 50],
      );
      const { userTaskKey } = task;

      await client.assignUserTask({ userTaskKey, assignee: 'ann' });
      const claim = { userTaskKey, assignee: 'bob', allowOverride: false };
      assert.equal((await refusalOf(client.assignUserTask(claim))).status, 409);
      assert.equal((await client.getUserTask({ userTaskKey }, now)).assignee, 'ann');
      await client.unassignUserTask({ userTaskKey });
      assert.deepEqual(await search({ processInstanceKey, assignee: { $exists: false } }), [task]);
      assert.deepEqual((await client.getUserTaskForm({ userTaskKey }, now)).schema, form);
      const { items } = await client.searchUserTaskVariables({ userTaskKey }, now);
      assert.deepEqual(
        items.map(({ name, value }) => [name, value]),
        [['team', '["audit"]']],
      );

      const [early, due, late] = [2029, 2030, 2031].map((year) => `${year}-01-01T00:00:00Z`);
      await client.updateUserTask({ userTaskKey, changeset: { dueDate: due } });
      for (const [dueDate, count] of [
        [{ $lt: late, $lte: early }, 0],
        [{ $gt: early, $gte: late }, 0],
        [{ $lt: late, $lte: due, $gt: early, $gte: due }, 1],
        [{ $gt: '2029-12-31T23:59:59.999999999Z', $lte: '2030-01-01T02:00:00.000123+02:00' }, 1],
      ])
        assert.equal((await search({ processInstanceKey, dueDate })).length, count, JSON.stringify(dueDate));

      await client.completeUserTask({ userTaskKey, variables: { isFine: true } });
      assert.deepEqual(await search({ processInstanceKey, state: 'CREATED' }), []);
      assert.equal((await refusalOf(client.completeUserTask({ userTaskKey }))).status, 404);
    });
  });
}
