/** Chooses the database: a PostgreSQL server when there is a URL for one, else the embedded one. */
import { EngineError } from '../../base/engine-error.ts';
import type { Log } from '../telemetry/observe.ts';
import type { Database } from './driver/database.ts';
import type { LoginSources } from './driver/login/pg-login.ts';
import { openPgDatabase } from './driver/pg-database.ts';
import { openEmbeddedDatabase } from './embedded/database.ts';

/** The value of `sutra.data-dir` that keeps the embedded database in memory. */
const IN_MEMORY = 'memory:';

export interface OpenDatabaseOptions extends Omit<LoginSources, 'url'> {
  /** Without `sutra.datasource.url`, the database is embedded. */
  readonly url: string | null;
  readonly poolMax: number;
  /** The value of the setting `sutra.datasource.schema`. */
  readonly schema?: string | null;
  /** The value of the setting `sutra.datasource.idle-in-transaction-timeout`. */
  readonly idleInTransactionMs?: number;
  /** `sutra.data-dir`: a directory, or `memory:`. */
  readonly dataDir: string;
  readonly log: Log;
}

/**
 * Opens the database; `migrate` comes next.
 * @throws SUTRA.STORE.URL_INVALID, SUTRA.STORE.DIRECTORY_LOCKED, SUTRA.STORE.DIRECTORY_UNUSABLE
 */
export function openDatabase(options: OpenDatabaseOptions): Promise<Database> {
  const { url, schema = null, password = null, databasePassword, dataDir, log } = options;
  if (url !== null) return openPgDatabase({ ...options, url });
  // The configuration cannot check this: `sutra lint` reads the file without the environment, which usually has the URL.
  const forServer = {
    'sutra.datasource.schema': schema,
    'sutra.datasource.password': password,
    databasePassword,
  };
  const [given] = Object.entries(forServer).find(([, value]) => (value ?? null) !== null) ?? [];
  if (given !== undefined)
    return Promise.reject(
      new EngineError('SUTRA.STORE.URL_INVALID', `${given} is set, but sutra.datasource.url is not`),
    );
  return openEmbeddedDatabase({ directory: dataDir === IN_MEMORY ? null : dataDir, log });
}
