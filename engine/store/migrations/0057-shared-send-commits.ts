/**
 * Lets the transactions that call `sutra_send` or `sutra_enqueue` share their waits for the disk and the standby. A transaction that
 * notifies holds a lock of the whole server through its commit, so only one of those that commit together may do so.
 *
 * Shape: a deferred trigger notifies if it gets an advisory lock, which an open transaction therefore does not hold. The engine finds
 * the rows of the others by polling quickly after a notification. `SET CONSTRAINTS` can fire the trigger early, so each second has
 * a lock of its own. A transaction that is being prepared does not notify, because PostgreSQL would refuse it.
 *
 * Rejected: no notification at all. An idle engine would poll all the time, and earlier releases would start every message late.
 *
 * Locks: `send_queue` and `send_grant`, for a moment.
 */
import { sql as firstSql } from './0027-send.ts';

export const version = 57;
export const name = '0057-shared-send-commits';

/** Operators call `define_send_functions` again after they have moved the schema, so the change must be made in its text. */
const defineSendFunctions = firstSql
  .slice(
    firstSql.indexOf('FUNCTION define_send_functions()'),
    firstSql.indexOf('SELECT define_send_functions()'),
  )
  .replace("  PERFORM pg_notify('sutra_sent', '');\n", '')
  .replace('  INSERT INTO @schema.send_queue', '  SET CONSTRAINTS @schema.notify_sent DEFERRED;\n$&');

export const sql = `
CREATE FUNCTION notify_sent() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  -- The first row decides for its whole transaction.
  IF current_setting('sutra.has_sent', true) = 'on' THEN RETURN NULL; END IF;
  PERFORM set_config('sutra.has_sent', 'on', true);
  IF current_setting('max_prepared_transactions') <> '0' AND current_query() ~* 'prepare[[:space:]]+transaction' THEN
    RETURN NULL;
  END IF;
  IF pg_try_advisory_xact_lock(1937077380, (date_part('epoch', clock_timestamp())::bigint % 2147483648)::integer) THEN
    PERFORM pg_notify('sutra_sent', '');
  END IF;
  RETURN NULL;
END $$;
REVOKE ALL ON FUNCTION notify_sent FROM PUBLIC;

CREATE CONSTRAINT TRIGGER notify_sent AFTER INSERT ON send_queue INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION notify_sent();

CREATE OR REPLACE ${defineSendFunctions}
SELECT define_send_functions();
`;
