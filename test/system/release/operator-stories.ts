/**
 * Release 0.3.0 was the first to store search terms, subject keys, shared task values, erased keys, operations, called
 * instances and the chain of the audit log. Release 0.5.0 added open erasures.
 */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { flows } from '../../support/packages.ts';
import { packageOf, type Json, type Story } from './story.ts';

/** A value of 2 KiB or more is stored once for the instance and its tasks. */
const order = { id: 'O-3', note: 'x'.repeat(5_000) };

const stepsReading = (field: string): string =>
  ` [{ call: strict-migration, input: { n: 1 } }, { set: { seen: =score.${field} } }]`;

const CALLING_MODEL = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="defs" targetNamespace="urn:test">
  <process id="outer" isExecutable="true">
    <startEvent id="start"/><endEvent id="end"/>
    <callActivity id="call" calledElement="inner">
      <extensionElements><camunda:in businessKey="B-inner"/><camunda:out source="score" target="score"/></extensionElements>
    </callActivity>
    ${flows('start -> call', 'call -> end')}
  </process>
  <process id="inner" isExecutable="true">
    <startEvent id="begin"/><serviceTask id="task" camunda:type="external" camunda:topic="inner"/>
    <sequenceFlow id="to-task" sourceRef="begin" targetRef="task"/>
  </process>
</definitions>`;

const stories: readonly Story[] = [
  {
    name: 'indexed',
    files: {
      'package.yaml': `labels: { tenant: acme, module: indexed, version: '1.0.0' }\nsearchable: [order.id]`,
      'templates/note.hbs': 'Order {{id}}',
      'flows/indexed.yaml': `variables:
  customerId: { subject-key: true }
steps:
  - { call: indexed, input: { order: =order } }
  - { render: note.hbs, input: { id: =order.id }, output: note }`,
    },
    begin: async (client) => ({ id: await client.start({ order, customerId: 'c-4711' }) }),
    finish: async (client, { id }) => {
      const { instances } = await client.get('/sutra/instances?module=indexed&variable=order.id&value=O-3');
      assert.deepEqual(
        instances.map((instance: Json) => instance.id),
        [id],
      );
      const subject = { keyId: 'acme', subjectName: 'customerId', value: 'c-4711', dryRun: true };
      const { status, body } = await client.request('POST', '/admin/subjects/erase', subject);
      // A database without an encryption key refuses every search for a subject.
      if (status !== 412) assert.deepEqual(body.instanceIds, [id]);
      assert.deepEqual((await client.work()).body, { order });
    },
    variables: { order, note: 'Order O-3' },
  },
  {
    name: 'erased',
    steps: ' [{ start: inbox, variable: order }, { call: erased }]',
    begin: async (client) => {
      const { instanceId } = await client.send({ n: 1 }, { 'idempotency-key': 'E-1' });
      await client.post(`/admin/instances/${instanceId}/erase`);
      return { erasedId: instanceId };
    },
    finish: async (client, { erasedId }) => {
      assert.equal((await client.send({ n: 1 }, { 'idempotency-key': 'E-1' })).duplicate, true);
      assert.equal((await client.request('GET', `/sutra/instances/${erasedId}`)).status, 404);
    },
  },
  {
    name: 'operation',
    steps: ' [{ call: operation, id: a, input: { n: 1 } }, { call: operation, id: b, input: { n: 2 } }]',
    begin: async (client) => {
      const id = await client.start();
      const move = { action: 'move', filter: { processId: 'operation' }, moves: [{ from: 'a', to: 'b' }] };
      const path = `/sutra/operations/${(await client.post('/sutra/operations', move)).id}`;
      await eventually(async () => (await client.get(path)).state === 'done');
      return { id };
    },
    // An operation is deleted a week after its end, so only its effect and its audit entry can be checked.
    finish: async (client) => {
      const { faults, entryCount } = await client.get('/admin/audit/verify');
      assert.deepEqual([faults, entryCount > 0], [[], true]);
      assert.deepEqual((await client.work()).body, { n: 2 });
    },
    variables: { done: true },
  },
  {
    name: 'strict-migration',
    format: 7,
    steps: stepsReading('level'),
    begin: async (client) => {
      const id = await client.start({ score: { level: 'high' } });
      const deploymentId = await client.deploy(
        packageOf({ name: 'strict-migration', steps: stepsReading('risk') }, '2.0.0'),
      );
      const request = {
        action: 'migrate',
        filter: { processId: 'strict-migration' },
        deploymentId,
        strict: true,
      };
      const path = `/sutra/operations/${(await client.post('/sutra/operations', request)).id}`;
      await eventually(async () => (await client.get(path)).state === 'done');
      return { id };
    },
    finish: (client) => client.work(),
    variables: { seen: 'high' },
  },
  {
    name: 'open-erasure',
    format: 5,
    steps: ' [{ wait: inbox, alias: { order: { expression: =order, message: =payload.order } } }]',
    begin: async (client) => {
      const erasedId = await client.start({ order: 'O-2026-50' });
      const id = await client.start({ order: 'O-2026-51', note: 'replaces O-2026-50' });
      const { operationId } = await client.post(`/admin/instances/${erasedId}/erase`);
      await eventually(async () => (await client.get(`/sutra/operations/${operationId}`)).state === 'done');
      return { id, operationId };
    },
    finish: async (client, { id, operationId }) => {
      const path = `/sutra/operations/${operationId}`;
      const { isOpen, kept } = await client.get(path);
      assert.deepEqual([isOpen, kept.map((row: Json) => row.id)], [true, [id]]);
      assert.equal((await client.post(`${path}/cancel`)).isOpen, false);
      await client.send({ order: 'O-2026-51' });
    },
    variables: { note: 'replaces O-2026-50' },
  },
  {
    name: 'called-instance',
    begin: async (client) => {
      const form = new FormData();
      form.append('upload', new Blob([CALLING_MODEL]), 'outer.bpmn');
      await client.post('/engine-rest/deployment/create', form);
      const { id } = await client.post('/engine-rest/process-definition/key/outer/start');
      const [inner] = await client.get('/engine-rest/process-instance?businessKey=B-inner');
      return { id, innerId: inner.id };
    },
    finish: async (client, { innerId }) => {
      const topics = [{ topicName: 'inner', lockDuration: 300_000 }];
      const request = { workerId: 'worker', maxTasks: 1, asyncResponseTimeout: 10_000, topics };
      const [task] = await client.post('/engine-rest/external-task/fetchAndLock', request);
      assert.deepEqual([task.processInstanceId, task.businessKey], [innerId, 'B-inner']);
      const variables = { score: { type: 'Integer', value: 3 } };
      await client.post(`/engine-rest/external-task/${task.id}/complete`, { workerId: 'worker', variables });
    },
    variables: { score: 3 },
  },
];

export const operatorStories = stories.map((story) => ({ format: 3, ...story }));
