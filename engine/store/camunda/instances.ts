/** Finds instances and their business keys for the Camunda APIs. An instance is live until it ends, even if it has failed. */
import type { Database } from '../driver/database.ts';
import { returningIds } from '../driver/returning.ts';
import { SHOWN_ALIAS_VALUE, SHOWN_BUSINESS_KEY } from '../instances/aliases.ts';

/** The alias under which an instance has its business key. */
export const BUSINESS_KEY_ALIAS = 'businessKey';

/** Builds SQL that tests whether an alias is the root's own business key. Called instances register theirs on the root too. */
const isKeyOfRoot = (alias: string): string => `(
  NOT EXISTS (
    SELECT FROM called_instance AS c WHERE c.business_key = ${alias}.value AND c.instance_id = ${alias}.instance_id OFFSET 0)
  OR ${alias}.value = (SELECT r.business_key FROM instance AS r WHERE r.id = ${alias}.instance_id))`;

/** Finds root instances by business key. It uses LATERAL, because with a join the planner may read all instances or aliases. */
const rootsWithKeys = (condition: string): string => `
  SELECT a.instance_id
  FROM (SELECT DISTINCT d.tenant, d.module FROM deployment AS d WHERE d.state IN ('active', 'draining')) AS m
  CROSS JOIN LATERAL (
    SELECT alias.instance_id
    FROM alias
    WHERE alias.tenant = m.tenant AND alias.module = m.module AND ${condition}
      AND alias.name = '${BUSINESS_KEY_ALIAS}' AND alias.value = ANY (?::text[]) AND ${isKeyOfRoot('alias')}
    OFFSET 0
  ) AS a`;

/** The condition that a live instance has one of the business keys, even a hidden one. It takes the keys twice. */
export const HAS_BUSINESS_KEY = `instance.id = ANY (ARRAY(${rootsWithKeys('true')}
  UNION ALL
  SELECT id FROM called_instance WHERE business_key = ANY (?::text[])))`;

/** This is `HAS_BUSINESS_KEY` for readers, whom a hidden key does not match. */
export const SHOWS_BUSINESS_KEY = `instance.id = ANY (ARRAY(${rootsWithKeys('NOT alias.is_hidden')}
  UNION ALL
  SELECT id FROM called_instance WHERE business_key = ANY (?::text[]) AND NOT is_key_hidden))`;

/** Selects the root's id and the call's id of each live instance that shows one of the business keys. It takes the keys twice. */
export const CALLS_BY_BUSINESS_KEYS = `
SELECT instance_id, 0 FROM (${rootsWithKeys('NOT alias.is_hidden')}) AS root
UNION ALL
SELECT instance_id, call_id FROM called_instance WHERE business_key = ANY (?::text[]) AND NOT is_key_hidden`;

/** Uses `instance_live_by_process` and the primary key of `instance_call`. Each subquery repeats the overall limit, to bound its reads. */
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

/** Lists up to `limit` live instances, in no order, that belong to the deployments or have called one of their processes. */
export const listInvolvedInstances =
  returningIds<[deploymentIds: readonly string[], limit: number]>(LIST_INVOLVED_INSTANCES);

/** Uses `alias_instance`, `called_instance_key` and the primary keys. */
export const READ_BUSINESS_KEYS = {
  name: 'read_business_keys',
  text: `
SELECT asked.id AS "instanceId", own.value, own.shown
FROM unnest($1::uuid[]) AS asked (id)
CROSS JOIN LATERAL (
  SELECT min(kept.value) AS value, min(${SHOWN_ALIAS_VALUE}) AS shown
  FROM alias AS kept
  WHERE kept.instance_id = asked.id AND (kept.name = '${BUSINESS_KEY_ALIAS}' AND ${isKeyOfRoot('kept')}) IS TRUE
  UNION ALL
  (SELECT business_key, ${SHOWN_BUSINESS_KEY} FROM called_instance WHERE id = asked.id OFFSET 0)
) AS own
WHERE own.value IS NOT NULL`,
};

/**
 * Returns the business key of each live instance that has one. An instance whose variable has changed may have registered several
 * keys. Each of them finds it, and the one that sorts first is returned.
 * @param form is `value` for a worker, who gets hidden keys too
 */
export async function businessKeysOf(
  database: Database,
  instanceIds: readonly string[],
  form: 'shown' | 'value' = 'shown',
): Promise<ReadonlyMap<string, string>> {
  if (instanceIds.length === 0) return new Map();
  const rows = await database.run<Record<'instanceId' | typeof form, string>>(READ_BUSINESS_KEYS, [
    instanceIds,
  ]);
  return new Map(rows.map((row) => [row.instanceId, row[form]]));
}
