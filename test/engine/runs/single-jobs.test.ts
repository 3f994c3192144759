/** A job with a run of its own is one request and one commit, and is the same job as one that is added in three requests. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { NOW, publish, refusalOf, succeed, TestRun } from './run-calls.ts';

const addAlone = (engine, job, headers = {}) => engine.post('/sutra/jobs', { input: {}, ...job }, headers);

async function addTogether(engine, jobs) {
  const messages = jobs.map(({ key, ...job }) => ({
    idempotencyKey: key,
    body: JSON.stringify({ input: {}, ...job }),
  }));
  const { status, body } = await engine.post('/sutra/jobs/batch', { jobs: messages });
  assert.equal(status, 200, JSON.stringify(body));
  return body.answers.map((answer) => ({ status: answer.status, body: JSON.parse(answer.body) }));
}

/** Makes the first `count` of the three requests by which release 0.4.0's clients add a job. */
async function addInSteps(engine, { channel, key }, count) {
  const { body } = await engine.post('/sutra/runs', { name: channel, idempotencyKey: `${channel} ${key}` });
  if (count === 1) return null;
  const run = new TestRun(engine, body.id);
  const added = await run.enqueue(channel, { idempotencyKey: key });
  if (count === 3) await run.post('finish');
  return { ...added, body: { runId: run.id, ...added.body } };
}

const WAYS = {
  body: (engine, { channel, key }) => addAlone(engine, { channel, idempotencyKey: key }),
  header: (engine, { channel, key }) => addAlone(engine, { channel }, { 'idempotency-key': key }),
  batch: async (engine, { channel, key }) =>
    (await addTogether(engine, [{ channel, key: 'other', idempotencyKey: key }]))[0],
  threeRequests: (engine, job) => addInSteps(engine, job, 3),
  twoRequests: (engine, job) => addInSteps(engine, job, 2),
  oneRequest: (engine, job) => addInSteps(engine, job, 1),
};

for (const target of anyDatabase()) {
  const isShared = target.name !== 'embedded';
  describe(`single jobs on ${isShared ? 'two replicas' : 'the embedded database'}`, () => {
    let store, engines, engine;
    before(async () => {
      store = await (isShared ? target.create() : target.createInProcess());
      engine = await TestEngine.start({ database: await store.open() });
      engines = isShared ? [engine, await TestEngine.start({ database: await store.open() })] : [engine];
    });
    after(async () => {
      await Promise.all(engines.map((each) => each.stop()));
      await store.drop();
    });

    const runsNamed = async (name) => (await engine.get(`/sutra/runs?name=${name}&limit=200`)).body.runs;

    it('stores a finished run with the job, which succeeds with it', async () => {
      const { status, body } = await addAlone(engine, { channel: 'mail', idempotencyKey: 'A-1', input: 7 });
      assert.deepEqual([status, body.duplicate, body.idempotencyKey], [201, false, 'A-1']);
      const run = new TestRun(engine, body.runId);
      const { name, isFinished, stepCount } = await run.read();
      assert.deepEqual([name, isFinished, stepCount], ['mail', true, 1]);
      assert.equal(refusalOf(await run.enqueue('mail')), '409 SUTRA.RUN.FINISHED');
      const task = await succeed(engine, 'mail', 'sent');
      assert.deepEqual([task.id, task.body, task.idempotencyKey], [body.id, 7, 'A-1']);
      assert.equal(await run.statuses(), 'SUCCEEDED SUCCEEDED');
      const again = await addAlone(engine, { channel: 'mail', idempotencyKey: 'A-1', input: 8 });
      assert.deepEqual(
        [again.status, again.body.attributes.stepId, again.body.code],
        [422, body.id, 'SUTRA.INBOUND.KEY_REUSED'],
      );
    });

    it('stores only the terms in which a job differs from most, and shows all', async () => {
      const { runId, id } = (await addAlone(engine, { channel: 'terms', timeout: 'PT1M' })).body;
      const [{ terms }] = await engine.engine.database.knex('run_step').where({ id }).select('terms');
      assert.deepEqual(terms, { policyVersion: 0, timeoutMs: 60_000 });
      const { policy } = await new TestRun(engine, runId).read(id);
      assert.deepEqual([policy.timeout, policy.effect, policy.retryPolicy.maxDelay], ['PT1M', null, 'PT15M']);
    });

    it('adds a job for each request without a key', async () => {
      const add = async () => (await addAlone(engine, { channel: 'keyless' })).body;
      const [one, other] = await Promise.all([add(), add()]);
      assert.notEqual(one.runId, other.runId);
      assert.notEqual(one.idempotencyKey, other.idempotencyKey);
    });

    it('answers each job of a batch by itself, keeps their order, and leaves no run of a refused one', async () => {
      await publish(engine, 'checked@1', { inputSchema: { type: 'number' } });
      const job = (key, more) => ({ channel: 'checked@1', key, ...more });
      const answers = await addTogether(engine, [
        job('c', { input: 1 }),
        job('b', { input: 'text' }),
        job('a', { input: 2 }),
        job('c', { input: 1 }),
        job('d', { input: 3, after: 'x' }),
      ]);
      assert.deepEqual(
        answers.map(({ status, body }) => body.code ?? status),
        [201, 'SUTRA.RUN.INPUT_INVALID', 201, 200, 'SUTRA.HTTP.FIELD_UNKNOWN'],
      );
      assert.equal(answers[3].body.id, answers[0].body.id);
      const tasks = await engine.fetchTasks('checked@1', { maxTasks: 10, ...NOW });
      assert.deepEqual(
        tasks.map(({ body }) => body),
        [1, 2],
      );
      assert.equal((await runsNamed('checked@1')).length, 2);
    });

    it('takes no job through the batch of messages, which a proxy may have opened to senders', async () => {
      const messages = [{ idempotencyKey: 'k', body: JSON.stringify({ channel: 'mail', input: {} }) }];
      const answer = await engine.post('/sutra/messages/batch', { path: '/sutra/jobs', messages });
      assert.equal(refusalOf(answer), '404 SUTRA.HTTP.ROUTE_UNKNOWN');
    });

    it('stores the jobs of a batch in one commit', async () => {
      await addAlone(engine, { channel: 'bulk', idempotencyKey: 'first' });
      const jobs = Array.from({ length: 100 }, (_, index) => ({ channel: 'bulk', key: `k${index}` }));
      const ids = new Set((await addTogether(engine, jobs)).map(({ body }) => body.runId));
      const runs = (await runsNamed('bulk')).filter(({ id }) => ids.has(id));
      assert.equal(runs.length, 100);
      assert.equal(new Set(runs.map(({ createdAt }) => createdAt)).size, 1);
    });

    it('adds each job once when the replicas get the same keys at once, in opposite orders', async () => {
      await Promise.all(engines.map((each) => addAlone(each, { channel: 'race' })));
      for (let round = 0; round < 5; round += 1) {
        const jobs = Array.from({ length: 100 }, (_, at) => ({ channel: 'race', key: `${round}-${at}` }));
        const [forth, back] = await Promise.all([
          addTogether(engine, jobs),
          addTogether(engines.at(-1), jobs.toReversed()),
        ]);
        back.toReversed().forEach(({ status, body }, index) => {
          assert.equal(body.id, forth[index].body.id);
          assert.equal(status + forth[index].status, 200 + 201);
        });
      }
    });

    it('has one job for each channel and key, in whatever ways and order they are added', async () => {
      let caseCount = 0;
      // Some of these join to the same text, and some keys begin with a channel's name.
      const request = fc.record({
        channel: fc.constantFrom('a', 'a b', 'b'),
        key: fc.constantFrom('k', 'b k', 'a k', 'a b k'),
        way: fc.constantFrom(...Object.keys(WAYS)),
        replica: fc.nat(engines.length - 1),
      });
      const property = fc.asyncProperty(fc.array(request, { minLength: 8, maxLength: 16 }), async (given) => {
        caseCount += 1;
        const known = new Map();
        for (const { channel, key, way, replica } of given) {
          const job = { channel, key: `${key}${caseCount}` };
          const answer = await WAYS[way](engines[replica], job);
          if (answer === null) continue;
          const { runId, id, duplicate, idempotencyKey } = answer.body;
          const name = JSON.stringify(job);
          assert.deepEqual([duplicate, idempotencyKey], [known.has(name), job.key]);
          if (!known.has(name)) assert.ok([...known.values()].every((other) => other.runId !== runId));
          assert.deepEqual({ runId, id }, known.get(name) ?? { runId, id });
          known.set(name, { runId, id });
          const { isFinished, stepCount } = await new TestRun(engine, runId).read();
          assert.deepEqual([isFinished || way === 'twoRequests', stepCount], [true, 1]);
        }
      });
      await fc.assert(property, { numRuns: 15 });
    });
  });
}
