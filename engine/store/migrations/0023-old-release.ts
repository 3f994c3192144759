/**
 * Triggers that can shut release 0.1.0 out of a database that it has used (`../old-replicas.ts`). Other databases get none.
 *
 * Shape: that release may write as long as `old_release` has its row, and `old_release_write` counts its statements. Later
 * releases set `sutra.release` in their sessions, so no trigger function runs for them. Row triggers are AFTER triggers,
 * which lock nothing and queue nothing unless their condition holds.
 *
 * Rejected: shutting it out here. Its replicas would go on reporting that they are ready, so a load balancer would send them
 * requests until the last one is replaced. Also rejected: creating the triggers later, which needs the owner's rights and
 * locks at a time that nobody chose.
 *
 * Locks: every table of schema 10, against writes, for a moment.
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
