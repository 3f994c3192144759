/**
 * Tells a client's own repeat from a real duplicate. A client sends the same `Sutra-Submission-Id` with every try of one call, and
 * the first try that is stored leaves a trace of that id. The trace is looked for only once a key has turned out to be taken.
 *
 * - A message, start or signal leaves a note in the inbox (see `outcomes.ts`), in the commit that records its key. It needs none
 *   if the id is its key, as when the client has generated that.
 * - A buffered message has the id among its headers, and leaves the note when it is delivered.
 * - A job or run has no row in the inbox. The last 40 bits of its own id, which are otherwise random, are a hash of the submission's.
 */
import { sha256 } from '../../../base/sha256.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readBufferedMessage } from '../buffer/messages.ts';
import { findInboxRows, type InboxKey } from './inbox.ts';

export const SUBMISSION_HEADER = 'sutra-submission-id';
const MARK_DIGITS = 10;

export interface Submission {
  readonly dedup: InboxKey | null;
  readonly submissionId?: string | undefined;
}

/** Returns the key of the note that must be recorded with the dedup key, or null if none is needed. */
export function submissionNote({ dedup, submissionId }: Submission): InboxKey | null {
  if (submissionId === undefined || dedup === null || dedup.dedupKey === submissionId) return null;
  const { tenant, module, channel, dedupKey } = dedup;
  const hash = sha256(JSON.stringify([tenant, module, channel, dedupKey])).toString('base64url', 0, 12);
  return { tenant: '', module: '', channel: 'submitted', dedupKey: `${submissionId} ${hash}` };
}

/** Whether this same submission has taken its dedup key. @param bufferedId the buffered message that has the key */
export async function isOwnRepeat(
  runner: StatementRunner,
  submission: Submission,
  bufferedId?: string,
): Promise<boolean> {
  const { dedup, submissionId } = submission;
  if (submissionId === undefined || dedup === null) return false;
  const note = submissionNote(submission);
  if (note === null) return true;
  // The buffer is read first, because its message may be delivered at this very moment.
  const buffered = bufferedId === undefined ? null : await readBufferedMessage(runner, bufferedId);
  if (buffered !== null) return buffered.headers[SUBMISSION_HEADER] === submissionId;
  return (await findInboxRows(runner, [note], [])).rows.length > 0;
}

/** Returns a new job or run with the submission's mark in its id. */
export function markedBy<Row extends { readonly id: string }>(
  submissionId: string | undefined,
  row: Row,
): Row {
  if (submissionId === undefined) return row;
  return { ...row, id: row.id.slice(0, -MARK_DIGITS) + markOf(submissionId) };
}

export function isMarkedBy(submissionId: string | undefined, id: string): boolean {
  return submissionId !== undefined && id.endsWith(markOf(submissionId));
}

function markOf(submissionId: string): string {
  return sha256(submissionId).toString('hex', 0, MARK_DIGITS / 2);
}
