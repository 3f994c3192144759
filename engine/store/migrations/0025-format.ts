/**
 * The database's format number, the replicas that use the database, and the backfills that are still to do (`../format/`).
 *
 * Shape: a migration that brings a format calls `guard_writes`, which gives tables a trigger that refuses the writes of a
 * replica that is older than the number. The trigger's condition passes over replicas of the newest format, so no function
 * runs for them. It never refuses a session that is no replica's.
 *
 * Rejected: relying on heartbeats alone. A frozen replica misses them, and writes before it reads the number again.
 *
 * Locks: creates tables and functions only.
 */
export const version = 25;
export const name = '0025-format';

export const sql = `
CREATE TABLE database_format (
  is_only_row  boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
  number       integer NOT NULL CHECK (number >= 1)
);
INSERT INTO database_format (number) VALUES (3);

CREATE TABLE replica (
  id       uuid PRIMARY KEY,
  host     text NOT NULL,
  pid      integer NOT NULL,
  release  text NOT NULL,
  -- It reads every format up to this one.
  format   integer NOT NULL,
  seen_at  timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE backfill (
  name        text PRIMARY KEY,
  -- Replicas below this format write rows that need it. Passes repeat until the database has reached it.
  format      integer NOT NULL,
  -- Where the pass under way has got to. Null: none is under way.
  after_id    uuid,
  -- Rows that have not changed since then are filled.
  since       timestamptz NOT NULL DEFAULT 'epoch',
  -- The value of since after the pass under way.
  next_since  timestamptz NOT NULL DEFAULT 'epoch',
  -- The pass under way is the last.
  is_last     boolean NOT NULL DEFAULT false,
  due_at      timestamptz NOT NULL DEFAULT now(),
  created_at  timestamptz NOT NULL DEFAULT now()
);

-- The format of the replica that is writing. Null: the session is no replica's.
CREATE FUNCTION writer_format(schema_name text) RETURNS integer LANGUAGE sql AS $$
  SELECT nullif(current_setting('sutra.format', true), '')::integer
$$;

-- Has the owner's rights, so an operator's role needs none on database_format. Every release takes class 53 for an outage and
-- answers 503, so senders and workers try again, and reach another replica.
CREATE FUNCTION check_format() RETURNS trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  known integer;
  needed integer;
BEGIN
  EXECUTE format('SELECT %1$I.writer_format(%1$L), number FROM %1$I.database_format', TG_TABLE_SCHEMA) INTO known, needed;
  IF known < needed THEN
    RAISE EXCEPTION 'this replica may no longer write: it knows format %, and the database has format %. Stop it', known, needed
      USING ERRCODE = '53000';
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION guard_writes(newest_format integer, table_names text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  table_name text;
BEGIN
  FOREACH table_name IN ARRAY table_names LOOP
    EXECUTE format('DROP TRIGGER IF EXISTS check_format ON %I', table_name);
    EXECUTE format('CREATE TRIGGER check_format BEFORE INSERT OR UPDATE OR DELETE ON %I FOR EACH STATEMENT
      WHEN (current_setting(''sutra.format'', true) IS DISTINCT FROM %L) EXECUTE FUNCTION check_format()',
      table_name, newest_format);
  END LOOP;
END
$$;
`;
