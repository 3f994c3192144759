/** Reads the parts and the models of a stored instance, which tell a view what to hide. */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { ProcessOf } from '../core/secrets/snapshot-marks.ts';
import { deploymentsIn } from '../core/state/called-instance.ts';
import { decodePart } from '../core/state/snapshot-codec.ts';
import type { Snapshot } from '../core/state/snapshot.ts';
import type { Holds } from '../deployments/hold/holds.ts';
import type { RemovedTenants } from '../deployments/removed-tenants.ts';
import type { LiveModels } from '../deployments/routing.ts';
import type { Database } from '../store/driver/database.ts';
import { listUnseenDeployments } from '../store/instances/migrated-instances.ts';
import { listInstanceParts } from '../store/queries/instances.ts';
import { hasParts } from '../turns/instance-parts.ts';

export interface SensitiveDeps {
  readonly database: Database;
  readonly deployments: {
    model(deploymentId: string): Promise<PackageModel | null>;
    live(): LiveModels;
    hasFormerSecrets(deploymentId: string): boolean;
    readonly holds: Pick<Holds, 'unreadable' | 'hasUnreadable'>;
    readonly removed: Pick<RemovedTenants, 'has' | 'isDeleting'>;
  };
}

/** Lists the live deployments that this replica has not loaded. */
export function unknownDeploymentIds({ database, deployments }: SensitiveDeps): Promise<readonly string[]> {
  const ids = deployments.live().map(({ model }) => model.deploymentId);
  return listUnseenDeployments(database, ids);
}

/** This equals the number of an instance's open parts that operators are shown at once. */
const MAX_PARTS_READ = 100;

export async function withParts(
  { database }: Pick<SensitiveDeps, 'database'>,
  snapshot: Snapshot,
  maxParts = MAX_PARTS_READ,
): Promise<Snapshot> {
  if (!hasParts(snapshot)) return snapshot;
  const rows = await listInstanceParts(database, snapshot.instanceId, 0, maxParts);
  return { ...snapshot, parts: rows.map((row) => decodePart(row.data, snapshot)) };
}

export async function processesOf({ deployments }: SensitiveDeps, snapshot: Snapshot): Promise<ProcessOf> {
  const ids = deploymentsIn(snapshot);
  const models = await Promise.all(ids.map((id) => deployments.model(id)));
  const byId = new Map(ids.map((id, index) => [id, models[index]]));
  return (deploymentId, processId) => byId.get(deploymentId)?.processes.get(processId) ?? null;
}
