/**
 * Once release 0.1.0 is shut out (`0023-old-release.ts`), the database refuses its reads too.
 *
 * Shape: reads fire no trigger. So deleting the row of `old_release` gives each table a statistics object, whose expression the
 * planner evaluates for every statement on that table; it raises an error in a session of that release. PostgreSQL 13 has no
 * such objects.
 *
 * Rejected: row security, which superusers bypass and which makes an owner's pg_dump fail.
 *
 * Locks: `instance` and `old_release`, for a moment. The statistics objects block neither reads nor writes.
 */
export const version = 24;
export const name = '0024-old-reads';

export const sql = `
-- Declared immutable only so that the planner calls it. Reports, dumps and autovacuum must keep working, so a session counts
-- as release 0.1.0 only if it may write, and has that release's application name or sends statements that look like its own.
-- Even an idle replica polls the deployments, so that table's error has an SQLSTATE class that the replica logs.
CREATE FUNCTION refuse_old_read(relation regclass) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  IF coalesce(current_setting('sutra.release', true), '') = '' AND has_table_privilege(relation, 'INSERT') AND (
    current_setting('application_name') = 'sutra'
    OR current_query() ~ '^(\\n(SELECT|WITH)\\s.*( AS "|[$]1::)|[(]*(select|with) .* from "[a-z_]+")'
  ) THEN
    RAISE EXCEPTION 'release 0.1.0 may no longer read this database, which uses features of a later release: stop this replica'
      USING ERRCODE = CASE WHEN relation::text ~ '\\mdeployment$' THEN '55000' ELSE '53000' END,
        HINT = 'If this is a query of your own, run SET sutra.release = ''any'' first.';
  END IF;
  RETURN true;
END
$$;
GRANT EXECUTE ON FUNCTION refuse_old_read TO PUBLIC;

-- Runs with the owner's rights, which a replica's role may lack. Creating statistics also discards existing prepared plans.
CREATE FUNCTION shut_out_old_reads() RETURNS trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  guarded record;
BEGIN
  IF current_setting('server_version_num')::integer < 140000 THEN RETURN NULL; END IF;
  FOR guarded IN
    SELECT c.oid::regclass AS relation, c.relname
    FROM pg_trigger AS t
    JOIN pg_class AS c ON c.oid = t.tgrelid
    WHERE t.tgname = 'old_release' AND c.relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = TG_RELID)
    ORDER BY c.relname
  LOOP
    EXECUTE format('CREATE STATISTICS IF NOT EXISTS %1$I.%2$I ON (%1$I.refuse_old_read(%3$L::regclass)) FROM %3$s',
      TG_TABLE_SCHEMA, 'old_release_' || guarded.relname, guarded.relation);
  END LOOP;
  RETURN NULL;
END
$$;
REVOKE EXECUTE ON FUNCTION shut_out_old_reads FROM PUBLIC;

DO $$
BEGIN
  -- Without this trigger, that release has never used the database.
  IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgname = 'old_release' AND tgrelid = 'instance'::regclass) THEN RETURN; END IF;
  CREATE TRIGGER shut_out AFTER DELETE ON old_release FOR EACH ROW EXECUTE FUNCTION shut_out_old_reads();
  -- If it is shut out already, fire the trigger now. No other session sees the row.
  INSERT INTO old_release DEFAULT VALUES ON CONFLICT DO NOTHING;
  IF FOUND THEN DELETE FROM old_release; END IF;
END
$$;
`;
