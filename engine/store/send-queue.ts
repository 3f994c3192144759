/** The messages and jobs that applications have committed with `sutra_send` and `sutra_enqueue`, until the engine takes them. */
import type { Statement } from './driver/database.ts';
import { returningIds, returningOne, returningRows } from './driver/returning.ts';

/** The trigger `notify_sent` notifies the engine on this channel. */
export const SENT_NOTIFICATION = 'sutra_sent';

/** These rows are never encrypted, because the database has no keys. */
export interface SentRow {
  readonly id: string;
  readonly kind: 'message' | 'job';
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  readonly sentAtMs: number;
  readonly position: number;
}

/** Returns the key within which rows are taken in order. It is unambiguous, because tenant and module names have no slash. */
export function moduleKeyOf({ kind, tenant, module }: SentRow): string {
  return `${kind}/${tenant}/${module}`;
}

export function channelKeyOf(row: SentRow): string {
  return `${moduleKeyOf(row)}/${row.channel}`;
}

export const READ_SEND_USE: Statement = {
  name: 'read_send_use',
  text: `
SELECT EXISTS (SELECT FROM send_grant WHERE kind <> 'read') OR EXISTS (SELECT FROM send_queue) AS "isInUse"`,
};

export const readSendUse = returningOne<{ readonly isInUse: boolean }>(READ_SEND_USE);

/**
 * Uses `send_queue_channel` and the primary key. It jumps from channel to channel, so the rows of one that is passed over cost
 * nothing. Modules take turns, so that one's backlog does not delay another.
 */
export const PEEK_SENT: Statement = {
  name: 'peek_sent',
  text: `
WITH RECURSIVE channels AS (
  (SELECT kind, tenant, module, channel FROM send_queue ORDER BY kind, tenant, module, channel LIMIT 1)
  UNION ALL
  SELECT n.kind, n.tenant, n.module, n.channel
  FROM channels AS c, LATERAL (
    SELECT kind, tenant, module, channel
    FROM send_queue
    WHERE (kind, tenant, module, channel) > (c.kind, c.tenant, c.module, c.channel)
    ORDER BY kind, tenant, module, channel
    LIMIT 1
  ) AS n
), heads AS (
  SELECT q.id, q.position, q.size, row_number() OVER (PARTITION BY c.kind, c.tenant, c.module ORDER BY q.position) AS round
  FROM channels AS c, LATERAL (
    SELECT id, position, length(body) AS size
    FROM send_queue
    WHERE kind = c.kind AND tenant = c.tenant AND module = c.module AND channel = c.channel
    ORDER BY position
    LIMIT $2::integer
  ) AS q
  WHERE concat_ws('/', c.kind, c.tenant, c.module) <> ALL ($1::text[])
    AND concat_ws('/', c.kind, c.tenant, c.module, c.channel) <> ALL ($1::text[])
), page AS (
  SELECT id, position, sum(size) OVER (ORDER BY round, position) - size AS bytes_before
  FROM heads
  ORDER BY round, position
  LIMIT $2::integer
)
SELECT q.id, q.kind, q.tenant, q.module, q.channel, q.headers, q.body, p.position,
  (extract(epoch FROM q.created_at) * 1000)::double precision AS "sentAtMs"
FROM page AS p, LATERAL (
  SELECT id, kind, tenant, module, channel, headers, body, created_at FROM send_queue WHERE id = p.id OFFSET 0
) AS q
WHERE p.bytes_before < $3::integer
ORDER BY p.position`,
};

/** Reads the oldest rows of each module without locking them. `skippedKeys` names the modules and channels to leave out. */
export const peekSent = returningRows<
  SentRow,
  [skippedKeys: readonly string[], maxCount: number, maxBytes: number]
>(PEEK_SENT);

/** A longer backlog of a channel is not searched. The numbers are guesses. */
const MAX_SEARCHED_ROWS = 10_000;
const MAX_SEARCHED_BYTES = 32 * 1024 * 1024;

/** Uses `send_queue_channel`. A body is the text of a `jsonb`, so a key has one spelling. A match in a job's input only delays. */
export const MAY_BE_QUEUED: Statement = {
  name: 'may_be_queued',
  text: `
SELECT count(*) > ${MAX_SEARCHED_ROWS}
  OR bool_or(CASE WHEN bytes_so_far > ${MAX_SEARCHED_BYTES} THEN true
    ELSE position(convert_to('"key": ' || to_jsonb($4::text)::text, 'UTF8') IN body) > 0 END) IS TRUE AS "isQueued"
FROM (
  SELECT body, sum(octet_length(body)) OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS bytes_so_far
  FROM send_queue
  WHERE kind = 'job' AND tenant = $1::text AND module = $2::text AND channel = $3::text
  ORDER BY position
  LIMIT ${MAX_SEARCHED_ROWS + 1}
) AS queued`,
};

/** Tells whether a job, move or cancellation with an application's key may wait in the queue. */
export const mayBeQueued = returningOne<
  { readonly isQueued: boolean },
  [tenant: string, module: string, channel: string, key: string]
>(MAY_BE_QUEUED);

const SELECT_SENT = `
SELECT id
FROM send_queue
WHERE id = ANY ($1::uuid[])`;

/** Uses the primary key. */
export const LOCK_SENT: Statement = { name: 'lock_sent', text: `${SELECT_SENT}\nFOR UPDATE SKIP LOCKED` };

export const lockSent = returningIds<[ids: readonly string[]]>(LOCK_SENT);

/** Uses the primary key. Tells a row that is locked elsewhere from one that has gone. */
export const SENT_EXIST: Statement = { name: 'sent_exist', text: SELECT_SENT };

export const sentExist = returningIds<[ids: readonly string[]]>(SENT_EXIST);

/** Uses the primary key. Leaves the rows that are locked elsewhere. */
export const DELETE_SENT: Statement = {
  name: 'delete_sent',
  text: `
DELETE FROM send_queue
WHERE id = ANY (ARRAY(${LOCK_SENT.text}))
RETURNING id`,
};

export const deleteSent = returningIds<[ids: readonly string[]]>(DELETE_SENT);
