/**
 * Brings format 9, which no earlier release may share, and drops what let their replicas run beside newer ones.
 *
 * Shape: the number rises in the same commit that guards the tables, so no earlier release writes afterwards, even one that was
 * frozen. `old_release_format` stays, because 0.1.0 and 0.2.0 name no format, and the guards know them only by it.
 * The two sequences of migration 26 stay too. Without them, an earlier `sutra db status` would report damage and not the format.
 *
 * Rejected: a rolling upgrade. It would need every rule of 0.8.0 beside the new ones, for one more release.
 *
 * Locks: nearly every table, for a change of the catalogue only.
 */
export const version = 94;
export const name = '0094-format-9';
export const oldestFormat = 9;
export const change =
  'The database gets format 9. No release before 0.9.0 can then write to it or start on it.';
export const step =
  'Take a backup once the engine has stopped, because nothing else takes you back. Take another right after the upgrade: a restore of an older one can repeat steps under other idempotency keys.';

export const sql = `
-- The triggers note_format_8 and note_old_texts record when the last older replica can have written.
UPDATE database_format SET number = 9;
DELETE FROM replica WHERE format < 9;

-- Release 0.7.0 may have begun a removal, and gone past these tables, which it did not know.
DELETE FROM account WHERE tenant IN (SELECT tenant FROM removed_tenant);
DELETE FROM channel_count WHERE tenant IN (SELECT tenant FROM removed_tenant);
DELETE FROM forgotten_time WHERE tenant IN (SELECT tenant FROM removed_tenant);
DELETE FROM old_text WHERE tenant IN (SELECT tenant FROM removed_tenant);

-- With them go their triggers.
DROP FUNCTION note_format_8, note_old_texts, note_missing_print, finish_removal, finish_requeue, raise_format_to_2,
  refuse_calendar_cycle, forget_active_elements CASCADE;
DROP TABLE old_release;

CREATE OR REPLACE FUNCTION writer_format(schema_name text) RETURNS integer LANGUAGE plpgsql AS $$
DECLARE
  known integer := nullif(current_setting('sutra.format', true), '');
BEGIN
  IF known IS NULL THEN EXECUTE format('SELECT %I.old_release_format()', schema_name) INTO known; END IF;
  RETURN known;
END
$$;
`;

/** These are all tables but `send_queue`, into which applications insert, and the three that hold the versions themselves. */
const TABLES = `account alias audit_entry audit_link backfill broker_session broker_source buffer_check buffered_message
  called_instance camunda_key ceiling_use channel_count contract data_record dead_letter deleted_end deployment deployment_file
  encryption encryption_guard ended_user_task erased_key erasure export_horizon external_task forgotten_time history history_end
  inbox incident incident_notice instance instance_call instance_event instance_part instance_subject instance_term instance_value
  key_secret key_watch notice_sender old_text operation operation_item outage_grace outbox policy_block poller principal
  principal_key principal_revision process_retention purge_progress receipt removed_task removed_tenant run run_channel run_step
  runnable_file schedule searchable_value send_grant service set_aside signal_delivery signal_start signal_wait skipped_start split
  start_pause start_request start_timer sticky_instance sticky_task task_attempt task_key task_value tenant_guard tenant_rate timer
  user_task user_task_catch_up waiting_key waiting_message watched_key worker worker_query worker_release worker_stream`;

export const guards = { format: 9, tables: TABLES.split(/\s+/) };
