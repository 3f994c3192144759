/**
 * The index of the values at the paths that packages declare `searchable`.
 *
 * Shape: a row for each instance, path and value, written in the commit that changes the value. As in `instance_value`, `id`
 * is the keyed hash of `data`, so `sutra db rekey` can compute it again. The hash is keyed for the tenant and not for the
 * instance, because a search must know it beforehand. `deployment.searchable` says whose instances have rows.
 *
 * Rejected: a GIN index on the snapshots (every turn of every package would pay, and they may be encrypted); rows of `alias`
 * (they are stored in clear, route messages, and go when the instance ends).
 *
 * Locks: creates a table, and adds a column without a default to `deployment`.
 */
export const version = 28;
export const name = '0028-searchable';

export const sql = `
ALTER TABLE deployment ADD COLUMN searchable text[];

CREATE TABLE instance_term (
  instance_id  uuid NOT NULL,
  id           text COLLATE "C" NOT NULL,
  tenant       text NOT NULL,
  -- The SHA-256 of tenant, path and value, as base64url.
  data         text NOT NULL,
  -- DELETE_TERMS, PURGE_INSTANCES, MEASURE_CANDIDATES.
  PRIMARY KEY (instance_id, id)
);
-- LIST_INDEXED_IDS. The predicate is always true. It keeps statements that ask by owner from reading this index whole.
CREATE INDEX instance_term_search ON instance_term (id, instance_id) WHERE id <> '';
`;
