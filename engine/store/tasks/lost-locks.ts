/** Finds the expired locks of tasks. No fetch takes such a task before its attempt has been ended. */
import type { Statement } from '../driver/database.ts';
import { returningOne, returningRows } from '../driver/returning.ts';
import { notSetAside, returningDue } from '../triggers/set-aside.ts';
import type { DueReads, NextTimer } from '../triggers/timers.ts';

/** The locked tasks. The condition matches the partial index `external_task_lock`. */
const LOCKED = 'external_task AS t WHERE t.lock_owner IS NOT NULL';

/** Uses `external_task_lock`. The row locks end with the statement. They only skip the tasks that a turn has locked. */
const selectDue = (filter: string): string => `
SELECT t.id, (extract(epoch FROM now() - t.visible_at) * 1000)::double precision AS "lateMs"
FROM ${LOCKED} AND t.visible_at <= now()${filter}
ORDER BY t.visible_at
LIMIT $1::integer
FOR UPDATE SKIP LOCKED`;

export const DUE_LOST_LOCKS: Statement = { name: 'due_lost_locks', text: selectDue('') };

export const DUE_LOST_LOCKS_EXCEPT: Statement = {
  name: 'due_lost_locks_except',
  text: selectDue(` AND ${notSetAside('$2', 't.id')}`),
};

const fromNow = (sign: '-' | '+', parameter: string): string =>
  `now() ${sign} ${parameter}::double precision * interval '1 millisecond'`;

export const DUE_LOST_LOCKS_FROM_POSITION: Statement = {
  name: 'due_lost_locks_from_position',
  text: selectDue(` AND ${notSetAside('$2', 't.id')} AND t.visible_at >= ${fromNow('-', '$3')}`),
};

export interface LostLock {
  /** The task's id. */
  readonly id: string;
  readonly lateMs: number;
}

/** Reads at most `limit` tasks, the longest expired first. */
export const dueLostLocks = returningDue<LostLock>(DUE_LOST_LOCKS, DUE_LOST_LOCKS_EXCEPT);

/** Uses `external_task_lock`, twice. */
const selectNext = (since = '', until = ''): string => `
SELECT (extract(epoch FROM now()) * 1000)::double precision AS "nowMs",
  (SELECT min(t.visible_at) FROM ${LOCKED} AND t.visible_at <= now()${since}) IS NOT NULL AS "isOneDue",
  (extract(epoch FROM (SELECT min(t.visible_at) FROM ${LOCKED} AND t.visible_at > now()${until})) * 1000)::double precision
    AS "nextDueAtMs"`;

export const NEXT_LOCK_EXPIRY: Statement = { name: 'next_lock_expiry', text: selectNext() };

export const NEXT_LOCK_EXPIRY_FROM_POSITION: Statement = {
  name: 'next_lock_expiry_from_position',
  text: selectNext(
    ` AND t.visible_at >= ${fromNow('-', '$1')}`,
    ` AND t.visible_at <= ${fromNow('+', '$2')}`,
  ),
};

export const nextLockExpiry = returningOne<NextTimer>(NEXT_LOCK_EXPIRY);

export const lostLockReads: DueReads<LostLock> = {
  due: dueLostLocks,
  dueFromPosition: returningRows(DUE_LOST_LOCKS_FROM_POSITION),
  next: nextLockExpiry,
  nextFromPosition: returningOne(NEXT_LOCK_EXPIRY_FROM_POSITION),
};
