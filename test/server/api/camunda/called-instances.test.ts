/** A called process is an instance of its own in the APIs of Camunda 7 and 8. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { purgeInstances } from '../../../../engine/store/maintenance/purge.ts';
import { compileVendor } from '../../../definitions/vendors/vendor-file.ts';
import { testDatabases } from '../../../support/database.ts';
import {
  chain,
  clientOf,
  deployModels,
  eight,
  element,
  external,
  job,
  seven,
  typed,
} from './small-models.ts';
import { startCamunda8 } from './v8/fixture.ts';

const each = (collection) =>
  `<bpmn:multiInstanceLoopCharacteristics camunda:collection="${collection}" camunda:elementVariable="item"/>`;
const call = (id, called, mappings, loop = '') =>
  element('callActivity', id, `calledElement="${called}"`, mappings, loop);
const KEYED = '<camunda:in businessKey="${item}"/><camunda:in source="item" target="own"/>';
const ALL = '<camunda:in variables="all"/><camunda:out variables="all"/>';
const SELF =
  '<camunda:inputOutput><camunda:inputParameter name="self">${execution.processInstanceId}</camunda:inputParameter></camunda:inputOutput>';

const sevens = [
  seven(
    'claim',
    'c',
    call('c', 'review', `${KEYED}<camunda:out variables="all"/>`) + chain('c', 'pay') + external('pay'),
  ),
  seven(
    'review',
    'look',
    element('serviceTask', 'look', 'camunda:type="external" camunda:topic="look"', SELF) +
      chain('look', 'sign') +
      element('userTask', 'sign'),
  ),
  seven('batch', 'c', call('c', 'review', KEYED, each('items')) + chain('c', 'sum') + external('sum')),
  seven('post', 'c', call('c', 'letter', KEYED, each('items'))),
  seven(
    'letter',
    'r',
    element('receiveTask', 'r', 'messageRef="m"') + chain('r', 'read') + external('read'),
    '<bpmn:message id="m" name="reply"/>',
  ),
  seven(
    'nest',
    'g',
    element('exclusiveGateway', 'g', 'default="g-leaf"') +
      '<bpmn:sequenceFlow id="on" sourceRef="g" targetRef="c"><bpmn:conditionExpression>${depth > 0}</bpmn:conditionExpression></bpmn:sequenceFlow>' +
      call('c', 'nest', '<camunda:in sourceExpression="${depth - 1}" target="depth"/>') +
      chain('g', 'leaf') +
      external('leaf'),
  ),
  seven('sender', 'c', call('c', 'alarm', ALL)),
  seven('alarm', 'ring', external('ring'), '<bpmn:signal id="x" name="alarm"/>').replace(
    '<bpmn:startEvent id="s"/>',
    '<bpmn:startEvent id="s"><bpmn:signalEventDefinition signalRef="x"/></bpmn:startEvent>',
  ),
];
const eights = [
  eight(
    'order',
    'c',
    element('callActivity', 'c', '', '<zeebe:calledElement processId="ship"/>') +
      chain('c', 'bill') +
      job('bill'),
  ),
  eight(
    'ship',
    'pack',
    job('pack') +
      element('receiveTask', 'r', 'messageRef="m"') +
      element('userTask', 'u', '', '<zeebe:userTask/>') +
      chain('pack', 'r', 'u'),
    '<bpmn:message id="m" name="shipped"><bpmn:extensionElements><zeebe:subscription correlationKey="=key"/></bpmn:extensionElements></bpmn:message>',
  ),
];

for (const target of testDatabases()) {
  describe(`called instances on ${target.name}`, () => {
    let engine, api, database;
    before(async () => {
      database = await target.open();
      engine = await startCamunda8(database, { SUTRA_COMPAT_CAMUNDA7: 'true' });
      api = clientOf(engine);
      await deployModels(engine, 'seven', sevens);
      await deployModels(engine, 'eight', eights);
    });
    after(() => engine.stop());

    const valueOf = async (id, name) =>
      (await api.rest('GET', `process-instance/${id}/variables/${name}`)).value;
    const statusOf = async (id) => (await api.send('GET', `/engine-rest/process-instance/${id}`)).status;
    const list = (query) => api.ids(`process-instance?${query}`);
    const items = (values) => ({ variables: { items: { type: 'Json', value: JSON.stringify(values) } } });

    test('has its own id, definition, key, variables and tasks, until it ends', async () => {
      const root = await api.start('claim', { item: 'r-1', own: 'caller' }, { businessKey: 'c-1' });
      const [task] = await api.take('look');
      const id = task.processInstanceId;
      assert.notEqual(id, root);
      assert.deepEqual([task.businessKey, task.executionId, task.variables.self.value], ['r-1', id, id]);
      const shown = await api.rest('GET', `process-instance/${id}`);
      assert.deepEqual([shown.definitionId, shown.businessKey], [task.processDefinitionId, 'r-1']);
      for (const query of [
        `superProcessInstance=${root}`,
        'businessKey=r-1',
        'processDefinitionKey=review',
        'leafProcessInstances=true',
        'variables=own_eq_r-1',
      ])
        assert.deepEqual(await list(query), [id], query);
      for (const query of [`subProcessInstance=${id}`, 'businessKey=c-1', 'rootProcessInstances=true'])
        assert.deepEqual(await list(query), [root], query);
      assert.deepEqual(await api.ids(`external-task?processInstanceId=${id}`), [task.id]);
      assert.deepEqual(await api.ids(`external-task?processInstanceId=${root}`), []);

      await api.rest('PUT', `process-instance/${id}/variables/own`, { value: 'called' });
      assert.deepEqual([await valueOf(id, 'own'), await valueOf(root, 'own')], ['called', 'caller']);
      assert.equal(
        (await api.send('GET', `/engine-rest/process-instance/${root}/variables/self`)).status,
        404,
      );

      await api.complete(task);
      assert.deepEqual(await api.ids(`task?processInstanceId=${root}`), []);
      const [sign] = await api.rest('GET', `task?processInstanceId=${id}`);
      assert.equal(sign.processInstanceId, id);
      await api.rest('POST', `task/${sign.id}/complete`, {});
      const [pay] = await api.take('pay');
      assert.deepEqual(
        [pay.processInstanceId, pay.businessKey, pay.variables.businessKey.value],
        [root, 'c-1', 'c-1'],
      );
      assert.equal(await statusOf(id), 404);
      assert.equal(
        (await api.send('PUT', `/engine-rest/process-instance/${id}/variables/own`, { value: 1 })).status,
        404,
      );
      await api.complete(pay);
    });

    test('each run of a wide loop is one, and can be written and cancelled alone', async () => {
      const root = await api.start('batch', {}, items(Array.from({ length: 103 }, (_, n) => `b-${n}`)));
      const ids = await list(`superProcessInstance=${root}`);
      assert.equal(ids.length, 103);
      const [last] = await list('businessKey=b-102');
      await api.rest('PUT', `process-instance/${last}/variables/own`, { value: 'far' });
      assert.equal(await valueOf(last, 'own'), 'far');
      await api.rest('DELETE', `process-instance/${last}`);
      assert.equal((await list(`superProcessInstance=${root}`)).length, 102);
      await api.rest('DELETE', `process-instance/${root}`);
      assert.deepEqual(await list('processDefinitionKey=review'), []);

      await api.start('batch', {}, items(['x', 'y']));
      await api.rest('DELETE', `process-instance/${(await list('businessKey=x'))[0]}`);
      const tasks = await api.take('look');
      assert.deepEqual(
        tasks.map(({ businessKey }) => businessKey),
        ['y'],
      );
      await api.complete(tasks[0]);
      await api.rest('POST', `task/${(await api.ids('task'))[0]}/complete`, {});
      assert.equal((await api.take('sum')).length, 1);
    });

    test('a message finds it by its id, key or variables, and not by its caller’s', async () => {
      const root = await api.start('post', {}, { ...items(['a', 'b', 'c', 'd']), businessKey: 'z' });
      const [[a], [b], [c], [d]] = await Promise.all(
        ['a', 'b', 'c', 'd'].map((key) => list(`businessKey=${key}`)),
      );
      assert.equal((await api.rest('GET', `process-instance/${root}`)).businessKey, 'z');
      const correlate = async (by) => {
        const { status, body } = await api.send('POST', '/engine-rest/message', {
          messageName: 'reply',
          resultEnabled: true,
          ...by,
        });
        return status === 200 ? body.map(({ execution }) => execution.processInstanceId) : status;
      };
      for (const by of [{ businessKey: 'z' }, { processInstanceId: root }, {}])
        assert.equal(await correlate(by), 400);
      assert.deepEqual(await correlate({ businessKey: 'd' }), [d]);
      assert.deepEqual(await correlate({ processInstanceId: c }), [c]);
      assert.deepEqual(await correlate({ correlationKeys: typed({ own: 'b' }) }), [b]);
      assert.deepEqual((await api.take('read')).map(({ businessKey }) => businessKey).sort(), [
        'b',
        'c',
        'd',
      ]);
      assert.deepEqual(await correlate({ all: true }), [a]);
    });

    test('recursive calls make a chain, which ends as a whole when its only leaf is cancelled', async () => {
      const chained = [await api.start('nest', { depth: 3 })];
      for (const depth of [2, 1, 0]) {
        const [id] = await list(`superProcessInstance=${chained.at(-1)}`);
        assert.equal(await valueOf(id, 'depth'), depth);
        chained.push(id);
      }
      const [task] = await api.take('leaf');
      assert.equal(task.processInstanceId, chained[3]);
      await api.rest('POST', `external-task/${task.id}/failure`, { workerId: 'w', retries: 0 });
      assert.deepEqual((await list('withIncident=true')).sort(), [chained[0], chained[3]].sort());
      await api.rest('DELETE', `process-instance/${chained[3]}`);
      assert.deepEqual(await Promise.all(chained.map(statusOf)), [404, 404, 404, 404]);
    });

    test('a lone start event with a trigger is where a start by key, or a call, begins', async () => {
      const id = await api.start('alarm', {}, { businessKey: 'by-key' });
      await api.start('sender', {}, { businessKey: 'not passed' });
      const tasks = await api.take('ring');
      assert.deepEqual(
        tasks.map((task) => [task.processInstanceId === id, task.businessKey]),
        [
          [true, 'by-key'],
          [false, null],
        ],
      );
    });

    test('in Camunda 8 it has a key and a parent, and only its root is cancelled', async () => {
      const root = (
        await api.ok('POST', '/v2/process-instances', {
          processDefinitionId: 'order',
          variables: { key: 'k' },
        })
      ).processInstanceKey;
      const [{ jobKey, processInstanceKey: key, rootProcessInstanceKey }] = await api.jobs('pack');
      assert.deepEqual([key === root, rootProcessInstanceKey], [false, root]);
      const shown = await api.ok('GET', `/v2/process-instances/${key}`);
      assert.deepEqual(
        [shown.processDefinitionId, shown.parentProcessInstanceKey, shown.state],
        ['ship', root, 'ACTIVE'],
      );
      assert.equal((await api.send('POST', `/v2/process-instances/${key}/cancellation`)).status, 409);
      await api.ok('POST', `/v2/jobs/${jobKey}/completion`, {});
      assert.equal(
        (await api.ok('POST', '/v2/messages/correlation', { name: 'shipped', correlationKey: 'k' }))
          .processInstanceKey,
        key,
      );
      const search = async (processInstanceKey) =>
        (await api.ok('POST', '/v2/user-tasks/search', { filter: { processInstanceKey } })).items;
      assert.deepEqual(await search(root), []);
      const [task] = await search(key);
      assert.equal(task.processInstanceKey, key);
      await api.ok('POST', `/v2/user-tasks/${task.userTaskKey}/completion`, {});
      assert.equal((await api.ok('GET', `/v2/process-instances/${key}`)).state, 'COMPLETED');

      await api.ok('POST', `/v2/process-instances/${root}/cancellation`);
      await purgeInstances(database, 0, 100);
      assert.equal((await api.send('GET', `/v2/process-instances/${key}`)).status, 404);
    });

    test('it keeps its id and key when its root is migrated', async () => {
      const root = await api.start('claim', { item: 'moved' });
      const [id] = await list('businessKey=moved');
      await deployModels(engine, 'seven', sevens, '2');
      const [{ id: definitionId, deploymentId }] = await api.rest(
        'GET',
        'process-definition?key=review&latestVersion=true',
      );
      const migrated = await engine.post(`/admin/instances/${root}/migrate`, { deploymentId });
      assert.equal(migrated.status, 200, JSON.stringify(migrated.body));
      assert.deepEqual(await list(`businessKey=moved&processDefinitionId=${definitionId}`), [id]);
      assert.equal((await api.take('look'))[0].processInstanceId, id);
    });
  });
}
