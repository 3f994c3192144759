/** Finds the plain deployments, whose tasks and deliveries cannot come near a sensitive value, so that they do not pay for hiding. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { LiveDeployment } from './routing.ts';
import { summaryOf } from './version-summary.ts';

export type LiveModels = readonly Pick<LiveDeployment, 'model' | 'hasFormerSecrets'>[];

const idsByLive = new WeakMap<LiveModels, ReadonlySet<string>>();
const resultsByLive = new WeakMap<LiveModels, WeakMap<PackageModel, boolean>>();

export function hasSecrets({ model, hasFormerSecrets = false }: LiveModels[number]): boolean {
  return hasFormerSecrets || summaryOf(model).sensitiveNames.length > 0;
}

/** Leaves out the deployments that have secrets, and those that a call of a process or a migration may join with them in one instance. */
export function plainDeploymentIds(live: LiveModels): ReadonlySet<string> {
  return getOrAdd(idsByLive, live, () => {
    const models = live.map(({ model }) => model);
    const reached = new Set(live.filter(hasSecrets).map(({ model }) => model));
    const others = new Set(models.filter((model) => !reached.has(model)));
    // A set's iterator also visits the models that are added meanwhile.
    for (const model of reached) {
      for (const other of others) {
        if (!mayJoin(model, other)) continue;
        others.delete(other);
        reached.add(other);
      }
    }
    return new Set([...others].map(({ deploymentId }) => deploymentId));
  });
}

/** Judges a deployment as if it were live. Its tasks may report many times, so the result is kept. */
export function isPlainBeside(live: LiveModels, model: PackageModel): boolean {
  const results = getOrAdd(resultsByLive, live, () => new WeakMap<PackageModel, boolean>());
  return getOrAdd(results, model, () => {
    const plainIds = plainDeploymentIds(live);
    return (
      summaryOf(model).sensitiveNames.length === 0 &&
      live.every(({ model: other }) => plainIds.has(other.deploymentId) || !mayJoin(model, other))
    );
  });
}

function mayJoin(one: PackageModel, other: PackageModel): boolean {
  if (one.identity.tenant !== other.identity.tenant) return false;
  return one.identity.module === other.identity.module || mayCall(one, other) || mayCall(other, one);
}

function mayCall(caller: PackageModel, called: PackageModel): boolean {
  return summaryOf(caller).calledIds.some((id) => id === null || `process ${id}` in summaryOf(called).tags);
}
