/**
 * Refuses a change to a tenant that the other side of a split has. The database refuses only new work, so an update or a deletion
 * would be acknowledged, and the tenant's side would never hear of it.
 *
 * M1 It asks the database, because this replica may not have heard of the split yet.
 * M2 Senders and workers pay no statement. Their calls add work or need a held task, and the database refuses both.
 * M3 A change that was under way during a whole split may have come before the fence or after it, so its outcome is unknown.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import { afterCommit, fenced, tenantRemoved } from '../../../engine/store/driver/connection-errors.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { tenantsOf } from '../../../engine/store/queries/scope.ts';
import { readMovedTenants } from '../../../engine/store/split/splits.ts';
import { ownersOf } from '../audit/concerned.ts';
import { grantRows, type Grant } from '../http/grants.ts';
import type { Call, Route } from '../http/route.ts';

const BUSY_GRANTS: ReadonlySet<Grant> = new Set(['messages:send', 'tasks:work']);
/** A promotion and the start of `sutra split finish` take several times as long. */
const MIN_SPLIT_MS = 100;

/** Returns the same route if it needs no check. */
export function guardMoved(route: Route, database: Database): Route {
  // The embedded database has no standby, and so is never split.
  if (database.kind === 'embedded') return route;
  const isChange = route.method !== 'GET' && grantRows[route.grant].audit !== undefined;
  if (!isChange || route.concerns.isPerSide === true) return route;
  const isBusy = BUSY_GRANTS.has(route.grant) && route.addsNoWork !== true;
  if (isBusy && route.isRepair === undefined) return route;
  return {
    ...route,
    handle: async (call) => {
      if (isBusy && route.isRepair?.(call) !== true) return route.handle(call);
      const beganAt = performance.now();
      const { moved, isFenced } = await readMovedTenants(database);
      // The split could end before the handler writes.
      if (isFenced) throw fenced();
      if (moved.length > 0) await refuseMoved(database, route, call, moved);
      const answer = await route.handle(call);
      if (performance.now() - beganAt >= MIN_SPLIT_MS) await doubtIfSplit(database, moved);
      return answer;
    },
  };
}

/** It does not ask whose change it was, because the handler may have deleted the rows that would tell (M3). */
async function doubtIfSplit(database: Database, movedBefore: readonly string[]): Promise<void> {
  const { moved } = await afterCommit(readMovedTenants(database));
  if (moved.every((tenant) => movedBefore.includes(tenant))) return;
  throw new EngineError(
    'SUTRA.PERSISTENCE_UNAVAILABLE',
    "a split has finished during this request, so the tenant's side may lack the change",
    { attributes: { outcome: 'unknown', causeCode: 'SUTRA.TENANT.MOVED' } },
  );
}

async function refuseMoved(
  database: Database,
  route: Route,
  call: Call,
  moved: readonly string[],
): Promise<void> {
  const parts = { params: call.params, query: call.query, body: call.sentBody };
  const granted = tenantsOf(call.scope);
  // A tenant outside the caller's grants gets the route's own refusal, which does not reveal whether it exists.
  const named = (await ownersOf(database, route.concerns, parts))
    .map(({ tenant }) => tenant)
    .filter((tenant) => granted?.includes(tenant) ?? true);
  const meant = named.length > 0 ? named : impliedTenants(route, call.scope);
  const gone = meant.filter((tenant) => moved.includes(tenant));
  // A body that lists rows of both sides cannot be carried out. An operation or a caller of both goes on at each side.
  const isListed = named.length > 0 && !route.path.includes('{');
  if (gone[0] !== undefined && (isListed || gone.length === meant.length)) throw tenantRemoved(gone[0], true);
}

/** Returns the tenants for which a request that names none can be meant. It is empty if that is unknown. */
function impliedTenants({ grant }: Route, scope: Scope): readonly string[] {
  return tenantsOf(scope) ?? (grant === 'schedules:write' ? ['default'] : []);
}
