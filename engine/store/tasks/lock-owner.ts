/**
 * The owner of a lock, as `lock_owner` stores it: the worker's id, followed by the id of its principal if it has one.
 * Every statement, receipt and cache that compares owners thus tells principals apart, at no cost. The principal comes
 * last and from the engine, so no worker id can spell another principal's owner.
 */

const PRINCIPAL = '\u001f([0-9a-f-]{36})$';
const PRINCIPAL_PATTERN = new RegExp(PRINCIPAL);

/** SQL that extracts the worker's id from the column `lock_owner`. */
export const WORKER_ID = `regexp_replace(lock_owner, '${PRINCIPAL}', '')`;

export function lockOwnerOf(workerId: string, principalId: string | null): string {
  return principalId === null ? workerId : `${workerId}\u001f${principalId}`;
}

export function workerIdOf(lockOwner: string): string {
  return lockOwner.replace(PRINCIPAL_PATTERN, '');
}

/** Returns null if the lock was taken without a principal. */
export function principalIdOf(lockOwner: string): string | null {
  return PRINCIPAL_PATTERN.exec(lockOwner)?.[1] ?? null;
}
