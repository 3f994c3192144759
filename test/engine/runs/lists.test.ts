/** A list of jobs or of reports gives the answers and the rows that its items give one by one. Each way has a tenant of its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { NOW, publish } from './run-calls.ts';

const CHANNEL = 'checked@1';
const CONTRACT = { inputSchema: { type: 'object' }, outputSchema: { type: 'number' } };
const WORKER = { workerId: 'worker-1' };

/** Each row has the header's key, the job's fields, and the expected status or code. */
const JOBS = [
  ['a', { input: { x: 1, y: 2 } }, 201],
  ['b', { input: 'text' }, 'SUTRA.RUN.INPUT_INVALID'],
  ['b', { retry: 2, timeout: 'PT1H' }, 201],
  ['a', { input: { y: 2, x: 1 } }, 200],
  ['a', { input: { x: 3 } }, 'SUTRA.INBOUND.KEY_REUSED'],
  ['c', { idempotencyKey: 'b' }, 200],
  ['d', { colour: 'red' }, 'SUTRA.HTTP.FIELD_UNKNOWN'],
  ['e', { delay: 'PT1H' }, 201],
  ['f', { priority: 5, maxAttempts: 1 }, 201],
  ['g', { delay: 'PT1H', debounce: { key: 'k' } }, 201],
  ['h', { delay: 'PT1H', debounce: { key: 'k' } }, 201],
  ['i', {}, 201],
  ['j', {}, 201],
];

const singly = {
  async add(engine, jobs) {
    const answers = [];
    for (const { key, job } of jobs) {
      const { status, body } = await engine.post('/sutra/jobs', job, { 'idempotency-key': key });
      answers.push({ status, body });
    }
    return answers;
  },
  async report(engine, call, reports) {
    const answers = [];
    for (const { id, ...report } of reports)
      answers.push((await engine.post(`/sutra/external-tasks/${id}/${call}`, { ...WORKER, ...report })).body);
    return answers;
  },
};

const inLists = {
  async add(engine, jobs) {
    const messages = jobs.map(({ key, job }) => ({ idempotencyKey: key, body: JSON.stringify(job) }));
    const { answers } = (await engine.post('/sutra/jobs/batch', { jobs: messages })).body;
    return answers.map(({ status, body }) => ({ status, body: JSON.parse(body) }));
  },
  async report(engine, call, tasks) {
    const { body } = await engine.post(`/sutra/external-tasks/${call}`, { ...WORKER, tasks });
    return body.tasks.map((answer) => answer.error ?? answer);
  },
};

async function addAndReport(engine, way, tenant) {
  assert.equal((await publish(engine, CHANNEL, { tenant, ...CONTRACT })).status, 201);
  const jobs = JOBS.map(([key, fields]) => ({
    key,
    job: { tenant, channel: CHANNEL, input: {}, ...fields },
  }));
  const added = await way.add(engine, jobs);
  assert.deepEqual(
    added.map(({ status, body }) => body.code ?? status),
    JOBS.map(([, , expected]) => expected),
  );
  const addedRows = await rowsOf(engine, tenant);
  const tasks = await engine.fetchTasks(CHANNEL, { maxTasks: 10, lockDuration: 'PT10M', ...NOW });
  const locks = Object.fromEntries(
    tasks.map(({ idempotencyKey, id, lockToken }) => [idempotencyKey, { id, lockToken }]),
  );
  assert.deepEqual(Object.keys(locks), ['f', 'a', 'b', 'i', 'j']);
  const results = [
    { ...locks.a, result: 1 },
    { ...locks.i, result: 'no number' },
    { ...locks.j, lockToken: locks.a.lockToken, result: 2 },
  ];
  const completed = await way.report(engine, 'complete', results);
  assert.equal(completed[0].status, 'COMPLETED');
  const repeated = await way.report(engine, 'complete', results);
  const failed = await way.report(engine, 'failure', [
    { ...locks.b, errorMessage: 'later', retryTimeout: 'PT10M' },
    { ...locks.f, errorMessage: 'never' },
  ]);
  assert.deepEqual(
    failed.map(({ status }) => status),
    ['PENDING', 'TERMINAL'],
  );
  return comparable(
    { added, addedRows, completed, repeated, failed, rows: await rowsOf(engine, tenant) },
    tenant,
  );
}

async function rowsOf(engine, tenant) {
  const { knex } = engine.engine.database;
  const runs = await knex('run').where({ tenant }).orderBy('id');
  return {
    runs,
    jobs: await knex('run_step')
      .whereIn(
        'run_id',
        runs.map(({ id }) => id),
      )
      .orderBy('id'),
    tasks: await knex('external_task').where({ tenant }).orderBy('id'),
    attempts: await knex('task_attempt').where({ tenant }).orderBy('task_id'),
  };
}

/** These columns are random, or are hashes of a random value or of the tenant. */
const VARYING = /^(?:key_secret|input_hash|(?:lock_)?token_hash|debounce_key|deployment_id)$/;

/** Numbers the ids in the order in which they appear, and hides what differs between any two tries. */
function comparable(seen, tenant) {
  const ids = [];
  const text = JSON.stringify(seen, (key, value) => (VARYING.test(key) ? value !== null : value))
    .replaceAll(tenant, 'tenant')
    .replaceAll(/ for [\da-f]{64}/g, ' for a salted key')
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'time')
    .replaceAll(/[\da-f]{8}-[\da-f-]{27}/g, (id) => `id ${ids.indexOf(id) + 1 || ids.push(id)}`);
  return JSON.parse(text);
}

for (const target of anyDatabase()) {
  test(`lists of jobs and reports equal their items on ${target.name}`, async (t) => {
    const store = await (target.name === 'embedded' ? target.createInProcess() : target.create());
    const engine = await TestEngine.start({ database: await store.open() });
    t.after(async () => {
      await engine.stop();
      await store.drop();
    });
    assert.deepEqual(
      await addAndReport(engine, inLists, 'in-lists'),
      await addAndReport(engine, singly, 'one-by-one'),
    );
  });
}
