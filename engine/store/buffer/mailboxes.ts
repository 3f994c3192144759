/**
 * The buffered messages that belong to the mailbox of an instance. Its snapshot says which of them exist, and which comes next.
 *
 * Q1 A row joins or leaves a mailbox in the commit that changes the snapshot. Only a row that is given up, discarded or erased
 *    goes first. The instance learns of that when it asks for the message.
 * Q2 A mailbox asks for work with a check, whose lookup key names a message or a whole queue.
 */
import type { Acceptance } from '../../core/mailbox/mailbox.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing } from '../driver/returning.ts';
import {
  ACCEPTED_AT_MS,
  MESSAGE_COLUMNS,
  storedMessageOf,
  type MailboxPlace,
  type MessageRow,
  type QueueName,
  type StoredMessage,
} from './messages.ts';

/** With a number, the check asks for the delivery of that message. Without one, the queue's messages are given up. */
export interface MailboxCheck extends QueueName {
  readonly number: number | null;
}

/** The other lookup keys are digests, which have no space. */
export function mailboxCheckKey({ instanceId, queueId, number }: MailboxCheck): string {
  return number === null ? `${instanceId} ${queueId}` : `${instanceId} ${queueId} ${number}`;
}

export function mailboxCheckOf(lookupKey: string): MailboxCheck | null {
  const [instanceId, queueId, number] = lookupKey.split(' ');
  if (instanceId === undefined || queueId === undefined) return null;
  return { instanceId, queueId: Number(queueId), number: number === undefined ? null : Number(number) };
}

/** Uses `buffered_message_queue`. */
export const READ_QUEUED_MESSAGE = {
  name: 'read_queued_message',
  text: `
SELECT id, queue_number AS number, ${ACCEPTED_AT_MS} AS "atMs", octet_length(body) AS "bodyBytes"
FROM buffered_message
WHERE instance_id = $1::uuid AND queue_id = $2::integer AND queue_number BETWEEN $3::integer AND $3::integer + 1`,
};

export interface QueuedHead {
  readonly head: Acceptance;
  readonly bodyBytes: number;
  readonly next: Acceptance | null;
}

/** Describes the message at this place and the one after it. Returns null if the first has gone. */
export async function readQueuedHead(
  runner: StatementRunner,
  { instanceId, queueId, number }: MailboxPlace,
): Promise<QueuedHead | null> {
  type Row = Acceptance & { readonly number: number; readonly bodyBytes: number };
  const rows = await runner.run<Row>(READ_QUEUED_MESSAGE, [instanceId, queueId, number]);
  const first = rows.find((row) => row.number === number);
  const second = rows.find((row) => row !== first);
  if (first === undefined) return null;
  const next = second === undefined ? null : { id: second.id, atMs: second.atMs };
  return { head: { id: first.id, atMs: first.atMs }, bodyBytes: first.bodyBytes, next };
}

/** Uses the primary key. */
export const ADOPT_MESSAGES = {
  name: 'adopt_messages',
  text: `
UPDATE buffered_message
SET instance_id = r.instance_id, queue_id = r.queue_id, queue_number = r.number, expires_at = NULL, recheck_at = NULL
FROM unnest($1::uuid[], $2::uuid[], $3::integer[], $4::integer[]) AS r (id, instance_id, queue_id, number)
WHERE buffered_message.id = ANY($1::uuid[]) AND buffered_message.id = r.id`,
};

export interface Adoption extends MailboxPlace {
  readonly id: string;
}

/** Moves messages that came before their instance into its mailbox. The transaction must have locked the rows. */
export const adoptMessages = returningNothing<[rows: readonly Adoption[]]>(ADOPT_MESSAGES, {
  bind: (rows) => [
    rows.map(({ id }) => id),
    rows.map(({ instanceId }) => instanceId),
    rows.map(({ queueId }) => queueId),
    rows.map(({ number }) => number),
  ],
});

/** Uses `buffered_message_queue` and the primary key. */
export const RETURN_TO_BUFFER = {
  name: 'return_to_buffer',
  text: `
WITH returned AS (
  UPDATE buffered_message
  SET instance_id = NULL, queue_id = NULL, queue_number = NULL, recheck_at = now() + interval '10 seconds',
    expires_at = now() + $3::double precision * interval '1 millisecond'
  WHERE id = ANY(ARRAY(
    SELECT m.id
    FROM unnest($1::uuid[], $2::integer[]) AS q (instance_id, queue_id)
    CROSS JOIN LATERAL (
      SELECT id FROM buffered_message WHERE instance_id = q.instance_id AND queue_id = q.queue_id OFFSET 0
    ) AS m))
  RETURNING lookup_keys[1] AS queue_key
)
INSERT INTO buffer_check (lookup_key)
SELECT DISTINCT queue_key
FROM returned`,
};

/** Lets the messages of these queues wait for another instance, which they may start. */
export const returnToBuffer = returningNothing<[queues: readonly QueueName[], keepMs: number]>(
  RETURN_TO_BUFFER,
  {
    bind: (queues, keepMs) => [
      queues.map(({ instanceId }) => instanceId),
      queues.map(({ queueId }) => queueId),
      keepMs,
    ],
  },
);

/** Uses `buffered_message_queue` and the primary key. One run returns about 8 MiB of bodies, and always the first. */
export const DELETE_QUEUED_MESSAGES = {
  name: 'delete_queued_messages',
  text: `
DELETE FROM buffered_message
WHERE id = ANY(ARRAY(
  SELECT id
  FROM (
    SELECT id, sum(bytes) OVER (ORDER BY queue_number) - bytes AS bytes_before
    FROM (
      SELECT id, queue_number, octet_length(body) AS bytes
      FROM buffered_message
      WHERE instance_id = $1::uuid AND queue_id = $2::integer
      ORDER BY queue_number
      LIMIT $3::integer
      FOR UPDATE
    ) AS oldest
  ) AS summed
  WHERE bytes_before < 8 * 1024 * 1024))
RETURNING ${MESSAGE_COLUMNS}`,
};

/** Deletes the oldest messages of a queue, and returns them in their order. */
export async function deleteQueuedMessages(
  runner: StatementRunner,
  { instanceId, queueId }: QueueName,
  limit: number,
): Promise<readonly StoredMessage[]> {
  const rows = await runner.run<MessageRow>(DELETE_QUEUED_MESSAGES, [instanceId, queueId, limit]);
  return rows.map((row) => storedMessageOf(runner, row)).sort((one, other) => one.position - other.position);
}
