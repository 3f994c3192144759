/**
 * The values at `searchable` paths, with their types, for searches by range and for reports.
 *
 * Shape: a row for each value, written and deleted with the hashes in `instance_term`. Equal items of a list have a row each, so
 * that sums are right. The values are readable. So a hidden one has no row, and under encryption only those have one whose path
 * the package declares plain. A backfill writes the rows of the instances that are already stored.
 *
 * Rejected: a column for each path, which would make a deployment change the schema; and an index on `text_value`, which cannot
 * hold a long string. A search for an equal value uses the hashes.
 *
 * Locks: creates a table, and adds a column without a default to `deployment`.
 */
export const version = 114;
export const name = '0114-searchable-values';

export const sql = `
ALTER TABLE deployment ADD COLUMN plain_paths text[];

CREATE TABLE searchable_value (
  instance_id    uuid NOT NULL,
  -- Counts the rows of the instance.
  ordinal        integer NOT NULL,
  path           text NOT NULL,
  tenant         text NOT NULL,
  -- The package declares the path plain. Under encryption no other row counts, and "sutra db rekey" deletes those.
  is_plain       boolean NOT NULL DEFAULT false,
  -- Only a running sub-process or called process has the value. A search finds it, but a report would count it twice.
  is_inner       boolean NOT NULL DEFAULT false,
  -- A string, or the ISO 8601 form of a date, a time or a duration.
  text_value     text,
  number_value   numeric,
  -- The instant that text_value names, if it names one.
  time_value     timestamptz,
  boolean_value  boolean,
  -- DELETE_TERMS, PURGE_INSTANCES, DELETE_READABLE_VALUES.
  PRIMARY KEY (instance_id, ordinal),
  CONSTRAINT searchable_value_type CHECK (num_nonnulls(text_value, number_value, boolean_value) = 1)
);
-- The searches in searchable/value-ranges.ts.
CREATE INDEX searchable_value_number ON searchable_value (tenant, path, number_value, instance_id) WHERE number_value IS NOT NULL;
CREATE INDEX searchable_value_time ON searchable_value (tenant, path, time_value, instance_id) WHERE time_value IS NOT NULL;

INSERT INTO backfill (name, format) SELECT 'searchable-values', 9 WHERE EXISTS (SELECT FROM deployment WHERE searchable IS NOT NULL);
`;
