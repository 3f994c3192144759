/**
 * Lists the deployed processes as Camunda does: as definitions with version numbers.
 *
 * D1 A version number is the deployment's position among all deployments of its module, in the order of activation,
 *    starting at 1. A deployment that is activated again becomes the last. A package can record other numbers for the
 *    Camunda 8 API (`v8/versions.ts`).
 * D2 The latest definition of a process is that of the active deployment. If several modules have the process, it is
 *    that of the module that was activated last.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { listLiveDeployments, type LiveDeploymentRow } from '../../../../engine/store/deployments.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import {
  listDeployments,
  listNumberedDeployments,
  type DeploymentRow,
} from '../../../../engine/store/queries/deployments.ts';
import type { Services } from '../../services.ts';

export interface LiveDefinition {
  readonly process: ProcessDefinition;
  readonly model: PackageModel;
  readonly deployment: DeploymentRow;
  /** The deployment's position among those of its module, starting at 1 (D1). */
  readonly versionNumber: number;
  /** Whether this is the latest definition of the process in its tenant (D2). */
  readonly isLatest: boolean;
}

/** The part of a definition that a start needs. It has no version number, which would require reading all deployments. */
export type StartableDefinition = Pick<LiveDefinition, 'process' | 'model'> & {
  readonly deployment: Pick<LiveDeploymentRow, 'id' | 'tenant' | 'module'>;
};

/** A list reads at most this many deployments. It is a guess, far above the number that people deploy by hand. */
const MAX_DEPLOYMENTS = 5_000;

/** All deployments, retired ones included, the newest first. @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
export async function allDeployments(database: Database, scope: Scope): Promise<readonly DeploymentRow[]> {
  const page = { limit: MAX_DEPLOYMENTS, cursor: null };
  const { rows, nextCursor } = await listDeployments(
    database,
    { scope, state: null, tenant: null, module: null },
    page,
  );
  if (nextCursor === null) return rows;
  throw new EngineError(
    'SUTRA.COMPAT.SEARCH_TOO_WIDE',
    `there are more than ${String(MAX_DEPLOYMENTS)} deployments`,
  );
}

/** Lists the definitions of active and draining deployments, the newest deployment first, and each in the order of its process ids. */
export async function liveDefinitions(
  services: Pick<Services, 'database' | 'deployments'>,
  scope: Scope,
): Promise<readonly LiveDefinition[]> {
  const seen = new Set<string>();
  const definitions: LiveDefinition[] = [];
  for (const { versionNumber, ...deployment } of await listNumberedDeployments(services.database)) {
    if (!isInScope(scope, deployment)) continue;
    const model = await services.deployments.model(deployment.id);
    if (model === null) continue;
    for (const process of [...model.processes.values()].sort((one, other) => (one.id < other.id ? -1 : 1))) {
      const key = JSON.stringify([deployment.tenant, process.id]);
      const isLatest = deployment.state === 'active' && !seen.has(key);
      if (isLatest) seen.add(key);
      definitions.push({ process, model, deployment, versionNumber, isLatest });
    }
  }
  return definitions;
}

/** The latest definitions of a process (D2), one for each tenant that has it. */
export async function latestDefinitions(
  services: Pick<Services, 'database' | 'deployments'>,
  processId: string,
  scope: Scope,
): Promise<readonly StartableDefinition[]> {
  const latest = new Map<string, StartableDefinition>();
  // Deployments are listed oldest first, so a newer one overwrites its tenant's entry.
  for (const deployment of await listLiveDeployments(services.database)) {
    if (deployment.state !== 'active' || !isInScope(scope, deployment)) continue;
    const model = await services.deployments.model(deployment.id);
    const process = model?.processes.get(processId);
    if (model !== null && process !== undefined)
      latest.set(deployment.tenant, { process, model, deployment });
  }
  return [...latest.values()];
}

/** Returns the version number for each deployment's id (D1). @param rows all deployments, the newest first */
export function versionNumbers(rows: readonly DeploymentRow[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  const numbers = new Map<string, number>();
  for (const { id, tenant, module } of rows.toReversed()) {
    const key = JSON.stringify([tenant, module]);
    const number = (counts.get(key) ?? 0) + 1;
    counts.set(key, number);
    numbers.set(id, number);
  }
  return numbers;
}

/** Version numbers are cached this long, so that busy workers do not cause a query for each poll. The time is a guess. */
const NUMBERS_KEPT_MS = 5_000;

/** Each server's cache of version numbers, by the deployment's id. */
const keptNumbers = new WeakMap<Services, { numbers: ReadonlyMap<string, number>; readAtMs: number }>();

/** Returns the version number that all definitions of a deployment share. It may be a few seconds out of date. */
export async function versionNumberOf(services: Services, deploymentId: string): Promise<number> {
  let kept = keptNumbers.get(services);
  if (kept?.numbers.has(deploymentId) !== true || performance.now() - kept.readAtMs > NUMBERS_KEPT_MS) {
    const numbers = versionNumbers(await allDeployments(services.database, null));
    kept = { numbers, readAtMs: performance.now() };
    keptNumbers.set(services, kept);
  }
  // Only a deployment that is being removed has a model but no row.
  return kept.numbers.get(deploymentId) ?? 1;
}
