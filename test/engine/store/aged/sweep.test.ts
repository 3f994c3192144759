/** A whole sweep costs what it deletes, even if a held snapshot keeps every row that it has deleted. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { HealthWatch } from '../../../../engine/scheduler/health-watch.ts';
import { Retention } from '../../../../engine/scheduler/retention.ts';
import { readPurgeLags } from '../../../../engine/store/maintenance/purge-progress.ts';
import { silentLog, silentMeter } from '../../../../engine/telemetry/observe.ts';
import { postgresqlOnly, type TestDatabase } from '../../../support/database.ts';
import { settingsWith } from '../../../support/settings.ts';
import { Meter } from './meter.ts';

const settings = settingsWith({});

/** One attempt in ten is of a job that is still kept, and many rows have the same time. */
const attempts = (count: number): string[] => [
  `INSERT INTO task_attempt (task_id, generation, status, tenant, module, channel, instance_id, lock_owner, token_hash, ended_at)
   SELECT lpad(to_hex(i), 32, '0')::uuid, 1, 'lost', 't', 'm', 'c', lpad('', 32, '0')::uuid, 'w', '',
     now() - interval '8 days' + (i / 3000) * interval '1 second'
   FROM generate_series(1, ${count}) AS i`,
  `INSERT INTO run_step (id, run_id, position, idempotency_key, channel, is_waiting, terms, max_attempts)
   SELECT id, id, 1, 'k', 'c', false, '{}', 1 FROM generate_series(10, ${count}, 10) AS i, CAST(lpad(to_hex(i), 32, '0') AS uuid) AS id`,
];

for (const target of postgresqlOnly()) {
  describe('a sweep', { timeout: 300_000 }, () => {
    let created: TestDatabase;
    let meter: Meter;
    before(async () => {
      created = await target.create();
      meter = new Meter(await created.open({ poolMax: 1 }));
    });
    after(async () => {
      await meter.database.close();
      await created.drop();
    });

    it('reads each expired row about once, also those that it must keep', async (test) => {
      const dump = new pg.Client({ connectionString: created.url });
      await dump.connect();
      test.after(() => dump.end());
      for (const text of attempts(30_000)) await meter.sql(text);
      await dump.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1');
      let readCount = 0;
      const read = async (transaction) =>
        (
          await transaction.run(
            {
              name: '',
              text: `SELECT pg_stat_get_xact_tuples_returned('task_attempt_ended'::regclass) AS n`,
            },
            [],
          )
        )[0].n;
      const { database } = meter;
      const counting = {
        poolSize: 1,
        run: database.run.bind(database),
        transaction: (work) =>
          database.transaction(async (transaction) => {
            const readBefore = await read(transaction);
            const result = await work(transaction);
            readCount += (await read(transaction)) - readBefore;
            return result;
          }),
      };
      const swept = await new Retention({ database: counting, settings, log: silentLog }).sweep();
      assert.equal(swept.receipts, 27_000);
      assert.ok(readCount >= 30_000 && readCount < 4 * 30_000, `${readCount} index entries were read`);
    });

    it('records how far each purge is behind, and one that keeps failing is reported', async () => {
      const lags = async () =>
        Object.fromEntries((await readPurgeLags(meter.database)).map((row) => [row.table, row.lagSeconds]));
      await meter.sql(`UPDATE purge_progress SET done_until = now() - interval '1 day'`);
      await meter.sql(`INSERT INTO history_end VALUES (lpad('', 32, '0')::uuid, now() - interval '9 days')`);
      await meter.sql(`CREATE TABLE archive (id uuid REFERENCES history_end)`);
      await meter.sql(`INSERT INTO archive SELECT instance_id FROM history_end`);
      await new Retention({ database: meter.database, settings, log: silentLog }).sweep();
      const { history, ...others } = await lags();
      assert.ok(
        history >= 86_400 && Object.keys(others).length > 15 && Math.max(...Object.values(others)) < 600,
      );

      const warnings = [];
      let now = 0;
      const log = {
        ...silentLog,
        warn: (_event, fields) => warnings.push(Object.keys(fields.purgeLagSeconds)),
      };
      const watch = new HealthWatch({
        database: meter.database,
        settings,
        meter: silentMeter,
        log,
        now: () => now,
      });
      await watch.check();
      assert.deepEqual(warnings, [], 'a new replica has not had the time to sweep');
      now = 700_000;
      await watch.check();
      await watch.check();
      assert.deepEqual(warnings, [['history']]);
    });
  });
}
