/**
 * Records the splits of an installation, and lets the database refuse all work during one (`../split/`).
 *
 * Shape: a split is one row, which a physical copy inherits. `sutra split begin` gives the tables a trigger that reads it, and the
 * split's end drops them, so nobody else pays. A writer holds a shared advisory lock, and reads the row once it has that lock.
 * The fence takes the lock exclusively, so each write commits before it or is refused. Ended rows stay, because the copy's fence
 * is lifted only by a look at the old side's row.
 *
 * Rejected: `default_transaction_read_only`, which open sessions ignore. Triggers that always refuse, which could not be lifted
 * in one commit with the removal while anybody reads a table.
 *
 * Locks: `removed_tenant`, for a change of the catalogue only.
 */
export const version = 90;
export const name = '0090-splits';

export const sql = `
CREATE TABLE split (
  id        uuid PRIMARY KEY,
  moving    text[] NOT NULL,
  -- The paths of each tenant's HTTP channels, for removed_tenant.
  paths     jsonb NOT NULL,
  -- The old primary's timeline. A promotion gives the copy another one.
  timeline  integer NOT NULL,
  state     text NOT NULL CHECK (state IN ('closing', 'fenced', 'taken', 'finished', 'aborted')),
  -- Both are set with a side's removal. The id tells one promoted standby from another.
  side      text CHECK (side IN ('old', 'new')),
  copy_id   uuid,
  begun_at  timestamptz NOT NULL DEFAULT now(),
  ended_at  timestamptz,
  CHECK ((ended_at IS NOT NULL) = (state IN ('finished', 'aborted'))),
  CHECK (num_nonnulls(side, copy_id) = CASE WHEN state IN ('taken', 'finished') THEN 2 ELSE 0 END)
);
-- Only one split is under way.
CREATE UNIQUE INDEX split_open ON split ((true)) WHERE ended_at IS NULL;

-- The other side of a split has the tenant.
ALTER TABLE removed_tenant ADD COLUMN has_moved boolean NOT NULL DEFAULT false;

CREATE FUNCTION current_timeline() RETURNS integer LANGUAGE sql AS $$
  SELECT CASE WHEN NOT pg_is_in_recovery() THEN ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::integer END
$$;

-- Class 53, which every release takes for an outage: it loses nothing, and tries again.
CREATE FUNCTION check_split_fence() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF current_setting('sutra.splitting', true) = 'on' THEN RETURN NULL; END IF;
  PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true),
    pg_advisory_xact_lock_shared(1937077410, 1);
  -- An application's snapshot may be older than the fence. That has rewritten this row, so locking it then fails.
  IF current_setting('transaction_isolation') <> 'read committed' THEN PERFORM FROM database_format FOR SHARE; END IF;
  -- A closing split refuses only the claims of deliveries, except on a copy that was promoted too early.
  IF EXISTS (
    SELECT FROM split
    WHERE ended_at IS NULL AND (state <> 'closing' OR TG_ARGV[0] = 'claim' OR timeline <> current_timeline())
  ) THEN
    RAISE EXCEPTION 'the database is fenced for a split, and takes no work'
      USING ERRCODE = '53000', CONSTRAINT = 'split_fence', HINT = 'SUTRA.SPLIT.FENCED: nothing was stored; try again shortly';
  END IF;
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION check_split_fence() FROM PUBLIC;

CREATE OR REPLACE FUNCTION raise_tenant_removed(tenant text) RETURNS integer LANGUAGE plpgsql VOLATILE AS $$
BEGIN
  IF EXISTS (SELECT FROM removed_tenant AS r WHERE r.tenant = $1 AND r.has_moved) THEN
    RAISE EXCEPTION 'the tenant "%" has been removed from this database by a split', tenant
      USING ERRCODE = 'SU410', DETAIL = tenant, CONSTRAINT = 'has_moved', HINT = 'SUTRA.TENANT.MOVED: send to the other side of the split';
  END IF;
  RAISE EXCEPTION 'the tenant "%" has been removed from this database', tenant
    USING ERRCODE = 'SU410', DETAIL = tenant, HINT = 'SUTRA.TENANT.REMOVED: send to the database that has the tenant now';
END
$$;
`;
