/**
 * Takes in the messages of brokers and folders, and stores those that have to wait. See docs/reference/transports.md.
 *
 * Q1 A message waits if a stored one has one of its keys, and a start waits if earlier starts do.
 * Q2 A channel's count is never too low for what this replica has stored. While it is zero, Q1 costs no statement.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import type { AliasValue } from '../core/state/snapshot.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { ChannelRoute } from '../deployments/routing.ts';
import type {
  BufferedOutcome,
  ChannelName,
  InboundDelivery,
  InboundOutcome,
  Obstacle,
  QueuedMessage,
  QueuePort,
} from '../ports/transport.ts';
import { Batcher } from '../relay/batcher.ts';
import { asRefusal, errorLabel, isOutage, ROOM_CODES } from '../scheduler/refusal.ts';
import {
  countWaiting,
  hasWaitingKey,
  insertWaiting,
  type WaitingCount,
  type WaitingWrite,
} from '../store/buffer/waiting.ts';
import { withFormat } from '../store/format/format.ts';
import { hasOrderKeys, orderKeysOf } from '../turns/order-keys.ts';
import type { TurnRequest } from '../turns/turn.ts';
import type { MessageRate } from './tenants/message-rate.ts';
import { channelText, needsPlace, WaitingLoop, type WaitingLoopOptions } from './waiting-loop.ts';

export interface PreparedMessage {
  readonly request: TurnRequest;
  readonly ackMode: InboundOutcome['ackMode'];
  readonly orderValues: () => readonly AliasValue[];
}

export interface QueuedMessagesOptions extends Omit<WaitingLoopOptions, 'requestOf' | 'count'> {
  readonly deployments: Pick<DeploymentRegistry, 'route' | 'sync'>;
  readonly rate: MessageRate | null;
  /** @throws EngineError of the refusal */
  readonly prepare: (delivery: InboundDelivery) => PreparedMessage;
  /** @throws EngineError of the refusal */
  readonly take: (message: PreparedMessage) => Promise<InboundOutcome | BufferedOutcome>;
  /** Of one channel. */
  readonly maxCount: number;
}

export class QueuedMessages implements QueuePort {
  readonly loop: WaitingLoop;
  readonly #options: QueuedMessagesOptions;
  readonly #writes: Batcher<WaitingWrite>;
  /** Both by `channelText`. */
  #counts = new Map<string, WaitingCount>();
  /** What this replica has stored since the last count began. */
  #added = new Map<string, WaitingCount>();
  #counting: Promise<void> | null = null;

  constructor(options: QueuedMessagesOptions) {
    const { database, meter } = options;
    this.#options = options;
    this.#writes = new Batcher({
      // An earlier release would never take them.
      write: (rows) =>
        withFormat(database, 3, 'Storing a waiting message', (runner) => insertWaiting(runner, rows)),
      maxItems: 32,
      isCommonFailure: isOutage,
    });
    this.loop = new WaitingLoop({
      ...options,
      requestOf: (delivery) => options.prepare(delivery).request,
      count: async () => {
        await this.#count();
        // Another replica may have stored them for a deployment that this one has not heard of.
        if (this.#counts.size > 0) await options.deployments.sync();
        return [...this.#counts.values()];
      },
    });
    meter.gauge('sutra_broker_waiting_messages', () =>
      [...this.#counts.values()].map(({ tenant, module, channel, count }) => ({
        labels: { tenant, module, channel },
        value: count,
      })),
    );
  }

  hasKeys(channel: ChannelName): boolean {
    const route = this.#routeOf(channel);
    return route !== undefined && hasOrderKeys(route);
  }

  waitingCount(channel: ChannelName): number {
    return this.#countOf(channel)?.count ?? 0;
  }

  async hasRoom(channel: ChannelName): Promise<boolean> {
    // A count that is under way may miss the last messages of the replica that had the channel before.
    await this.#counting;
    await this.#count();
    this.loop.watch();
    return this.waitingCount(channel) < this.#options.maxCount;
  }

  open(delivery: InboundDelivery, isOrdered: boolean, orderKey?: string): QueuedMessage {
    const values: AliasValue[] = isOrdered && orderKey !== undefined ? [{ name: '', value: orderKey }] : [];
    let prepared: () => PreparedMessage;
    try {
      const message = this.#options.prepare(delivery);
      if (isOrdered) values.push(...message.orderValues());
      prepared = () => message;
    } catch (refusal) {
      prepared = () => {
        throw refusal;
      };
    }
    const keys = values.length === 0 ? [] : orderKeysOf(delivery, values);
    const { rate } = this.#options;
    const deliver: QueuedMessage['deliver'] = () => this.#deliver(delivery, keys, prepared);
    return { keys, deliver: rate === null ? deliver : () => rate.around(delivery.tenant, deliver) };
  }

  async store(delivery: InboundDelivery, keys: readonly string[], obstacle: Obstacle): Promise<boolean> {
    const { tenant, module, channel } = delivery;
    if (this.waitingCount(delivery) >= this.#options.maxCount) return false;
    await this.#writes.submit({ id: newId(), keys, needsPlace: obstacle.needsPlace, ...delivery });
    const own = { tenant, module, channel, count: 1, startCount: Number(obstacle.needsPlace) };
    for (const counts of [this.#counts, this.#added]) add(counts, own);
    this.loop.stored(obstacle.needsPlace ? [] : keys);
    return true;
  }

  async keepRefused(delivery: InboundDelivery, error: unknown): Promise<boolean> {
    const refusal = asRefusal(error);
    const route = this.#routeOf(delivery);
    return (
      route !== undefined && (await this.#options.deadLetters.store(route, delivery, refusal)) !== refusal
    );
  }

  async #deliver(
    delivery: InboundDelivery,
    keys: readonly string[],
    prepared: () => PreparedMessage,
  ): ReturnType<QueuedMessage['deliver']> {
    const { database, take } = this.#options;
    const message = prepared();
    const { request } = message;
    const waiting = this.#countOf(delivery);
    if (waiting !== undefined && keys.length > 0 && (await hasWaitingKey(database, keys)).isWaiting)
      return { obstacle: 'an earlier message with its key waits', needsPlace: false };
    try {
      if (waiting === undefined || waiting.startCount === 0) return await take(message);
      // It is tried all the same: it may be a duplicate, or correlate with an instance that runs.
      return await take({ ...message, request: withoutPlace(request) });
    } catch (error) {
      if (!ROOM_CODES.has(errorLabel(error))) throw error;
      return { obstacle: errorLabel(error), needsPlace: needsPlace(error) };
    }
  }

  /** Undefined also while only a newer release can read the module. */
  #routeOf({ tenant, module, channel }: ChannelName): ChannelRoute | undefined {
    try {
      return this.#options.deployments.route(tenant, module, channel);
    } catch (error) {
      if (errorLabel(error) === 'SUTRA.DEPLOYMENT.EDITION_UNKNOWN') return undefined;
      throw error;
    }
  }

  #countOf(channel: ChannelName): WaitingCount | undefined {
    return this.#counts.size === 0 ? undefined : this.#counts.get(channelText(channel));
  }

  #count(): Promise<void> {
    const count = async (): Promise<void> => {
      this.#added = new Map();
      const rows = await countWaiting(this.#options.database);
      this.#counts = new Map(this.#added);
      for (const row of rows) add(this.#counts, row);
    };
    return (this.#counting ??= count().finally(() => (this.#counting = null)));
  }
}

function add(counts: Map<string, WaitingCount>, more: WaitingCount): void {
  const { count = 0, startCount = 0 } = counts.get(channelText(more)) ?? {};
  counts.set(channelText(more), {
    ...more,
    count: count + more.count,
    startCount: startCount + more.startCount,
  });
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
