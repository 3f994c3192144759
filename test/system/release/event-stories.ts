/** Instances that wait for messages, timers, signals and conditions, and what starts instances. */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { SOON, type Client, type Story } from './story.ts';

const firstInstance = async (client: Client, processId: string) => ({
  id: (await client.first(`/sutra/instances?processId=${processId}`, 'instances')).id,
});

export const eventStories: readonly Story[] = [
  {
    name: 'message',
    steps: `
  - start: orders
    variable: order
    alias: { orderId: { expression: =order.id, unique: true } }
  - wait:
      - { channel: inbox, variable: payment, alias: { orderId: =payment.reference } }
      - { timer: '2999-01-01T00:00:00Z', steps: [{ end: not paid }] }`,
    files: {
      'channels.yaml': `channels:
  - name: orders
    transport: http
    bind: POST /channels/orders
    ack-mode: on-persist
    codec: urn:order
    auth: { kind: bearer, reference: 'env:ORDERS_TOKEN' }
  - { name: inbox, transport: http, bind: POST /channels/message, ack-mode: on-persist }`,
      'schemas/order/default.json': '{ "type": "object", "required": ["id"] }',
    },
    begin: async (client) => {
      const headers = { authorization: 'Bearer fixture-token', 'idempotency-key': 'first' };
      return { id: (await client.post('/channels/orders', { id: 'A-1' }, headers)).instanceId };
    },
    finish: async (client, { id }) => {
      const order = (body: object, key: string, token = 'fixture-token') =>
        client.post('/channels/orders', body, { authorization: `Bearer ${token}`, 'idempotency-key': key });
      const again = await order({ id: 'A-1' }, 'first');
      assert.deepEqual([again.instanceId, again.duplicate], [id, true]);
      await assert.rejects(order({ id: 'A-1' }, 'second'), /ALIAS_TAKEN/);
      await assert.rejects(order({}, 'third'), /VALIDATION_FAILED/);
      await assert.rejects(order({ id: 'A-2' }, 'fourth', 'wrong'), /CREDENTIALS_INVALID/);
      await client.send({ reference: 'A-1' });
    },
    variables: { order: { id: 'A-1' }, payment: { reference: 'A-1' } },
  },
  {
    name: 'reply',
    steps: `
  - { start: inbox, variable: question }
  - call: reply
  - { reply: =question.n + 1, id: answer }`,
    files: {
      'channels.yaml': `channels:
  - { name: inbox, transport: http, bind: POST /channels/reply, ack-mode: on-complete }
  - { name: reply, transport: pull }`,
    },
    begin: async (client) => {
      await client.send({ n: 1 }, { 'idempotency-key': 'answered' });
      await client.work();
      return { id: (await client.send({ n: 10 }, { 'idempotency-key': 'open' })).instanceId };
    },
    finish: async (client) => {
      assert.equal(await client.send({ n: 1 }, { 'idempotency-key': 'answered' }), 2);
      await client.work();
      assert.equal(await client.send({ n: 10 }, { 'idempotency-key': 'open' }), 11);
    },
    variables: { question: { n: 10 } },
  },
  {
    name: 'dead-message',
    steps: `
  - { wait: { condition: =ready = true } }
  - { wait: inbox, variable: note, alias: { key: { expression: =key, message: =note.key } } }`,
    begin: async (client) => {
      await assert.rejects(client.send({ key: 'k', text: 'too early' }), /NOT_CORRELATED/);
      return { id: await client.start({ key: 'k', ready: false }) };
    },
    finish: async (client, { id }) => {
      await client.post(`/sutra/instances/${id}/variables`, { variables: { ready: true } });
      const letter = await client.first('/admin/dead-letters?module=dead-message', 'deadLetters');
      await client.post(`/admin/dead-letters/${letter.id}/replay`);
    },
    variables: { note: { key: 'k', text: 'too early' } },
  },
  {
    name: 'dead-signal',
    steps: `
  - start: { signal: audit-due, variable: audit }
  - { wait: inbox, alias: { year: { expression: =audit.year, message: =payload.year, unique: true } } }`,
    begin: async (client) => {
      await client.post('/sutra/signals/audit-due?tenant=acme', { year: 2020, round: 1 });
      const kept = await firstInstance(client, 'dead-signal');
      await client.post('/sutra/signals/audit-due?tenant=acme', { year: 2020, round: 2 });
      await client.first('/admin/dead-letters?kind=signal', 'deadLetters');
      return kept;
    },
    finish: async (client) => {
      await client.send({ year: 2020 });
      const letter = await client.first('/admin/dead-letters?kind=signal', 'deadLetters');
      const { instanceId } = await client.post(`/admin/dead-letters/${letter.id}/replay`);
      assert.equal((await client.instance(instanceId)).variables.audit.round, 2);
      await client.send({ year: 2020 });
      // The start event still listens.
      await client.post('/sutra/signals/audit-due?tenant=acme', { year: 2021 });
      await client.first('/sutra/instances?aliasName=year&aliasValue=2021', 'instances');
      await client.send({ year: 2021 });
    },
    variables: { audit: { year: 2020, round: 1 } },
  },
  {
    name: 'dead-timer',
    steps: `
  - start: { timer: R2/PT1S }
  - { wait: inbox, alias: { only: { expression: =1, unique: true } } }`,
    begin: async (client) => {
      await client.first('/admin/dead-letters?kind=timer', 'deadLetters');
      return firstInstance(client, 'dead-timer');
    },
    finish: async (client) => {
      await client.send({ round: 1 });
      const letter = await client.first('/admin/dead-letters?kind=timer', 'deadLetters');
      await client.post(`/admin/dead-letters/${letter.id}/replay`);
      await client.send({ round: 2 });
    },
    variables: { payload: { round: 1 } },
  },
  {
    name: 'signal',
    steps: ' [{ wait: { signal: restocked }, variable: item }]',
    finish: (client) => client.post('/sutra/signals/restocked?tenant=acme', { sku: 'S-1' }),
    variables: { item: { sku: 'S-1' } },
  },
  {
    name: 'condition-start',
    steps: ' [{ start: { condition: =stockLeft < 10 } }, { call: condition-start }]',
    begin: () => Promise.resolve({}),
    finish: async (client, kept) => {
      await client.post('/sutra/conditions?tenant=acme', { variables: { stockLeft: 3 } });
      kept.id = (await client.work()).instanceId;
    },
    variables: { stockLeft: 3 },
  },
  {
    name: 'timer',
    steps: ` [{ wait: { timer: ${SOON} } }, { set: { woke: true } }]`,
    movesByItself: true,
    finish: async () => {},
    variables: { woke: true },
  },
  {
    name: 'timer-cycle',
    steps: `
  - try: [{ call: timer-cycle }]
    on-timeout: { every: R1/${SOON}, continue: true, steps: [{ set: { reminded: true } }] }`,
    movesByItself: true,
    finish: async (client, { id }) => {
      await eventually(async () => (await client.instance(id)).variables.reminded);
      await client.work();
    },
    variables: { reminded: true, done: true },
  },
  {
    name: 'start-timer',
    steps: `
  - start: [{ timer: R2/${SOON}, id: soon }, { timer: '2999-01-01T00:00:00Z', id: far }]
  - call: start-timer`,
    begin: () => Promise.resolve({}),
    finish: async (client, kept) => {
      const { instanceId, deploymentId } = await client.work();
      kept.id = instanceId;
      const { startTimers } = await client.get(`/sutra/deployments/${deploymentId}`);
      assert.match(JSON.stringify(startTimers), /2999-01-01T00:00:00/);
      // The times that passed while no engine ran start one instance together.
      assert.equal((await client.get('/sutra/instances?processId=start-timer')).instances.length, 1);
    },
    variables: { done: true },
  },
  {
    name: 'failed',
    steps: `
  - parallel:
      - [{ call: failed }]
      - [{ wait: { signal: thawed }, variable: news }]
      - [{ wait: { timer: ${SOON} } }]
      - - wait: { condition: =go }
        - wait: { timer: { after: =delay } }
          id: faulty`,
    begin: async (client) => {
      const id = await client.start({ go: false, delay: 'no duration' });
      await client.request('POST', `/sutra/instances/${id}/variables`, { variables: { go: true } });
      await client.post('/sutra/signals/thawed?tenant=acme', { held: true });
      assert.equal((await client.instance(id)).status, 'failed');
      return { id };
    },
    finish: async (client, { id }) => {
      assert.equal(
        (await client.first(`/sutra/incidents?instanceId=${id}`, 'incidents')).kind,
        'instance-failed',
      );
      await client.post(`/sutra/instances/${id}/variables`, { variables: { delay: 'PT0.01S' } });
      await client.post(`/admin/instances/${id}/retry`);
      await client.work();
    },
    variables: { news: { held: true }, done: true },
  },
];
