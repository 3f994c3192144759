/** Reads the sensitive values of one instance, so that the view of a task, an incident or an error message can hide them. */
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { ANYTHING } from '../../../definitions/package/sensitive-names.ts';
import { countQuoted } from '../../../engine/core/hiding/quoted-values.ts';
import { SensitiveValues } from '../../../engine/core/hiding/sensitive-values.ts';
import { formerRequestNames } from '../../../engine/core/hiding/snapshot-values.ts';
import { isCalledInstanceId } from '../../../engine/core/state/called-instance.ts';
import type { Snapshot } from '../../../engine/core/state/snapshot.ts';
import { hasSecrets } from '../../../engine/deployments/plain-deployments.ts';
import type { DeploymentRegistry } from '../../../engine/deployments/registry.ts';
import { summaryOf } from '../../../engine/deployments/version-summary.ts';
import {
  hasUnknownDeployments,
  instanceSecretsIn,
  readInstanceSecrets,
  unknownDeploymentIds,
  type SensitiveDeps,
} from '../../../engine/intake/instance-secrets.ts';
import { covers, type Scope } from '../../../engine/ports/scope.ts';
import { readCalledInstances } from '../../../engine/store/queries/called-instances.ts';

export class SensitiveData {
  /** The names that the packages declare sensitive, and the names of all data derived from them. */
  readonly #names: ReadonlySet<string>;
  readonly #values: SensitiveValues;

  /** A model that is null cannot be read here, so anything may be sensitive. */
  constructor(
    models: readonly (PackageModel | null)[],
    values = new SensitiveValues(),
    formerNames: readonly string[] = [],
  ) {
    this.#names = new Set([
      ...models.flatMap((model) => (model === null ? [ANYTHING] : summaryOf(model).sensitiveNames)),
      ...formerNames,
    ]);
    this.#values = values;
  }

  get isEmpty(): boolean {
    return this.#names.size === 0 && this.#values.isEmpty;
  }

  /** Masks a payload. It is withheld entirely if one of `holders`, such as `channel:orders`, is sensitive. */
  payload(value: Value, holders: readonly string[]): Value {
    const holder = [ANYTHING, ...holders].find((name) => this.#names.has(name));
    if (holder !== undefined) return this.withheld();
    this.#values.collect(value, this.#names);
    return this.#values.mask(value, this.#names);
  }

  countQuoted(body: Value): number {
    this.#values.collect(body, this.#names);
    return countQuoted(body, this.#values, this.#names);
  }

  /** Returns the placeholder for data that cannot be searched. It names the first sensitive variable. */
  withheld(): Context {
    const [first = ''] = this.#names;
    return { withheld: first };
  }

  headers(headers: Readonly<Record<string, string>>): Record<string, string> {
    const isDerived = this.#names.has('header') || this.#names.has(ANYTHING);
    return Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [name, isDerived ? '[withheld]' : this.text(value)]),
    );
  }

  /** Masks the sensitive parts of a value that came from outside, such as a progress note. */
  value(value: Value): Value {
    return this.#values.mask(value, this.#names);
  }

  text(text: string): string {
    return this.#values.redact(text);
  }
}

/**
 * Reads an instance's sensitive data. It skips the read if no package that may run in the instance declares any.
 * @param deploymentId the deployment of the row that is shown, or null if it is unknown
 * @param partId the part of the instance that the row belongs to
 * @param mayHaveSecrets the rows of one page share this check
 */
export async function readSensitiveData(
  deps: SensitiveDeps,
  instanceId: string,
  deploymentId: string | null,
  partId: number | null = null,
  mayHaveSecrets = secretsCheck(deps),
): Promise<SensitiveData> {
  const { database, deployments } = deps;
  const own = deploymentId === null ? [] : [await deployments.model(deploymentId)];
  const known = new SensitiveData(own);
  const isPlain = deploymentId !== null && known.isEmpty && !deployments.hasFormerSecrets(deploymentId);
  if (isPlain && !(await mayHaveSecrets())) return known;
  const [called] = isCalledInstanceId(instanceId) ? await readCalledInstances(database, [instanceId]) : [];
  const found = await readInstanceSecrets(deps, called?.instanceId ?? instanceId, partId);
  if (found === null) return known;
  const models = [...own, ...found.models];
  return new SensitiveData(models, found.values, formerRequestNames(found.snapshot, models));
}

/** A handler may say by what a row is masked. A row with an instance's variables must not wait for a query, or many would fill the heap. */
export const maskingOfRows = new WeakMap<object, SensitiveData>();

/** Needs no query, and is for a snapshot without parts. */
export async function sensitiveDataIn(deps: SensitiveDeps, snapshot: Snapshot): Promise<SensitiveData> {
  const { models, values } = await instanceSecretsIn(deps, snapshot);
  return new SensitiveData(models, values, formerRequestNames(snapshot, models));
}

/**
 * Returns the masking for data that belongs to no instance, such as a dead letter. It can go only by names. The module's
 * administrators see everything, because somebody must be able to correct the data.
 * A removed tenant has no live packages, so its data is withheld entirely.
 * @param module null if all modules of the tenant share the data
 */
export function sensitiveDataOfModule(
  deps: SensitiveDeps,
  administered: Scope,
  tenant: string,
  module: string | null,
): SensitiveData {
  return new SensitiveData(modelsHiddenFrom(deps, administered, tenant, module));
}

/** Returns the live packages whose sensitive names apply to a module's data. It returns none for the module's administrators. Null is an unknown package. */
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

/** The packages of a tenant that is being removed are not live, and count as sensitive. */
export function hasSensitivePackage({ deployments }: SensitiveDeps): boolean {
  return deployments.removed.isDeleting || deployments.live().some(hasSecrets);
}

/** Returns a check of whether any live package may have secrets. It asks the database at most once, so read the rows first. */
export function secretsCheck(deps: SensitiveDeps): () => Promise<boolean> {
  let answer: Promise<boolean> | undefined;
  return () => (answer ??= hasSensitivePackage(deps) ? Promise.resolve(true) : hasUnknownDeployments(deps));
}

/** Loads the packages that other replicas have just deployed. Call it between reading and masking rows that belong to no instance. */
export async function catchUpWithPackages(
  deps: SensitiveDeps & { readonly deployments: Pick<DeploymentRegistry, 'catchUp'> },
): Promise<void> {
  await deps.deployments.catchUp(await unknownDeploymentIds(deps));
}
