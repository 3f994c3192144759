import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Client, NonRetryableError, Worker } from '../../worker/index.ts';
import { anyDatabase } from '../support/database.ts';
import { freePort } from '../support/engine-process.ts';
import { TestEngine } from '../support/engine.ts';
import { principalWith, startSecured } from '../support/principals.ts';

const files = {
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: 'POST /orders', ack-mode: on-persist }
  - { name: quotes, transport: http, bind: 'POST /quotes' }
  - { name: double, transport: pull }
  - { name: idle, transport: pull }`,
  'flows/order.yaml': 'steps:\n  - start: orders\n    variable: order\n  - call: idle\n    input: { a: 1 }',
  'flows/quote.yaml':
    'steps:\n  - start: quotes\n    variable: asked\n  - reply: "={ price: asked.count * 3 }"',
  'forms/approve.json': '{"properties":{"approved":{"type":"boolean"}}}',
  'flows/review.yaml':
    'steps: [{ id: approve, user-task: Approve, form: approve }, { wait: { signal: go }, variable: news }]',
  'flows/job.yaml': 'steps:\n  - call: double\n    input: { n: =n }\n    output: twice',
};

const handlers = {
  double: ({ body }) => body.n * 2,
  'double@1': ({ body }) => body.n * 2,
  bytes: () => Uint8Array.of(0, 255),
  broken: () => Promise.reject(new NonRetryableError('no such customer')),
};

for (const target of anyDatabase()) {
  it(`runs a job on a fresh engine and lets the program end, on ${target.name}`, async () => {
    const program = `import { Client, Worker } from 'sutra-engine/worker';
const baseUrl = 'http://127.0.0.1:8080';
const worker = new Worker({ baseUrl, channels: { greet: (task) => 'Hello, ' + task.body.name } });
await worker.start();
const client = new Client({ baseUrl });
console.log(await client.waitForResult(await client.enqueue('greet', { name: 'Ada' })));
await worker.stop();`;
    const engine = await TestEngine.start({ database: await target.open() });
    try {
      const args = ['--input-type=module', '--eval', program.replace('http://127.0.0.1:8080', engine.url)];
      const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: process.cwd() });
      assert.equal(stdout, 'Hello, Ada\n');
    } finally {
      await engine.stop();
    }
  });

  describe(`a client, on ${target.name}`, () => {
    let admin, worker, client, auth;

    before(async () => {
      admin = await startSecured({ database: await target.open() });
      await admin.deploy(files);
      auth = (
        await principalWith(
          admin,
          ['producer', 'viewer', 'worker'].map((role) => ({ role })),
        )
      ).key;
      client = new Client({ baseUrl: admin.url, auth });
      worker = new Worker({ baseUrl: admin.url, auth, channels: handlers, logFailures: false });
      await worker.start();
    });
    after(async () => {
      await worker.stop();
      await admin.stop();
    });

    /** The engine takes every first request to a path, and its answer is lost. */
    function losingAnswers() {
      const seen = new Set();
      const lossy = async (url, init) => {
        const response = await fetch(url, init);
        if (seen.has(url)) return response;
        seen.add(url);
        await response.arrayBuffer();
        throw new Error('the connection was reset');
      };
      return new Client({ baseUrl: admin.url, auth, fetch: lossy });
    }

    const operatorClient = async () =>
      new Client({ baseUrl: admin.url, auth: (await principalWith(admin, [{ role: 'operator' }])).key });

    it('finds an instance by its key, completes its user task, and sends it a signal', async () => {
      const operator = await operatorClient();
      const { instanceId } = await operator.start('review', { n: 1 }, { businessKey: 'R/1' });
      assert.deepEqual(
        (await operator.findInstances('R/1', { limit: 5 })).instances.map(({ id }) => id),
        [instanceId],
      );
      assert.deepEqual(
        (await operator.findInstances('R/1', { endedAfter: '2000-01-01T00:00:00Z' })).instances,
        [],
      );
      await assert.rejects(operator.findInstances('R/1', { ends: 'nowhere' }), /no end/);
      await assert.rejects(operator.findInstances(undefined), TypeError);
      await assert.rejects(operator.listUserTasks({ instance: instanceId }), /no option "instance"/);
      const [task] = (await operator.listUserTasks({ instanceId, assigned: false })).userTasks;
      assert.equal((await operator.getUserTask(task)).variables.n, 1);
      await operator.completeUserTask(task, { approved: true });
      assert.deepEqual(await operator.sendSignal('go', { at: 9 }), {
        instances: 1,
        starts: 0,
        duplicate: false,
      });
      const { approved, news } = (await operator.waitForInstance(instanceId)).variables;
      assert.deepEqual([approved, news], [true, { at: 9 }]);
    });

    it('cancels an instance and a job', async () => {
      const operator = await operatorClient();
      const { instanceId } = await operator.start('review');
      assert.equal((await operator.cancelInstance(instanceId, { reason: 'withdrawn' })).status, 'terminated');
      assert.equal((await operator.cancelJob(await operator.enqueue('unwanted', {}))).status, 'CANCELLED');
    });

    it('sends a message once for each key', async () => {
      const first = await client.send('/orders', { id: 1 }, { idempotencyKey: 'A-1' });
      assert.equal(first.duplicate, false);
      assert.deepEqual(await client.send('/orders', { id: 1 }, { idempotencyKey: 'A-1' }), {
        ...first,
        duplicate: true,
      });
      assert.notEqual((await client.send('/orders', { id: 1 })).instanceId, first.instanceId);
    });

    it("returns a process's reply", async () => {
      const { instanceId, ...sent } = await client.send('/quotes', { count: 2 });
      assert.deepEqual(sent, { duplicate: false, reply: { price: 6 } });
      assert.equal((await client.getInstance(instanceId)).processId, 'quote');
    });

    it('starts a process and waits for its end', async () => {
      const { instanceId } = await client.start('job', { n: 21 }, { businessKey: 'B-1' });
      const { status, variables } = await client.waitForInstance(instanceId);
      assert.deepEqual([status, variables.twice, variables.businessKey], ['completed', 42, 'B-1']);
    });

    it('runs a job in a run of its own, once for each key', async () => {
      const job = await client.enqueue('double@1', { n: 4 }, { idempotencyKey: 'J-1' });
      assert.equal(await client.waitForResult(job), 8);
      assert.deepEqual(await client.enqueue('double@1', { n: 4 }, { idempotencyKey: 'J-1' }), {
        ...job,
        duplicate: true,
      });
      const { status, stepCount } = await client.getRun(job.runId);
      assert.deepEqual([status, stepCount], ['SUCCEEDED', 1]);
      assert.deepEqual(
        await client.waitForResult(await client.enqueue('bytes', null)),
        Uint8Array.of(0, 255),
      );
    });

    it('keeps the jobs of two channels apart that have the same key', async () => {
      const one = await client.enqueue('double@1', { n: 1 }, { idempotencyKey: 'order-1' });
      const other = await client.enqueue('bytes', null, { idempotencyKey: 'order-1' });
      assert.notEqual(other.id, one.id);
    });

    it('says why a step failed, and runs the step that waits for that', async () => {
      const { id: runId } = await client.createRun('onboarding');
      const broken = await client.enqueue('broken', {}, { runId });
      const cleanUp = await client.enqueue(
        'double@1',
        { n: 1 },
        { runId, after: { stepId: broken.id, status: 'FAILED' } },
      );
      await assert.rejects(client.waitForResult(broken), {
        name: 'StepFailedError',
        message: /EXHAUSTED: no such customer/,
      });
      assert.equal(await client.waitForResult(cleanUp), 2);
      assert.equal((await client.finishRun(runId)).status, 'FAILED');
    });

    it('does nothing twice when answers are lost', async () => {
      const lossy = losingAnswers();
      assert.equal((await lossy.send('/orders', {})).duplicate, false);
      assert.equal((await lossy.start('job', { n: 1 }, { businessKey: 'lossy' })).duplicate, false);
      assert.equal((await admin.get('/sutra/instances?key=lossy')).body.instances.length, 1);
      const job = await lossy.enqueue('nobody@1', {});
      assert.equal((await lossy.getRun(job.runId)).stepCount, 1);
      assert.equal((await admin.get('/sutra/runs?name=nobody@1')).body.runs.length, 1);
    });

    it('stops waiting at its timeout or when it is aborted', async () => {
      const job = await client.enqueue('nobody@2', {});
      await assert.rejects(client.waitForResult(job, { timeout: 'PT0.05S' }), { name: 'WaitTimeoutError' });
      await assert.rejects(client.waitForResult(job, { signal: AbortSignal.timeout(50) }), {
        name: 'TimeoutError',
      });
    });

    it("rejects with the engine's code, and without one when no engine answers", async () => {
      await assert.rejects(client.start('no/such'), {
        name: 'CallError',
        code: 'SUTRA.PROCESS.NOT_FOUND',
        status: 404,
      });
      await assert.rejects(new Client({ baseUrl: admin.url, auth: 'wrong' }).start('job'), {
        code: 'SUTRA.AUTH.UNAUTHENTICATED',
      });
      const alone = new Client({ baseUrl: `http://127.0.0.1:${await freePort()}`, retryFor: 'PT0.2S' });
      await assert.rejects(alone.start('job'), { name: 'CallError', code: null, status: null });
      assert.throws(() => new Client({ baseUrl: admin.url, retry: 1 }), /retry is no option/);
    });

    it("makes the same calls without fetch, with transport 'auto'", async (t) => {
      const fetched = t.mock.method(globalThis, 'fetch');
      const quick = new Client({ baseUrl: admin.url, auth, transport: 'auto' });
      const first = await quick.send('/quotes', { count: 2, note: 'é' }, { idempotencyKey: 'clé' });
      assert.deepEqual(first.reply, { price: 6 });
      assert.equal((await quick.getInstance(first.instanceId)).variables.asked.note, 'é');
      await assert.rejects(quick.start('no/such'), { code: 'SUTRA.PROCESS.NOT_FOUND', status: 404 });
      assert.equal(fetched.mock.callCount(), 0);
      assert.equal(
        (await client.send('/quotes', { count: 2, note: 'é' }, { idempotencyKey: 'clé' })).instanceId,
        first.instanceId,
      );
      assert.throws(() => new Client({ baseUrl: admin.url, transport: 'stream' }), /'fetch' or 'auto'/);
    });

    it("takes no silence and no cut answer for an answer, with transport 'auto'", async (t) => {
      const server = createServer((request, response) => {
        response.writeHead(200, { 'content-length': 100 });
        response.write('{}', () => request.url.endsWith('cut') && response.destroy());
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      t.after(() => server.close());
      const baseUrl = `http://127.0.0.1:${server.address().port}`;
      const open = (callTimeout) => new Client({ baseUrl, transport: 'auto', retryFor: 'PT0S', callTimeout });
      await assert.rejects(open('PT1M').getInstance('cut'), /did not answer: aborted/);
      await assert.rejects(open('PT0.1S').getInstance('silent'), /no complete answer within 100 ms/);
    });
  });
}
