/** A cursor misses nothing when commits are late or the clock misbehaves, and tells of what retention has deleted. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import pg from 'pg';
import { openScratchDatabase } from '../../../engine/store/embedded/scratch-database.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly, testDatabases, type TestTarget } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { exported, shop, start } from './stage.ts';

const OVERTAKEN = { code: 'SUTRA.EXPORT.CURSOR_OVERTAKEN', status: 410 };
const BRIEF = { more: 'retention: { brief: PT0.001S }' };

/** An engine that sweeps only when the test asks, and a session of the test's own. */
async function installation(t: TestContext, target: TestTarget, env: Record<string, string> = {}) {
  const store = await target.create();
  const engineWith = async (interval: string) =>
    TestEngine.start({
      database: await store.open(),
      env: { ...env, SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: interval },
    });
  const engine = await engineWith('PT1H');
  const sql = new pg.Client(store.url);
  await sql.connect();
  const cleanups: (() => Promise<unknown>)[] = [];
  t.after(async () => {
    await sql.query('ROLLBACK');
    for (const cleanup of cleanups.toReversed()) await cleanup();
    await Promise.all([sql.end(), engine.stop()]);
    await store.drop();
  });
  await engine.deploy(shop('shop', BRIEF));
  const sweep = async (...ids: string[]) => {
    const sweeper = await engineWith('PT0.1S');
    for (const id of ids)
      await eventually(async () => (await engine.get(`/sutra/instances/${id}`)).status === 404);
    await sweeper.stop();
  };
  const untilBlocked = () =>
    eventually(async () => {
      const text =
        'SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))';
      return (await sql.query(text)).rowCount > 0;
    });
  return { store, engine, sql, sweep, untilBlocked, cleanups };
}

for (const target of postgresqlOnly()) {
  describe(`late commits on ${target.name}`, () => {
    it('H1: takes an instance whose transaction began before the last run and wrote after it', async (t) => {
      const { engine, sql, untilBlocked } = await installation(t, target);
      const id = await start(engine, 'shop', 'booking', { card: '4000056655665556' });
      const cancel = async () => (await engine.post(`/sutra/instances/${id}/cancel`, {})).body.instanceId;
      let { cursor } = await exported(engine);
      // The cancellation waits before its write, and the start in it.
      for (const end of [cancel, () => start(engine, 'shop')]) {
        await sql.query('BEGIN; LOCK TABLE instance IN EXCLUSIVE MODE');
        const ending = end();
        await untilBlocked();
        const before = await exported(engine, { cursor });
        await sql.query('COMMIT');
        const endedId = await ending;
        const after = await exported(engine, { cursor: before.cursor });
        assert.deepEqual([before.ids, after.ids], [[], [endedId]]);
        cursor = after.cursor;
      }
    });

    it('H2: waits for the commit of a replica with another role, and for no reader', async (t) => {
      const { store, engine, sql, untilBlocked, cleanups } = await installation(t, target);
      const url = new URL(store.url);
      url.username = url.password = `export_${process.pid}`;
      await sql.query(`
        CREATE ROLE ${url.username} LOGIN PASSWORD '${url.password}';
        GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO ${url.username};
        CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
        CREATE TRIGGER stall AFTER INSERT ON instance FOR EACH ROW WHEN (NEW.process_id = 'brief') EXECUTE FUNCTION stall()`);
      const other = new EngineProcess(await freePort(), { ...store.env, SUTRA_DATASOURCE_URL: url.href });
      cleanups.push(
        () => sql.query(`DROP OWNED BY ${url.username}; DROP ROLE ${url.username}`),
        () => other.kill(),
      );
      await other.start();
      const { cursor } = await exported(other);

      await sql.query(
        'BEGIN; SELECT count(*), pg_current_xact_id() FROM instance; SELECT pg_advisory_lock(1)',
      );
      const late = start(engine, 'shop', 'brief');
      await untilBlocked();
      const early = await start(new TestEngine(other, null), 'shop');
      const horizon = async () => (await sql.query('SELECT at::text FROM export_horizon')).rows[0].at;
      const before = await horizon();
      const run = exported(other, { cursor });
      await eventually(async () => (await horizon()) !== before);
      await sql.query('SELECT pg_advisory_unlock(1)');
      assert.deepEqual((await run).ids, [await late, early]);
    });

    it('refuses to pass a writer that does not end', async (t) => {
      const { engine, sql } = await installation(t, target);
      const id = await start(engine, 'shop');
      await sql.query('BEGIN; UPDATE instance SET turn = turn WHERE false');
      const { status, body } = await engine.get('/sutra/export');
      assert.deepEqual([status, body.code], [503, 'SUTRA.EXPORT.COMMIT_PENDING']);
      assert.match(body.detail, new RegExp(`pid ${sql.processID}`));
      await sql.query('COMMIT');
      assert.deepEqual((await exported(engine)).ids, [id]);
    });

    it('passes many instances of others in short pages', async (t) => {
      const { engine, sql } = await installation(t, target);
      await start(engine, 'shop');
      await sql.query(`
        INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn, ended_at)
        SELECT gen_random_uuid(), deployment_id, 'other', module, process_id, status, snapshot, turn, ended_at - n / 3 * interval '1 ms'
        FROM instance, generate_series(1, 25000) AS n`);
      const { ids, batchCount } = await exported(engine, { tenant: 'acme' });
      assert.deepEqual([ids.length, batchCount], [1, 3]);
    });
  });

  describe(`retention on ${target.name}`, () => {
    it('refuses a cursor that it has overtaken, and goes on when the loss is accepted', async (t) => {
      const { engine, sweep } = await installation(t, target);
      const [all, sales] = [await exported(engine), await exported(engine, { processId: 'sale' })];
      const kept = [await start(engine, 'shop'), await start(engine, 'shop')];
      await sweep(await start(engine, 'shop', 'brief'));
      const message = /acme\/shop\/brief up to .*--accept-loss/;
      await assert.rejects(exported(engine, { cursor: all.cursor }), { ...OVERTAKEN, message });
      assert.deepEqual((await exported(engine, { processId: 'sale', cursor: sales.cursor })).ids, kept);

      const { body } = await engine.get(`/sutra/export?limit=1&acceptLoss=true&cursor=${all.cursor}`);
      assert.deepEqual([body.instances[0].id, body.lost[0].processId], [kept[0], 'brief']);
      const rest = await exported(engine, { cursor: body.cursor });
      assert.deepEqual([rest.ids, rest.lost], [[kept[1]], []]);
      await sweep(await start(engine, 'shop', 'brief'));
      for (const { cursor } of [body, rest]) await assert.rejects(exported(engine, { cursor }), OVERTAKEN);
    });

    it('accepts a cursor if only exported or erased instances are gone', async (t) => {
      const { engine, sweep } = await installation(t, target);
      const brief = await Promise.all([1, 2, 3].map(() => start(engine, 'shop', 'brief')));
      const [erased, kept] = [await start(engine, 'shop'), await start(engine, 'shop')];
      const { cursor } = (await engine.get('/sutra/export?limit=3')).body;
      await sweep(...brief);
      assert.equal((await sutra(['instance', 'erase', erased, '--url', engine.url])).code, 0);
      const { ids, lost } = await exported(engine, { cursor });
      assert.deepEqual([ids, lost], [[kept], []]);
    });

    it('E3: names the loss to a run without a cursor, and does not refuse it', async (t) => {
      const { engine, sweep } = await installation(t, target);
      const kept = [await start(engine, 'shop'), await start(engine, 'shop')];
      const brief = await start(engine, 'shop', 'brief');
      const { cursor, nextCursor } = (await engine.get('/sutra/export?limit=1')).body;
      await sweep(brief);
      const rest = await exported(engine, { cursor: nextCursor });
      assert.deepEqual([rest.ids, rest.lost], [[kept[1]], ['brief']]);
      await assert.rejects(exported(engine, { cursor }), OVERTAKEN);
      const { code, stderr } = await sutra(['export', '--url', engine.url]);
      assert.equal(code, 0);
      assert.match(
        stderr,
        /^warning: retention has deleted instances of acme\/shop\/brief, up to .*\n2 instances/,
      );
    });
  });
}

for (const target of testDatabases()) {
  it(`tells of instances that are deleted at their end on ${target.name}`, async (t) => {
    const env = { SUTRA_INSTANCE_RETENTION: 'PT0S' };
    const engine = await TestEngine.start({ database: await target.open(), env });
    t.after(() => engine.stop());
    await engine.deploy(shop('shop', { more: 'retention: { brief: P1D }' }));
    const [all, brief] = [await exported(engine), await exported(engine, { processId: 'brief' })];
    await Promise.all([start(engine, 'shop'), start(engine, 'shop')]);
    const kept = await start(engine, 'shop', 'brief');
    await assert.rejects(exported(engine, { cursor: all.cursor }), OVERTAKEN);
    assert.deepEqual((await exported(engine, { processId: 'brief', cursor: brief.cursor })).ids, [kept]);
    const accepted = await exported(engine, { cursor: all.cursor, acceptLoss: true });
    assert.deepEqual([accepted.ids, accepted.lost], [[kept], ['sale']]);
    assert.deepEqual((await exported(engine, { cursor: accepted.cursor })).lost, []);
  });
}

it('H3: misses nothing if the clock stands still or goes back, and refuses if a restore has lost the horizon too', async (t) => {
  const database = await openScratchDatabase();
  const engine = await TestEngine.start({ database });
  t.after(() => engine.stop());
  await engine.deploy(shop('shop'));
  const nowMs = Date.now();
  let cursor: string | undefined;
  for (const clockMs of [nowMs, nowMs, nowMs, nowMs - 60_000, nowMs - 60_000, nowMs + 1]) {
    await database.setClock(clockMs);
    const id = await start(engine, 'shop');
    const run = await exported(engine, { cursor });
    assert.deepEqual(run.ids, [id]);
    cursor = run.cursor;
  }
  await database.run({ name: '', text: `UPDATE export_horizon SET at = at - interval '1 hour'` }, []);
  await database.setClock(nowMs - 60_000);
  await assert.rejects(exported(engine, { cursor }), { code: 'SUTRA.EXPORT.CLOCK_BEHIND' });
  await database.setClock(nowMs + 60_000);
  const id = await start(engine, 'shop');
  assert.deepEqual((await exported(engine, { cursor })).ids, [id]);
});
