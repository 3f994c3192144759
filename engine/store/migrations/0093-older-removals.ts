/**
 * Completes the removal of a tenant that a replica of release 0.7.0 carries out, which does not know the newer tables.
 *
 * Shape: a trigger follows the removal's last step. It has the owner's rights, because the role of an older replica may have none
 * on these tables. The other new tables get rows only in format 8, which shuts that release out.
 *
 * Rejected: deleting the rows when the name is admitted again. The names of the tenant's people would stay until then.
 *
 * Locks: `removed_tenant`, for a change of the catalogue only.
 */
export const version = 93;
export const name = '0093-older-removals';

export const sql = `
CREATE FUNCTION finish_removal() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
  DELETE FROM account WHERE tenant = NEW.tenant;
  DELETE FROM channel_count WHERE tenant = NEW.tenant;
  DELETE FROM forgotten_time WHERE tenant = NEW.tenant;
  DELETE FROM old_text WHERE tenant = NEW.tenant;
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION finish_removal FROM PUBLIC;

CREATE TRIGGER finish_removal AFTER UPDATE OF emptied_at ON removed_tenant FOR EACH ROW EXECUTE FUNCTION finish_removal();
`;
