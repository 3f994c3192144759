/**
 * Checks: requests to try the buffered messages that have one lookup key. See migration 11 for why they exist.
 *
 * C1 A check is deleted only after its messages were tried, so it survives a crash. Handling it twice is harmless.
 * C2 A check applies to the messages that had not expired when it was written, however late it is handled.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing, returningOne } from '../driver/returning.ts';
import { notSetAside } from '../triggers/set-aside.ts';
import { MESSAGE_COLUMNS, storedMessageOf, type MessageRow, type StoredMessage } from './messages.ts';

export const INSERT_BUFFER_CHECKS = {
  name: 'insert_buffer_checks',
  text: `
INSERT INTO buffer_check (lookup_key)
SELECT unnest($1::text[])`,
};

export const insertBufferChecks = returningNothing<[lookupKeys: readonly string[]]>(INSERT_BUFFER_CHECKS);

/** The open checks of one lookup key. */
export interface BufferCheck {
  readonly lookupKey: string;
  readonly ids: readonly number[];
  /** The oldest check was written at this time, in milliseconds since the epoch. */
  readonly sinceMs: number;
}

/**
 * Uses `buffer_check_pkey` and `buffered_message_keys`. Most checks find no message; the statement deletes those
 * itself, unless they are a mailbox's (`mailboxes.ts`). Its row locks end with it.
 */
const takeChecks = (filter: string): string => `
WITH taken AS MATERIALIZED (
  SELECT c.id, c.lookup_key, c.created_at, strpos(c.lookup_key, ' ') > 0 OR EXISTS (
    SELECT
    FROM (
      SELECT expires_at FROM buffered_message WHERE lookup_keys @> ARRAY[c.lookup_key] AND instance_id IS NULL OFFSET 0
    ) AS m
    WHERE m.expires_at > c.created_at
  ) AS has_messages
  FROM (
    SELECT id, lookup_key, created_at
    FROM buffer_check
    WHERE id > 0 AND ${filter}
    ORDER BY id
    LIMIT $2::integer
    FOR UPDATE SKIP LOCKED
  ) AS c
), done AS (
  DELETE FROM buffer_check
  WHERE id = ANY(ARRAY(SELECT id FROM taken WHERE NOT has_messages))
)
SELECT CASE WHEN has_messages THEN lookup_key END AS "lookupKey", jsonb_agg(id) AS ids,
  (extract(epoch FROM min(created_at)) * 1000)::double precision AS "sinceMs"
FROM taken
GROUP BY 1`;

export const TAKE_BUFFER_CHECKS = {
  name: 'take_buffer_checks',
  text: takeChecks('lookup_key <> ALL($1::text[])'),
};

export const TAKE_BUFFER_CHECKS_EXCEPT = {
  name: 'take_buffer_checks_except',
  text: takeChecks(notSetAside('$1', 'lookup_key')),
};

/** Takes the oldest `limit` checks, skipping the keys in `excludedKeys`, and returns the checks that have messages. */
export async function takeBufferChecks(
  runner: StatementRunner,
  excludedKeys: readonly string[],
  limit: number,
): Promise<{ readonly rows: readonly BufferCheck[]; readonly hasMore: boolean }> {
  type Group = Omit<BufferCheck, 'lookupKey'> & { readonly lookupKey: string | null };
  const statement = excludedKeys.length === 0 ? TAKE_BUFFER_CHECKS : TAKE_BUFFER_CHECKS_EXCEPT;
  const groups = await runner.run<Group>(statement, [excludedKeys, limit]);
  const rows = groups.filter((group): group is BufferCheck => group.lookupKey !== null);
  const count = groups.reduce((sum, { ids }) => sum + ids.length, 0);
  return { rows, hasMore: rows.length > 0 || count === limit };
}

/** Reads each group's oldest message: if it cannot be delivered, neither can later ones. Uses `buffered_message_keys`. */
export const READ_BUFFER_HEADS = {
  name: 'read_buffer_heads',
  text: `
SELECT heads.id, heads.body_bytes AS "bodyBytes"
FROM (
  SELECT DISTINCT ON (m.queue_key, m.may_start, m.received_by) m.id, m.position, m.body_bytes
  FROM (
    SELECT id, lookup_keys[1] AS queue_key, may_start, received_by, position, expires_at,
      octet_length(body) AS body_bytes
    FROM buffered_message
    WHERE lookup_keys @> ARRAY[$1::text] AND instance_id IS NULL
    OFFSET 0
  ) AS m
  WHERE m.expires_at > to_timestamp($2::double precision / 1000)
  ORDER BY m.queue_key, m.may_start, m.received_by, m.position
) AS heads
ORDER BY heads.position`,
};

export interface BufferHead {
  readonly id: string;
  readonly bodyBytes: number;
}

/** The messages to try for a check, oldest first. */
export function readBufferHeads(
  runner: StatementRunner,
  { lookupKey, sinceMs }: BufferCheck,
): Promise<readonly BufferHead[]> {
  return runner.run<BufferHead>(READ_BUFFER_HEADS, [lookupKey, sinceMs]);
}

/** Uses `buffer_check_pkey`. A row that another replica has locked stays, and is handled once more. */
export const FINISH_BUFFER_CHECKS = {
  name: 'finish_buffer_checks',
  text: `
WITH done AS (
  DELETE FROM buffer_check
  WHERE id = ANY(ARRAY(SELECT id FROM buffer_check WHERE id = ANY($1::bigint[]) FOR UPDATE SKIP LOCKED))
)
INSERT INTO buffer_check (lookup_key)
SELECT $2::text
WHERE $3::boolean`,
};

/** Deletes the checks of a key. With `isRenewed`, it adds a new check for that key at the end of the queue. */
export async function finishBufferChecks(
  runner: StatementRunner,
  { ids, lookupKey }: BufferCheck,
  isRenewed: boolean,
): Promise<void> {
  await runner.run(FINISH_BUFFER_CHECKS, [ids, lookupKey, isRenewed]);
}

/**
 * Uses `buffered_message_recheck`. The time between rechecks doubles. Rechecks cover the cases that write no check: an ambiguous
 * key that has become unique, and a wait opened by a replica that did not know of the buffer yet.
 */
export const RECHECK_BUFFERED_MESSAGES = {
  name: 'recheck_buffered_messages',
  text: `
WITH due AS (
  UPDATE buffered_message
  SET recheck_at = now() + (now() - created_at)
  WHERE id = ANY(ARRAY(
    SELECT id
    FROM buffered_message
    WHERE recheck_at <= now()
    ORDER BY recheck_at
    LIMIT $1::integer
    FOR UPDATE SKIP LOCKED))
  RETURNING lookup_keys[1] AS queue_key, expires_at
), written AS (
  INSERT INTO buffer_check (lookup_key)
  SELECT DISTINCT queue_key
  FROM due
  WHERE expires_at > now()
)
SELECT count(*) AS count
FROM due`,
};

/** Writes checks for at most `limit` messages whose recheck is due, and returns how many messages there were. */
export async function recheckBufferedMessages(runner: StatementRunner, limit: number): Promise<number> {
  const [row] = await runner.run<{ count: number }>(RECHECK_BUFFERED_MESSAGES, [limit]);
  return row?.count ?? 0;
}

/**
 * Uses `buffered_message_expiry` and `buffer_check_pkey`. A message stays while a check from before its expiry is open (C2). A
 * publication becomes no dead letter, so it needs no body. One run returns about 8 MiB of bodies, and always the first, whatever its size.
 */
export const DELETE_EXPIRED_MESSAGES = {
  name: 'delete_expired_messages',
  text: `
DELETE FROM buffered_message
WHERE id = ANY(ARRAY(
  SELECT id
  FROM (
    SELECT id, sum(bytes) OVER (ORDER BY id) - bytes AS bytes_before
    FROM (
      SELECT id, CASE WHEN module <> '' THEN octet_length(body) ELSE 0 END AS bytes
      FROM buffered_message AS m
      WHERE expires_at <= now()
        AND NOT EXISTS (
          SELECT FROM buffer_check AS c
          WHERE c.id > 0 AND c.created_at < m.expires_at AND c.lookup_key = ANY(m.lookup_keys))
      ORDER BY expires_at
      LIMIT $1::integer
      FOR UPDATE SKIP LOCKED
    ) AS expired
  ) AS summed
  WHERE bytes_before < 8 * 1024 * 1024))
RETURNING ${MESSAGE_COLUMNS.replace(' body,', ` CASE WHEN module <> '' THEN body ELSE '' END AS body,`)}`,
};

export async function deleteExpiredMessages(
  runner: StatementRunner,
  limit: number,
): Promise<readonly StoredMessage[]> {
  const rows = await runner.run<MessageRow>(DELETE_EXPIRED_MESSAGES, [limit]);
  return rows.map((row) => storedMessageOf(runner, row));
}

/** Uses `buffered_message_waiting` and `buffered_message_expiry`. */
export const COUNT_BUFFERED_MESSAGES = {
  name: 'count_buffered_messages',
  text: `
SELECT (SELECT count(*) FROM buffered_message WHERE recheck_at IS NOT NULL AND position > 0) AS "waitingCount",
  (SELECT min(expires_at) FROM buffered_message) IS NULL AS "isEmpty"`,
};

export interface BufferCount {
  /** Messages that no process has received. */
  readonly waitingCount: number;
  readonly isEmpty: boolean;
}

export const countBufferedMessages = returningOne<BufferCount>(COUNT_BUFFERED_MESSAGES);
