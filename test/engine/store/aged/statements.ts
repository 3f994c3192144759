/**
 * Says how each statement of the store is run on the aged database. Every statement needs a row in one of the first three lists.
 *
 * Most belong in `USUAL`. Their arguments follow from their types, and name rows that exist (`rows.ts`). If those would break a
 * constraint or leave the costly path untried, give the statement its own in `WITH_ARGUMENTS`.
 */
import type { Scan } from './meter.ts';
import { idOf, timeOf } from './rows.ts';

/** The SQL of some arguments, by their positions. */
export type Arguments = Record<number, string>;

const names = (text: string): string[] => text.trim().split(/\s+/);

/** These only insert, or read tables that do not grow. The test checks that in their plans, and does not run them. */
export const READ_NOTHING_AGED = names(`
  activate_deployment add_ceiling_use add_follow_up advance_backfill answer_query count_valid_indexes confirm_time
  delete_expired_keys delete_principal delete_principal_key delete_query delete_start_timers disarm_module
  drain_deployment drain_other_deployments due_start_timers due_start_timers_except end_follow_up end_operation_step
  end_stalled_sessions extend_selection find_contracts find_migration_targets find_releases forget_broker_source
  forget_ceiling_use forget_pollers forget_replica forget_streams guard_table guard_writes has_needed_keys
  insert_aliases insert_attempts insert_buffer_checks insert_buffered_messages insert_calls insert_contracts
  insert_deployment insert_deployment_files insert_history_ends insert_inbox_rows insert_erasure_keys insert_start_requests insert_key_prints insert_key_secret insert_key_state
  insert_operation insert_outbox_rows insert_parts insert_principal_key insert_records insert_release
  insert_run_channel insert_signal_starts insert_signal_waits insert_start_timers insert_task insert_tasks
  insert_terms insert_timers wake_instance insert_values insert_waiting insert_worker is_deployment_known limit_purge_wait
  list_active_of_tenant list_backfills list_live_deployments list_numbered_deployments list_listeners
  list_stated_retentions record_retentions list_payload_writers list_principal_keys list_principals list_replicas list_run_channels
  find_service_declarations list_served_deployments list_services list_roles_without_defaults read_owner sum_table_sizes list_versions lock_audit_chain lock_broker_session
  read_channel_places lock_channel_places lock_debounce_keys lock_module lock_run_channels lock_service lock_shared_keys lock_start_timers lock_tenant
  lock_workers measure_live_files move_start_timers next_operation_due next_start_timer_due note_pollers note_served
  note_streams notify offer_query open_audit_entry purge_releases put_data_record raise_format
  raise_instance_incidents read_applied_migrations read_block read_broker_sources read_ceiling_excesses read_ceiling_use read_checkpoint_due
  read_credentials read_database_identity read_dead_rows read_deployment read_deployment_files read_original_files read_latest_rewrites
  read_deployment_summary write_deployment_summary list_unseen_deployments list_former_secrets list_sequences list_missing_grants
  read_format read_index read_installation read_key_secret read_key_state read_missing_privileges read_next_transaction
  read_offered_queries read_oldest_snapshot read_other_principals read_pollers read_principal read_purge_lags
  read_query read_queues_upkeep read_refused_callers read_run_channel_files read_start_timers read_store_tables
  read_stream_kinds read_tables_upkeep read_turn_time record_broker_sources record_failures record_heartbeat
  record_purge_progress record_successes resume_operation revise_principals revive_deployments revoke_workers
  mark_first_rerun read_rerun_facts check_for_outage read_outage_grace record_shared_heartbeat
  set_settings spend_allowances start_timers_due stop_operation take_backfill take_operation take_query touch_worker
  try_lock_gates try_lock_workers unlock_broker_session update_service upsert_called_instances upsert_user_tasks
  withdraw_release workers_of_release write_first_turns write_gate write_key_state write_keyed_start write_principal
  write_start await_event_writers list_definition_versions find_active_versions mark_version_deleted
  add_tenant_guard admit_tenant advance_removal insert_removed_tenant list_removed_tenants list_tenant_grantees lock_removal
  confirm_tenants find_removed_tasks lock_tenant_writers read_removed_tenant read_table_shape stop_tenant
  list_replicas_by_hold list_keeping_erasures lock_kept_lists replace_search
  advance_erasure close_erasure find_erasure lock_erasure_request read_erasure write_erasure begin_key_watch purge_key_watches
  list_stopped_services note_skipped_start read_skipped_starts
  end_start_pause forget_start_times note_hold pause_starts read_activation read_start_pauses
  list_unnoted_timers move_known_timers note_known_timers read_known_timers note_refused_package read_overtaken
  find_accounts list_accounts record_account
  count_sent_notices follow_activation lock_notice_sender
  count_revisions delete_runnable_files insert_repaired_files mark_checked_files raise_revision read_repair_target read_revision
  list_old_secrets
  insert_searchable_values read_value_coverage restart_value_backfill
  list_deleted_ends list_end_writers note_dropped_instances raise_horizon read_horizon
  begin_pause insert_split list_idle_fences lock_fence lock_split read_latest_split read_server_role read_split set_split_state
  read_moved_tenants forget_channel_counts set_grace try_probe_lock forget_encryption_guard forget_tenant_guard list_triggers read_guard_needs
`);

export const USUAL = names(`
  list_changed_retentions list_selected_deployments read_stored_size count_deliveries_in_flight delete_held_tasks list_lock_holders list_served_tenants
  add_history_entry adjust_task block_instance check_audit_entries check_audit_links
  forget_messages mark_delivery_probe mark_task_probe
  claim_gated_deliveries clear_delivery_doubt clear_secret_digests next_later_delivery
  claim_next_delivery close_audit_entry count_backlog count_buffered_messages
  find_parts_of_keys claim_camunda_keys keep_ended_user_tasks read_kept_summary read_camunda_keys
  count_channel_places count_current_attempts count_instance_parts count_instance_rows count_item_failures
  count_open_incidents count_open_tasks count_other_schedules count_tenant_instances count_terminal_tasks
  count_terminal_tasks_in_scope count_version_work count_waiting count_worker_locks dead_letters_exist debit_keys delay_jobs
  hide_keys delete_aliases delete_all_parts delete_buffered_messages delete_calls delete_dead_letters delete_instances
  delete_outbox_rows delete_pages delete_parts delete_records delete_runs delete_schedule delete_sent
  delete_signal_deliveries delete_signal_waits delete_terms delete_timers delete_user_tasks delete_values
  delete_waiting describe_instances discard_delivery discard_task drop_held_signal_deliveries due_lost_locks due_lost_locks_except
  due_schedules due_schedules_except due_signal_deliveries due_signal_deliveries_except due_timers due_timers_except
  due_lost_locks_from_position next_lock_expiry_from_position
  due_timers_from_position end_lock end_worker_locks erase_instance_rows expire_lock extend_interrupted_lock
  extend_arriving_lock extend_lock fill_search_columns find_buffered_duplicates find_cancellable_jobs find_ended_locks find_inbox_rows
  find_instance_by_key
  find_instances_by_alias find_locked_tasks find_receipts find_runs find_jobs_by_key find_timer_instances
  list_start_requests read_start_request
  due_notice_senders next_notice_due take_queued_incidents
  find_relatives link_reruns read_erasure_keys find_subject_instances find_unique_conflicts finish_buffer_checks first_waiting_of_keys
  free_sticky_tasks grace_rejected_tasks has_sort_ids has_waiting_key hold_instances hold_signal_deliveries hold_jobs
  insert_missing_user_tasks insert_subjects instances_exist interrupt_requests is_signal_due link_old_audit_entries
  list_busy_deployments list_executions list_indexed_ids list_instance_attempts list_instance_parts
  list_instances_to_fill list_involved_instances list_searched_deployments list_jobs list_waiting
  lock_buffered_messages lock_dead_letters lock_erased_instances lock_instances lock_instances_of_tasks
  lock_operation_items lock_outbox_rows lock_records lock_replaceable_jobs lock_requests lock_run_tasks lock_runs
  lock_schedule lock_sent lock_signal_deliveries lock_sticky_task lock_task lock_tasks_for_completion lock_timers
  lock_waiting lower_outbox_policies lower_task_policies mark_delivery_in_doubt mark_terminated_by_model
  end_pauses find_paused_instances list_held_signals mark_pauses move_deadlines
  mark_waiting measure_candidates migrate_outbox_rows migrate_tasks move_delivery_incidents
  adopt_channel_terms mark_overdue_requests stall_requests
  move_instance_incidents move_schedule next_key_opening next_lock_expiry next_outbox_due next_schedule_due
  next_timer_due next_timer_from_position next_visible_at note_progress outbox_rows_exist park_tasks
  peek_sent prefer_workers probe_database prolong_delivery note_delivery_address purge_audit_links
  raise_call_incidents read_all_parts read_buffer_heads read_buffer_queues read_buffer_room read_buffered_message
  read_business_keys read_call_incidents read_called_instances read_calls read_data_record read_dead_letter
  read_buffered_places read_delivery_state read_deployment_load read_due_schedule read_schedules_after read_external_task read_first_incidents read_gates read_locked_gates
  read_held_task read_histories read_history read_history_back read_inbox_reply read_instance read_instance_aliases
  read_instance_deliveries read_instance_incidents read_instance_keys read_instance_origin read_instance_standing
  read_instance_tasks read_instances read_last_link read_levels read_link_hash read_long_instance read_outcomes
  read_owners read_parts read_pending_items read_records read_replayable_task read_run read_run_head read_send_use
  read_snapshots read_job read_job_outcomes read_sticky_tasks read_stuck_work read_task_errors read_task_holder
  read_task_places read_task_values read_tasks read_undelivered read_unsealed_links read_user_task read_values read_waiting
  recheck_buffered_messages record_replies refuse_dead_letter release_buffered_keys release_locks
  suspect_transfer count_within_key_limits
  release_signal_deliveries release_jobs release_timers remove_data_record reopen_deployments reopen_job
  drop_job may_be_queued read_key_holder read_previous_job
  replace_job requeue_delivery reschedule_deliveries resolve_dead_letter_incidents resolve_instance_incidents
  resolve_withdrawn_incidents retire_deployments seal_links sent_exist signal_deliveries_exist
  adopt_messages delete_queued_messages read_in_transit read_oldest_sent read_queued_message return_to_buffer
  sweep_streams take_buffer_checks take_buffer_checks_except throw_signals timers_exist update_parts
  update_runs upgrade_task waiting_exist withdraw_deliveries withdraw_erased withdraw_instances
  delete_readable_values delete_searchable_values list_searchable_instances touch_instance_at_turn
  find_stream publish_values read_published read_stream_heads read_stream_rows check_watched_keys renew_key_watch
  find_timer_letters lock_named_schedule note_schedule_run pause_schedule resume_schedule
  count_schedule_skips hasten_delivery read_lateness
  close_holds count_held_instances keep_buffered_messages list_calling_instances list_held_instances list_misfit_modules
  list_own_instances lock_instances_to_hold postpone_calls read_instances_to_check read_open_holds
  read_last_errors
  count_fitting_instances read_exported_turns read_exported_user_tasks
`);

/** The usual argument of each type. A list has two elements, so that nothing is planned for one row by accident. */
export const OF_TYPE: Record<string, string> = {
  uuid: `'${idOf(3)}'`,
  'uuid[]': `'{${idOf(3)},${idOf(4)}}'`,
  text: `'a'`,
  'text[]': `'{a,b}'`,
  integer: '1',
  bigint: '1',
  'integer[]': `'{1,2}'`,
  'numeric[]': `'{1,2}'`,
  'bigint[]': `'{1,2}'`,
  'double precision': '1000',
  'double precision[]': `'{1,2}'`,
  boolean: 'true',
  'boolean[]': `'{t,f}'`,
  bytea: `'\\x01'`,
  'bytea[]': `ARRAY['\\x01'::bytea, '\\x02']`,
  jsonb: `'[]'`,
  'jsonb[]': `'{"{}","{}"}'`,
  tid: 'NULL',
  'timestamp with time zone': 'now()',
  'timestamp with time zone[]': `'{now,now}'`,
};

const ID = `'${idOf(3)}'`;
const NONE = `'{}'`;
const NULLS = `'{NULL,NULL}'`;
const FRESH = 'gen_random_uuid()';
const FRESH_IDS = `ARRAY[${FRESH}, ${FRESH}]`;
const NEW_KEYS = `'{new,newer}'`;

const all = (first: number, last: number, value: string): Arguments =>
  Object.fromEntries(Array.from({ length: last - first + 1 }, (_, at) => [first + at, value]));

/** A batch of 100 rows, of which 50 have expired. */
const purging = (size: number): Arguments => ({
  1: `extract(epoch FROM now()) * 1000 - ${timeOf(size - 49.5).getTime()}`,
  2: '100',
  3: '0',
  4: 'NULL',
});
const purgingOwners = (size: number): Arguments => ({ ...purging(size), 5: '100' });

/** Two fetches take a task each from the backlog, while other queues and other keys have tasks too. */
const CLAIM = {
  1: NONE,
  2: '1e6',
  4: `'{a,a}'`,
  5: `'{a,old}'`,
  7: `'{0,0}'`,
  12: `'{0}'`,
  13: `'{0}'`,
  14: `'{0,0}'`,
};
const FULL_CLAIM = { ...CLAIM, 15: `'{0}'`, 16: `'{1}'`, 17: `'{NULL}'`, 18: `'{NULL}'` };
const KEY_CLAIM = { ...FULL_CLAIM, 21: `'{"",""}'`, 22: `'{a,a}'`, 23: `'{1,1}'`, 24: NULLS };
const STARTS = `'[{"channel": "a", "deploymentId": "a", "priority": 0, "passMs": 1000, "lateMs": 1e9, "keys": {"a": 1e9}}]'`;

const turn = { 3: `'running'`, 5: '2', ...all(7, 10, 'NULL') };
const turns = (first: number): Arguments => ({
  [first + 2]: `'{running,running}'`,
  [first + 5]: `'{1,1}'`,
  ...all(first + 6, first + 9, NULLS),
});

/** The statements that need other arguments than the usual ones. They are named by their positions, and may depend on the size. */
export const WITH_ARGUMENTS: Record<string, Arguments | ((size: number) => Arguments)> = {
  // A time's channel has one row for each timer.
  read_past_time: { 6: `'/times/1/schedule/a'` },
  settle_operation_items: { 6: 'NULL', 7: 'NULL' },
  claim_deliveries: { 5: 'NULL', 7: 'NULL' },
  find_waiting_deliveries: { 3: 'NULL', 4: 'NULL', 5: 'NULL' },
  claim_ordered_deliveries: { 5: 'NULL', 7: 'NULL' },
  confirm_call: { 7: `pg_temp.writer(${ID})`, 8: '3', 9: `pg_temp.policy(${ID})` },
  confirm_calls: {
    1: `ARRAY[${ID}::uuid]`,
    ...all(2, 2, `'{a}'`),
    3: `ARRAY['\\x01'::bytea]`,
    ...all(4, 5, `'{a}'`),
    6: `'{1}'`,
    7: `ARRAY[pg_temp.writer(${ID})]`,
    8: `'{3}'`,
    9: `ARRAY[pg_temp.policy(${ID})]`,
  },
  put_schedule: { 4: FRESH, 7: `'skip'` },
  confirm_new_key: { 4: `'new'` },
  confirm_new_keys: { 4: NEW_KEYS },
  count_tenants_load: { 1: 'NULL', 2: `'-infinity'`, 3: `'${idOf(1e6)}'`, 4: '100' },
  count_tenants_work: { 1: 'NULL', 2: '20' },
  delete_expired_messages: { 1: '5' },
  end_attempts: all(23, 39, NONE),
  end_jobs: { 2: `'{SKIPPED,SKIPPED}'` },
  fetch_and_lock: CLAIM,
  fetch_and_lock_by_key: { ...KEY_CLAIM, 25: NULLS },
  fetch_and_lock_fairly: { ...FULL_CLAIM, 21: `'{"",""}'` },
  fetch_and_lock_fairly_from_positions: { ...KEY_CLAIM, 25: STARTS },
  fetch_and_lock_from_positions: { ...FULL_CLAIM, 21: STARTS },
  fetch_and_lock_in_full: FULL_CLAIM,
  fetch_and_lock_within_limits: FULL_CLAIM,
  find_load_period: { 1: `'-infinity'`, 2: `'${idOf(1e6)}'`, 3: '100' },
  has_tenant: { 1: `'nobody'` },
  insert_chained_tasks: { 1: FRESH_IDS, 23: FRESH_IDS, 28: `'{0,1}'` },
  insert_chained_tasks_with_values: { 1: FRESH_IDS, 23: `'{"{1}","{2}"}'`, 25: FRESH_IDS, 30: `'{0,1}'` },
  insert_dead_letters: { 1: FRESH_IDS, 2: `'{message,message}'`, ...all(7, 11, NULLS), 17: '100' },
  insert_runs: { 1: FRESH_IDS },
  read_letter_room: { 2: '100' },
  insert_jobs: { 1: FRESH_IDS, 4: NEW_KEYS, 6: NULLS, 7: NULLS },
  insert_tasks_with_values: { 1: FRESH_IDS, 23: `'{"{1}","{2}"}'` },
  list_ended_instances: { 2: `'-infinity'`, 3: '100' },
  find_end_of_window: { 1: '0', 2: '9e15', 3: '100' },
  list_next_ends: { 1: 'NULL', 2: 'NULL', 3: '0', 5: '9e15', 6: '10' },
  list_watched_keys: { 4: '10', 5: '0' },
  lock_ended_runs: purgingOwners,
  lock_idle_runs: purgingOwners,
  next_visible_from_positions: { 4: STARTS },
  peek_deliveries: { 4: 'NULL' },
  peek_deliveries_except: { 4: 'NULL' },
  poison_deliveries: { 5: FRESH_IDS },
  purge_attempts: purging,
  purge_audit_entries: purging,
  purge_blocks: purging,
  purge_chosen_instances: (size) => ({ 1: `'{${idOf(size)},${idOf(size - 1)}}'` }),
  purge_camunda_keys: purging,
  purge_ended_user_tasks: purging,
  purge_erased_keys: purging,
  purge_events: purging,
  purge_history: purgingOwners,
  purge_inbox: purging,
  purge_incidents: purging,
  purge_instances: purging,
  purge_operations: purgingOwners,
  purge_receipts: purging,
  purge_reply_notes: purging,
  purge_subjects: purging,
  purge_task_keys: purging,
  purge_task_values: purging,
  purge_watched_keys: purging,
  purge_workers: purging,
  record_receivers: { 1: FRESH_IDS, 2: `'{[],[]}'` },
  update_records: { 6: NULLS },
  write_completion: { ...turn, 16: `'new'`, 22: '2' },
  write_keyed_turn: { ...turn, 16: `'new'`, 21: '2' },
  write_later_turns: { ...turns(1), ...all(13, 19, NONE), ...all(21, 31, NONE) },
  write_turn: { ...turn, 14: '2' },
  write_turns: { ...all(1, 17, NONE), ...turns(18), ...all(30, 36, NONE), ...all(38, 48, NONE) },
};

const LOWERING: Scan = [
  'outbox external_task',
  'It rewrites 2,000 rows at a time, once, after a ceiling is lowered.',
  50_000,
];

const ERASURE: Scan = [
  'inbox receipt signal_delivery signal_wait operation_item',
  'An erasure is rare, and an index by instance on these tables would slow every order.',
];

/** The statements that must read more of a table as it grows, with the tables and the reason. */
export const SCANS: Record<string, Scan> = {
  check_audit_links: ['audit_link audit_entry', 'It checks a page of 2,000 links.', 7_000],
  count_backlog: ['external_task', 'It counts the open tasks for the metrics, at most every few seconds.'],
  count_within_key_limits: [
    'external_task task_key',
    'It counts the ready tasks of a queue by key, only for an autoscaler.',
  ],
  count_buffered_messages: ['buffered_message', 'It counts at most `sutra.buffer.max-count` messages.'],
  count_deliveries_in_flight: ['outbox', 'It reads the open deliveries, only while a split begins.'],
  delete_held_tasks: ['instance external_task', 'It reads the locked and delayed tasks, only for a split.'],
  list_lock_holders: [
    'instance external_task',
    'It reads the locked and delayed tasks, only while a split begins.',
  ],
  list_served_tenants: [
    'dead_letter schedule',
    'It reads two tables whose rows have limits, only for a split.',
  ],
  count_instance_rows: ERASURE,
  forget_messages: [
    'inbox buffered_message',
    'It deletes all keys and buffered messages of some channels, only in `sutra dev`.',
  ],
  find_timer_letters: ['dead_letter', 'It looks through the dead letters, whose number has a limit.'],
  has_tenant: ['dead_letter', 'It looks through the dead letters, whose number has a limit.'],
  count_other_schedules: ['schedule', "It counts a module's schedules, whose number has a limit."],
  count_schedule_skips: ['schedule', 'Without statistics it reads the schedules, whose number has a limit.'],
  count_tenant_instances: ['instance', "It counts a tenant's live instances, whose number has a limit.", 500],
  count_tenants_work: [
    'schedule send_queue',
    'It reads the schedules, whose number has a limit, and the sends that are not yet taken.',
  ],
  count_terminal_tasks_in_scope: [
    'external_task',
    'It passes over the failed tasks of other tenants.',
    1_000,
  ],
  count_waiting: ['waiting_message', 'It counts the messages that wait for room, whose number has a limit.'],
  read_in_transit: ['buffer_check', 'It reads the open checks, and only if a buffered message has the key.'],
  delete_expired_messages: ['buffer_check', 'It reads the open checks, which the same loop keeps few.'],
  erase_instance_rows: ERASURE,
  find_locked_tasks: [
    'external_task',
    "It reads a service's delayed tasks, but only after its settings change.",
  ],
  keep_buffered_messages: [
    'buffered_message',
    'It reads the messages that expire soon, and only while a module has held instances.',
  ],
  read_lateness: ['send_queue', 'It reads the messages from SQL that wait, only for the metrics.'],
  may_be_queued: ['send_queue', 'It searches the jobs from SQL that wait on one channel, up to 10,000.'],
  lower_outbox_policies: LOWERING,
  lower_task_policies: LOWERING,
  next_key_opening: ['external_task task_key', 'Only the simulator runs it.'],
  read_deployment_load: [
    'instance instance_call external_task outbox',
    "It counts one deployment's open work for an operator.",
  ],
  read_owners: [
    'instance operation_item',
    'It reads the owners of up to 10,000 items of an operation.',
    25_000,
  ],
  read_unsealed_links: ['audit_link', 'It steps over the links that were sealed since the last vacuum.', 300],
  sweep_streams: [
    'sticky_instance',
    'It reads the instances that sticky workers have served within the last hour.',
  ],
};
