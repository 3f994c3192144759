/**
 * Release 0.8.0 is the first to store that a request over HTTP is in doubt, and the only one with a list of the calls that an
 * instance must not repeat. Release 0.9.0 is the first to store a hold, and a call that outlasts its timeout.
 */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { PEER_URL } from './stage.ts';
import { CENTURY, inEdition, type Client, type Json, type Story } from './story.ts';

/** The default lifetime of a key is a day, so the date would decide how a story goes on. */
const filesOf = (name: string, terms = `key-lifetime: ${CENTURY}`, task = '') => ({
  ...inEdition(6, name),
  'channels.yaml': `channels:
  - { name: ${name}, transport: pull${task} }
  - { name: inbox, transport: http, bind: 'POST /channels/${name}', ack-mode: on-persist }
  - { name: peer, transport: http, bind: '${PEER_URL}/${name}', ${terms} }`,
});

const PAY = '{ call: peer, id: pay, input: none, output: paid }';

async function resolveAsPaid(client: Client, id: string): Promise<void> {
  const { code, subjectId } = await client.incidentOf(id);
  assert.equal(code, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN');
  await client.post(`/admin/deliveries/${subjectId}/resolve`, { result: { id: 'found' } });
}

const waitsOf = async (client: Client, id: string): Promise<string[]> =>
  (await client.instance(id)).waits.map(({ kind }: Json) => kind);

async function fireTimer(client: Client, id: string): Promise<void> {
  const timer = (await client.instance(id)).waits.find(({ kind }: Json) => kind === 'timer');
  await client.post(`/sutra/instances/${id}/timers/${timer.id}/fire`);
}

const guarded = (name: string) => ({
  'channels.yaml': `channels: [{ name: ${name}, transport: pull, task: { effect: idempotent } }]`,
});

/** Lets the instance's timer fire while a worker holds its task. */
async function fireDuringWork(client: Client): Promise<Json> {
  const id = await client.start();
  const { id: taskId, lockToken } = await client.fetch(CENTURY);
  await fireTimer(client, id);
  return { id, held: { id: taskId, lockToken } };
}

const stories: readonly Story[] = [
  {
    name: 'request-in-doubt',
    files: filesOf('request-in-doubt'),
    steps: `
  - try: [{ call: peer, id: pay, input: none, output: paid, retry: { attempts: 50, delay: PT1S } }]
    on-error: { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ set: { paid: another way } }] }`,
    movesByItself: true,
    laterPeerStatus: 400,
    begin: async (client) => {
      client.peer.statuses.set('/request-in-doubt', 504);
      const id = await client.start();
      await eventually(async () => /504/.test(JSON.stringify((await client.deliveryOf(id)).lastError)));
      return { id, key: client.peer.keys.get('/request-in-doubt') };
    },
    finish: async (client, { id, key }) => {
      await resolveAsPaid(client, id);
      assert.equal(client.peer.keys.get('/request-in-doubt'), key);
    },
    variables: { paid: { id: 'found' } },
  },
  {
    name: 'sent-once',
    files: filesOf('sent-once', 'effect: once'),
    steps: ` [${PAY}]`,
    begin: async (client) => {
      client.peer.statuses.set('/sent-once', 504);
      const id = await client.start();
      await client.incidentOf(id);
      return { id, doubtSince: (await client.deliveryOf(id)).doubtSince };
    },
    finish: async (client, { id, doubtSince }) => {
      const delivery = await client.deliveryOf(id);
      assert.deepEqual([delivery.effect, delivery.doubtSince], ['once', doubtSince]);
      await resolveAsPaid(client, id);
      assert.equal(client.peer.keys.has('/sent-once'), false);
    },
    variables: { paid: { id: 'found' } },
  },
  {
    name: 'call-in-doubt',
    lastFormat: 8,
    movesByItself: true,
    files: filesOf('call-in-doubt'),
    steps: `
  - try: [{ call: peer, id: first, input: none, retry: 1 }]
    on-error: { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ call: call-in-doubt, input: none }] }
  - ${PAY}`,
    begin: async (client) => {
      client.peer.statuses.set('/call-in-doubt', 504);
      const id = await client.start();
      const { id: taskId, lockToken } = await client.fetch(CENTURY);
      return { id, held: { id: taskId, lockToken } };
    },
    finish: async (client, { id, held }) => {
      const { kind, elementId, callNumber } = await client.incidentOf(id);
      assert.deepEqual([kind, elementId], ['outcome-unknown', 'first']);
      await client.report('complete', held, { result: {} });
      assert.deepEqual(await waitsOf(client, id), ['hold']);
      assert.equal(client.peer.keys.has('/call-in-doubt'), false);
      await client.post(`/admin/instances/${id}/interrupted-calls/${callNumber}/resolve`, {
        action: 'let-go',
      });
    },
    variables: { paid: { answered: true } },
  },
  {
    // The service has accepted the request, and a reminder has overtaken the call.
    name: 'overtaken',
    files: filesOf('overtaken', undefined, ', task: { effect: harmless }'),
    steps: `
  - try: [{ call: peer, id: pay, input: none, response: { channel: inbox }, output: paid }]
    on-timeout: { after: ${CENTURY}, continue: true, steps: [{ call: overtaken, input: none }] }`,
    begin: async (client) => {
      client.peer.statuses.set('/overtaken', 202);
      const id = await client.start();
      await eventually(async () => (await client.instance(id)).deliveries.length === 0);
      await fireTimer(client, id);
      return { id, key: client.peer.keys.get('/overtaken') };
    },
    finish: async (client, { key }) => {
      await client.work();
      await client.send({ id: 'late' }, { 'correlation-id': key });
    },
    variables: { paid: { id: 'late' } },
  },
  {
    name: 'held',
    format: 9,
    files: guarded('held'),
    steps: `
  - try: [{ call: held, id: pay, input: none }]
    on-timeout: { after: ${CENTURY}, steps: [{ call: held, id: again, input: none, output: paid }] }`,
    begin: fireDuringWork,
    finish: async (client, { id, held }) => {
      assert.deepEqual(await waitsOf(client, id), ['hold']);
      await client.report('failure', held, { errorMessage: 'stopped', outcome: 'not_started' });
      await client.work();
    },
    variables: { paid: { done: true } },
  },
  {
    name: 'overdue',
    format: 9,
    files: guarded('overdue'),
    steps: ` [{ call: overdue, input: none, output: paid, timeout: ${CENTURY} }]`,
    begin: fireDuringWork,
    finish: (client, { held }) => client.report('complete', held, { result: { id: 'late' } }),
    variables: { paid: { id: 'late' } },
  },
];

export const doubtStories = stories.map((story) => ({ format: 8, ...story }));
