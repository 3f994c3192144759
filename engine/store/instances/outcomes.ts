/**
 * Tells a request that waits on any replica what became of its instance.
 *
 * The instance's row cannot tell it: it holds only the first reply, and retention may delete it in the commit that ends it. So
 * commits leave *notes* of replies, and of the ends of deleted instances. A note is a row of the inbox whose tenant and module are
 * empty, which no label can be. Its channel says what happened. A table of its own was rejected, because it would cost the commit
 * a statement.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import type { InboxKey, InboxRow, StoredReply } from './inbox.ts';
import { KEPT_REPLY } from './kept-replies.ts';

export type Note = InboxRow & { readonly reply: StoredReply | null };

const IS_NOTE = `r.tenant = '' AND r.module = ''`;
export const IS_REPLY_NOTE = `${IS_NOTE} AND r.channel = 'replied'`;

/** The turn is padded so that the keys of one instance sort by it. */
function replyKey(instanceId: string, turn: number): string {
  return `${instanceId}/${String(turn).padStart(10, '0')}`;
}

/** A key has at most this many ids, so that it fits into the index. */
const IDS_PER_NOTE = 100;

/** Makes the notes of a commit's replies, which are given by request. A note's key ends with the ids of its requests. */
export function replyNotes(
  instanceId: string,
  turn: number,
  replies: ReadonlyMap<string, StoredReply>,
): Note[] {
  const idsByReply = new Map<StoredReply, string[]>();
  for (const [id, reply] of replies) getOrAdd(idsByReply, reply, () => []).push(id);
  const notes: Note[] = [];
  for (const [reply, ids] of idsByReply) {
    while (ids.length > 0) {
      const dedupKey = [replyKey(instanceId, turn), ...ids.splice(0, IDS_PER_NOTE)].join(' ');
      notes.push({ tenant: '', module: '', channel: 'replied', dedupKey, instanceId, reply });
    }
  }
  return notes;
}

export function endNote(instanceId: string, status: string): Note {
  return { tenant: '', module: '', channel: status, dedupKey: instanceId, instanceId, reply: null };
}

/** Returns SQL for the status with which a deleted instance has ended, if there is a note of it. */
export const endStatusOf = (id: string): string => `(
    SELECT r.channel
    FROM inbox AS r
    WHERE ${IS_NOTE} AND r.channel IN ('completed', 'terminated') AND r.dedup_key = ${id}::text
  )`;

/** Returns a clause of a WITH that notes the ends of the instances in `gone` whose messages may still be repeated. */
export const noteEnds = (inboxRetentionMs: string): string => ` noted AS (
  INSERT INTO inbox (tenant, module, channel, dedup_key, instance_id, received_at)
  SELECT '', '', status, id::text, id, ended_at
  FROM gone
  WHERE ended_at > now() - ${inboxRetentionMs}::double precision * interval '1 millisecond'
  ON CONFLICT DO NOTHING
)`;

export interface Awaited {
  readonly instanceId: string;
  /** `start` and `resume` are new messages to the instance, and `duplicate` repeats an earlier one. `end` awaits only its end. */
  readonly kind: 'start' | 'resume' | 'duplicate' | 'end';
  /** The request is known to have no answer up to this turn of the instance. */
  readonly turn: number;
  readonly key: InboxKey | null;
  /** The id by which replies name the request. It is null if no reply is awaited. */
  readonly requestId: string | null;
}

/** The payloads are still encrypted, so that a damaged payload fails only its own request. */
export interface StoredOutcome {
  /** This is null if the instance has gone without a note: it was erased, or an earlier release deleted it. */
  readonly status: 'running' | 'completed' | 'terminated' | 'failed' | null;
  readonly turn: number | null;
  readonly failureCode: string | null;
  readonly failureMessage: string | null;
  readonly firstReply: StoredReply | null;
  readonly keyReply: StoredReply | null;
  readonly notedReply: StoredReply | null;
}

/**
 * Uses `instance_pkey` and `inbox_pkey`. A note without ids comes from an earlier release, and is for whoever waited then. A
 * duplicate does not know the turn of its first message, so it judges that by the message's time.
 */
export const READ_OUTCOMES: Statement = {
  name: 'read_outcomes',
  text: `
SELECT i.turn, i.failure_code AS "failureCode", i.failure_message AS "failureMessage",
  COALESCE(own.reply, CASE WHEN w.kind = 'duplicate' THEN ${KEPT_REPLY} END) AS "keyReply",
  CASE WHEN w.kind = 'start' THEN i.reply END AS "firstReply",
  COALESCE(i.status, ${endStatusOf('w.id')}) AS status,
  (
    SELECT r.reply
    FROM inbox AS r
    WHERE ${IS_REPLY_NOTE} AND r.dedup_key > w.after_key AND r.dedup_key <= w.id || '/9999999999' AND r.instance_id = w.id
      AND CASE WHEN strpos(r.dedup_key, ' ') = 0 THEN w.kind IN ('start', 'resume') OR r.received_at >= own.received_at
        ELSE w.request_id = ANY (string_to_array(r.dedup_key, ' '))
      END
    ORDER BY r.dedup_key
    LIMIT 1
  ) AS "notedReply"
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[]) WITH ORDINALITY
  AS w (id, kind, after_key, tenant, module, channel, dedup_key, request_id, number)
LEFT JOIN LATERAL (
  SELECT status, turn, failure_code, failure_message, reply FROM instance WHERE id = w.id OFFSET 0
) AS i ON true
LEFT JOIN LATERAL (
  SELECT reply, received_at
  FROM inbox
  WHERE tenant = w.tenant AND module = w.module AND channel = w.channel AND dedup_key = w.dedup_key
  OFFSET 0
) AS own ON true
ORDER BY w.number`,
};

/** Returns one row for each request, in their order. */
export const readOutcomes = returningRows<StoredOutcome, [requests: readonly Awaited[]]>(READ_OUTCOMES, {
  bind: (requests) => [
    requests.map(({ instanceId }) => instanceId),
    requests.map(({ kind }) => kind),
    requests.map(({ instanceId, turn }) => replyKey(instanceId, turn)),
    requests.map(({ key }) => key?.tenant ?? null),
    requests.map(({ key }) => key?.module ?? null),
    requests.map(({ key }) => key?.channel ?? null),
    requests.map(({ key }) => key?.dedupKey ?? null),
    requests.map(({ requestId }) => requestId),
  ],
});

/** Decrypts a request's reply. A start's reply is in the instance's row and beside the dedup key, and any other in a note. */
export function openReply(
  { cipher }: StatementRunner,
  { instanceId, kind, key }: Awaited,
  stored: StoredOutcome,
): StoredReply | null {
  if (key !== null && stored.keyReply !== null && (kind === 'duplicate' || stored.status === null))
    return cipher.openJson(stored.keyReply, key.tenant);
  return cipher.openJson(stored.firstReply, instanceId) ?? cipher.openJson(stored.notedReply, '');
}
