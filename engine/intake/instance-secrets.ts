/** Reads the sensitive values of an instance outside a turn, for a text that is about to be stored or shown. */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { secretsOf, type ProcessOf, type Secrets } from '../core/hiding/snapshot-values.ts';
import { deploymentsIn } from '../core/state/called-instance.ts';
import { decodePart } from '../core/state/snapshot-codec.ts';
import type { Snapshot } from '../core/state/snapshot.ts';
import type { Holds } from '../deployments/hold/holds.ts';
import type { LiveModels } from '../deployments/plain-deployments.ts';
import type { RemovedTenants } from '../deployments/removed-tenants.ts';
import type { Database } from '../store/driver/database.ts';
import { listUnseenDeployments } from '../store/instances/migrated-instances.ts';
import { listInstanceParts, readInstance } from '../store/queries/instances.ts';
import { wholeInstance } from '../store/queries/whole-instance.ts';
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

/**
 * Lists the live deployments that this replica has not loaded, and those to which a migration has brought secrets without its
 * knowledge. While there are any, a package that declares no secrets may still handle some.
 */
export function unknownDeploymentIds({ database, deployments }: SensitiveDeps): Promise<readonly string[]> {
  const ids = deployments.live().map(({ model }) => model.deploymentId);
  const markedIds = ids.filter((id) => deployments.hasFormerSecrets(id));
  return listUnseenDeployments(database, ids, markedIds);
}

export async function hasUnknownDeployments(deps: SensitiveDeps): Promise<boolean> {
  return (await unknownDeploymentIds(deps)).length > 0;
}

/** This equals the number of an instance's open parts that operators are shown at once. */
const MAX_PARTS_READ = 100;

export interface InstanceSecrets extends Secrets {
  readonly snapshot: Snapshot;
  readonly models: readonly (PackageModel | null)[];
}

/** Reads the instance with its first parts and the given one. Returns null if it has been deleted. */
export async function readInstanceSecrets(
  deps: SensitiveDeps,
  instanceId: string,
  partId: number | null,
): Promise<InstanceSecrets | null> {
  const { database } = deps;
  const row = await readInstance(database, instanceId);
  const found = row === null ? null : await wholeInstance(database, row);
  if (found === null) return null;
  let snapshot = await withParts(deps, found.snapshot);
  const { parts = [] } = snapshot;
  if (partId !== null && parts.every(({ id }) => id < partId)) {
    const own = await listInstanceParts(database, instanceId, partId - 1, 1);
    // The part replaces another, because views withhold a whole text if they know too many values.
    snapshot = {
      ...snapshot,
      parts: [...own.map(({ data }) => decodePart(data, snapshot)), ...parts.slice(0, MAX_PARTS_READ - 1)],
    };
  }
  return instanceSecretsIn(deps, snapshot);
}

export async function instanceSecretsIn(deps: SensitiveDeps, snapshot: Snapshot): Promise<InstanceSecrets> {
  const models = await Promise.all(deploymentsIn(snapshot).map((id) => deps.deployments.model(id)));
  const processOf = await processesOf(deps, snapshot);
  return { snapshot, models, ...secretsOf(snapshot, processOf) };
}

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
