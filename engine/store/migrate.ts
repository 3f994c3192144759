/**
 * Migrates a database to the schema that this engine needs.
 *
 * M1 All missing migrations are applied in one transaction, under an advisory lock. The first replica to start migrates, and the
 *    others wait and find it done. If the process dies, everything is rolled back.
 * M2 Migrations only go forward. An applied migration that has changed is refused before anything is written. Those of a later
 *    release are accepted: each must leave the release before it working, or else raise the format.
 * M3 If no migration is missing, it only reads, so a role that may create nothing can start the engine.
 * M4 A migration has no time limit, and neither has the wait for another engine's. Both report to the log.
 * M5 A migration that waits for a table blocks running replicas. So it waits briefly, rolls back, lets them work, and tries
 *    again. It locks its tables before it begins (`migration-locks.ts`).
 * M6 Work that would hold tables for long follows the commit (`format/follow-ups.ts`).
 * M7 A migration that shuts older replicas out is refused while one is alive (`format/stop.ts`). Its commit also guards the tables.
 *
 * Knex's migrator is not used, because its lock is a row that outlives a killed process, and it keeps no checksums.
 */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { EngineError } from '../../base/engine-error.ts';
import { silentLog, type Log } from '../telemetry/observe.ts';
import { advisoryLocks } from './advisory-locks.ts';
import { tableNamesWith } from './catalogue/selections.ts';
import type { StoreCode } from './driver/codes.ts';
import { causeOf, codeOf, withServerReason } from './driver/connection-errors.ts';
import type { Connection, Database, Statement } from './driver/database.ts';
import { IDLE_SETTING, KEYS_SETTING, SPLITTING_SETTING } from './driver/session-settings.ts';
import { listBackfills } from './format/backfills.ts';
import { finishFollowUp, followUpAtOnce, followUpLater } from './format/follow-ups.ts';
import { GUARD_WRITES } from './format/format.ts';
import { requireStop, type ConfirmStop, type Stop } from './format/stop.ts';
import { checkPrivileges, checkSuitable, readInstallation, type Installation } from './installation.ts';
import { migrations, type Migration } from './migration-list.ts';
import { lockTables } from './migration-locks.ts';
import * as heartbeats from './migrations/0025-format.ts';

const TAKE_LOCK: Statement = {
  name: '',
  text: `SELECT pg_advisory_xact_lock(${advisoryLocks.migrations})`,
  isLong: true,
};

/** The time limit of one attempt to get a lock (M5). It exceeds the second after which autovacuum yields its lock. */
const LOCK_ATTEMPT_MS = 3_000;
const PAUSE_MS = 2_000;
const PROGRESS_MS = 10_000;

/** The SQLSTATEs lock_not_available and deadlock_detected, after which a migration is retried. */
const BLOCKED = new Set(['55P03', '40P01']);

const LEDGER = `
CREATE TABLE schema_migration (
  version     integer PRIMARY KEY,
  name        text NOT NULL,
  -- SHA-256 of the SQL text, in hex.
  checksum    text NOT NULL,
  applied_at  timestamptz NOT NULL DEFAULT now()
)`;

/** Makes the server abort a migration whose client has died. A server without this setting ignores it. */
const WATCH_CLIENT = `
DO $$ BEGIN
  PERFORM set_config('client_connection_check_interval', '1s', true);
EXCEPTION WHEN undefined_object OR invalid_parameter_value THEN NULL;
END $$`;

const RECORD_MIGRATION = `
INSERT INTO schema_migration (version, name, checksum)
VALUES ($1::integer, $2::text, $3::text)`;

export function checksumOf({ sql, indexes, replacedIndexes, guards }: Migration): string {
  const hash = createHash('sha256').update(sql);
  for (const part of [indexes, replacedIndexes, guards])
    if (part !== undefined) hash.update(JSON.stringify(part));
  return hash.digest('hex');
}

export interface MigrateOptions {
  /** The migrations to apply. By default they are all those of this engine. */
  readonly migrations?: readonly Migration[];
  /** A migration waits this long for locks that others hold. By default there is no limit. */
  readonly lockWaitMs?: number;
  readonly log?: Log;
}

export interface MigrationStatus extends Installation {
  readonly pending: readonly Migration[];
  /** The names of the migrations that a later release has applied. */
  readonly later: readonly string[];
}

const OWNER_REMEDY = "run 'sutra db migrate' as the owner of the schema and its tables";

/**
 * Reads which migrations are missing, and changes nothing.
 * @throws SUTRA.STORE.MIGRATION_CHANGED, SUTRA.STORE.PERMISSION_DENIED
 */
export async function readMigrationStatus(
  connection: Connection,
  known = migrations,
): Promise<MigrationStatus> {
  const installation = await readInstallation(connection);
  checkApplied(installation.applied, known);
  const done = new Set(installation.applied.map((row) => row.version));
  const later = installation.applied.filter(({ version }) => version > known.length).map(({ name }) => name);
  return { pending: known.filter(({ version }) => !done.has(version)), later, ...installation };
}

/** Returns null if the pending migrations can run beside every replica that may use the database. */
export function neededStop({ pending, applied }: MigrationStatus): Stop | null {
  const oldestFormat = pending.findLast((migration) => migration.oldestFormat !== undefined)?.oldestFormat;
  if (oldestFormat === undefined || applied.length === 0) return null;
  return { oldestFormat, hasHeartbeats: applied.length >= heartbeats.version };
}

/**
 * Applies what is missing, and checks that the engine can run on the result. Resolves to the migrations that it applied.
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING
 * @throws EngineError with the server's own reason, whatever went wrong in the database
 */
export async function migrate(
  database: Database,
  options: MigrateOptions = {},
): Promise<readonly Migration[]> {
  const { migrations: known = migrations, lockWaitMs = Infinity, log = silentLog } = options;
  try {
    const status = await readMigrationStatus(database, known);
    checkSuitable(status, log);
    if (status.later.length > 0) log.info('migration.later', { names: status.later });
    if (status.encoding !== 'UTF8') database.encoding = status.encoding;
    const stop = database.kind === 'postgresql' ? neededStop(status) : null;
    const confirmStop = stop === null ? null : await requireStop(database, stop, log);
    const run = new MigrationRun(database, known, log, confirmStop);
    const applied = status.pending.length === 0 ? [] : await run.run(lockWaitMs);
    await checkPrivileges(database);
    return applied;
  } catch (error) {
    throw withServerReason(error);
  }
}

/**
 * Finishes what the migrations have left for afterwards. A role that does not own the tables leaves it undone, with a warning.
 * @throws EngineError SUTRA.STORE.MIGRATION_BUSY
 */
export async function finishMigrations(database: Database, options: MigrateOptions = {}): Promise<void> {
  const { migrations: known = migrations, lockWaitMs = Infinity, log = silentLog } = options;
  const open = new Set((await listBackfills(database)).map(({ name }) => name));
  const { signal } = new AbortController();
  for (const migration of known.filter(({ name }) => open.has(name))) {
    for (let waitedMs = 0; ; waitedMs += PAUSE_MS) {
      const outcome = await finishFollowUp(database, migration, log, signal);
      if (outcome === 'denied')
        log.warn('migration.unfinished', { name: migration.name, remedy: OWNER_REMEDY });
      if (outcome !== 'busy') break;
      const holder = 'a session that uses a table, or builds an index';
      if (waitedMs >= lockWaitMs) throw busy(waitedMs, holder);
      await pauseFor(holder, migration, log);
    }
  }
}

function busy(waitedMs: number, holder: string): EngineError {
  return new EngineError('SUTRA.STORE.MIGRATION_BUSY', `waited ${waitedMs} ms for ${holder}`);
}

async function pauseFor(holder: string, { name }: Migration, log: Log): Promise<void> {
  log.warn('migration.blocked', { name, by: holder });
  await sleep(PAUSE_MS);
}

class MigrationRun {
  readonly #database: Database;
  readonly #known: readonly Migration[];
  readonly #log: Log;
  readonly #confirmStop: ConfirmStop | null;
  /** This is the migration under way, or null while the run waits for another engine's. */
  #current: Migration | null = null;

  constructor(database: Database, known: readonly Migration[], log: Log, confirmStop: ConfirmStop | null) {
    this.#database = database;
    this.#known = known;
    this.#log = log;
    this.#confirmStop = confirmStop;
  }

  async run(lockWaitMs: number): Promise<readonly Migration[]> {
    const startedAt = performance.now();
    const elapsedMs = (): number => Math.round(performance.now() - startedAt);
    const progress = setInterval(() => {
      const event = this.#current === null ? 'migration.waiting' : 'migration.running';
      this.#log.info(event, { name: this.#current?.name, elapsedMs: elapsedMs() });
    }, PROGRESS_MS);
    try {
      for (;;) {
        const applied = await this.#attempt(Math.max(1, Math.min(LOCK_ATTEMPT_MS, lockWaitMs)));
        if (applied !== null) {
          if (applied.length > 0)
            this.#log.info('migration.done', { count: applied.length, tookMs: elapsedMs() });
          return applied;
        }
        const holder = this.#current === null ? "another engine's migration" : 'a session that uses a table';
        if (elapsedMs() >= lockWaitMs) throw busy(elapsedMs(), holder);
        if (this.#current !== null) await pauseFor(holder, this.#current, this.#log);
      }
    } finally {
      clearInterval(progress);
    }
  }

  /** Returns null, and changes nothing, if it did not get a lock in time. */
  async #attempt(lockMs: number): Promise<readonly Migration[] | null> {
    this.#current = null;
    try {
      return await this.#database.transaction((transaction) => this.#applyMissing(transaction, lockMs));
    } catch (error) {
      if (BLOCKED.has(codeOf(causeOf(error)))) return null;
      throw error instanceof pg.DatabaseError ? migrationFailed(error, this.#current) : error;
    }
  }

  async #applyMissing(transaction: Connection, lockMs: number): Promise<readonly Migration[]> {
    const run = (text: string, values: readonly unknown[] = []): Promise<unknown> =>
      transaction.run({ name: '', text }, values);
    await run(`SET LOCAL lock_timeout = ${lockMs}`);
    await run('SET LOCAL statement_timeout = 0');
    // A migration may change rows without having the encryption keys.
    await run(`SET LOCAL ${KEYS_SETTING} = 'any'`);
    // Each side of a split is migrated by itself, so a fence need not keep a migration out.
    await run(`SET LOCAL ${SPLITTING_SETTING} = 'on'`);
    if (this.#database.kind === 'postgresql') await run(WATCH_CLIENT);
    await transaction.run(TAKE_LOCK, []);
    const { pending, schema, hasSchema, hasLedger } = await readMigrationStatus(transaction, this.#known);
    // Another engine has done the work meanwhile.
    if (pending[0] === undefined) return [];
    this.#current = pending[0];
    const guards = hasLedger
      ? pending.findLast((migration) => migration.guards !== undefined)?.guards
      : undefined;
    if (!hasSchema) await run(`CREATE SCHEMA ${pg.escapeIdentifier(schema)}`);
    if (!hasLedger) await run(LEDGER);
    else await transaction.run(lockTables(tablesToLock(pending, guards?.tables), lockMs), []);
    await this.#confirmStop?.(transaction);
    for (const migration of pending) {
      this.#current = migration;
      // The migrations of a new database are not logged one by one, because they take only a moment.
      if (hasLedger) this.#log.info('migration.started', { name: migration.name });
      await transaction.run(scriptOf(migration), []);
      if (hasLedger && migration.rewritesPackages) {
        // The transaction is idle while a package is compiled.
        await run(`SET LOCAL ${IDLE_SETTING} = 0`);
        await (await import('./upgrades/rewrite-packages.ts')).rewritePackages(transaction, this.#log);
      }
      if (hasLedger && this.#database.kind === 'postgresql') await followUpLater(transaction, migration);
      else await followUpAtOnce(transaction, migration);
      await run(RECORD_MIGRATION, [migration.version, migration.name, checksumOf(migration)]);
    }
    if (guards !== undefined) await transaction.run(GUARD_WRITES, [guards.format, guards.tables]);
    return pending;
  }
}

/** A migration has many statements, and the driver's pipeline takes one at a time; EXECUTE takes them all. */
function scriptOf({ sql }: Migration): Statement {
  return {
    name: '',
    text: `DO ${pg.escapeLiteral(`BEGIN EXECUTE ${pg.escapeLiteral(sql)}; END`)}`,
    isLong: true,
  };
}

function tablesToLock(pending: readonly Migration[], guarded: readonly string[] = []): readonly string[] {
  const locking = pending.filter(({ locksNoTable }) => locksNoTable !== true);
  const words = new Set(locking.flatMap(({ sql }) => sql.replaceAll(/--.*/g, '').split(/\W+/)));
  return tableNamesWith(({ name }) => words.has(name) || guarded.includes(name));
}

function migrationFailed(error: pg.DatabaseError, migration: Migration | null): EngineError {
  const isDenied = error.code === '42501';
  const code: StoreCode = isDenied ? 'SUTRA.STORE.PERMISSION_DENIED' : 'SUTRA.STORE.MIGRATION_FAILED';
  const remedies: Readonly<Record<string, string>> = {
    '42501': `; ${OWNER_REMEDY}`,
    '42P07': '; to run beside the tables of another application, set sutra.datasource.schema',
  };
  const what = migration === null ? 'the migrations' : `migration ${migration.name}`;
  const message = `${what} cannot be applied: ${error.message} (${codeOf(error)})${remedies[codeOf(error)] ?? ''}`;
  return new EngineError(code, message, { attributes: { causeCode: error.code }, cause: error });
}

function checkApplied(applied: Installation['applied'], known: readonly Migration[]): void {
  const byVersion = new Map(known.map((migration) => [migration.version, migration]));
  for (const row of applied) {
    const migration = byVersion.get(row.version);
    if (migration !== undefined && checksumOf(migration) !== row.checksum) {
      throw new EngineError(
        'SUTRA.STORE.MIGRATION_CHANGED',
        `migration ${row.version} (${row.name}) was applied with another text`,
        {
          attributes: {
            version: row.version,
            appliedChecksum: row.checksum,
            checksum: checksumOf(migration),
          },
        },
      );
    }
  }
}
