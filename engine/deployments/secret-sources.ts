/**
 * A request and the summary of a task outlast the variables, and with them the values by which a view would recognise the source
 * of a secret. So they leave out such sources from the beginning. The digest of a key's content must know them too.
 */
import type { ProcessDefinition } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { callsOf } from '../../definitions/package/calls.ts';
import { namesCopiedToSensitive } from '../../definitions/package/sensitive-names.ts';
import { hiddenInputsOf } from './hidden-inputs.ts';
import type { DeploymentRegistry } from './registry.ts';
import type { LiveDeployment } from './routing.ts';
import { summaryOf, tagOf, type VersionSummary } from './version-summary.ts';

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

/** Also counts the secrets of the active versions that an active version calls. Reading a draining one would compile it. */
export function hiddenInputsWithCalls(
  { state, model }: LiveDeployment,
  live: readonly LiveDeployment[],
): VersionSummary['hiddenInputs'] {
  const { calledIds, hiddenInputs } = summaryOf(model);
  if (state !== 'active') return hiddenInputs;
  const others = live.filter(
    (each) => each.state === 'active' && each.model.identity.tenant === model.identity.tenant,
  );
  const [ids, called] = [new Set(calledIds), new Set<ProcessDefinition>()];
  // A set's iterator also visits the ids that are added meanwhile.
  for (const id of ids) {
    if (id === null || model.processes.has(id)) continue;
    for (const process of others.flatMap((each) => each.model.processes.get(id) ?? [])) {
      called.add(process);
      for (const call of callsOf(process)) if (call.kind === 'process') ids.add(call.id);
    }
  }
  return called.size === 0 ? hiddenInputs : hiddenInputsOf([...model.processes.values()], [...called]);
}
