/**
 * The mailbox lists the messages that an instance has accepted and not yet taken. Their bodies are rows of the message buffer.
 *
 * M1 Messages that fit the same waits form a queue, and are numbered without gaps. A queue describes only its first message, so a
 *    turn costs the same whatever the number of messages.
 * M2 The time of a queue's first message may be too early until its row has been read, and is never too late. So no younger
 *    event passes it.
 * M3 The core never hands a message to a wait by itself. It asks for one (`messageDue`), and each comes as a turn of its own.
 */

export interface Mailbox {
  readonly queues: readonly MessageQueue[];
  /** A queue has an open wait, or a timer is held. Every turn then needs all waits, to find the oldest event. */
  readonly isPressing?: true;
}

/** The facts by which a message finds a wait. */
export interface Address {
  readonly channel: string;
  /** The idempotency key that the message echoes, or null. */
  readonly key: string | null;
  readonly aliases: readonly { readonly name: string; readonly value: string }[];
  readonly messageType: string | null;
  readonly qualifiedTypes?: readonly string[] | undefined;
}

export interface MessageQueue extends Address {
  readonly id: number;
  /** The number of the first message. */
  readonly first: number;
  readonly count: number;
  readonly head: Acceptance;
  /** The messages may start an instance, so those that this one cannot take go back to the buffer. */
  readonly mayStart?: true;
  /** The messages are for the waits that were open when they came, whose ids are below this one. A later round gets none. */
  readonly waitIdsBelow?: number;
  /** The first message has been asked for. */
  readonly isDue?: true;
}

/** Messages are ordered by their times, and within one time by their ids. */
export interface Acceptance {
  readonly id: string;
  readonly atMs: number;
}

/** The place in the order of events at which the steps of a block have ended (block-ends.ts). */
export interface BlockEnd {
  /** The outermost scope that they leave. */
  readonly scopeId: number;
  readonly atMs: number;
  /** The messages from these places on, and those of other queues, have come later. */
  readonly queueEnds: readonly QueuePlace[];
  /** The message that has ended them, if it was accepted before its turn. */
  readonly messageId?: string;
  /** They have ended in a repair or a resume, perhaps by a result that was kept for long. So no timer counts as older. */
  readonly isKept?: true;
}

/** Only a message with an envelope can be queued, because its sender's engine keeps the body. */
export interface Envelope {
  readonly id: string;
  /** The time of acceptance, if that was before this turn. */
  readonly atMs?: number | undefined;
  /** The message has waited in the buffer, so it came before any wait of this instance had opened. */
  readonly wasBuffered?: true;
  /** The message would have started an instance, had this one not held its unique key (`on-conflict: correlate`). */
  readonly mayStart?: true;
}

export interface QueuePlace {
  readonly queueId: number;
  readonly number: number;
}

/** Describes a message that comes out of the mailbox. */
export interface Dequeued extends QueuePlace {
  readonly head: Acceptance;
  /** The next message of the queue, if its row was seen. */
  readonly next: Acceptance | null;
}

/** The turn's message is to be stored at this place. */
export interface QueuedEffect extends QueuePlace {
  readonly kind: 'messageQueued';
  readonly atMs: number;
  /** No wait for the message is open. */
  readonly isEarly: boolean;
}

export type MailboxEffect =
  | QueuedEffect
  /** The message is the oldest event that the instance can take. */
  | (QueuePlace & { readonly kind: 'messageDue' })
  /** No wait can take the queue's messages any more. */
  | { readonly kind: 'queueDropped'; readonly queueId: number; readonly mayStart: boolean };

export const NO_QUEUES: readonly MessageQueue[] = [];

export function isOlder(one: Acceptance, other: Acceptance): boolean {
  return one.atMs === other.atMs ? one.id < other.id : one.atMs < other.atMs;
}

export function queuedCount(queues: readonly MessageQueue[]): number {
  return queues.reduce((sum, { count }) => sum + count, 0);
}
