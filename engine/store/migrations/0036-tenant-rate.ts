/**
 * The allowance of messages that the replicas share for each tenant (`engine/intake/tenants/message-rate.ts`).
 *
 * Shape: one time is a whole token bucket. Each message moves it ahead by its share of a minute. Only a tenant with a limit
 * has a row.
 *
 * Rejected: counting in each message's commit. A refusal would cost a statement, and batches would wait for each other's rows.
 *
 * Locks: none on existing tables.
 */
export const version = 36;
export const name = '0036-tenant-rate';

export const sql = `
CREATE TABLE tenant_rate (
  tenant   text PRIMARY KEY,
  -- When the tenant has its whole allowance again.
  full_at  timestamptz NOT NULL
) WITH (fillfactor = 50);
`;
