/**
 * The key of a start stays in the inbox while an instance that it has started runs, however old the key is.
 *
 * A key's row names one instance. If its message has started several, each of the others leaves a note (`outcomes.ts`).
 */
import type { InboxRow } from './inbox.ts';

const IS_SIBLING_NOTE = `note.tenant = '' AND note.module = '' AND note.channel = 'started'`;

/** Makes the notes of the instances that one message has started beside the first. */
export function siblingNotes(firstId: string, otherIds: readonly string[]): InboxRow[] {
  return otherIds.map((instanceId) => ({
    tenant: '',
    module: '',
    channel: 'started',
    dedupKey: `${firstId}/${instanceId}`,
    instanceId,
  }));
}

/** A start's key has the time of its instance, because one transaction writes both. The keys of later messages are younger. */
const isRunningSince = (instanceId: string, row: string): string => `(
        SELECT ended_at IS NULL AND created_at = ${row}.received_at FROM instance WHERE id = ${instanceId}) IS TRUE`;

/** Builds the condition that the inbox row has started an instance that has not ended. Uses `instance_pkey` and `inbox_pkey`. */
export const hasRunningStart = (row: string): string => `(${isRunningSince(`${row}.instance_id`, row)}
      OR (EXISTS (SELECT FROM inbox AS note WHERE ${IS_SIBLING_NOTE} OFFSET 0) AND EXISTS (
        SELECT FROM inbox AS note
        WHERE ${IS_SIBLING_NOTE} AND note.dedup_key > ${row}.instance_id || '/' AND note.dedup_key < ${row}.instance_id || '/g'
          AND ${isRunningSince('note.instance_id', row)}
        OFFSET 0)))`;
