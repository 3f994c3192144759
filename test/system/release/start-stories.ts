/** Release 0.8.0 is the first to store reruns, the requests of people, notices, the causes of starts, and the counts of channels. */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { inEdition, type Client, type Json, type Story } from './story.ts';

const formOf = (id: string, key: string) =>
  JSON.stringify({
    type: 'default',
    id,
    components: [{ type: 'textfield', key, validate: { required: true } }],
  });

const answerOf = async (client: Client, id: string) =>
  (await client.first(`/sutra/user-tasks?completed=true&withSummaries=true&instanceId=${id}`, 'userTasks'))
    .summary.answer;

const stories: readonly Story[] = [
  {
    name: 'rerun',
    files: inEdition(6, 'rerun'),
    steps:
      ' [{ call: rerun, id: book, output: booked }, { call: rerun, id: mail, input: { to: =booked.to } }]',
    begin: async (client) => {
      const originalId = await client.start();
      await client.work(() => ({ to: 'ann' }));
      const { idempotencyKey } = await client.work();
      await client.post(`/admin/instances/${originalId}/rerun`, { from: 'mail' });
      return { id: (await client.instance(originalId)).rerunAs, originalId, idempotencyKey };
    },
    finish: async (client, { id, originalId, idempotencyKey }) => {
      const { rerunAs, rerunFrom } = await client.instance(originalId);
      assert.deepEqual([rerunAs, rerunFrom, (await client.instance(id)).rerunOf], [id, 'mail', originalId]);
      await assert.rejects(client.post(`/admin/instances/${originalId}/rerun`), /ALREADY_COPIED/);
      const task = await client.work();
      assert.deepEqual(task.body, { to: 'ann' });
      assert.notEqual(task.idempotencyKey, idempotencyKey);
    },
    variables: { booked: { to: 'ann' } },
  },
  {
    name: 'requested',
    files: {
      ...inEdition(6, 'requested'),
      'forms/leave.form': formOf('leave', 'reason'),
      'forms/grant.form': formOf('grant', 'verdict'),
    },
    steps: `
  - start: { form: leave, started-by: requester }
  - { user-task: Grant, id: grant, form: grant, candidate-groups: managers, excluded-users: =requester }
  - { call: requested, input: none }`,
    begin: async (client) => {
      const request = { processId: 'requested', user: 'erin', variables: { reason: 'a wedding' } };
      await client.post('/sutra/requests', request);
      const { id } = await client.first('/sutra/requests?user=erin', 'requests');
      const task = await client.first(`/sutra/user-tasks?instanceId=${id}`, 'userTasks');
      await client.post(`/sutra/user-tasks/${task.id}/complete`, {
        user: 'ann',
        variables: { verdict: 'fine' },
      });
      return { id, answer: await answerOf(client, id) };
    },
    finish: async (client, { id, answer }) => {
      assert.deepEqual((await client.get(`/sutra/requests/${id}?user=erin`)).entered, {
        reason: 'a wedding',
      });
      assert.match(JSON.stringify(answer), /fine/);
      assert.deepEqual(await answerOf(client, id), answer);
      await client.work();
    },
    variables: { requester: 'erin', verdict: 'fine' },
  },
  {
    name: 'noticed',
    files: { 'package.yaml': `${inEdition(6, 'noticed')['package.yaml']}\non-incident: noticed` },
    steps: ' [{ set: { total: =price * 2 } }]',
    begin: async (client) => {
      const id = await client.start({ price: 'dear' });
      await client.first('/sutra/external-tasks?channel=noticed', 'tasks');
      return { id };
    },
    finish: async (client, { id }) => {
      assert.equal((await client.work()).body.instanceId, id);
      await client.post(`/sutra/instances/${id}/variables`, { variables: { price: 4 } });
      await client.post(`/admin/instances/${id}/retry`);
    },
    variables: { total: 8 },
  },
  {
    // The id of the second instance follows from the message that has started it.
    name: 'caused',
    files: {
      ...inEdition(6, 'caused'),
      'channels.yaml': 'channels: [{ name: caused, transport: pull }, { name: notes, transport: local }]',
      'flows/noted.yaml': 'steps: [{ start: notes, variable: note }, { call: caused, input: none }]',
    },
    steps: " [{ send: notes, body: '={ n: 1 }' }]",
    begin: async (client) => {
      await client.start();
      return { id: (await client.first('/sutra/instances?processId=noted', 'instances')).id };
    },
    finish: async (client, { id }) => {
      const { instances } = await client.get('/sutra/instances?processId=noted');
      assert.deepEqual(
        instances.map((each: Json) => each.id),
        [id],
      );
      await client.work();
    },
    variables: { note: { n: 1 } },
  },
  {
    name: 'counted',
    files: {
      ...inEdition(6, 'counted'),
      'channels.yaml': `channels:
  - { name: counted, transport: pull }
  - { name: inbox, transport: http, bind: POST /channels/counted, ack-mode: on-persist, max-concurrent-instances: 1 }`,
    },
    steps: ' [{ start: inbox, variable: order }, { call: counted, input: none }]',
    begin: async (client) => ({ id: (await client.send({ n: 1 })).instanceId }),
    finish: async (client) => {
      const send = async () => (await client.request('POST', '/channels/counted', { n: 2 })).status;
      assert.equal(await send(), 429);
      await client.work();
      await eventually(async () => (await send()) === 202);
      await client.work();
    },
    variables: { order: { n: 1 } },
  },
];

export const startStories = stories.map((story) => ({ ...story, format: 8 }));
