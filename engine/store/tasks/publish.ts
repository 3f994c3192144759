/**
 * Adds a handler's values to the stream of its instance or job. The statement locks the task's row, so the values stand before
 * whatever ends their attempt. The row also remembers the attempt's last call and its total size.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { HELD, showsNotes, type HeldLock, type TaskClaimant } from './lock.ts';

/** Returns SQL that adds an event about the present attempt of the task `t`. */
export function addAttemptEvent(type: 'published' | 'attemptFailed', data = 'NULL'): string {
  const facts = `jsonb_build_object('type', '${type}', 'elementId', t.element_id, 'attempt', t.generation)`;
  return `add_event(t.instance_id, t.id, ${facts}, ${data})`;
}

export const HAS_PUBLISHED = 't.published_attempt = t.generation';
const SEQUENCE = `CASE WHEN ${HAS_PUBLISHED} THEN t.published_sequence ELSE 0 END`;
const BYTES = `CASE WHEN ${HAS_PUBLISHED} THEN t.published_bytes ELSE 0 END`;
const LOCK_COLUMNS = 't.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"';

/** Uses `external_task_pkey`. It is a heap-only update where the page has room. */
export const PUBLISH_VALUES: Statement = {
  name: 'publish_values',
  text: `
UPDATE external_task AS t
SET published_attempt = t.generation, published_sequence = COALESCE($4::integer, ${SEQUENCE}),
  published_bytes = ${BYTES} + $5::integer
WHERE ${HELD}
  AND ($4::integer IS NULL OR $4::integer > ${SEQUENCE})
  AND ${BYTES} + $5::integer <= $6::integer
  AND ${showsNotes('$8')}
RETURNING ${LOCK_COLUMNS}, ${addAttemptEvent('published', '$7::text')} AS "isAdded"`,
};

/** Uses `external_task_pkey`. */
export const READ_PUBLISHED: Statement = {
  name: 'read_published',
  text: `
SELECT ${LOCK_COLUMNS}, ${SEQUENCE} AS sequence
FROM external_task AS t
WHERE ${HELD}
  AND ${showsNotes('$4')}`,
};

export interface PublishedValues {
  /** The JSON of a list. */
  readonly json: string;
  /** A call whose number is not above that of the attempt's last call is a repetition. Null always counts as new. */
  readonly sequence: number | null;
}

export interface StoredNote {
  readonly json: string;
  /** Unless this is null, a task whose notes are hidden is treated as if its lock were not held (`showsNotes`). */
  readonly secretDeploymentIds: readonly string[] | null;
}

/**
 * Returns null unless the claimant holds the lock. A repetition adds nothing, and neither does a call that would take the
 * attempt over `maxBytes`.
 */
export async function publishValues(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  { json, sequence }: PublishedValues,
  maxBytes: number,
  stored: StoredNote,
): Promise<(HeldLock & { readonly isOverLimit: boolean }) | null> {
  const lock = [taskId, workerId, tokenHash];
  const values = [
    ...lock,
    sequence,
    Buffer.byteLength(json),
    maxBytes,
    connection.cipher.seal(stored.json, taskId),
    stored.secretDeploymentIds,
  ];
  const [added] = await connection.run<HeldLock>(PUBLISH_VALUES, values);
  if (added !== undefined) return { isOverLimit: false, ...added };
  const [held] = await connection.run<HeldLock & { sequence: number }>(READ_PUBLISHED, [
    ...lock,
    stored.secretDeploymentIds,
  ]);
  return held === undefined ? null : { isOverLimit: (sequence ?? Infinity) > held.sequence, ...held };
}
