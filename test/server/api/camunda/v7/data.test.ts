/** Data as clients of Camunda 7 send and read it, through a running engine. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../../../support/database.ts';
import { TestEngine } from '../../../../support/engine.ts';
import { CamundaRest, camundaModel, externalTask, inARow } from './engine-rest.ts';

const object = (objectTypeName, content, serializationDataFormat = 'application/json') => ({
  type: 'Object',
  value: JSON.stringify(content),
  valueInfo: { objectTypeName, serializationDataFormat },
});
const extensions = (inside) => `<bpmn:extensionElements>${inside}</bpmn:extensionElements>`;
const parameters = (kind, values) =>
  extensions(
    `<camunda:inputOutput>${Object.entries(values)
      .map(([name, text]) => `<camunda:${kind}Parameter name="${name}">${text}</camunda:${kind}Parameter>`)
      .join('')}</camunda:inputOutput>`,
  );
const forEach = (collection, isSequential = false) =>
  `<bpmn:multiInstanceLoopCharacteristics isSequential="${isSequential}" camunda:collection="${collection}" camunda:elementVariable="item"/>`;
const valuesOf = ({ variables }) =>
  Object.fromEntries(Object.entries(variables).map(([name, { value }]) => [name, value]));

/** After the task `<id>`, the task `<id>-yes` or `<id>-no`. */
const choice = (
  id,
  condition,
  inside = '',
) => `<bpmn:startEvent id="start"/>${externalTask('ask', id, inside)}
  ${externalTask('yes', `${id}-yes`)}<bpmn:serviceTask id="no" camunda:type="external" camunda:topic="${id}-no"/>
  <bpmn:exclusiveGateway id="which" default="to-no"/>
  <bpmn:sequenceFlow id="to-ask" sourceRef="start" targetRef="ask"/>
  <bpmn:sequenceFlow id="to-which" sourceRef="ask" targetRef="which"/>
  <bpmn:sequenceFlow id="to-no" sourceRef="which" targetRef="no"/>
  <bpmn:sequenceFlow id="to-yes" sourceRef="which" targetRef="yes">
    <bpmn:conditionExpression xsi:type="bpmn:tFormalExpression">${condition}</bpmn:conditionExpression>
  </bpmn:sequenceFlow>`;

for (const target of testDatabases()) {
  let database;
  let engine;
  let rest;
  const open = async () => {
    database = await target.open();
    engine = await TestEngine.start({
      database,
      env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
    });
    rest = new CamundaRest(engine);
  };
  const close = async () => {
    await engine.stop();
    await database.close();
  };
  const deploy = (processes) =>
    rest.deploy(
      Object.fromEntries(
        Object.entries(processes).map(([id, inside]) => [`${id}.bpmn`, camundaModel({ [id]: inside })]),
      ),
    );
  const fetchAll = (topics, more = {}, asyncResponseTimeout = 10_000) =>
    rest.post('external-task/fetchAndLock', {
      workerId: 'w',
      maxTasks: 10,
      asyncResponseTimeout,
      topics: [topics].flat().map((topicName) => ({ topicName, lockDuration: 60_000, ...more })),
    });
  const report = (task, verb, fields) =>
    rest.post(`external-task/${task.id}/${verb}`, { workerId: 'w', ...fields }, 204);
  const hasIncident = async ({ id }) =>
    (await rest.get(`process-instance/count?withIncident=true&processInstanceIds=${id}`)).count === 1;

  describe(`data of Camunda 7 on ${target.name}`, () => {
    before(open);
    after(close);

    it('shows a map to conditions, gives it back as it came, and fails on one that only Java can read', async () => {
      await deploy({ gift: choice('gift', '${!empty options.GIFT and options.GIFT}') });
      const options = object('java.util.HashMap', { GIFT: true });
      const { id } = await rest.start('gift');
      await rest.complete(await rest.fetchTask('gift'), { options });
      const [next] = await fetchAll(['gift-yes', 'gift-no']);
      assert.deepEqual([next.activityId, next.variables.options], ['yes', options]);
      const read = await rest.get(`process-instance/${id}/variables/options?deserializeValue=true`);
      assert.deepEqual(read, { ...options, value: { GIFT: true } });

      const java = object('java.util.HashMap', 'rO0AB', 'application/x-java-serialized-object');
      const second = await rest.start('gift', { variables: { options: java } });
      await rest.complete((await fetchAll('gift'))[0]);
      assert.equal(await hasIncident(second), true);
    });

    it('keeps the class of an Object through mappings, calls and loops, and counts runs from 0', async () => {
      const mapped = extensions(
        '<camunda:in source="item" target="parcel"/><camunda:in source="loopCounter" target="index"/>' +
          '<camunda:in sourceExpression="${loopCounter}" target="loopCounter"/>' +
          '<camunda:in sourceExpression="${item.tags}" target="tags"/><camunda:in source="parcels" target="all"/>',
      );
      await deploy({
        ship: inARow({
          each: `<bpmn:callActivity id="each" calledElement="label">${mapped}${forEach('parcels', true)}</bpmn:callActivity>`,
        }),
        label: inARow({ print: externalTask('print', 'label', parameters('input', { copy: '${parcel}' })) }),
      });
      const parcels = object('java.util.ArrayList<com.example.Parcel>', [{ tags: ['a'] }]);
      await rest.start('ship', { variables: { parcels } });
      const { variables } = await rest.fetchTask('label');
      const parcel = object('com.example.Parcel', { tags: ['a'] });
      const zero = { type: 'Integer', value: 0, valueInfo: {} };
      assert.deepEqual(variables, {
        parcel,
        copy: parcel,
        all: parcels,
        tags: object('java.util.ArrayList', ['a']),
        index: zero,
        loopCounter: zero,
      });
    });

    it('tells workers and mappings the counts of a loop, and takes back a loopCounter that a worker repeats', async () => {
      const mappings = extensions(
        '<camunda:inputOutput><camunda:inputParameter name="label">${loopCounter + 1} of ${nrOfInstances}</camunda:inputParameter>' +
          '<camunda:outputParameter name="last">${loopCounter}</camunda:outputParameter></camunda:inputOutput>',
      );
      await deploy({
        count: inARow({
          each: externalTask('each', 'count', mappings + forEach('${items}', true)),
          rest: externalTask(
            'rest',
            'counted',
            '<bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>${n}</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>',
          ),
        }),
      });
      await rest.start('count', { variables: { items: { value: ['a', 'b'] }, n: { value: '3' } } });
      for (const index of [0, 1]) {
        const task = await rest.fetchTask('count');
        const { loopCounter, nrOfInstances, nrOfCompletedInstances, label } = valuesOf(task);
        assert.deepEqual(
          [loopCounter, nrOfInstances, nrOfCompletedInstances, label],
          [index, 2, index, `${index + 1} of 2`],
        );
        await rest.complete(task, { loopCounter: task.variables.loopCounter });
      }
      const runs = (await fetchAll('counted')).map(valuesOf);
      assert.deepEqual(runs.map(({ loopCounter, last }) => `${loopCounter} ${last}`).toSorted(), [
        '0 1',
        '1 1',
        '2 1',
      ]);
    });

    it('leaves a variable of the user alone that is called loopCounter', async () => {
      await deploy({ own: choice('own', '${loopCounter == 1}') });
      await rest.start('own', { variables: { loopCounter: { value: 0 } } });
      const task = await rest.fetchTask('own');
      await rest.complete(task, { loopCounter: { value: task.variables.loopCounter.value + 1 } });
      const [next] = await fetchAll(['own-yes', 'own-no']);
      assert.deepEqual([next.activityId, valuesOf(next)], ['yes', { loopCounter: 1 }]);
    });

    it('keeps local variables to their task, also over an incident in its mappings', async () => {
      const outputs = parameters('output', {
        answer: '${status}',
        total: '${amount * factor}',
        kind: '${event}',
      });
      await deploy({ check: choice('check', "${status == 'seen'}", outputs) });
      const started = await rest.start('check', {
        variables: { factor: { value: 'none' }, event: { value: 'e' } },
      });
      await report(await rest.fetchTask('check'), 'complete', {
        variables: { status: { value: 'seen' } },
        localVariables: { status: { value: 'declined' }, amount: { value: 4 } },
      });
      assert.equal(await hasIncident(started), true);
      await rest.send('PUT', `process-instance/${started.id}/variables/factor`, { value: '2' });
      const retried = await fetch(`${engine.url}/admin/instances/${started.id}/retry`, { method: 'POST' });
      assert.equal(retried.status, 200, await retried.text());
      assert.deepEqual(valuesOf(await rest.fetchTask('check-yes')), {
        factor: '2',
        event: 'e',
        status: 'seen',
        answer: 'declined',
        total: 8,
        kind: 'e',
      });
    });

    it('has null for retries until a worker or an operator sets them, and takes numbers for strings', async () => {
      await deploy({ fail: inARow({ work: externalTask('work', 'fail') }) });
      await rest.start('fail', { businessKey: 17 });
      const task = await rest.fetchTask('fail');
      const retries = async () => (await rest.get(`external-task/${task.id}`)).retries;
      assert.deepEqual([task.retries, await retries(), task.businessKey], [null, null, '17']);
      await rest.post(`external-task/${task.id}/unlock`, null, 204);
      await rest.post(`external-task/${task.id}/lock`, { workerId: '0', lockDuration: '60000' }, 204);
      assert.equal(await retries(), null);
      await report(task, 'failure', { workerId: 0, errorMessage: 500, retries: '3' });
      const again = await rest.fetchTask('fail');
      assert.deepEqual([again.retries, again.errorMessage], [3, '500']);

      const { id } = await rest.start('fail');
      const [listed] = await rest.get(`external-task?processInstanceId=${id}`);
      await rest.send('PUT', `external-task/${listed.id}/retries`, { retries: 3 });
      assert.equal((await rest.fetchTask('fail')).retries, 3);
    });

    it('answers with the properties, version tag and local variables of the model when asked', async () => {
      const inside = extensions(
        '<camunda:properties><camunda:property name="template" value="invoice"/><camunda:property name="bare"/></camunda:properties>' +
          '<camunda:inputOutput><camunda:inputParameter name="own">x</camunda:inputParameter></camunda:inputOutput>',
      );
      const model = camundaModel({ tagged: inARow({ work: externalTask('work', 'tagged', inside) }) });
      await rest.deploy({
        'tagged.bpmn': model.replace('isExecutable', 'camunda:versionTag="2.1" isExecutable'),
      });
      const variables = { list: object('java.util.ArrayList', [1]) };
      await rest.start('tagged', { variables });
      assert.deepEqual(await fetchAll('tagged', { processDefinitionVersionTag: '2.2' }, 0), []);
      const [task] = await fetchAll('tagged', {
        processDefinitionVersionTag: '2.1',
        includeExtensionProperties: true,
        localVariables: true,
      });
      assert.deepEqual(
        [task.processDefinitionVersionTag, task.extensionProperties, valuesOf(task)],
        ['2.1', { template: 'invoice', bare: null }, { own: 'x' }],
      );
      await rest.start('tagged', { variables });
      const [other] = await fetchAll('tagged', { deserializeValues: true });
      assert.deepEqual([other.extensionProperties, valuesOf(other)], [{}, { list: [1], own: 'x' }]);
      const count = async (query) =>
        (await rest.get(`process-definition/count?keyLike=tag%25&${query}`)).count;
      const queries = [
        'versionTag=2.1',
        'versionTagLike=2._%25',
        'versionTagLike=3%25',
        'withoutVersionTag=true',
        'nameLike=The%25',
      ];
      assert.deepEqual(await Promise.all(queries.map(count)), [1, 1, 0, 0, 1]);
    });

    it('takes and gives the media type of a file under the names of both clients', async () => {
      await deploy({ file: inARow({ work: externalTask('work', 'file') }) });
      const valueInfo = { filename: 'a.txt', mimeType: 'text/plain' };
      const { id } = await rest.start('file', {
        variables: { doc: { type: 'File', value: 'aGk=', valueInfo } },
      });
      assert.deepEqual((await rest.fetchTask('file')).variables.doc.valueInfo, {
        ...valueInfo,
        mimetype: 'text/plain',
      });
      const { headers } = await rest.call('GET', `process-instance/${id}/variables/doc/data`);
      assert.equal(headers.get('content-type'), 'text/plain');
    });
  });
}
