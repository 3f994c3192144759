/** Restricts lists to a caller's scope in SQL, and finds the tenant and module of a row by its id. */
import type { Knex } from 'knex';
import type { Place, Scope } from '../../ports/scope.ts';
import type { ScopedTable } from '../catalogue/selections.ts';
import { tables } from '../catalogue/tables.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { runComposed } from './list.ts';

/** A list's filter has the scope as a required field, so that no caller of a list can leave it out. */
export interface Scoped {
  readonly scope: Scope;
}

export type { ScopedTable };

/**
 * The condition of `isInScope`. The scope is one parameter, so all scopes share one prepared statement.
 * @param parameter is bound to the JSON of a scope that is not null
 * @param row the name or alias of a table with the columns `tenant` and `module`
 */
export function inScopeSql(parameter: string, row: string, hasChannel: boolean): string {
  return `EXISTS (
    SELECT FROM jsonb_to_recordset(${parameter}::jsonb) AS allowed (tenant text, module text, channels text[])
    WHERE (allowed.tenant IS NULL OR allowed.tenant = ${row}.tenant)
      AND (allowed.module IS NULL OR allowed.module = ${row}.module)
      AND (allowed.channels IS NULL${hasChannel ? ` OR ${row}.channel = ANY (allowed.channels)` : ''}))`;
}

/** Returns the tenants of a scope, or null if it reaches into any tenant. */
export function tenantsOf(scope: Scope): string[] | null {
  const tenants = scope?.flatMap(({ tenant }) => tenant ?? []) ?? null;
  return tenants?.length === scope?.length ? tenants : null;
}

/** The rows of a table that are in scope. Every list begins with this. */
export function rowsInScope({ knex }: Database, table: ScopedTable, scope: Scope): Knex.QueryBuilder {
  const builder = knex(table);
  if (scope === null) return builder;
  const tenants = tenantsOf(scope);
  // This filter is redundant with the scope condition, but the planner can estimate it and use an index for it.
  if (tenants !== null) builder.whereRaw(`${table}.tenant = ANY (?::text[])`, [tenants]);
  return builder.whereRaw(inScopeSql('?', table, tables[table].scope === 'channel'), [JSON.stringify(scope)]);
}

/** Returns false if the row is out of scope or does not exist. Uses the primary key. */
export async function isRowInScope(
  database: Database,
  table: ScopedTable,
  id: string,
  scope: Scope,
): Promise<boolean> {
  const builder = rowsInScope(database, table, scope).select('id').where('id', id);
  return (await runComposed(database, builder)).length > 0;
}

/**
 * Reads each task's tenant, module and channel by the primary keys. An ended task has the tenant and module of its receipt's
 * instance or run. If that is deleted too, both are empty, and only the receipt's owner may see the task.
 */
export const READ_TASK_PLACES: Statement = {
  name: 'read_task_places',
  text: `
SELECT t.id, t.tenant, t.module, t.channel, t.lock_owner AS "lockOwner"
FROM external_task AS t
WHERE t.id = ANY ($1::uuid[])
UNION ALL
SELECT r.task_id, COALESCE(i.tenant, ''), COALESCE(i.module, ''), r.channel, r.lock_owner
FROM receipt AS r
LEFT JOIN LATERAL (
  SELECT tenant, module FROM instance WHERE id = r.instance_id
  UNION ALL
  SELECT tenant, module FROM run WHERE id = r.instance_id
  LIMIT 1
) AS i ON true
WHERE r.task_id = ANY ($1::uuid[])
UNION ALL
SELECT task_id, tenant, module, channel, lock_owner
FROM task_attempt
WHERE task_id = ANY ($1::uuid[])`,
};

export interface TaskPlaceRow extends Place {
  readonly id: string;
  readonly lockOwner: string | null;
}

/** A task can have several rows: its own, and one for each receipt. */
export const readTaskPlaces = returningRows<TaskPlaceRow, [ids: readonly string[]]>(READ_TASK_PLACES);
