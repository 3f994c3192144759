/**
 * The columns that hold payloads. `sutra db rekey` rewrites them, and replicas that lack a key cannot write to their tables.
 *
 * To add one: list it here, seal it where it is written, and open it where it is read. A test fails for a column that is
 * neither here nor in its list of columns that stay readable.
 */

export type PayloadType = 'text' | 'bytea' | 'jsonb';

export interface PayloadTable {
  readonly name: string;
  /** The primary key's columns in order, with their types. */
  readonly key: Readonly<Record<string, string>>;
  /** SQL for the owner that its values are sealed for. */
  readonly owner: string;
  readonly columns: Readonly<Record<string, PayloadType>>;
  /** Its rows have no locks of their own: they may be changed only under the lock of their instance. */
  readonly isLockedByInstance?: true;
  /** The column that holds the keyed hash of `data`. */
  readonly hashColumn?: string;
}

/** A table stands before those into which SQL copies its values, so that one pass in this order misses none. */
export const PAYLOAD_TABLES: readonly PayloadTable[] = [
  {
    name: 'instance',
    key: { id: 'uuid' },
    owner: 'id',
    columns: { snapshot: 'text', failure_message: 'text', reply: 'jsonb' },
  },
  {
    name: 'instance_part',
    key: { instance_id: 'uuid', part_id: 'integer' },
    owner: 'instance_id',
    columns: { data: 'text' },
    isLockedByInstance: true,
  },
  {
    name: 'instance_value',
    key: { instance_id: 'uuid', id: 'text' },
    owner: 'instance_id',
    columns: { data: 'text' },
    isLockedByInstance: true,
    hashColumn: 'id',
  },
  {
    name: 'task_value',
    key: { row_id: 'uuid' },
    owner: 'instance_id',
    columns: { data: 'text' },
    hashColumn: 'id',
  },
  {
    name: 'instance_term',
    key: { instance_id: 'uuid', id: 'text' },
    owner: 'tenant',
    columns: { data: 'text' },
    isLockedByInstance: true,
    hashColumn: 'id',
  },
  {
    name: 'instance_subject',
    key: { row_id: 'uuid' },
    owner: 'tenant',
    columns: { data: 'text' },
    hashColumn: 'id',
  },
  {
    name: 'worker_query',
    key: { id: 'uuid' },
    owner: 'instance_id',
    columns: { request: 'text', response: 'text' },
  },
  { name: 'operation', key: { id: 'uuid' }, owner: 'id', columns: { request: 'text' } },
  {
    name: 'operation_item',
    key: { operation_id: 'uuid', instance_id: 'uuid' },
    owner: 'operation_id',
    columns: { refusal: 'text' },
  },
  { name: 'user_task', key: { id: 'uuid' }, owner: 'instance_id', columns: { title: 'text' } },
  {
    name: 'outbox',
    key: { id: 'uuid' },
    owner: 'id',
    columns: { headers: 'jsonb', body: 'bytea', last_error: 'text' },
  },
  {
    name: 'external_task',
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
  {
    name: 'receipt',
    key: { task_id: 'uuid', generation: 'integer' },
    owner: 'task_id',
    columns: { body_hash: 'bytea' },
  },
  { name: 'run', key: { id: 'uuid' }, owner: 'id', columns: { key_secret: 'bytea' } },
  { name: 'schedule', key: { id: 'uuid' }, owner: 'tenant', columns: { input: 'text' } },
  { name: 'run_step', key: { id: 'uuid' }, owner: 'id', columns: { result: 'bytea' } },
  {
    name: 'task_attempt',
    key: { task_id: 'uuid', generation: 'integer' },
    owner: 'task_id',
    columns: { body_hash: 'bytea', error: 'text' },
  },
  {
    name: 'inbox',
    key: { tenant: 'text', module: 'text', channel: 'text', dedup_key: 'text' },
    owner: 'tenant',
    columns: { reply: 'jsonb' },
  },
  {
    name: 'buffered_message',
    key: { id: 'uuid' },
    owner: 'tenant',
    columns: { headers: 'text', body: 'bytea' },
  },
  {
    name: 'waiting_message',
    key: { id: 'uuid' },
    owner: 'tenant',
    columns: { headers: 'jsonb', body: 'bytea' },
  },
  { name: 'signal_delivery', key: { id: 'bigint' }, owner: 'tenant', columns: { payload: 'text' } },
  {
    name: 'data_record',
    key: { tenant: 'text', store: 'text', key: 'text' },
    owner: 'tenant',
    columns: { value: 'text' },
  },
  {
    name: 'dead_letter',
    key: { id: 'uuid' },
    owner: 'tenant',
    columns: { headers: 'jsonb', body: 'bytea', message: 'text' },
  },
  {
    name: 'incident',
    key: { id: 'uuid' },
    owner: `CASE WHEN kind = 'dead-letter' THEN tenant ELSE COALESCE(subject_id, instance_id)::text END`,
    columns: { message: 'text' },
  },
  {
    name: 'history',
    key: { instance_id: 'uuid', turn: 'integer' },
    owner: 'instance_id',
    columns: { entries: 'text' },
  },
];
