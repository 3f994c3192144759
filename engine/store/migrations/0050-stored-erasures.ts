/**
 * Erasures as operations (`../erasure/erasures.ts`), and the fact whether an instance's aliases have fingerprints.
 *
 * Shape: an operation has a row in `erasure` until it is closed. `id` and `data` hash the request as `instance_subject` hashes
 * a value, so a repeated request finds the row after a change of keys too. Such an operation needs format 5.
 * Releases before 0.4.0 register aliases without fingerprints, in any turn. While they may still write, a trigger records that.
 *
 * Rejected: a row for each kept row. The list has a limit, and is always read and merged as a whole.
 *
 * Locks: `operation`, `instance` and `alias`, each for a moment. No row is read.
 */
export const version = 50;
export const name = '0050-stored-erasures';

export const sql = `
ALTER TABLE operation DROP CONSTRAINT operation_action_check,
  ADD CONSTRAINT operation_action_check CHECK (action IN ('retry', 'cancel', 'migrate', 'move', 'erase')) NOT VALID;

CREATE TABLE erasure (
  operation_id  uuid PRIMARY KEY REFERENCES operation (id) ON DELETE CASCADE,
  id            text COLLATE "C" NOT NULL,
  data          text NOT NULL,
  -- The hashes to search for, the position in each table, and the kept rows, as JSON.
  search        text NOT NULL,
  keeps_rows    boolean NOT NULL
);
-- FIND_ERASURE.
CREATE INDEX erasure_request ON erasure (id);

-- Null: the instance is older than this column.
ALTER TABLE instance ADD COLUMN has_key_prints boolean;
ALTER TABLE instance ALTER COLUMN has_key_prints SET DEFAULT true;

CREATE FUNCTION note_missing_print() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('UPDATE %I.instance SET has_key_prints = false WHERE id = $1 AND has_key_prints IS NOT FALSE', TG_TABLE_SCHEMA)
    USING NEW.instance_id;
  RETURN NULL;
END
$$;

DO $$
BEGIN
  IF (SELECT number FROM database_format) < 4 THEN
    -- It is deferred, because a commit may write an alias before its instance.
    CREATE CONSTRAINT TRIGGER note_missing_print AFTER INSERT ON alias INITIALLY DEFERRED FOR EACH ROW
    WHEN (COALESCE(nullif(current_setting('sutra.format', true), '')::integer, 1) < 4) EXECUTE FUNCTION note_missing_print();
  END IF;
END
$$;
`;
