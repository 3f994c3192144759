/**
 * Applies the caller's scope to the id in a route's path, before the handler runs. The route's row says what kind of id it is.
 *
 * G1 An id that is out of scope gets the same answer as an id that does not exist.
 * G2 A caller without a scope costs no statement.
 * G3 A row never changes its tenant or module, so the check still holds when the handler acts.
 */
import { EngineError } from '../../base/engine-error.ts';
import { isUuid } from '../../base/new-id.ts';
import { isCalledInstanceId } from '../../engine/core/state/called-instance.ts';
import type { Scope } from '../../engine/ports/scope.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { isDeploymentId } from '../../engine/store/queries/deployments.ts';
import { isRowInScope, type ScopedTable } from '../../engine/store/queries/scope.ts';
import { requireTask } from './caller-tasks.ts';
import { idOfKey } from './camunda/v8/short-keys.ts';
import type { GuardedId } from './http/concerns.ts';
import type { Route } from './http/route.ts';

/** Throws if the id in a path is out of scope. A malformed id passes, and the handler refuses it. */
type Check = (database: Database, scope: Scope, given: string) => Promise<void>;

/** Converts a path parameter to an id, or returns null if it is malformed. */
type ReadId = (given: string, database: Database) => string | null | Promise<string | null>;

const camunda8Key: ReadId = (given, database) => idOfKey(database, given);
const uuid: ReadId = (given) => (isUuid(given) ? given.toLowerCase() : null);
const deploymentId: ReadId = (given) => (isDeploymentId(given) ? given : null);

/** Camunda's clients also use the ids of called instances, which have their own table. Our own API names their root when it refuses one. */
const instanceTable = (id: string): ScopedTable => (isCalledInstanceId(id) ? 'called_instance' : 'instance');

function row(
  table: ScopedTable | typeof instanceTable,
  read: ReadId,
  code: string,
  what: string,
  attribute: string,
): Check {
  return async (database, scope, given) => {
    const id = await read(given, database);
    if (
      id === null ||
      (await isRowInScope(database, typeof table === 'string' ? table : table(id), id, scope))
    )
      return;
    throw new EngineError(code, `there is no ${what} ${given}`, { attributes: { [attribute]: given } });
  };
}

function task(read: ReadId): Check {
  return async (database, scope, given) => {
    const id = await read(given, database);
    if (id !== null) await requireTask(database, scope, id);
  };
}

const CHECKS: Readonly<Record<GuardedId, Check>> = {
  instance: row(instanceTable, uuid, 'SUTRA.INSTANCE.NOT_FOUND', 'instance', 'instanceId'),
  task: task(uuid),
  deployment: row('deployment', deploymentId, 'SUTRA.DEPLOYMENT.NOT_FOUND', 'deployment', 'deploymentId'),
  delivery: row('outbox', uuid, 'SUTRA.DELIVERY.NOT_FOUND', 'delivery', 'deliveryId'),
  deadLetter: row('dead_letter', uuid, 'SUTRA.DEAD_LETTER.NOT_FOUND', 'dead letter', 'deadLetterId'),
  bufferedMessage: row('buffered_message', uuid, 'SUTRA.BUFFER.NOT_FOUND', 'buffered message', 'messageId'),
  camunda7Instance: row(instanceTable, uuid, 'SUTRA.COMPAT.NOT_FOUND', 'process instance', 'instanceId'),
  camunda7Deployment: row('deployment', deploymentId, 'SUTRA.COMPAT.NOT_FOUND', 'deployment', 'deploymentId'),
  camunda8Instance: row(
    instanceTable,
    camunda8Key,
    'SUTRA.COMPAT.NOT_FOUND',
    'process instance',
    'processInstanceKey',
  ),
  camunda8Job: task(camunda8Key),
};

/** Returns the same route if its path has no guarded id, or if its handler checks the scope. */
export function guardScope(route: Route, database: Database): Route {
  const guarded = Object.entries(route.concerns.guarded ?? {}).find(([name]) =>
    route.path.includes(`{${name}}`),
  );
  if (guarded === undefined || route.checksScope === true) return route;
  const [parameter, kind] = guarded;
  return {
    ...route,
    handle: (call) => {
      if (call.scope === null) return route.handle(call);
      const given = String(Reflect.get(Object(call.params), parameter));
      return CHECKS[kind](database, call.scope, given).then(() => route.handle(call));
    },
  };
}
