/**
 * Release 0.5.0 was the first to store the open requests of each path, the deadlines of a failed step, the events of incidents, ended
 * user tasks, and the summary by which a draining version is served.
 */
import assert from 'node:assert/strict';
import { CENTURY, inEdition, packageOf, type Client, type Json, type Story } from './story.ts';

const BY_REF = 'alias: { ref: { expression: =ref, message: =payload.ref } }';

const ask = (client: Client, sender: string) =>
  client.post(`/channels/${sender}`, { ref: 'D-1' }, { 'idempotency-key': sender });

const completedTasks = async (client: Client, id: string) =>
  (await client.get(`/sutra/user-tasks?completed=true&instanceId=${id}`)).userTasks;

const stories: readonly Story[] = [
  {
    name: 'two-senders',
    files: {
      'channels.yaml': `channels:
  - { name: buyer, transport: http, bind: POST /channels/buyer, ack-mode: on-complete }
  - { name: seller, transport: http, bind: POST /channels/seller, ack-mode: on-complete }
  - { name: two-senders, transport: pull }`,
    },
    steps: `
  - parallel:
      - [{ wait: buyer, ${BY_REF} }, { call: two-senders, id: buy }, { reply: '={ to: "buyer" }', id: bought }]
      - [{ wait: seller, ${BY_REF} }, { call: two-senders, id: sell }, { reply: '={ to: "seller" }', id: sold }]`,
    begin: async (client) => {
      const id = await client.start({ ref: 'D-1' });
      for (const sender of ['buyer', 'seller']) await ask(client, sender);
      return { id };
    },
    finish: async (client) => {
      await client.work();
      await client.work();
      for (const sender of ['buyer', 'seller']) assert.deepEqual(await ask(client, sender), { to: sender });
    },
    variables: { ref: 'D-1' },
  },
  {
    name: 'deadline',
    files: inEdition(5, 'deadline'),
    steps: `
  - try: [{ wait: { timer: { after: =pause } } }]
    on-timeout: { after: ${CENTURY}, steps: [{ set: { wasStopped: true } }] }`,
    begin: async (client) => {
      const id = await client.start({ pause: 'no duration' });
      await client.first(`/sutra/incidents?instanceId=${id}`, 'incidents');
      return { id };
    },
    finish: async (client, { id }) => {
      const [timer] = (await client.instance(id)).waits;
      await client.post(`/sutra/instances/${id}/timers/${timer.id}/fire`);
      const types = (await client.events(id)).map(({ type }) => type);
      assert.ok(types.includes('incidentRaised'), types.join());
    },
    variables: { wasStopped: true },
  },
  {
    name: 'signed',
    steps: `
  - { user-task: Sign, id: sign, title: '="Sign " + paper', completed-by: signer }
  - call: signed`,
    begin: async (client) => {
      const id = await client.start({ paper: 'the lease' });
      const task = await client.first(`/sutra/user-tasks?instanceId=${id}`, 'userTasks');
      await client.post(`/sutra/user-tasks/${task.id}/complete`, { user: 'ann', variables: {} });
      return { id, completedAt: (await completedTasks(client, id))[0].completedAt };
    },
    finish: async (client, { id, completedAt }) => {
      assert.deepEqual(
        (await completedTasks(client, id)).map((task: Json) => [
          task.name,
          task.completedBy,
          task.completedAt,
        ]),
        [['Sign the lease', 'ann', completedAt]],
      );
      await client.work();
    },
    variables: { signer: 'ann' },
  },
  {
    name: 'summary',
    steps: ` [{ wait: inbox, ${BY_REF} }, { set: { version: 1 } }]`,
    begin: async (client) => {
      const id = await client.start({ ref: 'S-1' });
      // Only the draining version waits for a message.
      await client.deploy(packageOf({ name: 'summary', steps: ' [{ set: { version: 2 } }]' }));
      return { id };
    },
    finish: (client) => client.send({ ref: 'S-1' }),
    variables: { version: 1 },
  },
];

export const waitingStories = stories.map((story) => ({ ...story, format: 5 }));
