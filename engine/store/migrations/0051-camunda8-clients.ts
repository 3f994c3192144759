/**
 * The short keys of the Camunda 8 API, the versions of its definitions, and the user tasks that have ended.
 *
 * Shape: a key gets its row when an answer first shows it, so an engine without that API writes none, and an old table needs no
 * backfill. An ended user task keeps the columns and indexes of an open one, so one statement lists both. Its title is a
 * payload, so it is kept only once the database has format 5.
 *
 * Rejected: a key that is only computed from the id, because 63 bits of it collide within days on two busy replicas; a key column
 * in each table, which every engine would pay for; reading ended user tasks from the histories, which no index can filter.
 *
 * Locks: `user_task` is read for its definition, and `deployment` is locked until the commit. No row is read.
 */
export const version = 51;
export const name = '0051-camunda8-clients';

export const sql = `
CREATE TABLE camunda_key (
  short_key    bigint PRIMARY KEY CHECK (short_key >= 0),
  long_key     numeric NOT NULL UNIQUE,
  -- The instance or run that the key belongs to. Both columns are null for a definition, whose key is kept for ever.
  instance_id  uuid,
  checked_at   timestamptz,
  CHECK ((instance_id IS NULL) = (checked_at IS NULL))
);
-- PURGE_CAMUNDA_KEYS.
CREATE INDEX camunda_key_checked ON camunda_key (checked_at);

-- The key "versions" of the package, so that a version is found without compiling every deployment. A deletion adds "isDeleted".
ALTER TABLE deployment ADD COLUMN versions jsonb;

CREATE TABLE ended_user_task (
  LIKE user_task INCLUDING INDEXES,
  -- Null: it was cancelled, or the request named no user while authentication was off.
  completed_by  text,
  outcome       text NOT NULL CHECK (outcome IN ('completed', 'canceled')),
  ended_at      timestamptz NOT NULL
);
-- A clerk's list of completed tasks.
CREATE INDEX ended_user_task_completer ON ended_user_task (completed_by, ended_at, id);
-- The list in the order of the ends, and PURGE_ENDED_USER_TASKS.
CREATE INDEX ended_user_task_ended ON ended_user_task (ended_at, id);
`;
