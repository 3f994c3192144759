/**
 * Applies the policies of a package's services when it is deployed.
 *
 * P1 Each value follows the package, also if the package has dropped it, unless an operator has set that value.
 * P2 A value is an operator's while it differs from what the last package said. So an operator who sets it to the package's
 *    value hands it back, and so does a package that adopts the operator's value.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Finding } from '../../base/engine-error.ts';
import type { PackageModel, ServiceSeed } from '../../definitions/model/package-model.ts';
import { NO_POLICY, serviceOf, type ServicePolicy } from '../../definitions/model/service-policy.ts';
import { hasService } from '../../definitions/notations/channels/transports.ts';
import type { Connection, Database } from '../store/driver/database.ts';
import { changeService, findServiceDeclarations, type ServiceRow } from '../store/services/policies.ts';
import type { DeploymentRegistry } from './registry.ts';

type Registry = Pick<DeploymentRegistry, 'services' | 'model'>;

/** The keys of a service in `channels.yaml`, and the field of the policy that each gives. */
const FIELD_OF_KEY = {
  retry: 'backoff',
  timeout: 'timeoutMs',
  'max-concurrent': 'maxConcurrent',
  'per-minute': 'perMinute',
  'per-second': 'perSecond',
  circuit: 'circuit',
} as const satisfies Record<string, keyof ServicePolicy>;

type Field = (typeof FIELD_OF_KEY)[keyof typeof FIELD_OF_KEY];

export interface PlannedService {
  readonly name: string;
  /** This is undefined if the package has channels of the service, and no entry under `services`. */
  readonly seed: ServiceSeed | undefined;
  /** This replica's copy of the row, which is undefined for a new service. */
  readonly row: ServiceRow | undefined;
  /** What the last package said, in case the row has not recorded that. */
  readonly former: ServicePolicy;
}

/** Lists the services whose rows the deployment must lock. The registry must have been synced. */
export async function planServices(
  database: Database,
  registry: Registry,
  model: PackageModel,
): Promise<readonly PlannedService[]> {
  const { tenant, module } = model.identity;
  const channels = [...model.channels.values()].filter(hasService);
  // Limits for each key and HTTP requests are counted under the lock of the service's row, so that row must exist.
  const counted = channels.filter((channel) => (channel.task?.keyLimit ?? channel.service) !== undefined);
  const countedNames = new Set(counted.map(serviceOf));
  const planned: PlannedService[] = [];
  for (const name of [...new Set(channels.map(serviceOf))].sort()) {
    const seed = model.services?.find((each) => each.name === name);
    const row = registry.services.get({ tenant, module, name });
    if (seed === undefined && row === undefined && !countedNames.has(name)) continue;
    const former =
      row === undefined ? NO_POLICY : (row.packagePolicy ?? (await firstPolicy(database, registry, row)));
    planned.push({ name, seed, row, former });
  }
  return planned;
}

/** Applies the policies in the transaction that deploys the package. @returns a warning for each service with a kept value */
export async function applyServices(
  transaction: Connection,
  { identity: { tenant, module } }: PackageModel,
  planned: readonly PlannedService[],
): Promise<readonly Finding[]> {
  const warnings: Finding[] = [];
  for (const { name, seed, former } of planned) {
    const packagePolicy = seed?.policy ?? NO_POLICY;
    await changeService(transaction, { tenant, module, name }, (row) => {
      const last = row.packagePolicy ?? former;
      warnings.push(...keptValues(seed, row.policy, last));
      const policy = merged(row.policy, last, packagePolicy);
      if (!isDeepStrictEqual(policy, row.policy))
        return { policyVersion: row.policyVersion + 1, policy, packagePolicy };
      return isDeepStrictEqual(packagePolicy, row.packagePolicy) ? null : { packagePolicy };
    });
  }
  return warnings;
}

/** Returns the warnings that `applyServices` would give, for a dry run. */
export function foreseeServices(planned: readonly PlannedService[]): readonly Finding[] {
  return planned.flatMap(({ seed, row, former }) => keptValues(seed, row?.policy ?? NO_POLICY, former));
}

function merged(current: ServicePolicy, last: ServicePolicy, wanted: ServicePolicy): ServicePolicy {
  const ownerOf = (field: Field): ServicePolicy => (differ(current, last, field) ? current : wanted);
  const { perSecond } = ownerOf('perSecond');
  return {
    preset: ownerOf('backoff').preset,
    backoff: ownerOf('backoff').backoff,
    timeoutMs: ownerOf('timeoutMs').timeoutMs,
    maxConcurrent: ownerOf('maxConcurrent').maxConcurrent,
    perMinute: ownerOf('perMinute').perMinute,
    ...(perSecond !== undefined && { perSecond }),
    circuit: ownerOf('circuit').circuit,
  };
}

function keptValues(seed: ServiceSeed | undefined, current: ServicePolicy, last: ServicePolicy): Finding[] {
  if (seed === undefined) return [];
  const { name, policy: wanted, place } = seed;
  const kept: string[] = [];
  for (const [key, field] of Object.entries(FIELD_OF_KEY)) {
    if (!differ(wanted, NO_POLICY, field) || !differ(current, last, field) || !differ(current, wanted, field))
      continue;
    const value = current[field] ?? 'none';
    kept.push(typeof value === 'object' || field === 'timeoutMs' ? key : `${key} (${value})`);
  }
  if (kept.length === 0) return [];
  const message = `The service ${name} keeps the ${kept.join(' and ')} that an operator has set. To use the package's values, set them with sutra service policy.`;
  return [{ code: 'SUTRA.SERVICE.POLICY_KEPT', severity: 'warning', message, place }];
}

function differ(one: ServicePolicy, other: ServicePolicy, field: Field): boolean {
  return !isDeepStrictEqual(one[field], other[field]);
}

/**
 * A row without a record has taken values only from the first package that declared the service. A rollback changes the order of
 * the deployments, so a policy that was never changed counts as a package's if any package has it.
 */
async function firstPolicy(database: Database, registry: Registry, row: ServiceRow): Promise<ServicePolicy> {
  if (row.policyVersion === 0) return NO_POLICY;
  let first: ServicePolicy | undefined;
  for (const id of await findServiceDeclarations(database, row.tenant, row.module, row.name)) {
    const policy = (await registry.model(id))?.services?.find(({ name }) => name === row.name)?.policy;
    if (policy === undefined) continue;
    if (row.policyVersion > 1 || isDeepStrictEqual(policy, row.policy)) return policy;
    first ??= policy;
  }
  return first ?? NO_POLICY;
}
