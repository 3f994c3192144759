/** A producer replaces, moves and cancels a waiting job by its own key, through any replica and in its transaction. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { purgeEndedRuns } from '../../../engine/store/runs/purge.ts';
import { mayBeQueued } from '../../../engine/store/send-queue.ts';
import { cancelWaitingJob, Client, moveWaitingJob } from '../../../worker/index.ts';
import { connect, count, grant, taken } from '../../features/send/shop.ts';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { fail, NOW, refusalOf, succeed } from './run-calls.ts';

const KEY = 'booking-7';
const LATER = '2099-01-01T09:00:00.000Z';
const AT_ONCE = { delay: 'PT0S' };
const referenceOf = ({ id, runId }) => ({ id, runId });

for (const target of anyDatabase()) {
  const isShared = target.name !== 'embedded';
  describe(`jobs with a key, encrypted, on ${isShared ? 'two replicas' : 'the embedded database'}`, () => {
    let store, database, engines, clients, engine, client;
    before(async () => {
      store = await (isShared ? target.create() : target.createInProcess());
      const start = async () =>
        TestEngine.start({ database: (database = await store.open()), env: keysEnv('k1') });
      engine = await start();
      engines = isShared ? [engine, await start()] : [engine];
      clients = [engine, engines.at(-1)].map(({ url }) => new Client({ baseUrl: url }));
      [client] = clients;
    });
    after(async () => {
      await Promise.all(engines.map((each) => each.stop()));
      await store.drop();
    });

    const add = (channel, input, options = {}, by = client) =>
      by.enqueue(channel, input, { replace: { key: KEY }, ...options });
    const fetchAll = (channel) => engine.fetchTasks(channel, { maxTasks: 50, ...NOW });

    it('replaces, moves and cancels a job, and leaves no failed run', async () => {
      const [first, second] = [await add('life', 1), await add('life', 2, { delay: 'PT1H' })];
      assert.deepEqual(first.previous, { outcome: 'NOT_FOUND', job: null });
      assert.deepEqual(second.previous, { outcome: 'REPLACED', job: referenceOf(first) });
      const moved = await moveWaitingJob(client, 'life', KEY, { runAt: new Date(LATER) });
      assert.deepEqual(moved, { duplicate: false, outcome: 'MOVED', job: referenceOf(second) });
      assert.equal((await client.getStep(second)).dueAt, LATER);
      assert.equal((await cancelWaitingJob(client, 'life', KEY)).outcome, 'CANCELLED');
      const { status, steps } = await client.getRun(second.runId);
      assert.deepEqual([status, steps[0].status], ['SUCCEEDED', 'SKIPPED']);
      assert.equal((await moveWaitingJob(client, 'life', KEY, AT_ONCE)).outcome, 'ENDED');
      assert.deepEqual(await fetchAll('life'), []);
    });

    it('gives a waiting worker a debounced job that is moved forward', async () => {
      await client.enqueue('woken', 1, { delay: 'PT1H', debounce: { key: KEY } });
      const fetching = engine.fetchTask('woken');
      await moveWaitingJob(clients[1], 'woken', KEY, AT_ONCE);
      assert.equal((await fetching).body, 1);
    });

    it('says that a job has begun while it runs, between two attempts, and after its end', async () => {
      const job = await add('begun', 1, { retry: { attempts: 2, delay: 'PT1M' } });
      const begun = { duplicate: false, outcome: 'BEGUN', job: referenceOf(job) };
      const task = await engine.fetchTask('begun');
      assert.deepEqual(await cancelWaitingJob(client, 'begun', KEY), begun);
      await fail(engine, task);
      const waiting = await client.getStep(job);
      assert.equal(waiting.status, 'RETRY_SCHEDULED');
      assert.deepEqual(await moveWaitingJob(client, 'begun', KEY, AT_ONCE), begun);
      assert.deepEqual((await add('begun', 2)).previous, { outcome: 'BEGUN', job: begun.job });
      assert.deepEqual(await client.getStep(job), waiting);
      await succeed(engine, 'begun', {});
      assert.equal((await cancelWaitingJob(client, 'begun', KEY)).outcome, 'BEGUN');
    });

    it('agrees with a model on generated requests, and gives each repeat its first answer', async () => {
      const DONE = { add: 'REPLACED', move: 'MOVED', cancel: 'CANCELLED' };
      const step = fc.tuple(fc.constantFrom('add', 'move', 'cancel', 'fetch'), fc.nat(2));
      let storyCount = 0;
      const play = async (steps) => {
        const channel = `story-${storyCount++}`;
        const firstAnswers = new Map();
        let latest = { job: null, state: 'NOT_FOUND' };
        for (const [index, [action, n]] of steps.entries()) {
          if (action === 'fetch') {
            const isDue = latest.state === 'due';
            const ids = (await fetchAll(channel)).map(({ id }) => id);
            assert.deepEqual(ids, isDue ? [latest.job.id] : []);
            if (isDue) latest.state = 'BEGUN';
            continue;
          }
          const [by, idempotencyKey] = [clients[index % 2], `request-${n}`];
          const timed = { idempotencyKey, ...(n === 0 ? { runAt: LATER } : AT_ONCE) };
          const answer = await {
            add: () => add(channel, n, timed, by),
            move: () => moveWaitingJob(by, channel, KEY, timed),
            cancel: () => cancelWaitingJob(by, channel, KEY, { idempotencyKey }),
          }[action]();
          if (firstAnswers.has(action + n)) {
            assert.deepEqual(answer, { ...firstAnswers.get(action + n), duplicate: true });
            continue;
          }
          firstAnswers.set(action + n, answer);
          const waits = ['due', 'later'].includes(latest.state);
          const { outcome, job } = answer.previous ?? answer;
          assert.deepEqual([outcome, job], [waits ? DONE[action] : latest.state, latest.job]);
          const state = n === 0 ? 'later' : 'due';
          if (action === 'add') latest = { job: referenceOf(answer), state };
          else if (waits) latest.state = action === 'move' ? state : 'ENDED';
        }
      };
      const stories = fc.array(step, { minLength: 12, maxLength: 20 });
      await fc.assert(fc.asyncProperty(stories, play), { numRuns: 12 });
    });

    it('either cancels a job or gives it to the worker that asks at the same moment', async () => {
      for (let n = 0; n < 30; n += 1) {
        const { id } = await add('race', n);
        const cancel = () => cancelWaitingJob(clients[1], 'race', KEY);
        const [{ outcome }, tasks] = await Promise.all([
          cancel(),
          n % 2 === 0 ? fetchAll('race') : client.listSchedules().then(() => fetchAll('race')),
        ]);
        const got = [outcome, ...tasks.map((task) => task.id)];
        assert.deepEqual(got, tasks.length === 0 ? ['CANCELLED'] : ['BEGUN', id]);
      }
    });

    it('applies a request once that reaches both replicas, and keeps the order of one client', async () => {
      await add('twice', 1);
      const answers = await Promise.all(
        clients.map((by) => cancelWaitingJob(by, 'twice', KEY, { idempotencyKey: 'once' })),
      );
      assert.deepEqual(answers.map(({ outcome, duplicate }) => `${outcome} ${duplicate}`).toSorted(), [
        'CANCELLED false',
        'CANCELLED true',
      ]);
      let requestCount = 0;
      const losingFirstAnswer = async (url, init) => {
        const response = await fetch(url, init);
        if (requestCount++ === 0) throw new Error('the connection was reset');
        return response;
      };
      const hasty = new Client({ baseUrl: engine.url, fetch: losingFirstAnswer });
      await add('twice', 2);
      const [cancelled] = await Promise.all([
        cancelWaitingJob(hasty, 'twice', KEY),
        add('twice', 3, { runAt: LATER }, hasty),
        moveWaitingJob(hasty, 'twice', KEY, AT_ONCE),
      ]);
      assert.deepEqual([cancelled.outcome, cancelled.duplicate], ['CANCELLED', false]);
      assert.equal((await engine.fetchTask('twice')).body, 3);
    });

    it('changes one job of a run, which then ends with the others', async () => {
      const { id: runId } = await client.createRun('trip');
      for (const input of [1, 2, 1]) await add('in-run', input, { runId, runAt: LATER });
      await client.enqueue('in-run', 4, { runId });
      await client.finishRun(runId);
      await succeed(engine, 'in-run', {});
      await cancelWaitingJob(client, 'in-run', KEY);
      const { status, stepCount } = await client.getRun(runId);
      assert.deepEqual([status, stepCount], ['SUCCEEDED', 4]);
    });

    it('refuses a request whose meaning is unclear', async () => {
      const move = (fields) => engine.post('/sutra/jobs/move', { channel: 'wrong', key: KEY, ...fields });
      for (const fields of [{}, { ...AT_ONCE, runAt: LATER }, { ...AT_ONCE, key: '' }, { delay: 'P9999D' }])
        assert.equal((await move(fields)).status, 400);
      await move({ ...AT_ONCE, idempotencyKey: 'm' });
      assert.equal(
        refusalOf(await move({ runAt: LATER, idempotencyKey: 'm' })),
        '422 SUTRA.INBOUND.KEY_REUSED',
      );
      const job = { channel: 'wrong', input: 1, replace: { key: KEY } };
      const { id: runId } = await client.createRun('wrong');
      const keyless = [
        await move(AT_ONCE),
        await engine.post('/sutra/jobs/cancel', { channel: 'wrong', key: KEY }),
        await engine.post('/sutra/jobs', job),
        await engine.post(`/sutra/runs/${runId}/steps`, job),
      ];
      for (const answer of keyless) assert.equal(refusalOf(answer), '400 SUTRA.INBOUND.DEDUP_KEY_INVALID');
      await engine.post('/sutra/jobs', { ...job, idempotencyKey: 'j' });
      const other = await engine.post('/sutra/jobs', {
        ...job,
        idempotencyKey: 'j',
        replace: { key: 'other' },
      });
      assert.equal(refusalOf(other), '422 SUTRA.INBOUND.KEY_REUSED');
      await assert.rejects(add('wrong', 1, { ...AT_ONCE, debounce: { key: KEY } }), /beside debounce/);
      await assert.rejects(cancelWaitingJob(client, 'wrong', KEY, AT_ONCE), /has no option "delay"/);
      await assert.rejects(moveWaitingJob(client, 'wrong', KEY, {}), /either a delay or runAt/);
    });

    it('refuses the repeat of a job whose run was purged, and adds the others of its batch', async () => {
      const request = (input) => ({ runAt: LATER, idempotencyKey: `version-${input}` });
      await add('purged', 1, request(1));
      const later = await add('purged', 2, request(2));
      await database.transaction((transaction) => purgeEndedRuns(transaction, 0, 10_000));
      const [repeat, other] = await Promise.allSettled([
        add('purged', 1, request(1)),
        add('purged', 3, { replace: { key: 'other' } }),
      ]);
      assert.deepEqual([repeat.reason.code, other.status], ['SUTRA.RUN.OUTDATED', 'fulfilled']);
      assert.equal((await client.getStep(later)).status, 'WAITING');
    });

    it('refuses the repeat of a job in a run that was purged and created again, but not one in another run', async () => {
      const addIn = async (runKey) => {
        const { id: runId } = (await engine.post('/sutra/runs', { name: 'day', idempotencyKey: runKey }))
          .body;
        const added = await add('again', 1, { runId, runAt: LATER, idempotencyKey: 'first' });
        await client.finishRun(runId);
        return added;
      };
      await addIn('monday');
      const later = await addIn('tuesday');
      await database.transaction((transaction) => purgeEndedRuns(transaction, 0, 10_000));
      await assert.rejects(addIn('monday'), { code: 'SUTRA.RUN.OUTDATED' });
      assert.equal((await client.getStep(later)).status, 'WAITING');
    });

    it('refuses a debounced job that is repeated after its run was purged, or replayed', async () => {
      const place = { tenant: 'default', module: 'debouncing', channel: 'debounced-late' };
      await engine.deploy({
        'package.yaml': `{ labels: { tenant: default, module: ${place.module}, version: '1' } }`,
        'channels.yaml': `channels: [{ name: ${place.channel}, transport: pull, task: {} }]`,
      });
      const job = { channel: place.channel, input: 1, delay: 'PT1H', debounce: { key: KEY } };
      const send = async (idempotencyKey) => {
        const { status, body } = await engine.post('/sutra/jobs', { ...place, ...job, idempotencyKey });
        return [status, body.code].join(' ').trim();
      };
      assert.deepEqual([await send('a'), await send('b'), await send('a')], ['201', '201', '200']);
      const rekeyed = { ...place, ...job, debounce: { key: 'other' }, idempotencyKey: 'b' };
      assert.match(JSON.stringify((await engine.post('/sutra/jobs', rekeyed)).body), /KEY_REUSED/);
      const latest = (await engine.post('/sutra/jobs', { ...place, ...job, idempotencyKey: 'b' })).body;
      await database.transaction((transaction) => purgeEndedRuns(transaction, 0, 10_000));
      assert.equal(await send('a'), '409 SUTRA.RUN.OUTDATED');

      const sql = async (text, ...values) => (await database.knex.raw(text, values)).rows[0];
      await sql(`SELECT sutra_grant(current_user::text, 'job', ?)`, Object.values(place).join('/'));
      const replay = async (body) => {
        const { id } = await sql(
          `SELECT sutra_enqueue(?, 'default', ?) AS id`,
          JSON.stringify({ ...body, delay: 'soon' }),
          place.module,
        );
        await eventually(() => sql('SELECT id FROM dead_letter WHERE id = ?', id));
        const answer = await engine.post(`/admin/dead-letters/${id}/replay`, { body });
        await engine.post(`/admin/dead-letters/${id}/discard`, {});
        return `${answer.status} ${answer.body.code ?? ''}`;
      };
      const cancelled = await engine.post('/sutra/jobs/cancel', {
        ...place,
        key: KEY,
        idempotencyKey: 'c',
      });
      assert.deepEqual([cancelled.body.outcome, cancelled.body.job.id], ['CANCELLED', latest.id]);
      assert.match(await replay(job), /^409 SUTRA.RUN.OUTDATED/);
      assert.equal(await replay({ ...job, debounce: { key: 'free' } }), '200 ');
      const plain = { channel: place.channel, input: 10, delay: 'PT1H', idempotencyKey: 'plain' };
      await engine.post('/sutra/jobs', { ...place, ...plain });
      assert.equal(await replay(plain), '200 ');
      assert.match(await replay({ ...plain, input: 999 }), /^422 .*KEY_REUSED/);
    });

    if (!isShared) return;

    it("lets no request overtake a transaction's, and so tells the outcome of that", async (t) => {
      await grant(store.url, 'job', 'default/default/mixed');
      const [app, blocker] = [await connect(store.url), await connect(store.url)];
      t.after(() => Promise.all([app.end(), blocker.end()]));
      const key = 'Zoë "7"';
      const [earlier, once] = [{ replace: { key }, runAt: LATER }, { idempotencyKey: 'c' }];
      // The queue cannot get past a move whose job is locked.
      const { id } = await add('mixed', 0, { runAt: LATER });
      await blocker.query('BEGIN');
      await blocker.query('SELECT FROM external_task WHERE id = $1 FOR UPDATE', [id]);
      await app.query('BEGIN');
      await moveWaitingJob(client.inTransaction(app), 'mixed', KEY, { runAt: LATER });
      await add('mixed', 1, earlier, client.inTransaction(app));
      await cancelWaitingJob(client.inTransaction(app), 'mixed', key, once);
      await app.query('COMMIT');
      const post = (path, fields) =>
        engine.post(`/sutra/jobs${path}`, { channel: 'mixed', ...once, ...fields });
      assert.equal(refusalOf(await post('/cancel', { key })), '503 SUTRA.RUN.BUSY');
      assert.equal(refusalOf(await post('', { input: 2, ...earlier })), '503 SUTRA.RUN.BUSY');
      assert.equal((await post('/cancel', { key: 'other' })).body.outcome, 'NOT_FOUND');
      const asked = cancelWaitingJob(client, 'mixed', key, once);
      await blocker.query('ROLLBACK');
      const { outcome, duplicate } = await asked;
      assert.deepEqual([outcome, duplicate], ['CANCELLED', true]);
    });

    it('searches only so many bytes of the queue for a key', async (t) => {
      const app = await connect(store.url);
      t.after(() => app.end());
      const runner = { run: async ({ text }, values) => (await app.query(text, values)).rows };
      const queueLarge = () =>
        app.query(`INSERT INTO send_queue (kind, tenant, module, channel, headers, body)
          VALUES ('job', 'default', 'default', 'large', '{}', convert_to(repeat('x', 20000000), 'UTF8'))`);
      await app.query('BEGIN');
      for (const isQueued of [false, true]) {
        await queueLarge();
        assert.deepEqual(await mayBeQueued(runner, 'default', 'default', 'large', KEY), { isQueued });
      }
    });

    it('follows the order of a transaction, and ignores one that is rolled back', async (t) => {
      await grant(store.url, 'job', 'default/default/by-sql');
      const app = await connect(store.url);
      t.after(() => app.end());
      const inApp = client.inTransaction(app);
      await app.query('BEGIN');
      for (let n = 0; n < 10; n += 1) {
        await add('by-sql', -1, { runAt: LATER }, inApp);
        await cancelWaitingJob(inApp, 'by-sql', KEY);
        await add('by-sql', -2, { runAt: LATER }, inApp);
        await add('by-sql', n, { runAt: LATER }, inApp);
      }
      await moveWaitingJob(inApp, 'by-sql', KEY, AT_ONCE);
      await app.query('COMMIT; BEGIN');
      await cancelWaitingJob(inApp, 'by-sql', KEY);
      await app.query('ROLLBACK');
      await taken(store.url);
      assert.equal(await count(store.url, "external_task WHERE channel = 'by-sql'"), 1);
      assert.equal((await engine.fetchTask('by-sql')).body, 9);

      await app.query(`SELECT sutra_cancel_job('{"channel": "by-sql", "key": "${KEY}"}')`);
      await taken(store.url);
      const logged = engines.flatMap(({ log }) => log.lines).join('\n');
      assert.match(logged, /job\.change-too-late/);
      assert.doesNotMatch(logged, new RegExp(KEY));
      await assert.rejects(app.query(`SELECT sutra_move_job('{"channel": "by-sql"}')`), { code: '22023' });
    });

    it('replays no dead letter over a later job or cancellation', async (t) => {
      await grant(store.url, 'job', 'default/default/letters');
      const app = await connect(store.url);
      t.after(() => app.end());
      const jobOf = (key) => ({ channel: 'letters', input: 1, replace: { key } });
      const send = async (call, request) =>
        (await app.query(`SELECT ${call}($1) AS id`, [{ ...request, delay: 'soon' }])).rows[0].id;
      const ids = [
        await send('sutra_enqueue', jobOf(KEY)),
        await send('sutra_move_job', { channel: 'letters', key: KEY }),
        await send('sutra_enqueue', jobOf('other')),
      ];
      await taken(store.url);
      await add('letters', 2);
      const replay = (id, body) => engine.post(`/admin/dead-letters/${id}/replay`, { body });
      const move = { channel: 'letters', input: null, move: { key: KEY, runAt: LATER } };
      assert.equal(refusalOf(await replay(ids[0], jobOf(KEY))), '409 SUTRA.RUN.OUTDATED');
      assert.equal(refusalOf(await replay(ids[1], move)), '409 SUTRA.RUN.OUTDATED');
      await cancelWaitingJob(clients[0], 'letters', 'other');
      assert.equal(refusalOf(await replay(ids[2], jobOf('other'))), '409 SUTRA.RUN.OUTDATED');
      assert.equal((await replay(ids[2], { channel: 'letters', input: 1 })).status, 200);
    });
  });

  it(`lets a producer change only the jobs of its scope, and remembers it after an erasure, on ${target.name}`, async (t) => {
    const database = await target.open();
    const admin = await startSecured({ database });
    t.after(() => admin.stop().then(() => database.close()));
    const producerOf = (tenant) => principalWith(admin, [{ role: 'producer', tenant, channels: ['mail'] }]);
    const [acme, zeta] = [await producerOf('acme'), await producerOf('zeta')];
    const job = { channel: 'mail', input: 1, runAt: LATER, replace: { key: KEY } };
    const cancel = (by, fields = {}) =>
      by.post('/sutra/jobs/cancel', { channel: 'mail', key: KEY, ...fields }, { 'idempotency-key': 'c' });
    const add = (idempotencyKey) => acme.post('/sutra/jobs', { ...job, idempotencyKey });
    const { runId } = (await add('first')).body;
    assert.equal((await cancel(zeta)).body.outcome, 'NOT_FOUND');
    assert.equal((await cancel(acme, { module: 'other' })).body.outcome, 'NOT_FOUND');
    assert.equal(
      (await cancel(zeta, { tenant: 'acme' })).body.code,
      (await zeta.post('/sutra/jobs', { ...job, tenant: 'acme' })).body.code,
    );
    assert.equal((await cancel(acme, { channel: 'other' })).status, 403);
    assert.equal((await cancel(acme)).body.outcome, 'CANCELLED');
    assert.equal((await admin.post(`/admin/runs/${runId}/erase`, {})).status, 200);
    assert.equal((await add('second')).body.previous.outcome, 'NOT_FOUND');
    assert.equal(refusalOf(await add('first')), '409 SUTRA.RUN.OUTDATED');
    assert.equal((await zeta.post('/sutra/jobs', { ...job, idempotencyKey: 'first' })).status, 201);
    assert.equal((await cancel(acme)).body.duplicate, true);
    assert.equal((await add('third')).body.previous.outcome, 'REPLACED');
  });
}
