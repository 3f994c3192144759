/** The engine takes what the standard libraries of Go, Java and Python write, and nothing that would widen a request. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { parseRequestDuration, parseRequestInstant } from '../../../../base/iso8601.ts';
import { jsonSchemaOf } from '../../../../server/api/rest/openapi.ts';
import { operationBody, storedRequest } from '../../../../server/api/rest/operations/request.ts';
import { readFrame, readRegistration } from '../../../../server/api/rest/streams/frames.ts';
import { restRoutes } from '../../../../server/api/route-table.ts';
import { anyDatabase } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { testDeps } from '../../fixture.ts';

const routes = restRoutes(testDeps());
const bodyOf = (id: string) => routes.find(({ operationId }) => operationId === id).body;
const worker = { workerId: 'worker-1' };
const job = { channel: 'mail', input: 1 };

describe('times in requests', () => {
  it('rounds a duration up to a millisecond', () => {
    const written = ['PT0.000000001S', 'PT1.000000000S', 'PT1M59.999000001S', 'PT0.000000S', 'PT-0.0000001S'];
    assert.deepEqual(
      written.map((each) => parseRequestDuration(each).ms),
      [1, 1_000, 120_000, 0, undefined],
    );
  });

  it("reads each library's instant, rounded up", () => {
    for (const written of [
      '2026-12-31T23:59:59.999000001Z',
      '2027-01-01T00:00:00.000000000Z',
      '2026-12-31 18:59:59.999999-05:00',
      '2027-01-01T01:00+01:00[Europe/Paris]',
      '2027-01-01T05:30:00.000+0530',
    ])
      assert.equal(parseRequestInstant(written).ms, Date.UTC(2027, 0, 1), written);
  });

  it('refuses an instant without an offset, and one that does not exist', () => {
    for (const written of [
      '2027-01-01T00:00:00.000001',
      '2027-02-30T00:00:00.000001Z',
      '2027-01-01T00:00[UTC]',
    ])
      assert.ok(parseRequestInstant(written).message.includes(written));
  });

  it("reads the instants of an operation's filter again from its stored request", () => {
    const python = '2027-01-01 00:00:00+00:00';
    const filter = { key: python, createdAfter: python, createdBefore: '2028-01-01T00:00Z' };
    const stored = storedRequest(operationBody.parse({ action: 'cancel', filter }).json).filter;
    assert.deepEqual(
      [stored.key, stored.createdAfter, stored.createdBefore],
      [python, new Date('2027-01-01T00:00Z'), new Date('2028-01-01T00:00Z')],
    );
  });

  it('rounds each time of a job', () => {
    const parse = (delay: string) =>
      bodyOf('enqueueJob').parse({
        ...job,
        delay,
        timeout: delay,
        retry: { delay, maxDelay: delay },
        debounce: { key: 'k', maxWait: delay },
      });
    assert.deepEqual(parse('PT1.000000001S'), parse('PT1.001S'));
  });
});

describe('null in requests', () => {
  const smallest = {
    fetchAndLock: { ...worker, channels: ['mail'] },
    completeTask: { ...worker, result: 1 },
    failTask: worker,
    raiseBpmnError: { ...worker, errorCode: 'E' },
    extendLock: { ...worker, lockDuration: 'PT1S' },
    unlockTask: worker,
    noteProgress: { ...worker, progress: 1 },
    publishValues: { ...worker, values: [1] },
    registerWorker: { release: `sha256:${'0'.repeat(64)}`, channels: ['mail'], capacity: 1 },
    enqueueJob: job,
    enqueueStep: job,
    createRun: { name: 'run' },
    setSchedule: { ...job, cron: '0 2 * * *' },
    startProcess: {},
    startProcessAt: { elements: ['a'] },
  };
  for (const [id, given] of Object.entries(smallest))
    it(`counts as absent in each optional field of ${id}, except a tenant or module`, () => {
      const { schema, parse } = bodyOf(id);
      for (const name of Object.keys(jsonSchemaOf(schema).properties).filter((each) => !(each in given))) {
        const withNull = () => parse({ ...given, [name]: null });
        if (name === 'tenant' || name === 'module') assert.throws(withNull, /is null, not a string/);
        else assert.deepEqual(withNull(), parse(given), name);
      }
      assert.throws(() => parse({ ...given, misspelt: null }), /is unknown/);
    });

  it("counts as absent inside a job's retry", () => {
    const parse = (retry) => bodyOf('enqueueJob').parse({ ...job, retry });
    assert.deepEqual(
      parse({ preset: null, maxDelay: null, 'max-delay': 'PT1M' }),
      parse({ maxDelay: 'PT1M' }),
    );
    assert.throws(() => parse({ attempts: null }), /an object with settings/);
  });

  it('counts as absent in the frames of a stream', () => {
    const json = (value) => Buffer.from(JSON.stringify(value));
    const register = (more) => readRegistration(1, json({ ...worker, channels: ['a'], slots: 1, ...more }));
    assert.deepEqual(register({ queries: null, held: null, reservedSlots: null }), register({}));
    assert.deepEqual(readFrame(json({ type: 'pong', id: null })), readFrame(json({ type: 'pong' })));
  });
});

describe('an engine that is called from another language', () => {
  let engine;
  before(async () => {
    const env = { SUTRA_EXTERNAL_TASK_MAX_LOCK_DURATION: 'PT1H' };
    engine = await startSecured({ database: await anyDatabase()[0].open(), env });
    await engine.deploy({
      'package.yaml': "labels: { tenant: acme, module: work, version: '1' }",
      'channels.yaml': 'channels: [{ name: work, transport: pull }]',
      'flows/work.yaml': 'steps: [{ call: work, input: { n: 1 }, output: result }]',
    });
  });
  after(() => engine.stop());

  const newTask = async (options = {}) => {
    await engine.post('/sutra/processes/work/start', { variables: null, businessKey: null });
    return engine.fetchTask('work', options);
  };
  const call = ({ id }, name: string, fields) =>
    engine.post(`/sutra/external-tasks/${id}/${name}`, { ...worker, ...fields });

  it('rounds a duration before its ceiling judges it', async () => {
    const task = await newTask({ lockDuration: 'PT59M59.999000001S' });
    assert.equal(Date.parse(task.lockExpiresAt) - Date.parse(task.lockedAt), 3_600_000);
    const { body } = await call(task, 'extend-lock', { lockDuration: 'PT1H0.000000001S' });
    assert.match(body.detail, /PT1H0.000000001S exceeds sutra.external-task.max-lock-duration/);
  });

  it("takes a job at Go's zero time, and refuses one at Python's last", async () => {
    assert.equal((await engine.post('/sutra/jobs', { ...job, runAt: '0001-01-01T00:00:00Z' })).status, 201);
    assert.equal(
      (await engine.post('/sutra/jobs', { ...job, runAt: '9999-12-31T23:59:59.999999Z' })).status,
      400,
    );
  });

  it('keeps null as a result, unless the result is in base64', async () => {
    for (const [fields, expected] of [
      [{ resultBase64: null, contentType: null }, null],
      [{ resultBase64: btoa('7'), contentType: 'application/json' }, 7],
    ]) {
      const task = await newTask();
      assert.equal((await engine.complete(task, null, fields)).status, 200);
      assert.equal((await engine.ended(task.instanceId)).variables.result, expected);
    }
  });

  it('takes a failure whatever its message holds, alone and in a list', async () => {
    for (const errorMessage of [null, undefined, '', ' ', '\0\udc80', 'x'.repeat(200_000)]) {
      const fields = { errorMessage, errorDetails: errorMessage, retryable: false, retries: null };
      assert.equal((await call(await newTask(), 'failure', fields)).body.status, 'TERMINAL');
      const tasks = [{ id: (await newTask()).id, ...fields }];
      const { body } = await engine.post('/sutra/external-tasks/failure', { ...worker, tasks });
      assert.equal(body.tasks[0].status, 'TERMINAL');
    }
  });

  it('takes an empty code as none, but not an empty outcome', () => {
    const parse = (fields) => bodyOf('failTask').parse({ ...worker, ...fields });
    assert.deepEqual(parse({ code: '' }), parse({}));
    assert.throws(() => parse({ outcome: '' }), /outcome/);
  });

  it('names the refused field of a failure, and takes the same report without it', async () => {
    for (const refused of [
      { retryAfter: 'PT-0.3S' },
      { retryTimeout: 'PT48H' },
      { retries: -1 },
      { code: 'x'.repeat(300) },
    ]) {
      const task = await newTask();
      const fields = { completionId: task.id, outcome: 'unknown', retryable: false };
      const { status, body } = await call(task, 'failure', { ...fields, ...refused });
      assert.deepEqual([status, body.attributes.field], [400, ...Object.keys(refused)]);
      assert.equal((await call(task, 'failure', fields)).body.status, 'TERMINAL');
    }
  });

  it("reads each library's instant in a filter and in a key's expiry, without rounding it up", async () => {
    const { id } = await principalWith(engine, []);
    const filtered = (time: string) =>
      engine.get(`/sutra/instances?createdAfter=${encodeURIComponent(time)}`);
    for (const expiresAt of [
      '2099-01-01 00:00:00.000999+00:00',
      '2099-01-01T01:00+01:00[Europe/Paris]',
      '2098-12-31T21:00:00.000000001-03:00[America/Argentina/Buenos_Aires]',
      '2099-01-01T05:30:00.000+0530',
    ]) {
      const { body } = await engine.post(`/admin/principals/${id}/keys`, { expiresAt });
      assert.equal(body.expiresAt, '2099-01-01T00:00:00.000Z', expiresAt);
      assert.deepEqual((await filtered(expiresAt)).body.instances, []);
    }
    for (const time of ['2099-01-01 00:00:00', '2099-02-30 00:00:00+0000'])
      assert.equal((await filtered(time)).status, 400);
  });

  it("refuses null for a grant, a filter, a key's expiry, an operator's option and a required field", async () => {
    const { id } = await principalWith(engine, []);
    const granted = (more) => ({ name: 'p', grants: [{ role: 'worker', ...more }] });
    for (const [path, request, field] of [
      ['/admin/principals', granted({ tenant: null }), 'grants[0].tenant'],
      ['/admin/principals', granted({ tenant: 'acme', module: null }), 'grants[0].module'],
      ['/admin/principals', granted({ channels: null }), 'grants[0].channels'],
      [`/admin/principals/${id}/keys`, { expiresAt: null }, 'expiresAt'],
      ['/sutra/operations', { action: 'cancel', filter: { processId: null } }, 'filter.processId'],
      [`/admin/instances/${id}/retry`, { dryRun: null }, 'dryRun'],
      ['/sutra/external-tasks/fetch-and-lock', { ...worker, channels: null }, 'channels'],
    ]) {
      const { status, body } = await engine.post(path, request);
      assert.deepEqual([status, body.attributes?.field], [400, field]);
    }
  });
});
