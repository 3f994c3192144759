/**
 * What replicas tell each other about streams: who is connected, which worker an instance prefers, and queries in transit.
 *
 * Shape: every row expires, and none is needed after a crash. So the tables are unlogged, and writing them flushes nothing.
 *
 * Rejected: a column of `external_task` for the preferred worker, whose index would be built under a lock; queries as
 * notifications, which carry 8,000 bytes; calls between replicas, which would need their addresses.
 *
 * Locks: `poller`, for a moment.
 */
export const version = 21;
export const name = '0021-streams';

export const sql = `
ALTER TABLE poller ADD COLUMN is_streaming boolean NOT NULL DEFAULT false;

CREATE UNLOGGED TABLE worker_stream (
  id          uuid PRIMARY KEY,
  -- As external_task has it.
  lock_owner  text NOT NULL,
  channels    jsonb NOT NULL,
  queries     jsonb NOT NULL,
  -- Its scope and its release.
  access      jsonb NOT NULL,
  expires_at  timestamptz NOT NULL
) WITH (fillfactor = 50);

-- prefer_workers
CREATE INDEX worker_stream_owner ON worker_stream (lock_owner);

CREATE UNLOGGED TABLE sticky_instance (
  instance_id  uuid PRIMARY KEY,
  lock_owner   text NOT NULL,
  expires_at   timestamptz NOT NULL
);

CREATE UNLOGGED TABLE sticky_task (
  task_id     uuid PRIMARY KEY,
  lock_owner  text NOT NULL,
  expires_at  timestamptz NOT NULL
);

-- read_sticky_tasks, free_sticky_tasks
CREATE INDEX sticky_task_owner ON sticky_task (lock_owner);

CREATE UNLOGGED TABLE worker_query (
  id           uuid PRIMARY KEY,
  name         text NOT NULL,
  tenant       text NOT NULL,
  module       text NOT NULL,
  instance_id  uuid NOT NULL,
  request      text NOT NULL,
  is_taken     boolean NOT NULL DEFAULT false,
  response     text,
  -- The end of the dispatch wait.
  expires_at   timestamptz NOT NULL
);
`;
