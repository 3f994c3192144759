/** The statements by which a commit finds instances by alias, checks unique aliases, and inserts and deletes aliases. */
import { WITHHELD_TEXT } from '../../core/secrets/masking.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

export interface AliasKey {
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
  readonly value: string;
}

export interface AliasRow extends AliasKey {
  readonly instanceId: string;
}

/** SQL for the business key of a row of `instance` or `called_instance`, as readers get it. */
export const SHOWN_BUSINESS_KEY = `CASE WHEN is_key_hidden AND business_key IS NOT NULL THEN '${WITHHELD_TEXT}' ELSE business_key END`;

/** SQL for the value of a row of `alias`, as readers get it. */
export const SHOWN_ALIAS_VALUE = `CASE WHEN is_hidden THEN '${WITHHELD_TEXT}' ELSE value END`;

/** The most instances that a message may find by one alias value. It is limited because the turn locks all of them. */
export const MAX_ALIAS_HOLDERS = 2_000;

const selectHolders = (ending: string): string => `
SELECT k.tenant, k.module, k.name, k.value, a.instance_id AS "instanceId"
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) AS k (tenant, module, name, value)
CROSS JOIN LATERAL (
  SELECT alias.instance_id
  FROM alias
  WHERE alias.tenant = k.tenant AND alias.module = k.module
    AND alias.name = k.name AND alias.value = k.value
  ${ending}
) AS a`;

/**
 * Uses `alias_pkey`. An ORDER BY in the lateral subquery could make the planner scan `alias_instance`. It reads one instance more
 * than the limit, so that the caller can detect too many without reading them all.
 */
export const FIND_INSTANCES_BY_ALIAS = {
  name: 'find_instances_by_alias',
  text: `${selectHolders(`LIMIT ${MAX_ALIAS_HOLDERS + 1}`)} ORDER BY a.instance_id`,
};

export const findInstancesByAlias = returningRows<AliasRow, [keys: readonly AliasKey[]]>(
  FIND_INSTANCES_BY_ALIAS,
  { bind: aliasColumns },
);

/** Uses `alias_unique`. */
export const FIND_UNIQUE_CONFLICTS = {
  name: 'find_unique_conflicts',
  text: selectHolders('AND alias.is_unique OFFSET 0'),
};

/** Finds the instances that already hold these unique values. */
export const findUniqueConflicts = returningRows<AliasRow, [keys: readonly AliasKey[]]>(
  FIND_UNIQUE_CONFLICTS,
  { bind: aliasColumns },
);

/** All commits insert aliases in the same order, so racing commits wait for each other instead of deadlocking. */
export const INSERT_ALIASES = {
  name: 'insert_aliases',
  text: `
INSERT INTO alias (tenant, module, name, value, instance_id, is_unique, is_hidden)
SELECT k.tenant, k.module, k.name, k.value, k.instance_id, k.is_unique, k.is_hidden
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::uuid[], $6::boolean[], $7::boolean[])
  AS k (tenant, module, name, value, instance_id, is_unique, is_hidden)
ORDER BY k.tenant, k.module, k.name, k.value, k.instance_id
ON CONFLICT DO NOTHING
RETURNING is_unique`,
};

/** Returns the number of new unique rows. If it is lower than was given, another commit has taken a value meanwhile. */
export async function insertAliases(
  runner: StatementRunner,
  rows: readonly (AliasRow & { readonly isUnique: boolean; readonly isHidden?: boolean })[],
): Promise<number> {
  const inserted = await runner.run<{ is_unique: boolean }>(INSERT_ALIASES, [
    ...aliasColumns(rows),
    rows.map((row) => row.instanceId),
    rows.map((row) => row.isUnique),
    rows.map((row) => row.isHidden === true),
  ]);
  return inserted.filter((row) => row.is_unique).length;
}

/** Uses `alias_instance`. */
export const DELETE_ALIASES = {
  name: 'delete_aliases',
  text: `
DELETE FROM alias
WHERE instance_id = ANY($1::uuid[])`,
};

export const deleteAliases = returningNothing<[instanceIds: readonly string[]]>(DELETE_ALIASES);

/** Uses `alias_instance`, and the indexes of the other tables by instance. */
export const HIDE_KEYS = {
  name: 'hide_keys',
  text: `
WITH roots AS (
  UPDATE instance SET is_key_hidden = true
  WHERE id = $1::uuid AND ($3::boolean OR business_key = ANY ($2::text[])) IS TRUE
), called AS (
  UPDATE called_instance SET is_key_hidden = true
  WHERE instance_id = $1::uuid AND ($3::boolean OR business_key = ANY ($2::text[])) IS TRUE
)
UPDATE alias SET is_hidden = true
WHERE instance_id = $1::uuid AND (value = ANY ($2::text[])) IS TRUE`,
};

/** Hides stored aliases with the business keys that they have given, and all business keys of the instance if asked. */
export const hideKeys =
  returningNothing<[instanceId: string, values: readonly string[], hidesBusinessKeys: boolean]>(HIDE_KEYS);

function aliasColumns(keys: readonly AliasKey[]): [string[], string[], string[], string[]] {
  return [
    keys.map((key) => key.tenant),
    keys.map((key) => key.module),
    keys.map((key) => key.name),
    keys.map((key) => key.value),
  ];
}
