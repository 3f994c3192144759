/** Jobs on a cron schedule. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { createTestEngine } from '../../../server/testing/index.ts';
import { Client } from '../../../worker/index.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { publish, refusalOf } from './run-calls.ts';

const execute = promisify(execFile);
const YEARLY = { cron: '0 0 1 1 *', channel: 'report', input: {} };
const EVERY_SECOND = '* * * * * *';

const put = (engine, name, fields) =>
  engine.call('PUT', `/sutra/schedules/${name}`, { ...YEARLY, ...fields });
const listed = async (engine, query = '') => (await engine.get(`/sutra/schedules${query}`)).body.schedules;

it('follows its time zone on the virtual clock, skips an overlap if told to, and ends when it is deleted', async (t) => {
  const seen = [];
  const report = ({ headers, body }) => void seen.push(`${body.kind} ${headers['scheduled-at'] ?? ''}`);
  const engine = await createTestEngine({ at: '2030-03-29T12:00:00Z', handlers: { report } });
  t.after(() => engine.stop());
  const { client } = engine;
  const nightly = { cron: '30 2 * * *', timeZone: 'Europe/Berlin' };
  await client.setSchedule('nightly', { ...nightly, channel: 'report', input: { kind: 'day' } });
  for (const overlap of ['allow', 'skip'])
    await client.setSchedule(overlap, { ...nightly, channel: 'idle', overlap });
  await client.enqueue('report', { kind: 'late' }, { delay: 'P1D' });
  await engine.advance('P3D');
  assert.deepEqual(await client.deleteSchedule('nightly'), { deleted: true });
  await engine.advance('P1D');
  assert.deepEqual(seen, [
    'day 2030-03-30T01:30:00.000Z',
    'late ',
    'day 2030-03-31T01:30:00.000Z',
    'day 2030-04-01T00:30:00.000Z',
  ]);
  const runsOf = async (name) =>
    (await engine.request('GET', `/sutra/runs?name=${name}`)).runs.map((run) => run.status);
  assert.deepEqual(await runsOf('nightly'), ['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED']);
  assert.deepEqual([(await runsOf('allow')).length, (await runsOf('skip')).length], [4, 1]);
  const outcomes = (await client.listSchedules()).schedules.map(({ lastOutcome }) => lastOutcome);
  assert.deepEqual(outcomes, ['ENQUEUED', 'SKIPPED']);
});

for (const target of testDatabases()) {
  describe(`schedules on ${target.name}`, () => {
    let admin;
    before(async () => {
      admin = await startSecured({ database: await target.open() });
    });
    after(() => admin.stop());

    it('refuses what it cannot follow, and stores nothing', async () => {
      await publish(admin, 'strict@1', { inputSchema: { type: 'string' } });
      for (const [fields, refusal, message] of [
        [{ cron: '61 * * * *' }, '400 SUTRA.SCHEDULE.INVALID', /minute/],
        [{ cron: '0 0 0 1 1 ? 2001' }, '400 SUTRA.SCHEDULE.INVALID', /no time in the future/],
        [{ timeZone: 'Mars/Base' }, '400 SUTRA.SCHEDULE.INVALID', /not a known time zone/],
        [
          { cron: '@daily Asia/Tokyo', timeZone: 'UTC' },
          '400 SUTRA.SCHEDULE.INVALID',
          /different time zones/,
        ],
        [{ delay: 'PT1S' }, '400 SUTRA.HTTP.FIELD_UNKNOWN', /delay/],
        [{ channel: 'strict@1' }, '422 SUTRA.RUN.INPUT_INVALID', /string/],
      ]) {
        const answer = await put(admin, 'wrong', fields);
        assert.equal(refusalOf(answer), refusal);
        assert.match(answer.body.detail, message);
      }
      assert.equal(refusalOf(await put(admin, 'a%20b', {})), '400 SUTRA.OPERATE.ID_INVALID');
      assert.deepEqual(await listed(admin), []);
    });

    it("keeps a schedule within its owner's grants, and audits a producer's change", async () => {
      const producer = (scope) => principalWith(admin, [{ role: 'producer', ...scope }]);
      const [acme, zeta] = [await producer({ tenant: 'acme' }), await producer({ tenant: 'zeta' })];
      const narrow = await producer({ tenant: 'acme', module: 'default', channels: ['mail'] });
      assert.equal((await put(acme, 'yearly', { input: 'secret' })).status, 201);
      assert.equal((await put(acme, 'yearly', { input: 'secret' })).status, 200);
      assert.equal((await put(zeta, 'yearly', { tenant: 'acme' })).status, 403);
      assert.equal((await put(narrow, 'other', {})).status, 403);
      assert.equal(
        refusalOf(await put(narrow, 'yearly', { channel: 'mail' })),
        '409 SUTRA.SCHEDULE.NAME_TAKEN',
      );
      for (const other of [zeta, narrow]) {
        assert.deepEqual(await listed(other), []);
        assert.deepEqual((await other.call('DELETE', '/sutra/schedules/yearly?tenant=acme')).body, {
          deleted: false,
        });
      }
      const shown = JSON.stringify([await listed(acme), (await admin.get('/admin/audit?tenant=acme')).body]);
      assert.match(shown, /"name":"yearly".*PUT \/sutra\/schedules/);
      assert.doesNotMatch(shown, /secret/);
    });

    it('moves on when its job is refused, and says why', async () => {
      await put(admin, 'broken', { cron: EVERY_SECOND, channel: 'later@1' });
      await publish(admin, 'later@1', { inputSchema: { type: 'string' } });
      const refused = async () =>
        (await listed(admin, '?name=broken')).find((row) => row.lastOutcome?.startsWith('SUTRA'));
      const { lastOutcome, lastAt, nextAt } = await eventually(refused);
      assert.deepEqual([lastOutcome, nextAt > lastAt], ['SUTRA.RUN.INPUT_INVALID', true]);
    });
  });
}

for (const target of postgresqlOnly()) {
  it('adds one job for the times that no engine saw, and keeps inputs encrypted', async (t) => {
    const store = await target.create();
    t.after(() => store.drop());
    const first = await TestEngine.start({ database: await store.open() });
    await put(first, 'yearly', { input: { card: 'secret' }, retry: 12 });
    await first.stop();
    const database = await store.open();
    await database.knex.raw(`UPDATE schedule SET due_at = '2020-01-01Z'`);
    await rekey(store.env, 'new');
    const engine = await TestEngine.start({ database, env: keysEnv('new') });
    try {
      await put(engine, 'other', { input: 'secret' });
      const { body, idempotencyKey, retries } = await engine.fetchTask('report');
      assert.deepEqual(
        [body, idempotencyKey, retries],
        [{ card: 'secret' }, 'yearly 2020-01-01T00:00:00.000Z', 12],
      );
      assert.doesNotMatch(JSON.stringify(await database.knex('schedule')), /secret/);
      const [{ nextAt }, other] = await listed(engine);
      assert.deepEqual([nextAt, (await engine.get('/sutra/runs')).body.runs.length], [other.nextAt, 1]);
    } finally {
      await engine.stop();
    }
  });

  it('adds one whole job for each occurrence, with two replicas that are killed, and is set at every door', async (t) => {
    const store = await target.create();
    const database = await store.open();
    const replicas = [
      new EngineProcess(await freePort(), store.env),
      new EngineProcess(await freePort(), store.env),
    ];
    t.after(async () => {
      await Promise.all(replicas.map((replica) => replica.kill()));
      await database.close();
      await store.drop();
    });
    await Promise.all(replicas.map((replica) => replica.start()));
    const { url } = replicas[0];
    const client = new Client({ baseUrl: url });
    const sutra = async (...args) => (await sutraOrThrow(['schedule', ...args, '--url', url])).stdout;
    await sutra('set', 's0', 'tick', '--cron', EVERY_SECOND, '--retry', '3');
    for (let index = 1; index < 20; index += 1)
      await client.setSchedule(`s${index}`, { cron: EVERY_SECOND, channel: 'tick' });
    const count = async (from) =>
      (await database.knex.raw(`SELECT count(*)::integer FROM ${from}`)).rows[0].count;
    for (const replica of replicas) {
      const jobCount = await count('run');
      await eventually(async () => (await count('run')) > jobCount + 25);
      await replica.kill();
      await replica.start();
    }
    const { rows } = await database.knex
      .raw(`SELECT (SELECT sum(revision)::integer FROM schedule) AS occurrences,
      (SELECT count(*)::integer FROM run WHERE is_finished AND step_count = 1) AS runs,
      (SELECT count(DISTINCT idempotency_key)::integer FROM external_task) AS tasks`);
    assert.deepEqual([rows[0].runs, rows[0].tasks], [rows[0].occurrences, rows[0].occurrences]);
    assert.equal(await sutra('delete', 's0'), 'deleted s0\n');
    if (!hasPython) return;
    const program = `import sutra, sys
client = sutra.Client(sys.argv[1])
client.set_schedule("py", cron="@daily", time_zone="Asia/Tokyo", channel="tick", retry="relaxed")
print(client.list_schedules(name="py")["schedules"][0]["nextAt"][10:], client.delete_schedule("py"), client.delete_schedule("py"))`;
    const { stdout } = await execute('python3', ['-c', program, url], { env: PYTHON_ENV });
    assert.equal(stdout, 'T15:00:00.000Z True False\n');
  });
}
