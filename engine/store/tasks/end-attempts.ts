/**
 * Writes the decisions of `engine/tasks/end-attempt.ts`, and has no rule of its own. A completed task is deleted elsewhere, in
 * the statement that writes its instance.
 *
 * - A task changes only if its row is still as it was when the decision was made, by the database's clock. Its attempt, its
 *   incident and the timer of its boundary event are written in the same statement, or not at all.
 * - If the attempt has published values, its followers are told that it has failed.
 * - It never waits for a task's row. A turn locks tasks in its own order, so waiting could deadlock with it.
 * - An attempt has one row, which never changes. A second row is a write conflict, after which the turn runs again.
 */
import { newId } from '../../../base/new-id.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { TaskStanding } from '../../ports/task-completion.ts';
import type { Statement } from '../driver/database.ts';
import { RowParameters } from '../driver/row-parameters.ts';
import { storableText } from '../driver/storable-text.ts';
import { guardKey } from '../instances/writes.ts';
import { CALL_OF_KEY } from '../queries/called-instances.ts';
import {
  QUEUE_NOTICES,
  reportIncidents,
  RETURNING_INCIDENT,
  type WithIncident,
} from '../raised-incidents.ts';
import { FIRED_PART_ID, FIRED_WAIT_ID, IS_OVERDUE } from './contract-rules.ts';
import { addAttemptEvent, HAS_PUBLISHED } from './publish.ts';
import type { Attempt } from './receipts.ts';
import type { StoredPolicy, TaskRecord } from './settle.ts';

/** The new state of a task whose attempt has ended without completing it. The task loses its lock. */
export interface TaskChange {
  /** This is the task as it was when the decision was made. */
  readonly task: TaskRecord;
  readonly isTerminal: boolean;
  readonly retries: number;
  /** The attempt counts for the backoff. */
  readonly isFailure: boolean;
  readonly lostLocks: number;
  /** The delay of the next attempt, counted from the expiry if the lock was lost. Null restores the task's place in its queue. */
  readonly delayMs: number | null;
  readonly excess?: TaskStanding['excess'];
  /** Without a message, the last error and its details stay. */
  readonly message: string | null;
  readonly details: string | null;
  /** Without a code, no incident is raised. */
  readonly incidentCode: string | null;
  /** The call's boundary event takes the place of the incident: a timer that is due at once lets it throw. */
  readonly isCaught: boolean;
  /** The task's policy is to remember that this attempt may have had its effect, that its error is hidden, and its broken transfers. */
  readonly marks?: Pick<StoredPolicy, 'isInDoubt' | 'doubt' | 'secrets' | 'brokenTransfers'>;
  /** Readers get this in place of the last error. It is absent if they may see that. */
  readonly shownMessage?: string;
}

/** A decision that was made without the database's time has an invalid date. The statement then takes its own time. */
function knownTime(time: Date | undefined): string | null {
  return time === undefined || Number.isNaN(time.getTime()) ? null : time.toISOString();
}

const CHANGES = new RowParameters<TaskChange & { readonly endedAt: Date | undefined }>({
  id: ['uuid', ({ task }) => task.id],
  was_generation: ['integer', ({ task }) => task.generation],
  was_owner: ['text', ({ task }) => task.lockOwner],
  was_token_hash: ['bytea', ({ task }) => task.lockTokenHash],
  was_lock_current: ['boolean', ({ task }) => task.isLockCurrent],
  was_state: ['text', ({ task }) => task.state],
  was_retries: ['integer', ({ task }) => task.retries],
  was_policy: ['jsonb', ({ task }) => JSON.stringify(task.policy)],
  is_terminal: ['boolean', (row) => row.isTerminal],
  retries: ['integer', (row) => row.retries],
  is_failure: ['boolean', (row) => row.isFailure],
  lost_locks: ['integer', (row) => row.lostLocks],
  // The delay counts from the time that the worker's receipt has.
  ended_at: ['timestamptz', (row) => knownTime(row.endedAt)],
  delay_ms: ['double precision', (row) => row.delayMs],
  message: ['text', (row, cipher) => cipher.seal(row.message, row.task.id)],
  details: ['text', (row, cipher) => cipher.seal(row.details, row.task.id)],
  shown_message: ['text', (row, cipher) => cipher.seal(row.shownMessage ?? null, row.task.id)],
  incident_id: ['uuid', (row) => (row.incidentCode === null ? null : newId())],
  incident_code: ['text', (row) => row.incidentCode],
  is_caught: ['boolean', (row) => row.isCaught],
  marks: ['jsonb', ({ marks }) => (marks === undefined ? null : JSON.stringify(marks))],
  was_deployment_id: ['text', ({ task }) => task.deploymentId],
});

const ATTEMPTS = new RowParameters<Attempt>({
  task_id: ['uuid', (row) => row.taskId],
  generation: ['integer', (row) => row.generation],
  status: ['text', (row) => row.status],
  tenant: ['text', (row) => row.tenant],
  module: ['text', (row) => row.module],
  channel: ['text', (row) => row.channel],
  instance_id: ['uuid', (row) => row.instanceId],
  lock_owner: ['text', (row) => row.lockOwner],
  token_hash: ['bytea', (row) => row.tokenHash],
  completion_id: ['text', (row) => row.completionId],
  body_hash: ['bytea', (row, cipher) => cipher.seal(row.bodyHash, row.taskId)],
  reason_code: ['text', (row) => row.reasonCode],
  error_code: ['text', (row) => row.errorCode],
  shown_code: ['text', (row) => row.shownCode ?? null],
  outcome: ['text', (row) => row.outcome],
  error: ['text', (row, cipher) => cipher.seal(row.error, row.taskId)],
  retries: ['integer', (row) => row.retries],
  ended_at: ['timestamptz', (row) => knownTime(row.endedAt)],
});

const COLUMNS = `task_id, generation, status, tenant, module, channel, instance_id, lock_owner, token_hash, completion_id,
  body_hash, reason_code, error_code, shown_code, outcome, error, retries`;

const inserting = (before: number, condition = 'true'): string => `
INSERT INTO task_attempt (${COLUMNS}, ended_at)
SELECT ${COLUMNS}, COALESCE(ended_at, date_trunc('milliseconds', now()))
FROM ${ATTEMPTS.text('many', before).rows} AS a
WHERE ${condition}
${guardKey('(task_id, generation)', 'retries')}`;

/** Records attempts without updating any task. It is used when no task of the batch needs a change. */
export const INSERT_ATTEMPTS: Statement = { name: 'insert_attempts', text: inserting(0) };

/** Uses `external_task_pkey`, `incident_instance`. */
export const END_ATTEMPTS: Statement = {
  name: 'end_attempts',
  text: `
WITH ended AS (
  UPDATE external_task AS t
  SET retries = c.retries, failures = t.failures + c.is_failure::integer, lost_locks = c.lost_locks,
    state = CASE WHEN c.is_terminal THEN 'failed' ELSE 'open' END,
    failed_at = CASE WHEN c.is_terminal THEN COALESCE(t.failed_at, now()) END,
    policy = COALESCE(t.policy || c.marks, t.policy),
    lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL,
    visible_at = COALESCE(
      LEAST(CASE WHEN t.lock_owner IS NOT NULL THEN t.visible_at END, c.ended_at, now())
        + c.delay_ms * interval '1 millisecond',
      t.created_at),
    last_error = COALESCE(c.message, t.last_error),
    last_error_details = CASE WHEN c.message IS NULL THEN t.last_error_details ELSE c.details END
  FROM ${CHANGES.text('many').rows} AS c
  WHERE t.id = ANY (ARRAY(SELECT id FROM external_task WHERE id = ANY ($1::uuid[]) FOR UPDATE SKIP LOCKED))
    AND t.id = c.id
    AND t.deployment_id = c.was_deployment_id
    AND (t.generation, t.lock_owner, t.lock_token_hash, t.state, t.retries, t.policy)
      IS NOT DISTINCT FROM (c.was_generation, c.was_owner, c.was_token_hash, c.was_state, c.was_retries, c.was_policy)
    AND (t.lock_owner IS NOT NULL AND t.visible_at > now()) = c.was_lock_current
  RETURNING t.id, t.tenant, t.module, t.process_id, t.instance_id, t.element_id, t.held, c.was_state,
    CASE WHEN t.last_error IS NOT NULL THEN COALESCE(c.shown_message, t.last_error) END AS last_error,
    t.policy, t.idempotency_key, c.is_caught, c.incident_id, c.incident_code,
    CASE WHEN ${HAS_PUBLISHED} AND c.was_owner IS NOT NULL THEN ${addAttemptEvent('attemptFailed')} END AS is_told
),
attempted AS (${inserting(CHANGES.parameterCount, 'a.task_id <> ALL ($1::uuid[]) OR a.task_id IN (SELECT id FROM ended)')}
),
resolved AS (
  UPDATE incident
  SET resolved_at = now()
  WHERE instance_id = ANY (ARRAY(SELECT instance_id FROM ended WHERE was_state = 'failed'))
    AND subject_id = ANY (ARRAY(SELECT id FROM ended WHERE was_state = 'failed'))
    AND kind = 'task-terminal'
    AND resolved_at IS NULL
),
raised AS (
  INSERT INTO incident (id, kind, tenant, module, process_id, instance_id, element_id, subject_id, code, message, call_id)
  SELECT incident_id, 'task-terminal', tenant, module, process_id, instance_id, element_id, id, incident_code, last_error,
    ${CALL_OF_KEY}
  FROM ended
  WHERE incident_code IS NOT NULL AND NOT is_caught
  ${RETURNING_INCIDENT}
),
${QUEUE_NOTICES},
told AS (
  INSERT INTO timer (instance_id, wait_id, element_id, due_at, part_id, held)
  SELECT instance_id, ${FIRED_WAIT_ID}, element_id, now(), ${FIRED_PART_ID}, held AND policy -> 'isInterrupted' IS NULL
  FROM ended
  WHERE is_caught OR ${IS_OVERDUE}
  ON CONFLICT (instance_id, wait_id) DO NOTHING
)
SELECT ended.id, raised.incident
FROM ended
LEFT JOIN raised ON raised.subject_id = ended.id`,
};

/** A task may occur only once in `ends`. Returns the ids of the changed tasks. None is skipped if the caller locked their rows. */
export async function endAttempts(
  runner: StatementRunner,
  ends: readonly { readonly next: TaskChange | 'done' | null; readonly attempt: Attempt | null }[],
): Promise<ReadonlySet<string>> {
  const changes = ends.flatMap(({ next, attempt }) =>
    next === null || next === 'done'
      ? []
      : {
          endedAt: attempt?.endedAt,
          ...next,
          message: storableText(runner, next.message),
          details: storableText(runner, next.details),
        },
  );
  const kept = ends.flatMap(({ attempt }) =>
    attempt === null
      ? []
      : {
          ...attempt,
          error: storableText(runner, attempt.error),
          errorCode: storableText(runner, attempt.errorCode),
        },
  );
  const attempts = ATTEMPTS.values('many', kept, runner.cipher);
  const rows = await (changes.length === 0
    ? runner.run<never>(INSERT_ATTEMPTS, attempts)
    : runner.run<{ id: string } & WithIncident>(
        END_ATTEMPTS,
        CHANGES.values('many', changes, runner.cipher).concat(attempts),
      ));
  reportIncidents(runner, rows);
  return new Set(rows.map(({ id }) => id));
}
