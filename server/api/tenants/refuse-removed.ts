/** Refuses a sender, worker or deployer whose request can only be meant for removed tenants, and warns a worker that has others too. */
import type { RemovedTenants } from '../../../engine/deployments/removed-tenants.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { tenantsOf } from '../../../engine/store/queries/scope.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { valuesAt } from '../http/concerns.ts';
import type { Exchange } from '../http/exchange.ts';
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

/** Returns a function that adds the warning to a worker's answers. The log gets it once for each key, because Camunda's clients show no header. */
export function leftTenantsWarner(
  removed: RemovedTenants,
  log: Log,
): (route: Route, call: Call, exchange: Exchange) => void {
  const logged = new Set<string | null>();
  removed.onChange(() => logged.clear());
  return ({ grant }, { scope, caller }, exchange) => {
    const warning = grant === 'tasks:work' ? removed.warningFor(scope) : null;
    if (warning === null) return;
    exchange.commonHeaders = [...exchange.commonHeaders, ['sutra-warning', warning]];
    const principal = caller.principal?.name ?? null;
    if (!logged.has(principal)) log.warn('worker.tenants-left', { principal, notice: warning });
    logged.add(principal);
  };
}

function namedTenants({ concerns: { tenants = [], places = [] } }: Route, call: Call): readonly string[] {
  const parts = { params: call.params, query: call.query, body: call.sentBody };
  return [...tenants, ...places.map((place) => `${place}.tenant`)]
    .flatMap((path) => [...valuesAt(parts, path)])
    .filter((value) => typeof value === 'string');
}
