/** Refuses a removed tenant's work where no row of it is left for a trigger to see. */
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

/** Builds the query that fails if one of the tenants is removed. */
export const confirmingTenants = (tenants: string): string => `
SELECT raise_tenant_removed(tenant)
FROM removed_tenant
WHERE tenant = ANY (${tenants})`;

/** Scans the removed tenants. */
export const CONFIRM_TENANTS: Statement = { name: 'confirm_tenants', text: confirmingTenants('$1::text[]') };

/** Fails the transaction if one of the tenants is removed. It needs no lock, because its commit keeps no row for the removal to miss. */
export const confirmTenants = returningNothing<[tenants: readonly string[]]>(CONFIRM_TENANTS);

/** Scans the removed tenants, and uses `removed_task_pkey`. */
export const FIND_REMOVED_TASKS: Statement = {
  name: 'find_removed_tasks',
  text: `
SELECT t.task_id AS "taskId", t.tenant, r.has_moved AS "hasMoved"
FROM removed_tenant AS r
CROSS JOIN LATERAL (SELECT tenant, task_id FROM removed_task WHERE tenant = r.tenant AND task_id = ANY ($1::uuid[]) OFFSET 0) AS t`,
};

/** Finds those of the tasks that a worker held when their tenant was removed. */
export const findRemovedTasks = returningRows<
  { readonly taskId: string; readonly tenant: string; readonly hasMoved: boolean },
  [taskIds: readonly string[]]
>(FIND_REMOVED_TASKS);
