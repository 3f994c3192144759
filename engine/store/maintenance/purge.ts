/**
 * Deletes rows that are past their retention by the database's clock, in batches that are too small to delay a turn. Locked rows
 * are skipped until the next sweep.
 *
 * Each function deletes at most `limit` rows and returns their number. An instance takes its other rows along, except history.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { tableNamesWith } from '../catalogue/selections.ts';
import type { Statement } from '../driver/database.ts';
import { onlyRow, returningNothing, returningRows } from '../driver/returning.ts';
import { leaveSubjects } from '../erasure/subjects.ts';
import { IS_REPLY_NOTE, noteEnds } from '../instances/outcomes.ts';
import { dropValues } from '../instances/values.ts';
import { isKeyFree } from '../tasks/key-limits.ts';
import { isLockedBy } from '../workers/registration-id.ts';

/** A range chooses among the rows that are due, so that a sweep can step over those that it cannot delete. */
export interface RowRange {
  readonly offset: number;
  readonly count: number;
}

export type Purge = (
  runner: StatementRunner,
  retentionMs: number,
  limit: number,
  range?: RowRange,
) => Promise<number>;

async function deleted(
  runner: StatementRunner,
  statement: Statement,
  values: readonly unknown[],
): Promise<number> {
  return onlyRow(await runner.run<{ readonly deleted: number }>(statement, values)).deleted;
}

function purgeOf(statement: Statement): Purge {
  return (runner, retentionMs, limit, { offset, count } = { offset: 0, count: limit }) =>
    deleted(runner, statement, [retentionMs, count, offset]);
}

/** Makes a purge whose range selects owners, such as instances, and whose limit caps their rows, since one may have thousands. */
function purgeByOwner(statement: Statement): Purge {
  return (runner, retentionMs, limit, { offset, count } = { offset: 0, count: limit }) =>
    deleted(runner, statement, [retentionMs, limit, offset, count]);
}

/** Limits lock waits: a purge skips locked rows of its own table, but waits for locked dependent rows. The limit is a guess. */
export const LIMIT_PURGE_WAIT: Statement = {
  name: 'limit_purge_wait',
  text: `
SELECT set_config('lock_timeout', '10ms', true)`,
};

export const limitPurgeWait = returningNothing(LIMIT_PURGE_WAIT);

const RANGE = 'LIMIT $2::integer OFFSET $3::integer';
const OWNER_RANGE = 'LIMIT $4::integer OFFSET $3::integer';

const CUTOFF = `now() - $1::double precision * interval '1 millisecond'`;

/** @param isDue a condition on the row `r` @param alongside further clauses of the WITH, which may read `gone` */
const deleting = (
  table: string,
  key: 'id' | 'ctid',
  isDue: string,
  alongside = '',
  range = RANGE,
): string => `
WITH gone AS (
  DELETE FROM ${table}
  WHERE ${key} = ANY(ARRAY(
    SELECT r.${key}
    FROM ${table} AS r
    WHERE ${isDue}
    ${range}
    FOR UPDATE OF r SKIP LOCKED))
  RETURNING ${key})${alongside}
SELECT count(*)::integer AS deleted
FROM gone`;

/** Uses `inbox_received`. */
export const PURGE_INBOX: Statement = {
  name: 'purge_inbox',
  text: deleting('inbox', 'ctid', `r.received_at <= ${CUTOFF}`),
};

/** Purges dedup keys and their outcomes. A message that is repeated afterwards counts as new. */
export const purgeInbox = purgeOf(PURGE_INBOX);

/** Uses `inbox_pkey`. `IS TRUE` keeps the planner from `inbox_received`, in which nearly every row is that old. */
export const PURGE_REPLY_NOTES: Statement = {
  name: 'purge_reply_notes',
  text: deleting('inbox', 'ctid', `${IS_REPLY_NOTE} AND (r.received_at <= ${CUTOFF}) IS TRUE`),
};

export const purgeReplyNotes = purgeOf(PURGE_REPLY_NOTES);

/** Scans the table, because erased keys are few. */
export const PURGE_ERASED_KEYS: Statement = {
  name: 'purge_erased_keys',
  text: deleting('erased_key', 'ctid', `r.received_at <= ${CUTOFF}`),
};

export const purgeErasedKeys = purgeOf(PURGE_ERASED_KEYS);

const OUTLIVING_TABLES = tableNamesWith(({ owned }) => owned?.mayOutlive);

/** Uses `instance_subject_gone`, and the indexes by instance. */
export const PURGE_SUBJECTS: Statement = {
  name: 'purge_subjects',
  text: deleting(
    'instance_subject',
    'ctid',
    [
      `r.gone_at <= ${CUTOFF}`,
      ...OUTLIVING_TABLES.map(
        (table) => `NOT EXISTS (SELECT FROM ${table} WHERE instance_id = r.instance_id OFFSET 0)`,
      ),
    ].join('\n      AND '),
  ),
};

/** Purges subject keys once nothing else of their instance is left to erase. Their retention is that of replies and receipts. */
export const purgeSubjects = purgeOf(PURGE_SUBJECTS);

/** Scans the table, because every claim would have to update an index on `used_at`. */
export const PURGE_TASK_KEYS: Statement = {
  name: 'purge_task_keys',
  text: deleting('task_key', 'ctid', `r.used_at <= ${CUTOFF} AND ${isKeyFree('r')}`),
};

/** Purges concurrency keys that no task holds. The retention must be at least a minute, the window of their rate limit. */
export const purgeTaskKeys = purgeOf(PURGE_TASK_KEYS);

/** Uses `receipt_created`. */
export const PURGE_RECEIPTS: Statement = {
  name: 'purge_receipts',
  text: deleting('receipt', 'ctid', `r.created_at <= ${CUTOFF}`),
};

/** Workers' receipts are kept as long as dedup keys. */
export const purgeReceipts = purgeOf(PURGE_RECEIPTS);

/** Uses `task_attempt_ended`, and scans the blocks, which are few. */
export const PURGE_ATTEMPTS: Statement = {
  name: 'purge_attempts',
  text: `
WITH gone AS (
  DELETE FROM task_attempt
  WHERE ctid = ANY(ARRAY(
    SELECT a.ctid
    FROM task_attempt AS a
    WHERE a.ended_at <= ${CUTOFF}
      AND (a.status = 'lost' OR NOT EXISTS (SELECT FROM external_task AS t WHERE t.id = a.task_id OFFSET 0))
      AND NOT EXISTS (SELECT FROM run_step AS s WHERE s.id = a.task_id OFFSET 0)
    ${RANGE}
    FOR UPDATE OF a SKIP LOCKED))
  RETURNING 1
), unblocked AS (
  DELETE FROM policy_block
  WHERE ctid = ANY(ARRAY(
    SELECT b.ctid
    FROM policy_block AS b
    WHERE b.created_at <= ${CUTOFF}
      AND NOT EXISTS (SELECT FROM instance WHERE instance.id = b.instance_id OFFSET 0)
      AND NOT EXISTS (SELECT FROM task_attempt AS a WHERE a.instance_id = b.instance_id OFFSET 0)
    FOR UPDATE OF b SKIP LOCKED))
)
SELECT count(*)::integer AS deleted
FROM gone`,
};

/** Purges attempts, keeping reported ones while their task exists. A policy block is purged after its instance and attempts. */
export const purgeAttempts = purgeOf(PURGE_ATTEMPTS);

/**
 * Builds the statement that purges ended instances. Uses `instance_ended`, `incident_instance`, `instance_call_instance` and the
 * primary keys of values, terms and parts. Ids are passed as arrays, because a join would scan the larger table. Open tasks,
 * failed tasks and deliveries stay, with their incidents, because that work is still to be done. Parts and calls were deleted
 * when the instance ended, but a cheap check removes any leftovers. PURGE_HISTORY deletes the history separately, because one
 * instance may have thousands of turns.
 */
const purgingInstances = (chosen: string, historyEnd: string, inboxRetention: string): string => `
WITH gone AS (
  DELETE FROM instance
  WHERE id = ANY(ARRAY(
    SELECT id
    FROM instance
    WHERE ${chosen}
    FOR UPDATE SKIP LOCKED))
  RETURNING id, status, ended_at
),${noteEnds(inboxRetention)}, journal AS (
  INSERT INTO history_end (instance_id, ended_at)
  SELECT id, ${historyEnd}
  FROM gone
), told AS (
  DELETE FROM incident
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone)) AND (resolved_at IS NOT NULL OR kind = 'instance-failed')
),${dropValues('WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))')}, terms AS (
  DELETE FROM instance_term
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), parts AS (
  DELETE FROM instance_part
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), called AS (
  DELETE FROM called_instance
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
), calls AS (
  DELETE FROM instance_call
  WHERE instance_id = ANY(ARRAY(SELECT id FROM gone))
),${leaveSubjects('ARRAY(SELECT id FROM gone)')}
SELECT count(*)::integer AS deleted
FROM gone`;

export const PURGE_INSTANCES: Statement = {
  name: 'purge_instances',
  text: purgingInstances(`ended_at <= ${CUTOFF} ORDER BY ended_at ${RANGE}`, 'ended_at', '$4'),
};

/** Purges ended instances, but not their history. A failed instance has not ended. */
export function purgeInstances(
  runner: StatementRunner,
  retentionMs: number,
  limit: number,
  { offset, count }: RowRange = { offset: 0, count: limit },
  inboxRetentionMs = 0,
): Promise<number> {
  return deleted(runner, PURGE_INSTANCES, [retentionMs, count, offset, inboxRetentionMs]);
}

/** The history of the instances in $2 is due at once: the retention of their process is also that of their history. */
export const PURGE_CHOSEN_INSTANCES: Statement = {
  name: 'purge_chosen_instances',
  text: purgingInstances(
    'id = ANY ($1::uuid[])',
    `CASE WHEN id = ANY ($2::uuid[]) THEN '-infinity' ELSE ended_at END`,
    '$3',
  ),
};

export function purgeChosenInstances(
  runner: StatementRunner,
  ids: readonly string[],
  withHistoryIds: readonly string[],
  inboxRetentionMs: number,
): Promise<number> {
  return deleted(runner, PURGE_CHOSEN_INSTANCES, [ids, withHistoryIds, inboxRetentionMs]);
}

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
WHERE ended_at <= ${CUTOFF} AND ended_at >= $2::timestamptz AND (ended_at, id) > ($2::timestamptz, $3::uuid)
ORDER BY ended_at, id
LIMIT $4::integer`,
};

/** Lists the instances that ended at least `ageMs` ago, in the order of their ends, after a position. */
export const listEndedInstances = returningRows<
  EndedInstance,
  [ageMs: number, afterEndedAt: string, afterId: string, limit: number]
>(LIST_ENDED_INSTANCES);

/** Scans the deployments, which happens only once in each sweep. */
export const LIST_OWN_RETENTIONS: Statement = {
  name: 'list_own_retentions',
  text: `
SELECT d.id AS "deploymentId", r.key AS "processId", r.value::float8 AS "retentionMs"
FROM deployment AS d, jsonb_each_text(d.retention) AS r`,
};

export const listOwnRetentions = returningRows<
  Pick<EndedInstance, 'deploymentId' | 'processId'> & { readonly retentionMs: number }
>(LIST_OWN_RETENTIONS);

/** A scan of the values that only tasks have kept, which are few. Uses `external_task_pkey`. */
export const PURGE_TASK_VALUES: Statement = {
  name: 'purge_task_values',
  text: deleting(
    'task_value',
    'ctid',
    'NOT EXISTS (SELECT FROM external_task AS t WHERE t.id = ANY (r.task_ids) OFFSET 0)',
    '',
    'LIMIT $1::integer OFFSET $2::integer',
  ),
};

/** Purges large values once the last task that needs them is gone. They have no retention of their own. */
export const purgeTaskValues: Purge = (
  runner,
  _retentionMs,
  limit,
  { offset, count } = { offset: 0, count: limit },
) => deleted(runner, PURGE_TASK_VALUES, [count, offset]);

/**
 * Deletes the history of several instances in id order, up to the limit. The last instance may keep some turns, and then stays
 * due. All of them stay due if a row was missed because `sutra db rekey` moved it meanwhile. Uses `history_end_ended` and
 * `history_pkey`.
 */
export const PURGE_HISTORY: Statement = {
  name: 'purge_history',
  text: `
WITH due AS MATERIALIZED (
  SELECT instance_id
  FROM history_end
  WHERE ended_at <= ${CUTOFF}
  ORDER BY ended_at
  ${OWNER_RANGE}
  FOR UPDATE SKIP LOCKED
), chosen AS MATERIALIZED (
  SELECT h.instance_id, h.ctid AS place
  FROM history AS h
  WHERE h.instance_id = ANY(ARRAY(SELECT instance_id FROM due))
  ORDER BY h.instance_id, h.turn
  LIMIT $2::integer
), gone AS (
  DELETE FROM history
  WHERE ctid = ANY(ARRAY(SELECT place FROM chosen))
  RETURNING 1
), ended AS (
  DELETE FROM history_end
  WHERE instance_id = ANY(ARRAY(SELECT instance_id FROM due))
    AND (SELECT count(*) FROM gone) = (SELECT count(*) FROM chosen)
    AND ((SELECT count(*) FROM chosen) < $2::integer
      OR instance_id < (SELECT instance_id FROM chosen ORDER BY instance_id DESC LIMIT 1))
)
SELECT count(*)::integer AS deleted
FROM gone`,
};

/** Purges the history of deleted instances. Each turn is one row. */
export const purgeHistory = purgeByOwner(PURGE_HISTORY);

/** Scans the incidents, which are few, once in each sweep. */
export const PURGE_INCIDENTS: Statement = {
  name: 'purge_incidents',
  text: deleting(
    'incident',
    'id',
    `r.resolved_at <= ${CUTOFF} AND NOT EXISTS (SELECT FROM instance WHERE instance.id = r.instance_id OFFSET 0)`,
  ),
};

/** Purges resolved incidents whose instance does not exist, such as those resolved after it was purged. */
export const purgeIncidents = purgeOf(PURGE_INCIDENTS);

/** Scans the workers once in each sweep. Uses `external_task_worker`. */
export const PURGE_WORKERS: Statement = {
  name: 'purge_workers',
  text: deleting(
    'worker',
    'id',
    `GREATEST(r.last_contact_at, r.revoked_at) <= ${CUTOFF}
      AND NOT EXISTS (SELECT FROM external_task AS t WHERE ${isLockedBy('r.id::text')} AND t.visible_at > now() OFFSET 0)`,
  ),
};

/** Purges the registrations of revoked or inactive workers that hold no lock. */
export const purgeWorkers = purgeOf(PURGE_WORKERS);

/** Scans the releases once in each sweep. Uses `worker_of_release`. */
export const PURGE_RELEASES: Statement = {
  name: 'purge_releases',
  text: deleting(
    'worker_release',
    'id',
    `r.withdrawn_at <= ${CUTOFF} AND NOT EXISTS (SELECT FROM worker WHERE release_id = r.id)`,
  ),
};

/** Purges withdrawn releases. A release that is merely unused stays, because a rollback may need it. */
export const purgeReleases = purgeOf(PURGE_RELEASES);

/** Uses `dead_letter_updated` and `incident_subject`. */
export const PURGE_DEAD_LETTERS: Statement = {
  name: 'purge_dead_letters',
  text: deleting(
    'dead_letter',
    'id',
    `r.updated_at <= ${CUTOFF}`,
    `, resolved AS (
      UPDATE incident
      SET resolved_at = now()
      WHERE subject_id = ANY(ARRAY(SELECT id FROM gone)) AND kind = 'dead-letter' AND resolved_at IS NULL)`,
  ),
};

/** Purges dead letters that have not changed during the retention, and resolves their incidents. */
export const purgeDeadLetters = purgeOf(PURGE_DEAD_LETTERS);

/** Uses `audit_entry_at`. */
export const PURGE_AUDIT_ENTRIES: Statement = {
  name: 'purge_audit_entries',
  text: deleting('audit_entry', 'id', `r.at <= ${CUTOFF}`),
};

export const purgeAuditEntries = purgeOf(PURGE_AUDIT_ENTRIES);

/**
 * Scans the operations once in each sweep. An operation is deleted by the run after the one that deletes its last item. A paused
 * operation is cancelled first, so that it cannot be resumed when it is half deleted.
 */
export const PURGE_OPERATIONS: Statement = {
  name: 'purge_operations',
  text: `
WITH due AS MATERIALIZED (
  SELECT id, state FROM operation WHERE state <> 'running' AND updated_at <= ${CUTOFF} ${OWNER_RANGE} FOR UPDATE SKIP LOCKED
), abandoned AS (
  UPDATE operation SET state = 'cancelled', code = NULL, updated_at = now()
  WHERE id IN (SELECT id FROM due WHERE state = 'paused')
), items AS (
  DELETE FROM operation_item
  WHERE ctid = ANY(ARRAY(
    SELECT ctid FROM operation_item
    WHERE operation_id = ANY(ARRAY(SELECT id FROM due WHERE state <> 'paused'))
    LIMIT $2::integer))
  RETURNING 1
), gone AS (
  DELETE FROM operation AS o
  WHERE id IN (SELECT id FROM due WHERE state <> 'paused')
    AND NOT EXISTS (SELECT FROM operation_item WHERE operation_id = o.id)
  RETURNING 1
)
SELECT ((SELECT count(*) FROM items) + (SELECT count(*) FROM gone))::integer AS deleted`,
};

/** Purges the bulk operations that have ended, with their items. */
export const purgeOperations = purgeByOwner(PURGE_OPERATIONS);
