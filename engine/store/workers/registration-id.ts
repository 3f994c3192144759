/**
 * The id of a registered worker is a UUID of version 8 with a fixed middle part. Any other worker id belongs to an
 * unregistered worker, which the engine can tell without a query.
 */
import { isUuid, newId } from '../../../base/new-id.ts';

/** These fixed digits mark a registered worker's id. The predicate of the index `external_task_worker` repeats them. */
const MARK = '8a5e-b07a';
const MARK_AT = 14;

/** Creates an id from the time in milliseconds, the fixed digits that mark a registration, and 42 random bits. */
export function newRegistrationId(): string {
  const id = newId();
  return `${id.slice(0, MARK_AT)}${MARK}${id.slice(MARK_AT + MARK.length)}`;
}

export function isRegistrationId(workerId: string): boolean {
  return workerId.startsWith(MARK, MARK_AT) && isUuid(workerId);
}

/** SQL: the task `t` was last locked by the registered worker `workerId`. Uses `external_task_worker`. */
export const isLockedBy = (workerId: string): string => `t.lock_owner = ${workerId}
    AND substr(t.lock_owner, ${MARK_AT + 1}, ${MARK.length}) = '${MARK}'`;
