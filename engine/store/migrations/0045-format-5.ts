/**
 * Brings format 5. A new database begins with it. An existing one keeps its number, and gets the triggers that refuse the
 * writes of older replicas once the number has risen (migration 25).
 *
 * Rejected: adding the triggers in this transaction, as migration 41 does, which holds all tables at once.
 *
 * Locks: none. Afterwards each guarded table is locked alone, for a moment.
 */
export const version = 45;
export const name = '0045-format-5';

export const sql = `
-- All migrations are running in this transaction: the database is new.
UPDATE database_format SET number = 5 WHERE (SELECT applied_at FROM schema_migration WHERE version = 1) = now();
`;

const TABLES = `deployment deployment_file instance instance_part instance_call instance_value inbox outbox external_task receipt
  timer alias history history_end incident data_record signal_wait signal_start signal_delivery start_timer dead_letter
  buffered_message buffer_check principal principal_key encryption worker_release worker contract task_attempt policy_block service
  user_task poller run run_step run_channel broker_session operation operation_item schedule waiting_message`;

export const guards = { format: 5, tables: TABLES.split(/\s+/) };
