/**
 * Takes messages out of the buffer: delivers them, expires them, discards them. See docs/reference/messages.md.
 *
 * U1 A buffered message is delivered by an ordinary turn, which locks its row and settles it in the same commit.
 * U2 A message that is given up becomes a dead letter in the transaction that deletes it, even beyond their limit, at
 *    which the buffer takes no new one. Only a publication may just go: once it was received, or its time to live is over.
 * U3 A message that is refused permanently is given up at once, so that it does not block its queue.
 * U4 Every check of a mailbox ends with a turn of its instance, so the instance never waits for a message that has gone.
 */
import { EngineError } from '../../base/engine-error.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { MemoryGate } from '../../base/memory-gate.ts';
import { markedLike } from '../../base/new-id.ts';
import { isTooEarly } from '../commit/apply/buffered-turns.ts';
import type { Acceptance, Dequeued } from '../core/mailbox/mailbox.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import {
  countBufferedMessages,
  deleteExpiredMessages,
  finishBufferChecks,
  readBufferHeads,
  recheckBufferedMessages,
  type BufferCheck,
} from '../store/buffer/checks.ts';
import {
  deleteQueuedMessages,
  mailboxCheckOf,
  readQueuedHead,
  type MailboxCheck,
} from '../store/buffer/mailboxes.ts';
import {
  deleteBufferedMessages,
  readBufferedMessage,
  type MailboxPlace,
  type QueueName,
  type StoredMessage,
} from '../store/buffer/messages.ts';
import { insertDeadLetters } from '../store/dead-letters.ts';
import type { Database } from '../store/driver/database.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import { isPermanentMessageRefusal, messageLetter, isPermanentRefusal } from '../turns/dead-letter.ts';
import type { BufferPort, BufferSweep, SettledTurn } from '../turns/ports.ts';
import { instanceTarget } from '../turns/turn-answers.ts';
import { turnFor, type BufferedAnswer, type SubmitTurn, type TurnRequest } from '../turns/turn.ts';
import type { LetterCounts } from './dead-letter-report.ts';

export interface MessageBufferOptions {
  readonly database: Database;
  readonly submit: SubmitTurn;
  /** Routes the message as if it arrived now. @throws EngineError of the refusal. */
  readonly requestOf: (message: StoredMessage) => Promise<TurnRequest>;
  /** This is called when a message has been delivered or given up. */
  readonly left: (id: string) => void;
  readonly countLetters: (counts: LetterCounts) => void;
  readonly meter: Meter;
  readonly log: Log;
}

/** Refusals that a later deployment, or the end of another instance, may lift. */
const passingCodes: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.AMBIGUOUS',
  'SUTRA.INBOUND.ALIAS_TAKEN',
  'SUTRA.INBOUND.CHANNEL_FULL',
  'SUTRA.INBOUND.NO_SUBSCRIBER',
  'SUTRA.INBOUND.CHANNEL_UNKNOWN',
]);

/** One sweep expires and rechecks at most this many rows. Both numbers are guesses. */
const EXPIRY_BATCH = 200;
const RECHECK_BATCH = 200;

export class MessageBuffer implements BufferPort {
  readonly #options: MessageBufferOptions;
  /** Many checks are handled at once, and their bodies may not fit into the heap together. */
  readonly #bodies = new MemoryGate(heapLimits.requestBytes);
  #waitingCount = 0;
  /** A commit of this replica has changed the buffer or a mailbox. */
  hasKept = false;

  constructor(options: MessageBufferOptions) {
    this.#options = options;
    options.meter.gauge('sutra_buffer_waiting_messages', () => this.#waitingCount);
  }

  /** Counts a message that a commit has put into the buffer. */
  kept({ isDuplicate }: BufferedAnswer): void {
    if (!isDuplicate) this.#count('kept', 1);
  }

  /** Tries the oldest message of each buffer queue. It stops once one leaves, because its successor may be older than the rest. */
  async check(check: BufferCheck): Promise<SettledTurn> {
    const { database } = this.#options;
    const ofMailbox = mailboxCheckOf(check.lookupKey);
    if (ofMailbox !== null) return this.#checkMailbox(check, ofMailbox);
    let hasLeft = false;
    for (const { id, bodyBytes } of await readBufferHeads(database, check)) {
      const leave = await this.#bodies.enter(bodyBytes);
      const outcome = await this.#deliver(id).finally(leave);
      if (outcome === 'busy') return 'busy';
      hasLeft = outcome !== 'stays';
      if (!hasLeft) continue;
      this.#options.left(id);
      break;
    }
    await finishBufferChecks(database, check, hasLeft);
    return 'done';
  }

  async #checkMailbox(check: BufferCheck, { number, ...queue }: MailboxCheck): Promise<SettledTurn> {
    const outcome =
      number === null ? await this.#dropQueue(queue) : await this.#deliverQueued({ number, ...queue });
    if (outcome === 'busy') return 'busy';
    await finishBufferChecks(this.#options.database, check, outcome === 'more');
    return 'done';
  }

  async #dropQueue(queue: QueueName): Promise<'more' | 'done'> {
    const remove = (runner: StatementRunner): Promise<readonly StoredMessage[]> =>
      deleteQueuedMessages(runner, queue, EXPIRY_BATCH);
    const dropped = await this.#giveUp(remove, (message) => unreachable(message, queue));
    if (dropped.length === 0) return 'done';
    this.#count('refused', dropped.length);
    for (const { id } of dropped) this.#options.left(id);
    return 'more';
  }

  async #deliverQueued(place: MailboxPlace): Promise<'done' | 'busy'> {
    const queued = await readQueuedHead(this.#options.database, place);
    if (queued === null) return this.#tellHead(place, null);
    const { head, next, bodyBytes } = queued;
    const dequeued = { queueId: place.queueId, number: place.number, head, next };
    const leave = await this.#bodies.enter(bodyBytes);
    const outcome = await this.#deliver(head.id, dequeued).finally(leave);
    if (outcome === 'busy') return 'busy';
    if (outcome !== 'stays') this.#options.left(head.id);
    return outcome === 'taken' ? 'done' : this.#tellHead(place, outcome === 'stays' ? head : null);
  }

  /** Tells an instance the time of a queue's first message, or with null that it has gone. It ignores what it knows. */
  async #tellHead({ instanceId, ...place }: MailboxPlace, head: Acceptance | null): Promise<'done' | 'busy'> {
    const answer = await this.#options.submit(
      turnFor(instanceTarget(instanceId, { kind: 'queueHead', ...place, head })),
    );
    if (answer.kind === 'refused' && !isPermanentRefusal(answer.error)) throw answer.error;
    return answer.kind === 'busy' ? 'busy' : 'done';
  }

  async sweep(): Promise<BufferSweep> {
    const { database } = this.#options;
    const expired = await this.#giveUp((runner) => deleteExpiredMessages(runner, EXPIRY_BATCH), expiry);
    const lost = expired.filter(({ receivedBy }) => receivedBy.length === 0);
    if (lost.length > 0) this.#count('expired', lost.length);
    const recheckCount = await recheckBufferedMessages(database, RECHECK_BATCH);
    const isCutShort = expired.length === EXPIRY_BATCH || !expired.every(isPublication);
    if (isCutShort || recheckCount === RECHECK_BATCH) return 'more';
    const { waitingCount, isEmpty } = await countBufferedMessages(database);
    this.#waitingCount = waitingCount;
    return isEmpty ? 'empty' : 'done';
  }

  /** @throws EngineError SUTRA.BUFFER.NOT_FOUND */
  async discard(id: string): Promise<void> {
    const [deleted] = await deleteBufferedMessages(this.#options.database, [id]);
    if (deleted === undefined) {
      throw new EngineError('SUTRA.BUFFER.NOT_FOUND', `There is no buffered message ${id}.`, {
        attributes: { messageId: id },
      });
    }
    this.#count('discarded', 1);
    this.#options.log.info('buffer.discarded', { messageId: id });
    // The instance would learn of it later anyway, but until then a corrected message might find no room.
    if (deleted.place !== null) await this.#tellHead(deleted.place, null);
  }

  /** Returns `left` if the message has gone without being taken, and `busy` if it has changed or it or an instance is locked. */
  async #deliver(id: string, dequeued?: Dequeued): Promise<'taken' | 'left' | 'stays' | 'busy'> {
    const message = await readBufferedMessage(this.#options.database, id);
    if (message === null || (message.place === null) !== (dequeued === undefined)) return 'busy';
    const { place, receivedBy, causeId } = message;
    try {
      const request = await this.#options.requestOf(message);
      const answer = await this.#options.submit({
        ...(place && dequeued ? toOwner(request, message, place.instanceId, dequeued) : request),
        settles: {
          kind: 'buffered',
          id,
          receiverCount: receivedBy.length,
          ownerId: place?.instanceId ?? null,
          causeId: causeId ?? id,
        },
        cause: { event: 'messageUnbuffered', elementId: null, detail: { messageId: id } },
      });
      if (answer.kind === 'refused') throw answer.error;
      if (answer.kind === 'busy' || answer.kind === 'gone') return 'busy';
      if (answer.kind !== 'applied') return 'left';
      this.#count('delivered', 1);
      return 'taken';
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (place === null ? mayPass(error) : error.code === 'SUTRA.CORE.WAIT_GONE') return 'stays';
      if (!isPermanentMessageRefusal(error) && error.code !== 'SUTRA.CODEC.PAYLOAD_TOO_LARGE') throw error;
      await this.#refuse(message, error);
      return 'left';
    }
  }

  async #refuse(message: StoredMessage, refusal: EngineError): Promise<void> {
    const remove = async (runner: StatementRunner): Promise<readonly StoredMessage[]> =>
      (await deleteBufferedMessages(runner, [message.id])).length === 0 ? [] : [message];
    const reason = message.receivedBy.length === 0 ? refusal : null;
    if ((await this.#giveUp(remove, () => reason)).length > 0) this.#count('refused', 1);
  }

  /** @param reasonOf returns null for a message that needs no dead letter */
  async #giveUp(
    remove: (runner: StatementRunner) => Promise<readonly StoredMessage[]>,
    reasonOf: (message: StoredMessage) => EngineError | null,
  ): Promise<readonly StoredMessage[]> {
    const { database, countLetters } = this.#options;
    const { messages, kept } = await database.transaction(async (transaction) => {
      const removed = await remove(transaction);
      const letters = removed.flatMap((message) => {
        const reason = reasonOf(message);
        if (reason === null) return [];
        // The letters get no key, so that two buffered messages stay two letters. A replay reads the key from the message.
        const letter = messageLetter(message, null, reason);
        return [{ ...letter, id: markedLike(message.id, letter.id) }];
      });
      if (letters.length > 0) await insertDeadLetters(transaction, letters, null);
      return { messages: removed, kept: letters.map(({ kind }) => kind) };
    });
    countLetters({ kept, dropped: [] });
    return messages;
  }

  #count(outcome: 'kept' | 'delivered' | 'expired' | 'refused' | 'discarded', amount: number): void {
    this.#options.meter.add('sutra_buffer_messages_total', amount, { outcome });
  }
}

/** A queued message goes to its instance, whatever has been deployed since it came. Its queue has the keys that find the wait. */
function toOwner(
  { mail: _, ...request }: TurnRequest,
  { channel, dedupKey }: StoredMessage,
  instanceId: string,
  dequeued: Dequeued,
): TurnRequest {
  const routed = request.targets[0]?.stimulus;
  const message = routed?.kind === 'message' || routed?.kind === 'start' ? routed.message : null;
  if (message === null) throw new InvariantError('a queued message has no target');
  const target = instanceTarget(instanceId, {
    kind: 'message',
    channel,
    key: null,
    aliases: [],
    dequeued,
    message,
  });
  // A message for several instances has recorded its key when it came, and each mailbox has a copy without one.
  return { ...request, ...turnFor(target), dedup: dedupKey === null ? null : request.dedup };
}

function isPublication({ module }: StoredMessage): boolean {
  return module === '';
}

function expiry(message: StoredMessage): EngineError | null {
  if (isPublication(message)) return null;
  const { id, channel } = message;
  const text = `The buffered message ${id} on channel ${channel} expired before an instance waited for it.`;
  return new EngineError('SUTRA.BUFFER.EXPIRED', text);
}

function unreachable({ id, channel }: StoredMessage, { instanceId }: QueueName): EngineError {
  const text = `The message ${id} on channel ${channel} was queued for instance ${instanceId}, which can no longer take it.`;
  return new EngineError('SUTRA.BUFFER.UNREACHABLE', text);
}

function mayPass(refusal: EngineError): boolean {
  return isTooEarly(refusal) || passingCodes.has(refusal.code);
}
