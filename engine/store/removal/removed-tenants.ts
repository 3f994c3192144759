/**
 * Stops a tenant, and admits its name again.
 *
 * T1 One commit stops the tenant. From then on the database refuses its writes, and claims pass over its rows (`check_tenant`).
 * T2 That commit waits for the transactions that have written the tenant's work, so no row appears behind the deletion.
 * T3 It never waits long for a lock, because other tenants' turns queue behind it. It lets go and tries again.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import { isOnlyTenant } from '../catalogue/tenancy.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { returningFirst, returningRows } from '../driver/returning.ts';
import { addGuards, missingAmong, TENANT_GUARDS } from '../maintenance/guards.ts';
import { insertOperation, type OperationOwner } from '../operations/operations.ts';
import { withShortWaits } from '../short-waits.ts';
import { FIRST_POSITION } from './plan.ts';

/** The value is a guess. */
const PATIENCE_MS = 10_000;

export interface RemovedTenant {
  readonly tenant: string;
  readonly operationId: string;
  readonly paths: readonly string[];
  readonly isEmpty: boolean;
  /** The other side of a split has the tenant. */
  readonly hasMoved: boolean;
}

const SELECT_REMOVED = `
SELECT tenant, operation_id AS "operationId", paths, emptied_at IS NOT NULL AS "isEmpty", has_moved AS "hasMoved"
FROM removed_tenant`;

/** Scans the table, which has one row for each removed tenant. */
export const LIST_REMOVED_TENANTS: Statement = {
  name: 'list_removed_tenants',
  text: `${SELECT_REMOVED}\nORDER BY tenant COLLATE "C"`,
};

export const listRemovedTenants = returningRows<RemovedTenant>(LIST_REMOVED_TENANTS);

export const READ_REMOVED_TENANT: Statement = {
  name: 'read_removed_tenant',
  text: `${SELECT_REMOVED}\nWHERE tenant = $1::text`,
};

export const readRemovedTenant = returningFirst<RemovedTenant, [tenant: string]>(READ_REMOVED_TENANT);

export const LOCK_TENANT_WRITERS: Statement = {
  name: 'lock_tenant_writers',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.tenantWriters('$1::text')})`,
};

/** Scans the small tables that it changes. `check_tenant` says why the grants are rewritten. */
export const STOP_TENANT: Statement = {
  name: 'stop_tenant',
  text: `
WITH retired AS (
  UPDATE deployment SET state = 'retired', drained_at = COALESCE(drained_at, now()), retired_at = now()
  WHERE tenant = $1::text AND state <> 'retired'
  RETURNING id
), timers AS (
  DELETE FROM start_timer WHERE deployment_id = ANY (ARRAY(SELECT id FROM retired))
), signals AS (
  DELETE FROM signal_start WHERE tenant = $1::text
), grants AS (
  UPDATE send_grant SET tenant = tenant WHERE tenant = $1::text
)
UPDATE operation SET state = 'cancelled', code = NULL, updated_at = now()
WHERE state IN ('running', 'paused') AND ${isOnlyTenant('scope')}`,
};

export const INSERT_REMOVED_TENANT: Statement = {
  name: 'insert_removed_tenant',
  text: `
INSERT INTO removed_tenant (tenant, operation_id, paths, has_moved)
VALUES ($1::text, $2::uuid, $3::text[], $4::boolean)`,
};

/**
 * Stops the tenant, and returns the id of the operation that deletes its rows. For a removed tenant it is the earlier one.
 * @throws EngineError SUTRA.TENANT.BUSY
 */
export async function stopTenant(
  database: Database,
  tenant: string,
  paths: readonly string[],
  owner: OperationOwner,
): Promise<string> {
  const patience = { until: performance.now() + PATIENCE_MS, refusal: tenantBusy };
  await addGuards(database, await missingAmong(database, TENANT_GUARDS), patience);
  return withShortWaits(database, patience, async (transaction) => {
    await transaction.run(LOCK_TENANT_WRITERS, [tenant]);
    return markRemoved(transaction, { tenant, paths, hasMoved: false }, owner);
  });
}

/** Does the work of `stopTenant`'s commit. The tables must have their guards, and nobody may be writing the tenant's work (T2). */
export async function markRemoved(
  transaction: Connection,
  { tenant, paths, hasMoved }: Pick<RemovedTenant, 'tenant' | 'paths' | 'hasMoved'>,
  owner: OperationOwner,
): Promise<string> {
  const earlier = await readRemovedTenant(transaction, tenant);
  if (earlier !== null) return earlier.operationId;
  const id = newId();
  // The guard of `deployment` would refuse this after the insert.
  await transaction.run(STOP_TENANT, [tenant]);
  await transaction.run(INSERT_REMOVED_TENANT, [tenant, id, paths, hasMoved]);
  // Only those who may remove a tenant see the operation, so its scope has all tenants.
  const scope = [{ tenant: null, module: null, channels: null }];
  const request = JSON.stringify({ filter: { tenant } });
  const operation = { id, action: 'remove-tenant', request, scope, stopWhenFailing: false, ...owner };
  await insertOperation(transaction, operation, { ids: [], nextCursor: FIRST_POSITION });
  return id;
}

function tenantBusy(): EngineError {
  return new EngineError(
    'SUTRA.TENANT.BUSY',
    `the tenant was not removed: a transaction that has written work stayed open for ${PATIENCE_MS / 1000} s. ` +
      'It may be that of an application which has called sutra_send or sutra_enqueue',
  );
}

export const ADMIT_TENANT: Statement = {
  name: 'admit_tenant',
  text: `
DELETE FROM removed_tenant
WHERE tenant = $1::text AND emptied_at IS NOT NULL
RETURNING tenant`,
};

/** @throws EngineError SUTRA.TENANT.NOT_REMOVED, SUTRA.TENANT.NOT_EMPTY */
export async function admitTenant(database: Database, tenant: string): Promise<void> {
  if ((await database.run(ADMIT_TENANT, [tenant])).length > 0) return;
  const removed = await readRemovedTenant(database, tenant);
  if (removed === null)
    throw new EngineError('SUTRA.TENANT.NOT_REMOVED', `no tenant "${tenant}" is removed`, {
      attributes: { tenant },
    });
  const { operationId } = removed;
  const message = `the operation ${operationId} is still deleting the rows of the tenant "${tenant}"`;
  throw new EngineError('SUTRA.TENANT.NOT_EMPTY', message, { attributes: { tenant, operationId } });
}
