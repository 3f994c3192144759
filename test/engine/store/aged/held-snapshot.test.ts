/** While a dump or a report holds a snapshot, claims and timers stay cheap, and the engine names the cause. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { QueueScans } from '../../../../channels/pull/dispatch/queue-scans.ts';
import { OutboxScans } from '../../../../engine/relay/outbox-scans.ts';
import { DueScans } from '../../../../engine/scheduler/due-scans.ts';
import { HealthWatch } from '../../../../engine/scheduler/health-watch.ts';
import { noCipher } from '../../../../engine/store/encryption/no-cipher.ts';
import { MAX_LISTED_KEYS } from '../../../../engine/store/tasks/fair-claim.ts';
import { lostLockReads } from '../../../../engine/store/tasks/lost-locks.ts';
import { timerReads } from '../../../../engine/store/triggers/timers.ts';
import { silentLog, silentMeter } from '../../../../engine/telemetry/observe.ts';
import { administerDatabase } from '../../../../server/database-admin.ts';
import { postgresqlOnly, type TestDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { simpleOrder } from '../../../support/packages.ts';
import { settingsWith } from '../../../support/settings.ts';
import { Meter } from './meter.ts';

const DEAD_ROWS = 100_000;
const TABLES = ['external_task', 'timer', 'outbox'];

/** Every task has a key, which only a fair claim looks at. */
const tasks = (count: number, visibleAt: string, priority = 0, key = `'new'`): string => `
INSERT INTO external_task (id, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
  idempotency_key, headers, content_type, body, expects_answer, retries, policy, task_type, priority, visible_at)
SELECT lpad(to_hex(nextval('serial')), 32, '0')::uuid, 'd', 't', 'm', '1', 'c', 'p', lpad('', 32, '0')::uuid, 'e', 'k', '{}', 'text/plain',
  '', true, 3, jsonb_build_object('fairnessKey', ${key}), 'c', ${priority}, ${visibleAt}
FROM generate_series(1, ${count}) AS i`;

/** These tasks are locked and under a contract. They have a channel of their own, so no claim meets them. */
const locks = (count: number, expiresAt: string): string => `
INSERT INTO external_task (id, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
  idempotency_key, headers, content_type, body, expects_answer, retries, policy, task_type, priority, visible_at,
  lock_owner, lock_token_hash, locked_at)
SELECT lpad(to_hex(nextval('serial')), 32, '0')::uuid, 'd', 't', 'm', '1', 'locked', 'p', lpad('', 32, '0')::uuid, 'e', 'k', '{}',
  'text/plain', '', true, 3, '{"contract": {}}', 'c', 0, ${expiresAt}, 'w', 't', now() - interval '1 day'
FROM generate_series(1, ${count}) AS i`;

const deliveries = (count: number, visibleAt: string, transport = 'http', channel = 'c'): string => `
INSERT INTO outbox (id, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id, idempotency_key,
  headers, content_type, body, expects_answer, retries, policy, priority, transport, visible_at)
SELECT lpad(to_hex(nextval('serial')), 32, '0')::uuid, 'd', 't', 'm', '1', '${channel}', 'p', lpad('', 32, '0')::uuid, 'e', 'k',
  '{}', 'text/plain', '', false, 3, '{}', 0, '${transport}', ${visibleAt}
FROM generate_series(1, ${count}) AS i`;

/** One key has half of the dead tasks, and each other one has its own. */
const SKEWED_KEY = `CASE WHEN i % 4 < 2 THEN 'new' ELSE md5(i::text) END`;

const timers = (count: number, dueAt: string): string => `
INSERT INTO timer (instance_id, wait_id, element_id, due_at)
SELECT lpad('', 32, '0')::uuid, nextval('serial'), 'e', ${dueAt} FROM generate_series(1, ${count}) AS i`;

/** Half of the dead rows were due, and half lie ahead: the locks of completed tasks, and cancelled timers. */
const AROUND_NOW = `now() + (i % 2 * 2 - 1) * (interval '10 minutes' + i * interval '10 milliseconds')`;

const pair = { channel: 'c', deploymentId: 'd', queue: 'c' };
const REQUEST = {
  pairs: [{ ...pair, wanted: 1 }],
  shares: [{ queue: 'c', group: 0, shareIndex: 0, shareCount: 1 }],
  slots: [{ group: 0, position: 1, workerId: 'w', tokenHash: Buffer.from('t'), lockDurationMs: 3_600_000 }],
  exceptIds: [],
  maxBodyBytes: 1e6,
  defaultLockDurationMs: 1_000,
};

const byKey = (perKey?, nextKey = '') => ({
  ...REQUEST,
  pairs: [{ ...pair, wanted: 1, limit: { group: 'c', count: 128, nextKey, ...(perKey && { perKey }) } }],
});

const fetching = (request) => (isClogged: () => boolean) => {
  const scans = new QueueScans(isClogged);
  return async (database) => {
    await database.run({ name: '', text: tasks(1, 'now()') }, []);
    assert.equal((await scans.claim(database, request)).tasks.length, 1);
    assert.equal((await scans.claim(database, request)).tasks.length, 0);
    await scans.poll(database, [pair]);
  };
};

/** Each function makes some work that adds a row and takes it. The work keeps its positions from one run to the next. */
const WORK = {
  'a claim': fetching(REQUEST),
  'a claim with fairness keys': fetching(byKey()),
  'a claim with concurrency keys': fetching(byKey({ scope: 's', maxConcurrent: 2, perMinute: null })),
  'a pass over the timers': (isClogged) => {
    const scans = new DueScans(timerReads, isClogged);
    return async (database) => {
      await database.run({ name: '', text: timers(1, 'now()') }, []);
      assert.equal((await scans.due(database, 200, [])).length, 1);
      await scans.next(database);
    };
  },
  'a poll for lost locks': (isClogged) => {
    const scans = new DueScans(lostLockReads, isClogged);
    return async (database) => {
      await database.run({ name: '', text: locks(1, 'now()') }, []);
      assert.equal((await scans.due(database, 200, [])).length, 1);
      await scans.next(database, 500);
    };
  },
  'a claim of deliveries': (isClogged, transport = 'http', fullChannels = []) => {
    let current;
    const runner = { run: (...given) => current.run(...given), cipher: noCipher };
    const scans = new OutboxScans({ runner, transport, isClogged, visibilityMs: 45_000, keepsOrder: false });
    return async (database) => {
      current = database;
      await database.run({ name: '', text: deliveries(1, 'now()', transport) }, []);
      const room = {
        byChannel: new Map(fullChannels.map((key) => [key, 0])),
        ofOthers: 8,
        maxBodyBytes: null,
      };
      assert.equal((await scans.claim(8, room)).length, 1);
    };
  },
};

const [never, always] = [() => false, () => true];

for (const target of postgresqlOnly()) {
  describe('under a held snapshot', { timeout: 300_000 }, () => {
    let created: TestDatabase;
    let meter: Meter;
    let dump: pg.Client;
    const usual = {};

    /** The cost of the cheapest of a few runs. The first one is a full pass, and so is any other that comes a second later. */
    async function cheapest(work, runCount = 4): Promise<number> {
      const costs: number[] = [];
      for (let run = 0; run < runCount; run++)
        costs.push(Object.values(await meter.measure(work)).reduce((a, b) => a + b, 0));
      return Math.min(...costs);
    }

    before(async () => {
      created = await target.create();
      meter = new Meter(await created.open({ poolMax: 1 }));
      await meter.watch(TABLES);
      await meter.sql('CREATE SEQUENCE serial');
      for (const [name, workOf] of Object.entries(WORK)) usual[name] = await cheapest(workOf(never));
      dump = new pg.Client({ connectionString: created.url, application_name: 'nightly-dump' });
      await dump.connect();
      await dump.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1');
      await meter.sql(tasks(DEAD_ROWS, AROUND_NOW, 0, SKEWED_KEY));
      for (const rows of [timers, deliveries]) await meter.sql(rows(DEAD_ROWS, AROUND_NOW));
      await meter.sql(locks(DEAD_ROWS / 2, AROUND_NOW));
      for (const table of TABLES) await meter.sql(`DELETE FROM ${table}`);
    });
    after(async () => {
      await dump.end();
      await meter.database.close();
      await created.drop();
    });

    for (const [name, workOf] of Object.entries(WORK))
      it(`${name} costs at most five times the usual from a position, and fifty times without`, async (test) => {
        const [plain, positioned] = [await cheapest(workOf(never), 1), await cheapest(workOf(always))];
        const figures = `buffers: usually ${usual[name]}, ${plain} without a position, ${positioned} with one`;
        test.diagnostic(figures);
        assert.ok(positioned <= 5 * usual[name] && plain > 50 * usual[name], figures);
      });

    it('a claim of deliveries does not read the backlog of a full channel each time', async () => {
      await meter.sql(deliveries(20_000, `now() - interval '1 hour'`, 'busy', 'full'));
      const cost = await cheapest(WORK['a claim of deliveries'](never, 'busy', ['t/m/full']));
      await meter.sql('DELETE FROM outbox');
      assert.ok(cost <= 5 * usual['a claim of deliveries'], `${cost} buffers`);
    });

    for (const keyCount of [3, MAX_LISTED_KEYS + 1])
      it(`a backlog of ${keyCount} keys and a new key take turns as they do without positions`, async () => {
        const turns = async (scans: QueueScans) => {
          const keys = [];
          await meter.measure(async (database) => {
            const add = (text) => database.run({ name: '', text }, []);
            await add(tasks(2 * keyCount, `now() - i * interval '1 second'`, 0, `'k' || i % ${keyCount}`));
            await add(tasks(1, `now() - interval '1 day'`, 0, 'NULL::text'));
            for (let nextKey = 'k1'; keys.length < 5;) {
              const result = await scans.claim(database, byKey(undefined, nextKey));
              if (keys.push(result.tasks[0].policy.fairnessKey) === 1)
                await add(tasks(1, 'now()', 0, `'k100a'`));
              nextKey = result.nextKeys.get('c') ?? nextKey;
            }
          });
          return keys;
        };
        const keys = await turns(new QueueScans(always));
        assert.deepEqual(keys, await turns(new QueueScans(never)));
        assert.ok(keys.includes('k100a') && keys.includes(null), keys.join());
      });

    it('a key that runs one task at a time keeps its order, also in front of its position', () =>
      meter.measure(async (database) => {
        const scans = new QueueScans(always);
        const request = byKey({ scope: 's', maxConcurrent: 1, perMinute: null });
        assert.deepEqual((await scans.claim(database, request)).tasks, []);
        for (const [visibleAt, number] of [
          [`now() - interval '1 minute'`, 1],
          ['now()', 2],
        ])
          await database.run({ name: '', text: tasks(1, visibleAt).replace(`'k'`, `'${number}'`) }, []);
        assert.equal((await scans.claim(database, request)).tasks[0].idempotencyKey, '1');
      }));

    it('the next full pass finds a task in front of the position, and one of a new priority', async () => {
      const scans = new QueueScans(() => true);
      const claim = async () => (await scans.claim(meter.database, REQUEST)).tasks[0];
      assert.equal(await claim(), undefined);
      await meter.sql(`WITH urgent AS (${tasks(1, 'now()', 5)}) ${tasks(1, `now() - interval '1 day'`)}`);
      await eventually(async () => (await scans.poll(meter.database, [pair])).get('c') === 0);
      assert.deepEqual(
        [(await claim()).priority, (await claim()).priority, await claim()],
        [5, 0, undefined],
      );
    });

    it('the next full pass finds a timer in front of the position, and the loop is told to wake for it', async () => {
      const scans = new DueScans(timerReads, always);
      assert.deepEqual(await scans.due(meter.database, 200, []), []);
      await meter.sql(timers(1, `now() - interval '1 day'`));
      await eventually(async () => {
        if ((await scans.due(meter.database, 200, [])).length === 1) return true;
        assert.notEqual((await scans.next(meter.database)).nextDueAtMs, null);
        return false;
      });
    });

    it('the gauges, one warning and the status name the snapshot and the dead rows', async () => {
      const gauges = new Map();
      const warnings = [];
      const watch = new HealthWatch({
        database: meter.database,
        settings: settingsWith({}),
        meter: { ...silentMeter, gauge: (name, read) => gauges.set(name, read) },
        log: { ...silentLog, warn: (event, fields) => warnings.push({ event, ...fields }) },
      });
      // A transaction of another test on this server may be older for a while.
      const isNamed = async () => {
        const { health } = await administerDatabase(settingsWith({ datasource: { url: created.url } }), null);
        return health.oldestSnapshot?.name === 'nightly-dump' && health.oldestSnapshot.ageSeconds > 5;
      };
      await eventually(isNamed);
      await eventually(async () => (await watch.check(), TABLES.every((table) => watch.isClogged(table))));
      await watch.check();
      assert.equal(watch.isClogged('instance'), false);
      assert.deepEqual(
        warnings.map(({ event }) => event),
        ['database.needs-attention'],
      );
      assert.match(warnings[0].oldestSnapshot, /^session "nightly-dump", role \w+, pid \d+$/);
      const [snapshot] = gauges.get('sutra_database_oldest_snapshot_seconds')();
      assert.ok(snapshot.labels.holder === 'session' && snapshot.value > 5);
      const dead = gauges
        .get('sutra_database_dead_rows')()
        .find(({ labels }) => labels.table === 'external_task');
      assert.ok(dead.value >= DEAD_ROWS);
      const [stored] = gauges.get('sutra_database_stored_bytes')();
      const [{ tasks, all }] = await meter.sql(
        `SELECT pg_total_relation_size('external_task')::float8 AS tasks, pg_database_size(current_database())::float8 AS all`,
      );
      assert.ok(tasks < stored.value && stored.value < all, `${tasks} < ${stored.value} < ${all}`);
    });

    it('an engine changes to positions by itself, and hands out its tasks as before', async (test) => {
      const database = await created.open();
      const names = new Set<string>();
      const run = database.run.bind(database);
      database.run = (statement, values) => (names.add(statement.name), run(statement, values));
      const engine = await TestEngine.start({ database });
      test.after(() => engine.stop());
      await engine.deploy(simpleOrder());
      for (const name of ['next_timer_from_position', 'next_lock_expiry_from_position'])
        await eventually(() => names.has(name));
      await engine.post('/channels/orders', {});
      const fetched = await engine.post('/sutra/external-tasks/fetch-and-lock', {
        workerId: 'w',
        channels: ['work'],
      });
      assert.equal(fetched.body.tasks.length, 1);
      assert.ok(names.has('fetch_and_lock_from_positions'));
    });
  });
}
