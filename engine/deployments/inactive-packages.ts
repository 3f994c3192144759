/**
 * Warns when the package in the watched folder is not the active one of its module. A restart never activates an older version
 * (F1 of `folder-watch.ts`), so after the rollback of an image, the newer package would otherwise run on unnoticed.
 */
import type { Database } from '../store/driver/database.ts';
import { readDeployment } from '../store/queries/deployments.ts';
import type { Log } from '../telemetry/observe.ts';
import type { LiveDeployment } from './routing.ts';

const NOTICE =
  'The package in this folder is not the active one of its module. If it should be, run `sutra deploy` on the folder.';

/** Returns the check, which takes the name of each deployment's folder, by its id. It warns again only if the active version changes. */
export function inactivePackageCheck(
  database: Database,
  live: () => readonly LiveDeployment[],
  log: Log,
): (packages: ReadonlyMap<string, string>) => Promise<void> {
  const owners = new Map<string, Awaited<ReturnType<typeof readDeployment>>>();
  let warned = new Set<string>();
  return async (packages) => {
    const active = live().filter(({ state, generatedFor }) => state === 'active' && !generatedFor);
    const activeIds = new Set(active.map(({ id }) => id));
    const found = new Set<string>();
    for (const id of owners.keys()) if (!packages.has(id)) owners.delete(id);
    for (const [deploymentId, name] of packages) {
      if (activeIds.has(deploymentId)) continue;
      const own = owners.get(deploymentId) ?? (await readDeployment(database, deploymentId));
      owners.set(deploymentId, own);
      const instead = active.find(
        ({ model: { identity } }) => identity.tenant === own?.tenant && identity.module === own.module,
      );
      // A folder may hold several versions of a module.
      if (instead !== undefined && packages.has(instead.id)) continue;
      const activeDeploymentId = instead?.id ?? null;
      const key = `${deploymentId} ${activeDeploymentId ?? ''}`;
      found.add(key);
      if (warned.has(key)) continue;
      const activeVersion = instead?.model.identity.version ?? null;
      log.warn('deployment-not-active', {
        package: name,
        deploymentId,
        activeDeploymentId,
        activeVersion,
        message: NOTICE,
      });
    }
    warned = found;
  };
}
