/** Hides secrets in data that belongs to no instance, such as a dead letter. It has no marks, so the tenant's live packages decide. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { PackageSecrets } from '../../../definitions/model/package-secrets.ts';
import type { Secrets } from '../../../engine/core/secrets/mark-types.ts';
import { CLEAN, hidden, UNKNOWN } from '../../../engine/core/secrets/mark.ts';
import { masked, withheld } from '../../../engine/core/secrets/masking.ts';
import type { DeploymentRegistry } from '../../../engine/deployments/registry.ts';
import { hasSecrets } from '../../../engine/deployments/version-summary.ts';
import { unknownDeploymentIds, type SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import { covers, type Scope } from '../../../engine/ports/scope.ts';

/**
 * Returns the live packages whose secrets apply to a module's data. Null is an unknown package, such as one of a removed tenant.
 * It returns none for the module's administrators, because somebody must be able to correct the data.
 * @param module null if all modules of the tenant share the data
 */
export function modelsHiddenFrom(
  { deployments }: SensitiveDeps,
  administered: Scope,
  tenant: string,
  module: string | null,
): readonly (PackageModel | null)[] {
  if (covers(administered, { tenant, module, channels: null })) return [];
  // The dead letter of a Camunda 8 publication has an empty module, and is for all modules.
  const named = module === '' ? null : module;
  if (deployments.removed.has(tenant) || deployments.holds.hasUnreadable(tenant, named)) return [null];
  const models = deployments.live().map(({ model }) => model);
  return models.filter(
    ({ identity }) => identity.tenant === tenant && (named ?? identity.module) === identity.module,
  );
}

/** Returns the value of a data store's record as a reader gets it. @param kept the record's own marks, without which the models decide */
export function shownRecord(
  models: readonly (PackageModel | null)[],
  store: string,
  value: Value,
  kept: Secrets | null,
): Value {
  if (models.includes(null)) return withheld(UNKNOWN);
  const secrets = models.flatMap((model) => (model && secretsOf(model)) ?? []);
  const [cause] = secrets.flatMap(({ derived }) => derived.get(`store:${store}`) ?? []);
  const { names = [], body = CLEAN } = kept ?? { body: hidden(cause) };
  return masked(value, body, new Set([...names, ...secrets.flatMap((each) => each.names)]));
}

function secretsOf({ processes }: PackageModel): PackageSecrets | undefined {
  return processes.values().next().value?.secrets;
}

/** Whether any live package may have secrets. Those of a tenant that is being removed, and those not loaded yet, count. */
export async function mayHaveSecrets(deps: SensitiveDeps): Promise<boolean> {
  const { deployments } = deps;
  if (deployments.removed.isDeleting || deployments.live().some(hasSecrets)) return true;
  return (await unknownDeploymentIds(deps)).length > 0;
}

/** Loads the packages that other replicas have just deployed. Call it between reading and masking rows that belong to no instance. */
export async function catchUpWithPackages(
  deps: SensitiveDeps & { readonly deployments: Pick<DeploymentRegistry, 'catchUp'> },
): Promise<void> {
  await deps.deployments.catchUp(await unknownDeploymentIds(deps));
}
