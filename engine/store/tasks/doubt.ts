/**
 * The stored fact that an ended attempt of a task is in doubt: its worker may have done the work.
 *
 * - The end of every attempt writes `isInDoubt` into the task's policy.
 * - Doubt outlasts later failures. It ends with the row, or with a person's retry under `effect: once`.
 * - A call on a harmless channel is never in doubt.
 * - Releases before 0.9.0 recorded doubt only for a call with undo steps, so any failure of another task counts. Under
 *   `effect: once`, an attempt in doubt has always made the task terminal.
 */
import type { TaskRecord } from './settle.ts';

/** This must match `IS_IN_DOUBT`. */
export function isTaskInDoubt({
  policy,
  terms,
  state,
  generation,
  failures,
  lostLocks,
}: TaskRecord): boolean {
  if (policy.isInDoubt !== undefined) return policy.isInDoubt;
  if (policy.doubt !== undefined || policy.isUndoable === true) return policy.doubt !== undefined;
  return terms.effect === 'once' ? state !== 'open' && generation > 0 : failures + lostLocks > 0;
}

const IS_ONCE = `t.policy @> '{"contract": {"effect": "once"}}'`;

/** This holds for a task `t` of which an ended attempt is in doubt. */
export const IS_IN_DOUBT = `COALESCE((t.policy ->> 'isInDoubt')::boolean, CASE
      WHEN COALESCE(t.policy -> 'doubt', t.policy -> 'isUndoable') IS NOT NULL THEN t.policy -> 'doubt' IS NOT NULL
      WHEN ${IS_ONCE} THEN t.state <> 'open' AND t.generation > 0
      ELSE t.failures + t.lost_locks > 0 END)`;

/** This also holds if the lock of the task `t` has expired, and that attempt has not been ended yet. */
export const IS_IN_DOUBT_OR_LOST = `(t.policy -> 'terms' -> 'isReadOnly' IS NULL
    AND (${IS_IN_DOUBT} OR (t.lock_owner IS NOT NULL AND t.visible_at <= now())))`;

/** Tells whether another attempt could do the task's work twice, so that no retry of many may begin one. */
export function needsDecision(task: TaskRecord): boolean {
  return task.terms.effect === 'once' && isTaskInDoubt(task);
}

/** The same condition, for the task `t`. */
export const NEEDS_DECISION = `(${IS_ONCE} AND ${IS_IN_DOUBT})`;
