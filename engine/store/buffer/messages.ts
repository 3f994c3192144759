/**
 * Buffered messages as a commit reads and writes them. See docs/reference/messages.md.
 *
 * M1 A message of a channel is deleted by the commit that delivers it. A publication stays until it expires, and that
 *    commit adds the receiving processes to `received_by`.
 * M2 Only `received_by` and `instance_id` change what a message can do. A turn that locks the row with the same number of
 *    receivers and the same instance therefore knows that the row is as it was read.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import { letterRoom } from '../dead-letters.ts';
import { returningNothing, returningOne, returningRows } from '../driver/returning.ts';
import { RECORDED_INSTANCE } from '../erasure/erased-keys.ts';
import { INBOX_KEYS, openDigest, type InboxKey, type StoredDigest } from '../instances/inbox.ts';
import { guardKey } from '../instances/writes.ts';

export interface BufferedMessage {
  readonly id: string;
  readonly tenant: string;
  /** The module is empty for a publication. */
  readonly module: string;
  readonly channel: string;
  /** Messages with the same queue key fit the same waits, and are delivered in the order of their arrival. */
  readonly queueKey: string;
  /** A wait that has one of these lookup keys may take the message. */
  readonly waitKeys: readonly string[];
  readonly correlationKeys: readonly string[];
  readonly dedupKey: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string | null;
  readonly body: Uint8Array;
  /** These processes had a start event for the publication when it arrived. */
  readonly mayStart: readonly string[];
  /** These processes have received the publication. */
  readonly receivedBy: readonly string[];
  /** The ids of the instances that the message starts follow from this one. Default: `id`. */
  readonly causeId?: string | null;
  /** A repetition is compared with this. It is only written, and a message that is read has `hasSendersKey` for it. */
  readonly contentDigest?: string | undefined;
  /** It is null if a release before 0.9.0 has stored no digest, so that the channel decides. */
  readonly hasSendersKey?: boolean | null;
}

export interface QueueName {
  readonly instanceId: string;
  readonly queueId: number;
}

export interface MailboxPlace extends QueueName {
  readonly number: number;
}

export interface StoredMessage extends BufferedMessage {
  readonly position: number;
  readonly acceptedAtMs: number;
  /** This is null unless the message is in the mailbox of an instance. */
  readonly place: MailboxPlace | null;
}

export interface BufferedWrite extends BufferedMessage {
  /** A message with a place never expires. */
  readonly keepMs: number;
  readonly place?: MailboxPlace | null;
  /** Default: the time of the commit. */
  readonly acceptedAtMs?: number | undefined;
}

export const ACCEPTED_AT_MS = '(extract(epoch FROM created_at) * 1000)::double precision';

const PLACE = `CASE WHEN instance_id IS NOT NULL
  THEN jsonb_build_object('instanceId', instance_id, 'queueId', queue_id, 'number', queue_number) END`;

export const MESSAGE_COLUMNS = `id, position, tenant, module, channel, lookup_keys[1] AS "queueKey",
  lookup_keys[2:] AS "waitKeys", correlation_keys AS "correlationKeys", dedup_key AS "dedupKey", headers,
  content_type AS "contentType", body, may_start AS "mayStart", received_by AS "receivedBy",
  cause_id AS "causeId", ${ACCEPTED_AT_MS} AS "acceptedAtMs", ${PLACE} AS place,
  CASE WHEN content_digest IS NOT NULL THEN true WHEN NOT may_be_unhashed THEN false END AS "hasSendersKey"`;

export type MessageRow = Omit<StoredMessage, 'headers'> & { readonly headers: string };

export function storedMessageOf({ cipher }: StatementRunner, row: MessageRow): StoredMessage {
  const headers = JSON.parse(cipher.open(row.headers, row.tenant)) as StoredMessage['headers'];
  return { ...row, headers, body: cipher.open(row.body, row.tenant) };
}

/** Uses the primary key. */
export const READ_BUFFERED_MESSAGE = {
  name: 'read_buffered_message',
  text: `
SELECT ${MESSAGE_COLUMNS}
FROM buffered_message
WHERE id = $1::uuid`,
};

export async function readBufferedMessage(
  runner: StatementRunner,
  id: string,
): Promise<StoredMessage | null> {
  const [row] = await runner.run<MessageRow>(READ_BUFFERED_MESSAGE, [id]);
  return row === undefined ? null : storedMessageOf(runner, row);
}

/** Uses the primary key. */
export const LOCK_BUFFERED_MESSAGES = {
  name: 'lock_buffered_messages',
  text: `
SELECT id, cardinality(received_by) AS "receiverCount", instance_id AS "ownerId"
FROM buffered_message
WHERE id = ANY($1::uuid[])
FOR UPDATE SKIP LOCKED`,
};

export interface LockedMessage {
  /** So many processes have received the message. */
  readonly receiverCount: number;
  /** The message is in the mailbox of this instance. */
  readonly ownerId: string | null;
}

/** Locks messages, and returns for each locked id what may have changed since it was read (M2). */
export async function lockBufferedMessages(
  runner: StatementRunner,
  ids: readonly string[],
): Promise<ReadonlyMap<string, LockedMessage>> {
  const rows = await runner.run<LockedMessage & { readonly id: string }>(LOCK_BUFFERED_MESSAGES, [ids]);
  return new Map(rows.map((row) => [row.id, row]));
}

/** The messages of one queue that have the same receivers and may start the same processes. */
export interface MessageGroup {
  readonly queueKey: string;
  readonly mayStart: readonly string[];
  readonly receivedBy: readonly string[];
  readonly firstPosition: number;
  readonly count: number;
}

/** Uses `buffered_message_keys`. */
export const READ_BUFFER_QUEUES = {
  name: 'read_buffer_queues',
  text: `
SELECT k.queue_key AS "queueKey", g.may_start AS "mayStart", g.received_by AS "receivedBy",
  g.first_position AS "firstPosition", g.count
FROM unnest($1::text[]) AS k (queue_key)
CROSS JOIN LATERAL (
  SELECT m.may_start, m.received_by, min(m.position) AS first_position, count(*) AS count
  FROM (
    SELECT may_start, received_by, position, expires_at
    FROM buffered_message
    WHERE lookup_keys @> ARRAY[k.queue_key] AND instance_id IS NULL
    OFFSET 0
  ) AS m
  WHERE m.expires_at > now()
  GROUP BY m.may_start, m.received_by
) AS g`,
};

/** Reads the groups of unexpired messages in the given queues. */
export const readBufferQueues = returningRows<MessageGroup, [queueKeys: readonly string[]]>(
  READ_BUFFER_QUEUES,
);

export interface BufferedDuplicate extends InboxKey {
  readonly id: string;
  readonly isExpired: boolean;
  readonly contentDigest: string | null;
}

/** Uses `buffered_message_dedup`. */
export const FIND_BUFFERED_DUPLICATES = {
  name: 'find_buffered_duplicates',
  text: `
SELECT k.tenant, k.module, k.channel, k.dedup_key AS "dedupKey", m.id, (m.expires_at <= now()) IS TRUE AS "isExpired",
  m.content_digest AS "contentDigest", m.may_be_unhashed AND m.content_digest IS NULL AS "isUnhashed"
FROM ${INBOX_KEYS.text('many').rows} AS k
CROSS JOIN LATERAL (
  SELECT id, expires_at, content_digest, may_be_unhashed
  FROM buffered_message AS b
  WHERE b.tenant = k.tenant AND b.module = k.module AND b.channel = k.channel AND b.dedup_key = k.dedup_key
  OFFSET 0
) AS m`,
};

export async function findBufferedDuplicates(
  runner: StatementRunner,
  keys: readonly InboxKey[],
): Promise<readonly BufferedDuplicate[]> {
  const rows = await runner.run<BufferedDuplicate & StoredDigest>(
    FIND_BUFFERED_DUPLICATES,
    INBOX_KEYS.values('many', keys),
  );
  return rows.map((row) => ({ ...row, contentDigest: openDigest(runner.cipher, row) }));
}

/** A person's request or an arriving message has this key, which the other kind could have too. */
export interface SharedKey extends InboxKey {
  readonly isRequest: boolean;
}

/** Messages share their channel's lock, and a request holds it alone. Locks are taken in one order, so batches cannot deadlock. */
export const LOCK_SHARED_KEYS = {
  name: 'lock_shared_keys',
  text: `
SELECT CASE WHEN has_request THEN pg_advisory_xact_lock(${advisoryLocks.sharedKeys('hash')})
  ELSE pg_advisory_xact_lock_shared(${advisoryLocks.sharedKeys('hash')}) END
FROM (
  SELECT hashtext(channel) AS hash, bool_or(is_request) AS has_request
  FROM unnest($1::text[], $2::boolean[]) AS k (channel, is_request)
  GROUP BY hash
  ORDER BY hash
) AS sorted`,
};

/** A request writes its key to the inbox and a buffered message does not, so no unique index decides their race. */
export const lockSharedKeys = returningNothing<[keys: readonly SharedKey[]]>(LOCK_SHARED_KEYS, {
  bind: (keys) => [
    keys.map(({ tenant, module, channel }) => `${tenant}/${module}/${channel}`),
    keys.map(({ isRequest }) => isRequest),
  ],
});

export interface HeldMessage extends InboxKey {
  readonly id: string;
}

/** The inbox has this key for a buffered message that was taken under another dedup key than its own, after a deployment. */
export function rekeyedNote({ id, tenant }: Pick<BufferedMessage, 'id' | 'tenant'>): InboxKey {
  return { tenant, module: '', channel: '/sutra/rekeyed', dedupKey: id };
}

/** Uses the primary key and `inbox_pkey`. Both are read in one snapshot, so a message that is being delivered is in one of them. */
export const READ_BUFFERED_PLACES = {
  name: 'read_buffered_places',
  text: `
SELECT (
    SELECT found.instance_id
    FROM (${RECORDED_INSTANCE}
    ) AS found
    LIMIT 1
  ) AS "instanceId",
  (SELECT true FROM buffered_message WHERE id = k.id) IS NOT NULL AS "isBuffered"
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::uuid[]) WITH ORDINALITY
  AS k (tenant, module, channel, dedup_key, id, number)
ORDER BY k.number`,
};

/** Returns one row for each message, in their order. */
export const readBufferedPlaces = returningRows<
  { readonly instanceId: string | null; readonly isBuffered: boolean },
  [messages: readonly HeldMessage[]]
>(READ_BUFFERED_PLACES, {
  bind: (messages) => [...INBOX_KEYS.values('many', messages), messages.map(({ id }) => id)],
});

/**
 * Uses `buffered_message_waiting`. The span of the positions is at least the number of rows, and costs two look-ups.
 * The rows are counted only when the span leaves less room than one batch could need.
 */
export const READ_BUFFER_ROOM = {
  name: 'read_buffer_room',
  text: `
SELECT $1::integer - CASE
  WHEN s.span <= $1::integer - 1000 THEN s.span
  ELSE (
    SELECT count(*)
    FROM (SELECT FROM buffered_message WHERE recheck_at IS NOT NULL AND position > 0 LIMIT $1::integer) AS counted)
  END AS room,
  ARRAY(SELECT t.tenant FROM unnest($3::text[]) AS t (tenant) WHERE ${letterRoom('t.tenant', '$2')} <= 0) AS "fullTenants"
FROM (
  SELECT COALESCE(
    (SELECT position FROM buffered_message WHERE recheck_at IS NOT NULL ORDER BY position DESC LIMIT 1)
    - (SELECT position FROM buffered_message WHERE recheck_at IS NOT NULL ORDER BY position LIMIT 1) + 1, 0) AS span
  OFFSET 0
) AS s`,
};

export interface BufferRoom {
  /** At least so many more messages may wait. */
  readonly room: number;
  /** Those of the given tenants that have no room for a dead letter. */
  readonly fullTenants: readonly string[];
}

/** Concurrent commits do not count each other's messages. */
export const readBufferRoom = returningOne<
  BufferRoom,
  [maxCount: number, maxDeadLetters: number, tenants: readonly string[]]
>(READ_BUFFER_ROOM);

const list = (column: string): string => `ARRAY(SELECT jsonb_array_elements_text(${column}))`;

/** The first recheck is a safety net, so it may be late (see RECHECK_BUFFERED_MESSAGES). Ten seconds is a guess. */
export const INSERT_BUFFERED_MESSAGES = {
  name: 'insert_buffered_messages',
  text: `
INSERT INTO buffered_message (id, tenant, module, channel, lookup_keys, correlation_keys, dedup_key, headers,
  content_type, body, may_start, received_by, cause_id, content_digest, instance_id, queue_id, queue_number, created_at,
  expires_at, recheck_at)
SELECT m.id, m.tenant, m.module, m.channel, ${list('m.lookup_keys')}, ${list('m.correlation_keys')},
  m.dedup_key, m.headers, m.content_type, m.body, ${list('m.may_start')}, ${list('m.received_by')},
  m.cause_id, m.content_digest, m.instance_id, m.queue_id, m.queue_number, COALESCE(to_timestamp(m.at_ms / 1000), now()),
  CASE WHEN m.instance_id IS NULL THEN now() + m.keep_ms * interval '1 millisecond' END,
  CASE WHEN m.received_by = '[]' AND m.instance_id IS NULL THEN now() + interval '10 seconds' END
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::jsonb[], $6::jsonb[], $7::text[], $8::text[],
  $9::text[], $10::bytea[], $11::jsonb[], $12::jsonb[], $13::double precision[], $14::uuid[], $15::text[],
  $16::uuid[], $17::integer[], $18::integer[], $19::double precision[])
  WITH ORDINALITY AS m (id, tenant, module, channel, lookup_keys, correlation_keys, dedup_key, headers,
    content_type, body, may_start, received_by, keep_ms, cause_id, content_digest, instance_id, queue_id, queue_number,
    at_ms, number)
ORDER BY m.number
${guardKey('(tenant, module, channel, dedup_key) WHERE dedup_key IS NOT NULL', 'body')}`,
};

/** Rejects with a write conflict (`isWriteConflict`) when another commit has buffered one of the dedup keys. */
export function insertBufferedMessages(
  runner: StatementRunner,
  rows: readonly BufferedWrite[],
): Promise<unknown> {
  return runner.run(INSERT_BUFFERED_MESSAGES, [
    rows.map((row) => row.id),
    rows.map((row) => row.tenant),
    rows.map((row) => row.module),
    rows.map((row) => row.channel),
    rows.map((row) => JSON.stringify([row.queueKey, ...row.waitKeys])),
    rows.map((row) => JSON.stringify(row.correlationKeys)),
    rows.map((row) => row.dedupKey),
    rows.map((row) => runner.cipher.seal(JSON.stringify(row.headers), row.tenant)),
    rows.map((row) => row.contentType),
    rows.map((row) => runner.cipher.seal(row.body, row.tenant)),
    rows.map((row) => JSON.stringify(row.mayStart)),
    rows.map((row) => JSON.stringify(row.receivedBy)),
    rows.map((row) => row.keepMs),
    rows.map((row) => row.causeId ?? null),
    rows.map((row) => runner.cipher.seal(row.contentDigest ?? null, row.tenant)),
    rows.map((row) => row.place?.instanceId ?? null),
    rows.map((row) => row.place?.queueId ?? null),
    rows.map((row) => row.place?.number ?? null),
    rows.map((row) => row.acceptedAtMs ?? null),
  ]);
}

/** Uses the primary key. */
export const RELEASE_BUFFERED_KEYS = {
  name: 'release_buffered_keys',
  text: `
UPDATE buffered_message
SET dedup_key = NULL
WHERE id = ANY($1::uuid[])`,
};

/** Frees the dedup keys of messages that have expired and are not deleted yet. */
export const releaseBufferedKeys = returningNothing<[ids: readonly string[]]>(RELEASE_BUFFERED_KEYS);

/** Uses the primary key. */
export const RECORD_RECEIVERS = {
  name: 'record_receivers',
  text: `
UPDATE buffered_message
SET received_by = ${list('r.received_by')}, recheck_at = NULL
FROM unnest($1::uuid[], $2::jsonb[]) AS r (id, received_by)
WHERE buffered_message.id = ANY($1::uuid[]) AND buffered_message.id = r.id`,
};

export type Receivers = Pick<BufferedMessage, 'id' | 'receivedBy'>;

/** Stores which processes have received each publication. The transaction must have locked the rows. */
export function recordReceivers(runner: StatementRunner, rows: readonly Receivers[]): Promise<unknown> {
  return runner.run(RECORD_RECEIVERS, [
    rows.map(({ id }) => id),
    rows.map(({ receivedBy }) => JSON.stringify(receivedBy)),
  ]);
}

/** Uses the primary key. */
export const DELETE_BUFFERED_MESSAGES = {
  name: 'delete_buffered_messages',
  text: `
DELETE FROM buffered_message
WHERE id = ANY($1::uuid[])
RETURNING ${PLACE} AS place`,
};

/** Returns a row for each deleted message. It waits for any commit that is delivering one of them. */
export const deleteBufferedMessages = returningRows<Pick<StoredMessage, 'place'>, [ids: readonly string[]]>(
  DELETE_BUFFERED_MESSAGES,
);
