/**
 * The rows of an installation that has run for a while, written with SQL.
 *
 * Row `i` of each table was written `i` seconds before a time an hour ago, and has the id `idOf(i)`, so a larger database has a longer past. Names are
 * skewed: nine rows in ten belong to the tenant, module, process and channel `a`, and eight rows in the middle belong to `rare`.
 * The oldest fifth is of an old version. Row 3 has the key `a` in every table, so that `a` is a fitting value for any parameter.
 */
import { createHash } from 'node:crypto';

const BASE_MS = Date.now() - 3_600_000;

export function timeOf(i: number): Date {
  return new Date(BASE_MS - i * 1_000);
}

export function idOf(i: number): string {
  const time = timeOf(i).getTime().toString(16).padStart(12, '0');
  const digits = `${time}70008${createHash('md5').update(String(i)).digest('hex').slice(0, 15)}`;
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** The first of the rare rows. A list meets them only after half of the table, in whichever direction it reads. */
export const rareRow = (size: number): number => size / 2;

/** All tables take their rows from this one. The newest three tenths are live. */
export const numbering = (size: number): string => `
CREATE UNLOGGED TABLE numbered AS
SELECT i, at, who, who = 'rare' AS is_rare, i <= ${size * 0.3} OR (who = 'rare' AND i % 2 = 0) AS is_live,
  (lpad(to_hex(${BASE_MS} - i::bigint * 1000), 12, '0') || '70008' || left(md5(i::text), 15))::uuid AS id,
  CASE WHEN i > ${size * 0.8} AND who = 'a' THEN 'old' ELSE who END AS version, CASE WHEN i = 3 THEN 'a' ELSE md5(i::text) END AS key
FROM generate_series(${size}, 1, -1) AS i,
  to_timestamp((${BASE_MS} - i::bigint * 1000) / 1000.0) AS at,
  LATERAL (SELECT CASE WHEN i - ${rareRow(size)} BETWEEN 0 AND 7 THEN 'rare' WHEN i % 10 = 0 THEN 'b' ELSE 'a' END AS who) AS named`;

/** These tables do not grow with the age of an installation. */
export const SETTLED_ROWS = [
  `INSERT INTO deployment (id, tenant, module, version, state, drained_at)
   SELECT name, name, name, '1', 'active', NULL FROM unnest('{a,b,rare}'::text[]) AS name
   UNION ALL SELECT 'old', 'a', 'a', '0', 'draining', now() - interval '1 day'
   UNION ALL SELECT 'drained', 'a', 'a', '0', 'draining', now() - interval '1 day'
   UNION ALL SELECT 'retired-' || i, 'a', 'a', '0', 'retired', now() FROM generate_series(1, 5) AS i`,
  `INSERT INTO operation (id, action, state, request, scope, matched, stops_failing)
   VALUES ('${idOf(3)}', 'retry', 'running', '{}', 'null', 0, false)`,
  `INSERT INTO notice_sender (tenant, module, deployment_id, is_on) VALUES ('a', 'a', 'a', true), ('c', 'c', 'old', false)`,
  `INSERT INTO worker_release (id, digest, capabilities, metadata) VALUES ('${idOf(3)}', 'a', '[]', '{}')`,
  `INSERT INTO worker (id, release_id, channels, capacity) VALUES ('${idOf(3)}', '${idOf(3)}', '{a}', 5)`,
  `INSERT INTO service (id, tenant, module, name, policy, task_ids) VALUES ('${idOf(3)}', 'a', 'a', 'a', '{}', '{${idOf(3)}}')`,
];

const OWNER = { tenant: 'who', module: 'who' };
const EMPTY = `'{}'`;
const BYTES = `'\\x01'`;

/** A third of the queue is far in the future. The rest is a backlog, nearly all of one key, with some failed rows. */
const SENT = {
  id: 'id',
  deployment_id: 'version',
  ...OWNER,
  version: `'1'`,
  channel: `CASE WHEN i % 31 = 1 THEN 'remind-' || i % 310 ELSE who END`,
  process_id: 'who',
  instance_id: 'id',
  element_id: 'who',
  idempotency_key: 'key',
  headers: EMPTY,
  content_type: `'application/json'`,
  body: BYTES,
  expects_answer: 'true',
  retries: '3',
  priority: '0',
  created_at: 'at',
  visible_at: `CASE WHEN i % 3 = 1 OR i % 31 = 1 OR i = 3 THEN now() + i * interval '1 hour' ELSE at END`,
};

const IS_FAILED = 'i % 20 = 5';

const HAS_FAILED = 'i > 4 AND i % 2 = 1';

const ENDING = {
  ...OWNER,
  deployment_id: 'version',
  process_id: 'who',
  business_key: 'key',
  created_at: 'at',
  ended_at: `CASE WHEN NOT is_live THEN at + interval '1 millisecond' END`,
};

/** The SQL of each column, over a row of `numbered`. `where` chooses the rows, and by default there is one for each number. */
const TABLES: Record<string, Record<string, string>> = {
  instance: {
    id: 'id',
    sort_id: 'CASE WHEN i % 11 > 0 THEN id END',
    ...ENDING,
    status: `CASE WHEN is_live AND (is_rare OR ${HAS_FAILED}) THEN 'failed' WHEN is_live THEN 'running' WHEN is_rare THEN 'terminated' ELSE 'completed' END`,
    failure_code: `CASE WHEN is_live AND (is_rare OR ${HAS_FAILED}) THEN who END`,
    failure_element: `CASE WHEN is_live AND (is_rare OR ${HAS_FAILED}) THEN who END`,
    snapshot: `repeat('x', 200)`,
    turn: '1',
    active_elements: `CASE WHEN is_live THEN who ELSE '' END`,
    ends: `CASE WHEN is_live OR version = 'old' THEN '-' WHEN i - (SELECT count(*) / 2 FROM numbered) BETWEEN 8 AND 15 THEN 'a rare' ELSE 'a' END`,
    updated_at: 'at',
  },
  called_instance: {
    id: `overlay(id::text PLACING '8' FROM 15)::uuid`,
    instance_id: 'id',
    call_id: '1',
    parent_id: 'id',
    element_id: 'who',
    ...ENDING,
    status: `CASE WHEN is_live THEN 'running' ELSE 'completed' END`,
    where: 'i % 3 = 0',
  },
  history: { instance_id: 'id', turn: '1', at: 'at', entries: `'[]'` },
  instance_event: {
    instance_id: 'id',
    stream_id: 'id',
    turn: '1',
    facts: `'{}'`,
    gone_at: 'CASE WHEN NOT is_live THEN at END',
  },
  history_end: { instance_id: 'md5(key)::uuid', ended_at: 'at' },
  instance_part: { instance_id: 'id', part_id: '1', is_open: 'true', data: EMPTY, where: 'is_live' },
  instance_value: { instance_id: 'id', id: 'key', data: EMPTY, where: 'is_live' },
  instance_term: { instance_id: 'id', id: 'who', tenant: 'who', data: EMPTY, where: 'i % 3 = 0' },
  searchable_value: {
    instance_id: 'id',
    ordinal: '0',
    path: 'who',
    tenant: 'who',
    number_value: 'i',
    where: 'i % 3 = 0',
  },
  incident_notice: { ...OWNER, id: 'id', incident: EMPTY, where: 'is_live' },
  start_request: { id: 'id', instance_id: 'id', owner: 'who', data: EMPTY, where: 'i % 3 = 0' },
  instance_subject: {
    instance_id: 'id',
    id: 'key',
    tenant: 'who',
    deployment_id: 'version',
    data: EMPTY,
    gone_at: 'CASE WHEN NOT is_live THEN at END',
  },
  instance_call: { deployment_id: 'version', instance_id: 'id', where: 'is_live' },
  alias: { ...OWNER, name: `'a'`, value: 'key', instance_id: 'id', is_unique: 'i % 2 = 1', where: 'is_live' },
  inbox: { ...OWNER, channel: 'who', dedup_key: 'key', instance_id: 'id', received_at: 'at' },
  erased_key: { hash: 'sha256(key::bytea)', instance_id: 'id', received_at: 'at' },
  receipt: {
    task_id: 'id',
    generation: '1',
    outcome: `'completed'`,
    channel: 'who',
    instance_id: 'id',
    created_at: 'at',
  },
  external_task: {
    ...SENT,
    task_type: 'who',
    policy: `CASE WHEN i % 31 = 1 THEN '{}' ELSE jsonb_build_object('contract', '{}'::jsonb, 'fairnessKey', CASE WHEN i < 30 THEN key ELSE 'a' END) END`,
    state: `CASE WHEN ${IS_FAILED} THEN 'failed' ELSE 'open' END`,
    failed_at: `CASE WHEN ${IS_FAILED} THEN at END`,
    idempotency_key: `'task ' || key`,
    lock_owner: `CASE WHEN i IN (3, 4) THEN 'a' END`,
    lock_token_hash: `CASE WHEN i IN (3, 4) THEN ${BYTES}::bytea END`,
  },
  outbox: {
    ...SENT,
    id: "CASE WHEN i % 7 = 0 THEN overlay(id::text PLACING '9' FROM 15)::uuid ELSE id END",
    transport: `CASE WHEN i % 7 = 0 THEN 'pull' ELSE who END`,
    policy: `jsonb_build_object('orderKey', key, 'turn', 1)`,
    state: `CASE WHEN ${IS_FAILED} THEN 'poisoned' ELSE 'open' END`,
  },
  task_attempt: {
    task_id: 'id',
    generation: '1',
    status: `'lost'`,
    ...OWNER,
    channel: 'who',
    instance_id: 'id',
    lock_owner: 'who',
    token_hash: BYTES,
    ended_at: 'at',
  },
  watched_key: {
    watch_id: `'${idOf(3)}'`,
    key: 'key',
    priority: '0',
    is_open: 'is_rare',
    check_at: 'CASE WHEN is_rare THEN at END',
  },
  task_key: {
    scope: `'a'`,
    key: 'key',
    task_ids: 'ARRAY[id]',
    start_times: EMPTY,
    start_counts: EMPTY,
    used_at: 'at',
    where: 'is_live',
  },
  task_value: { instance_id: 'id', id: 'key', data: EMPTY, task_ids: 'ARRAY[id]', where: 'is_live' },
  timer: {
    instance_id: 'id',
    wait_id: '1',
    element_id: 'who',
    due_at: SENT.visible_at,
    held: IS_FAILED,
  },
  incident: {
    id: 'id',
    kind: `CASE WHEN i % 4 = 0 THEN 'dead-letter' ELSE 'task-terminal' END`,
    ...OWNER,
    instance_id: 'id',
    subject_id: 'id',
    process_id: 'who',
    element_id: 'who',
    code: 'who',
    message: `'m'`,
    created_at: 'at',
    resolved_at: 'CASE WHEN i > 30 AND NOT is_rare THEN at END',
  },
  run: {
    id: 'id',
    ...OWNER,
    name: 'who',
    idempotency_key: 'key',
    key_secret: BYTES,
    step_count: '1',
    is_finished: 'true',
    created_at: 'at',
    updated_at: 'at',
    ended_at: ENDING.ended_at,
  },
  run_step: {
    id: 'id',
    run_id: 'id',
    position: '1',
    idempotency_key: 'key',
    channel: 'who',
    is_waiting: 'is_live',
    after_id: 'CASE WHEN is_live THEN md5(key)::uuid END',
    after_status: `CASE WHEN is_live THEN 'SUCCEEDED' END`,
    terms: EMPTY,
    max_attempts: '3',
    debounce_key: 'CASE WHEN is_live THEN key END',
  },
  user_task: {
    id: 'id',
    instance_id: 'id',
    token_id: '1',
    ...OWNER,
    deployment_id: 'version',
    process_id: 'who',
    element_id: 'who',
    assignee: 'CASE WHEN i % 3 > 0 THEN who END',
    candidate_users: 'ARRAY[who]',
    candidate_groups: 'ARRAY[who]',
    due_at: 'at',
    priority: '50',
    where: 'is_live',
  },
  ended_user_task: {
    id: `overlay(id::text PLACING '8' FROM 15)::uuid`,
    instance_id: 'id',
    token_id: '2',
    ...OWNER,
    deployment_id: 'version',
    process_id: 'who',
    element_id: 'who',
    assignee: 'who',
    candidate_users: 'ARRAY[who]',
    candidate_groups: 'ARRAY[who]',
    priority: '50',
    created_at: 'at',
    completed_by: 'who',
    outcome: `'completed'`,
    ended_at: 'at',
  },
  camunda_key: { short_key: 'i', long_key: 'i', instance_id: 'id', checked_at: 'at' },
  audit_entry: {
    id: 'id',
    at: 'at',
    actor_name: 'who',
    ...OWNER,
    action: 'who',
    target: 'who',
    status: '200',
    detail: EMPTY,
    where: 'i % 3 = 0 OR is_rare',
  },
  signal_wait: { tenant: 'who', name: 'key', instance_id: 'id', where: 'is_live' },
  signal_delivery: {
    tenant: 'who',
    name: 'key',
    payload: `'null'`,
    instance_id: 'id',
    held: IS_FAILED,
    where: 'is_live',
  },
  send_queue: {
    id: 'id',
    kind: `'job'`,
    ...OWNER,
    channel: 'who',
    headers: EMPTY,
    body: BYTES,
    where: 'is_live',
  },
  data_record: { tenant: 'who', store: 'who', key: 'key', value: `'1'` },
  dead_letter: {
    id: 'id',
    kind: `'message'`,
    ...OWNER,
    channel: 'who',
    message_key: 'key',
    headers: EMPTY,
    body: BYTES,
    code: 'who',
    message: `'m'`,
    created_at: 'at',
    updated_at: 'at',
    where: 'i % 3 = 0 OR is_rare',
  },
  buffered_message: {
    id: 'id',
    ...OWNER,
    channel: 'who',
    lookup_keys: `ARRAY[key, key || 'w']`,
    correlation_keys: 'ARRAY[key]',
    dedup_key: 'key',
    headers: EMPTY,
    body: BYTES,
    may_start: EMPTY,
    received_by: EMPTY,
    expires_at: `now() + (i - 10.5) * interval '1 hour'`,
    recheck_at: `now() + (i - 10.5) * interval '1 hour'`,
    where: 'is_live',
  },
  buffer_check: { lookup_key: 'key', where: 'is_live' },
  waiting_message: {
    id: 'id',
    ...OWNER,
    channel: 'who',
    order_keys: 'ARRAY[key]',
    needs_place: 'i % 2 = 0',
    headers: EMPTY,
    body: BYTES,
    where: 'is_live',
  },
  operation_item: {
    operation_id: `'${idOf(3)}'`,
    instance_id: 'id',
    outcome: `CASE WHEN is_rare THEN 'failed' WHEN is_live THEN 'succeeded' ELSE 'pending' END`,
    code: 'CASE WHEN is_rare THEN who END',
  },
  sticky_instance: {
    instance_id: 'id',
    lock_owner: 'key',
    expires_at: `now() + interval '1 hour'`,
    where: 'is_live',
  },
  schedule: {
    id: 'id',
    ...OWNER,
    name: 'key',
    cron: `'* * * * *'`,
    time_zone: `'UTC'`,
    overlap: `'skip'`,
    channel: 'who',
    input: EMPTY,
    terms: EMPTY,
    due_at: SENT.visible_at,
    where: 'is_live',
  },
};

/** A trigger or another table's rows fill these. */
const FOLLOWING_TABLES = ['audit_link', 'waiting_key'];

/** The tables that grow. */
export const AGED_TABLES = [...Object.keys(TABLES), ...FOLLOWING_TABLES];

/** Builds the statements that add the chosen rows to every table, in the given order. */
export function filling(chosen: string, order: string): string[] {
  const inserts = Object.entries(TABLES).map(
    ([table, { where = 'true', ...columns }]) => `INSERT INTO ${table} (${Object.keys(columns).join()})
      SELECT ${Object.values(columns).join()} FROM numbered WHERE (${where}) AND (${chosen}) ORDER BY ${order}`,
  );
  return [
    ...inserts,
    'INSERT INTO waiting_key SELECT order_keys[1], position FROM waiting_message ON CONFLICT DO NOTHING',
    `UPDATE audit_link SET position = ${BASE_MS} + extract(epoch FROM entry_at), hash = '' WHERE position IS NULL AND kind <> 'purged'`,
  ];
}

/** All rows expire, and a vacuum sees them before the purge or the workers take them. The tables keep their pages. */
export const draining = [
  `UPDATE inbox SET received_at = received_at - interval '1 year'`,
  `UPDATE receipt SET created_at = created_at - interval '1 year'`,
  'VACUUM (TRUNCATE false) inbox, receipt',
  ...AGED_TABLES.map((table) => `DELETE FROM ${table}`),
];

/** On a quiet day there are only some far jobs and their like. */
export const IS_QUIET = 'i % 31 = 1 AND i < 2000';

export const ANALYSING = `VACUUM (ANALYZE, TRUNCATE false) ${AGED_TABLES.join()}`;
