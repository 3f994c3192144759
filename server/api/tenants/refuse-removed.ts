/** Refuses a sender, worker or deployer whose request can only be meant for removed tenants. */
import type { RemovedTenants } from '../../../engine/deployments/removed-tenants.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { tenantsOf } from '../../../engine/store/queries/scope.ts';
import { valuesAt } from '../http/concerns.ts';
import type { Grant } from '../http/grants.ts';
import type { Call, Route } from '../http/route.ts';
import type { Authenticator } from '../identity/authenticator.ts';

const WORK_GRANTS: ReadonlySet<Grant> = new Set(['messages:send', 'tasks:work', 'schedules:write', 'deploy']);

/** @throws EngineError SUTRA.TENANT.REMOVED */
export function refuseRemovedTenants(removed: RemovedTenants, route: Route, call: Call): void {
  if (removed.isEmpty || !WORK_GRANTS.has(route.grant)) return;
  refuseRemovedNames(removed, call.scope, namedTenants(route, call));
}

/** A request that names no tenant is meant for all that the scope has. @throws EngineError SUTRA.TENANT.REMOVED */
export function refuseRemovedNames(removed: RemovedTenants, scope: Scope, names: readonly string[]): void {
  const granted = tenantsOf(scope);
  // A tenant outside the caller's grants gets the route's own refusal, which does not reveal whether it exists.
  const named = names.filter((tenant) => granted?.includes(tenant) ?? true);
  const meant = named.length > 0 ? named : (granted ?? []);
  if (meant[0] !== undefined && meant.every((tenant) => removed.has(tenant))) removed.refuse(meant[0]);
}

/** A stream or a waiting fetch would never hear of a removal. Once its session has ended, the worker comes back and is refused. */
export function dismissRemovedWorkers(removed: RemovedTenants, authenticator: Authenticator): void {
  authenticator.endSessions((session) => {
    const granted = tenantsOf(session.scope('tasks:work')) ?? [];
    return granted.length > 0 && granted.every((tenant) => removed.has(tenant));
  });
}

function namedTenants({ concerns: { tenants = [], places = [] } }: Route, call: Call): readonly string[] {
  const parts = { params: call.params, query: call.query, body: call.sentBody };
  return [...tenants, ...places.map((place) => `${place}.tenant`)]
    .flatMap((path) => [...valuesAt(parts, path)])
    .filter((value) => typeof value === 'string');
}
