/**
 * Lets an attempt keep the masked form of an error code that quotes a secret.
 *
 * Rejected: masking `error_code` itself. Older replicas hand that column to the flow's handler.
 *
 * Locks: `task_attempt`, for a change of the catalogue only.
 */
export const version = 76;
export const name = '0076-shown-codes';

export const sql = `
ALTER TABLE task_attempt ADD COLUMN shown_code text;
`;
