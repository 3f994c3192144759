/** Release 0.5.0 was the first to store doubtful results, calls that outlive their instance, and a flow that waits at its `end`. */
import assert from 'node:assert/strict';
import { CENTURY, inEdition, type Client, type Json, type Story } from './story.ts';

const pay = (channel: string) =>
  `{ call: ${channel}, id: pay, output: paid, compensate: [{ call: ${channel}, id: undo, input: { id: =paid.id } }] }`;
const STOP = '{ user-task: Stop, id: stop }';
const race = (channel: string) => `{ parallel: { any: [[${pay(channel)}], [${STOP}]] } }`;

/** The steps end well, so the handler's `compensate` never runs. */
const neverUndone = (channel: string) =>
  ` [{ try: [${race(channel)}], on-error: { steps: [{ compensate: all }] } }]`;

/** Starts an instance, and interrupts its payment while a worker holds the task. */
async function interruptPayment(client: Client): Promise<Json> {
  const id = await client.start({ n: 1 });
  const task = await client.fetch(CENTURY);
  await client.completeUserTask(id, 'stop');
  return { id, held: { id: task.id, lockToken: task.lockToken } };
}

/** The release refuses a result after the end of its instance, and raises an incident for it. */
const reportTooLate = (client: Client, held: Json) =>
  assert.rejects(client.report('complete', held, { result: { id: 'late' } }), /WITHDRAWN/);

async function resolve(client: Client, id: string, resolution: object): Promise<void> {
  const { kind, callNumber } = await client.incidentOf(id);
  assert.equal(kind, 'outcome-unknown');
  await client.post(`/admin/instances/${id}/interrupted-calls/${callNumber}/resolve`, resolution);
}

const stories: readonly Story[] = [
  {
    name: 'doubtful',
    steps: ` [${race('doubtful')}, { compensate: all }]`,
    begin: async (client) => {
      const { id, held } = await interruptPayment(client);
      await client.report('complete', held, { result: { id: 'late' }, stopSeen: true });
      await client.incidentOf(id);
      return { id };
    },
    finish: async (client, { id }) => {
      await resolve(client, id, { action: 'undo', result: { id: 'found' } });
      assert.deepEqual((await client.work()).body, { id: 'found' });
    },
  },
  {
    name: 'loser-at-work',
    lastFormat: 8,
    steps: neverUndone('loser-at-work'),
    begin: interruptPayment,
    finish: async (client, { id, held }) => {
      assert.equal((await client.report('complete', held, { result: { id: 'late' } })).status, 'IGNORED');
      await resolve(client, id, { action: 'let-go' });
    },
  },
  {
    name: 'not-undone',
    lastFormat: 8,
    steps: neverUndone('not-undone'),
    begin: async (client) => {
      const { id, held } = await interruptPayment(client);
      await reportTooLate(client, held);
      await client.incidentOf(id);
      return { id };
    },
    finish: (client, { id }) => resolve(client, id, { action: 'let-go' }),
  },
  {
    name: 'ending',
    files: {
      ...inEdition(5, 'ending'),
      'flows/booking.yaml': `steps: [{ parallel: [[${pay('ending')}], [${STOP}, { end: early, terminate: true }]] }]`,
    },
    steps: ' [{ flow: booking }]',
    begin: interruptPayment,
    finish: async (client, { held }) => {
      await client.report('complete', held, { result: { id: 'late' } });
      assert.deepEqual((await client.work()).body, { id: 'late' });
    },
  },
];

export const lateResultStories = stories.map((story) => ({ ...story, format: 5, variables: { n: 1 } }));
