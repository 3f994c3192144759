/**
 * Applies the turns whose message may be buffered or comes out of the buffer, and collects what they change in it.
 *
 * B1 A message never overtakes an older one of its queue. It is buffered after it, even if an instance waits.
 * B2 A message that would exceed a ceiling is refused. The ceilings count the messages that no process has received.
 *    While its tenant's dead letters are at their limit, a channel's message is refused too, because it might become one.
 * B3 A repetition of a message that is still buffered is a duplicate. So is a person's request with its key.
 * B4 A message that an instance queues is stored like any other, with its place in the mailbox. One that the instance refuses
 *    as late is never buffered, because the next round of a loop would take it.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { queuedCount, type QueuedEffect } from '../../core/mailbox/mailbox.ts';
import type { Adoption } from '../../store/buffer/mailboxes.ts';
import type { BufferedMessage, BufferedWrite, MessageGroup, Receivers } from '../../store/buffer/messages.ts';
import type { InboxRow } from '../../store/instances/inbox.ts';
import { queueKeyOf } from '../../turns/buffer-keys.ts';
import type { BufferPlan } from '../../turns/turn.ts';
import type { BufferState } from '../read/buffer-state.ts';
import { inboxText } from './key-texts.ts';
import type { MissingRows } from './missing-rows.ts';
import { Publication } from './publication.ts';
import {
  notCorrelated,
  type AcceptedAttempt,
  type AppliedTurn,
  type ReadyTurn,
  type TurnSteps,
} from './ready-turn.ts';

/** Refusals that say that no instance can take the message yet. */
const tooEarlyCodes: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.NOT_CORRELATED',
  'SUTRA.INBOUND.INSTANCE_FAILED',
  'SUTRA.INBOUND.INSTANCE_PAUSED',
  'SUTRA.CORE.INSTANCE_ENDED',
]);

export function isTooEarly(refusal: EngineError): boolean {
  return tooEarlyCodes.has(refusal.code) && !isLate(refusal);
}

export function isLate({ attributes }: EngineError): boolean {
  return attributes['reason'] === 'late';
}

export function queuedBy({ result }: AcceptedAttempt): QueuedEffect | undefined {
  return result.effects.find((effect) => effect.kind === 'messageQueued');
}

/** Every turn of an instance reads its queues, of which it has one for each channel, key and type. The number is a guess. */
const MAX_QUEUES = 1_000;

export interface BufferWrites {
  readonly inserts: readonly BufferedWrite[];
  readonly adoptions: readonly Adoption[];
  readonly receivers: readonly Receivers[];
  readonly deletedIds: readonly string[];
  /** Expired messages whose dedup key a new message takes. */
  readonly releasedIds: readonly string[];
  /** The inbox rows of publications. Other messages are recorded with their turns. */
  readonly inbox: readonly InboxRow[];
}

export class BufferedTurns implements BufferWrites {
  readonly inserts: BufferedWrite[] = [];
  readonly adoptions: Adoption[] = [];
  readonly receivers: Receivers[] = [];
  readonly deletedIds: string[] = [];
  readonly releasedIds: string[] = [];
  readonly inbox: InboxRow[] = [];
  readonly #steps: TurnSteps;
  readonly #state: BufferState;
  readonly #needs: MissingRows;

  constructor(steps: TurnSteps, state: BufferState, needs: MissingRows) {
    this.#steps = steps;
    this.#state = state;
    this.#needs = needs;
  }

  apply(turn: ReadyTurn, plan: BufferPlan): AppliedTurn {
    const answer = this.#steps.compare(
      turn,
      this.#duplicate(turn, plan) ??
        (plan.inboxKeys === null ? this.#toChannel(turn, plan) : this.#publish(turn, plan)),
    );
    const isDone = answer.kind === 'applied' || answer.kind === 'duplicate';
    if (isDone && plan.position !== null && plan.inboxKeys === null) this.deletedIds.push(plan.message.id);
    return answer;
  }

  #duplicate({ dedup }: ReadyTurn, { message, position, inboxKeys }: BufferPlan): AppliedTurn | null {
    // A buffered publication has recorded its own key in the modules that have received it.
    const keys = dedup === null ? (position === null && inboxKeys) || [] : [dedup];
    for (const key of keys) {
      const instanceId = this.#steps.recordedFor(key);
      if (instanceId !== undefined) return { kind: 'duplicate', instanceId };
    }
    const text = dedupText(message);
    return position !== null || text === null ? null : this.duplicateOf(text);
  }

  /** @param text the `inboxText` of a dedup key */
  duplicateOf(text: string): AppliedTurn | null {
    const stored = this.#state.duplicates.get(text);
    const earlier =
      stored?.isExpired === false ? stored : this.inserts.find((row) => dedupText(row) === text);
    return earlier === undefined ? null : { kind: 'buffered', messageId: earlier.id, isDuplicate: true };
  }

  #toChannel(turn: ReadyTurn, plan: BufferPlan): AppliedTurn {
    // A buffered message is tried only as the first of its queue.
    if (plan.position !== null || plan.keepMs === 0) return this.#steps.route(turn);
    const older = this.#olderThan(plan);
    const answer = older.length === 0 ? this.#steps.route(turn) : null;
    if (answer !== null && (answer.kind !== 'refused' || !isTooEarly(answer.error))) return answer;
    const message = { ...plan.message, contentDigest: turn.content?.digest };
    return this.#keepWaiting({ ...plan, message }, older, turn.mail?.atMs);
  }

  /** Stores the message for the instances that have queued it (B4). `change` applies their attempts. */
  enqueue(
    attempts: readonly AcceptedAttempt[],
    turn: ReadyTurn,
    plan: BufferPlan,
    change: () => AppliedTurn,
  ): AppliedTurn {
    const { message, position } = plan;
    const refused = position === null ? this.#mailboxRefusal(attempts, message) : null;
    if (refused !== null) return refused;
    const applied = change();
    for (const attempt of attempts) {
      const queued = queuedBy(attempt);
      if (queued === undefined) continue;
      const place = { instanceId: attempt.work.origin.id, queueId: queued.queueId, number: queued.number };
      const stored = { ...message, place, acceptedAtMs: queued.atMs };
      // The inbox gets the key of a message for several instances at once, so the copies need none.
      if (attempts.length > 1) this.inserts.push({ ...stored, keepMs: 0, id: newId(), dedupKey: null });
      else if (position !== null) this.adoptions.push({ id: message.id, ...place });
      else this.#insert({ ...plan, message: { ...stored, contentDigest: turn.content?.digest } }, []);
    }
    if (attempts.length > 1) return applied;
    const isPaused = attempts[0]?.result.snapshot.pause !== undefined;
    return { kind: 'buffered', messageId: message.id, isDuplicate: false, ...(isPaused && { isPaused }) };
  }

  #mailboxRefusal(
    attempts: readonly AcceptedAttempt[],
    { tenant, channel }: BufferedMessage,
  ): AppliedTurn | null {
    const { limits, room } = this.#state;
    for (const { result } of attempts) {
      const queues = result.snapshot.mailbox?.queues ?? [];
      if (queues.length > MAX_QUEUES) return tooManyQueues(channel);
      if (queuedCount(queues) > limits.maxPerInstance)
        return bufferFull(channel, 'buffer.max-per-instance', limits.maxPerInstance);
    }
    if (room === null) this.#needs.lacksBufferRoom = true;
    const isFull = room?.fullTenants.includes(tenant) === true;
    return isFull ? bufferFull(channel, 'dead-letter.max-count', limits.maxDeadLetters) : null;
  }

  #publish(turn: ReadyTurn, plan: BufferPlan): AppliedTurn {
    const { message, keepMs, position, inboxKeys } = plan;
    const older = keepMs > 0 || position !== null ? this.#olderThan(plan) : [];
    const publication = new Publication(this.#steps, turn, plan, older);
    const obstacle = publication.correlate();
    if (obstacle !== null) return obstacle;
    if (publication.attempts.length === 0) {
      return keepMs > 0 ? this.#keepWaiting(plan, older) : { kind: 'refused', error: notCorrelated() };
    }
    for (const key of inboxKeys ?? []) {
      const instanceId = publication.firstInModule.get(key.module);
      if (instanceId === undefined || this.#steps.recordedFor(key) !== undefined) continue;
      this.#steps.record(key, instanceId);
      this.inbox.push({ instanceId, ...key });
    }
    const receivedBy = [...publication.receivedBy].sort();
    if (position !== null) this.receivers.push({ id: message.id, receivedBy });
    else if (keepMs > 0) this.#keepReceived(plan, receivedBy);
    return this.#steps.commit(publication.attempts, turn);
  }

  /** Messages without a key only start instances, and would all pile up in one queue. One is kept alone if nothing else has its id. */
  #keepReceived(plan: BufferPlan, receivedBy: readonly string[]): void {
    const { message, inboxKeys } = plan;
    const { tenant, channel, dedupKey } = message;
    if (message.correlationKeys.some((key) => key !== '')) this.#insert(plan, receivedBy);
    else if (dedupKey !== null && inboxKeys?.length === 0) {
      const queueKey = queueKeyOf(tenant, '', channel, [message.id]);
      this.#insert(
        { ...plan, message: { ...message, queueKey, waitKeys: [queueKey], mayStart: [] } },
        receivedBy,
      );
    }
  }

  #olderThan({ message: { queueKey }, position }: BufferPlan): readonly MessageGroup[] {
    const stored = this.#state.queues.get(queueKey) ?? [];
    if (position !== null) return stored.filter(({ firstPosition }) => firstPosition < position);
    const ofBatch = this.inserts
      .filter((row) => row.queueKey === queueKey && !row.place)
      .map(({ mayStart, receivedBy }) => ({
        queueKey,
        mayStart,
        receivedBy,
        firstPosition: Infinity,
        count: 1,
      }));
    return [...stored, ...ofBatch];
  }

  /** Buffers a message that nobody has received. */
  #keepWaiting(plan: BufferPlan, older: readonly MessageGroup[], acceptedAtMs?: number): AppliedTurn {
    const { limits, room } = this.#state;
    const { id, tenant, channel } = plan.message;
    const waitingCount = older.reduce((sum, group) => sum + (isWaiting(group) ? group.count : 0), 0);
    if (waitingCount >= limits.maxPerKey) return bufferFull(channel, 'buffer.max-per-key', limits.maxPerKey);
    if (room === null) this.#needs.lacksBufferRoom = true;
    else if (this.inserts.filter((row) => isWaiting(row) && !row.place).length >= room.room) {
      return bufferFull(channel, 'buffer.max-count', limits.maxCount);
    } else if (room.fullTenants.includes(tenant) && plan.inboxKeys === null) {
      return bufferFull(channel, 'dead-letter.max-count', limits.maxDeadLetters);
    }
    this.#insert({ ...plan, message: { ...plan.message, acceptedAtMs } }, []);
    return { kind: 'buffered', messageId: id, isDuplicate: false };
  }

  #insert(
    { message, keepMs }: { readonly message: Omit<BufferedWrite, 'keepMs'>; readonly keepMs: number },
    receivedBy: readonly string[],
  ): void {
    const expired = this.#state.duplicates.get(dedupText(message) ?? '');
    if (expired !== undefined) this.releasedIds.push(expired.id);
    this.inserts.push({ keepMs, ...message, receivedBy });
  }
}

function dedupText({ tenant, module, channel, dedupKey }: BufferedMessage): string | null {
  return dedupKey === null ? null : inboxText({ tenant, module, channel, dedupKey });
}

function isWaiting({ receivedBy }: Pick<BufferedMessage, 'receivedBy'>): boolean {
  return receivedBy.length === 0;
}

const countedBy = {
  'buffer.max-count': 'buffered messages',
  'buffer.max-per-key': 'buffered messages with the same key',
  'buffer.max-per-instance': 'queued messages for this instance',
  'dead-letter.max-count': 'dead letters of this tenant',
};

function bufferFull(channel: string, key: keyof typeof countedBy, limit: number): AppliedTurn {
  const ceiling = `sutra.${key}`;
  const text = `The message on channel ${channel} would have to wait, and the engine already holds the ${String(limit)} ${countedBy[key]} that ${ceiling} allows.`;
  const attributes = { ceiling, limit, channel, retryable: true };
  return { kind: 'refused', error: new EngineError('SUTRA.INBOUND.BUFFER_FULL', text, { attributes }) };
}

function tooManyQueues(channel: string): AppliedTurn {
  const text = `The message on channel ${channel} would have to wait, and its instance already has messages with ${MAX_QUEUES} other keys or types queued.`;
  const attributes = { limit: MAX_QUEUES, channel, retryable: true };
  return { kind: 'refused', error: new EngineError('SUTRA.INBOUND.BUFFER_FULL', text, { attributes }) };
}
