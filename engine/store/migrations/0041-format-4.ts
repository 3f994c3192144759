/**
 * Brings format 4. A new database begins with it. An existing one keeps its number, and gets the triggers that refuse the
 * writes of older replicas once the number has risen (migration 25).
 *
 * Shape: `deployment.writer_format` is the format of the replica that stored the row, and null for 0.1.0 and 0.2.0. Later
 * releases also store edition 2, so the edition alone does not tell which deployments predate the records of decisions.
 * An existing row counts as 0.3.0's if it was deployed after that release had migrated the database.
 * A row of `instance_subject` with a `process_id` is the fingerprint of an alias (`../erasure/instance-keys.ts`).
 *
 * Rejected: guarding send_queue. Applications insert into it, and would run the trigger's function each time. A replica
 * deletes such a row only together with a write to a guarded table.
 *
 * Locks: nearly every table, against reads and writes, for a moment. Only the table deployment is read.
 */
export const version = 41;
export const name = '0041-format-4';

export const sql = `
ALTER TABLE deployment ADD COLUMN writer_format integer;
ALTER TABLE deployment ALTER COLUMN writer_format SET DEFAULT nullif(current_setting('sutra.format', true), '')::integer;
UPDATE deployment SET writer_format = 3
WHERE deployed_at > (SELECT applied_at FROM schema_migration WHERE version = 25 AND applied_at <> now());

ALTER TABLE instance_subject ADD COLUMN process_id text;

DO $$
BEGIN
  -- All migrations are running in this transaction: the database is new.
  IF (SELECT applied_at FROM schema_migration WHERE version = 1) = now() THEN
    UPDATE database_format SET number = 4;
    RETURN;
  END IF;

  PERFORM guard_writes(4, '{deployment, deployment_file, instance, instance_part, instance_call, instance_value, inbox, outbox,
    external_task, receipt, timer, alias, history, history_end, incident, data_record, signal_wait, signal_start,
    signal_delivery, start_timer, dead_letter, buffered_message, buffer_check, principal, principal_key, encryption,
    worker_release, worker, contract, task_attempt, policy_block, service, user_task, poller, run, run_step, run_channel,
    broker_session, operation, operation_item, schedule, waiting_message}');
END
$$;
`;
