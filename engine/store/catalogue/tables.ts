/**
 * The catalogue has one row for each table. Encryption, erasure, scopes, the audit log and vacuuming all read it.
 * Tests fail for a table that has no row, and for a column that is neither sealed nor known to stay readable.
 *
 * A sealed table stands before those into which SQL copies its values, so that one pass of `sutra db rekey` misses none.
 */
import type { TableFacts } from './table-facts.ts';

/**
 * SQL for a time before all rows of the instances in $1. The extra hour covers transactions that began before an instance was
 * created. If an instance's row has been deleted, its age is unknown and there is no lower bound.
 */
const SINCE = `(
    SELECT CASE WHEN count(*) = cardinality($1::uuid[]) THEN min(created_at) - interval '1 hour' ELSE '-infinity' END
    FROM instance WHERE id = ANY ($1::uuid[]))`;

const reachesTenant = (scope: string): string =>
  `(jsonb_typeof(${scope}) IS DISTINCT FROM 'array'
    OR ${scope} @> '[{"tenant": null}]' OR ${scope} @> jsonb_build_array(jsonb_build_object('tenant', $1::text)))`;

const DEFINITIONS = 'it holds only what authors have deployed';
const ENGINE_STATE = 'it holds only settings and the state of the engine';
const WORKERS = 'it describes workers';
const HASHES = 'it holds only hashes';

export const tables = {
  instance: {
    sealed: {
      key: { id: 'uuid' },
      owner: 'id',
      columns: { snapshot: 'text', failure_message: 'text', reply: 'jsonb' },
      packedColumn: 'snapshot',
    },
    owned: { column: 'id' },
    scope: 'module',
    hasAuditedIds: true,
  },
  instance_part: {
    sealed: {
      key: { instance_id: 'uuid', part_id: 'integer' },
      owner: 'instance_id',
      columns: { data: 'text' },
      isLockedByInstance: true,
    },
    owned: { column: 'instance_id' },
  },
  instance_value: {
    sealed: {
      key: { instance_id: 'uuid', id: 'text' },
      owner: 'instance_id',
      columns: { data: 'text' },
      isLockedByInstance: true,
      hashColumn: 'id',
    },
    owned: { column: 'instance_id' },
  },
  task_value: {
    sealed: { key: { row_id: 'uuid' }, owner: 'instance_id', columns: { data: 'text' }, hashColumn: 'id' },
    owned: { column: 'instance_id' },
  },
  instance_term: {
    sealed: {
      key: { instance_id: 'uuid', id: 'text' },
      owner: 'tenant',
      columns: { data: 'text' },
      isLockedByInstance: true,
      hashColumn: 'id',
    },
    owned: { column: 'instance_id' },
  },
  instance_subject: {
    sealed: { key: { row_id: 'uuid' }, owner: 'tenant', columns: { data: 'text' }, hashColumn: 'id' },
    owned: { column: 'instance_id' },
  },
  worker_query: {
    sealed: { key: { id: 'uuid' }, owner: 'instance_id', columns: { request: 'text', response: 'text' } },
    owned: { column: 'instance_id', isDispensable: true },
  },
  operation: {
    sealed: { key: { id: 'uuid' }, owner: 'id', columns: { request: 'text' } },
    searched: {
      kind: 'operation',
      ofTenant: `m.action <> 'erase' AND ${reachesTenant('m.scope')}`,
      isInput: true,
      erasable: `m.state IN ('done', 'cancelled') AND NOT EXISTS (
        SELECT FROM operation_item AS item JOIN instance ON instance.id = item.instance_id
        WHERE item.operation_id = m.id AND instance.tenant <> $1::text)`,
    },
  },
  operation_item: {
    sealed: {
      key: { operation_id: 'uuid', instance_id: 'uuid' },
      owner: 'operation_id',
      columns: { refusal: 'text' },
    },
    searched: {
      kind: 'operation',
      id: 'm.operation_id',
      ofTenant: `m.refusal IS NOT NULL AND EXISTS (SELECT FROM operation AS o WHERE o.id = m.operation_id AND ${reachesTenant('o.scope')})`,
    },
  },
  erasure: {
    sealed: {
      key: { operation_id: 'uuid' },
      owner: `'erasure'`,
      columns: { data: 'text', search: 'text' },
      hashColumn: 'id',
    },
    notSearched: 'it holds only hashes, and the keys of rows that are searched themselves',
  },
  user_task: {
    sealed: { key: { id: 'uuid' }, owner: 'instance_id', columns: { title: 'text' } },
    owned: { column: 'instance_id' },
    hasAuditedIds: true,
  },
  ended_user_task: {
    sealed: { key: { id: 'uuid' }, owner: 'instance_id', columns: { title: 'text' } },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
  },
  outbox: {
    sealed: {
      key: { id: 'uuid' },
      owner: 'id',
      columns: { headers: 'jsonb', body: 'bytea', last_error: 'text' },
    },
    owned: { column: 'instance_id', mayOutlive: true },
    scope: 'channel',
    hasAuditedIds: true,
    isQueue: true,
  },
  external_task: {
    sealed: {
      key: { id: 'uuid' },
      owner: 'id',
      columns: {
        headers: 'jsonb',
        body: 'bytea',
        last_error: 'text',
        last_error_details: 'text',
        progress: 'text',
      },
    },
    owned: { column: 'instance_id', mayOutlive: true },
    scope: 'channel',
    hasAuditedIds: true,
    isQueue: true,
  },
  receipt: {
    sealed: {
      key: { task_id: 'uuid', generation: 'integer' },
      owner: 'task_id',
      columns: { body_hash: 'bytea' },
    },
    owned: {
      column: 'instance_id',
      within: `created_at >= ${SINCE}`,
      // A worker that still has the task learns from that receipt that it was withdrawn.
      except: `outcome = 'withdrawn'`,
      isDispensable: true,
    },
  },
  run: {
    sealed: { key: { id: 'uuid' }, owner: 'id', columns: { key_secret: 'bytea' } },
    owned: { column: 'id' },
    scope: 'module',
    hasAuditedIds: true,
  },
  schedule: {
    sealed: { key: { id: 'uuid' }, owner: 'tenant', columns: { input: 'text' } },
    searched: { kind: 'schedule', id: 'm.name' },
    scope: 'channel',
  },
  run_step: {
    sealed: { key: { id: 'uuid' }, owner: 'id', columns: { result: 'bytea' } },
    owned: { column: 'run_id' },
  },
  task_attempt: {
    sealed: {
      key: { task_id: 'uuid', generation: 'integer' },
      owner: 'task_id',
      columns: { body_hash: 'bytea', error: 'text' },
    },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
  },
  inbox: {
    sealed: {
      key: { tenant: 'text', module: 'text', channel: 'text', dedup_key: 'text' },
      owner: 'tenant',
      columns: { reply: 'jsonb' },
    },
    owned: { column: 'instance_id', within: `received_at >= ${SINCE}`, isDispensable: true },
  },
  buffered_message: {
    sealed: { key: { id: 'uuid' }, owner: 'tenant', columns: { headers: 'text', body: 'bytea' } },
    searched: { kind: 'buffered-message', isInput: true, erasable: 'true' },
    scope: 'channel',
    hasAuditedIds: true,
  },
  waiting_message: {
    sealed: { key: { id: 'uuid' }, owner: 'tenant', columns: { headers: 'jsonb', body: 'bytea' } },
    searched: { kind: 'waiting-message', isInput: true, erasable: 'true' },
  },
  signal_delivery: {
    sealed: { key: { id: 'bigint' }, owner: 'tenant', columns: { payload: 'text' } },
    owned: { column: 'instance_id', within: 'id > 0' },
    searched: { kind: 'signal', erasable: 'm.instance_id IS NULL' },
  },
  data_record: {
    sealed: {
      key: { tenant: 'text', store: 'text', key: 'text' },
      owner: 'tenant',
      columns: { value: 'text' },
    },
    searched: { kind: 'record', erasable: 'true' },
  },
  dead_letter: {
    sealed: {
      key: { id: 'uuid' },
      owner: 'tenant',
      columns: { headers: 'jsonb', body: 'bytea', message: 'text' },
    },
    searched: { kind: 'dead-letter', isInput: true, erasable: 'true' },
    scope: 'channel',
    hasAuditedIds: true,
  },
  incident: {
    sealed: {
      key: { id: 'uuid' },
      owner: `CASE WHEN kind = 'dead-letter' THEN tenant ELSE COALESCE(subject_id, instance_id)::text END`,
      columns: { message: 'text' },
    },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
    searched: { kind: 'incident', erasable: 'm.instance_id IS NULL' },
    scope: 'module',
  },
  history: {
    sealed: {
      key: { instance_id: 'uuid', turn: 'integer' },
      owner: 'instance_id',
      columns: { entries: 'text' },
      packedColumn: 'entries',
    },
    owned: { column: 'instance_id', isDispensable: true },
  },
  instance_event: {
    sealed: {
      key: { instance_id: 'uuid', stream_id: 'uuid', turn: 'integer', number: 'bigint' },
      owner: 'task_id',
      columns: { data: 'text' },
    },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
  },
  instance_call: { owned: { column: 'instance_id' } },
  called_instance: { owned: { column: 'instance_id' }, scope: 'module' },
  history_end: { owned: { column: 'instance_id', mayOutlive: true } },
  alias: { owned: { column: 'instance_id' } },
  timer: { owned: { column: 'instance_id' }, isQueue: true },
  policy_block: { owned: { column: 'instance_id' } },
  sticky_instance: { owned: { column: 'instance_id' } },
  set_aside: {
    owned: { column: 'instance_id' },
    searched: { kind: 'set-aside', ofTenant: `m.content ->> 'tenant' = $1::text`, erasable: 'true' },
  },
  signal_wait: {
    owned: {
      column: 'instance_id',
      within: 'tenant = ANY (ARRAY(SELECT tenant FROM instance WHERE id = ANY ($1::uuid[])))',
    },
  },
  send_queue: { searched: { kind: 'sent-message', isInput: true, erasable: 'true' }, isQueue: true },
  audit_entry: {
    searched: { kind: 'audit-entry', ofTenant: 'm.tenant = $1::text OR $1::text = ANY (m.tenants)' },
  },
  service: { searched: { kind: 'service', id: 'm.name' } },
  principal: {
    searched: {
      kind: 'principal',
      ofTenant: `m.grants @> jsonb_build_array(jsonb_build_object('tenant', $1::text))`,
    },
  },
  contract: { notSearched: DEFINITIONS },
  deployment: { notSearched: DEFINITIONS, scope: 'module' },
  deployment_file: { notSearched: DEFINITIONS },
  run_channel: { notSearched: DEFINITIONS },
  signal_start: { notSearched: DEFINITIONS },
  start_timer: { notSearched: DEFINITIONS },
  skipped_start: { notSearched: 'it holds only ids' },
  camunda_key: { notSearched: 'it holds only ids' },
  backfill: { notSearched: ENGINE_STATE },
  broker_session: { notSearched: ENGINE_STATE },
  broker_source: { notSearched: ENGINE_STATE },
  database_format: { notSearched: ENGINE_STATE },
  encryption: { notSearched: ENGINE_STATE },
  encryption_guard: { notSearched: ENGINE_STATE },
  key_watch: { notSearched: ENGINE_STATE },
  old_release: { notSearched: ENGINE_STATE },
  outage_grace: { notSearched: ENGINE_STATE },
  principal_revision: { notSearched: ENGINE_STATE },
  purge_progress: { notSearched: ENGINE_STATE },
  replica: { notSearched: ENGINE_STATE },
  schema_migration: { notSearched: ENGINE_STATE },
  send_grant: { notSearched: ENGINE_STATE },
  tenant_rate: { notSearched: ENGINE_STATE },
  user_task_catch_up: { notSearched: ENGINE_STATE },
  ceiling_use: { notSearched: WORKERS },
  poller: { notSearched: WORKERS },
  sticky_task: { notSearched: WORKERS },
  worker: { notSearched: WORKERS, hasAuditedIds: true },
  worker_release: { notSearched: WORKERS, scope: 'module', hasAuditedIds: true },
  worker_stream: { notSearched: WORKERS },
  audit_link: { notSearched: HASHES },
  buffer_check: { notSearched: HASHES, isQueue: true },
  erased_key: { notSearched: HASHES },
  principal_key: { notSearched: HASHES },
  task_key: { notSearched: HASHES },
  waiting_key: { notSearched: HASHES },
  watched_key: { notSearched: HASHES, isQueue: true },
} as const satisfies Record<string, TableFacts>;
