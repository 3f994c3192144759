/**
 * Revisions of records, for `expect="unchanged"`, and the tables of a deployment's declared stores.
 *
 * Shape: older replicas raise no revision, but only deployments of format 3 ask for one. `store_tables` lists pairs of a
 * store's name and its table, so a replica needs none of a store's credentials to run turns.
 *
 * Rejected: `updated_at` alone as the revision. The turns of one commit share it.
 *
 * Locks: both tables for a moment. Neither is rewritten.
 */
export const version = 39;
export const name = '0039-data-stores';

export const sql = `
ALTER TABLE data_record ADD COLUMN rev bigint NOT NULL DEFAULT 1;
ALTER TABLE deployment ADD COLUMN store_tables jsonb;
`;
