/**
 * Counts each tenant's live work and recent load. The counts are computed from the rows when they are asked for, so no turn
 * pays for them, and none reads more as the database ages.
 */
import type { Scope } from '../ports/scope.ts';
import type { Database, Statement } from './driver/database.ts';
import { returningOne, returningRows } from './driver/returning.ts';
import { firstIdAt } from './queries/instance-walks.ts';
import { inScopeSql, tenantsOf } from './queries/scope.ts';
import { CLOCK_SLACK_MS, MAX_COUNTED_ROWS, readClock } from './queries/statistics.ts';
import { listRemovedTenants, type RemovedTenant } from './removal/removed-tenants.ts';
import { SERVES_AS_RECEIPT } from './tasks/receipts.ts';

/** The load is counted over at most so many of the newest rows of each table, which is ample for a share in whole percent. */
const MAX_SAMPLED_ROWS = 20_000;

const isVisible = (row: string): string => `($1::jsonb IS NULL OR ${inScopeSql('$1', row, false)})`;

interface LiveWork {
  readonly tenant: string;
  readonly instances: number;
  readonly tasks: number;
  readonly deliveries: number;
  readonly schedules: number;
}

const countOf = (rows: string): string =>
  `(SELECT count(*)::integer FROM (SELECT FROM unnest(owner.ids) AS d (id) CROSS JOIN LATERAL (SELECT FROM ${rows} OFFSET 0) AS found LIMIT $2::integer) AS counted)`;

/**
 * Uses `instance_live_by_process`, `external_task_fetch` and `outbox_deployment`, and scans the schedules and the queue of sends.
 * The limit holds for each tenant, so that a large one does not hide the others. Scripts remove the tenants of this list, so it
 * must have every tenant for which the engine could do anything.
 */
export const COUNT_TENANTS_WORK: Statement = {
  name: 'count_tenants_work',
  text: `
SELECT owner.tenant, owner.schedules,
  ${countOf('instance WHERE deployment_id = d.id AND ended_at IS NULL')} AS instances,
  ${countOf(`external_task WHERE deployment_id = d.id COLLATE "C" AND state = 'open' AND NOT held`)} AS tasks,
  ${countOf('outbox WHERE deployment_id = d.id')} AS deliveries
FROM (
  SELECT owned.tenant, array_remove(array_agg(id), NULL) AS ids, sum(schedules)::integer AS schedules
  FROM (
    SELECT tenant, module, id, 0 AS schedules FROM deployment
    UNION ALL
    SELECT tenant, module, id, 0 FROM run_channel
    UNION ALL
    SELECT tenant, module, NULL, 1 FROM schedule
    UNION ALL
    SELECT tenant, module, NULL, 0 FROM send_grant
    UNION ALL
    SELECT DISTINCT tenant, module, NULL, 0 FROM send_queue
  ) AS owned
  WHERE ${isVisible('owned')}
  GROUP BY owned.tenant
) AS owner
ORDER BY owner.tenant COLLATE "C"`,
};

const countTenantsWork = returningRows<LiveWork, [scope: string | null, maxRows: number]>(COUNT_TENANTS_WORK);

/**
 * Finds the time since which no table has more than $3 rows. All tables are then counted over the same period, because a
 * tenant's share would otherwise depend on its kind of work. Uses the primary key, `instance_sorted`, `receipt_expiry` and
 * `task_attempt_ended`.
 */
export const FIND_LOAD_PERIOD: Statement = {
  name: 'find_load_period',
  text: `
SELECT GREATEST(
  $1::timestamptz,
  (SELECT created_at FROM instance WHERE id >= $2::uuid ORDER BY id DESC OFFSET $3::integer LIMIT 1),
  (SELECT created_at FROM instance WHERE sort_id >= $2::uuid ORDER BY sort_id DESC OFFSET $3::integer LIMIT 1),
  (SELECT created_at FROM receipt WHERE created_at >= $1::timestamptz ORDER BY created_at DESC OFFSET $3::integer LIMIT 1),
  (SELECT ended_at FROM task_attempt WHERE ended_at >= $1::timestamptz ORDER BY ended_at DESC OFFSET $3::integer LIMIT 1)
) AS since`,
};

const findLoadPeriod = returningOne<
  { readonly since: Date },
  [since: Date, firstId: string, maxRows: number]
>(FIND_LOAD_PERIOD);

interface Load {
  /** A receipt has no tenant of its own, so this is null for the tasks of instances and runs that have been deleted. */
  readonly tenant: string | null;
  readonly started: number;
  readonly completed: number;
}

/** Uses the same indexes, and the primary keys of the receipts' instances and runs. */
export const COUNT_TENANTS_LOAD: Statement = {
  name: 'count_tenants_load',
  text: `
SELECT done.tenant, count(*) FILTER (WHERE is_start)::integer AS started, count(*) FILTER (WHERE NOT is_start)::integer AS completed
FROM (
  SELECT tenant, module, true AS is_start
  FROM (SELECT tenant, module, created_at, sort_id FROM instance WHERE id >= $3::uuid ORDER BY id DESC LIMIT $4::integer) AS i
  WHERE created_at >= $2::timestamptz AND sort_id IS NULL
  UNION ALL
  SELECT tenant, module, true
  FROM (SELECT tenant, module, created_at FROM instance WHERE sort_id >= $3::uuid ORDER BY sort_id DESC LIMIT $4::integer) AS i
  WHERE created_at >= $2::timestamptz
  UNION ALL
  SELECT owner.tenant, owner.module, false
  FROM (SELECT instance_id, outcome FROM receipt WHERE created_at >= $2::timestamptz ORDER BY created_at DESC LIMIT $4::integer) AS r
  LEFT JOIN LATERAL (
    SELECT tenant, module FROM instance WHERE id = r.instance_id
    UNION ALL
    SELECT tenant, module FROM run WHERE id = r.instance_id
    LIMIT 1
  ) AS owner ON true
  WHERE r.outcome = 'completed'
  UNION ALL
  SELECT tenant, module, false
  FROM (SELECT tenant, module, status, task_id FROM task_attempt WHERE ended_at >= $2::timestamptz ORDER BY ended_at DESC LIMIT $4::integer) AS a
  WHERE ${SERVES_AS_RECEIPT}
) AS done
WHERE ${isVisible('done')}
GROUP BY done.tenant`,
};

const countTenantsLoad = returningRows<
  Load,
  [scope: string | null, since: Date, firstId: string, maxRows: number]
>(COUNT_TENANTS_LOAD);

export interface TenantList {
  readonly tenants: readonly (LiveWork & Omit<Load, 'tenant'> & { readonly share: number })[];
  /** These are not among `tenants`, so that no script takes them for tenants that this database serves. */
  readonly removed: readonly Omit<RemovedTenant, 'paths' | 'hasMoved'>[];
  readonly since: Date;
  readonly completedWithoutTenant: number;
  readonly isCut: boolean;
}

export async function listTenants(
  database: Database,
  scope: Scope,
  periodMs: number,
  maxSampledRows = MAX_SAMPLED_ROWS,
): Promise<TenantList> {
  const scopeJson = scope === null ? null : JSON.stringify(scope);
  const nowMs = (await readClock(database)).getTime();
  const firstId = firstIdAt(nowMs - periodMs - CLOCK_SLACK_MS);
  const { since } = await findLoadPeriod(database, new Date(nowMs - periodMs), firstId, maxSampledRows);
  const removed = await listRemovedTenants(database);
  const removedNames = new Set<string | null>(removed.map(({ tenant }) => tenant));
  const isServed = ({ tenant }: Pick<Load, 'tenant'>): boolean => !removedNames.has(tenant);
  const loads = (await countTenantsLoad(database, scopeJson, since, firstId, maxSampledRows)).filter(
    isServed,
  );
  const work = (await countTenantsWork(database, scopeJson, MAX_COUNTED_ROWS)).filter(isServed);
  const loadOf = new Map(loads.map((load) => [load.tenant, load]));
  const total = loads.reduce((sum, { started, completed }) => sum + started + completed, 0);
  return {
    tenants: work.map((row) => {
      const { started = 0, completed = 0 } = loadOf.get(row.tenant) ?? {};
      return { ...row, started, completed, share: total === 0 ? 0 : (started + completed) / total };
    }),
    removed: removed
      .filter(({ tenant }) => tenantsOf(scope)?.includes(tenant) ?? true)
      .map(({ tenant, operationId, isEmpty }) => ({ tenant, operationId, isEmpty })),
    since,
    completedWithoutTenant: loadOf.get(null)?.completed ?? 0,
    isCut: work.some((row) => Math.max(row.instances, row.tasks, row.deliveries) >= MAX_COUNTED_ROWS),
  };
}
