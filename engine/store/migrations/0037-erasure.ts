/**
 * What erasure, retention for each process and lost encryption keys need (`../erasure/`).
 *
 * Shape: `instance_subject` hashes a value as `instance_term` does. But it keeps every value that an instance has had, and
 * outlives the instance's row, because history, replies and tasks do. `erased_key` takes over the dedup keys of an erased
 * instance as hashes. `set_aside` has whole rows of other tables as JSON.
 *
 * Rejected: hashed keys in `inbox` itself (every message would be looked up twice; an empty table is asked once for a batch);
 * indexes by instance on `inbox` and `receipt` (every turn would pay for what is rare).
 *
 * Locks: creates tables, and adds a column without a default to `deployment`.
 */
export const version = 37;
export const name = '0037-erasure';

export const sql = `
-- Milliseconds by process id.
ALTER TABLE deployment ADD COLUMN retention jsonb;

CREATE TABLE instance_subject (
  row_id         uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  instance_id    uuid NOT NULL,
  id             text COLLATE "C" NOT NULL,
  tenant         text NOT NULL,
  deployment_id  text NOT NULL,
  data           text NOT NULL,
  -- When the instance's row was deleted.
  gone_at        timestamptz
);
-- FIND_SUBJECT_INSTANCES. The predicate is always true, as that of instance_term_search.
CREATE INDEX instance_subject_search ON instance_subject (id) WHERE id <> '';
-- INSERT_SUBJECTS, PURGE_INSTANCES.
CREATE INDEX instance_subject_instance ON instance_subject (instance_id);
-- PURGE_SUBJECTS.
CREATE INDEX instance_subject_gone ON instance_subject (gone_at) WHERE gone_at IS NOT NULL;

CREATE TABLE erased_key (
  hash         bytea PRIMARY KEY,
  instance_id  uuid NOT NULL,
  received_at  timestamptz NOT NULL
);

CREATE TABLE set_aside (
  id           uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  table_name   text NOT NULL,
  -- The instance or run, if the row has one.
  instance_id  uuid,
  content      jsonb NOT NULL,
  created_at   timestamptz NOT NULL DEFAULT now()
);
-- ERASE_INSTANCE_ROWS.
CREATE INDEX set_aside_instance ON set_aside (instance_id);
`;
