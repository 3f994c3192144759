import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { PAYLOAD_TABLES } from '../../../../engine/store/catalogue/selections.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { anyDatabase } from '../../../support/database.ts';

/** Names and ids, which are readable in every table. */
const READABLE_NAMES = `id tenant module version channel name kind state status code transport effect outcome content_type
  deployment_id process_id element_id start_event_id idempotency_key dedup_key lock_owner`;

/** The other columns that stay readable. Keep "What stays readable" in docs/reference/security.md true when you add one. */
const READABLE = {
  alias: 'value',
  audit_entry: 'actor_name action target detail tenants',
  audit_link: 'request_hash outcome_hash previous_hash hash',
  broker_source: 'key endpoint',
  buffer_check: 'lookup_key',
  account: 'subject spellings',
  buffered_message: 'lookup_keys correlation_keys may_start received_by',
  ceiling_use: 'caller',
  channel_count: 'counted_by',
  split: 'moving paths side',
  called_instance: 'business_key',
  contract: 'digest document',
  data_record: 'store key secrets',
  dead_letter: 'message_key signal_name',
  deployment:
    'searchable plain_paths retention store_tables versions summary summary_release checked_files rewrites known_timers stopped_timers refused_ids',
  deployment_file: 'path content',
  runnable_file: 'path content',
  encryption: 'needed writable retired',
  encryption_guard: 'table_name',
  ended_user_task: 'assignee candidate_users candidate_groups form_key outcome completed_by',
  erased_key: 'hash',
  external_task: 'task_type task_version lock_token_hash policy',
  incident: 'interrupted_call',
  incident_notice: 'incident',
  instance: 'failure_code failure_element business_key active_elements ends rerun_from',
  instance_event: 'facts',
  instance_part: 'stable_keys',
  operation: 'action scope authority actor_name next_cursor',
  operation_item: 'warnings notes',
  outbox: 'policy',
  policy_block: 'reason actor',
  poller: 'channels access',
  principal: 'subject grants groups',
  principal_key: 'hash',
  purge_progress: 'table_name',
  receipt: 'completion_id token_hash undoable_call secrets',
  removed_tenant: 'paths',
  replica: 'host release',
  run_channel: 'files',
  run_step: 'after_status terms key_channel input_hash asked_time debounce_key replaced_by previous',
  searchable_value: 'path text_value',
  send_grant: 'role_name',
  send_queue: 'headers body',
  schedule: 'cron time_zone overlap terms',
  service: 'policy pause_reason starts package_policy',
  set_aside: 'table_name content',
  signal_delivery: 'trace secrets',
  schema_migration: 'checksum',
  start_request: 'owner',
  waiting_key: 'key',
  waiting_message: 'order_keys',
  worker: 'principal_id channels',
  worker_stream: 'channels queries access',
  worker_release: 'digest capabilities metadata',
  task_attempt: 'token_hash completion_id reason_code error_code shown_code',
  task_key: 'scope key',
  tenant_guard: 'table_name column_name',
  key_watch: 'name tenant channel listed_key',
  watched_key: 'key',
  user_task: 'assignee candidate_users candidate_groups excluded_users form_key',
};

for (const target of anyDatabase()) {
  describe(`the table of payload columns on ${target.name}`, () => {
    let database: Database;
    const query = (text: string) => database.run({ name: '', text }, []);
    before(async () => {
      database = await target.open();
    });
    after(() => database.close());

    it('has every column that can hold a payload, unless it is stated to stay readable', async () => {
      const columns = await query(`
        SELECT table_name AS "table", column_name AS name, data_type AS type FROM information_schema.columns
        WHERE table_schema = 'public' AND table_name IN (SELECT tablename FROM pg_tables)
          AND udt_name ~ '^_?(text|varchar|bytea|jsonb?|xml)$' ORDER BY 1, 2`);
      const isReadable = ({ table, name }) =>
        `${READABLE_NAMES} ${READABLE[table]}`.split(/\s+/).includes(name);
      const sealed = PAYLOAD_TABLES.flatMap((table) =>
        Object.entries(table.columns).map(([name, type]) => `${table.name}.${name} ${type}`),
      );
      const found = columns
        .filter((column) => !isReadable(column))
        .map(({ table, name, type }) => `${table}.${name} ${type}`);
      assert.deepEqual(found.sort(), sealed.sort());
    });

    it('has the primary key of each table', async () => {
      for (const { name, key } of PAYLOAD_TABLES) {
        const [found] = await query(
          `SELECT pg_get_constraintdef(oid) AS text FROM pg_constraint WHERE conrelid = '${name}'::regclass AND contype = 'p'`,
        );
        assert.equal(found.text, `PRIMARY KEY (${Object.keys(key).join(', ')})`, name);
      }
    });
  });
}
