/**
 * Lets every purge walk through its expired rows in the order of their age, and records how far it has come.
 *
 * Shape: B-tree indexes replace the block range indexes of `inbox` and `receipt`. Once such a table reuses its pages, every block
 * range has held an old row, and a range never forgets its oldest time. Each batch then read the table from its start. The new
 * entries go to the end of their index, and the rows of one commit share one key.
 *
 * Rejected: a walk over all pages in each sweep, which reads a week of rows to delete an hour of them; partitions by time, with
 * which a dedup key could not be unique.
 *
 * Locks: none.
 */
export const version = 46;
export const name = '0046-purges';

export const sql = `
CREATE TABLE purge_progress (
  table_name  text PRIMARY KEY,
  -- The purge has passed all rows that had expired at this time.
  done_until  timestamptz NOT NULL
);
`;

export const indexes = {
  // PURGE_INCIDENTS.
  incident_resolved: 'incident (resolved_at) WHERE resolved_at IS NOT NULL',
  // PURGE_ERASED_KEYS.
  erased_key_expiry: 'erased_key (received_at)',
  // LOCK_IDLE_RUNS. The predicate means `ended_at IS NULL`, in words that no other index of the table matches.
  run_idle: 'run (created_at) WHERE num_nonnulls(ended_at) = 0',
  // PURGE_RECEIPTS.
  receipt_expiry: 'receipt (created_at)',
  // PURGE_INBOX.
  inbox_expiry: 'inbox (received_at)',
};

export const replacedIndexes = ['receipt_created', 'inbox_received'];
