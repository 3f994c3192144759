/**
 * Messages that come before an instance waits for them, and a function that raises a write conflict.
 *
 * Shape: a buffered message is one row, stored as it arrived. A check is a request to try the messages that have one
 * lookup key. The commit that buffers a message inserts a check, and so does the commit that opens a wait. A check is
 * handled after its commit, so when the two commits race, the check of the later one sees both.
 *
 * Rejected: a lock per key that both commits take (every wait would cost a round trip more, and a wide multi-instance
 * activity would fill the server's lock table); a "due" flag on the message (a wait cannot flag a row that is not
 * committed yet).
 *
 * Locks: creates tables and a function only. An engine of schema 10 that is still running uses none of them.
 *
 * Also `deployment.edition`, the edition of the rules by which a deployment's files are compiled (definitions/edition.ts). Its
 * default is 1, the edition of everything that the previous release has stored or stores during a rolling upgrade. Rejected:
 * storing the compiled model, which would make its whole shape a stored format. Adding the column locks `deployment` for a
 * moment and rewrites no row.
 */
export const version = 11;
export const name = '0011-message-buffer';

export const sql = `
ALTER TABLE deployment ADD COLUMN edition integer NOT NULL DEFAULT 1 CHECK (edition >= 1);

CREATE TABLE buffered_message (
  id               uuid PRIMARY KEY,
  -- The order of arrival.
  position         bigint GENERATED ALWAYS AS IDENTITY,
  tenant           text NOT NULL,
  -- Empty for a Camunda 8 publication, which is for every module of the tenant.
  module           text NOT NULL,
  channel          text NOT NULL,
  -- Digests (engine/turns/buffer-keys.ts). The first one names the message's queue; the others are what waits look for.
  lookup_keys      text[] NOT NULL CHECK (cardinality(lookup_keys) >= 2),
  -- The values that it is correlated by, for operators.
  correlation_keys text[] NOT NULL,
  dedup_key        text,
  -- JSON. text, not jsonb: nothing but the engine reads it.
  headers          text NOT NULL,
  content_type     text,
  body             bytea NOT NULL,
  -- Of a publication: the processes that it may start, and those that have received it.
  may_start        text[] NOT NULL,
  received_by      text[] NOT NULL,
  -- It becomes a dead letter when it expires.
  is_dead_lettered boolean NOT NULL,
  created_at       timestamptz NOT NULL DEFAULT now(),
  expires_at       timestamptz NOT NULL,
  -- When it is tried again without a check. Null once a process has received it.
  recheck_at       timestamptz,
  CHECK (module = '' OR (may_start = '{}' AND received_by = '{}')),
  CHECK ((recheck_at IS NULL) = (received_by <> '{}'))
) WITH (fillfactor = 90, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
-- READ_BUFFER_QUEUES, READ_BUFFER_HEADS, TAKE_BUFFER_CHECKS. No pending list: every look-up would have to read it.
CREATE INDEX buffered_message_lookup ON buffered_message USING gin (lookup_keys) WITH (fastupdate = off);
-- FIND_BUFFERED_DUPLICATES; decides when two commits race.
CREATE UNIQUE INDEX buffered_message_dedup ON buffered_message (tenant, module, channel, dedup_key)
  WHERE dedup_key IS NOT NULL;
-- DELETE_EXPIRED_MESSAGES.
CREATE INDEX buffered_message_expiry ON buffered_message (expires_at);
-- READ_BUFFER_ROOM, COUNT_BUFFERED_MESSAGES.
CREATE INDEX buffered_message_waiting ON buffered_message (position) WHERE recheck_at IS NOT NULL;
-- RECHECK_BUFFERED_MESSAGES.
CREATE INDEX buffered_message_recheck ON buffered_message (recheck_at) WHERE recheck_at IS NOT NULL;

CREATE TABLE buffer_check (
  -- TAKE_BUFFER_CHECKS, FINISH_BUFFER_CHECKS.
  id          bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  lookup_key  text NOT NULL,
  created_at  timestamptz NOT NULL DEFAULT now()
) WITH (autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 2000,
        autovacuum_vacuum_cost_delay = 0);

-- Fails a statement whose guard does not hold, so that a COMMIT sent right behind it is not executed.
-- VOLATILE: the planner must not call it ahead of the CASE that guards it.
CREATE FUNCTION raise_write_conflict() RETURNS integer LANGUAGE plpgsql VOLATILE AS $$
BEGIN
  RAISE EXCEPTION 'a row changed after the engine had read it; the engine runs the turn again'
    USING ERRCODE = 'SU001';
END
$$;
`;
