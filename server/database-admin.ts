/** What `sutra db` does: it opens the database of the settings without starting an engine on it. */
import type { Settings } from '../config/settings.ts';
import { withServerReason } from '../engine/store/driver/connection-errors.ts';
import { migrate, readMigrationStatus } from '../engine/store/migrate.ts';
import { openDatabase } from '../engine/store/open-database.ts';
import { createLog } from '../engine/telemetry/log.ts';

export interface DatabaseReport {
  readonly kind: 'postgresql' | 'embedded';
  /** The database's name, or the embedded one's directory. */
  readonly database: string;
  readonly schema: string;
  readonly role: string;
  /** As `15.4`. */
  readonly serverVersion: string;
  readonly encoding: string;
  readonly isReadOnly: boolean;
  /** The number of the last migration that was applied; 0 in an empty database. */
  readonly version: number;
  /** The names of the migrations that this call applied. */
  readonly applied: readonly string[];
  readonly pending: readonly string[];
}

/**
 * Reports on the database, after migrating it if `migration` is given.
 * @throws EngineError with the server's own reason
 */
export async function administerDatabase(
  { datasource, dataDir }: Settings,
  migration: { readonly lockWaitMs: number } | null,
): Promise<DatabaseReport> {
  const log = createLog();
  const database = await openDatabase({ dataDir, log, ...datasource });
  try {
    const applied = migration === null ? [] : await migrate(database, { log, ...migration });
    const status = await readMigrationStatus(database);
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
    };
  } catch (error) {
    throw withServerReason(error);
  } finally {
    await database.close();
  }
}
