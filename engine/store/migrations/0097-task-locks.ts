/**
 * Lets one loop find the expired locks of all tasks, also of those whose rows have no terms.
 *
 * Shape: `external_task_lock` replaces an index that had only the tasks with stored terms. Every withdrawn task had a contract as far
 * as a late report is concerned, so `receipt` no longer says so.
 *
 * Rejected: writing the default terms into the rows that lack them, which reads and rewrites a table that may be large.
 *
 * Locks: `receipt`, for a change of the catalogue only. The index is built after the commit.
 */
export const version = 97;
export const name = '0097-task-locks';
export const change =
  'Every task has a contract. A stored task without one has the default terms, under which an expired lock uses no attempt.';

export const sql = `
ALTER TABLE receipt DROP COLUMN has_contract;
`;

export const indexes = {
  // DUE_LOST_LOCKS, NEXT_LOCK_EXPIRY.
  external_task_lock: 'external_task (visible_at) WHERE lock_owner IS NOT NULL',
};

export const replacedIndexes = ['external_task_expiry'];
