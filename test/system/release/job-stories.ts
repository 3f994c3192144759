/** Release 0.3.0 was the first to store delayed jobs, schedules and the limits of a key. */
import assert from 'node:assert/strict';
import { CENTURY, yearlyFromSoon, type Client, type Json, type Story } from './story.ts';

const LATE = '2120-01-01T00:00:00.000Z';

async function createRun(client: Client, module: string): Promise<string> {
  const { id } = await client.post('/sutra/runs', { name: module, tenant: 'acme', module });
  return `/sutra/runs/${id}`;
}

async function assertNoTask(client: Client, channel: string): Promise<void> {
  const request = { workerId: 'worker', channels: [channel], asyncResponseTimeout: 'PT0S' };
  assert.deepEqual((await client.post('/sutra/external-tasks/fetch-and-lock', request)).tasks, []);
}

const stories: readonly Story[] = [
  {
    name: 'delayed',
    begin: async (client) => {
      const run = await createRun(client, 'delayed');
      const add = (n: number, terms: object) =>
        client.post(`${run}/steps`, { channel: 'delayed', input: { n }, ...terms });
      const first = await add(1, { retry: { attempts: 7, delay: 'PT0.1S' } });
      await add(2, { after: { stepId: first.id, status: 'SUCCEEDED' }, delay: 'PT0.1S' });
      const { id } = await add(3, { runAt: LATE });
      return { run, lateId: id };
    },
    finish: async (client, { run, lateId }) => {
      const first = await client.fetch();
      assert.deepEqual([first.body, first.retries], [{ n: 1 }, 7]);
      await client.report('failure', first, { errorMessage: 'busy', outcome: 'failed' });
      assert.deepEqual([(await client.work()).body, (await client.work()).body], [{ n: 1 }, { n: 2 }]);
      await assertNoTask(client, 'delayed');
      const late = await client.get(`${run}/steps/${lateId}`);
      assert.deepEqual([late.status, late.dueAt], ['WAITING', LATE]);
      await client.post(`${run}/cancel`);
    },
  },
  {
    name: 'scheduled',
    movesByItself: true,
    begin: async (client) => {
      const { status, body } = await client.request('PUT', '/sutra/schedules/yearly', {
        tenant: 'acme',
        module: 'scheduled',
        cron: yearlyFromSoon(),
        channel: 'scheduled',
        input: { format: 'pdf' },
        overlap: 'skip',
      });
      assert.ok(status < 300, JSON.stringify(body));
      return { nextAt: body.nextAt };
    },
    finish: async (client, { nextAt }) => {
      const { body, headers } = await client.work();
      assert.deepEqual([body, Date.parse(headers['scheduled-at'])], [{ format: 'pdf' }, Date.parse(nextAt)]);
      const { name, overlap, lastOutcome } = await client.first('/sutra/schedules?name=yearly', 'schedules');
      assert.deepEqual([name, overlap, lastOutcome], ['yearly', 'skip', 'ENQUEUED']);
    },
  },
  {
    name: 'keyed',
    files: {
      'channels.yaml': `channels:
  - name: keyed
    transport: pull
    task: { concurrency-key: payload.account, max-concurrent-per-key: 1 }`,
    },
    steps: ' [{ call: keyed, input: { account: =account, n: =n } }]',
    begin: async (client) => {
      await client.start({ account: 'A', n: 1 });
      const { id, lockToken }: Json = await client.fetch(CENTURY);
      return { id: await client.start({ account: 'A', n: 2 }), held: { id, lockToken } };
    },
    finish: async (client, { held }) => {
      await assertNoTask(client, 'keyed');
      await client.report('complete', held, { result: {} });
      assert.equal((await client.work()).body.n, 2);
    },
    variables: { n: 2, done: true },
  },
];

/** Format 5 leaves a job's usual terms out of its row. */
const singleJob: Story = {
  name: 'single-job',
  format: 5,
  steps: ' [{ call: single-job }]',
  begin: async (client) => {
    const job = {
      tenant: 'acme',
      module: 'single-job',
      channel: 'single-job',
      input: {},
      idempotencyKey: 'A-1',
    };
    const { runId, id } = await client.post('/sutra/jobs', { ...job, timeout: 'PT1H' });
    const path = `/sutra/runs/${runId}/steps/${id}`;
    return { id: await client.start(), job, jobId: id, path, policy: (await client.get(path)).policy };
  },
  finish: async (client, { job, jobId, path, policy }) => {
    assert.equal((await client.post('/sutra/jobs', job)).id, jobId);
    await client.work();
    await client.work();
    const ended = await client.get(path);
    assert.deepEqual([ended.status, ended.policy], ['SUCCEEDED', policy]);
  },
  variables: { done: true },
};

/** The job's first attempt has published a value, and has given the task back with a delay. */
const followedJob: Story = {
  name: 'followed-job',
  format: 5,
  begin: async (client) => {
    const address = { tenant: 'acme', module: 'followed-job', channel: 'followed-job' };
    const { id } = await client.post('/sutra/jobs', { ...address, input: {} });
    const task = await client.fetch();
    await client.report('publish', task, { values: ['half'] });
    await client.report('unlock', task, { delay: 'PT0.1S' });
    return { jobId: id, events: await client.events(id) };
  },
  finish: async (client, { jobId, events }) => {
    await client.work();
    assert.ok(events.some(({ value }: Json) => value === 'half'));
    assert.deepEqual((await client.events(jobId)).slice(0, events.length), events);
  },
};

export const jobStories = [...stories.map((story) => ({ ...story, format: 3 })), singleJob, followedJob];
