/**
 * Takes in the messages of brokers and folders, and stores those that have to wait. See docs/reference/transports.md.
 *
 * Q1 A message waits if a stored one has one of its keys, and a start waits if earlier starts do.
 * Q2 A channel's count is never too low for what this replica has stored. While it is zero, Q1 costs no statement.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { MemoryGate } from '../../../base/memory-gate.ts';
import { newId } from '../../../base/new-id.ts';
import type { AliasValue } from '../../core/state/snapshot.ts';
import { isHold } from '../../deployments/hold/holds.ts';
import type { DeploymentRegistry } from '../../deployments/registry.ts';
import type { ChannelRoute } from '../../deployments/routing.ts';
import type {
  BufferedOutcome,
  ChannelName,
  InboundDelivery,
  InboundOutcome,
  Obstacle,
  PlaceInSequence,
  QueuedMessage,
  QueuePort,
} from '../../ports/transport.ts';
import { Batcher } from '../../relay/batcher.ts';
import { asRefusal, errorLabel, isOutage, ROOM_CODES } from '../../scheduler/refusal.ts';
import {
  channelText,
  needsPlace,
  WaitingLoop,
  type WaitingLoopOptions,
} from '../../scheduler/waiting-loop.ts';
import {
  countWaiting,
  hasWaitingKey,
  insertWaiting,
  type WaitingCount,
  type WaitingWrite,
} from '../../store/buffer/waiting.ts';
import type { InboxKey } from '../../store/instances/inbox.ts';
import { probeDatabase } from '../../store/queries/deployments.ts';
import { hasOrderKeys, orderKeysOf } from '../../turns/order-keys.ts';
import type { TurnRequest } from '../../turns/turn.ts';
import type { DeadLetters } from '../dead-letters.ts';
import type { MessageRate } from '../tenants/message-rate.ts';
import {
  asLetter,
  fileKeyOf,
  ownKeyOf,
  refuseRedelivery,
  refuseRepeatedFile,
  repeatedFile,
} from './repeated-arrivals.ts';

/** All channels share one probe of the database for this long. */
const PROBE_REUSE_MS = 900;

export interface PreparedMessage {
  readonly request: TurnRequest;
  readonly ackMode: InboundOutcome['ackMode'];
  /** This is null unless the sender waits for a reply. */
  readonly requestId: string | null;
  /** If the message is buffered, its sender is held until an instance has recorded this key. */
  readonly heldKey: () => InboxKey | null;
  readonly orderValues: () => readonly AliasValue[];
}

export interface QueuedMessagesOptions extends Omit<
  WaitingLoopOptions,
  'requestOf' | 'count' | 'keepRefused'
> {
  readonly deadLetters: DeadLetters;
  readonly deployments: Pick<DeploymentRegistry, 'route' | 'sync'>;
  readonly rate: MessageRate | null;
  /** A message that has no key gets `ownKey`. @throws EngineError of the refusal */
  readonly prepare: (delivery: InboundDelivery, ownKey: string | null) => Promise<PreparedMessage>;
  /** @throws EngineError of the refusal */
  readonly take: (message: PreparedMessage) => Promise<InboundOutcome | BufferedOutcome>;
  /** One channel may have at most this many waiting messages. */
  readonly maxCount: number;
}

export class QueuedMessages implements QueuePort {
  readonly loop: WaitingLoop;
  readonly #options: QueuedMessagesOptions;
  readonly #writes: Batcher<WaitingWrite>;
  /** Stored messages are decoded one at a time, so that a small one does not overtake a large one. */
  readonly #decoding = new MemoryGate(0);
  /** The waiting messages of each channel, keyed by `channelText`. */
  #counts = new Map<string, WaitingCount>();
  /** This replica has stored these messages since the last count began. */
  #added = new Map<string, WaitingCount>();
  #counting: Promise<void> | null = null;
  /** The ages in `#counts` are as of this time. */
  #countedAt = 0;
  #probe: Promise<string | null> = Promise.resolve(null);
  #probeAt = 0;

  constructor(options: QueuedMessagesOptions) {
    const { database, meter } = options;
    this.#options = options;
    this.#writes = new Batcher({
      write: (rows) => insertWaiting(database, rows),
      maxItems: 32,
      isCommonFailure: isOutage,
    });
    this.loop = new WaitingLoop({
      ...options,
      keepRefused: (id, delivery, refusal) =>
        options.deadLetters.keepWaiting(id, asLetter(delivery, refusal), refusal),
      requestOf: async (delivery) => {
        const leave = await this.#decoding.enter(1);
        const { request } = await this.#prepare(delivery).finally(leave);
        await refuseRepeatedFile(database, delivery, request);
        return request;
      },
      count: async () => {
        await this.#count();
        // Another replica may have stored messages for a deployment that this replica does not know yet.
        if (this.#counts.size > 0) await options.deployments.sync();
        return [...this.#counts.values()];
      },
    });
    const series = (valueOf: (row: WaitingCount) => number) => () =>
      [...this.#counts.values()].map((row) => ({
        labels: { tenant: row.tenant, module: row.module, channel: row.channel },
        value: valueOf(row),
      }));
    meter.gauge(
      'sutra_broker_waiting_messages',
      series(({ count }) => count),
    );
    meter.gauge(
      'sutra_broker_waiting_oldest_age_seconds',
      series((row) => this.#ageMs(row) / 1000),
    );
  }

  hasKeys(channel: ChannelName): boolean {
    const route = this.#routeOf(channel);
    return route !== undefined && hasOrderKeys(route);
  }

  watch(): void {
    this.loop.watch();
  }

  waitingOn(channel: ChannelName): ReturnType<QueuePort['waitingOn']> {
    const row = this.#countOf(channel);
    return row === undefined ? null : { count: row.count, oldestAgeMs: this.#ageMs(row) };
  }

  async hasRoom(channel: ChannelName): Promise<boolean> {
    await probeDatabase(this.#options.database);
    // A count that is under way may miss the last messages of the replica that had the channel before.
    await this.#counting;
    await this.#count();
    return !this.#isFull(channel);
  }

  outage(): Promise<string | null> {
    if (performance.now() < this.#probeAt) return this.#probe;
    this.#probeAt = Infinity;
    return (this.#probe = probeDatabase(this.#options.database)
      .then(() => null, errorLabel)
      .finally(() => (this.#probeAt = performance.now() + PROBE_REUSE_MS)));
  }

  async open(delivery: InboundDelivery, isOrdered: boolean, orderKey?: string): Promise<QueuedMessage> {
    const values: AliasValue[] = isOrdered && orderKey !== undefined ? [{ name: '', value: orderKey }] : [];
    let prepared: () => PreparedMessage;
    try {
      const message = await this.#prepare(delivery);
      if (isOrdered) values.push(...message.orderValues());
      // Equal files are taken one after the other, also while they wait, so that the second is noticed.
      const fileKey = fileKeyOf(delivery, message.request);
      if (fileKey !== null) values.push({ name: '/file', value: fileKey.dedupKey });
      prepared = () => message;
    } catch (refusal) {
      prepared = () => {
        throw refusal;
      };
    }
    const keys = values.length === 0 ? [] : orderKeysOf(delivery, values);
    const { rate } = this.#options;
    const deliver: QueuedMessage['deliver'] = (sequence) => this.#deliver(delivery, keys, prepared, sequence);
    if (rate === null) return { keys, deliver };
    return { keys, deliver: (sequence) => rate.around(delivery.tenant, () => deliver(sequence)) };
  }

  async store(delivery: InboundDelivery, keys: readonly string[], obstacle: Obstacle): Promise<boolean> {
    const { tenant, module, channel } = delivery;
    if (this.#isFull(delivery)) return false;
    await this.#writes.submit({ id: newId(), keys, needsPlace: obstacle.needsPlace, ...delivery });
    const own = { tenant, module, channel, count: 1, startCount: Number(obstacle.needsPlace) };
    add(this.#counts, { ...own, oldestAgeMs: this.#countedAt - performance.now() });
    add(this.#added, { ...own, oldestAgeMs: 0 });
    this.loop.stored(obstacle.needsPlace ? [] : keys);
    return true;
  }

  async keepRefused(delivery: InboundDelivery, error: unknown): Promise<boolean> {
    const refusal = asRefusal(error);
    const route = this.#routeOf(delivery);
    return (
      route !== undefined &&
      (await this.#options.deadLetters.store(route, asLetter(delivery, refusal), refusal)) !== refusal
    );
  }

  async #prepare(delivery: InboundDelivery): Promise<PreparedMessage> {
    const message = await this.#options.prepare(delivery, ownKeyOf(delivery));
    refuseRedelivery(delivery, message.request);
    return message;
  }

  async #deliver(
    delivery: InboundDelivery,
    keys: readonly string[],
    prepared: () => PreparedMessage,
    sequence: PlaceInSequence | undefined,
  ): ReturnType<QueuedMessage['deliver']> {
    const { database, take } = this.#options;
    const message = sequence === undefined ? prepared() : inSequence(prepared(), sequence);
    const { request } = message;
    const waiting = this.#countOf(delivery);
    if (waiting !== undefined && keys.length > 0 && (await hasWaitingKey(database, keys)).isWaiting)
      return { obstacle: 'an earlier message with its key waits', needsPlace: false };
    try {
      // Behind waiting starts, the message is still tried, because it may be a duplicate or belong to a running instance.
      const isBehind = waiting !== undefined && waiting.startCount > 0;
      const outcome = await take(isBehind ? { ...message, request: withoutPlace(request) } : message);
      if (outcome.isDuplicate && outcome.isOwnRepeat !== true && fileKeyOf(delivery, request) !== null)
        throw repeatedFile();
      return outcome;
    } catch (error) {
      if (!ROOM_CODES.has(errorLabel(error))) throw error;
      return { obstacle: errorLabel(error), needsPlace: needsPlace(error) };
    }
  }

  /** Returns undefined for an unknown channel, and also while its module's active deployment does not compile. */
  #routeOf({ tenant, module, channel }: ChannelName): ChannelRoute | undefined {
    try {
      return this.#options.deployments.route(tenant, module, channel);
    } catch (error) {
      if (isHold(error)) return undefined;
      throw error;
    }
  }

  #countOf(channel: ChannelName): WaitingCount | undefined {
    return this.#counts.size === 0 ? undefined : this.#counts.get(channelText(channel));
  }

  #isFull(channel: ChannelName): boolean {
    return (this.#countOf(channel)?.count ?? 0) >= this.#options.maxCount;
  }

  #ageMs({ oldestAgeMs }: WaitingCount): number {
    return oldestAgeMs + performance.now() - this.#countedAt;
  }

  #count(): Promise<void> {
    const count = async (): Promise<void> => {
      this.#added = new Map();
      const rows = await countWaiting(this.#options.database);
      this.#countedAt = performance.now();
      this.#counts = new Map(this.#added);
      for (const row of rows) add(this.#counts, row);
    };
    return (this.#counting ??= count().finally(() => (this.#counting = null)));
  }
}

function add(counts: Map<string, WaitingCount>, more: WaitingCount): void {
  const { count = 0, startCount = 0, oldestAgeMs = -Infinity } = counts.get(channelText(more)) ?? {};
  counts.set(channelText(more), {
    ...more,
    count: count + more.count,
    startCount: startCount + more.startCount,
    oldestAgeMs: Math.max(oldestAgeMs, more.oldestAgeMs),
  });
}

function inSequence(message: PreparedMessage, { id, index }: PlaceInSequence): PreparedMessage {
  return { ...message, request: { ...message.request, shardKey: id, sequence: { id, index } } };
}

function withoutPlace(request: TurnRequest): TurnRequest {
  const refusal = new EngineError('SUTRA.INBOUND.CHANNEL_FULL', 'Earlier starts wait for room.', {
    attributes: { retryable: true },
  });
  return {
    ...request,
    targets: request.targets.map((each) => (each.kind === 'start' ? { refusal, ...each } : each)),
  };
}
