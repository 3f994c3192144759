/** The commands of `sutra split` open the two databases without starting an engine on them. */
import { EngineError } from '../base/engine-error.ts';
import { processSecrets } from '../config/load.ts';
import type { Settings } from '../config/settings.ts';
import { DEPLOYMENTS_CHANGED } from '../engine/deployments/deployer.ts';
import { withServerReason } from '../engine/store/driver/connection-errors.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { currentUrl } from '../engine/store/driver/login/pg-login.ts';
import { openDatabase, type OpenDatabaseOptions } from '../engine/store/open-database.ts';
import { abortSplit } from '../engine/store/split/abort.ts';
import { beginSplit } from '../engine/store/split/begin.ts';
import { finishSplit } from '../engine/store/split/finish.ts';
import type { SplitOutcome } from '../engine/store/split/sides.ts';
import type { Split } from '../engine/store/split/splits.ts';
import { createLog, withLevel } from '../engine/telemetry/log.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { inboundPathsOf } from './api/tenants/inbound-paths.ts';
import { readActiveModels } from './database-admin.ts';

/** Each is a URL, or a reference to a secret that holds one. */
export interface SplitUrls {
  readonly old: string;
  readonly new: string;
}

export interface SplitReport extends Pick<Split, 'id' | 'state' | 'moving'> {
  /** The tenants that each side serves after `finish`. */
  readonly tenants?: Readonly<Record<'old' | 'new', readonly string[]>>;
  readonly warnings: readonly string[];
}

export function begin(
  settings: Settings,
  urls: SplitUrls,
  moving: readonly string[],
  maxWaitMs: number,
): Promise<SplitReport> {
  return withDatabase(settings, '--old', urls.old, (old, log) =>
    withDatabase(settings, '--new', urls.new, async (copy) => {
      const readPaths = (): Promise<Split['paths']> => pathsByTenant(old, log);
      return reportOf(await beginSplit({ old, copy }, { moving, maxWaitMs, readPaths }));
    }),
  );
}

export function finish(settings: Settings, urls: SplitUrls, hasFailedOver: boolean): Promise<SplitReport> {
  const onOpened = (database: Database): Promise<void> => database.notify(DEPLOYMENTS_CHANGED, '');
  return withDatabase(settings, '--old', urls.old, (old) =>
    withDatabase(settings, '--new', urls.new, async (copy) => {
      const finished = await finishSplit({ old, copy }, { hasFailedOver, onOpened });
      return { ...reportOf(finished), tenants: finished.tenants };
    }),
  );
}

export function abort(settings: Settings, url: string, hasFailedOver: boolean): Promise<SplitReport> {
  return withDatabase(settings, '--old', url, async (old) => reportOf(await abortSplit(old, hasFailedOver)));
}

function reportOf({ split: { id, state, moving }, warnings }: SplitOutcome): SplitReport {
  return { id, state, moving, warnings };
}

async function pathsByTenant(database: Database, log: Log): Promise<Split['paths']> {
  const models = await readActiveModels(database, log);
  const tenants = [...new Set(models.map(({ identity }) => identity.tenant))];
  return Object.fromEntries(tenants.map((tenant) => [tenant, inboundPathsOf(models, tenant)]));
}

/** The password of the settings is left out, because it is that of the replicas' role. */
async function openSide(
  options: OpenDatabaseOptions & { readonly url: string },
  flag: string,
): Promise<Database> {
  try {
    const url = currentUrl({ url: options.url, secrets: processSecrets() });
    // This spares the probe for a pooler's mode, which a standby refuses. The commands keep nothing in a session.
    const pooled = `${url}${url.includes('?') ? '&' : '?'}pgbouncer=true`;
    const database = await openDatabase({ ...options, url: pooled, password: null });
    return Object.assign(database, { address: database.address?.replace(/[?&]pgbouncer=true$/, '') });
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    throw new EngineError(error.code, `${flag}: ${error.message.replace('sutra.datasource.url: ', '')}`);
  }
}

async function withDatabase<Result>(
  { datasource, dataDir, log: logging }: Settings,
  flag: string,
  url: string,
  work: (database: Database, log: Log) => Promise<Result>,
): Promise<Result> {
  const log = withLevel(createLog(), logging.level);
  const database = await openSide({ ...datasource, dataDir, log, url }, flag);
  try {
    return await work(database, log);
  } catch (error) {
    throw withServerReason(error);
  } finally {
    await database.close();
  }
}
