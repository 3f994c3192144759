/**
 * Takes the messages of one channel from a broker into the engine.
 *
 * - A message is acknowledged only after its commit, or after it was stored as a dead letter or as a waiting message.
 * - A message that cannot be stored is held unacknowledged, which pauses the consumer. If the connection ends meanwhile, the next
 *   connection waits until messages can be stored, because brokers count each delivery of a message.
 * - A message that keeps failing becomes a dead letter after a few attempts, so that it cannot block other messages.
 * - `stop` lets running commits finish and acknowledges their messages. Every other message is left to the broker.
 *   Messages without an id are finished first, for a few seconds at most, because their redelivery would become a dead letter.
 * - A message is tried only when all earlier messages that share a key with it are committed or stored. For that reason only one
 *   replica at a time consumes a channel with keys, unless the broker gives each key to one consumer.
 * - The messages of a partition are committed or stored in their order (`partition-order.ts`).
 * - While the database is down, a consumer does not take the messages that a broker has taken back from another replica.
 */
import { setMaxListeners } from 'node:events';
import { backoffDelayMs } from '../../base/backoff.ts';
import { databaseNowMs } from '../../base/database-time.ts';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { MemoryGate } from '../../base/memory-gate.ts';
import { newId } from '../../base/new-id.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { StatementRunner } from '../../engine/ports/statement-runner.ts';
import type {
  BufferedOutcome,
  ChannelName,
  ConnectionStatus,
  InboundDelivery,
  InboundOutcome,
  Obstacle,
  PlaceInSequence,
  QueuedMessage,
  QueuePort,
} from '../../engine/ports/transport.ts';
import { afterRefusal, asRefusal, errorLabel } from '../../engine/scheduler/refusal.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import type { BrokerAdapter, Flow, IncomingMessage, Settlement } from './adapter.ts';
import { withoutEncoding } from './content-encoding.ts';
import { ExclusiveSession } from './exclusive-session.ts';
import { KeyOrder, type PlaceInOrder } from './key-order.ts';
import { Link, pause, reasonOf, unlessAborted, type BrokerEndpoint } from './link.ts';
import { contentOf, outgoing } from './messages.ts';
import { PartitionOrder, type PlaceInPartition } from './partition-order.ts';

const RETRY_BACKOFF = { baseDelayMs: 100, maxDelayMs: 2_000, jitter: true } as const;
const PROBE_INTERVAL_MS = 1_000;
/** A stopping consumer goes on for at most this long with messages that have no id. This is a guess. */
const FINISH_MS = 3_000;
/** A broker that has a backlog answers an acknowledgement with the next message within this time. This is a guess. */
const QUIET_MS = 250;
/** A body over the engine's limit is still stored as a dead letter up to this size, which is a guess. */
export const MAX_KEPT_BYTES = 32 * 2 ** 20;
/** The acknowledged requests of a channel that wait for a reply may take this much memory. Both numbers are guesses. */
const MAX_AWAITING_BYTES = 16 * 2 ** 20;
const MIN_REQUEST_BYTES = 16 * 2 ** 10;
const NO_LETTER = 'a dead letter cannot be stored';
const NO_ROOM = 'the channel has as many waiting messages as sutra.broker.max-waiting allows';

export interface ConsumerOptions {
  readonly inbound: QueuePort;
  readonly access: PackageAccess;
  readonly database: StatementRunner;
  /** Bounds the bodies that are decoded at once, over all channels. */
  readonly memory: MemoryGate;
  /** A message waits at most this long for its instance to reply. */
  readonly maxHoldMs: number;
  readonly maxPayloadBytes: number;
  readonly meter: Meter;
  readonly log: Log;
}

/** Holds the state of one message while the consumer handles it. */
interface Arrival {
  readonly message: IncomingMessage;
  /** The delivery is replaced once its body is unpacked, so that a stored message can be read without its encoding. */
  delivery: InboundDelivery;
  /** The content encoding that the body still has. */
  encoding: string | undefined;
  readonly halt: AbortSignal;
  readonly arrivedAt: number;
  readonly inPartition: PlaceInPartition | null;
  /** The message's place in the order of its keys is null until the message is decoded. */
  place: PlaceInOrder | null;
  keys: readonly string[];
  failures: number;
}

type Outcome = Awaited<ReturnType<QueuedMessage['deliver']>>;

/** `again` means that the message is held and retried, and `left` that it stays unsettled at the broker. */
type Attempt = Settlement | 'again' | 'left';

export class Consumer {
  readonly #adapter: BrokerAdapter;
  readonly #endpoint: BrokerEndpoint;
  readonly #channel: ChannelName;
  readonly #options: ConsumerOptions;
  readonly #link: Link<void>;
  readonly #session: ExclusiveSession | null;
  readonly #order = new KeyOrder();
  /** Messages are unpacked and decoded one at a time, so that a small one does not overtake a large one. */
  readonly #opening = new MemoryGate(0);
  readonly #partitions = new Map<number, PartitionOrder>();
  readonly #draining = new AbortController();
  readonly #underWay = new Set<Promise<unknown>>();
  /** Maps each message that waits for a retry to the reason. */
  readonly #held = new Map<Arrival, string>();
  /** Describes the database outage during which the broker is told to send nothing, or is null. */
  #outage: string | null = null;
  /** These messages have no id, and are not committed or stored yet. */
  readonly #withoutId = new Set<Arrival>();
  /** The last of them was done at this time of the monotonic clock. */
  #withoutIdAt = -Infinity;
  #flow: Flow | null = null;
  #hasSubscribed = false;
  #awaitingBytes = 0;

  /** @param isOrdered the channel's messages have keys, and are to keep their order */
  constructor(
    adapter: BrokerAdapter,
    endpoint: BrokerEndpoint,
    isOrdered: boolean,
    options: ConsumerOptions,
  ) {
    const { tenant, module, name: channel, bind, broker } = endpoint;
    const source = broker.source ?? '';
    this.#adapter = adapter;
    this.#endpoint = endpoint;
    this.#channel = { tenant, module, channel };
    this.#options = options;
    const isAlone = broker.isSingleton || (isOrdered && adapter.keepsOrder !== true);
    const sessionId = adapter.sessionOf?.(broker) ?? (isAlone ? `${broker.consumer} ${source}` : null);
    this.#session =
      sessionId === null ? null : new ExclusiveSession(options.database, `${bind} ${sessionId}`);
    this.#link = new Link({
      ...options,
      adapter,
      endpoint,
      direction: 'inbound',
      open: async (connection) => {
        const halt = AbortSignal.any([connection.ended, this.#draining.signal]);
        setMaxListeners(0, halt);
        const subscribe = async (): Promise<void> => {
          if (!(await options.inbound.hasRoom(this.#channel))) throw new Error(NO_ROOM);
          connection.ended.throwIfAborted();
          const flow = await adapter.consume(
            connection,
            source,
            (message) => this.#receive(message, halt),
            isOrdered,
          );
          this.#flow = flow ?? null;
          // An exclusive consumer stays subscribed during an outage, so that its successor knows to wait for its messages.
          if (flow && this.#session === null) this.#closeInOutages(flow, halt).catch(connection.lost);
        };
        await (this.#session?.open(connection, subscribe) ?? subscribe());
        this.#hasSubscribed = true;
      },
    });
  }

  /** @param notesOf lists the differences between the broker's set-up and the channel's declaration */
  status(notesOf: (channel: ChannelName) => readonly (string | undefined)[]): ConnectionStatus {
    const stored = this.#options.inbound.waitingOn(this.#channel);
    const waiting = stored && {
      count: stored.count,
      oldestAt: new Date(databaseNowMs() - stored.oldestAgeMs),
    };
    const status = { ...this.#link.status(), ...(waiting && { waiting }) };
    if (status.state !== 'up') return status;
    const [held = this.#outage] = this.#held.values();
    if (held !== null) return { ...status, state: 'paused', detail: held };
    const all = [status.detail, ...notesOf(this.#channel)];
    return { ...status, detail: all.filter(Boolean).join('; ') || null };
  }

  /** Returns whether the broker keeps messages for this channel, once the first attempt to connect is over. */
  async hasSubscribed(): Promise<boolean> {
    await this.#link.attempted();
    return this.#hasSubscribed || this.#session?.hasSubscribed === true;
  }

  start(): void {
    this.#options.inbound.watch();
    this.#link.start();
  }

  async stop(): Promise<void> {
    if (this.#isBusyWithoutId()) await this.#finishWithoutId();
    this.#draining.abort();
    while (this.#underWay.size > 0) await Promise.all(this.#underWay);
    await this.#link.stop();
  }

  #isBusyWithoutId(): boolean {
    return this.#withoutId.size > 0 || performance.now() - this.#withoutIdAt < QUIET_MS;
  }

  async #finishWithoutId(): Promise<void> {
    const timeUp = AbortSignal.timeout(FINISH_MS);
    // If the flow cannot be closed, the connection is lost, and the broker has its messages back.
    if (this.#flow !== null) await unlessAborted(this.#flow(false), timeUp).catch(() => {});
    while (this.#isBusyWithoutId() && !timeUp.aborted) await pause(QUIET_MS / 10, timeUp);
  }

  async #closeInOutages(flow: Flow, halt: AbortSignal): Promise<void> {
    this.#outage = null;
    for (await pause(PROBE_INTERVAL_MS, halt); !halt.aborted; await pause(PROBE_INTERVAL_MS, halt)) {
      const outage = await unlessAborted(this.#options.inbound.outage(), halt).catch(() => this.#outage);
      // A new subscription brings `prefetch` more messages, so the held messages must be settled first.
      const isChange = this.#outage === null ? outage !== null : outage === null && this.#held.size === 0;
      if (!isChange) continue;
      await flow(outage === null);
      this.#outage = outage;
    }
  }

  #receive(message: IncomingMessage, halt: AbortSignal): Promise<void> {
    const work = this.#handle(message, halt)
      .catch((error: unknown) => this.#warn('broker.not-acknowledged', reasonOf(error)))
      .finally(() => this.#underWay.delete(work));
    this.#underWay.add(work);
    return work;
  }

  async #handle(message: IncomingMessage, halt: AbortSignal): Promise<void> {
    const { tenant, module, channel } = this.#channel;
    const content = contentOf(message, this.#adapter.name, this.#endpoint.broker);
    const delivery = { tenant, module, channel, ...content };
    const arrivedAt = performance.now();
    const inPartition =
      message.partition === undefined || !this.#endpoint.broker.isOrdered
        ? null
        : getOrAdd(this.#partitions, message.partition, () => new PartitionOrder()).join();
    // A channel that takes raw bytes gets the body without unpacking.
    const isBytes =
      (this.#endpoint.codec ?? (content.contentType === 'application/octet-stream' && 'bytes')) === 'bytes';
    const arrival: Arrival = {
      message,
      delivery,
      encoding: isBytes ? undefined : message.contentEncoding,
      halt,
      arrivedAt,
      inPartition,
      place: null,
      keys: [],
      failures: 0,
    };
    if (message.isRedelivered !== undefined && !('idempotency-key' in content.headers))
      this.#withoutId.add(arrival);
    try {
      for (let tries = 1; !halt.aborted; tries += 1) {
        const attempt = await this.#deliver(arrival).catch((error: unknown) => this.#fail(arrival, error));
        if (attempt === 'left') return;
        if (attempt !== 'again') return await message.settle(attempt);
        await pause(backoffDelayMs(RETRY_BACKOFF, tries, Math.random), halt);
      }
    } finally {
      this.#leave(arrival);
    }
  }

  #leave(arrival: Arrival): void {
    arrival.place?.leave();
    arrival.inPartition?.leave();
    this.#held.delete(arrival);
    if (this.#withoutId.delete(arrival)) this.#withoutIdAt = performance.now();
  }

  /** @throws the engine's refusal */
  async #deliver(arrival: Arrival): Promise<Attempt> {
    const { message, delivery, halt } = arrival;
    const outcome = await this.#submitInOrder(arrival);
    if (outcome === null) return 'left';
    if ('obstacle' in outcome) {
      // A stored message gets no reply, so a request is held for as long as its sender may expect one.
      const isRequest = this.#endpoint.ackMode === 'on-complete' && 'reply-to' in delivery.headers;
      const isAwaited = isRequest && performance.now() - arrival.arrivedAt < this.#options.maxHoldMs;
      return isAwaited ? this.#hold(arrival, outcome.obstacle) : this.#store(arrival, outcome);
    }
    // The message gives up its place before it waits for a reply, because the reply may depend on the next message.
    this.#leave(arrival);
    this.#count(outcome.isDuplicate ? 'duplicate' : 'accepted');
    const isHeld =
      outcome.instanceId === null ? outcome.answered !== undefined : outcome.ackMode === 'on-complete';
    if (isHeld && outcome.instanceId === null && this.#replyLater(arrival, outcome))
      return { kind: 'accepted' };
    const isLeft = isHeld && !(await this.#reply(message, delivery, outcome, halt));
    return isLeft ? 'left' : { kind: 'accepted' };
  }

  /** Only the first message of a partition is refused or made to wait; the others try again. Returns null once the consumer has halted. */
  async #submitInOrder(arrival: Arrival): Promise<Outcome | null> {
    const { inPartition, halt } = arrival;
    for (;;) {
      const sequence = inPartition === null ? undefined : await inPartition.turn();
      if (halt.aborted) return null;
      const isFirst = (sequence?.index ?? 0) === 0;
      const submitted = this.#submit(arrival, sequence);
      const outcome = await (isFirst ? submitted : submitted.catch(() => null));
      if (outcome !== null && (isFirst || !('obstacle' in outcome))) return outcome;
      inPartition?.pass();
      await arrival.place?.ahead;
    }
  }

  /** Returns null if the consumer has halted or an earlier message shares a key. To save memory, a retry decodes the body again. */
  async #submit(arrival: Arrival, sequence: PlaceInSequence | undefined): Promise<Outcome | null> {
    const { inbound, memory, maxPayloadBytes } = this.#options;
    const letNextOpen = await this.#opening.enter(1);
    let leave: (() => void) | undefined;
    try {
      if (arrival.halt.aborted) return null;
      if (arrival.encoding !== undefined)
        arrival.delivery = await withoutEncoding(arrival.delivery, arrival.encoding, maxPayloadBytes);
      arrival.encoding = undefined;
      leave = await memory.enter(arrival.delivery.body.length);
      const opened = await inbound.open(
        arrival.delivery,
        this.#endpoint.broker.isOrdered,
        arrival.message.orderKey,
      );
      letNextOpen();
      if (arrival.place === null) {
        arrival.keys = opened.keys;
        arrival.place = this.#order.join(opened.keys);
        if (arrival.place.ahead !== null) return null;
      }
      return await opened.deliver(sequence);
    } finally {
      letNextOpen();
      leave?.();
    }
  }

  async #fail(arrival: Arrival, error: unknown): Promise<Attempt> {
    const { inbound, maxPayloadBytes } = this.#options;
    const { delivery } = arrival;
    if (afterRefusal(error, () => (arrival.failures += 1)) !== 'give-up')
      return this.#hold(arrival, errorLabel(error));
    const refusal = asRefusal(error);
    const reason = `${refusal.code}: ${refusal.message}`;
    if (delivery.body.length > Math.max(MAX_KEPT_BYTES, maxPayloadBytes))
      return this.#reject(arrival, reason);
    // A repeated file is reported once, not in a dead letter for each of its rows.
    if (arrival.message.claim?.isRow === true && refusal.code === 'SUTRA.INBOUND.FILE_REPEATED') {
      this.#count('duplicate');
      return { kind: 'rejected', reason };
    }
    if (!(await inbound.keepRefused(delivery, refusal)))
      return this.#store(arrival, { obstacle: NO_LETTER, needsPlace: false });
    this.#count('dead-lettered');
    return { kind: 'dead-lettered', reason };
  }

  /** Most brokers forget a rejected message, so its headers become a dead letter. */
  async #reject(arrival: Arrival, reason: string): Promise<Attempt> {
    const { delivery } = arrival;
    const text = `The message had a body of ${delivery.body.length} bytes, which is too large to keep.`;
    const refusal = new EngineError('SUTRA.INBOUND.BODY_NOT_KEPT', text);
    if (!(await this.#options.inbound.keepRefused({ ...delivery, body: new Uint8Array() }, refusal)))
      return this.#hold(arrival, NO_LETTER);
    this.#count('rejected');
    return { kind: 'rejected', reason };
  }

  async #store(arrival: Arrival, obstacle: Obstacle): Promise<Attempt> {
    try {
      if (!(await this.#options.inbound.store(arrival.delivery, arrival.keys, obstacle)))
        return this.#hold(arrival, `${obstacle.obstacle}, and ${NO_ROOM}`);
    } catch (error) {
      return this.#hold(arrival, errorLabel(error));
    }
    this.#count('waiting');
    return { kind: 'accepted' };
  }

  #hold(arrival: Arrival, reason: string): 'again' {
    this.#held.set(arrival, reason);
    return 'again';
  }

  /**
   * Waits for the reply to a buffered request in the background. Unacknowledged, such requests could use up `prefetch`, and keep
   * out the messages that start their instances. Returns false if too many wait already.
   */
  #replyLater({ message, delivery, halt }: Arrival, outcome: BufferedOutcome): boolean {
    if (this.#awaitingBytes >= MAX_AWAITING_BYTES) return false;
    const bytes = Math.max(delivery.body.length, MIN_REQUEST_BYTES);
    this.#awaitingBytes += bytes;
    const work = this.#reply(message, delivery, outcome, halt).finally(() => {
      this.#awaitingBytes -= bytes;
      this.#underWay.delete(work);
    });
    this.#underWay.add(work);
    return true;
  }

  /** Sends the instance's reply. Returns false if the wait was interrupted; the redelivered message then gets the reply. */
  async #reply(
    message: IncomingMessage,
    { headers }: InboundDelivery,
    outcome: InboundOutcome | BufferedOutcome,
    halt: AbortSignal,
  ): Promise<boolean> {
    const { 'reply-to': to, 'idempotency-key': id, 'correlation-id': correlationId = id } = headers;
    if (to === undefined || message.reply === undefined) return true;
    try {
      const { maxHoldMs } = this.#options;
      const reply =
        outcome.instanceId === null
          ? (await outcome.answered?.(maxHoldMs, halt))?.settled
          : await outcome.settled(maxHoldMs, halt);
      if (reply?.kind === 'replied') {
        const echo = correlationId === undefined ? {} : { 'correlation-id': correlationId };
        await unlessAborted(message.reply(to, outgoing(newId(), reply, { ...reply.headers, ...echo })), halt);
        return true;
      }
    } catch (error) {
      this.#warn('broker.reply-not-sent', errorLabel(error));
    }
    if (halt.aborted && outcome.instanceId === null)
      this.#warn(
        'broker.reply-not-sent',
        'the wait for a buffered request was interrupted; a repeat with its key gets the reply',
      );
    // A message without an id must be acknowledged, because its redelivery would become a dead letter.
    return !halt.aborted || id === undefined;
  }

  #count(result: string): void {
    this.#options.meter.add('sutra_broker_messages_total', 1, { transport: this.#adapter.name, result });
  }

  #warn(event: string, reason: string): void {
    this.#options.log.warn(event, { transport: this.#adapter.name, ...this.#channel, reason });
  }
}
