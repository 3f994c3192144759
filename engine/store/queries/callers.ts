/** Finds the live instances that may wait in a called process. Only their snapshots tell whether they do. */
import type { Scope } from '../../ports/scope.ts';
import type { Database } from '../driver/database.ts';
import { rootWalks } from './instance-walks.ts';
import {
  idOfCursor,
  LAST_ID,
  MAX_SCANNED_ROWS,
  readLargePage,
  runComposed,
  type PageRequest,
} from './list.ts';
import { rowsInScope } from './scope.ts';
import { withoutSorting } from './walks.ts';

export const CALLER_LIST = 'list_callers';

/** The places in one deployment from which a process can be called. */
export interface CallSites {
  readonly deploymentId: string;
  readonly processIds: readonly string[];
  readonly elementIds: readonly string[];
}

/**
 * Lists the ids of the instances that have a token at one of the sites, or have called into their deployment from another one.
 * The newest come first. Uses `instance_live_by_process` and the primary key of `instance_call`.
 */
export async function listPossibleCallers(
  database: Database,
  scope: Scope,
  sites: CallSites,
  page: PageRequest,
): Promise<readonly string[]> {
  const own = sites.processIds.length === 0 ? [] : await listAtSites(database, scope, sites, page);
  const isInScope = rowsInScope(database, 'instance', scope).select('id').whereRaw('id = c.instance_id');
  const calls = database
    .knex({ c: 'instance_call' })
    .select({ id: 'instance_id' })
    .whereRaw('deployment_id = ANY (?::text[])', [[sites.deploymentId]])
    .where('instance_id', '<', idOfCursor(CALLER_LIST, page.cursor) ?? LAST_ID)
    .whereRaw('EXISTS (? OFFSET 0)', [isInScope])
    .orderByRaw('deployment_id DESC, instance_id DESC')
    .limit(page.limit);
  const foreign = await withoutSorting(database, (runner) => runComposed<{ id: string }>(runner, calls));
  return [...new Set([...own, ...foreign].map(({ id }) => id))].toSorted().toReversed().slice(0, page.limit);
}

async function listAtSites(
  database: Database,
  scope: Scope,
  { deploymentId, processIds, elementIds }: CallSites,
  page: PageRequest,
): Promise<readonly { readonly id: string }[]> {
  const builder = rowsInScope(database, 'instance', scope)
    .select('id')
    .where({ deployment_id: deploymentId, ended_at: null })
    .whereRaw('process_id = ANY (?::text[])', [[...processIds]])
    .whereRaw(`string_to_array(active_elements, ' ') && ?::text[]`, [[...elementIds]]);
  const walks = rootWalks(database, { scope, deploymentId, processId: processIds, status: 'live' });
  const query = { list: CALLER_LIST, table: 'instance', builder, page, walks };
  return (await readLargePage<{ id: string }>(database, query, 'desc')).rows;
}

/** An open incident of a task or a delivery. */
export interface WorkIncident {
  readonly instanceId: string;
  readonly elementId: string;
}

/** Reads the incidents of the instances' tasks and deliveries in one process. Uses `incident_instance`. */
export function readIncidentsIn(
  database: Database,
  instanceIds: readonly string[],
  processId: string,
): Promise<readonly WorkIncident[]> {
  const { knex } = database;
  const builder = knex
    .from(knex.raw('unnest(?::uuid[]) AS asked (id)', [[...instanceIds]]))
    .joinRaw('CROSS JOIN LATERAL (SELECT * FROM incident WHERE instance_id = asked.id OFFSET 0) AS own')
    .select({ instanceId: 'instance_id', elementId: 'element_id' })
    .where({ process_id: processId, resolved_at: null })
    .whereIn('kind', ['task-terminal', 'delivery-poisoned'])
    .limit(MAX_SCANNED_ROWS);
  return runComposed<WorkIncident>(database, builder);
}
