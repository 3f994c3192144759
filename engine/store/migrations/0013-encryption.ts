/**
 * Which encryption keys are in use, and a guard against replicas that lack one.
 *
 * Shape: one row. Its marker begins every encrypted value, and is random so that no data stored earlier can begin with it. A
 * session names its keys in the setting `sutra.encryption_keys`; a trigger on each table with payloads refuses its writes
 * unless they fit. That also stops replicas of release 0.1.0, which name none. The triggers are created when the first key is
 * used, so a database without encryption does not pay for them. A row in `encryption_guard` creates one with the owner's
 * rights, because the engine's role need not own the tables.
 *
 * Rejected: replicas that poll this row (one that is paused or old would still claim tasks that it cannot read); a flag
 * column in each table (SQL copies values between tables, and one row may have values under different keys).
 *
 * Locks: creates tables and functions only.
 */
export const version = 13;
export const name = '0013-encryption';

export const sql = `
CREATE TABLE encryption (
  is_only_row  boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
  marker       uuid NOT NULL DEFAULT gen_random_uuid(),
  -- Counts the changes of this row.
  revision     integer NOT NULL DEFAULT 0,
  -- Keys as "id:fingerprint"; "none" stands for no encryption. Stored values may need these.
  needed       text[] NOT NULL DEFAULT '{}',
  -- Replicas may write with these.
  writable     text[] NOT NULL DEFAULT '{none}',
  -- "sutra db rekey" has ended writing with these.
  retired      text[] NOT NULL DEFAULT '{}',
  -- False once "sutra db rekey" has encrypted every payload.
  has_plain    boolean NOT NULL DEFAULT true
);
INSERT INTO encryption DEFAULT VALUES;

CREATE TABLE encryption_guard (
  table_name  text PRIMARY KEY
);

-- Class 53, which every release takes for an outage: it loses nothing, and tries again.
CREATE FUNCTION check_encryption_keys() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  held text[] := string_to_array(coalesce(nullif(current_setting('sutra.encryption_keys', true), ''), 'none'), ',');
  problem text;
BEGIN
  IF held = '{any}' THEN RETURN NULL; END IF;
  SELECT coalesce(
    'this replica lacks the encryption key ' || (
      SELECT string_agg(split_part(label, ':', 1), ', ') FROM unnest(e.needed) AS label WHERE label <> ALL (held)),
    'this replica writes with an encryption key that is retired')
  INTO problem
  FROM encryption AS e
  WHERE NOT (held @> e.needed AND held[1] = ANY (e.writable));
  IF FOUND THEN
    RAISE EXCEPTION '%', problem USING ERRCODE = '53000', CONSTRAINT = 'encryption_keys';
  END IF;
  RETURN NULL;
END
$$;

CREATE FUNCTION create_encryption_guard() RETURNS trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE format(
    'CREATE TRIGGER encryption_keys BEFORE INSERT OR UPDATE OR DELETE ON %1$I.%2$I
     FOR EACH STATEMENT EXECUTE FUNCTION %1$I.check_encryption_keys()',
    TG_TABLE_SCHEMA, NEW.table_name);
  RETURN NULL;
EXCEPTION WHEN duplicate_object THEN
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION create_encryption_guard() FROM PUBLIC;
CREATE TRIGGER create_guard AFTER INSERT ON encryption_guard FOR EACH ROW EXECUTE FUNCTION create_encryption_guard();
`;
