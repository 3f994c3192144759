/**
 * Finds the instances with secrets that a release before 0.9.0 has begun. It stored their history and texts without marks,
 * so readers get no payload or free text of them. Any other instance is known by the time in its id, and costs no query.
 */
import { timeOfId } from '../../../base/new-id.ts';
import { marksOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { isCalledInstanceId } from '../../../engine/core/state/called-instance.ts';
import { hasSecrets } from '../../../engine/deployments/version-summary.ts';
import { processesOf, withParts, type SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { listOldSecrets, type OldSecrets } from '../../../engine/store/old-secrets.ts';
import { readCalledInstances } from '../../../engine/store/queries/called-instances.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';

/** No earlier release can write after the upgrade, so a replica reads the list once. */
const lists = new WeakMap<Database, readonly OldSecrets[]>();

/** What a row tells of its instance. A row without a deployment counts as secret once that instance has been deleted. */
interface Origin {
  readonly instanceId: string;
  readonly tenant?: unknown;
  readonly deploymentId?: unknown;
}

export async function hasOldSecrets(
  deps: SensitiveDeps,
  { instanceId, tenant, deploymentId }: Origin,
): Promise<boolean> {
  const { database, deployments } = deps;
  const list = lists.get(database) ?? (await listOldSecrets(database));
  lists.set(database, list);
  const startedAtMs = timeOfId(instanceId);
  const isOld = (old: OldSecrets): boolean =>
    (tenant ?? old.tenant) === old.tenant && startedAtMs <= old.writtenBefore.getTime();
  if (!list.some(isOld)) return false;
  const [called] = isCalledInstanceId(instanceId) ? await readCalledInstances(database, [instanceId]) : [];
  const row = await readInstance(database, called?.instanceId ?? instanceId);
  const found = row === null ? null : await wholeInstance(database, row);
  if (found !== null) {
    const snapshot = await withParts(deps, found.snapshot);
    return marksOf(snapshot, await processesOf(deps, snapshot))?.isAll === true;
  }
  const model = typeof deploymentId === 'string' ? await deployments.model(deploymentId) : null;
  return model === null || hasSecrets({ model }) || deployments.hasFormerSecrets(model.deploymentId);
}
