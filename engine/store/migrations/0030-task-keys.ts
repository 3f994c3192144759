/**
 * What each concurrency key has used of its limits.
 *
 * Shape: as `service`, for one key. A row lists the tasks that were handed out for the key, and counts the hand-outs of the
 * last minute. Claims write it under the lock of the service's row. The tasks are found by `external_task_fair`.
 *
 * Rejected: an index of locked tasks by key, which every write of every task would pay for; and holding a key's tasks until
 * one ends, which every way of ending a task would have to undo.
 *
 * Locks: creates a table only.
 */
export const version = 30;
export const name = '0030-task-keys';

export const sql = `
CREATE TABLE task_key (
  -- The id of the service, and the channel's name without its version.
  scope         text COLLATE "C" NOT NULL,
  -- The hash that its tasks have as their fairness key.
  key           text COLLATE "C" NOT NULL,
  task_ids      uuid[] NOT NULL,
  -- For each second with hand-outs: the time of the last one, and their number.
  start_times   timestamptz[] NOT NULL,
  start_counts  integer[] NOT NULL,
  used_at       timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (scope, key)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
`;
