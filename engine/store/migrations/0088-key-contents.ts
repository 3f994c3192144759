/**
 * Columns by which a request is compared with the first one that had its idempotency key.
 *
 * Shape: they are null unless a sender chose the key. A row without them, as from release 0.7.0, takes any request for a repeat.
 *
 * Rejected: a note in the inbox, which would double the rows of keyed messages. Also rejected: adding the time to `input_hash`,
 * which a replica of 0.7.0 would then find different in every repeat.
 *
 * Locks: each table for a moment; no row is rewritten.
 */
export const version = 88;
export const name = '0088-key-contents';

export const sql = `
-- The time that the job's producer has asked for, and not the time at which the job is due.
ALTER TABLE run_step ADD COLUMN asked_time text;
ALTER TABLE buffered_message ADD COLUMN content_digest text;
ALTER TABLE inbox ADD COLUMN content_digest text;
`;
