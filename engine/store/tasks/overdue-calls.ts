/**
 * Marks the task or outbox row of a guarded call after the call's own timeout or last attempt.
 *
 * - An overdue request keeps its running attempt, and gets no other. The end of that attempt fires the call's wait like a timer.
 * - A stalled request waits for a person, like any other that is out of attempts. Its retry has no timeout.
 *
 * The turn has locked these rows with `LOCK_REQUESTS`.
 */
import { newId } from '../../../base/new-id.ts';
import { publicKeyOf } from '../../core/keys/public-key.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningNothing } from '../driver/returning.ts';
import { doubtSinceOf, isInFlight } from '../outbox/doubt.ts';
import { CALL_OF_KEY } from '../queries/called-instances.ts';
import { raising, reportIncidents, type WithIncident } from '../raised-incidents.ts';
import { IS_IN_DOUBT_OR_LOST } from './doubt.ts';
import { textsHiddenBy } from './hidden-errors.ts';
import { addAttemptEvent, HAS_PUBLISHED } from './publish.ts';

interface CallKey {
  readonly instanceId: string;
  readonly idempotencyKey: string;
}

export interface OverdueCall extends CallKey {
  readonly waitId: number;
  readonly partId: number | null;
}

export interface StalledCall extends CallKey {
  readonly isInDoubt: boolean;
}

const IS_OF_CALL =
  't.instance_id = ANY ($1::uuid[]) AND t.instance_id = c.instance_id AND t.idempotency_key = c.key';

/** An operator may have fired the timer before the deadline. */
const markingOverdue = (table: string): string => `
  UPDATE ${table} AS t
  SET deadline = CASE WHEN t.deadline <= now() THEN t.deadline ELSE t.created_at END,
    policy = t.policy || jsonb_build_object('overdue', jsonb_build_object('waitId', c.wait_id, 'partId', c.part_id))
  FROM unnest($1::uuid[], $2::text[], $3::integer[], $4::integer[]) AS c (instance_id, key, wait_id, part_id)
  WHERE ${IS_OF_CALL}
  RETURNING t.instance_id, c.wait_id, t.element_id, c.part_id`;

/** Uses `outbox_instance` and `external_task_instance`. If the same batch has ended the attempt, the wait is fired at once. */
export const MARK_OVERDUE_REQUESTS: Statement = {
  name: 'mark_overdue_requests',
  text: `
WITH deliveries AS (${markingOverdue('outbox')}, false AS held, ${isInFlight('t')} AS is_busy
),
tasks AS (${markingOverdue('external_task')}, t.held, t.lock_owner IS NOT NULL
)
INSERT INTO timer (instance_id, wait_id, element_id, due_at, part_id, held)
SELECT instance_id, wait_id, element_id, now(), part_id, held
FROM (TABLE deliveries UNION ALL TABLE tasks) AS request
WHERE NOT is_busy
ON CONFLICT (instance_id, wait_id) DO NOTHING`,
};

export const markOverdueRequests = returningNothing<[calls: readonly OverdueCall[]]>(MARK_OVERDUE_REQUESTS, {
  bind: (calls) => [
    calls.map(({ instanceId }) => instanceId),
    calls.map(({ idempotencyKey }) => idempotencyKey),
    calls.map(({ waitId }) => waitId),
    calls.map(({ partId }) => partId),
  ],
});

const STALLED_COLUMNS = `t.id, t.tenant, t.module, t.process_id, t.instance_id, t.element_id, t.idempotency_key, t.channel,
    c.incident_id, c.is_in_doubt, c.public_key`;

const LOST = 'its lock ran out without an outcome';

/**
 * Uses `outbox_instance`, `external_task_instance`, `task_attempt_pkey` and `incident_instance`. It also ends the attempt of an
 * expired lock. The error in an attempt's row is as readers get it, and is sealed for the same id as the incident's message.
 * A task's incident that only says that it is out of attempts gives way to one that names the doubt.
 */
export const STALL_REQUESTS: Statement = {
  name: 'stall_requests',
  text: `
WITH c AS (
  SELECT instance_id, key, is_in_doubt, incident_id, public_key
  FROM unnest($1::uuid[], $2::text[], $3::boolean[], $4::uuid[], $5::text[]) AS c (instance_id, key, is_in_doubt, incident_id, public_key)
),
lost AS (
  INSERT INTO task_attempt (task_id, generation, status, tenant, module, channel, instance_id, lock_owner, token_hash, error,
    retries, ended_at)
  SELECT t.id, t.generation, 'lost', t.tenant, t.module, t.channel, t.instance_id, t.lock_owner, t.lock_token_hash, '${LOST}',
    0, date_trunc('milliseconds', now())
  FROM external_task AS t, c
  WHERE ${IS_OF_CALL} AND t.lock_owner IS NOT NULL
  ON CONFLICT DO NOTHING
  RETURNING task_id
),
deliveries AS (
  UPDATE outbox AS t
  SET state = 'poisoned', deadline = NULL, policy = t.policy - 'overdue', doubt_since = ${doubtSinceOf('t')},
    judged_attempt = t.attempts
  FROM c
  WHERE ${IS_OF_CALL}
  RETURNING ${STALLED_COLUMNS}, 'delivery-poisoned' AS kind, 'delivery' AS noun,
    CASE WHEN ${textsHiddenBy('t.policy')} IS NULL THEN t.last_error END AS error,
    CASE WHEN c.is_in_doubt THEN 'SUTRA.OUTBOX.OUTCOME_UNKNOWN' ELSE 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED' END AS code,
    NULL::boolean AS is_told
),
tasks AS (
  UPDATE external_task AS t
  SET state = 'failed', failed_at = COALESCE(t.failed_at, now()), retries = 0, deadline = NULL,
    policy = (t.policy - 'overdue') || jsonb_build_object('isInDoubt', ${IS_IN_DOUBT_OR_LOST}),
    lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL,
    last_error = COALESCE(t.last_error, CASE WHEN t.lock_owner IS NULL THEN 'its call has timed out' ELSE '${LOST}' END)
  FROM c
  WHERE ${IS_OF_CALL} AND t.state <> 'blocked'
  RETURNING ${STALLED_COLUMNS}, 'task-terminal', 'task',
    (SELECT a.error FROM task_attempt AS a WHERE a.task_id = t.id AND a.generation = t.generation),
    CASE WHEN c.is_in_doubt THEN 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN' ELSE 'SUTRA.EXTERNAL_TASK.TERMINAL' END,
    CASE WHEN ${HAS_PUBLISHED} AND t.id IN (TABLE lost) THEN ${addAttemptEvent('attemptFailed')} END
),
replaced AS (
  UPDATE incident AS i
  SET resolved_at = now()
  FROM tasks
  WHERE i.instance_id = ANY ($1::uuid[]) AND i.subject_id = tasks.id AND i.resolved_at IS NULL
    AND tasks.is_in_doubt AND i.code = 'SUTRA.EXTERNAL_TASK.TERMINAL'
  RETURNING i.id
),
${raising(`
INSERT INTO incident (id, kind, tenant, module, process_id, instance_id, element_id, subject_id, code, message, call_id)
SELECT incident_id, kind, tenant, module, process_id, instance_id, element_id, id, code,
  CASE WHEN is_in_doubt THEN format(
    'the call on %s may have had its effect; look for the idempotency key %s at its target, then resolve the %s with the outcome, or retry it under that key',
    channel, public_key, noun) ELSE COALESCE(error, 'it is out of attempts') END,
  ${CALL_OF_KEY}
FROM (TABLE deliveries UNION ALL TABLE tasks) AS request
WHERE NOT EXISTS (
  SELECT FROM incident AS e
  WHERE e.instance_id = request.instance_id AND e.subject_id = request.id AND e.resolved_at IS NULL
    AND e.id NOT IN (TABLE replaced)
  OFFSET 0)`)}`,
};

/** Makes each request terminal, with one open incident. */
export async function stallRequests(runner: StatementRunner, calls: readonly StalledCall[]): Promise<void> {
  const raised = await runner.run<WithIncident>(STALL_REQUESTS, [
    calls.map(({ instanceId }) => instanceId),
    calls.map(({ idempotencyKey }) => idempotencyKey),
    calls.map(({ isInDoubt }) => isInDoubt),
    calls.map(() => newId()),
    calls.map(({ idempotencyKey }) => publicKeyOf(idempotencyKey)),
  ]);
  reportIncidents(runner, raised);
}
