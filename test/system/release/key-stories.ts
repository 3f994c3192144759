/** Release 0.8.0 is the first to store the content behind an idempotency key, the keys of waiting jobs, and pauses of timers. */
import assert from 'node:assert/strict';
import { inEdition, type Client, type Json, type Story } from './story.ts';

const LATE = '2120-01-01T00:00:00.000Z';
const KEY = { 'idempotency-key': 'order-1' };
const NEW_YEAR = '0 0 1 1 * Etc/UTC';
const SCHEDULE = '/sutra/schedules/paused';
const IN_PAUSED = 'tenant=acme&module=paused-times';

const jobOf = (module: string) => ({ tenant: 'acme', module, channel: module });

const stories: readonly Story[] = [
  {
    name: 'key-content',
    files: {
      ...inEdition(6, 'key-content'),
      'channels.yaml': `channels:
  - { name: key-content, transport: pull }
  - { name: inbox, transport: http, bind: POST /channels/key-content, ack-mode: on-persist }`,
    },
    steps: ' [{ start: inbox, variable: order }, { call: key-content, input: none }]',
    begin: async (client) => {
      const job = { ...jobOf('key-content'), input: { n: 1 }, idempotencyKey: 'job-1' };
      const { id: jobId } = await client.post('/sutra/jobs', job);
      return { id: (await client.send({ amount: 80 }, KEY)).instanceId, job, jobId };
    },
    finish: async (client, { id, job, jobId }) => {
      const repeated = await client.send({ amount: 80 }, KEY);
      assert.deepEqual([repeated.instanceId, repeated.duplicate], [id, true]);
      await assert.rejects(client.send({ amount: 100 }, KEY), /KEY_REUSED/);
      assert.equal((await client.post('/sutra/jobs', job)).id, jobId);
      await assert.rejects(client.post('/sutra/jobs', { ...job, runAt: LATE }), /KEY_REUSED/);
      await client.work();
      await client.work();
    },
    variables: { order: { amount: 80 } },
  },
  {
    name: 'replaced-job',
    begin: async (client) => {
      const job = { ...jobOf('replaced-job'), replace: { key: 'booking-7' }, delay: 'P1D' };
      await client.post('/sutra/jobs', { ...job, input: { n: 1 }, idempotencyKey: 'first' });
      const second = { ...job, input: { n: 2 }, idempotencyKey: 'second' };
      const { id: jobId, previous } = await client.post('/sutra/jobs', second);
      const move = { ...jobOf('replaced-job'), key: 'booking-7', runAt: LATE, idempotencyKey: 'later' };
      await client.post('/sutra/jobs/move', move);
      return { second, jobId, previous, move };
    },
    finish: async (client, { second, jobId, previous, move }) => {
      const repeated = await client.post('/sutra/jobs', second);
      assert.deepEqual([repeated.id, repeated.previous, previous.outcome], [jobId, previous, 'REPLACED']);
      assert.equal((await client.post('/sutra/jobs/move', move)).duplicate, true);
      const now = { ...jobOf('replaced-job'), key: 'booking-7', delay: 'PT0S', idempotencyKey: 'now' };
      assert.equal((await client.post('/sutra/jobs/move', now)).outcome, 'MOVED');
      assert.deepEqual((await client.work()).body, { n: 2 });
    },
  },
  {
    name: 'paused-times',
    files: inEdition(6, 'paused-times'),
    steps: ` [{ start: { timer: '${NEW_YEAR}' } }]`,
    begin: async (client) => {
      const schedule = { ...jobOf('paused-times'), cron: NEW_YEAR, input: {} };
      const { status, body } = await client.request('PUT', SCHEDULE, schedule);
      assert.ok(status < 300, JSON.stringify(body));
      await client.post(`${SCHEDULE}/pause?${IN_PAUSED}`);
      await client.post(`/admin/timer-starts/paused-times/pause?${IN_PAUSED}`);
      return { pausedAt: await pausesOf(client) };
    },
    finish: async (client, { pausedAt }) => {
      assert.ok(pausedAt.every((time: Json) => typeof time === 'string'));
      assert.deepEqual(await pausesOf(client), pausedAt);
      await client.post(`${SCHEDULE}/resume?${IN_PAUSED}`);
      await client.post(`/admin/timer-starts/paused-times/resume?${IN_PAUSED}`);
      assert.ok((await pausesOf(client)).every((time) => typeof time !== 'string'));
    },
  },
];

async function pausesOf(client: Client): Promise<unknown[]> {
  const schedule = await client.first(`/sutra/schedules?${IN_PAUSED}`, 'schedules');
  const start = await client.first(`/sutra/timer-starts?${IN_PAUSED}`, 'timerStarts');
  return [schedule.pausedAt, start.pausedAt];
}

export const keyStories = stories.map((story) => ({ ...story, format: 8 }));
