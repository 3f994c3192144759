/** The rules of a contract as pieces of SQL. Every statement that takes, extends or checks a lock is built from them. */

/** This holds for a due task `t` that a claim may pick. An expired lock is left to the loop that settles it whether or not anybody fetches. */
export const IS_SETTLED = 't.lock_owner IS NULL';

/**
 * This holds for a task `t` whose contract says how it is repeated. The Camunda APIs can set the retries of any other task, and
 * lock it before its retry time, as the clients of those engines expect.
 */
export const GOVERNS_ATTEMPTS = `(num_nonnulls(t.policy -> 'contract' ->> 'backoff', t.policy -> 'contract' ->> 'timeoutMs',
    t.policy -> 'contract' ->> 'effect', t.policy -> 'contract' ->> 'isReplayForbidden', t.policy -> 'contract' ->> 'isStep') > 0)`;

/** An extension that began just before a lock expired may commit just after it. So a gate counts the lock a little longer. */
export const EXPIRY_MARGIN_MS = 250;

/** This holds for a task `t` whose lock counts towards a concurrency limit. */
export const IS_LOCKED = `t.lock_owner IS NOT NULL AND t.visible_at > now() - interval '${EXPIRY_MARGIN_MS} milliseconds'`;

/** This holds for a terminal task `t` that has suspended its instance. Only a turn may change such a task. */
export const IS_SUSPENDING = `(t.state = 'failed' AND t.policy -> 'contract' ->> 'onTerminal' IS NOT DISTINCT FROM 'suspend')`;

/** This holds for the task `t` of a job, whose run must be told what becomes of it. */
export const IS_JOB = `(t.policy -> 'contract' -> 'isStep' IS NOT NULL)`;

/** The call of the task `t` was interrupted. Its lock then serves for nothing but the worker's report. */
export const IS_INTERRUPTED = `(t.policy -> 'isInterrupted' IS NOT NULL)`;

/** This holds for a task or outbox row whose call's timeout has passed during its latest attempt. */
export const IS_OVERDUE = `(policy -> 'overdue' IS NOT NULL)`;

/** SQL for the wait that a task or outbox row fires like a timer, and for its part. */
export const FIRED_WAIT_ID = `COALESCE(policy #>> '{overdue,waitId}', policy ->> 'terminalWaitId')::integer`;
export const FIRED_PART_ID = `COALESCE(policy #>> '{overdue,partId}', policy ->> 'terminalPartId')::integer`;

/**
 * Returns SQL for the `UndoableCall` of a task or outbox row as JSON, which is null for any other request. A row has the id of
 * its wait only once it is interrupted or has a handler. Otherwise that id follows the number in the key of the first attempt.
 */
export function undoableCallOf(row: string): string {
  return `CASE WHEN ${row}.policy -> 'isUndoable' IS NOT NULL THEN jsonb_build_object(
    'tenant', ${row}.tenant, 'module', ${row}.module, 'processId', ${row}.process_id, 'instanceId', ${row}.instance_id,
    'elementId', ${row}.element_id, 'channel', ${row}.channel, 'idempotencyKey', ${row}.idempotency_key,
    'number', COALESCE((${row}.policy ->> 'terminalWaitId')::bigint, substring(${row}.idempotency_key FROM 'call-([0-9]+)')::bigint + 1)
  ) END`;
}

/** A deadline does not cut the lock of a guarded call, because its instance needs the worker's report. */
export function lockDeadline(deadline: string, policy: string): string {
  return `CASE WHEN ${policy} -> 'isUndoable' IS NULL THEN ${deadline} END`;
}

/** Returns SQL for the time at which an attempt that began at `lockedAt` times out, which is null without `task: timeout`. */
export function attemptEnd(lockedAt: string, policy = 't.policy'): string {
  return `${lockedAt} + (${policy} -> 'contract' ->> 'timeoutMs')::double precision * interval '1 millisecond'`;
}

/** Returns SQL for the end of a lock on the task `t` that is wanted until `wantedAt`. */
export function lockEnd(wantedAt: string, lockedAt = 't.locked_at'): string {
  return `LEAST(${lockDeadline('t.deadline', 't.policy')}, ${attemptEnd(lockedAt)}, ${wantedAt})`;
}

/** An API without tokens gives this instead of a token's hash. The worker's id alone then decides, on any channel. */
export const TOKENLESS: Uint8Array = new Uint8Array(0);

/** This holds if the hash proves the lock of a task `t`. The hash may be null unless the contract declares an effect. */
export function provesLock(hash: string): string {
  return `(t.lock_token_hash = ${hash} OR ${hash} = '' OR (${hash} IS NULL AND t.policy -> 'contract' ->> 'effect' IS NULL))`;
}
