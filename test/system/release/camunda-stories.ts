/** Models, instances and locks that were made through the Camunda 7 and 8 APIs. */
import assert from 'node:assert/strict';
import { flows } from '../../support/packages.ts';
import { inEdition, packageOf, type Client, type Story } from './story.ts';

const CENTURY_MS = 36_500 * 86_400_000;

/** A task, then a wait for the message `<id>-paid`. */
function upload(field: string, id: string, namespace: string, task: string, subscription = ''): FormData {
  const xml = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" ${namespace} id="defs" targetNamespace="urn:test">
  <message id="paid" name="${id}-paid">${subscription}</message>
  <process id="${id}" isExecutable="true">
    <startEvent id="start"/>${task}<receiveTask id="wait" messageRef="paid"/><endEvent id="end"/>
    ${flows('start -> task', 'task -> wait', 'wait -> end')}
  </process>
</definitions>`;
  const form = new FormData();
  form.append(field, new Blob([xml]), `${id}.bpmn`);
  return form;
}

const startIn8 = (client: Client, processDefinitionId: string, more = {}) =>
  client.post('/v2/process-instances', { processDefinitionId, tenantId: 'acme', ...more });

async function activate(client: Client, type: string, timeout = 300_000) {
  const activation = { type, tenantIds: ['acme'], timeout, maxJobsToActivate: 1 };
  return (await client.post('/v2/jobs/activation', activation)).jobs[0];
}

const LOCALS_MODEL = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="defs" targetNamespace="urn:test">
  <process id="locals" isExecutable="true">
    <startEvent id="start"/>${flows('start -> task')}
    <serviceTask id="task"><extensionElements><zeebe:taskDefinition type="locals"/></extensionElements></serviceTask>
  </process>
</definitions>`;

/** The package records the version as an upload under edition 5 does. */
const inVersion = (number: number, name = 'versions') => ({
  name,
  steps: ` [{ call: ${name}, input: { version: ${number} }, output: work }]`,
  files: {
    'package.yaml': `${inEdition(5, name)['package.yaml']}\nversions: { process ${name}: { number: ${number} } }`,
  },
});

export const camundaStories: readonly Story[] = [
  {
    name: 'camunda7',
    begin: async (client) => {
      const namespace = 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"';
      const task = '<serviceTask id="task" camunda:type="external" camunda:topic="camunda7"/>';
      await client.post('/engine-rest/deployment/create', upload('upload', 'camunda7', namespace, task));
      const { id, definitionId } = await client.post('/engine-rest/process-definition/key/camunda7/start', {
        businessKey: 'B-7',
        variables: { amount: { type: 'Integer', value: 7 } },
      });
      const topics = [{ topicName: 'camunda7', lockDuration: CENTURY_MS }];
      const request = { workerId: 'worker', maxTasks: 1, asyncResponseTimeout: 10_000, topics };
      const [locked] = await client.post('/engine-rest/external-task/fetchAndLock', request);
      return { id, definitionId, taskId: locked.id };
    },
    finish: async (client, { id, definitionId, taskId }) => {
      const [found] = await client.get('/engine-rest/process-instance?businessKey=B-7');
      assert.deepEqual([found.id, found.definitionId], [id, definitionId]);
      const variables = { score: { type: 'Integer', value: 70 } };
      await client.post(`/engine-rest/external-task/${taskId}/complete`, { workerId: 'worker', variables });
      await client.post('/engine-rest/message', { messageName: 'camunda7-paid', businessKey: 'B-7' });
    },
    variables: { businessKey: 'B-7', amount: 7, score: 70 },
  },
  {
    name: 'camunda8',
    begin: async (client) => {
      const namespace = 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';
      const task = `<serviceTask id="task"><extensionElements><zeebe:taskDefinition type="camunda8"/></extensionElements></serviceTask>`;
      const subscription =
        '<extensionElements><zeebe:subscription correlationKey="=orderId"/></extensionElements>';
      await client.post('/v2/deployments', upload('resources', 'camunda8', namespace, task, subscription));
      const start = { processDefinitionId: 'camunda8', variables: { orderId: 'O-8' } };
      const { processInstanceKey } = await client.post('/v2/process-instances', start);
      const activation = { type: 'camunda8', timeout: CENTURY_MS, maxJobsToActivate: 1 };
      const { jobs } = await client.post('/v2/jobs/activation', activation);
      const { id } = await client.first('/sutra/instances?processId=camunda8', 'instances');
      return { id, processInstanceKey, jobKey: jobs[0].jobKey };
    },
    finish: async (client, { processInstanceKey, jobKey }) => {
      // A long key of an earlier release still finds its instance, whose answer has the short one.
      const shown = await client.get(`/v2/process-instances/${processInstanceKey}`);
      assert.equal(shown.state, 'ACTIVE');
      await client.post(`/v2/jobs/${jobKey}/completion`, { variables: { score: 80 } });
      const message = { name: 'camunda8-paid', correlationKey: 'O-8', variables: { paid: true } };
      assert.equal(
        (await client.post('/v2/messages/correlation', message)).processInstanceKey,
        shown.processInstanceKey,
      );
    },
    variables: { orderId: 'O-8', score: 80, paid: true },
  },
  {
    name: 'short-keys',
    format: 5,
    steps: ' [{ call: short-keys, output: rating }]',
    files: inEdition(5, 'short-keys'),
    begin: async (client) => {
      const { processInstanceKey, processDefinitionKey } = await startIn8(client, 'short-keys');
      const { jobKey } = await activate(client, 'short-keys', CENTURY_MS);
      const keys = { processInstanceKey, processDefinitionKey, jobKey };
      assert.ok(Object.values(keys).every((key) => BigInt(key) < 2n ** 63n));
      return { id: (await client.first('/sutra/instances?processId=short-keys', 'instances')).id, ...keys };
    },
    finish: async (client, { processInstanceKey, processDefinitionKey, jobKey }) => {
      const shown = await client.get(`/v2/process-instances/${processInstanceKey}`);
      assert.deepEqual(
        [shown.processInstanceKey, shown.processDefinitionKey],
        [processInstanceKey, processDefinitionKey],
      );
      await client.post(`/v2/jobs/${jobKey}/completion`, { variables: { score: 80 } });
    },
    variables: { rating: { score: 80 } },
  },
  {
    ...inVersion(7),
    format: 5,
    begin: async (client) => {
      const id = await client.start();
      await client.deploy(packageOf(inVersion(8)));
      return { id };
    },
    finish: async (client) => {
      assert.deepEqual((await client.work()).body, { version: 7 });
      // Only the stored versions lead to a deployment that is no longer the active one.
      const started = await startIn8(client, 'versions', { processDefinitionVersion: 7 });
      assert.deepEqual([started.processDefinitionVersion, (await client.work()).body], [7, { version: 7 }]);
      assert.equal((await startIn8(client, 'versions')).processDefinitionVersion, 8);
      assert.deepEqual((await client.work()).body, { version: 8 });
    },
    variables: { work: { done: true } },
  },
  {
    ...inVersion(1, 'deleted'),
    format: 5,
    begin: async (client) => {
      const { processDefinitionKey } = await startIn8(client, 'deleted');
      await client.work();
      await client.deploy(packageOf(inVersion(2, 'deleted')));
      await client.post(`/v2/resources/${processDefinitionKey}/deletion`);
      return { id: await client.start() };
    },
    finish: async (client) => {
      await assert.rejects(startIn8(client, 'deleted', { processDefinitionVersion: 1 }), /"status":404/);
      assert.deepEqual((await client.work()).body, { version: 2 });
    },
    variables: { work: { done: true } },
  },
  {
    name: 'locals',
    format: 5,
    files: { ...inEdition(5, 'locals'), 'bpmn/locals.bpmn': LOCALS_MODEL },
    begin: async (client) => {
      const id = await client.start({ page: 1 });
      const { jobKey } = await activate(client, 'locals');
      await client.post(`/v2/jobs/${jobKey}/failure`, { retries: 2, variables: { page: 7 } });
      return { id };
    },
    finish: async (client) => {
      const { jobKey, variables } = await activate(client, 'locals');
      assert.deepEqual(variables, { page: 7 });
      await client.post(`/v2/jobs/${jobKey}/completion`);
    },
    variables: { page: 1 },
  },
];
