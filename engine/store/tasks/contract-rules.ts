/** The rules of a contract as pieces of SQL. Every statement that takes, extends or checks a lock is built from them. */

/** Of a task `t`. */
export const HAS_CONTRACT = `t.policy -> 'contract' IS NOT NULL`;

/**
 * Of a task `t` that is due: a claim may pick it. The expired lock of a contract's task is left to the loop that settles
 * such locks whether or not anybody fetches.
 */
export const IS_SETTLED = `(t.lock_owner IS NULL OR t.policy -> 'contract' IS NULL)`;

/** An extension that began just before a lock expired may commit just after it. So a gate counts the lock a little longer. */
export const EXPIRY_MARGIN_MS = 250;

/** Of a task `t`: its lock counts at a gate. */
export const IS_LOCKED = `t.lock_owner IS NOT NULL AND t.visible_at > now() - interval '${EXPIRY_MARGIN_MS} milliseconds'`;

/** Of a task `t`: it is terminal and has suspended its instance, so only a turn may change it. */
export const IS_SUSPENDING = `(t.state = 'failed' AND t.policy -> 'contract' ->> 'onTerminal' IS NOT DISTINCT FROM 'suspend')`;

/** Of a task `t`: it is a step's, so its run must hear of what becomes of it. */
export const IS_STEP = `(t.policy -> 'contract' -> 'isStep' IS NOT NULL)`;

/** The call of the task `t` was interrupted. Its lock then serves for nothing but the worker's report. */
export const IS_INTERRUPTED = `(t.policy -> 'isInterrupted' IS NOT NULL)`;

/** A deadline does not cut the lock of a call that can be undone, because compensation needs the worker's report. */
export function lockDeadline(deadline: string, policy: string): string {
  return `CASE WHEN ${policy} -> 'isUndoable' IS NULL THEN ${deadline} END`;
}

/** When the attempt that began at `lockedAt` times out. Null without `task: timeout`. */
export function attemptEnd(lockedAt: string, policy = 't.policy'): string {
  return `${lockedAt} + (${policy} -> 'contract' ->> 'timeoutMs')::double precision * interval '1 millisecond'`;
}

/** When a lock on the task `t` ends that is wanted until `wantedAt`. */
export function lockEnd(wantedAt: string, lockedAt = 't.locked_at'): string {
  return `LEAST(${lockDeadline('t.deadline', 't.policy')}, ${attemptEnd(lockedAt)}, ${wantedAt})`;
}

/** In the place of a token's hash, from an API that has no tokens: the worker's id alone decides, on any channel. */
export const TOKENLESS: Uint8Array = new Uint8Array(0);

/** Of a task `t`: the hash proves its lock. It may be null unless the contract declares an effect. */
export function provesLock(hash: string): string {
  return `(t.lock_token_hash = ${hash} OR ${hash} = '' OR (${hash} IS NULL AND t.policy -> 'contract' ->> 'effect' IS NULL))`;
}
