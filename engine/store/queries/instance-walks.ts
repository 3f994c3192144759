/** Chooses the walks (`walks.ts`) for a list of instances by tenant, module, deployment, process, status, end or time. */
import type { Scope } from '../../ports/scope.ts';
import type { Database } from '../driver/database.ts';
import { MAX_ID_DRIFT_MS } from '../instances/writes.ts';
import { walkToEnds, type EndRef } from './ends.ts';
import type { Sql } from './filters.ts';
import { rowsInScope } from './scope.ts';
import { among, type Walk } from './walks.ts';

type Names = readonly string[] | string | null | undefined;

const ENDED = ['completed', 'terminated'];

/** Every instance of the list meets these conditions. One that is null or absent says nothing. */
export interface InstanceBounds {
  readonly scope: Scope;
  readonly tenant?: Names;
  readonly module?: Names;
  readonly deploymentId?: Names;
  readonly processId?: Names;
  readonly status?: 'live' | 'ended' | 'running' | 'failed' | 'completed' | 'terminated' | null | undefined;
  readonly paused?: boolean | null | undefined;
  readonly ends?: readonly EndRef[] | null | undefined;
  readonly createdAfter?: Date | null | undefined;
  readonly createdBefore?: Date | null | undefined;
}

/** An id begins with the time of a replica's clock, or of the start's cause. `instance_misdated` has the rows whose `created_at` is far from it. */
const IS_MISDATED = `abs(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint
  - date_part('epoch', created_at AT TIME ZONE 'UTC') * 1000) >= ${MAX_ID_DRIFT_MS}`;

/** Returns the lowest UUID that has this time as its version 7 timestamp, or the nearest UUID if there is no such timestamp. */
export function firstIdAt(ms: number): string {
  return Math.min(Math.max(ms, 0), 2 ** 48 - 1)
    .toString(16)
    .padStart(12, '0')
    .padEnd(32, '0');
}

/** @param table is `instance`, or a subquery on it */
export function rootWalks(database: Database, bounds: InstanceBounds, table = 'instance'): Walk[] {
  const misdated = { table, index: 'instance_misdated', where: IS_MISDATED };
  return inPeriod(bounds, walksOfAnyTime(database, bounds, table), [misdated]);
}

/** These walks pass the instances without a `sort_id`, and may pass others. */
export function unsortedWalks(database: Database, bounds: InstanceBounds): Walk[] {
  const table = 'instance';
  const misdated = {
    table,
    index: 'instance_misdated_unsorted',
    where: `${IS_MISDATED} AND sort_id IS NULL`,
  };
  return inPeriod(bounds, walksOfAnyTime(database, bounds, table), [misdated]);
}

/** These walks pass the instances with a `sort_id`, in its order. */
export function sortedWalks(database: Database, bounds: InstanceBounds): Walk[] {
  const { status = null, processId = null } = bounds;
  const [walk = { table: 'instance' }] = walksOfAnyTime(database, bounds, 'instance');
  if (walk.index === undefined) return inPeriod(bounds, [walk], []);
  const statuses = status === 'live' ? ['running', 'failed'] : status === 'ended' ? ENDED : status;
  const keys = {
    deployment_id: walk.keys?.['deployment_id'] ?? null,
    process_id: walk.keys?.['process_id'] ?? among(processId),
    status: among(statuses),
    ends: null,
  };
  const sorted = { ...walk, index: 'instance_sorted_by_process', where: 'sort_id IS NOT NULL', keys };
  return inPeriod(bounds, [sorted], []);
}

/** Limits the walks to the ids of the period of creation. @param misdated pass the rows whose ids have another time */
function inPeriod({ createdAfter, createdBefore }: InstanceBounds, walks: Walk[], misdated: Walk[]): Walk[] {
  if (!createdAfter && !createdBefore) return walks;
  const between = [
    firstIdAt((createdAfter?.getTime() ?? -Infinity) - MAX_ID_DRIFT_MS),
    firstIdAt((createdBefore?.getTime() ?? Infinity) + MAX_ID_DRIFT_MS + 1),
  ] as const;
  return [...walks.map((walk) => ({ between, ...walk })), ...misdated];
}

function walksOfAnyTime(database: Database, bounds: InstanceBounds, table: string): Walk[] {
  const { status, ends } = bounds;
  if (ends) {
    const tenant = bounds.tenant ?? ends.map((end) => end.tenant);
    const module = bounds.module ?? ends.map((end) => end.module);
    return [walkToEnds(ownersOf(database, { ...bounds, tenant, module }), ends)];
  }
  if (bounds.paused === true) return [{ table, index: 'instance_paused', where: 'paused_at IS NOT NULL' }];
  if (status === 'failed' && ownersOf(database, bounds) === null)
    return [{ table, index: 'instance_failed', where: `status = 'failed'` }];
  return processWalks(database, bounds, table, 'instance');
}

/** A called instance's id has the time of its root, so no walk can use the bounds of its creation. */
export function calledWalks(database: Database, bounds: InstanceBounds, table: string): Walk[] {
  return processWalks(database, bounds, table, 'called_instance');
}

/** The two indexes have live and ended instances by deployment and process. A row enters each once, which costs less than one for each filter. */
function processWalks(database: Database, bounds: InstanceBounds, table: string, name: string): Walk[] {
  const { status = null, processId = null } = bounds;
  const keys = { deployment_id: ownersOf(database, bounds), process_id: among(processId) };
  if (keys.deployment_id === null && processId === null && status === null) return [{ table }];
  const live = { table, index: `${name}_live_by_process`, where: 'ended_at IS NULL', keys };
  const ended = (statuses: readonly string[]): Walk => ({
    table,
    index: `${name}_ended_by_process`,
    where: `status IN ('completed', 'terminated')`,
    keys: { ...keys, status: among(statuses) },
  });
  if (status === 'completed' || status === 'terminated') return [ended([status])];
  if (status !== null && status !== 'ended') return [live];
  return [...(status === null ? [live] : []), ended(ENDED)];
}

/** Builds the query for the deployments whose instances can match, or returns null if those of any can. */
function ownersOf(database: Database, { scope, tenant, module, deploymentId }: InstanceBounds): Sql | null {
  const given = Object.entries({ tenant, module }).flatMap(([column, names]) =>
    names === null || names === undefined ? [] : [[column, [names].flat()] as const],
  );
  if (among(deploymentId) !== null || (scope === null && given.length === 0)) return among(deploymentId);
  const deployments = rowsInScope(database, 'deployment', scope).select('id');
  for (const [column, names] of given) deployments.whereRaw(`${column} = ANY (?::text[])`, [names]);
  return ['?', deployments];
}

/** Builds the condition that a process has a stored instance. The order keeps each half on its index by process. */
export const hasInstances = (deploymentId: string, processId: string): string => `COALESCE(
    (SELECT true FROM instance WHERE deployment_id = ${deploymentId} AND process_id = ${processId} AND ended_at IS NULL
      ORDER BY id LIMIT 1),
    (SELECT true FROM instance WHERE deployment_id = ${deploymentId} AND process_id = ${processId} AND status IN ('completed', 'terminated')
      ORDER BY status, id LIMIT 1),
    false)`;
