/** Reads what an administrator should know before a tenant is removed or admitted. */
import { causeOf, codeOf, STATEMENT_TIMEOUT } from '../driver/connection-errors.ts';
import type { Database, Statement } from '../driver/database.ts';
import { onlyRow, returningOne, returningRows } from '../driver/returning.ts';
import { SET_SETTINGS } from '../driver/session-settings.ts';
import { WALKS, type Walk } from './plan.ts';

/** All counts together take about this long at most, well before proxies and clients give up. Each gets at least the second value. */
const MAX_COUNT_MS = 20_000;
const MIN_TABLE_MS = 500;

/** Scans the small tables. Every instance has a deployment, and every job has one or a generated channel. */
export const HAS_TENANT: Statement = {
  name: 'has_tenant',
  text: `
SELECT EXISTS (SELECT FROM removed_tenant WHERE tenant = $1::text)
  OR EXISTS (SELECT FROM deployment WHERE tenant = $1::text)
  OR EXISTS (SELECT FROM run_channel WHERE tenant = $1::text)
  OR EXISTS (SELECT FROM send_grant WHERE tenant = $1::text)
  OR EXISTS (SELECT FROM service WHERE tenant = $1::text)
  OR EXISTS (SELECT FROM worker_release WHERE tenant = $1::text)
  OR EXISTS (SELECT FROM principal WHERE grants @> jsonb_build_array(jsonb_build_object('tenant', $1::text)))
  OR (SELECT tenant FROM data_record WHERE tenant >= $1::text ORDER BY tenant LIMIT 1) IS NOT DISTINCT FROM $1::text
  OR EXISTS (SELECT FROM run WHERE tenant = $1::text AND num_nonnulls(ended_at) > 0)
  OR EXISTS (SELECT FROM run WHERE tenant = $1::text AND isfinite(ended_at) IS NULL)
  OR EXISTS (SELECT FROM send_queue WHERE kind IN ('message', 'job') AND tenant = $1::text)
  OR EXISTS (SELECT FROM dead_letter WHERE tenant = $1::text) AS "isKnown"`,
};

export const hasTenant = returningOne<{ readonly isKnown: boolean }, [tenant: string]>(HAS_TENANT);

/** Counts the tenant's rows by kind. A kind is null if its count ran out of time. */
export async function countTenant(
  database: Database,
  tenant: string,
): Promise<Record<string, number | null>> {
  const until = performance.now() + MAX_COUNT_MS;
  const counts: Record<string, number | null> = {};
  for (const walk of WALKS) {
    if (walk.countedAs === undefined) continue;
    const before = counts[walk.countedAs];
    const count = await countRows(database, walk, tenant, Math.max(until - performance.now(), MIN_TABLE_MS));
    counts[walk.countedAs] = count === null || before === null ? null : (before ?? 0) + count;
  }
  return counts;
}

async function countRows(
  database: Database,
  { table, where }: Walk,
  tenant: string,
  ms: number,
): Promise<number | null> {
  const text = `SELECT count(*) AS count FROM ${table} AS m WHERE ${where}`;
  try {
    return await database.transaction(async (transaction) => {
      const values = [String(Math.round(ms)), 'on'];
      await transaction.run(SET_SETTINGS, [['statement_timeout', 'enable_seqscan'], values, true]);
      return onlyRow(await transaction.run<{ count: number }>({ name: '', text }, [tenant])).count;
    });
  } catch (error) {
    if (codeOf(causeOf(error)) === STATEMENT_TIMEOUT) return null;
    throw error;
  }
}

/** Scans both tables. */
export const LIST_TENANT_GRANTEES: Statement = {
  name: 'list_tenant_grantees',
  text: `
SELECT 'principal' AS kind, name FROM principal WHERE grants @> jsonb_build_array(jsonb_build_object('tenant', $1::text))
UNION
SELECT 'database role', role_name FROM send_grant WHERE tenant = $1::text
ORDER BY kind DESC, name`,
};

/** Lists the principals and database roles whose grants name the tenant. */
export const listGrantees = returningRows<{ readonly kind: string; readonly name: string }, [tenant: string]>(
  LIST_TENANT_GRANTEES,
);
