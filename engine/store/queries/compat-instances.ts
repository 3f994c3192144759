/**
 * What facades of other systems read of live instances: filtered lists with offsets, as their clients ask for them,
 * business keys, and instances whole.
 *
 * I1 Live: not ended. One that has failed is live, and waits for its repair.
 * I2 An offset is of the list as it is now: rows that come or go between pages shift it. Our own lists have cursors.
 * I3 Lists and keys are those of called instances too.
 */
import type { Knex } from 'knex';
import type { Database } from '../driver/database.ts';
import { returningIds } from '../driver/returning.ts';
import { instancesAndCalls } from './called-instances.ts';
import { bound, either, whereFiltered, type Conditions } from './filters.ts';
import { openInstanceRow, selectInstanceRow, type InstanceRow, type InstanceSummary } from './instances.ts';
import { runComposed } from './list.ts';
import type { Scoped } from './scope.ts';

/** The alias under which an instance has its business key. */
export const BUSINESS_KEY_ALIAS = 'businessKey';

/** A field that is absent or null does not filter. An empty list matches nothing. */
export interface LiveInstanceFilter extends Scoped {
  readonly ids?: readonly string[] | null;
  readonly tenants?: readonly string[] | null;
  readonly processIds?: readonly string[] | null;
  readonly notProcessIds?: readonly string[] | null;
  readonly deploymentIds?: readonly string[] | null;
  readonly businessKey?: string | null;
  /** Only open incidents count. */
  readonly hasIncident?: boolean | null;
  /** Called by this instance. */
  readonly parentId?: string | null;
  /** The caller of this instance. */
  readonly childId?: string | null;
  readonly isRoot?: boolean;
  /** It has no running call. */
  readonly isLeaf?: boolean;
}

export const LIVE_INSTANCE_ORDERS = {
  instanceId: 'instance.id',
  definitionKey: 'instance.process_id',
  definitionId: 'instance.process_id',
  tenantId: 'instance.tenant',
} as const;

export interface LiveInstanceOrder {
  readonly by: keyof typeof LIVE_INSTANCE_ORDERS;
  readonly direction: 'asc' | 'desc';
}

export type LiveInstance = Pick<
  InstanceSummary,
  'id' | 'deploymentId' | 'tenant' | 'module' | 'processId' | 'status'
>;

/**
 * LIST_LIVE_INSTANCES, at most `limit` after the first `offset`. Uses the primary key for ids and as the order,
 * `instance_live` for deployments, the primary key of `alias` for a business key.
 */
export function listLiveInstances(
  database: Database,
  filter: LiveInstanceFilter,
  page: { readonly orders: readonly LiveInstanceOrder[]; readonly offset: number; readonly limit: number },
): Promise<readonly LiveInstance[]> {
  const builder = live(database, filter)
    .select('id', 'tenant', 'module', 'status', { deploymentId: 'deployment_id', processId: 'process_id' })
    .limit(page.limit)
    .offset(page.offset);
  for (const { by, direction } of page.orders) builder.orderBy(LIVE_INSTANCE_ORDERS[by], direction);
  // Ids are drawn in time order; and a page needs an order that is one.
  if (!page.orders.some(({ by }) => by === 'instanceId')) builder.orderBy('instance.id');
  return runComposed<LiveInstance>(database, builder);
}

/** COUNT_LIVE_INSTANCES. Uses the indexes of the list. */
export async function countLiveInstances(database: Database, filter: LiveInstanceFilter): Promise<number> {
  const builder = live(database, filter).count({ count: '*' });
  const [row] = await runComposed<{ count: number }>(database, builder);
  return row?.count ?? 0;
}

/** A root has all incidents in it. A called instance has those of its own tasks, and a failure, which stops all calls. */
export const HAS_INCIDENT = `EXISTS (
  SELECT FROM incident AS i
  WHERE i.instance_id = instance.root_id AND i.resolved_at IS NULL
    AND (instance.call_id IN (0, i.call_id) OR (i.kind = 'instance-failed' AND instance.ended_at IS NULL)))`;

/** A called instance that waits for a message registers its key as an alias of the root, whose key it is not. */
const isKeyOfRoot = (alias: string): string => `(
  NOT EXISTS (
    SELECT FROM called_instance AS c WHERE c.business_key = ${alias}.value AND c.instance_id = ${alias}.instance_id OFFSET 0)
  OR ${alias}.value = (SELECT r.business_key FROM instance AS r WHERE r.id = ${alias}.instance_id))`;

/** The query goes from the inside out. With a join, a planner that expects few keys reads all instances or all aliases. */
const rootsWithKey = (comparison: string): string => `
  SELECT a.instance_id
  FROM (SELECT DISTINCT d.tenant, d.module FROM deployment AS d WHERE d.state IN ('active', 'draining')) AS m
  CROSS JOIN LATERAL (
    SELECT alias.instance_id
    FROM alias
    WHERE alias.tenant = m.tenant AND alias.module = m.module
      AND alias.name = '${BUSINESS_KEY_ALIAS}' AND alias.value ${comparison} AND ${isKeyOfRoot('alias')}
    OFFSET 0
  ) AS a`;

const HAS_BUSINESS_KEY = `instance.id = ANY (ARRAY(${rootsWithKey('= ?::text')}
  UNION ALL
  SELECT id FROM called_instance WHERE business_key = ?::text))`;

const CONDITIONS: Conditions<LiveInstanceFilter> = {
  ids: bound('instance.id = ANY (?::uuid[])'),
  tenants: bound('instance.tenant = ANY (?::text[])'),
  processIds: bound('instance.process_id = ANY (?::text[])'),
  notProcessIds: bound('instance.process_id <> ALL (?::text[])'),
  deploymentIds: bound('instance.deployment_id = ANY (?::text[])'),
  parentId: bound('instance.parent_id = ?::uuid'),
  childId: bound(
    'instance.id = (SELECT parent_id FROM called_instance WHERE id = ?::uuid AND ended_at IS NULL)',
  ),
  isRoot: either('instance.parent_id IS NULL', 'true'),
  isLeaf: either(
    'NOT EXISTS (SELECT FROM called_instance AS c WHERE c.parent_id = instance.id AND c.ended_at IS NULL)',
    'true',
  ),
  businessKey: (key) => [HAS_BUSINESS_KEY, key, key],
  hasIncident: either(HAS_INCIDENT, `NOT ${HAS_INCIDENT}`),
};

function live(database: Database, filter: LiveInstanceFilter): Knex.QueryBuilder {
  const builder = instancesAndCalls(database, filter.scope).whereNull('instance.ended_at');
  return whereFiltered(builder, filter, {}, CONDITIONS);
}

/** Selects the root's id and the call's id of each live instance that has one of the business keys. It takes the keys twice. */
export const CALLS_BY_BUSINESS_KEYS = `
SELECT instance_id, 0 FROM (${rootsWithKey('= ANY (?::text[])')}) AS root
UNION ALL
SELECT instance_id, call_id FROM called_instance WHERE business_key = ANY (?::text[])`;

/**
 * Uses `instance_live` and the primary key of `instance_call`. Each part is limited by itself: whoever asks has no use
 * for more than the whole may hold.
 */
export const LIST_INVOLVED_INSTANCES = {
  name: 'list_involved_instances',
  text: `
SELECT DISTINCT involved.id
FROM (
  SELECT own.id
  FROM unnest($1::text[]) AS d (id)
  CROSS JOIN LATERAL (
    SELECT i.id
    FROM instance AS i
    WHERE i.deployment_id = d.id AND i.ended_at IS NULL
    LIMIT $2::integer
  ) AS own
  UNION ALL
  SELECT calling.id
  FROM unnest($1::text[]) AS d (id)
  CROSS JOIN LATERAL (
    SELECT c.instance_id AS id
    FROM instance_call AS c
    WHERE c.deployment_id = d.id
    LIMIT $2::integer
  ) AS calling
) AS involved
LIMIT $2::integer`,
};

/** Live instances of the deployments, and those that have called a process of theirs; any `limit` of them. */
export const listInvolvedInstances =
  returningIds<[deploymentIds: readonly string[], limit: number]>(LIST_INVOLVED_INSTANCES);

/** Uses `alias_instance`, `called_instance_key` and the primary keys. */
export const READ_BUSINESS_KEYS = {
  name: 'read_business_keys',
  text: `
SELECT asked.id AS "instanceId", own.value
FROM unnest($1::uuid[]) AS asked (id)
CROSS JOIN LATERAL (
  SELECT min(kept.value) FILTER (WHERE kept.name = '${BUSINESS_KEY_ALIAS}' AND ${isKeyOfRoot('kept')}) AS value
  FROM alias AS kept
  WHERE kept.instance_id = asked.id
  UNION ALL
  (SELECT business_key FROM called_instance WHERE id = asked.id OFFSET 0)
) AS own
WHERE own.value IS NOT NULL`,
};

/**
 * The business keys by instance, of those live ones that have one. An instance whose variable has changed may have
 * registered several: it is found by each, and the first in the order of texts is its own.
 */
export async function businessKeysOf(
  database: Database,
  instanceIds: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  if (instanceIds.length === 0) return new Map();
  const rows = await database.run<{ instanceId: string; value: string }>(READ_BUSINESS_KEYS, [instanceIds]);
  return new Map(rows.map(({ instanceId, value }) => [instanceId, value]));
}

/** Uses the primary keys. */
export const READ_INSTANCES = {
  name: 'read_instances',
  text: `${selectInstanceRow()}
WHERE id = ANY($1::uuid[])`,
};

/** Reads the instances that exist, in no order. That includes ended ones as long as they are kept. */
export async function readInstances(
  database: Database,
  ids: readonly string[],
): Promise<readonly InstanceRow[]> {
  const rows = await database.run<InstanceRow>(READ_INSTANCES, [ids]);
  return rows.map((row) => openInstanceRow(database, row));
}
