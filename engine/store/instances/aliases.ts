/** The statements by which a commit finds instances by alias, checks unique aliases, and inserts and deletes aliases. */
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
INSERT INTO alias (tenant, module, name, value, instance_id, is_unique)
SELECT k.tenant, k.module, k.name, k.value, k.instance_id, k.is_unique
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::uuid[], $6::boolean[])
  AS k (tenant, module, name, value, instance_id, is_unique)
ORDER BY k.tenant, k.module, k.name, k.value, k.instance_id
ON CONFLICT DO NOTHING
RETURNING is_unique`,
};

/** Returns the number of new unique rows. If it is lower than was given, another commit has taken a value meanwhile. */
export async function insertAliases(
  runner: StatementRunner,
  rows: readonly (AliasRow & { readonly isUnique: boolean })[],
): Promise<number> {
  const inserted = await runner.run<{ is_unique: boolean }>(INSERT_ALIASES, [
    ...aliasColumns(rows),
    rows.map((row) => row.instanceId),
    rows.map((row) => row.isUnique),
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

function aliasColumns(keys: readonly AliasKey[]): [string[], string[], string[], string[]] {
  return [
    keys.map((key) => key.tenant),
    keys.map((key) => key.module),
    keys.map((key) => key.name),
    keys.map((key) => key.value),
  ];
}
