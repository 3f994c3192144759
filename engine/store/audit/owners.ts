/** Finds the tenants and modules that own the given ids, which may name instances, tasks or other audited objects. */
import { tableNamesWith } from '../catalogue/selections.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';

export interface Owner {
  readonly tenant: string;
  readonly module: string | null;
}

const AUDITED_TABLES = tableNamesWith((table) => table.hasAuditedIds);

/** The order makes the planner take the primary key. With `id = ANY`, it may read all of another index that ends with the id. */
const ownersIn = (table: string): string => `SELECT own.tenant, own.module FROM unnest($1::uuid[]) AS k (id),
    LATERAL (SELECT tenant, module FROM ${table} WHERE id BETWEEN k.id AND k.id ORDER BY id LIMIT 1) AS own`;

/** Uses the primary keys. An operation belongs to the owners of its first instances, and a principal to those of its grants. */
export const READ_OWNERS: Statement = {
  name: 'read_owners',
  text: `
SELECT DISTINCT tenant, NULLIF(module, '') AS module
FROM (
  ${AUDITED_TABLES.map(ownersIn).join('\n  UNION ALL ')}
  UNION ALL SELECT tenant, module FROM deployment WHERE id = ANY ($2::text[])
  UNION ALL SELECT tenant, module FROM instance WHERE id = ANY (ARRAY(
    SELECT instance_id FROM operation_item WHERE operation_id = ANY ($1::uuid[]) LIMIT 10000))
  UNION ALL SELECT g.tenant, g.module FROM principal, jsonb_to_recordset(grants) AS g (tenant text, module text)
    WHERE id = ANY ($1::uuid[])
) AS owner
WHERE tenant IS NOT NULL`,
};

export const readOwners = returningRows<Owner, [ids: readonly string[], deploymentIds: readonly string[]]>(
  READ_OWNERS,
);
