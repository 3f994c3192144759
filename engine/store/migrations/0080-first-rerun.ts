/**
 * The time from which a tenant's instances may have been started by the copies of a rerun (`engine/intake/rerun/causes.ts`).
 *
 * Shape: the time is in the row of the copy's deployment, which outlives retention and erasure, and goes with its tenant.
 *
 * Rejected: a link from each instance to the one that started it. A start through another system would have none.
 *
 * Locks: `deployment`, for a change of the catalogue only.
 */
export const version = 80;
export const name = '0080-first-rerun';

export const sql = `
ALTER TABLE deployment ADD COLUMN first_rerun_at timestamptz;
`;
