/** Chooses the instances from whose histories `server/api/views/timings.ts` computes what is slow. No turn writes anything for it. */
import type { Knex } from 'knex';
import * as lists from '../../../base/operate/list-filters.ts';
import type { Database } from '../driver/database.ts';
import { whereFiltered } from './filters.ts';
import { runComposed } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';
import { MAX_COUNTED_ROWS } from './statistics.ts';

/** A field that is null does not filter. */
export interface TimingFilter extends Scoped {
  readonly processId: string;
  readonly deploymentId: string | null;
  readonly tenant: string | null;
  readonly module: string | null;
}

export interface Period {
  readonly from: Date;
  readonly to: Date;
}

export interface ProcessName {
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
}

export interface Sample {
  /** The order is as good as random, so any first part of the list is a sample too. */
  readonly instances: readonly (ProcessName & { readonly id: string; readonly deploymentId: string })[];
  /** The sample was drawn from this many instances. */
  readonly instanceCount: number;
  /** The count reached its limit, so there may be more instances than `instanceCount`. */
  readonly isCut: boolean;
}

/** Matches instances of calling processes. Other versions of the chosen module are left out, since they call their own version. */
const IS_CALLER = `(tenant, module, process_id) IN (
    SELECT c.tenant, c.module, c."processId" FROM jsonb_to_recordset(?::jsonb) AS c (tenant text, module text, "processId" text))
  AND NOT EXISTS (SELECT FROM deployment AS d WHERE d.id = ?::text AND d.module = instance.module AND d.id <> instance.deployment_id)`;

/**
 * Samples the instances that may have had a turn in the period. Uses `instance_live_by_process` and `instance_ended`. They are chosen by a
 * hash of the id, so the same request gets the same sample.
 */
export async function sampleInstances(
  database: Database,
  filter: TimingFilter,
  { from, to }: Period,
  size: number,
  callers: readonly ProcessName[] = [],
): Promise<Sample> {
  const { knex } = database;
  const names = callers.map(({ tenant, module, processId }) => ({ tenant, module, processId }));
  const active = (): Knex.QueryBuilder => {
    const rows = rowsInScope(database, 'instance', filter.scope).select(
      'id',
      'deployment_id',
      'tenant',
      'module',
      'process_id',
    );
    rows.where((either) => {
      either.where(
        (own) => void whereFiltered(own.where('process_id', filter.processId), filter, lists.timings),
      );
      if (callers.length > 0) either.orWhereRaw(IS_CALLER, [JSON.stringify(names), filter.deploymentId]);
    });
    return rows.where('created_at', '<=', to).where('updated_at', '>=', from).limit(MAX_COUNTED_ROWS);
  };
  const live = active().whereNull('ended_at');
  const ended = active().where('ended_at', '>=', from).orderBy('ended_at', 'desc');
  const builder = knex
    .from(knex.unionAll([live, ended], true).as('pool'))
    .select(
      'id',
      'tenant',
      'module',
      { deploymentId: 'deployment_id', processId: 'process_id' },
      knex.raw('count(*) OVER () AS total'),
    )
    .orderByRaw('uuid_hash(id)')
    .limit(size);
  const instances = await runComposed<Sample['instances'][number] & { total: number }>(database, builder);
  const instanceCount = instances[0]?.total ?? 0;
  return { instances, instanceCount, isCut: instanceCount >= MAX_COUNTED_ROWS };
}
