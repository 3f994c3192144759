/** The commands of `sutra db` open the database of the settings without starting an engine on it. */
import { existsSync } from 'node:fs';
import { asError } from '../base/as-error.ts';
import { keyIdOf } from '../base/encryption-keys.ts';
import { EngineError } from '../base/engine-error.ts';
import { processSecrets } from '../config/load.ts';
import type { Settings } from '../config/settings.ts';
import type { PackageModel } from '../definitions/model/package-model.ts';
import { measureLiveVersions, type LiveVersions } from '../engine/deployments/version-heap.ts';
import { listLiveDeployments } from '../engine/store/deployments.ts';
import { causeOf, codeOf, withServerReason } from '../engine/store/driver/connection-errors.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { readKeyState } from '../engine/store/encryption/key-state.ts';
import { rekey, type RekeyOptions, type RekeyReport } from '../engine/store/encryption/rekey.ts';
import { setAside, type SetAsideOptions } from '../engine/store/encryption/set-aside.ts';
import { listBackfills, type PendingBackfill } from '../engine/store/format/backfills.ts';
import { readFormat } from '../engine/store/format/format.ts';
import { describeReplica, listReplicas, type Replica } from '../engine/store/format/replicas.ts';
import { listMissingGrants, type MissingGrant } from '../engine/store/installation.ts';
import { FORGET_CHANNEL_COUNTS } from '../engine/store/instances/channel-places.ts';
import {
  addGuards,
  describeGuard,
  findMissingGuards,
  type Guard,
} from '../engine/store/maintenance/guards.ts';
import { readDatabaseHealth, type DatabaseHealth } from '../engine/store/maintenance/health.ts';
import { findLaggingSequences, type LaggingSequence } from '../engine/store/maintenance/sequences.ts';
import { finishMigrations, migrate, readMigrationStatus } from '../engine/store/migrate.ts';
import { openDatabase } from '../engine/store/open-database.ts';
import { dropFence } from '../engine/store/split/fence.ts';
import { readLatestSplit, splitView, type SplitView } from '../engine/store/split/splits.ts';
import { planUpgrade, type UpgradePlan } from '../engine/store/upgrade-plan.ts';
import { createLog, withLevel } from '../engine/telemetry/log.ts';
import type { Log } from '../engine/telemetry/observe.ts';

export interface DatabaseReport {
  readonly kind: 'postgresql' | 'embedded';
  /** The database's name, or the embedded one's directory. */
  readonly database: string;
  readonly schema: string;
  readonly role: string;
  /** The version has a form such as `15.4`. */
  readonly serverVersion: string;
  readonly encoding: string;
  readonly isReadOnly: boolean;
  /** The number of the last migration that was applied; 0 in an empty database. */
  readonly version: number;
  /** The names of the migrations that this call applied. */
  readonly applied: readonly string[];
  readonly pending: readonly string[];
  /** The migrations that a later release has applied. */
  readonly later: readonly string[];
  /** The ids of the encryption keys that every replica needs. Null: migrations are pending. */
  readonly encryptionKeys: readonly string[] | null;
  /** Replicas may still write, or may have written, payloads that are not encrypted. */
  readonly hasPlainPayloads: boolean | null;
  /** Only replicas that know this format may write. While migrations are pending, it is null and the two lists are empty. */
  readonly format: number | null;
  readonly replicas: readonly (Replica & { readonly description: string })[];
  readonly backfills: readonly PendingBackfill[];
  /** This says what makes the database slower with time. It is null while migrations are pending. */
  readonly health: DatabaseHealth | null;
  /** This is `sutra.instance.retention` in the settings of the command. Null keeps ended instances for ever. */
  readonly retentionMs: number | null;
  readonly versions: LiveVersions | null;
  readonly laggingSequences: readonly LaggingSequence[];
  readonly missingGrants: readonly MissingGrant[];
  /** The triggers that the database needs and lacks, each as `<trigger> on <table>`. It is absent if there is none. */
  readonly missingGuards?: readonly string[];
  /** The triggers that this call has restored. */
  readonly restoredGuards?: readonly string[];
  /** The split that is under way, or else the last one. */
  readonly split?: SplitView;
  /** They name the tenants whose old texts may show secrets. */
  readonly warnings?: readonly string[];
  /** Only a dry run has it. */
  readonly plan?: UpgradePlan;
}

/** So many rows of a table are read well within the time limit of a statement. The number is a guess. */
const MAX_SEQUENCE_ROWS = 5_000_000;

export interface Migration {
  readonly lockWaitMs: number;
  /** Nothing is changed, and the report has the plan. */
  readonly isDryRun: boolean;
}

/**
 * Reports on the database, after migrating it if `migration` is given.
 * @throws EngineError with the server's own reason
 */
export async function administerDatabase(
  { datasource, dataDir, instance, log: logging }: Settings,
  migration: Migration | null,
): Promise<DatabaseReport> {
  // Opening the embedded database would create it.
  if (migration?.isDryRun === true && datasource.url === null && !existsSync(dataDir))
    throw new EngineError(
      'SUTRA.STORE.DATABASE_UNSUITABLE',
      `sutra.datasource.url is not set, and there is no embedded database in ${dataDir}`,
    );
  const log = withLevel(createLog(), logging.level);
  const database = await openDatabase({ dataDir, log, secrets: processSecrets(), ...datasource });
  try {
    const { applied = [], restored = [] } =
      migration === null || migration.isDryRun ? {} : await upgrade(database, migration, log);
    const status = await readMigrationStatus(database);
    const isMigrated = status.pending.length === 0;
    const keys = isMigrated ? await readKeyState(database) : null;
    const replicas = isMigrated ? await listReplicas(database) : [];
    const format = isMigrated ? await readFormat(database) : null;
    const { warnings = [], ...guards } = isMigrated ? await guardsAndSplit(database) : {};
    return {
      kind: database.kind,
      database: database.kind === 'embedded' ? dataDir : status.database,
      schema: status.schema,
      role: status.role,
      serverVersion: `${Math.floor(status.serverVersion / 10_000)}.${status.serverVersion % 10_000}`,
      encoding: status.encoding,
      isReadOnly: status.isReadOnly,
      version: status.applied.at(-1)?.version ?? 0,
      applied: applied.map(({ name }) => name),
      pending: status.pending.map(({ name }) => name),
      later: status.later,
      encryptionKeys: keys?.needed.map(keyIdOf) ?? null,
      hasPlainPayloads: keys?.hasPlain ?? null,
      format,
      replicas: replicas.map((replica) => ({ description: describeReplica(replica), ...replica })),
      backfills: isMigrated ? await listBackfills(database) : [],
      health: isMigrated ? await readDatabaseHealth(database) : null,
      retentionMs: instance.retentionMs,
      versions: isMigrated ? await measureLiveVersions(database) : null,
      laggingSequences: isMigrated ? await findLaggingSequences(database, MAX_SEQUENCE_ROWS) : [],
      missingGrants: isMigrated ? await listMissingGrants(database) : [],
      ...guards,
      ...(restored.length > 0 && { restoredGuards: restored.map(describeGuard) }),
      ...(warnings.length > 0 && { warnings }),
      ...(migration?.isDryRun === true && { plan: await planUpgrade(database, status) }),
    };
  } catch (error) {
    throw withServerReason(error);
  } finally {
    await database.close();
  }
}

/** A role that was granted its tables one by one lacks the new ones after a migration. The report must still name the remedy. */
async function guardsAndSplit(
  database: Database,
): Promise<Pick<DatabaseReport, 'missingGuards' | 'split' | 'warnings'>> {
  try {
    const missing = await findMissingGuards(database);
    const split = await readLatestSplit(database);
    return {
      ...(missing.length > 0 && { missingGuards: missing.map(describeGuard) }),
      ...(split !== null && { split: splitView(split) }),
    };
  } catch (error) {
    if (codeOf(causeOf(error)) !== '42501') throw error;
    const { message } = asError(causeOf(error));
    return { warnings: [`it is not known whether triggers are missing or a split is under way: ${message}`] };
  }
}

export async function readActiveModels(database: Database, log: Log): Promise<readonly PackageModel[]> {
  // The import is lazy, because most calls need no compiler.
  const { DeploymentRegistry } = await import('../engine/deployments/registry.ts');
  const registry = new DeploymentRegistry({ database, log, pollIntervalMs: 0, changed: () => undefined });
  const active = (await listLiveDeployments(database)).filter(({ state }) => state === 'active');
  return (await Promise.all(active.map(({ id }) => registry.model(id)))).filter((model) => model !== null);
}

async function upgrade(database: Database, { lockWaitMs }: Migration, log: Log) {
  const applied = await migrate(database, { log, lockWaitMs });
  await finishMigrations(database, { log, lockWaitMs });
  return { applied, restored: await repairGuards(database, lockWaitMs) };
}

/** Adds the missing guards and returns them, and drops those of a split that has ended. */
export async function repairGuards(database: Database, lockWaitMs: number): Promise<readonly Guard[]> {
  const message = `waited ${lockWaitMs} ms for a session that uses a table`;
  const patience = {
    until: performance.now() + lockWaitMs,
    refusal: () => new EngineError('SUTRA.STORE.MIGRATION_BUSY', message),
  };
  const missing = await findMissingGuards(database);
  await addGuards(database, missing, patience);
  await dropFence(database, patience);
  // A count may have drifted while its triggers were off. A fenced database refuses this, and its counts cannot change.
  if ((await readLatestSplit(database))?.endedAt !== null) await database.run(FORGET_CHANNEL_COUNTS, []);
  return missing;
}

export type { RekeyProgress, RekeyReport } from '../engine/store/encryption/rekey.ts';

/**
 * Brings every stored payload under the first encryption key of the settings.
 * @throws EngineError with the server's own reason
 */
export function rekeyDatabase(
  settings: Settings,
  options: Pick<RekeyOptions, 'isDecrypting' | 'onProgress'>,
): Promise<RekeyReport> {
  return withKeys(settings, (database, given) => rekey(database, { ...given, ...options }));
}

/**
 * Sets the rows aside that need a lost key, and returns their number by table.
 * @throws EngineError with the server's own reason
 */
export function setRowsAside(
  settings: Settings,
  options: Pick<SetAsideOptions, 'lostIds' | 'isDryRun'>,
): Promise<Readonly<Record<string, number>>> {
  return withKeys(settings, (database, given) => setAside(database, { ...given, ...options }));
}

async function withKeys<Result>(
  { datasource, dataDir, encryption, log: logging }: Settings,
  work: (database: Database, given: Pick<RekeyOptions, 'keys' | 'log'>) => Promise<Result>,
): Promise<Result> {
  const log = withLevel(createLog(), logging.level);
  const database = await openDatabase({ dataDir, log, secrets: processSecrets(), ...datasource });
  try {
    // An unused database is refused, so that a mistyped URL or directory does not look like success.
    const { applied, later } = await readMigrationStatus(database);
    if (applied.length === 0)
      throw new EngineError(
        'SUTRA.STORE.DATABASE_UNSUITABLE',
        'no engine has used this database, so it has nothing to encrypt',
      );
    if (later.length > 0)
      throw new EngineError(
        'SUTRA.STORE.MIGRATION_UNKNOWN',
        `a newer release has applied ${later.join(', ')}, so only that release knows every column with a payload`,
      );
    await migrate(database, { log });
    return await work(database, { keys: encryption.keys, log });
  } catch (error) {
    throw withServerReason(error);
  } finally {
    await database.close();
  }
}
