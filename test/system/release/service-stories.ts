/** What 0.2.0 was the first to store: contracts, runs, services, user tasks with settings, buffers, calendars and principals. */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { CENTURY, yearlyFromSoon, type Client, type Json, type Story } from './story.ts';

const done = { done: true };
const pull = (name: string, task: string) => ({
  'channels.yaml': `channels:\n  - { name: ${name}, transport: pull, task: { ${task} } }\n`,
});
const lockOf = ({ id, lockToken }: Json) => ({ id, lockToken });
const placeOf = (module: string) => ({ tenant: 'acme', module });

async function taskOf(client: Client, instanceId: string): Promise<Json> {
  return client.first(`/sutra/user-tasks?instanceId=${instanceId}`, 'userTasks');
}

const stories: readonly Story[] = [
  {
    name: 'contract',
    steps: ' [{ call: contract, input: { n: 1 } }, { call: contract, id: second, input: { n: 2 } }]',
    files: pull('contract', 'effect: once'),
    begin: async (client) => {
      const id = await client.start();
      const first = lockOf(await client.fetch());
      const { receipt } = await client.report('complete', first, {
        completionId: 'c-1',
        result: { paid: 1 },
      });
      return { id, first, receipt, second: lockOf(await client.fetch(CENTURY)) };
    },
    finish: async (client, { first, receipt, second }) => {
      const again = await client.report('complete', first, { completionId: 'c-1', result: { paid: 1 } });
      assert.equal(receipt.status, 'completed');
      assert.deepEqual({ ...again.receipt, ...receipt }, again.receipt);
      const other = client.report('complete', first, { completionId: 'c-1', result: { paid: 2 } });
      await assert.rejects(other, /COMPLETION_CONFLICT/);
      await client.report('complete', second, { result: done });
    },
    variables: { paid: 1, done: true },
  },
  {
    name: 'suspended',
    steps: `
  - parallel:
      - steps: [{ call: suspended, id: one, input: { n: 1 } }]
      - steps: [{ call: suspended, id: other, input: { n: 2 } }]`,
    files: pull('suspended', 'effect: once, on-terminal: suspend'),
    begin: async (client) => {
      const id = await client.start();
      const [unsure, sure] = [await client.fetch(), await client.fetch()];
      await client.report('failure', unsure, { errorMessage: 'no answer', outcome: 'unknown' });
      await client.report('complete', sure, { result: { kept: true } });
      return { id, taskId: unsure.id };
    },
    finish: async (client, { id, taskId }) => {
      const incident = await client.first(`/sutra/incidents?instanceId=${id}`, 'incidents');
      assert.equal(incident.code, 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN');
      assert.equal((await client.get(`/sutra/instances/${id}/attempts`)).attempts.length, 2);
      await client.post(`/admin/external-tasks/${taskId}/resolve`, { result: done });
    },
    variables: { kept: true, done: true },
  },
  {
    name: 'run',
    begin: async (client) => {
      const { id: runId } = await client.post('/sutra/runs', { name: 'nightly', ...placeOf('run') });
      const add = (n: number, more = {}) =>
        client.post(`/sutra/runs/${runId}/steps`, {
          channel: 'run',
          input: { n },
          idempotencyKey: `S-${n}`,
          ...more,
        });
      const first = await add(1);
      await client.work(() => ({ total: 10 }));
      const second = await add(2, { maxAttempts: 4 });
      await add(3, { after: { stepId: second.id, status: 'SUCCEEDED' } });
      return { runId, stepId: first.id };
    },
    finish: async (client, { runId, stepId }) => {
      const path = `/sutra/runs/${runId}`;
      const statuses = async () => (await client.get(path)).steps.map(({ status }: Json) => status);
      assert.deepEqual(await statuses(), ['SUCCEEDED', 'QUEUED', 'WAITING']);
      assert.deepEqual((await client.get(`${path}/steps/${stepId}`)).result, { total: 10 });
      const again = await client.post(`${path}/steps`, {
        channel: 'run',
        input: { n: 1 },
        idempotencyKey: 'S-1',
      });
      assert.deepEqual([again.id, again.duplicate], [stepId, true]);
      const { body, retries } = await client.work();
      assert.deepEqual([body, retries, (await client.work()).body], [{ n: 2 }, 4, { n: 3 }]);
      await client.post(`${path}/steps`, { channel: 'run', input: { n: 4 } });
      await client.post(`${path}/finish`);
      await client.work();
      await eventually(async () => (await client.get(path)).status === 'SUCCEEDED');
    },
  },
  {
    name: 'published',
    begin: async (client) => {
      const inputSchema = { type: 'object', required: ['to'] };
      const contract = { channel: 'published@1', effect: 'idempotent', inputSchema, ...placeOf('published') };
      await client.post('/admin/contracts', contract);
      const { id: runId } = await client.post('/sutra/runs', { name: 'mail', ...placeOf('published') });
      await client.post(`/sutra/runs/${runId}/steps`, { channel: 'published@1', input: { to: 'ada' } });
      return { runId };
    },
    finish: async (client, { runId }) => {
      const path = `/sutra/runs/${runId}`;
      await assert.rejects(
        client.post(`${path}/steps`, { channel: 'published@1', input: {} }),
        /INPUT_INVALID/,
      );
      const task = await client.fetch('PT5M', 'published@1');
      assert.deepEqual([task.body, task.effect], [{ to: 'ada' }, 'idempotent']);
      await client.report('complete', task, { result: done });
      await client.post(`${path}/finish`);
      await eventually(async () => (await client.get(path)).status === 'SUCCEEDED');
    },
  },
  {
    name: 'paused',
    steps: ' [{ call: paused }]',
    files: {
      'channels.yaml': `channels:
  - { name: paused, transport: pull, task: { service: bank } }
services:
  bank: { max-concurrent: 2, backoff: standard }`,
    },
    begin: async (client) => {
      await client.post('/admin/services/bank/pause', { reason: 'maintenance' });
      return { id: await client.start() };
    },
    finish: async (client) => {
      const { status, pauseReason, policy } = await client.first('/sutra/services?module=paused', 'services');
      assert.deepEqual([status, pauseReason, policy.maxConcurrent], ['paused', 'maintenance', 2]);
      const request = { workerId: 'worker', channels: ['paused'], asyncResponseTimeout: 'PT0S' };
      assert.deepEqual((await client.post('/sutra/external-tasks/fetch-and-lock', request)).tasks, []);
      await client.post('/admin/services/bank/resume');
      await client.work();
    },
    variables: done,
  },
  {
    name: 'claimed',
    steps: `
  - id: review
    user-task: Review
    title: '="Review " + purpose'
    candidate-groups: managers
    due: ${CENTURY}
    priority: 80
    form: review`,
    files: {
      'forms/review.form': JSON.stringify({
        type: 'default',
        id: 'review',
        components: [{ type: 'textfield', key: 'verdict', validate: { required: true } }],
      }),
    },
    begin: async (client) => {
      const id = await client.start({ purpose: 'a train ticket' });
      await client.post(`/sutra/user-tasks/${(await taskOf(client, id)).id}/claim`, { user: 'ann' });
      return { id, task: await taskOf(client, id) };
    },
    finish: async (client, { task }) => {
      const path = `/sutra/user-tasks/${task.id}`;
      const shown = await client.get(path);
      assert.deepEqual({ ...shown, ...task }, shown);
      assert.deepEqual([shown.name, shown.assignee], ['Review a train ticket', 'ann']);
      await assert.rejects(client.post(`${path}/complete`, { user: 'ann', variables: {} }), /verdict/);
      await client.post(`${path}/complete`, { user: 'ann', variables: { verdict: 'fine' } });
    },
    variables: { verdict: 'fine' },
  },
  {
    name: 'buffered',
    queuesMessage: true,
    steps: `
  - start: orders
    variable: order
    alias: { orderId: =order.id }
  - call: buffered
  - wait:
      - { channel: inbox, variable: payment, alias: { orderId: =payment.reference } }
      - { timer: P100Y, steps: [{ end: not paid }] }`,
    files: {
      'channels.yaml': `channels:
  - { name: buffered, transport: pull }
  - { name: orders, transport: http, bind: 'POST /channels/buffered-orders', ack-mode: on-persist }
  - { name: inbox, transport: http, bind: 'POST /channels/buffered', buffer: ${CENTURY} }`,
    },
    begin: async (client) => {
      const { instanceId: id } = await client.post('/channels/buffered-orders', { id: 'O-1' });
      const { messageId } = await client.send({ reference: 'O-1', amount: 12 }, { 'idempotency-key': 'P-1' });
      return { id, messageId };
    },
    finish: async (client, { messageId }) => {
      const { messages } = await client.get('/admin/buffered-messages');
      assert.ok(messages.some(({ id }) => id === messageId));
      // The repeat is held until the instance has taken the first message.
      const [again] = await Promise.all([
        client.send({ reference: 'O-1', amount: 12 }, { 'idempotency-key': 'P-1' }),
        client.work(),
      ]);
      assert.equal(again.duplicate, true);
    },
    variables: { payment: { reference: 'O-1', amount: 12 } },
  },
  {
    name: 'calendar',
    movesByItself: true,
    steps: `
  - id: batch
    try: [{ call: calendar }]
    on-timeout:
      every: =schedule
      continue: true
      steps: [{ set: { rang: true } }]`,
    begin: async (client) => ({ id: await client.start({ schedule: yearlyFromSoon() }) }),
    finish: async (client, { id }) => {
      await eventually(async () => (await client.instance(id)).variables.rang);
      await client.work();
    },
    variables: { rang: true, done: true },
  },
  {
    name: 'principal',
    begin: async (client) => {
      const grants = [{ role: 'viewer', tenant: 'acme' }];
      const { id } = await client.post('/admin/principals', { name: 'ann', grants, groups: ['managers'] });
      const path = `/admin/principals/${id}/keys`;
      const [valid, revoked] = [await client.post(path), await client.post(path)];
      await client.request('DELETE', `${path}/${revoked.id}`);
      return { key: valid.key, revokedKey: revoked.key };
    },
    finish: async (client) => {
      assert.equal((await client.first('/admin/principals', 'principals')).name, 'ann');
    },
    whenSecured: async (client, { key, revokedKey }) => {
      const me = (credential: string) =>
        client.request('GET', '/sutra/me', undefined, { authorization: `Bearer ${credential}` });
      const { name, groups, grants } = (await me(key)).body;
      assert.deepEqual(
        [name, groups, grants[0].role, grants[0].tenant],
        ['ann', ['managers'], 'viewer', 'acme'],
      );
      assert.equal((await me(revokedKey)).status, 401);
    },
  },
];

export const serviceStories = stories.map((story) => ({ ...story, format: 2 }));
