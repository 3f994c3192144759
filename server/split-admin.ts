/** The commands of `sutra split` open the two databases without starting an engine on them. */
import { processSecrets } from '../config/load.ts';
import type { Settings } from '../config/settings.ts';
import { DEPLOYMENTS_CHANGED } from '../engine/deployments/deployer.ts';
import { withServerReason } from '../engine/store/driver/connection-errors.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { watchFormat } from '../engine/store/format/format.ts';
import { openDatabase } from '../engine/store/open-database.ts';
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
  return withDatabase(settings, urls.old, (old, log) =>
    withDatabase(settings, urls.new, async (copy) => {
      const readPaths = (): Promise<Split['paths']> => pathsByTenant(old, log);
      return reportOf(await beginSplit({ old, copy }, { moving, maxWaitMs, readPaths }));
    }),
  );
}

export function finish(settings: Settings, urls: SplitUrls, hasFailedOver: boolean): Promise<SplitReport> {
  const onOpened = (database: Database): Promise<void> => database.notify(DEPLOYMENTS_CHANGED, '');
  return withDatabase(settings, urls.old, (old) =>
    withDatabase(settings, urls.new, async (copy) => {
      const finished = await finishSplit({ old, copy }, { hasFailedOver, onOpened });
      return { ...reportOf(finished), tenants: finished.tenants };
    }),
  );
}

export function abort(settings: Settings, url: string, hasFailedOver: boolean): Promise<SplitReport> {
  return withDatabase(settings, url, async (old) => reportOf(await abortSplit(old, hasFailedOver)));
}

function reportOf({ split: { id, state, moving }, warnings }: SplitOutcome): SplitReport {
  return { id, state, moving, warnings };
}

async function pathsByTenant(database: Database, log: Log): Promise<Split['paths']> {
  const models = await readActiveModels(database, log);
  const tenants = [...new Set(models.map(({ identity }) => identity.tenant))];
  return Object.fromEntries(tenants.map((tenant) => [tenant, inboundPathsOf(models, tenant)]));
}

async function withDatabase<Result>(
  { datasource, dataDir, log: logging }: Settings,
  url: string,
  work: (database: Database, log: Log) => Promise<Result>,
): Promise<Result> {
  const log = withLevel(createLog(), logging.level);
  const database = await openDatabase({ dataDir, log, secrets: processSecrets(), ...datasource, url });
  try {
    watchFormat(database, datasource.raiseFormat, log);
    return await work(database, log);
  } catch (error) {
    throw withServerReason(error);
  } finally {
    await database.close();
  }
}
