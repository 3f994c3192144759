/**
 * Makes the functions that applications call check a split's fence and a tenant's removal for themselves, in a session whose
 * `session_replication_role` is `replica`. PostgreSQL fires no ordinary trigger there.
 *
 * Shape: one function takes the locks and makes the checks of `check_split_fence` and `check_tenant`. It follows the lock of the
 * table, as those triggers do. Other sessions skip it, so they pay nothing.
 *
 * Rejected: `ENABLE ALWAYS TRIGGER`, which would also refuse the rows that a move by logical replication copies.
 *
 * Locks: none.
 */
import { sql as earlierSql } from './0085-keyed-jobs.ts';

export const version = 105;
export const name = '0105-replication-sessions';
export const locksNoTable = true;

const CHECK_FUNCTION = `
-- A grant names no tenant here, because only the fence refuses it.
CREATE OR REPLACE FUNCTION @schema.check_without_triggers(sent_tenant text, sent_channel text)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, @schema, pg_temp AS $sutra$
DECLARE
  -- The snapshot may be older than the fence or the removal. They have rewritten the rows that are locked below, which then fails.
  has_old_snapshot constant boolean := current_setting('transaction_isolation') <> 'read committed';
BEGIN
  PERFORM pg_advisory_xact_lock_shared(1937077410, 1);
  IF has_old_snapshot THEN PERFORM FROM database_format FOR SHARE; END IF;
  IF EXISTS (SELECT FROM split WHERE ended_at IS NULL AND (state <> 'closing' OR timeline <> current_timeline())) THEN
    RAISE EXCEPTION 'the database is fenced for a split, and takes no work'
      USING ERRCODE = '53000', CONSTRAINT = 'split_fence', HINT = 'SUTRA.SPLIT.FENCED: nothing was stored; try again shortly';
  END IF;
  IF sent_tenant IS NULL THEN RETURN; END IF;
  PERFORM pg_advisory_xact_lock_shared(1937077400, hashtext(sent_tenant));
  IF EXISTS (SELECT FROM removed_tenant WHERE tenant = sent_tenant) THEN PERFORM raise_tenant_removed(sent_tenant); END IF;
  IF has_old_snapshot THEN PERFORM FROM send_grant WHERE channel = sent_channel AND tenant = sent_tenant FOR SHARE; END IF;
END
$sutra$;
`;

const check = (values: string): string => `  IF current_setting('session_replication_role') = 'replica' THEN
    PERFORM @schema.check_without_triggers(${values});
  END IF;
`;

/** Operators call `define_send_functions` again after they have moved the schema, so the change must be made in its text. */
const defineSendFunctions = earlierSql
  .slice(
    earlierSql.indexOf('CREATE OR REPLACE FUNCTION define_send_functions()'),
    earlierSql.indexOf('GRANT EXECUTE ON FUNCTION sutra_move_job'),
  )
  .replace('  RETURNING q.id INTO id;\n', (insert) => insert + check('granted.tenant, channel'))
  .replace(' IN SHARE ROW EXCLUSIVE MODE;\n', (lock) => lock + check('NULL, NULL'))
  .replace('  $functions$,', (end) => `${CHECK_FUNCTION}\n${end}`);

export const sql = `
${defineSendFunctions}
REVOKE ALL ON FUNCTION check_without_triggers FROM PUBLIC;
`;
