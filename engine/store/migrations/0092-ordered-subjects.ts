/**
 * Orders the keys of `instance_subject` by time. It has a row for each correlation key of each kept instance. With random keys,
 * nearly each new row changed another page of the index, which after a checkpoint goes into the WAL as a whole.
 *
 * Shape: the default puts the time in milliseconds in front of a random UUID, so older releases write such keys too.
 *
 * Rejected: a sequence, which a copy by logical replication leaves behind.
 *
 * Locks: `instance_subject`, for a moment. No row is read.
 */
export const version = 92;
export const name = '0092-ordered-subjects';

export const sql = `
ALTER TABLE instance_subject ALTER COLUMN row_id SET DEFAULT (
  lpad(to_hex((date_part('epoch', now()) * 1000)::bigint), 12, '0') || substr(gen_random_uuid()::text, 14))::uuid;
`;
