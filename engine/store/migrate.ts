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
import { KEYS_SETTING } from './driver/session-settings.ts';
import { listBackfills } from './format/backfills.ts';
import { finishFollowUp, followUpAtOnce, followUpLater, type FollowUp } from './format/follow-ups.ts';
import { checkPrivileges, checkSuitable, readInstallation, type Installation } from './installation.ts';
import { lockTables } from './migration-locks.ts';
import * as initial from './migrations/0001-initial.ts';
import * as partsRecordsCalls from './migrations/0002-parts-records-calls.ts';
import * as signalsAndStarts from './migrations/0003-signals-and-starts.ts';
import * as largeValues from './migrations/0004-large-values.ts';
import * as lostLocks from './migrations/0005-lost-locks.ts';
import * as deadLetters from './migrations/0006-dead-letters.ts';
import * as summarizedRanges from './migrations/0007-summarized-ranges.ts';
import * as progress from './migrations/0008-progress.ts';
import * as historyAsText from './migrations/0009-history-as-text.ts';
import * as fetchByBytes from './migrations/0010-fetch-by-bytes.ts';
import * as messageBuffer from './migrations/0011-message-buffer.ts';
import * as identity from './migrations/0012-identity.ts';
import * as encryption from './migrations/0013-encryption.ts';
import * as releasesAndWorkers from './migrations/0014-releases-and-workers.ts';
import * as contracts from './migrations/0015-contracts.ts';
import * as instanceSearch from './migrations/0016-instance-search.ts';
import * as services from './migrations/0017-services.ts';
import * as userTasks from './migrations/0018-user-tasks.ts';
import * as pollers from './migrations/0019-pollers.ts';
import * as runs from './migrations/0020-runs.ts';
import * as streams from './migrations/0021-streams.ts';
import * as brokerSessionsAndSignalTraces from './migrations/0022-broker-sessions-and-signal-traces.ts';
import * as oldRelease from './migrations/0023-old-release.ts';
import * as oldReads from './migrations/0024-old-reads.ts';
import * as format from './migrations/0025-format.ts';
import * as oldReleases from './migrations/0026-old-releases.ts';
import * as send from './migrations/0027-send.ts';
import * as searchable from './migrations/0028-searchable.ts';
import * as taskValues from './migrations/0029-task-values.ts';
import * as taskKeys from './migrations/0030-task-keys.ts';
import * as operations from './migrations/0031-operations.ts';
import * as ceilingUse from './migrations/0032-ceiling-use.ts';
import * as schedules from './migrations/0033-schedules.ts';
import * as calledInstances from './migrations/0034-called-instances.ts';
import * as auditChain from './migrations/0035-audit-chain.ts';
import * as tenantRate from './migrations/0036-tenant-rate.ts';
import * as erasure from './migrations/0037-erasure.ts';
import * as instanceOutcomes from './migrations/0038-instance-outcomes.ts';
import * as dataStores from './migrations/0039-data-stores.ts';
import * as brokerWaiting from './migrations/0040-broker-waiting.ts';
import * as format4 from './migrations/0041-format-4.ts';
import * as jobKeys from './migrations/0042-job-keys.ts';
import * as orderedSends from './migrations/0043-ordered-sends.ts';
import * as unknownOutcomes from './migrations/0044-unknown-outcomes.ts';
import * as format5 from './migrations/0045-format-5.ts';
import * as purges from './migrations/0046-purges.ts';
import * as lateResults from './migrations/0047-late-results.ts';
import * as lists from './migrations/0048-lists.ts';
import * as events from './migrations/0049-events.ts';
import * as storedErasures from './migrations/0050-stored-erasures.ts';
import * as camunda8Clients from './migrations/0051-camunda8-clients.ts';
import * as versionSummaries from './migrations/0052-version-summaries.ts';
import * as singleJobs from './migrations/0053-single-jobs.ts';
import * as format6 from './migrations/0054-format-6.ts';
import * as excludedUsers from './migrations/0055-excluded-users.ts';
import * as movableFunctions from './migrations/0056-movable-functions.ts';
import * as sharedSendCommits from './migrations/0057-shared-send-commits.ts';
import * as keyWatches from './migrations/0058-key-watches.ts';
import * as conflictHint from './migrations/0059-conflict-hint.ts';
import * as format7 from './migrations/0060-format-7.ts';
import * as itemWarnings from './migrations/0061-item-warnings.ts';
import * as formerSecrets from './migrations/0062-former-secrets.ts';
import * as outageGrace from './migrations/0063-outage-grace.ts';
import * as restores from './migrations/0064-restores.ts';
import * as failingWork from './migrations/0065-failing-work.ts';
import * as actsForUsers from './migrations/0066-acts-for-users.ts';
import * as evenRates from './migrations/0067-even-rates.ts';
import * as removedTenants from './migrations/0068-removed-tenants.ts';
import * as ends from './migrations/0069-ends.ts';
import * as format8 from './migrations/0070-format-8.ts';
import * as requestSecrets from './migrations/0071-request-secrets.ts';
import * as deliveryDoubt from './migrations/0072-delivery-doubt.ts';
import * as causedStarts from './migrations/0073-caused-starts.ts';
import * as deliveryGrace from './migrations/0074-delivery-grace.ts';
import * as removedPackages from './migrations/0075-removed-packages.ts';
import * as shownCodes from './migrations/0076-shown-codes.ts';
import * as oldTexts from './migrations/0077-old-texts.ts';
import * as itemNotes from './migrations/0078-item-notes.ts';
import * as reruns from './migrations/0079-reruns.ts';
import * as firstRerun from './migrations/0080-first-rerun.ts';
import * as teamFigures from './migrations/0081-team-figures.ts';
import * as taskAnswers from './migrations/0082-task-answers.ts';
import * as accounts from './migrations/0083-accounts.ts';
import * as startRequests from './migrations/0084-start-requests.ts';
import * as keyedJobs from './migrations/0085-keyed-jobs.ts';
import * as pausedTimes from './migrations/0086-paused-times.ts';
import * as incidentNotices from './migrations/0087-incident-notices.ts';
import * as keyContents from './migrations/0088-key-contents.ts';
import * as secretDigests from './migrations/0089-secret-digests.ts';
import * as splits from './migrations/0090-splits.ts';
import * as channelCounts from './migrations/0091-channel-counts.ts';
import * as orderedSubjects from './migrations/0092-ordered-subjects.ts';
import * as olderRemovals from './migrations/0093-older-removals.ts';

export interface Migration extends FollowUp {
  /** Versions count up from 1 without gaps. */
  readonly version: number;
  readonly sql: string;
  /** Set this if the text names tables only inside the functions that it defines. */
  readonly locksNoTable?: boolean;
}

/** The migrations run in this order. Never edit a released one; add another. */
export const migrations: readonly Migration[] = [
  initial,
  partsRecordsCalls,
  signalsAndStarts,
  largeValues,
  lostLocks,
  deadLetters,
  summarizedRanges,
  progress,
  historyAsText,
  fetchByBytes,
  messageBuffer,
  identity,
  encryption,
  releasesAndWorkers,
  contracts,
  instanceSearch,
  services,
  userTasks,
  pollers,
  runs,
  streams,
  brokerSessionsAndSignalTraces,
  oldRelease,
  oldReads,
  format,
  oldReleases,
  send,
  searchable,
  taskValues,
  taskKeys,
  operations,
  ceilingUse,
  schedules,
  calledInstances,
  auditChain,
  tenantRate,
  erasure,
  instanceOutcomes,
  dataStores,
  brokerWaiting,
  format4,
  jobKeys,
  orderedSends,
  unknownOutcomes,
  format5,
  purges,
  lateResults,
  lists,
  events,
  storedErasures,
  camunda8Clients,
  versionSummaries,
  singleJobs,
  format6,
  excludedUsers,
  movableFunctions,
  sharedSendCommits,
  keyWatches,
  conflictHint,
  format7,
  itemWarnings,
  formerSecrets,
  outageGrace,
  restores,
  failingWork,
  actsForUsers,
  evenRates,
  removedTenants,
  ends,
  format8,
  requestSecrets,
  deliveryDoubt,
  causedStarts,
  deliveryGrace,
  removedPackages,
  shownCodes,
  oldTexts,
  itemNotes,
  reruns,
  firstRerun,
  teamFigures,
  taskAnswers,
  accounts,
  startRequests,
  keyedJobs,
  pausedTimes,
  incidentNotices,
  keyContents,
  secretDigests,
  splits,
  channelCounts,
  orderedSubjects,
  olderRemovals,
];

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

/**
 * Applies what is missing, and checks that the engine can run on the result. Resolves to the migrations that it applied.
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
    const applied =
      status.pending.length === 0 ? [] : await new MigrationRun(database, known, log).run(lockWaitMs);
    // The format cannot rise without its guards, so they are tried at once. They take a moment, unlike an index.
    if (status.hasLedger && database.kind === 'postgresql')
      for (const migration of applied.filter(
        ({ guards, indexes }) => guards !== undefined && indexes === undefined,
      ))
        await finishFollowUp(database, migration, log, new AbortController().signal);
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
  /** This is the migration under way, or null while the run waits for another engine's. */
  #current: Migration | null = null;

  constructor(database: Database, known: readonly Migration[], log: Log) {
    this.#database = database;
    this.#known = known;
    this.#log = log;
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
    if (this.#database.kind === 'postgresql') await run(WATCH_CLIENT);
    await transaction.run(TAKE_LOCK, []);
    const { pending, schema, hasSchema, hasLedger } = await readMigrationStatus(transaction, this.#known);
    this.#current = pending[0] ?? null;
    if (!hasSchema) await run(`CREATE SCHEMA ${pg.escapeIdentifier(schema)}`);
    if (!hasLedger) await run(LEDGER);
    else await transaction.run(lockTables(tablesNamedBy(pending), lockMs), []);
    for (const migration of pending) {
      this.#current = migration;
      // The migrations of a new database are not logged one by one, because they take only a moment.
      if (hasLedger) this.#log.info('migration.started', { name: migration.name });
      await transaction.run(scriptOf(migration), []);
      if (hasLedger && this.#database.kind === 'postgresql') await followUpLater(transaction, migration);
      else await followUpAtOnce(transaction, migration, !hasLedger);
      await run(RECORD_MIGRATION, [migration.version, migration.name, checksumOf(migration)]);
    }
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

function tablesNamedBy(pending: readonly Migration[]): readonly string[] {
  const locking = pending.filter(({ locksNoTable }) => locksNoTable !== true);
  const words = new Set(locking.flatMap(({ sql }) => sql.replaceAll(/--.*/g, '').split(/\W+/)));
  return tableNamesWith(({ name }) => words.has(name));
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
