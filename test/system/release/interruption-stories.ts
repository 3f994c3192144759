/**
 * Release 0.4.0 was the first to store a named edition, interrupted calls, Camunda 7's agenda and debounced jobs. Edition 5 gives
 * the loops and the ends of these flows another meaning, which the stored ones must not get.
 */
import assert from 'node:assert/strict';
import { flows } from '../../support/packages.ts';
import { CENTURY, inEdition, type Client, type Json, type Story } from './story.ts';

/** A payment runs beside a check, whose error interrupts it. */
const saga = (channel: string) => `
  - try:
      - parallel:
          - [{ call: ${channel}, id: pay, input: { step: '="pay"' }, output: paid, compensate: [{ call: ${channel}, id: undo, input: { id: =paid.id } }] }]
          - [{ call: ${channel}, id: check, input: { step: '="check"' } }]
    on-error: { steps: [{ compensate: all }] }`;

/** Gives the task of the payment, which is still locked. */
async function interruptPayment(client: Client): Promise<Json> {
  const tasks = [await client.fetch(CENTURY), await client.fetch(CENTURY)];
  const [check, pay] = tasks.toSorted((one, other) => one.body.step.localeCompare(other.body.step));
  await client.report('bpmn-error', check, { errorCode: 'DECLINED' });
  return { id: pay.id, lockToken: pay.lockToken };
}

const AGENDA_MODEL = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="defs" targetNamespace="urn:test">
  <process id="agenda" isExecutable="true">
    <startEvent id="start"/><parallelGateway id="fork"/><parallelGateway id="join"/><endEvent id="end"/>
    <serviceTask id="price" camunda:type="external" camunda:topic="agenda-price"/>
    <serviceTask id="first" camunda:class="agenda.First"/><serviceTask id="second" camunda:class="agenda.Second"/>
    ${flows('start -> fork', 'fork -> price', 'fork -> first', 'fork -> second', 'price -> join', 'first -> join', 'second -> join', 'join -> end')}
  </process>
</definitions>`;

async function workOnTopic(client: Client, topicName: string, name: string, value: number): Promise<void> {
  const topics = [{ topicName, lockDuration: 300_000 }];
  const request = { workerId: 'worker', maxTasks: 1, asyncResponseTimeout: 10_000, topics };
  const [task] = await client.post('/engine-rest/external-task/fetchAndLock', request);
  const variables = { [name]: { type: 'Integer', value } };
  await client.post(`/engine-rest/external-task/${task.id}/complete`, { workerId: 'worker', variables });
}

const stories: readonly Story[] = [
  {
    name: 'awaited',
    steps: saga('awaited'),
    begin: async (client) => ({ id: await client.start({ n: 1 }), held: await interruptPayment(client) }),
    finish: async (client, { held }) => {
      await client.report('complete', held, { result: { id: 'late' } });
      assert.deepEqual((await client.work()).body, { id: 'late' });
    },
    variables: { n: 1 },
  },
  {
    name: 'unknown',
    // The failure only sets a timer, whose turn raises the incident.
    movesByItself: true,
    files: inEdition(4, 'unknown'),
    steps: saga('unknown'),
    begin: async (client) => {
      const id = await client.start({ n: 1 });
      const held = await interruptPayment(client);
      await client.report('failure', held, { errorMessage: 'no answer', outcome: 'unknown' });
      return { id };
    },
    finish: async (client, { id }) => {
      const { kind } = await client.first(`/sutra/incidents?instanceId=${id}`, 'incidents');
      assert.equal(kind, 'outcome-unknown');
      const [{ number }] = (await client.instance(id)).interruptedCalls;
      const resolution = { action: 'undo', result: { id: 'found' } };
      await client.post(`/admin/instances/${id}/interrupted-calls/${number}/resolve`, resolution);
      assert.deepEqual((await client.work()).body, { id: 'found' });
    },
    variables: { n: 1 },
  },
  {
    name: 'shared-loop',
    files: inEdition(4, 'shared-loop'),
    steps: `
  - for-each: item
    in: =[1, 2, 3]
    one-by-one: true
    steps:
      - { set: { last: =item } }
      - call: shared-loop
        id: book
        input: { item: =item }
        output: booked
        compensate: [{ call: shared-loop, id: undo, input: { id: =booked.id } }]
  - { try: [{ end: early }] }
  - { compensate: all }`,
    begin: async (client) => {
      const id = await client.start();
      await client.work(({ item }) => ({ id: item }));
      return { id };
    },
    finish: async (client) => {
      const bodies = [];
      while (bodies.length < 5) bodies.push((await client.work(({ item }) => ({ id: item ?? 0 }))).body);
      assert.deepEqual(bodies, [{ item: 2 }, { item: 3 }, { id: 3 }, { id: 2 }, { id: 1 }]);
    },
    variables: { last: 3 },
  },
  {
    name: 'agenda',
    files: {
      'package.yaml': `labels: { tenant: acme, module: agenda, version: '1.0.0' }\nunbound-tasks: external-task`,
      'bpmn/agenda.bpmn': AGENDA_MODEL,
    },
    begin: async (client) => {
      const id = await client.start();
      await workOnTopic(client, 'agenda-price', 'price', 100);
      return { id };
    },
    finish: async (client) => {
      await workOnTopic(client, 'agenda.First', 'first', 1);
      await workOnTopic(client, 'agenda.Second', 'second', 2);
    },
    variables: { price: 100, first: 1, second: 2 },
  },
  {
    name: 'debounced',
    begin: async (client) => {
      const { id } = await client.post('/sutra/runs', {
        name: 'debounced',
        tenant: 'acme',
        module: 'debounced',
      });
      const run = `/sutra/runs/${id}`;
      const job = { channel: 'debounced', delay: 'PT0S', debounce: { key: 'account-1' } };
      const first = await client.post(
        `${run}/steps`,
        { ...job, input: { n: 1 } },
        { 'idempotency-key': 'D-1' },
      );
      return { run, job, firstId: first.id };
    },
    finish: async (client, { run, job, firstId }) => {
      const add = (n: number) =>
        client.post(`${run}/steps`, { ...job, input: { n } }, { 'idempotency-key': `D-${n}` });
      assert.equal((await add(1)).id, firstId);
      const second = await add(2);
      assert.equal((await client.get(`${run}/steps/${firstId}`)).replacedBy.id, second.id);
      assert.deepEqual((await client.work()).body, { n: 2 });
    },
  },
];

export const interruptionStories = stories.map((story) => ({ ...story, format: 4 }));
