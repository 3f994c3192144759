/** Tracks how much of their limits tenants have used. */
import type { Statement } from './driver/database.ts';
import { returningOne, returningRows } from './driver/returning.ts';

/**
 * Charges tenants' rate limits, locking rows in name order to avoid deadlocks. It deletes rows whose allowance has long been
 * full.
 */
export const SPEND_ALLOWANCES: Statement = {
  name: 'spend_allowances',
  text: `
WITH forgotten AS (
  DELETE FROM tenant_rate
  WHERE tenant IN (
    SELECT tenant FROM tenant_rate WHERE full_at < now() - interval '1 hour' AND tenant <> ALL ($1::text[]) FOR UPDATE SKIP LOCKED
  )
)
INSERT INTO tenant_rate (tenant, full_at)
SELECT tenant, now() + cost_ms * interval '1 millisecond'
FROM unnest($1::text[], $2::float8[]) AS spent (tenant, cost_ms)
ORDER BY tenant
ON CONFLICT (tenant) DO UPDATE SET full_at = greatest(tenant_rate.full_at, now()) + (excluded.full_at - now())
RETURNING tenant, (extract(epoch FROM full_at - now()) * 1000)::float8 AS "fullInMs"`,
};

export const spendAllowances = returningRows<
  { readonly tenant: string; readonly fullInMs: number },
  [tenants: readonly string[], costsMs: readonly number[]]
>(SPEND_ALLOWANCES);

/** Uses `instance_live_by_process`, so it reads no instance of another tenant. */
export const COUNT_TENANT_INSTANCES: Statement = {
  name: 'count_tenant_instances',
  text: `
SELECT count(*)::integer AS count
FROM instance
WHERE ended_at IS NULL AND deployment_id = ANY (ARRAY(SELECT id FROM deployment WHERE tenant = $1::text))`,
};

export const countTenantInstances = returningOne<{ readonly count: number }, [tenant: string]>(
  COUNT_TENANT_INSTANCES,
);
