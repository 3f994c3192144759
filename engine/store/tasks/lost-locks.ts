/** Finds the expired locks of tasks that are under a contract. No fetch takes such a task before a turn has settled its lock. */
import type { Statement } from '../driver/database.ts';
import { returningOne } from '../driver/returning.ts';
import { notSetAside, returningDue } from '../triggers/set-aside.ts';
import type { NextTimer } from '../triggers/timers.ts';
import { HAS_CONTRACT } from './contract-rules.ts';

/** The locked tasks under a contract. The condition matches the partial index `external_task_expiry`. */
const LOCKED = `external_task AS t WHERE t.lock_owner IS NOT NULL AND ${HAS_CONTRACT}`;

/** Uses `external_task_expiry`. The row locks end with the statement. They only skip the tasks that a turn has locked. */
const selectDue = (filter: string): string => `
SELECT t.id
FROM ${LOCKED} AND t.visible_at <= now()${filter}
ORDER BY t.visible_at
LIMIT $1::integer
FOR UPDATE SKIP LOCKED`;

export const DUE_LOST_LOCKS: Statement = { name: 'due_lost_locks', text: selectDue('') };

export const DUE_LOST_LOCKS_EXCEPT: Statement = {
  name: 'due_lost_locks_except',
  text: selectDue(` AND ${notSetAside('$2', 't.id')}`),
};

/** The ids of at most `limit` tasks, the longest expired first. */
export const dueLostLocks = returningDue<{ readonly id: string }>(DUE_LOST_LOCKS, DUE_LOST_LOCKS_EXCEPT);

/** Uses `external_task_expiry`, twice. */
export const NEXT_LOCK_EXPIRY: Statement = {
  name: 'next_lock_expiry',
  text: `
SELECT (extract(epoch FROM now()) * 1000)::double precision AS "nowMs",
  (SELECT min(t.visible_at) FROM ${LOCKED} AND t.visible_at <= now()) IS NOT NULL AS "isOneDue",
  (extract(epoch FROM (SELECT min(t.visible_at) FROM ${LOCKED} AND t.visible_at > now())) * 1000)::double precision
    AS "nextDueAtMs"`,
};

export const nextLockExpiry = returningOne<NextTimer>(NEXT_LOCK_EXPIRY);
