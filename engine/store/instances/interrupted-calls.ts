/**
 * Reads and marks the tasks and outbox rows of interrupted calls (`engine/core/state/interrupted-call.ts`).
 *
 * Such a row stays until its report comes or its timer fires, so a late report takes the way of any other. Its deadline
 * has passed, which keeps it from every claim.
 */
import type { RequestState } from '../../core/state/interrupted-call.ts';
import type { Place } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { hasEndedInDoubt, isInFlight } from '../outbox/doubt.ts';
import { IS_IN_DOUBT, IS_IN_DOUBT_OR_LOST } from '../tasks/doubt.ts';

export interface LockedRequest extends Required<RequestState> {
  readonly id: string;
  readonly idempotencyKey: string;
}

/** The key of a request from a part begins with `<instance id>:<part id>.`. */
const isAskedFor = (row: string): string =>
  `($2::jsonb -> ${row}.instance_id::text IS NOT NULL OR $2::jsonb -> split_part(${row}.idempotency_key, '.', 1) IS NOT NULL)`;

/** This uses `outbox_instance`, `external_task_instance` and `task_attempt_pkey`. The row locks keep an attempt from beginning or ending meanwhile. */
export const LOCK_REQUESTS: Statement = {
  name: 'lock_requests',
  text: `
WITH deliveries AS (
  SELECT o.id, o.idempotency_key, o.visible_at, ${isInFlight('o')} AS is_busy,
    ${hasEndedInDoubt('o')} AS is_in_doubt, o.transport <> 'pull' AS is_delivery, false AS has_result_after_stop,
    o.state = 'poisoned' AS is_terminal, NULL AS failure_message, NULL AS failure_code
  FROM outbox AS o
  WHERE o.instance_id = ANY ($1::uuid[]) AND o.expects_answer AND ${isAskedFor('o')}
  FOR UPDATE
),
tasks AS (
  SELECT t.id, t.idempotency_key, t.visible_at, t.lock_owner IS NOT NULL AND t.visible_at > now(),
    ${IS_IN_DOUBT_OR_LOST}, false, t.policy @> '{"doubt": "result-after-stop"}',
    t.state = 'failed',
    CASE WHEN t.state = 'failed' THEN t.last_error END,
    CASE WHEN t.state = 'failed' THEN
      (SELECT a.error_code FROM task_attempt AS a WHERE a.task_id = t.id AND a.generation = t.generation) END
  FROM external_task AS t
  WHERE t.instance_id = ANY ($1::uuid[]) AND t.expects_answer AND ${isAskedFor('t')}
  FOR UPDATE
)
SELECT id, idempotency_key AS "idempotencyKey",
  CASE WHEN is_busy THEN ceil(extract(epoch FROM visible_at) * 1000)::double precision END AS "busyUntilMs",
  is_in_doubt AS "isInDoubt", has_result_after_stop AS "hasResultAfterStop", is_terminal AS "isTerminal",
  CASE WHEN NOT is_delivery THEN NULL WHEN is_busy THEN 'in-flight' WHEN is_in_doubt THEN 'in-doubt' ELSE 'not-done' END
    AS delivery,
  failure_message AS "failureMessage", failure_code AS "failureCode"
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

const marking = (table: string, marks = "'{}'"): string => `
  UPDATE ${table} AS t
  SET deadline = LEAST(t.deadline, t.created_at),
    policy = (t.policy - 'overdue') || ${marks}
      || jsonb_build_object('isUndoable', true, 'isInterrupted', true, 'terminalWaitId', c.wait_id)
  FROM unnest($1::uuid[], $2::text[], $3::integer[]) AS c (instance_id, idempotency_key, wait_id)
  WHERE t.instance_id = ANY ($1::uuid[]) AND t.instance_id = c.instance_id AND t.idempotency_key = c.idempotency_key`;

/**
 * This uses `outbox_instance` and `external_task_instance`. A task has no lock here if the same batch has ended its attempt.
 * Its instance is then told at once, as it is of any later failure.
 */
export const INTERRUPT_REQUESTS: Statement = {
  name: 'interrupt_requests',
  text: `
WITH deliveries AS (${marking('outbox')}
),
tasks AS (${marking('external_task', `jsonb_build_object('isInDoubt', ${IS_IN_DOUBT})`)}
  RETURNING t.instance_id, c.wait_id, t.element_id, t.lock_owner
)
INSERT INTO timer (instance_id, wait_id, element_id, due_at)
SELECT instance_id, wait_id, element_id, now()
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
