/** While a dump or a report holds a snapshot, claims and timers stay cheap, and the engine names the cause. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { QueueScans } from '../../../channels/pull/dispatch/queue-scans.ts';
import { completeSettings } from '../../../config/settings.ts';
import { HealthWatch } from '../../../engine/scheduler/health-watch.ts';
import { TimerScans } from '../../../engine/scheduler/timer-scans.ts';
import { silentLog, silentMeter } from '../../../engine/telemetry/observe.ts';
import { administerDatabase } from '../../../server/database-admin.ts';
import { postgresqlOnly, type TestDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { simpleOrder } from '../../support/packages.ts';
import { Meter } from './meter.ts';

const DEAD_ROWS = 100_000;

const tasks = (count: number, visibleAt: string, priority = 0): string => `
INSERT INTO external_task (id, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
  idempotency_key, headers, content_type, body, expects_answer, retries, policy, task_type, priority, visible_at)
SELECT lpad(to_hex(nextval('serial')), 32, '0')::uuid, 'd', 't', 'm', '1', 'c', 'p', lpad('', 32, '0')::uuid, 'e', 'k', '{}', 'text/plain',
  '', true, 3, '{}', 'c', ${priority}, ${visibleAt}
FROM generate_series(1, ${count}) AS i`;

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

for (const target of postgresqlOnly()) {
  describe('under a held snapshot', { timeout: 300_000 }, () => {
    let created: TestDatabase;
    let meter: Meter;
    let dump: pg.Client;
    const usual = { task: 0, timer: 0 };

    /** The cost of the cheapest of a few runs. The first one is a full pass, and so is any other that comes a second later. */
    async function cheapest(work): Promise<number> {
      const costs: number[] = [];
      for (let run = 0; run < 5; run++)
        costs.push(Object.values(await meter.measure(work)).reduce((a, b) => a + b, 0));
      return Math.min(...costs);
    }

    const fetching = (scans: QueueScans) => async (database) => {
      await database.run({ name: '', text: tasks(1, 'now()') }, []);
      assert.equal((await scans.claim(database, REQUEST)).tasks.length, 1);
      assert.equal((await scans.claim(database, REQUEST)).tasks.length, 0);
      await scans.poll(database, [pair]);
    };

    const firing = (scans: TimerScans) => async (database) => {
      await database.run({ name: '', text: timers(1, 'now()') }, []);
      assert.equal((await scans.due(database, 200, [])).length, 1);
      await scans.next(database);
    };

    before(async () => {
      created = await target.create();
      meter = new Meter(await created.open({ poolMax: 1 }));
      await meter.watch(['external_task', 'timer']);
      await meter.sql('CREATE SEQUENCE serial');
      usual.task = await cheapest(fetching(new QueueScans()));
      usual.timer = await cheapest(firing(new TimerScans()));
      dump = new pg.Client({ connectionString: created.url, application_name: 'nightly-dump' });
      await dump.connect();
      await dump.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1');
      for (const text of [tasks(DEAD_ROWS, AROUND_NOW), timers(DEAD_ROWS, AROUND_NOW)]) await meter.sql(text);
      for (const table of ['external_task', 'timer']) await meter.sql(`DELETE FROM ${table}`);
    });
    after(async () => {
      await dump.end();
      await meter.database.close();
      await created.drop();
    });

    it('a claim from a position costs at most five times the usual, and one without costs a hundred times', async (test) => {
      const [plain, positioned] = [
        await cheapest(fetching(new QueueScans())),
        await cheapest(fetching(new QueueScans(() => true))),
      ];
      test.diagnostic(`buffers: usually ${usual.task}, ${plain} without a position, ${positioned} with one`);
      assert.ok(
        positioned <= 5 * usual.task && plain > 100 * usual.task,
        `${usual.task} ${plain} ${positioned}`,
      );
    });

    it('so does a pass over the timers', async (test) => {
      const [plain, positioned] = [
        await cheapest(firing(new TimerScans())),
        await cheapest(firing(new TimerScans(() => true))),
      ];
      test.diagnostic(`buffers: usually ${usual.timer}, ${plain} without a position, ${positioned} with one`);
      assert.ok(
        positioned <= 5 * usual.timer && plain > 100 * usual.timer,
        `${usual.timer} ${plain} ${positioned}`,
      );
    });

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
      const scans = new TimerScans(() => true);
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
        settings: completeSettings({}),
        meter: { ...silentMeter, gauge: (name, read) => gauges.set(name, read) },
        log: { ...silentLog, warn: (event, fields) => warnings.push({ event, ...fields }) },
      });
      // A transaction of another test on this server may be older for a while.
      const isNamed = async () => {
        const { health } = await administerDatabase(
          completeSettings({ datasource: { url: created.url } }),
          null,
        );
        return health.oldestSnapshot?.name === 'nightly-dump' && health.oldestSnapshot.ageSeconds > 5;
      };
      await eventually(isNamed);
      await eventually(
        async () => (await watch.check(), watch.isClogged('external_task') && watch.isClogged('timer')),
      );
      await watch.check();
      assert.equal(watch.isClogged('outbox'), false);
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
    });

    it('an engine changes to positions by itself, and hands out its tasks as before', async (test) => {
      const database = await created.open();
      const names = new Set<string>();
      const run = database.run.bind(database);
      database.run = (statement, values) => (names.add(statement.name), run(statement, values));
      const engine = await TestEngine.start({ database });
      test.after(() => engine.stop());
      await engine.deploy(simpleOrder());
      await eventually(() => names.has('next_timer_from_position'));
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
