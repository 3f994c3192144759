/** Lists every tenant of a database, because one that a split misses would stay on both sides. */
import type { Connection, Statement } from '../driver/database.ts';

/** Jumps from tenant to tenant in an index that begins with that column. */
function tenantsIn(table: string, where = 'true'): string {
  const first = (after: string): string =>
    `SELECT tenant FROM ${table} WHERE ${where} AND tenant > ${after} ORDER BY tenant LIMIT 1`;
  return `(
    WITH RECURSIVE found AS ((${first(`''`)}) UNION ALL SELECT (${first('f.tenant')}) FROM found AS f WHERE f.tenant IS NOT NULL)
    SELECT tenant FROM found)`;
}

/** Scans the small tables, and has the sources of `HAS_TENANT`. */
export const LIST_SERVED_TENANTS: Statement = {
  name: 'list_served_tenants',
  text: `
SELECT tenant
FROM (
  SELECT tenant FROM deployment
  UNION SELECT tenant FROM run_channel
  UNION SELECT tenant FROM schedule
  UNION SELECT tenant FROM send_grant
  UNION SELECT tenant FROM service
  UNION SELECT tenant FROM worker_release
  UNION SELECT tenant FROM dead_letter
  UNION SELECT g ->> 'tenant' FROM principal, jsonb_array_elements(grants) AS g
  UNION ${tenantsIn('data_record')}
  UNION ${tenantsIn('run', 'num_nonnulls(ended_at) > 0')}
  UNION ${tenantsIn('run', 'isfinite(ended_at) IS NULL')}
  UNION ${tenantsIn('send_queue', `kind = 'message'`)}
  UNION ${tenantsIn('send_queue', `kind = 'job'`)}
) AS known
WHERE tenant IS NOT NULL AND NOT EXISTS (SELECT FROM removed_tenant AS r WHERE r.tenant = known.tenant)
ORDER BY tenant COLLATE "C"`,
};

export async function listServedTenants(connection: Connection): Promise<readonly string[]> {
  return (await connection.run<{ tenant: string }>(LIST_SERVED_TENANTS, [])).map(({ tenant }) => tenant);
}
