/**
 * Two columns by which operators find and count instances without reading their snapshots.
 *
 * Shape: `business_key` is written once, with the row. `active_elements` lists the ids of the elements that have a token,
 * separated by spaces. It changes in most turns, so no index holds it and those updates stay heap-only. It is null in a
 * row that an earlier release wrote last.
 *
 * Rejected: a table with a row for each token (a delete and an insert in every turn), and reading the snapshots (they
 * are large, and may be encrypted).
 *
 * Locks: adds columns without a default, so `instance` is not rewritten. The index reads the table once, while it is locked.
 */
export const version = 16;
export const name = '0016-instance-search';

export const sql = `
ALTER TABLE instance ADD COLUMN business_key text, ADD COLUMN active_elements text;
-- LIST_INSTANCES by key.
CREATE INDEX instance_business_key ON instance (business_key) WHERE business_key IS NOT NULL;
`;
