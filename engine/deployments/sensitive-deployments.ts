/** Finds the plain deployments, whose tasks and deliveries cannot come near a sensitive value, so that they do not pay for hiding. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { summaryOf } from './version-summary.ts';

type Live = readonly { readonly model: PackageModel }[];

const idsByLive = new WeakMap<Live, ReadonlySet<string>>();

/** Leaves out the deployments that have sensitive names, and those that calls of processes may join with them in one instance. */
export function plainDeploymentIds(live: Live): ReadonlySet<string> {
  return getOrAdd(idsByLive, live, () => {
    const models = live.map(({ model }) => model);
    const reached = new Set(models.filter((model) => summaryOf(model).sensitiveNames.length > 0));
    const others = new Set(models.filter((model) => !reached.has(model)));
    // A set's iterator also visits the models that are added meanwhile.
    for (const model of reached) {
      for (const other of others) {
        if (!mayCall(model, other) && !mayCall(other, model)) continue;
        others.delete(other);
        reached.add(other);
      }
    }
    return new Set([...others].map(({ deploymentId }) => deploymentId));
  });
}

function mayCall(caller: PackageModel, called: PackageModel): boolean {
  if (caller.identity.tenant !== called.identity.tenant) return false;
  return summaryOf(caller).calledIds.some((id) => id === null || `process ${id}` in summaryOf(called).tags);
}
