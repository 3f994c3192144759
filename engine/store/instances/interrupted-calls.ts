/**
 * Reads and marks the tasks and outbox rows of interrupted calls (`engine/core/state/interrupted-call.ts`).
 *
 * Such a row stays until its report comes or its timer fires, so a late report takes the way of any other. Its deadline
 * has passed, which keeps it from every claim.
 */
import type { HiddenSpans } from '../../core/hiding/hidden-spans.ts';
import type { DeliveryStanding } from '../../core/state/interrupted-call.ts';
import type { Place } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Doubt } from '../../ports/task-completion.ts';
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { HAS_LOST_ATTEMPT } from '../outbox/delivery.ts';
import { heedsDoubt, isInDoubt } from '../outbox/doubt.ts';

export interface LockedRequest {
  readonly id: string;
  readonly idempotencyKey: string;
  readonly busyUntilMs: number | null;
  readonly isInDoubt: boolean;
  readonly mayHaveArrived: boolean;
  readonly hasFailedInDoubt: boolean;
  readonly delivery: DeliveryStanding | null;
  readonly isTerminal: boolean;
  readonly failureMessage: string | null;
  readonly failureCode: string | null;
  readonly hiddenSpans: HiddenSpans | null;
  readonly doubt: Doubt | null;
}

/** The key of a request from a part begins with `<instance id>:<part id>.`. */
const isAskedFor = (row: string): string =>
  `($2::jsonb -> ${row}.instance_id::text IS NOT NULL OR $2::jsonb -> split_part(${row}.idempotency_key, '.', 1) IS NOT NULL)`;

/**
 * Only the task of an undoable call records its doubts, so any failure of another task counts as one. So does any attempt of a
 * request without `claimed_at`, which a release before 0.8.0 has made.
 * This uses `outbox_instance`, `external_task_instance` and `task_attempt_pkey`. The row locks keep an attempt from beginning or ending meanwhile.
 */
export const LOCK_REQUESTS: Statement = {
  name: 'lock_requests',
  text: `
WITH deliveries AS (
  SELECT o.id, o.idempotency_key, o.visible_at,
    o.state <> 'poisoned' AND o.attempts > COALESCE((o.policy ->> 'failedAttempt')::integer, 0) AS has_begun,
    o.policy @> '{"isInDoubt": true}' OR (o.state <> 'poisoned' AND ${HAS_LOST_ATTEMPT})
      OR (${heedsDoubt('o')} AND (o.doubt_since IS NOT NULL OR (o.claimed_at IS NULL AND ${isInDoubt('o')}))) AS is_in_doubt,
    ${isInDoubt('o')} AS may_have_arrived,
    o.doubt_since IS NOT NULL OR o.attempts > o.judged_attempt + 1 AS has_failed_in_doubt,
    CASE WHEN o.state <> 'poisoned' AND o.attempts > COALESCE(o.failed_attempt, 0) AND o.visible_at > now() THEN 'in-flight'
      WHEN ${isInDoubt('o')} THEN 'in-doubt' ELSE 'not-done' END AS delivery,
    CASE WHEN (o.policy ->> 'failedAttempt')::integer > 0 THEN 'unstated' END AS doubt,
    o.state = 'poisoned' AS is_terminal, NULL AS failure_message, NULL AS failure_code, NULL::jsonb AS hidden_spans
  FROM outbox AS o
  WHERE o.instance_id = ANY ($1::uuid[]) AND o.expects_answer AND ${isAskedFor('o')}
  FOR UPDATE
),
tasks AS (
  SELECT t.id, t.idempotency_key, t.visible_at, t.lock_owner IS NOT NULL,
    t.policy @> '{"isInDoubt": true}' OR t.lost_locks > 0, false, false, NULL,
    COALESCE(t.policy ->> 'doubt', CASE WHEN t.failures > 0 AND t.policy ->> 'isUndoable' IS NULL THEN 'unstated' END),
    t.state = 'failed',
    CASE WHEN t.state = 'failed' THEN t.last_error END,
    CASE WHEN t.state = 'failed' THEN
      (SELECT a.error_code FROM task_attempt AS a WHERE a.task_id = t.id AND a.generation = t.generation) END,
    t.policy -> 'hidden' -> 'message'
  FROM external_task AS t
  WHERE t.instance_id = ANY ($1::uuid[]) AND t.expects_answer AND ${isAskedFor('t')}
  FOR UPDATE
)
SELECT id, idempotency_key AS "idempotencyKey",
  CASE WHEN has_begun AND visible_at > now() THEN ceil(extract(epoch FROM visible_at) * 1000)::double precision END
    AS "busyUntilMs",
  is_in_doubt OR (has_begun AND visible_at <= now()) AS "isInDoubt", doubt,
  may_have_arrived AS "mayHaveArrived", has_failed_in_doubt AS "hasFailedInDoubt",
  delivery, is_terminal AS "isTerminal",
  failure_message AS "failureMessage", failure_code AS "failureCode", hidden_spans AS "hiddenSpans"
FROM (TABLE deliveries UNION ALL TABLE tasks) AS request`,
};

/** An owner is the id of an instance, or `<instance id>:<part id>` for the requests of one run of a wide loop. */
export const lockRequests = returningRows<LockedRequest, [owners: readonly string[]]>(LOCK_REQUESTS, {
  bind: (owners) => [
    [...new Set(owners.map((owner) => owner.split(':')[0]))],
    JSON.stringify(Object.fromEntries(owners.map((owner) => [owner, true]))),
  ],
  open: opening<LockedRequest>(({ id }) => id, ['failureMessage']),
});

/** This uses `outbox_pkey`. */
export const MARK_DELIVERY_IN_DOUBT: Statement = {
  name: 'mark_delivery_in_doubt',
  text: `
UPDATE outbox
SET policy = policy || '{"isInDoubt": true}'
WHERE id = $1::uuid AND policy -> 'isUndoable' IS NOT NULL`,
};

/** Lets an undoable call remember that a failed attempt may have had its effect. */
export const markDeliveryInDoubt = returningNothing<[id: string]>(MARK_DELIVERY_IN_DOUBT);

const marking = (table: string): string => `
  UPDATE ${table} AS r
  SET deadline = LEAST(r.deadline, r.created_at),
    policy = r.policy || jsonb_build_object('isUndoable', true, 'isInterrupted', true, 'terminalWaitId', c.wait_id)
  FROM unnest($1::uuid[], $2::text[], $3::integer[]) AS c (instance_id, idempotency_key, wait_id)
  WHERE r.instance_id = ANY ($1::uuid[]) AND r.instance_id = c.instance_id AND r.idempotency_key = c.idempotency_key`;

/**
 * This uses `outbox_instance` and `external_task_instance`. A task has no lock here if the same batch has ended its attempt.
 * Its instance is then told at once, as it is of any later failure.
 */
export const INTERRUPT_REQUESTS: Statement = {
  name: 'interrupt_requests',
  text: `
WITH deliveries AS (${marking('outbox')}
),
tasks AS (${marking('external_task')}
  RETURNING r.instance_id, c.wait_id, r.element_id, r.held, r.lock_owner
)
INSERT INTO timer (instance_id, wait_id, element_id, due_at, held)
SELECT instance_id, wait_id, element_id, now(), held
FROM tasks
WHERE lock_owner IS NULL
ON CONFLICT (instance_id, wait_id) DO NOTHING`,
};

export const interruptRequests =
  returningNothing<[instanceIds: readonly string[], keys: readonly string[], waitIds: readonly number[]]>(
    INTERRUPT_REQUESTS,
  );

/**
 * This uses the primary keys. The entry takes a turn's number, but it changes no snapshot, so an instance that has ended can
 * get it too. A withdrawn task's receipt has no completion id of its own, so that column marks a result as noted.
 */
export const ADD_HISTORY_ENTRY: Statement = {
  name: 'add_history_entry',
  text: `
WITH noted AS (
  UPDATE receipt
  SET completion_id = 'dropped'
  WHERE task_id = $3::uuid AND outcome = 'withdrawn' AND completion_id IS NULL
  RETURNING task_id
),
counted AS (
  UPDATE instance
  SET turn = turn + 1
  WHERE id = $1::uuid AND ($3::uuid IS NULL OR EXISTS (SELECT FROM noted))
    AND ($4::text IS NULL OR (tenant = $4::text AND module = $5::text))
  RETURNING id, turn
)
INSERT INTO history (instance_id, turn, entries)
SELECT id, turn, $2::text
FROM counted
RETURNING turn`,
};

export interface DroppedResult {
  readonly instanceId: string;
  readonly elementId: string | null;
  readonly channel: string;
  readonly taskId?: string;
  readonly workerId?: string;
  readonly idempotencyKey?: string;
  /** The task had been locked this many times when the result came. */
  readonly attempts?: number;
  /** The reason for dropping the result, as a clause for the history. By default the history says that the call had ended. */
  readonly why?: string;
}

export interface NoteGuards {
  /** The result of this task is added only once. */
  readonly withdrawnTaskId?: string;
  /** The instance must belong to this tenant and module. */
  readonly scope?: Place | null;
}

/** Adds a dropped result to the history. Returns false if there is no such instance, or a guard does not hold. */
export function noteDroppedResult(
  runner: StatementRunner,
  { instanceId, elementId, ...detail }: DroppedResult,
  guards?: NoteGuards,
): Promise<boolean> {
  return addHistoryEntry(runner, instanceId, { event: 'resultDropped', elementId, detail }, guards);
}

/** Adds an entry that no turn has caused, and returns whether it was added. */
export async function addHistoryEntry(
  runner: StatementRunner,
  instanceId: string,
  entry: { readonly event: string; readonly elementId: string | null; readonly detail: object },
  { withdrawnTaskId, scope }: NoteGuards = {},
): Promise<boolean> {
  const added = await runner.run(ADD_HISTORY_ENTRY, [
    instanceId,
    runner.cipher.seal(JSON.stringify([entry]), instanceId),
    withdrawnTaskId ?? null,
    scope?.tenant ?? null,
    scope?.module ?? null,
  ]);
  return added.length > 0;
}
