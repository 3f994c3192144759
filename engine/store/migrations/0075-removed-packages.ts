/**
 * Lets the database refuse new work of a removed tenant's packages also after its name has been admitted again. A replica that
 * has missed both would otherwise accept work that no other replica can run.
 *
 * Shape: `check_tenant` also looks up the package of a new instance, task or delivery. Only a removal deletes packages.
 *
 * Rejected: foreign keys, which every installation would pay for.
 *
 * Locks: none.
 */
export const version = 75;
export const name = '0075-removed-packages';

export const sql = `
CREATE OR REPLACE FUNCTION check_tenant() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true),
    pg_advisory_xact_lock_shared(1937077400, hashtext(NEW.tenant));
  IF NOT EXISTS (SELECT FROM removed_tenant WHERE tenant = NEW.tenant) THEN
    -- An application's snapshot may be older than the removal. That has rewritten the grants, so locking them then fails.
    IF TG_TABLE_NAME = 'send_queue' AND current_setting('transaction_isolation') <> 'read committed' THEN
      PERFORM FROM send_grant WHERE channel = NEW.channel AND tenant = NEW.tenant FOR SHARE;
    END IF;
    IF TG_OP = 'INSERT' AND TG_TABLE_NAME IN ('instance', 'external_task', 'outbox') THEN
      IF NOT EXISTS (SELECT FROM deployment WHERE id = NEW.deployment_id)
        AND NOT EXISTS (SELECT FROM run_channel WHERE id = NEW.deployment_id) THEN
        PERFORM raise_tenant_removed(NEW.tenant);
      END IF;
    END IF;
    RETURN NEW;
  END IF;
  IF TG_ARGV[0] = 'skip' THEN RETURN NULL; END IF;
  PERFORM raise_tenant_removed(NEW.tenant);
END
$$;
`;
