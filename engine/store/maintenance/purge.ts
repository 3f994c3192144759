/**
 * Deletes rows that are past their retention by the database's clock, in batches that are too small to delay a turn. Locked rows
 * are skipped until the next sweep.
 *
 * Each function deletes one range of rows (`purge-walk.ts`). An instance takes its other rows along, except history.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { tableNamesWith } from '../catalogue/selections.ts';
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningOne, returningRows } from '../driver/returning.ts';
import { leaveSubjects } from '../erasure/subjects.ts';
import { NOTE_DELETED_ENDS } from '../export/deleted-ends.ts';
import { clearSecretDigests } from '../instances/inbox.ts';
import { IS_REPLY_NOTE, noteEnds } from '../instances/outcomes.ts';
import { hasRunningStart } from '../instances/start-keys.ts';
import { dropValues } from '../instances/values.ts';
import { isKeyFree } from '../tasks/key-limits.ts';
import { isLockedBy } from '../workers/registration-id.ts';
import {
  CUTOFF,
  isExpired,
  purgeOf,
  RANGE,
  reaching,
  walking,
  type Purge,
  type Purged,
  type RowRange,
} from './purge-walk.ts';

/** Makes a purge whose range selects owners, such as instances, and whose limit, $5, caps their rows, since one may have thousands. */
function purgeByOwner(statement: Statement): Purge {
  return purgeOf(statement, (limit) => [limit]);
}

/** Limits lock waits: a purge skips locked rows of its own table, but waits for locked dependent rows. The limit is a guess. */
export const LIMIT_PURGE_WAIT: Statement = {
  name: 'limit_purge_wait',
  text: `
SELECT set_config('lock_timeout', '10ms', true)`,
};

export const limitPurgeWait = returningNothing(LIMIT_PURGE_WAIT);

/** Uses `inbox_expiry`. */
export const PURGE_INBOX: Statement = {
  name: 'purge_inbox',
  text: walking({ table: 'inbox', time: 'received_at', mayGo: `NOT ${hasRunningStart('r')}` }),
};

/** Purges dedup keys and their outcomes, except those of starts whose instances still run. A message that is repeated afterwards counts as new. */
export const purgeInbox = purgeOf(PURGE_INBOX);

/** Uses `inbox_pkey`, and reads all notes. `inbox_expiry` would not do, because nearly every row in it is that old. */
export const PURGE_REPLY_NOTES: Statement = {
  name: 'purge_reply_notes',
  text: walking({
    table: 'inbox',
    key: { column: 'dedup_key', among: IS_REPLY_NOTE },
    mayGo: `r.received_at <= ${CUTOFF}`,
  }),
};

export const purgeReplyNotes = purgeOf(PURGE_REPLY_NOTES);

/** Uses `instance_event_gone`. */
export const PURGE_EVENTS: Statement = {
  name: 'purge_events',
  text: walking({ table: 'instance_event', time: 'gone_at' }),
};

/** Purges the events of instances that were deleted at their end. */
export const purgeEvents = purgeOf(PURGE_EVENTS);

/** Uses `erased_key_expiry`. */
export const PURGE_ERASED_KEYS: Statement = {
  name: 'purge_erased_keys',
  text: walking({ table: 'erased_key', time: 'received_at' }),
};

export const purgeErasedKeys = purgeOf(PURGE_ERASED_KEYS);

const OUTLIVING_TABLES = tableNamesWith(({ owned }) => owned?.mayOutlive);

/** Uses `instance_subject_gone`, and the indexes by instance. */
export const PURGE_SUBJECTS: Statement = {
  name: 'purge_subjects',
  text: walking({
    table: 'instance_subject',
    time: 'gone_at',
    mayGo: OUTLIVING_TABLES.map(
      (table) => `NOT EXISTS (SELECT FROM ${table} WHERE instance_id = r.instance_id OFFSET 0)`,
    ).join('\n      AND '),
  }),
};

/** Purges subject keys once nothing else of their instance is left to erase. Their retention is that of replies and receipts. */
export const purgeSubjects = purgeOf(PURGE_SUBJECTS);

/** Scans the table, because every claim would have to update an index on `used_at`. */
export const PURGE_TASK_KEYS: Statement = {
  name: 'purge_task_keys',
  text: walking({ table: 'task_key', mayGo: `r.used_at <= ${CUTOFF} AND ${isKeyFree('r')}` }),
};

/** Purges concurrency keys that no task holds. The retention must be at least a minute, the window of their rate limit. */
export const purgeTaskKeys = purgeOf(PURGE_TASK_KEYS);

/** Uses `ended_user_task_ended`. */
export const PURGE_ENDED_USER_TASKS: Statement = {
  name: 'purge_ended_user_tasks',
  text: walking({
    table: 'ended_user_task',
    time: 'ended_at',
    mayGo: 'NOT EXISTS (SELECT FROM instance WHERE id = r.instance_id OFFSET 0)',
  }),
};

/** Purges the ended user tasks of instances that were deleted at their end. */
export const purgeEndedUserTasks = purgeOf(PURGE_ENDED_USER_TASKS);

/** Uses `receipt_expiry`. */
export const PURGE_RECEIPTS: Statement = {
  name: 'purge_receipts',
  text: walking({ table: 'receipt', time: 'created_at' }),
};

/** Workers' receipts are kept as long as dedup keys. */
export const purgeReceipts = purgeOf(PURGE_RECEIPTS);

/** Uses `task_attempt_ended`. */
export const PURGE_ATTEMPTS: Statement = {
  name: 'purge_attempts',
  text: walking({
    table: 'task_attempt',
    time: 'ended_at',
    mayGo: `(r.status = 'lost' OR NOT EXISTS (SELECT FROM external_task AS t WHERE t.id = r.task_id OFFSET 0))
      AND NOT EXISTS (SELECT FROM run_step AS s WHERE s.id = r.task_id OFFSET 0)`,
  }),
};

/** Purges attempts, keeping reported ones while their task exists. */
export const purgeAttempts = purgeOf(PURGE_ATTEMPTS);

/** Scans the blocks, which are few. */
export const PURGE_BLOCKS: Statement = {
  name: 'purge_blocks',
  text: walking({
    table: 'policy_block',
    mayGo: `r.created_at <= ${CUTOFF}
      AND NOT EXISTS (SELECT FROM instance WHERE instance.id = r.instance_id OFFSET 0)
      AND NOT EXISTS (SELECT FROM task_attempt AS a WHERE a.instance_id = r.instance_id OFFSET 0)`,
  }),
};

/** A policy block is purged after its instance and attempts. */
export const purgeBlocks = purgeOf(PURGE_BLOCKS);

/**
 * Builds the clauses that follow the deletion of ended instances. Uses `incident_instance`, `instance_call_instance` and the
 * primary keys of values, terms, parts and events. Ids are passed as arrays, because a join would scan the larger table. Open tasks,
 * failed tasks and deliveries stay, with their incidents, because that work is still to be done. Parts and calls were deleted
 * when the instance ended, but a cheap check removes any leftovers. PURGE_HISTORY deletes the history separately, because one
 * instance may have thousands of turns.
 */
const afterInstances = (
  historyEnd: string,
  inboxRetention: string,
): string => `,${noteEnds(inboxRetention)},${NOTE_DELETED_ENDS}, journal AS (
  INSERT INTO history_end (instance_id, ended_at)
  SELECT id, ${historyEnd}
  FROM gone
), told AS (
  DELETE FROM incident
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone)) AND (resolved_at IS NOT NULL OR kind = 'instance-failed')
),${dropValues('WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))')}, terms AS (
  DELETE FROM instance_term
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), searchable AS (
  DELETE FROM searchable_value
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), requests AS (
  DELETE FROM start_request
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), digests AS (${clearSecretDigests('ARRAY(SELECT id FROM gone)')}
), user_tasks AS (
  DELETE FROM ended_user_task
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), parts AS (
  DELETE FROM instance_part
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), called AS (
  DELETE FROM called_instance
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), events AS (
  DELETE FROM instance_event
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), calls AS (
  DELETE FROM instance_call
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
),${leaveSubjects('ARRAY(SELECT id FROM gone)')}`;

/** Uses `instance_ended`. */
export const PURGE_INSTANCES: Statement = {
  name: 'purge_instances',
  text: walking({
    table: 'instance',
    time: 'ended_at',
    returning: 'id, status, ended_at, tenant, module, process_id',
    alongside: afterInstances('ended_at', '$5'),
  }),
};

/** Purges ended instances, but not their history. A failed instance has not ended. */
export function purgeInstances(
  runner: StatementRunner,
  retentionMs: number,
  limit: number,
  range?: RowRange,
  inboxRetentionMs = 0,
): Promise<Purged> {
  return purgeOf(PURGE_INSTANCES, () => [inboxRetentionMs])(runner, retentionMs, limit, range);
}

/**
 * The history of the instances in $2 is due at once: the retention of their process is also that of their history. It deletes by
 * `ctid`, so an instance stays if a backfill has meanwhile given it rows that this statement cannot see.
 */
export const PURGE_CHOSEN_INSTANCES: Statement = {
  name: 'purge_chosen_instances',
  text: `
WITH gone AS (
  DELETE FROM instance
  WHERE ctid = ANY(ARRAY(SELECT ctid FROM instance WHERE id = ANY ($1::uuid[]) FOR UPDATE SKIP LOCKED))
  RETURNING id, status, ended_at, tenant, module, process_id
)${afterInstances(`CASE WHEN id IN (SELECT unnest($2::uuid[])) THEN '-infinity' ELSE ended_at END`, '$3')}
SELECT count(*) AS deleted
FROM gone`,
};

export const purgeChosenInstances = returningOne<
  Pick<Purged, 'deleted'>,
  [ids: readonly string[], withHistoryIds: readonly string[], inboxRetentionMs: number]
>(PURGE_CHOSEN_INSTANCES);

export interface EndedInstance {
  readonly id: string;
  readonly deploymentId: string;
  readonly processId: string;
  /** The time is a string, which keeps the microseconds. */
  readonly endedAt: string;
  readonly ageMs: number;
}

/** Uses `instance_ended`. */
export const LIST_ENDED_INSTANCES: Statement = {
  name: 'list_ended_instances',
  text: `
SELECT id, deployment_id AS "deploymentId", process_id AS "processId", ended_at::text AS "endedAt",
  (extract(epoch FROM now() - ended_at) * 1000)::float8 AS "ageMs"
FROM instance
WHERE ended_at <= ${CUTOFF} AND ended_at > $2::timestamptz
ORDER BY ended_at
FETCH FIRST ($3::integer) ROWS WITH TIES`,
};

/** Lists the instances that ended at least `ageMs` ago, in the order of their ends. Those that ended together stay together. */
export const listEndedInstances = returningRows<
  EndedInstance,
  [ageMs: number, afterEndedAt: string, limit: number]
>(LIST_ENDED_INSTANCES);

/** A scan of the values that only tasks have kept, which are few. Uses `external_task_pkey`. */
export const PURGE_TASK_VALUES: Statement = {
  name: 'purge_task_values',
  text: walking({
    table: 'task_value',
    mayGo: `$1::double precision IS NOT NULL
      AND NOT EXISTS (SELECT FROM external_task AS t WHERE t.id = ANY (r.task_ids) OFFSET 0)`,
  }),
};

/** Purges large values once the last task that needs them is gone. They have no retention of their own. */
export const purgeTaskValues = purgeOf(PURGE_TASK_VALUES);

/**
 * Deletes the history of several instances, up to the limit. PostgreSQL reads `due` only as far as `chosen` needs it. The last
 * instance may keep some turns, and then stays due. All of them stay due if a row was missed because `sutra db rekey` moved it
 * meanwhile. Uses `history_end_ended` and `history_pkey`.
 */
export const PURGE_HISTORY: Statement = {
  name: 'purge_history',
  text: `
WITH due AS MATERIALIZED (
  SELECT instance_id, ended_at, ctid AS address
  FROM history_end
  WHERE ${isExpired('ended_at')}
  ORDER BY ended_at
  ${RANGE}
  FOR UPDATE SKIP LOCKED
), chosen AS MATERIALIZED (
  SELECT due.address AS owner, due.ended_at, h.address, row_number() OVER (ROWS UNBOUNDED PRECEDING) AS number
  FROM due
  LEFT JOIN LATERAL (
    SELECT ctid AS address FROM history WHERE instance_id = due.instance_id ORDER BY turn LIMIT $5::integer
  ) AS h ON true
  LIMIT $5::integer
), gone AS (
  DELETE FROM history
  WHERE ctid = ANY(ARRAY(SELECT address FROM chosen WHERE address IS NOT NULL))
  RETURNING 1
), finished AS (
  SELECT owner FROM chosen GROUP BY owner HAVING max(number) < $5::integer
), ended AS (
  DELETE FROM history_end
  WHERE ctid = ANY(ARRAY(SELECT owner FROM finished)) AND (SELECT count(*) FROM gone) = (SELECT count(address) FROM chosen)
  RETURNING 1
)
SELECT (SELECT count(*) FROM gone) AS deleted, (SELECT count(*) FROM finished) - (SELECT count(*) FROM ended) AS kept,
  count(*) = $5::integer OR count(DISTINCT owner) = $2::integer AS "hasMore", ${reaching('max(ended_at)')}
FROM chosen`,
};

/** Purges the history of deleted instances. Each turn is one row. */
export const purgeHistory = purgeByOwner(PURGE_HISTORY);

/** Uses `incident_resolved`. */
export const PURGE_INCIDENTS: Statement = {
  name: 'purge_incidents',
  text: walking({
    table: 'incident',
    time: 'resolved_at',
    mayGo: 'NOT EXISTS (SELECT FROM instance WHERE instance.id = r.instance_id OFFSET 0)',
  }),
};

/** Purges resolved incidents whose instance does not exist, such as those resolved after it was purged. */
export const purgeIncidents = purgeOf(PURGE_INCIDENTS);

/** Scans the workers once in each sweep. Uses `external_task_worker`. */
export const PURGE_WORKERS: Statement = {
  name: 'purge_workers',
  text: walking({
    table: 'worker',
    mayGo: `GREATEST(r.last_contact_at, r.revoked_at) <= ${CUTOFF}
      AND NOT EXISTS (SELECT FROM external_task AS t WHERE ${isLockedBy('r.id::text')} AND t.visible_at > now() OFFSET 0)`,
  }),
};

/** Purges the registrations of revoked or inactive workers that hold no lock. */
export const purgeWorkers = purgeOf(PURGE_WORKERS);

/** Scans the releases once in each sweep. Uses `worker_of_release`. */
export const PURGE_RELEASES: Statement = {
  name: 'purge_releases',
  text: walking({
    table: 'worker_release',
    mayGo: `r.withdrawn_at <= ${CUTOFF} AND NOT EXISTS (SELECT FROM worker WHERE release_id = r.id)`,
  }),
};

/** Purges withdrawn releases. A release that is merely unused stays, because a rollback may need it. */
export const purgeReleases = purgeOf(PURGE_RELEASES);

/** Uses `audit_entry_at`. */
export const PURGE_AUDIT_ENTRIES: Statement = {
  name: 'purge_audit_entries',
  text: walking({ table: 'audit_entry', time: 'at' }),
};

export const purgeAuditEntries = purgeOf(PURGE_AUDIT_ENTRIES);

/**
 * Scans the operations once in each sweep. An operation is deleted by the run after the one that deletes its last item. A paused
 * operation is cancelled first, so that it cannot be resumed when it is half deleted. An erasure that is paused or keeps rows stays
 * until it is closed.
 */
export const PURGE_OPERATIONS: Statement = {
  name: 'purge_operations',
  text: `
WITH due AS MATERIALIZED (
  SELECT id, state FROM operation
  WHERE NOT EXISTS (SELECT FROM erasure WHERE operation_id = operation.id AND (keeps_rows OR operation.state = 'paused') OFFSET 0)
    AND state <> 'running' AND ${isExpired('updated_at')} ${RANGE} FOR UPDATE SKIP LOCKED
), abandoned AS (
  UPDATE operation SET state = 'cancelled', code = NULL, updated_at = now()
  WHERE id IN (SELECT id FROM due WHERE state = 'paused')
), items AS (
  DELETE FROM operation_item
  WHERE ctid = ANY(ARRAY(
    SELECT ctid FROM operation_item
    WHERE operation_id = ANY(ARRAY(SELECT id FROM due WHERE state <> 'paused'))
    LIMIT $5::integer))
  RETURNING 1
), gone AS (
  DELETE FROM operation AS o
  WHERE id IN (SELECT id FROM due WHERE state <> 'paused')
    AND NOT EXISTS (SELECT FROM operation_item WHERE operation_id = o.id)
  RETURNING 1
)
SELECT count AS deleted, 0 AS kept, count >= $5::integer AS "hasMore", NULL AS reached, NULL AS "behindMs"
FROM (SELECT (SELECT count(*) FROM items) + (SELECT count(*) FROM gone) AS count) AS counted`,
};

/** Purges the bulk operations that have ended, with their items. */
export const purgeOperations = purgeByOwner(PURGE_OPERATIONS);
