/** The messages and jobs that applications have committed with `sutra_send` and `sutra_enqueue`, until the engine takes them. */
import type { Statement } from './driver/database.ts';
import { returningIds, returningOne, returningRows } from './driver/returning.ts';

/** The SQL functions `sutra_send` and `sutra_enqueue` notify the engine on this channel. */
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
SELECT EXISTS (SELECT FROM send_grant) OR EXISTS (SELECT FROM send_queue) AS "isInUse"`,
};

export const readSendUse = returningOne<{ readonly isInUse: boolean }>(READ_SEND_USE);

/** Has the first row of each channel. It uses `send_queue_channel`, and jumps from channel to channel. */
const CHANNELS = `RECURSIVE channels AS (
  (SELECT kind, tenant, module, channel, position FROM send_queue ORDER BY kind, tenant, module, channel, position LIMIT 1)
  UNION ALL
  SELECT n.kind, n.tenant, n.module, n.channel, n.position
  FROM channels AS c, LATERAL (
    SELECT kind, tenant, module, channel, position
    FROM send_queue
    WHERE (kind, tenant, module, channel) > (c.kind, c.tenant, c.module, c.channel)
    ORDER BY kind, tenant, module, channel, position
    LIMIT 1
  ) AS n
)`;

/**
 * Uses `send_queue_channel` and the primary key. The rows of a channel that is passed over cost nothing. Modules take turns, so
 * that one's backlog does not delay another.
 */
const selectPage = (channels: string): string => `
WITH ${channels}, heads AS (
  SELECT q.id, q.position, q.size, row_number() OVER (PARTITION BY c.kind, c.tenant, c.module ORDER BY q.position) AS round
  FROM channels AS c, LATERAL (
    SELECT id, position, length(body) AS size
    FROM send_queue
    WHERE kind = c.kind AND tenant = c.tenant AND module = c.module AND channel = c.channel AND position >= c.position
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
SELECT q.id, q.kind, q.tenant, q.module, q.channel, q.headers, q.body
FROM page AS p, LATERAL (SELECT id, kind, tenant, module, channel, headers, body FROM send_queue WHERE id = p.id OFFSET 0) AS q
WHERE p.bytes_before < $3::integer
ORDER BY p.position`;

export const PEEK_SENT: Statement = { name: 'peek_sent', text: selectPage(CHANNELS) };

/** Reads the oldest rows of each module without locking them. `skippedKeys` names the modules and channels to leave out. */
export const peekSent = returningRows<
  SentRow,
  [skippedKeys: readonly string[], maxCount: number, maxBytes: number]
>(PEEK_SENT);

/** A channel either had a row in the last full pass, or it has a grant. So no dead row is read to find the channels. */
export const PEEK_SENT_FROM_POSITIONS: Statement = {
  name: 'peek_sent_from_positions',
  text: selectPage(`channels AS (
  SELECT kind, tenant, module, channel, LEAST(min(position), $5::bigint) AS position
  FROM (
    SELECT kind, tenant, module, channel, position
    FROM jsonb_to_recordset($4::jsonb) AS h (kind text, tenant text, module text, channel text, position bigint)
    UNION ALL
    SELECT kind, tenant, module, channel, NULL FROM send_grant
  ) AS named
  GROUP BY kind, tenant, module, channel
)`),
};

/** This works like `peekSent`, but reads each channel from its row in `heads`, or from `position` if that is lower. */
export const peekSentFromPositions = returningRows<
  SentRow,
  [skippedKeys: readonly string[], maxCount: number, maxBytes: number, heads: string, position: number]
>(PEEK_SENT_FROM_POSITIONS);

export const READ_SENT_HEADS: Statement = {
  name: 'read_sent_heads',
  text: `
WITH ${CHANNELS}
SELECT COALESCE(json_agg(channels), '[]')::text AS heads FROM channels`,
};

export const readSentHeads = returningOne<{ readonly heads: string }>(READ_SENT_HEADS);

export interface Senders {
  /** The last number that a row has got. It is 0 if the role may not read the sequence. */
  readonly lastPosition: number;
  /** The open transactions that may hold a number up to that one. A prepared transaction is null. */
  readonly transactionIds: readonly (string | null)[];
}

/** A transaction locks the sequence from its first number to its end. The subquery makes sure that the number is read first. */
export const READ_SENDERS: Statement = {
  name: 'read_senders',
  text: `
SELECT COALESCE(s.last_value, 0) AS "lastPosition", ARRAY(
  SELECT CASE WHEN l.pid IS NOT NULL THEN l.virtualtransaction END
  FROM pg_locks AS l
  JOIN pg_database AS d ON d.oid = l.database AND d.datname = current_database()
  WHERE l.relation = to_regclass('send_queue_position_seq') AND l.pid IS DISTINCT FROM pg_backend_pid()
) AS "transactionIds"
FROM (
  SELECT max(last_value) AS last_value
  FROM pg_sequences
  WHERE schemaname = current_schema() AND sequencename = 'send_queue_position_seq'
) AS s`,
};

export const readSenders = returningOne<Senders>(READ_SENDERS);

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
