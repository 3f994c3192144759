/**
 * Works out whose data a request concerns, so that a tenant's auditor also sees what an operator of all tenants did. It goes by
 * the tenants and ids that the request or its answer names, so a new route needs no code for it.
 */
import { isUuid } from '../../../base/new-id.ts';
import { theOnly, type Scope } from '../../../engine/ports/scope.ts';
import type { AuditPlace } from '../../../engine/store/audit/entries.ts';
import { readOwners, type Owner } from '../../../engine/store/audit/owners.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { definitionPlaceOf, idOf } from '../camunda/v8/keys.ts';

const ID_FIELD = /^id$|(?:Ids?|Key)$/;
/** The fields that hold rows or conditions. Any other may hold users' data, in which `tenant` means something else. */
const NESTING_FIELDS: ReadonlySet<string> = new Set([
  ...[
    'filter',
    'grants',
    'items',
    'instances',
    'tasks',
    'userTasks',
    'incidents',
    'deliveries',
    'deadLetters',
  ],
  ...['messages', 'runs', 'schedules', 'operations', 'started', 'completions', 'failures', 'processInstance'],
]);
const LABEL = /^[^\0\p{Surrogate}]{1,200}$/u;
/** More than a page has rows. */
const MAX_IDS = 2_000;

/** @param parts JSON of a request or an answer */
export async function ownersOf(database: Database, parts: readonly unknown[]): Promise<readonly Owner[]> {
  const owners: Owner[] = [];
  const texts: string[] = [];
  const isLabel = (value: unknown): value is string => typeof value === 'string' && LABEL.test(value);
  const visit = (value: unknown, depth: number): void => {
    for (const row of [value].flat().slice(0, MAX_IDS)) {
      if (typeof row !== 'object' || row === null) continue;
      const { tenantId, tenant = tenantId, module } = row as Readonly<Record<string, unknown>>;
      if (isLabel(tenant))
        owners.push({
          tenant: tenant.replace(/^<(default)>$/, '$1'),
          module: isLabel(module) ? module : null,
        });
      for (const [key, inner] of Object.entries(row)) {
        if (ID_FIELD.test(key)) texts.push(...[inner].flat().slice(0, MAX_IDS).filter(isLabel));
        else if (depth === 0 && NESTING_FIELDS.has(key)) visit(inner, 1);
      }
    }
  };
  for (const part of parts) visit(part, 0);
  const given = texts.slice(0, MAX_IDS);
  const ids = given.flatMap((text) => (isUuid(text) ? text : (idOf(text) ?? [])));
  const deploymentIds = given.flatMap(
    (text) => /dep-[0-9a-f]{24}$/.exec(text)?.[0] ?? definitionPlaceOf(text)?.deploymentId ?? [],
  );
  if (ids.length + deploymentIds.length === 0) return owners;
  return [...owners, ...(await readOwners(database, ids, deploymentIds))];
}

/** An owner outside the actor's scope does not count: the request cannot have reached its data. */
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
