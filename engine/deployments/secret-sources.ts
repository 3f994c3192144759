/**
 * A request and the summary of a task outlast the variables, and with them the values by which a view would recognise the source
 * of a secret. So they leave out such sources from the beginning.
 */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { callsOf } from '../../definitions/package/calls.ts';
import { namesCopiedToSensitive } from '../../definitions/package/sensitive-names.ts';
import type { DeploymentRegistry } from './registry.ts';
import { tagOf } from './version-summary.ts';

export type SourceDeployments = Pick<DeploymentRegistry, 'live' | 'model'>;

/** Returns the names that are copied into a sensitive variable by these packages, or by any live version of a process that they call. */
export async function secretSourcesOf(
  deployments: SourceDeployments,
  models: readonly PackageModel[],
): Promise<ReadonlySet<string>> {
  const reached = new Set(models.flatMap(({ processes }) => [...processes.values()]));
  const knownIds = new Set([...reached].map(({ id }) => id));
  const tenant = models[0]?.identity.tenant;
  // A set's iterator also visits the processes that are added meanwhile.
  for (const process of reached)
    for (const { kind, id } of callsOf(process)) {
      if (kind !== 'process' || id === null || knownIds.has(id)) continue;
      knownIds.add(id);
      for (const { id: deploymentId, model } of deployments.live()) {
        if (model.identity.tenant !== tenant || tagOf(model, kind, id) === null) continue;
        const called = (await deployments.model(deploymentId))?.processes.get(id);
        if (called !== undefined) reached.add(called);
      }
    }
  return namesCopiedToSensitive([...reached]);
}
