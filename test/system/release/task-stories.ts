/** Instances that wait for a worker or for a remote service. */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { CENTURY, SOON, type Story } from './story.ts';

const done = { done: true };

export const taskStories: readonly Story[] = [
  {
    name: 'parked',
    steps: `
  - call: parked
    input: { order: =order }
    headers: { x-region: ="north" }`,
    files: {
      'channels.yaml': `channels:
  - { name: parked, transport: pull, task: { retries: 5, priority: =payload.order.rank } }`,
    },
    begin: async (client) => ({ id: await client.start({ order: { rank: 7, note: 'größer 🙂' } }) }),
    finish: async (client) => {
      const { body, headers, priority, retries, attempts } = await client.work();
      assert.deepEqual(body, { order: { rank: 7, note: 'größer 🙂' } });
      assert.deepEqual([headers['x-region'], priority, retries, attempts], ['north', 7, 5, 1]);
    },
    variables: done,
  },
  {
    name: 'locked',
    steps: ' [{ call: locked }]',
    begin: async (client) => {
      const id = await client.start();
      const task = await client.fetch(CENTURY);
      await client.report('progress', task, { progress: { percent: 40 } });
      return { id, task: { id: task.id, lockToken: task.lockToken } };
    },
    finish: async (client, { task }) => {
      assert.deepEqual((await client.get(`/sutra/external-tasks/${task.id}`)).progress, { percent: 40 });
      const forged = {
        ...task,
        lockToken: task.lockToken.replace(/^./, (first: string) => (first === 'A' ? 'B' : 'A')),
      };
      await assert.rejects(client.report('complete', forged, {}), /LOCK_HELD/);
      await client.report('complete', task, { result: done });
    },
    variables: done,
  },
  {
    name: 'short-receipts',
    format: 5,
    steps: ' [{ call: plain }, { call: agreed }, { call: short-receipts }]',
    files: {
      'channels.yaml': `channels:
  - { name: plain, transport: pull }
  - { name: agreed, transport: pull, task: { effect: idempotent } }
  - { name: short-receipts, transport: pull }`,
    },
    begin: async (client) => {
      const id = await client.start();
      const reports = [];
      for (const channel of ['plain', 'agreed']) {
        const { id: taskId, lockToken } = await client.fetch(CENTURY, channel);
        const task = { id: taskId, lockToken };
        const fields = { completionId: `${taskId}-1`, result: {} };
        reports.push({ task, fields, answer: await client.report('complete', task, fields) });
      }
      return { id, reports };
    },
    finish: async (client, { reports }) => {
      for (const { task, fields, answer } of reports) {
        assert.deepEqual(await client.report('complete', task, fields), answer);
        await assert.rejects(client.report('complete', task, { ...fields, result: done }), /CONFLICT/);
        await assert.rejects(client.report('extend-lock', task, { lockDuration: 'PT1M' }), /"reason":"done"/);
      }
      await client.work();
    },
    variables: done,
  },
  {
    name: 'lock-expired',
    steps: ' [{ call: lock-expired }]',
    begin: async (client) => ({ id: await client.start(), key: (await client.fetch(SOON)).idempotencyKey }),
    finish: async (client, { key }) => {
      const { attempts, retries, idempotencyKey } = await client.work();
      assert.deepEqual([attempts, retries, idempotencyKey], [2, 3, key]);
    },
    variables: done,
  },
  {
    name: 'retrying',
    steps: ' [{ call: retrying }]',
    begin: async (client) => {
      const id = await client.start();
      await client.report('failure', await client.fetch(), { errorMessage: 'busy', retryTimeout: SOON });
      return { id };
    },
    finish: async (client) => assert.equal((await client.work()).retries, 2),
    variables: done,
  },
  {
    name: 'terminal',
    steps: ' [{ call: terminal }]',
    begin: async (client) => {
      const id = await client.start();
      await client.report('failure', await client.fetch(), { errorMessage: 'broken', retries: 0 });
      return { id };
    },
    finish: async (client, { id }) => {
      const incident = await client.first(`/sutra/incidents?instanceId=${id}`, 'incidents');
      assert.equal(incident.kind, 'task-terminal');
      assert.equal((await client.get(`/sutra/external-tasks/${incident.subjectId}`)).lastError, 'broken');
      await client.post(`/admin/external-tasks/${incident.subjectId}/retries`, { retries: 1 });
      await client.work();
    },
    variables: done,
  },
  {
    name: 'receipt',
    steps: ' [{ call: receipt }, { call: receipt, id: second }]',
    begin: async (client) => {
      const id = await client.start();
      const task = await client.fetch();
      await client.report('complete', task, { completionId: 'c-1', result: { first: 1 } });
      return { id, task: { id: task.id, lockToken: task.lockToken } };
    },
    finish: async (client, { task }) => {
      await client.report('complete', task, { completionId: 'c-1', result: { first: 1 } });
      const other = client.report('complete', task, { completionId: 'c-1', result: { first: 2 } });
      await assert.rejects(other, /COMPLETION_CONFLICT/);
      assert.equal((await client.work()).elementId, 'second');
    },
    variables: { first: 1, done: true },
  },
  {
    name: 'bpmn-error',
    steps: `
  - try: [{ call: bpmn-error }]
    on-error: { code: DECLINED, message-variable: why, steps: [{ set: { caught: true } }] }`,
    finish: async (client) =>
      client.report('bpmn-error', await client.fetch(), { errorCode: 'DECLINED', errorMessage: 'no credit' }),
    variables: { caught: true, why: 'no credit' },
  },
  {
    name: 'sent-task',
    steps: ` [{ send: sent-task, body: ="plain words", content-type: text/plain }, { set: { sent: true } }]`,
    finish: async (client) => assert.equal((await client.work()).body, 'plain words'),
    variables: { sent: true },
  },
  {
    name: 'call-timeout',
    steps: `
  - try: [{ call: call-timeout, timeout: ${SOON} }]
    on-error: { code-variable: code, steps: [{ set: { late: true } }] }`,
    movesByItself: true,
    finish: async () => {},
    variables: { code: 'SUTRA.CALL.TIMEOUT', late: true },
  },
  {
    name: 'registered',
    steps: ` [{ call: 'registered:double', input: { n: 21 } }]`,
    movesByItself: true,
    begin: async (client) => {
      const id = await client.start();
      const tasks = async () => (await client.get(`/sutra/external-tasks?instanceId=${id}`)).tasks;
      await eventually(async () => (await tasks())[0]?.lastError);
      return { id };
    },
    finish: async () => {},
    variables: { doubled: 42 },
  },
  {
    name: 'outbox-pending',
    steps: ' [{ call: peer }]',
    movesByItself: true,
    begin: async (client) => {
      client.peer.statuses.set('/outbox-pending', 503);
      return {
        id: await client.start(),
        key: await eventually(() => client.peer.keys.get('/outbox-pending')),
      };
    },
    finish: async ({ peer }, { key }) =>
      assert.equal(await eventually(() => peer.keys.get('/outbox-pending')), key),
    variables: { answered: true },
  },
  {
    name: 'outbox-poisoned',
    steps: ' [{ call: peer }]',
    begin: async (client) => {
      client.peer.statuses.set('/outbox-poisoned', 400);
      const id = await client.start();
      await client.first(`/sutra/deliveries?state=poisoned&instanceId=${id}`, 'deliveries');
      return { id };
    },
    finish: async (client, { id }) => {
      const incident = await client.first(`/sutra/incidents?instanceId=${id}`, 'incidents');
      assert.deepEqual(
        [incident.kind, client.peer.keys.has('/outbox-poisoned')],
        ['delivery-poisoned', false],
      );
      await client.post(`/admin/deliveries/${incident.subjectId}/requeue`);
    },
    variables: { answered: true },
  },
  {
    name: 'call-retry',
    steps: ` [{ call: peer, retry: { max-attempts: 3, initial-delay: ${SOON} } }]`,
    movesByItself: true,
    begin: async (client) => {
      client.peer.statuses.set('/call-retry', 400);
      const id = await client.start();
      await eventually(async () => (await client.instance(id)).waits[0].kind === 'timer');
      return { id, key: client.peer.keys.get('/call-retry') };
    },
    finish: async ({ peer }, { key }) =>
      assert.equal(await eventually(() => peer.keys.get('/call-retry')), `${key}.2`),
    variables: { answered: true },
  },
  {
    name: 'late-answer',
    steps: ' [{ call: peer, response: { channel: inbox }, output: answer }]',
    begin: async (client) => {
      client.peer.statuses.set('/late-answer', 202);
      const id = await client.start();
      await eventually(async () => (await client.instance(id)).deliveries.length === 0);
      return { id, key: client.peer.keys.get('/late-answer') };
    },
    finish: (client, { key }) => client.send({ price: 5 }, { 'correlation-id': key }),
    variables: { answer: { price: 5 } },
  },
];
