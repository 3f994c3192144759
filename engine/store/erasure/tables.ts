/**
 * What erasure does with each table. A test fails for a table that is not listed here, and searches the whole database for
 * an erased value.
 *
 * To add one: if its rows belong to an instance, list it in `INSTANCE_TABLES`, and erasure deletes them. If it holds messages
 * that no instance has taken, list it in `MESSAGE_TABLES`. Otherwise say in `KEPT_TABLES` why it stays, and keep
 * "What stays" in docs/reference/erasure.md true.
 */

export interface InstanceTable {
  readonly name: string;
  /** The column with the id of the instance, or of the run. Default: `instance_id`. */
  readonly column?: string;
  /** A condition that loses no row, and lets an index find them. $1 is the ids. */
  readonly within?: string;
  /** A condition on the rows that stay. They hold nothing of a person. */
  readonly except?: string;
}

/**
 * No row of the instances is older. The hour is for transactions that began before the one that made an instance. If the row of
 * one has gone, its age is not known.
 */
const SINCE = `(
    SELECT CASE WHEN count(*) = cardinality($1::uuid[]) THEN min(created_at) - interval '1 hour' ELSE '-infinity' END
    FROM instance WHERE id = ANY ($1::uuid[]))`;

export const INSTANCE_TABLES: readonly InstanceTable[] = [
  { name: 'instance', column: 'id' },
  ...[
    ...[
      'instance_part',
      'instance_value',
      'instance_term',
      'instance_subject',
      'instance_call',
      'called_instance',
    ],
    ...['history', 'history_end', 'alias', 'timer', 'user_task', 'incident', 'policy_block', 'outbox'],
    ...['external_task', 'task_value', 'task_attempt', 'sticky_instance', 'worker_query', 'set_aside'],
  ].map((name) => ({ name })),
  { name: 'inbox', within: `received_at >= ${SINCE}` },
  // A worker that still has the task learns from that receipt that it was withdrawn.
  { name: 'receipt', within: `created_at >= ${SINCE}`, except: `outcome = 'withdrawn'` },
  {
    name: 'signal_wait',
    within: 'tenant = ANY (ARRAY(SELECT tenant FROM instance WHERE id = ANY ($1::uuid[])))',
  },
  { name: 'signal_delivery', within: 'id > 0' },
];

/** A row of these is opened and searched. The fields are SQL over the row `m`. */
export interface MessageTable {
  readonly name: string;
  /** As the API names the row. */
  readonly kind: string;
  /** The rows that may be meant. $1 is the tenant, and $2 the ids of the erased instances. Default: those of the tenant. */
  readonly rows?: string;
  /** Null: the row is in every module. */
  readonly module: string;
  /** Null: it is no message of a channel. */
  readonly channel: string;
  readonly contentType: string;
  /** Sealed for `owner`, which is the tenant by default: a jsonb or a text, a bytea, and a text. */
  readonly headers: string;
  readonly body: string;
  readonly note: string;
  readonly owner?: string;
  /** A text[] of what is stored readable. */
  readonly keys: string;
  /** Default: true. */
  readonly isErasable?: string;
}

const ofChannel = {
  module: 'm.module',
  channel: 'm.channel',
  contentType: 'm.content_type',
  headers: 'm.headers',
  body: 'm.body',
  note: 'NULL',
  keys: `'{}'`,
};
const noMessage = { ...ofChannel, channel: 'NULL', contentType: 'NULL', headers: 'NULL', body: 'NULL' };

export const MESSAGE_TABLES: readonly MessageTable[] = [
  { ...ofChannel, name: 'dead_letter', kind: 'dead-letter', note: 'm.message', keys: 'ARRAY[m.message_key]' },
  { ...ofChannel, name: 'waiting_message', kind: 'waiting-message' },
  {
    ...ofChannel,
    name: 'buffered_message',
    kind: 'buffered-message',
    keys: 'm.correlation_keys || m.dedup_key',
  },
  {
    ...ofChannel,
    name: 'send_queue',
    kind: 'sent-message',
    rows: `m.kind = ANY ('{message,job}') AND m.tenant = $1::text`,
    contentType: `COALESCE(m.headers ->> 'content-type', 'application/json')`,
  },
  {
    ...noMessage,
    name: 'incident',
    kind: 'incident',
    // It outlives its letter, and may quote it.
    rows: `m.kind = 'dead-letter' AND m.resolved_at IS NOT NULL AND m.tenant = $1::text`,
    note: 'm.message',
  },
  {
    ...noMessage,
    name: 'operation',
    kind: 'operation',
    rows: 'EXISTS (SELECT FROM operation_item WHERE operation_id = m.id AND instance_id = ANY ($2::uuid[]))',
    module: 'NULL',
    owner: 'm.id',
    note: 'm.request',
    isErasable: `m.state IN ('done', 'cancelled')`,
  },
];

/** By reason. */
export const KEPT_TABLES: Readonly<Record<string, string>> = {
  'definitions, settings and the state of the engine': `backfill broker_session broker_source contract database_format deployment
    deployment_file encryption encryption_guard old_release replica run_channel schema_migration send_grant service
    signal_start start_timer tenant_rate user_task_catch_up`,
  'about workers and operators': `ceiling_use poller principal principal_key principal_revision sticky_task worker
    worker_release worker_stream`,
  'only hashes, which expire': 'buffer_check erased_key task_key waiting_key',
  'only ids and codes, once erasure has cleared the refusal': 'operation_item',
  'the audit log has no payloads, and must not change': 'audit_entry audit_link',
  'no instance owns them, and each has its own way to be deleted': 'data_record run run_step schedule',
};
