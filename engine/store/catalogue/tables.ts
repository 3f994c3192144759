/**
 * The catalogue has one row for each table. Encryption, erasure, scopes, the audit log, vacuuming and the removal of tenants read it.
 * Tests fail for a table that has no row, and for a column that is neither sealed nor known to stay readable.
 *
 * A sealed table stands before those into which SQL copies its values, so that one pass of `sutra db rekey` misses none.
 */
import type { TableFacts } from './table-facts.ts';
import { HAS_TENANTS_DEPLOYMENT, HAS_TENANTS_OWNER, isOnlyTenant, isTenants, STAYS } from './tenancy.ts';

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
    tenancy: { stage: 'owners', countedAs: 'instances', refuses: { column: 'turn' } },
  },
  instance_part: {
    sealed: {
      key: { instance_id: 'uuid', part_id: 'integer' },
      owner: 'instance_id',
      columns: { data: 'text' },
      isLockedByInstance: true,
    },
    owned: { column: 'instance_id' },
    tenancy: 'with-owner',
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
    tenancy: 'with-owner',
  },
  task_value: {
    sealed: { key: { row_id: 'uuid' }, owner: 'instance_id', columns: { data: 'text' }, hashColumn: 'id' },
    owned: { column: 'instance_id' },
    tenancy: { stage: 'triggers', where: isTenants('external_task', 'ANY (m.task_ids)') },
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
    tenancy: 'with-owner',
  },
  instance_subject: {
    sealed: { key: { row_id: 'uuid' }, owner: 'tenant', columns: { data: 'text' }, hashColumn: 'id' },
    owned: { column: 'instance_id' },
    tenancy: { stage: 'rest' },
  },
  start_request: {
    sealed: { key: { id: 'uuid' }, owner: 'id', columns: { data: 'text' } },
    owned: { column: 'instance_id', isDispensable: true },
    tenancy: 'with-owner',
  },
  worker_query: {
    sealed: { key: { id: 'uuid' }, owner: 'instance_id', columns: { request: 'text', response: 'text' } },
    owned: { column: 'instance_id', isDispensable: true },
    tenancy: { stage: 'rest', refuses: true },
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
    tenancy: { stage: 'rest', where: isOnlyTenant('m.scope') },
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
    tenancy: {
      stage: 'links',
      where: `EXISTS (SELECT FROM operation AS o WHERE o.id = m.operation_id AND ${isOnlyTenant('o.scope')} OFFSET 0)
        OR m.outcome <> 'pending' AND ${HAS_TENANTS_OWNER}`,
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
    tenancy: 'cascades',
  },
  user_task: {
    sealed: { key: { id: 'uuid' }, owner: 'instance_id', columns: { title: 'text' } },
    owned: { column: 'instance_id' },
    hasAuditedIds: true,
    tenancy: { stage: 'tasks', countedAs: 'user tasks' },
  },
  ended_user_task: {
    sealed: { key: { id: 'uuid' }, owner: 'instance_id', columns: { title: 'text', summary: 'text' } },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
    tenancy: { stage: 'rest' },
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
    tenancy: { stage: 'triggers', countedAs: 'deliveries', refuses: true, claimColumn: 'attempts' },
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
    tenancy: {
      stage: 'tasks',
      countedAs: 'tasks',
      refuses: true,
      claimColumn: 'lock_owner',
      note: 'INSERT INTO removed_task (tenant, task_id) SELECT tenant, id FROM gone WHERE lock_owner IS NOT NULL',
    },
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
    tenancy: { stage: 'links', where: `${HAS_TENANTS_OWNER} OR ${HAS_TENANTS_DEPLOYMENT}` },
  },
  run: {
    sealed: { key: { id: 'uuid' }, owner: 'id', columns: { key_secret: 'bytea' } },
    owned: { column: 'id' },
    scope: 'module',
    hasAuditedIds: true,
    tenancy: { stage: 'owners', countedAs: 'runs of jobs', refuses: true },
  },
  schedule: {
    sealed: { key: { id: 'uuid' }, owner: 'tenant', columns: { input: 'text' } },
    searched: { kind: 'schedule', id: 'm.name' },
    scope: 'channel',
    tenancy: { stage: 'triggers', countedAs: 'schedules', refuses: { column: 'cron' } },
  },
  run_step: {
    sealed: { key: { id: 'uuid' }, owner: 'id', columns: { result: 'bytea' } },
    owned: { column: 'run_id' },
    tenancy: 'with-owner',
  },
  task_attempt: {
    sealed: {
      key: { task_id: 'uuid', generation: 'integer' },
      owner: 'task_id',
      columns: { body_hash: 'bytea', error: 'text' },
    },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
    tenancy: { stage: 'rest', refuses: true },
  },
  inbox: {
    sealed: {
      key: { tenant: 'text', module: 'text', channel: 'text', dedup_key: 'text' },
      owner: 'tenant',
      columns: { reply: 'jsonb', content_digest: 'text' },
      digestColumn: 'content_digest',
    },
    owned: { column: 'instance_id', within: `received_at >= ${SINCE}`, isDispensable: true },
    tenancy: [
      // The notes of replies and ends have an empty tenant (`../instances/outcomes.ts`).
      { stage: 'links', keyPrefix: `''`, where: HAS_TENANTS_OWNER },
      { stage: 'rest', countedAs: 'idempotency keys', refuses: true },
    ],
  },
  buffered_message: {
    sealed: {
      key: { id: 'uuid' },
      owner: 'tenant',
      columns: { headers: 'text', body: 'bytea', content_digest: 'text' },
    },
    owned: { column: 'instance_id', isDispensable: true },
    searched: { kind: 'buffered-message', isInput: true, isApart: true, erasable: 'true' },
    scope: 'channel',
    hasAuditedIds: true,
    tenancy: { stage: 'triggers', countedAs: 'messages', refuses: true },
  },
  waiting_message: {
    sealed: { key: { id: 'uuid' }, owner: 'tenant', columns: { headers: 'jsonb', body: 'bytea' } },
    searched: { kind: 'waiting-message', isInput: true, erasable: 'true' },
    tenancy: { stage: 'triggers', countedAs: 'messages', refuses: true },
  },
  signal_delivery: {
    sealed: { key: { id: 'bigint' }, owner: 'tenant', columns: { payload: 'text' } },
    owned: { column: 'instance_id', within: 'id > 0' },
    searched: { kind: 'signal', erasable: 'm.instance_id IS NULL' },
    tenancy: { stage: 'triggers', countedAs: 'signals', refuses: true },
  },
  data_record: {
    sealed: {
      key: { tenant: 'text', store: 'text', key: 'text' },
      owner: 'tenant',
      columns: { value: 'text' },
    },
    searched: { kind: 'record', erasable: 'true' },
    tenancy: { stage: 'rest', countedAs: 'records', refuses: { column: 'rev' } },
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
    tenancy: { stage: 'rest', countedAs: 'dead letters', refuses: true },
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
    tenancy: { stage: 'rest' },
  },
  history: {
    sealed: {
      key: { instance_id: 'uuid', turn: 'integer' },
      owner: 'instance_id',
      columns: { entries: 'text' },
      packedColumn: 'entries',
    },
    owned: { column: 'instance_id', isDispensable: true },
    tenancy: 'with-owner',
  },
  instance_event: {
    sealed: {
      key: { instance_id: 'uuid', stream_id: 'uuid', turn: 'integer', number: 'bigint' },
      owner: 'task_id',
      columns: { data: 'text' },
    },
    owned: { column: 'instance_id', isDispensable: true, mayOutlive: true },
    tenancy: 'with-owner',
  },
  searchable_value: { owned: { column: 'instance_id' }, tenancy: 'with-owner' },
  instance_call: { owned: { column: 'instance_id' }, tenancy: 'with-owner' },
  called_instance: { owned: { column: 'instance_id' }, scope: 'module', tenancy: 'with-owner' },
  history_end: { owned: { column: 'instance_id', mayOutlive: true }, tenancy: STAYS.ofDeleted },
  alias: { owned: { column: 'instance_id' }, tenancy: { stage: 'rest' } },
  // It follows `alias`, whose triggers write it.
  channel_count: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest' } },
  timer: {
    owned: { column: 'instance_id' },
    isQueue: true,
    tenancy: { stage: 'triggers', where: isTenants('instance', 'm.instance_id'), countedAs: 'timers' },
  },
  policy_block: { owned: { column: 'instance_id' }, tenancy: 'with-owner' },
  sticky_instance: { owned: { column: 'instance_id' }, tenancy: 'with-owner' },
  set_aside: {
    owned: { column: 'instance_id' },
    searched: { kind: 'set-aside', ofTenant: `m.content ->> 'tenant' = $1::text`, erasable: 'true' },
    tenancy: [
      {
        stage: 'links',
        where: `m.content ->> 'tenant' IS NULL AND EXISTS (
          SELECT FROM set_aside AS own WHERE own.instance_id = m.instance_id AND own.content ->> 'tenant' = $1::text OFFSET 0)`,
      },
      { stage: 'rest', where: `m.content ->> 'tenant' = $1::text` },
    ],
  },
  signal_wait: {
    owned: {
      column: 'instance_id',
      within: 'tenant = ANY (ARRAY(SELECT tenant FROM instance WHERE id = ANY ($1::uuid[])))',
    },
    tenancy: { stage: 'rest' },
  },
  send_queue: {
    searched: { kind: 'sent-message', isInput: true, erasable: 'true' },
    isQueue: true,
    tenancy: { stage: 'triggers', countedAs: 'messages', refuses: true },
  },
  audit_entry: {
    searched: { kind: 'audit-entry', ofTenant: 'm.tenant = $1::text OR $1::text = ANY (m.tenants)' },
    tenancy: STAYS.audit,
    isUnfenced: true,
  },
  service: { searched: { kind: 'service', id: 'm.name' }, tenancy: { stage: 'rest', refuses: true } },
  principal: {
    searched: {
      kind: 'principal',
      ofTenant: `m.grants @> jsonb_build_array(jsonb_build_object('tenant', $1::text))`,
    },
    tenancy: STAYS.grants,
  },
  account: { searched: { kind: 'account', erasable: 'true' }, tenancy: { stage: 'rest' } },
  contract: { notSearched: DEFINITIONS, tenancy: { stage: 'rest', refuses: true } },
  deployment: {
    notSearched: DEFINITIONS,
    scope: 'module',
    tenancy: { stage: 'packages', countedAs: 'deployments', refuses: { column: 'state' } },
  },
  deployment_file: {
    notSearched: DEFINITIONS,
    tenancy: { stage: 'rest', where: isTenants('deployment', 'm.deployment_id') },
  },
  runnable_file: {
    notSearched: DEFINITIONS,
    tenancy: { stage: 'rest', where: isTenants('deployment', 'm.deployment_id') },
  },
  run_channel: { notSearched: DEFINITIONS, tenancy: { stage: 'packages', refuses: true } },
  signal_start: { notSearched: DEFINITIONS, tenancy: 'cascades' },
  start_timer: { notSearched: DEFINITIONS, tenancy: 'cascades' },
  notice_sender: { notSearched: ENGINE_STATE, tenancy: { stage: 'triggers' } },
  incident_notice: { notSearched: 'it holds only ids and codes', tenancy: { stage: 'rest' } },
  skipped_start: { notSearched: 'it holds only ids', tenancy: { stage: 'rest' } },
  start_pause: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest' } },
  process_retention: { notSearched: DEFINITIONS, tenancy: { stage: 'rest' } },
  forgotten_time: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest' } },
  camunda_key: { notSearched: 'it holds only ids', tenancy: { stage: 'links', where: HAS_TENANTS_OWNER } },
  backfill: { notSearched: ENGINE_STATE, tenancy: 'shared' },
  broker_session: { notSearched: ENGINE_STATE, tenancy: 'shared' },
  broker_source: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest', where: HAS_TENANTS_DEPLOYMENT } },
  database_format: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  deleted_end: { notSearched: 'it holds only ids and times', tenancy: { stage: 'rest' } },
  export_horizon: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  encryption: { notSearched: ENGINE_STATE, tenancy: 'shared' },
  encryption_guard: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  key_secret: {
    sealed: { key: { id: 'integer' }, owner: `'key-secret'`, columns: { secret: 'text' } },
    notSearched: ENGINE_STATE,
    tenancy: 'shared',
    isUnfenced: true,
  },
  key_watch: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest' } },
  old_text: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest' } },
  outage_grace: { notSearched: ENGINE_STATE, tenancy: 'shared' },
  principal_revision: { notSearched: ENGINE_STATE, tenancy: 'shared' },
  purge_progress: { notSearched: ENGINE_STATE, tenancy: 'shared' },
  removed_task: { notSearched: 'it holds only ids', tenancy: STAYS.name },
  removed_tenant: { notSearched: ENGINE_STATE, tenancy: STAYS.name },
  replica: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  schema_migration: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  send_grant: { notSearched: ENGINE_STATE, tenancy: STAYS.grants },
  split: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  tenant_guard: { notSearched: ENGINE_STATE, tenancy: 'shared', isUnfenced: true },
  tenant_rate: { notSearched: ENGINE_STATE, tenancy: { stage: 'rest' } },
  user_task_catch_up: {
    notSearched: ENGINE_STATE,
    tenancy: { stage: 'rest', where: HAS_TENANTS_DEPLOYMENT },
  },
  ceiling_use: { notSearched: WORKERS, tenancy: { stage: 'rest' } },
  poller: { notSearched: WORKERS, tenancy: { stage: 'rest' } },
  sticky_task: {
    notSearched: WORKERS,
    tenancy: { stage: 'triggers', where: isTenants('external_task', 'm.task_id') },
  },
  worker: {
    notSearched: WORKERS,
    hasAuditedIds: true,
    tenancy: {
      stage: 'rest',
      where: `m.tenant = $1::text OR ${isTenants('worker_release', 'm.release_id')}`,
      refuses: true,
    },
  },
  worker_release: {
    notSearched: WORKERS,
    scope: 'module',
    hasAuditedIds: true,
    tenancy: { stage: 'packages', refuses: true },
  },
  worker_stream: { notSearched: WORKERS, tenancy: STAYS.workers, isUnfenced: true },
  audit_link: { notSearched: HASHES, tenancy: STAYS.audit, isUnfenced: true },
  buffer_check: { notSearched: HASHES, isQueue: true, tenancy: 'shared' },
  erased_key: { notSearched: HASHES, tenancy: STAYS.ofDeleted },
  principal_key: { notSearched: HASHES, tenancy: 'shared' },
  task_key: {
    notSearched: HASHES,
    tenancy: {
      stage: 'links',
      where: `split_part(m.scope, ' ', 1) = ANY (ARRAY(SELECT id::text FROM service WHERE tenant = $1::text))`,
    },
  },
  waiting_key: { notSearched: HASHES, tenancy: 'cascades' },
  watched_key: {
    notSearched: HASHES,
    isQueue: true,
    tenancy: {
      stage: 'links',
      where: 'm.watch_id = ANY (ARRAY(SELECT id FROM key_watch WHERE tenant = $1::text))',
    },
  },
} as const satisfies Record<string, TableFacts>;
