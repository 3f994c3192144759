/**
 * Works out whose data a request concerns, so that a tenant's auditor also sees what an operator of all tenants did.
 * It reads the tenants and ids that the route's row declares.
 */
import { isUuid } from '../../../base/new-id.ts';
import { theOnly, type Scope } from '../../../engine/ports/scope.ts';
import type { AuditPlace } from '../../../engine/store/audit/entries.ts';
import { readOwners, type Owner } from '../../../engine/store/audit/owners.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { isDeploymentId } from '../../../engine/store/queries/deployments.ts';
import { definitionPlaceOf, innerIdOf } from '../camunda/v8/keys.ts';
import { longKeysOf } from '../camunda/v8/short-keys.ts';
import { valuesAt, type Concerns, type FieldPath, type Parts } from '../http/concerns.ts';
import { isJsonObject } from '../http/parse-request.ts';

const LABEL = /^[^\0\p{Surrogate}]{1,200}$/u;
/** The limit on the values that are read for one audit entry. No page has this many rows, and no batch this many task ids. */
const MAX_VALUES = 2_000;

export async function ownersOf(
  database: Database,
  concerns: Concerns,
  parts: Parts,
): Promise<readonly Owner[]> {
  const owners: Owner[] = firstValues(parts, concerns.tenants)
    .filter(isLabel)
    .map((tenant) => ({ tenant: tenant === '<default>' ? 'default' : tenant, module: null }));
  for (const { tenant, module } of firstValues(parts, concerns.places).filter(isJsonObject))
    if (isLabel(tenant)) owners.push({ tenant, module: isLabel(module) ? module : null });
  const given = await longKeysOf(database, firstValues(parts, concerns.ids).filter(isLabel));
  // The id of a Camunda 7 job or variable begins with that of its instance.
  const ids = given.flatMap((text) => text.split(':').find(isUuid) ?? innerIdOf(text)?.slice(0, 36) ?? []);
  const deploymentIds = given.flatMap(
    (text) => /dep-[0-9a-f]{24}$/.exec(text)?.[0] ?? definitionPlaceOf(text)?.deploymentId ?? [],
  );
  if (ids.length + deploymentIds.length === 0) return owners;
  return [...owners, ...(await readOwners(database, ids, deploymentIds))];
}

function isLabel(value: unknown): value is string {
  return typeof value === 'string' && LABEL.test(value);
}

function firstValues(parts: Parts, paths: readonly FieldPath[] = []): readonly unknown[] {
  return paths.flatMap((path) => {
    const values = [];
    for (const value of valuesAt(parts, path)) if (values.push(value) === MAX_VALUES) break;
    return values;
  });
}

/** Whether the entry may keep the value of this query parameter. Any other value may name a person. */
export function isPlainParameter(concerns: Concerns, name: string, value: string): boolean {
  const { ids = [], places = [], plainParameters = [] } = concerns;
  if (name === 'tenant' || name === 'module') return places.includes('query');
  if (ids.includes(`query.${name}`)) return isUuid(value) || isDeploymentId(value);
  return plainParameters.includes(name);
}

/** Returns the declared ids at the top level of a response. They identify the things that were changed or created. */
export function answeredIds(
  { ids = [], auditedFields = [] }: Concerns,
  answer: unknown,
): Record<string, unknown> {
  if (!isJsonObject(answer)) return {};
  const names = ids.flatMap((path) => /^answer\.(\w+)$/.exec(path)?.[1] ?? []);
  return Object.fromEntries(
    [...names.filter((name) => isLabel(answer[name])), ...auditedFields].map((name) => [name, answer[name]]),
  );
}

/** Returns an audit entry's tenant and module. It ignores owners outside the actor's scope, which were not reached. */
export function placeOf(scope: Scope, owners: readonly Owner[]): AuditPlace {
  const reached = owners.filter(
    ({ tenant, module }) =>
      scope?.some((entry) => (entry.tenant ?? tenant) === tenant && (entry.module ?? module) === module) ??
      true,
  );
  const tenants = [...new Set(reached.map(({ tenant }) => tenant))].sort();
  if (tenants.length > 1) return { tenant: null, module: null, tenants };
  const [module = null, ...others] = new Set(reached.flatMap((owner) => owner.module ?? []));
  return {
    tenant: theOnly(scope, 'tenant') ?? tenants[0] ?? null,
    module: theOnly(scope, 'module') ?? (others.length === 0 ? module : null),
    tenants: null,
  };
}
