/**
 * Lets an export go on from a cursor without missing an instance (`../export`).
 *
 * Shape: `export_horizon` gets its one row from the first export, so that copies of an empty database differ in `database_id`.
 * `deleted_end` has the last end that retention has deleted, for each process. A writer changes a row that nobody has locked, or
 * adds one, so it never waits. A process thus has as many rows as it ever had writers at once.
 *
 * Rejected: the start of the oldest open transaction, which PostgreSQL hides from other roles. A transaction id on each instance,
 * which needs another index and means nothing after a restore. A row for each deleted instance, which would never stop growing.
 *
 * Locks: creates tables only.
 */
export const version = 116;
export const name = '0116-exports';

export const sql = `
CREATE TABLE export_horizon (
  is_only_row  boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
  database_id  uuid NOT NULL DEFAULT gen_random_uuid(),
  -- No instance gets an earlier end from now on.
  at           timestamptz NOT NULL
) WITH (fillfactor = 10);

CREATE TABLE deleted_end (
  tenant      text NOT NULL,
  module      text NOT NULL,
  process_id  text NOT NULL,
  id          uuid NOT NULL,
  count       bigint NOT NULL,
  -- The last of the deleted instances, in the order of an export.
  ended_at    timestamptz NOT NULL,
  last_id     uuid NOT NULL,
  PRIMARY KEY (tenant, module, process_id, id)
) WITH (fillfactor = 20);
`;
