/**
 * Triggers that can shut release 0.1.0 out of a database that it has used (`../old-replicas.ts`). Other databases get none.
 *
 * Shape: that release may write as long as `old_release` has its row, and `old_release_write` counts its statements. Later
 * releases set `sutra.release` in their sessions, so no trigger function runs for them. Row triggers are AFTER triggers,
 * which lock nothing and queue nothing unless their condition holds.
 *
 * Reads fire no trigger. So the row's deletion gives each table a statistics object, whose expression the planner evaluates
 * for every statement on that table; it raises an error in a session of that release. PostgreSQL 13 has no such objects.
 *
 * Rejected: shutting it out here. Its replicas would go on reporting that they are ready, so a load balancer would send them
 * requests until the last one is replaced. Also rejected: creating the triggers later, which would block writes at a time
 * that nobody chose; and row security for reads, which superusers bypass and which makes an owner's pg_dump fail.
 *
 * Locks: every table of schema 10, against writes, for a moment. The statistics objects block neither reads nor writes.
 */
export const version = 23;
export const name = '0023-old-release';

export const sql = `
CREATE TABLE old_release (
  is_only_row  boolean PRIMARY KEY DEFAULT true CHECK (is_only_row)
);
CREATE SEQUENCE old_release_write;

-- That release takes class 53 for an outage: it answers 503, so that senders try again, but does not log the message. It
-- logs that of any other class. So claims, which workers repeat after any error, get another.
CREATE FUNCTION check_old_release() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF NOT EXISTS (SELECT FROM old_release) THEN
    RAISE EXCEPTION 'release 0.1.0 may no longer write to this database, which uses features of a later release: stop this replica'
      USING ERRCODE = CASE WHEN (TG_TABLE_NAME, TG_OP) = ('external_task', 'UPDATE') THEN '55000' ELSE '53000' END,
        HINT = 'To change a table by hand, run SET sutra.release = ''any'' first.';
  END IF;
  PERFORM nextval('old_release_write');
  RETURN NULL;
END
$$;

-- Declared immutable only so that the planner calls it. It spares reports, dumps and autovacuum: a replica's session may
-- write, and has that release's application name or, if the URL sets another, the layout of that release's statements.
-- That release polls the deployments even when it is idle, so their error has a class that it logs.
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

-- It has the owner's rights, which a replica's role may lack. The new objects also discard that release's prepared plans.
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

-- That release would repeat a calendar cycle at a fixed interval. A timer's expression can give one in any package.
CREATE FUNCTION refuse_calendar_cycle() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF to_jsonb(OLD) ->> TG_ARGV[0] ~ '"intervalMs":[^{}]+[}],"schedule":[{]"kind":"(cron|period)"' THEN
    RAISE EXCEPTION 'release 0.1.0 may not change an instance that has a calendar timer: a later replica must do it'
      USING ERRCODE = '53000';
  END IF;
  RETURN NULL;
END
$$;

-- That release moves tokens without writing this column.
CREATE FUNCTION forget_active_elements() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  UPDATE instance SET active_elements = NULL WHERE id = NEW.id;
  RETURN NULL;
END
$$;

DO $$
DECLARE
  is_old constant text := 'coalesce(current_setting(''sutra.release'', true), '''') = ''''';
  table_name text;
BEGIN
  -- Migrations that ran in one transaction have the same time. The schema was then never at 10.
  IF (SELECT count(DISTINCT applied_at) FROM schema_migration WHERE version IN (10, 11)) = 1 THEN RETURN; END IF;
  INSERT INTO old_release DEFAULT VALUES;
  CREATE TRIGGER shut_out AFTER DELETE ON old_release FOR EACH ROW EXECUTE FUNCTION shut_out_old_reads();
  FOREACH table_name IN ARRAY '{deployment, deployment_file, instance, instance_part, instance_call, instance_value, inbox,
    outbox, external_task, receipt, timer, alias, history, history_end, incident, data_record, signal_wait, signal_start,
    signal_delivery, start_timer, dead_letter}'::text[] LOOP
    EXECUTE format('CREATE TRIGGER old_release BEFORE INSERT OR UPDATE OR DELETE ON %I
      FOR EACH STATEMENT WHEN (%s) EXECUTE FUNCTION check_old_release()', table_name, is_old);
  END LOOP;
  EXECUTE format('CREATE TRIGGER old_release_calendar AFTER UPDATE ON instance
    FOR EACH ROW WHEN (%s) EXECUTE FUNCTION refuse_calendar_cycle(snapshot)', is_old);
  EXECUTE format('CREATE TRIGGER old_release_calendar AFTER UPDATE ON instance_part
    FOR EACH ROW WHEN (%s) EXECUTE FUNCTION refuse_calendar_cycle(data)', is_old);
  EXECUTE format('CREATE TRIGGER old_release_elements AFTER UPDATE ON instance
    FOR EACH ROW WHEN (%s AND NEW.active_elements IS NOT NULL) EXECUTE FUNCTION forget_active_elements()', is_old);
END
$$;
`;
