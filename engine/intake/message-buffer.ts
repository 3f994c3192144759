/**
 * Takes messages out of the buffer: delivers them, expires them, discards them. See docs/reference/messages.md.
 *
 * U1 A buffered message is delivered by an ordinary turn, which locks its row and settles it in the same commit.
 * U2 A message that is given up becomes a dead letter in the transaction that deletes it, even beyond their limit, at
 *    which the buffer takes no new one. Only a publication may just go: once it was received, or its time to live is over.
 * U3 A message that is refused permanently is given up at once, so that it does not block its queue.
 */
import { EngineError } from '../../base/engine-error.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { MemoryGate } from '../../base/memory-gate.ts';
import { markedLike } from '../../base/new-id.ts';
import { isTooEarly } from '../commit/apply/buffered-turns.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import {
  countBufferedMessages,
  deleteExpiredMessages,
  finishBufferChecks,
  readBufferHeads,
  recheckBufferedMessages,
  type BufferCheck,
} from '../store/buffer/checks.ts';
import { deleteBufferedMessages, readBufferedMessage, type StoredMessage } from '../store/buffer/messages.ts';
import { insertDeadLetters } from '../store/dead-letters.ts';
import type { Database } from '../store/driver/database.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import { isPermanentMessageRefusal, messageLetter } from '../turns/dead-letter.ts';
import type { BufferPort, BufferSweep, SettledTurn } from '../turns/ports.ts';
import type { BufferedAnswer, SubmitTurn, TurnRequest } from '../turns/turn.ts';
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
    let hasLeft = false;
    for (const { id, bodyBytes } of await readBufferHeads(database, check)) {
      const leave = await this.#bodies.enter(bodyBytes);
      const outcome = await this.#deliver(id).finally(leave);
      if (outcome === 'busy') return 'busy';
      hasLeft = outcome === 'left';
      if (!hasLeft) continue;
      this.#options.left(id);
      break;
    }
    await finishBufferChecks(database, check, hasLeft);
    return 'done';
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
    if ((await deleteBufferedMessages(this.#options.database, [id])) === 0) {
      throw new EngineError('SUTRA.BUFFER.NOT_FOUND', `There is no buffered message ${id}.`, {
        attributes: { messageId: id },
      });
    }
    this.#count('discarded', 1);
    this.#options.log.info('buffer.discarded', { messageId: id });
  }

  /** Returns `left` if the message was delivered or given up, and `busy` if it has changed or it or an instance is locked. */
  async #deliver(id: string): Promise<'left' | 'stays' | 'busy'> {
    const { database, requestOf, submit } = this.#options;
    const message = await readBufferedMessage(database, id);
    if (message === null) return 'busy';
    try {
      const detail = { messageId: id };
      const answer = await submit({
        ...(await requestOf(message)),
        settles: {
          kind: 'buffered',
          id,
          receiverCount: message.receivedBy.length,
          causeId: message.causeId ?? id,
        },
        cause: { event: 'messageUnbuffered', elementId: null, detail },
      });
      if (answer.kind === 'refused') throw answer.error;
      if (answer.kind === 'busy' || answer.kind === 'gone') return 'busy';
      if (answer.kind === 'applied') this.#count('delivered', 1);
      return 'left';
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (isTooEarly(error) || passingCodes.has(error.code)) return 'stays';
      if (!isPermanentMessageRefusal(error) && error.code !== 'SUTRA.CODEC.PAYLOAD_TOO_LARGE') throw error;
      await this.#refuse(message, error);
      return 'left';
    }
  }

  async #refuse(message: StoredMessage, refusal: EngineError): Promise<void> {
    const remove = async (runner: StatementRunner): Promise<readonly StoredMessage[]> =>
      (await deleteBufferedMessages(runner, [message.id])) === 0 ? [] : [message];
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

function isPublication({ module }: StoredMessage): boolean {
  return module === '';
}

function expiry(message: StoredMessage): EngineError | null {
  if (isPublication(message)) return null;
  const { id, channel } = message;
  const text = `The buffered message ${id} on channel ${channel} expired before an instance waited for it.`;
  return new EngineError('SUTRA.BUFFER.EXPIRED', text);
}
