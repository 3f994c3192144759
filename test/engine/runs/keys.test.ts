/** A key means the same in the TypeScript client, the Python client, the command and the API. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Client } from '../../../worker/index.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { simpleOrder } from '../../support/packages.ts';
import { exhaust, publish, succeed, TestRun } from './run-calls.ts';

const run = promisify(execFile);
const LONG = '€'.repeat(255);

for (const target of testDatabases()) {
  describe(`idempotency keys on ${target.name}`, () => {
    let engine: TestEngine;
    let client: Client;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy(simpleOrder());
      client = new Client({ baseUrl: engine.url });
    });
    after(() => engine.stop());

    const enqueue = (channel, idempotencyKey) => client.enqueue(channel, {}, { idempotencyKey });
    const byCommand = async (channel, key) => {
      const args = ['job', 'enqueue', channel, '--idempotency-key', key, '--url', engine.url, '--json'];
      return JSON.parse((await sutraOrThrow([...args])).stdout);
    };
    const byPython = async (expression) => {
      const program = `import sutra, sys\nclient, key = sutra.Client(sys.argv[1]), "\\u20ac" * 255\nprint(${expression})`;
      return (await run('python3', ['-c', program, engine.url], { env: PYTHON_ENV })).stdout.trim();
    };

    it('knows a job by its channel and a key of 255 characters, whichever door added it', async () => {
      const job = await enqueue('mail@1', LONG);
      assert.equal(job.idempotencyKey, LONG);
      assert.deepEqual(await enqueue('mail@1', LONG), { ...job, duplicate: true });
      assert.deepEqual(await byCommand('mail@1', LONG), {
        runId: job.runId,
        stepId: job.id,
        duplicate: true,
      });
      assert.equal((await byCommand('sms@1', LONG)).duplicate, false);
      if (hasPython)
        assert.equal(await byPython('client.enqueue("mail@1", {}, idempotency_key=key).id'), job.id);
      await assert.rejects(enqueue('mail@1', `${LONG}x`), /idempotencyKey has 256 characters; at most 255/);
    });

    it('takes such a key for a message too, and also from the headers of the call', async () => {
      const send = (options) => client.send('/channels/orders', {}, options);
      const { instanceId } = await send({ idempotencyKey: LONG });
      assert.deepEqual(await send({ idempotencyKey: LONG }), { instanceId, duplicate: true });
      if (hasPython)
        assert.equal(
          await byPython('client.send("/channels/orders", {}, idempotency_key=key).instance_id'),
          instanceId,
        );
      await assert.rejects(send({ idempotencyKey: `${LONG}x` }), /has 256 characters; at most 255/);
      const first = await send({ idempotencyKey: 'A-1' });
      assert.equal((await send({ headers: { 'Idempotency-Key': 'A-1' } })).instanceId, first.instanceId);
      if (hasPython)
        assert.equal(
          await byPython(
            'client.send("/channels/orders", {}, headers={"Idempotency-Key": "A-1"}).instance_id',
          ),
          first.instanceId,
        );
    });

    it('keeps jobs apart whose channel and key join to the same text', async () => {
      const both = () => Promise.all([enqueue('send mail', 'now'), enqueue('send', 'mail now')]);
      const jobs = await both();
      assert.notEqual(jobs[0].runId, jobs[1].runId);
      assert.deepEqual(
        await both(),
        jobs.map((job) => ({ ...job, duplicate: true })),
      );
    });

    it("keeps a job out of a run that has the job's key, whichever came first", async () => {
      const earlier = await client.createRun('batch', { idempotencyKey: 'mail 1' });
      assert.notEqual((await enqueue('mail', '1')).runId, earlier.id);
      assert.equal((await client.createRun('renamed', { idempotencyKey: 'mail 1' })).id, earlier.id);
      await enqueue('mail', '2');
      const later = await client.createRun('batch', { idempotencyKey: 'mail 2' });
      assert.deepEqual([later.duplicate, later.isFinished], [false, false]);
      assert.equal((await client.createRun('batch', { idempotencyKey: 'mail 2' })).id, later.id);
    });

    const withHeader = async (path, key, body) => {
      const headers = { 'content-type': 'application/json', 'idempotency-key': key };
      const answer = await fetch(engine.url + path, { method: 'POST', headers, body: JSON.stringify(body) });
      assert.ok(answer.ok, `the answer is ${answer.status}`);
      return answer.json();
    };

    it('gives one header a job on each channel and a run of each name, whatever its length', async () => {
      for (const key of ['sign-up-7', 'x'.repeat(300)]) {
        const { path } = await TestRun.create(engine);
        const addAll = () =>
          Promise.all([
            ...['a', 'b', 'c'].map((channel) => withHeader(`${path}/steps`, key, { channel, input: 1 })),
            ...['a', 'b'].map((name) => withHeader('/sutra/runs', key, { name })),
          ]);
        const added = await addAll();
        assert.equal(new Set(added.map(({ id }) => id)).size, 5);
        assert.equal(new Set(added.slice(0, 3).map((job) => job.idempotencyKey)).size, 3);
        assert.deepEqual(
          await addAll(),
          added.map((answer) => ({ ...answer, duplicate: true })),
        );
      }
    });

    it("keeps a body's key for the whole run, apart from the same text in a header", async () => {
      const steps = await TestRun.create(engine);
      await withHeader(`${steps.path}/steps`, 'k', { channel: 'a', input: {} });
      const id = await steps.add('own-key', { idempotencyKey: 'k' });
      assert.equal((await engine.fetchTask('own-key')).idempotencyKey, 'k');
      const { body } = await steps.enqueue('c', { idempotencyKey: 'k' });
      assert.deepEqual([body.attributes.stepId, body.code], [id, 'SUTRA.INBOUND.KEY_REUSED']);
    });

    it('finds the jobs that 0.2.0 and 0.3.0 stored for a request with a header', async () => {
      const steps = await TestRun.create(engine);
      const ids = [await steps.add('a'), await steps.add('b', { idempotencyKey: 'k' })];
      const { knex } = engine.engine.database;
      await knex.raw(`UPDATE run_step SET terms = terms - 'policyVersion' WHERE id = ?`, [ids[0]]);
      await knex.raw('UPDATE run_step SET input_hash = NULL WHERE id = ?', [ids[1]]);
      for (const [index, channel] of ['a', 'b'].entries()) {
        const { id, warnings } = await withHeader(`${steps.path}/steps`, 'k', { channel, input: {} });
        assert.deepEqual([id, warnings], [ids[index], undefined]);
      }
    });

    it('refuses a repeated key with another input, also after the job has succeeded', async () => {
      const add = (input) => client.enqueue('pay', input, { idempotencyKey: 'p' });
      const job = await add({ to: 'a', cents: 1 });
      await succeed(engine, 'pay');
      assert.deepEqual(await add({ cents: 1, to: 'a' }), { ...job, duplicate: true });
      await assert.rejects(add({ to: 'a', cents: 2 }), {
        code: 'SUTRA.INBOUND.KEY_REUSED',
        message: /no job was added on "pay"/,
      });
    });

    it('is refused a message whose headers have a key that cannot be used', async () => {
      const headers = { 'Idempotency-Key': 'x'.repeat(300) };
      await assert.rejects(client.send('/channels/orders', {}, { headers }), { status: 400 });
    });

    it('keeps the key of a job that the command retries, and leaves a job with effect: once', async () => {
      await publish(engine, 'transfer@1', { effect: 'once' });
      const steps = await TestRun.create(engine);
      for (const channel of ['retried', 'transfer@1']) {
        await steps.add(channel, { idempotencyKey: channel });
        await exhaust(engine, channel);
      }
      const retrying = sutraOrThrow(['job', 'retry', steps.id, '--url', engine.url]);
      await assert.rejects(retrying, { code: 1, stdout: /^retried 1 /, stderr: /may have had its effect/ });
      assert.equal(await steps.statuses(), 'FAILED QUEUED EXHAUSTED');
      assert.equal((await engine.fetchTask('retried')).idempotencyKey, 'retried');
    });

    it('recognises a job that the command of 0.2.0 stored under its bare key', async () => {
      const stored = await TestRun.create(engine, { name: 'invoice', idempotencyKey: LONG });
      const id = await stored.add('invoice', { idempotencyKey: LONG });
      await stored.post('finish');
      assert.deepEqual(await byCommand('invoice', LONG), { runId: stored.id, stepId: id, duplicate: true });
      assert.equal((await enqueue('invoice', LONG)).id, id);
      assert.equal((await enqueue('reminder', LONG)).duplicate, false);
    });
  });
}
