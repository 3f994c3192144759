/**
 * Lets the database refuse the work of a removed tenant, whatever a replica or an application still believes (`../removal/`).
 *
 * Shape: a row of `tenant_guard` gives its table a trigger, with the owner's rights. The first removal inserts those rows, so
 * nobody else pays for the triggers. A writer holds a shared advisory lock of its tenant, and looks the tenant up once it has that
 * lock. A removal takes the lock exclusively, so each write commits before it or is refused.
 *
 * Rejected: a check in each statement, which every installation would pay for. Deleting the tenant's grants to send, which would
 * lead a role that names no tenant to another one's channel.
 *
 * Locks: `operation`, for a moment. No row is read.
 */
export const version = 68;
export const name = '0068-removed-tenants';

export const sql = `
ALTER TABLE operation DROP CONSTRAINT operation_action_check,
  ADD CONSTRAINT operation_action_check
    CHECK (action IN ('retry', 'cancel', 'migrate', 'move', 'erase', 'remove-tenant')) NOT VALID;

CREATE TABLE removed_tenant (
  tenant        text PRIMARY KEY,
  -- The operation that deletes its rows. Retention deletes the operation, and this row stays.
  operation_id  uuid NOT NULL,
  -- The paths of its HTTP channels, so that their senders are told why they are refused.
  paths         text[] NOT NULL,
  removed_at    timestamptz NOT NULL DEFAULT now(),
  emptied_at    timestamptz
);

-- The tasks that workers held at the removal, so that those workers are told why their task is gone.
CREATE TABLE removed_task (
  tenant   text NOT NULL REFERENCES removed_tenant ON DELETE CASCADE,
  task_id  uuid NOT NULL,
  PRIMARY KEY (tenant, task_id)
);

CREATE TABLE tenant_guard (
  table_name   text NOT NULL,
  -- refuse: an insert fails, and so does an update of the column. skip: an update that sets the column passes the row over.
  effect       text NOT NULL CHECK (effect IN ('refuse', 'skip')),
  column_name  text,
  PRIMARY KEY (table_name, effect)
);

CREATE FUNCTION raise_tenant_removed(tenant text) RETURNS integer LANGUAGE plpgsql VOLATILE AS $$
BEGIN
  RAISE EXCEPTION 'the tenant "%" has been removed from this database', tenant
    USING ERRCODE = 'SU410', DETAIL = tenant, HINT = 'SUTRA.TENANT.REMOVED: send to the database that has the tenant now';
END
$$;

CREATE FUNCTION check_tenant() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true),
    pg_advisory_xact_lock_shared(1937077400, hashtext(NEW.tenant));
  IF NOT EXISTS (SELECT FROM removed_tenant WHERE tenant = NEW.tenant) THEN
    -- An application's snapshot may be older than the removal. That has rewritten the grants, so locking them then fails.
    IF TG_TABLE_NAME = 'send_queue' AND current_setting('transaction_isolation') <> 'read committed' THEN
      PERFORM FROM send_grant WHERE channel = NEW.channel AND tenant = NEW.tenant FOR SHARE;
    END IF;
    RETURN NEW;
  END IF;
  IF TG_ARGV[0] = 'skip' THEN RETURN NULL; END IF;
  PERFORM raise_tenant_removed(NEW.tenant);
END
$$;

CREATE FUNCTION create_tenant_guard() RETURNS trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE format(
    CASE WHEN NEW.effect = 'skip' THEN
      'CREATE TRIGGER skip_removed_tenant BEFORE UPDATE OF %3$I ON %1$I.%2$I
       FOR EACH ROW WHEN (NEW.%3$I IS NOT NULL) EXECUTE FUNCTION %1$I.check_tenant(skip)'
    ELSE
      'CREATE TRIGGER refuse_removed_tenant AFTER INSERT' || CASE WHEN NEW.column_name IS NULL THEN '' ELSE ' OR UPDATE OF %3$I' END
        || ' ON %1$I.%2$I FOR EACH ROW EXECUTE FUNCTION %1$I.check_tenant(refuse)'
    END,
    TG_TABLE_SCHEMA, NEW.table_name, NEW.column_name);
  RETURN NULL;
EXCEPTION WHEN duplicate_object THEN
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION check_tenant(), create_tenant_guard() FROM PUBLIC;
CREATE TRIGGER create_guard AFTER INSERT ON tenant_guard FOR EACH ROW EXECUTE FUNCTION create_tenant_guard();
`;
