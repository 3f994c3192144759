/**
 * Lets a buffered message belong to the mailbox of an instance (`engine/core/mailbox`).
 *
 * Shape: such a row names its place in a queue of the snapshot. It never expires, and no wait looks it up, so it stays out of the
 * index of lookup keys. The rows of earlier releases keep their times, and join a mailbox when they are next tried.
 *
 * Rejected: a table of its own, which would repeat the buffer's keys, encryption, erasure and lists; and a list of the messages in
 * the snapshot, which every turn would read and write.
 *
 * Locks: `buffered_message`, for a change of the catalogue only. The indexes are built concurrently.
 */
export const version = 113;
export const name = '0113-mailboxes';

export const sql = `
ALTER TABLE buffered_message
  ADD COLUMN instance_id uuid,
  ADD COLUMN queue_id integer,
  ADD COLUMN queue_number integer,
  ALTER COLUMN expires_at DROP NOT NULL,
  DROP CONSTRAINT buffered_message_check1,
  ADD CONSTRAINT buffered_message_place CHECK (num_nulls(instance_id, queue_id, queue_number) IN (0, 3)) NOT VALID,
  ADD CONSTRAINT buffered_message_expires CHECK ((expires_at IS NULL) = (instance_id IS NOT NULL)) NOT VALID,
  ADD CONSTRAINT buffered_message_rechecked
    CHECK ((recheck_at IS NULL) = (received_by <> '{}' OR instance_id IS NOT NULL)) NOT VALID;
`;

export const indexes = {
  // READ_QUEUED_MESSAGE, DELETE_QUEUED_MESSAGES, RETURN_TO_BUFFER.
  buffered_message_queue:
    'buffered_message (instance_id, queue_id, queue_number) WHERE instance_id IS NOT NULL',
  // READ_BUFFER_QUEUES, READ_BUFFER_HEADS, TAKE_BUFFER_CHECKS, READ_IN_TRANSIT. No pending list: every look-up would have to read it.
  buffered_message_keys:
    'buffered_message USING gin (lookup_keys) WITH (fastupdate = off) WHERE instance_id IS NULL',
};

export const replacedIndexes = ['buffered_message_lookup'];
