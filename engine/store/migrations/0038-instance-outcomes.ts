/**
 * Two facts that lists filter by, and that only encrypted columns had: in which called instance an incident is, and whether
 * a terminated instance reached a terminate end event or was cancelled.
 *
 * Shape: both columns are written by rare commits only, so the statements of an ordinary turn do not change.
 *
 * Rejected: a status of its own for a cancellation. Running replicas and clients know four.
 *
 * Locks: adds columns without defaults, so the tables are locked for a moment and not rewritten.
 */
export const version = 38;
export const name = '0038-instance-outcomes';

export const sql = `
-- Null or 0: the root.
ALTER TABLE incident ADD COLUMN call_id integer;
-- Null: it was not, or an earlier release ended it.
ALTER TABLE instance ADD COLUMN is_terminated_by_model boolean;
`;
