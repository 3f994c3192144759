/**
 * The index by which tasks are fetched, in the order of bytes.
 *
 * Shape: as before, but deployment and channel have the collation "C". Nobody needs them in a language's order, and with many
 * channels each step through the index compared unequal names by the database's locale: a third of a look-up. A statement that
 * is to use the index says `COLLATE "C"`.
 *
 * Rejected: that collation for the columns (joins would take it along, and lose the indexes of the other tables).
 *
 * Locks: nothing reads or writes `external_task` while the index is built. The statements of the engine before give the same
 * answers without it, by reading the table.
 */
export const version = 10;
export const name = '0010-fetch-by-bytes';

export const sql = `
DROP INDEX external_task_fetch;
CREATE INDEX external_task_fetch
  ON external_task (deployment_id COLLATE "C", channel COLLATE "C", priority DESC, visible_at, id)
  WHERE state = 'open' AND NOT held;
`;
