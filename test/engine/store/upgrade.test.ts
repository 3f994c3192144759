/** The upgrade from the schema of each release. `test/system/release/stop.test.ts` has the releases' real replicas. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import pg from 'pg';
import { tableNamesWith } from '../../../engine/store/catalogue/selections.ts';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { readFormat } from '../../../engine/store/format/format.ts';
import { recordHeartbeat } from '../../../engine/store/format/replicas.ts';
import { findMissingGuards } from '../../../engine/store/maintenance/guards.ts';
import { finishMigrations, migrate, readMigrationStatus } from '../../../engine/store/migrate.ts';
import { migrations } from '../../../engine/store/migration-list.ts';
import { FENCE_TRIGGERS } from '../../../engine/store/split/fence.ts';
import { planUpgrade } from '../../../engine/store/upgrade-plan.ts';
import { sutra, sutraOrThrow } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { releases } from '../../system/release/release-build.ts';
import { describeSchema } from './catalogue.ts';

const [first, last] = [releases[0], releases.find(({ version }) => version === '0.8.0')];
const UNGUARDED = ['database_format', 'replica', 'schema_migration', 'send_queue'];
/** These tables grow with the packages, people or replicas, and not with the work. */
const SMALL =
  'account backfill channel_count database_format deployment deployment_file forgotten_time old_release old_text removed_tenant replica schema_migration';

const TRIGGERS_AND_FUNCTIONS = `
SELECT pg_get_triggerdef(oid) AS text FROM pg_trigger WHERE NOT tgisinternal AND tgname <> 'check_format'
UNION ALL
SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'public'::regnamespace AND prokind = 'f'
ORDER BY 1`;

it('a dry run without a database makes none, and names the setting that may be missing', async () => {
  const folder = join(tmpdir(), `sutra-absent-${randomUUID()}`);
  const { code, stderr } = await sutra(['db', 'migrate', '--dry-run'], { SUTRA_DATA_DIR: folder });
  assert.deepEqual([code, existsSync(folder)], [2, false]);
  assert.match(stderr, /sutra\.datasource\.url is not set, and there is no embedded database/);
});

for (const target of postgresqlOnly())
  describe('the upgrade to format 9', () => {
    let store, database, other;
    beforeEach(async () => {
      store = await target.create();
      database = await store.open();
      other = new pg.Client(store.url);
      await other.connect();
    });
    afterEach(async () => {
      await other.end();
      await database.close();
      await store.drop();
    });

    const rows = async (text) => (await other.query(text)).rows;
    const goBackTo = async ({ schema }) => {
      await other.query('DROP SCHEMA public CASCADE; CREATE SCHEMA public');
      await migrate(database, { migrations: migrations.slice(0, schema) });
    };
    const beat = () =>
      recordHeartbeat(database, { id: randomUUID(), host: 'web-1', pid: 7, release: '0.8.0', format: 8 });
    const plan = async () => planUpgrade(database, await readMigrationStatus(database));

    it('gives the database of every release the schema of a new one, and the guards', async () => {
      const whole = async () => [await describeSchema(database), await rows(TRIGGERS_AND_FUNCTIONS)];
      const expected = await whole();
      for (const release of releases) {
        await goBackTo(release);
        await migrate(database);
        await finishMigrations(database);
        assert.deepEqual(await whole(), expected, release.version);
        assert.equal(await readFormat(database), NEWEST_FORMAT);
        assert.deepEqual(await findMissingGuards(database), []);
      }
    });

    it("refuses an older replica's writes to every table, and lets an operator's pass", async () => {
      await goBackTo(last);
      await migrate(database);
      for (const table of tableNamesWith(({ name }) => !UNGUARDED.includes(name))) {
        const write = `DELETE FROM ${table} WHERE false`;
        await other.query(`RESET sutra.format; ${write}`);
        await assert.rejects(other.query(`SET sutra.format = 8; ${write}`), /it knows format 8/, table);
      }
    });

    it('is not held up by the heartbeat of a replica that was killed, or that came with a backup', async () => {
      await goBackTo(last);
      await beat();
      await other.query("UPDATE replica SET seen_at = now() - interval '19 seconds'");
      await migrate(database);
      assert.deepEqual([await readFormat(database), await rows('SELECT FROM replica')], [NEWEST_FORMAT, []]);
    });

    it('is refused if an older replica starts while it waits for a table', async () => {
      await goBackTo(last);
      await other.query('BEGIN; LOCK TABLE instance IN ACCESS SHARE MODE');
      const refused = assert.rejects(migrate(database), {
        code: 'SUTRA.STORE.OLD_REPLICA_RUNNING',
        message: /nothing was changed\. Stop them first: 0\.8\.0 on web-1 \(pid 7\)$/,
      });
      const waiting = "SELECT FROM pg_locks WHERE NOT granted AND relation = 'instance'::regclass";
      await eventually(async () => (await rows(waiting)).length > 0);
      await beat();
      await other.query('COMMIT');
      await refused;
      assert.equal(await readFormat(database), 8);
    });

    it('is refused beside a replica without heartbeats, also if a later release has migrated meanwhile', async () => {
      await goBackTo(releases[1]);
      await migrate(database, { migrations: migrations.slice(0, last.schema) });
      await other.query('LISTEN "sutra_tasks_parked"');
      await assert.rejects(migrate(database), {
        code: 'SUTRA.STORE.OLD_REPLICA_RUNNING',
        message: new RegExp(`pid ${other.processID} in pg_stat_activity`),
      });
      // Such a replica is shut out by then, so the session belongs to another installation in the same database.
      await database.knex('database_format').update({ number: 3 });
      await migrate(database);
      assert.equal(await readFormat(database), NEWEST_FORMAT);
    });

    it('passes the fence of a split, which stays', async () => {
      await goBackTo(last);
      const tables = (await rows('SELECT tablename FROM pg_tables')).map(({ tablename }) => tablename);
      for (const { table, definition } of FENCE_TRIGGERS)
        if (tables.includes(table)) await other.query(definition);
      await other.query(`INSERT INTO split (id, moving, paths, timeline, state)
        VALUES (gen_random_uuid(), '{acme}', '{}', current_timeline(), 'fenced')`);
      await migrate(database);
      assert.equal(await readFormat(database), NEWEST_FORMAT);
      await assert.rejects(other.query('DELETE FROM instance'), /fenced for a split/);
    });

    it('reads a table that grows with the work only where the dry run allows for it', async () => {
      await goBackTo(first);
      const scanCounts = async () =>
        new Map(
          (await rows('SELECT * FROM pg_stat_xact_user_tables')).map((row) => [row.relname, row.seq_scan]),
        );
      await other.query('BEGIN');
      for (const { version, name, sql, scans = [] } of migrations.slice(first.schema)) {
        const before = await scanCounts();
        await other.query(sql);
        await other.query("INSERT INTO schema_migration VALUES ($1, $2, '')", [version, name]);
        const after = await scanCounts();
        const scanned = [...before.keys()].filter(
          (table) =>
            Number(after.get(table)) > Number(before.get(table)) && !SMALL.split(' ').includes(table),
        );
        // That migration stops at the table's first row.
        assert.deepEqual(scanned, name === '0035-audit-chain' ? ['audit_entry'] : scans, name);
        if (version > last.schema) assert.deepEqual(scans, [], `${name} must leave that to a backfill`);
      }
    });

    it('is estimated by the sizes of the tables that it reads', async () => {
      const estimates = async (release) => {
        await goBackTo(release);
        const empty = await plan();
        await other.query(`INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id)
          SELECT 't', 'm', 'c', n, gen_random_uuid() FROM generate_series(1, 20000) AS n`);
        const filled = await plan();
        return [filled.indexMs > empty.indexMs, filled.estimatedMs > empty.estimatedMs];
      };
      assert.deepEqual(await estimates(first), [true, true]);
      assert.deepEqual(await estimates(last), [false, false]);
    });

    it('has a dry run that names the owner, and a role that will lack the new tables', async () => {
      const role = `app_${randomUUID().replaceAll('-', '')}`;
      await goBackTo(first);
      await other.query(`CREATE ROLE ${role} LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA public TO ${role};
        GRANT SELECT, INSERT ON ALL TABLES IN SCHEMA public TO ${role}`);
      const dryRunOfRole = async () => {
        const url = Object.assign(new URL(store.url), { username: role, password: 'secret' }).href;
        return (await sutraOrThrow(['db', 'migrate', '--dry-run'], { SUTRA_DATASOURCE_URL: url })).stdout;
      };
      try {
        assert.match(await dryRunOfRole(), /^to do +Run the migration as \w+, which owns the tables/m);
        assert.doesNotMatch((await plan()).steps.join('\n'), /owns the tables/);
        assert.match((await plan()).steps.join('\n'), new RegExp(`${role} will lack the new tables`));
        await other.query(`ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT INSERT ON TABLES TO ${role}`);
        assert.doesNotMatch((await plan()).steps.join('\n'), /will lack/);
      } finally {
        await other.query(`DROP OWNED BY ${role}; DROP ROLE ${role}`);
      }
    });
  });
