/**
 * Pauses of schedules and timer starts, and the limit of what the engine knows about their past times.
 *
 * Shape: a paused schedule has no due time, and a paused process has no row in `start_timer`, so the loops need no condition.
 * A time that has run has a key in the inbox. When that key goes, a trigger notes the time. So a later time without a key has
 * not run, whatever the retention is or was. Older replicas write no keys, so this holds only since format 8.
 *
 * Rejected: comparing a time with the retention, which may have been shorter, and would put every long pause in doubt.
 *
 * Locks: `inbox`, `schedule` and `database_format`, for a change of the catalogue only.
 */
export const version = 86;
export const name = '0086-paused-times';

/** The functions have the owner's rights, because the role of an older replica may have none on the new table. */
const AS_OWNER = `RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp`;
const SET_PATH = `PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);`;
const KEEP_LATEST = `ON CONFLICT (tenant, module, name) DO UPDATE SET until_ms = GREATEST(forgotten_time.until_ms, excluded.until_ms)`;

export const sql = `
-- The last pause. It lasts while resumed_at is null.
ALTER TABLE schedule ADD COLUMN paused_at timestamptz, ADD COLUMN resumed_at timestamptz;

CREATE TABLE start_pause (
  tenant      text NOT NULL,
  module      text NOT NULL,
  process_id  text NOT NULL,
  paused_at   timestamptz NOT NULL,
  resumed_at  timestamptz,
  PRIMARY KEY (tenant, module, process_id)
);

CREATE TABLE forgotten_time (
  tenant    text NOT NULL,
  module    text NOT NULL,
  -- 'process/<id>' or 'schedule/<name>'. All deleted schedules share 'schedule/', so that their names do not pile up.
  name      text NOT NULL,
  -- The latest time whose key has been deleted.
  until_ms  bigint NOT NULL,
  PRIMARY KEY (tenant, module, name)
);

CREATE FUNCTION forget_time() ${AS_OWNER} AS $$
DECLARE
  owner_name text := substring(OLD.channel FROM '^/times/[^/]+/(.*)$');
BEGIN
  ${SET_PATH}
  IF EXISTS (SELECT FROM removed_tenant WHERE tenant = OLD.tenant) THEN RETURN NULL; END IF;
  IF starts_with(owner_name, 'schedule/') AND NOT EXISTS (
    SELECT FROM schedule WHERE tenant = OLD.tenant AND module = OLD.module AND name = split_part(owner_name, '/', 2)
  ) THEN
    owner_name := 'schedule/';
  END IF;
  INSERT INTO forgotten_time VALUES (OLD.tenant, OLD.module, owner_name, split_part(OLD.channel, '/', 3)::bigint)
  ${KEEP_LATEST};
  RETURN NULL;
END
$$;

CREATE FUNCTION forget_schedule() ${AS_OWNER} AS $$
BEGIN
  ${SET_PATH}
  WITH own AS (
    DELETE FROM forgotten_time WHERE tenant = OLD.tenant AND module = OLD.module AND name = 'schedule/' || OLD.name
    RETURNING until_ms
  )
  INSERT INTO forgotten_time SELECT OLD.tenant, OLD.module, 'schedule/', until_ms FROM own
  ${KEEP_LATEST};
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION forget_time, forget_schedule FROM PUBLIC;

CREATE TRIGGER forget_time AFTER DELETE ON inbox FOR EACH ROW WHEN (starts_with(OLD.channel, '/times/')) EXECUTE FUNCTION forget_time();
CREATE TRIGGER forget_schedule AFTER DELETE ON schedule FOR EACH ROW EXECUTE FUNCTION forget_schedule();

-- Null: the database was created with format 8, or has not reached it.
ALTER TABLE database_format ADD COLUMN format_8_at timestamptz;
-- The start of the last hold. The database may have been restored then, and lack the runs after its backup.
ALTER TABLE database_format ADD COLUMN held_at timestamptz;
UPDATE database_format SET format_8_at = now()
WHERE number >= 8 AND (SELECT applied_at FROM schema_migration WHERE version = 1) <> now();

CREATE FUNCTION note_format_8() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.format_8_at := clock_timestamp();
  RETURN NEW;
END
$$;

CREATE TRIGGER note_format_8 BEFORE UPDATE ON database_format FOR EACH ROW WHEN (OLD.number < 8 AND NEW.number >= 8)
EXECUTE FUNCTION note_format_8();
`;
