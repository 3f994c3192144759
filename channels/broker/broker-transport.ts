/**
 * A transport over a broker or a folder. It has one connection for each channel and direction, so that a channel's
 * credentials, failures and backlog are its own. Without such a channel it loads no library and opens nothing.
 *
 * - Versions of a module that declare a channel alike share its connections, so a deployment does not interrupt them.
 * - A request is not sent before its replies have a place to go.
 */
import { TARGET_HEADER } from '../../base/broker-address.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import {
  channelLimitsOf,
  type ChannelEndpoint,
  type ChannelName,
  type ConnectionStatus,
  type Delivery,
  type DeliveryFailure,
  type DeliveryResult,
  type Transport,
} from '../../engine/ports/transport.ts';
import { destinationKey } from '../http/bindings.ts';
import { asCloudEvent } from '../http/cloud-events.ts';
import { UnsendableError, type BrokerAdapter, type Publish } from './adapter.ts';
import { Consumer, type ConsumerOptions } from './consumer.ts';
import { Leftovers, type LeftoverOptions } from './leftovers.ts';
import {
  Link,
  missingClient,
  pause,
  reasonOf,
  unlessAborted,
  UnresolvedError,
  type BrokerEndpoint,
} from './link.ts';
import { outgoing } from './messages.ts';

/** A deployment waits at most this long to learn that a broker is down. A refused connection is noticed sooner. */
const FIRST_ATTEMPT_MS = 1_000;

interface Outlet {
  readonly endpoint: BrokerEndpoint;
  readonly link: Link<Publish>;
  readonly replies: Consumer | undefined;
}

export class BrokerTransport implements Transport {
  readonly name: string;
  readonly #adapter: BrokerAdapter;
  readonly #options: ConsumerOptions;
  /** Consumers and producers are both keyed by `declarationOf`. */
  #consumers = new Map<string, Consumer>();
  #producers = new Map<string, Link<Publish>>();
  /** Outlets are keyed by deployment and channel. */
  #outlets = new Map<string, Outlet>();
  /** A channel has a note here while a draining version still receives something else from the broker. */
  #notes = new Map<string, string>();
  #limits: ReadonlyMap<string, number> = new Map();
  readonly #leftovers: Leftovers;
  readonly #closing = new Set<Promise<void>>();
  #isSending = false;
  #isConsuming = false;

  readonly sink = {
    kind: 'network',
    keepsOrder: true,
    channelLimits: () => this.#limits,
    deliver: (delivery: Delivery, signal: AbortSignal) => this.#deliver(delivery, signal),
  } as const;

  readonly source = {
    open: (): void => {
      this.#isConsuming = true;
      this.#startLinks();
    },
    drain: (): Promise<void> => {
      this.#isConsuming = false;
      return this.#close(this.#consumers.values());
    },
  };

  constructor(adapter: BrokerAdapter, options: ConsumerOptions & LeftoverOptions) {
    this.name = adapter.name;
    this.#adapter = adapter;
    this.#options = options;
    this.#leftovers = new Leftovers(adapter, options);
  }

  async start(): Promise<void> {
    this.#isSending = true;
    this.#startLinks();
    await this.#leftovers.loop.start();
    this.#leftovers.loop.wake();
  }

  async stop(): Promise<void> {
    this.#isSending = false;
    await this.source.drain();
    await Promise.all([this.#close(this.#producers.values()), this.#leftovers.stop()]);
  }

  /** The transport always reports that it is up, because a broker's outage hits every replica and leaves other channels working. */
  health(): ReturnType<Transport['health']> {
    return { isUp: true, detail: null };
  }

  connections(): readonly ConnectionStatus[] {
    const notesOf = ({ tenant, module, channel }: ChannelName): (string | undefined)[] => [
      this.#notes.get(`${tenant}/${module}/${channel}`),
      this.#leftovers.noteOf(tenant, module, channel),
    ];
    return [
      ...[...this.#consumers.values()].map((each) => each.status(notesOf)),
      ...[...this.#producers.values()].map((each) => each.status()),
    ];
  }

  missingClient(): Promise<string | null> {
    return this.#adapter.warnsWhenDown ? Promise.resolve(null) : missingClient(this.#adapter);
  }

  async downAtFirst(
    owner: Pick<ConnectionStatus, 'tenant' | 'module'>,
  ): Promise<readonly ConnectionStatus[]> {
    const own = (): ConnectionStatus[] =>
      this.connections().filter(({ tenant, module }) => tenant === owner.tenant && module === owner.module);
    if (!this.#adapter.warnsWhenDown || !this.#isConsuming || own().length === 0) return [];
    // The library is loaded first, so that loading does not count against the broker's timeout.
    await missingClient(this.#adapter);
    const waiting = AbortSignal.timeout(FIRST_ATTEMPT_MS);
    while (!waiting.aborted && own().some(({ state }) => state === 'connecting')) await pause(20, waiting);
    return own().filter(({ state }) => state === 'down');
  }

  /** `endpoints` come in order of preference, so the active version decides how a queue is consumed. */
  bind(endpoints: readonly ChannelEndpoint[]): void {
    const [oldConsumers, oldProducers] = [this.#consumers, this.#producers];
    this.#consumers = new Map();
    this.#producers = new Map();
    this.#outlets = new Map();
    this.#notes = new Map();
    this.#limits = channelLimitsOf(endpoints);
    const bySource = new Map<string, Consumer>();
    const consumed: BrokerEndpoint[] = [];
    for (const { broker, ...rest } of endpoints) {
      if (broker === undefined) continue;
      const endpoint = { ...rest, broker };
      const { source, target } = broker;
      const key = declarationOf(endpoint);
      let replies: Consumer | undefined;
      if (source !== null) {
        const places = placesOf(endpoint);
        const first = places.map((place) => bySource.get(place)).find((each) => each !== undefined);
        replies = first ?? this.#consumer(endpoint, oldConsumers);
        if (first === undefined) for (const place of places) bySource.set(place, replies);
        this.#noteEarlier(endpoint, consumed);
        consumed.push(endpoint);
      }
      if (target === null) continue;
      const link = getOrAdd(
        this.#producers,
        key,
        () => oldProducers.get(key) ?? this.#producer(endpoint, target),
      );
      this.#outlets.set(destinationKey(rest.deploymentId, rest.name), { endpoint, link, replies });
    }
    for (const key of this.#consumers.keys()) oldConsumers.delete(key);
    for (const key of this.#producers.keys()) oldProducers.delete(key);
    this.#leftovers.declare(consumed, this.#close([...oldConsumers.values(), ...oldProducers.values()]));
    this.#startLinks();
  }

  #consumer(endpoint: BrokerEndpoint, old: ReadonlyMap<string, Consumer>): Consumer {
    const { tenant, module, name: channel, ackMode, broker } = endpoint;
    const isOrdered = broker.isOrdered && this.#options.inbound.hasKeys({ tenant, module, channel });
    const key = `${declarationOf(endpoint)} ${ackMode} ${isOrdered} ${endpoint.codec === 'bytes'}`;
    const consumer = old.get(key) ?? new Consumer(this.#adapter, endpoint, isOrdered, this.#options);
    this.#consumers.set(key, consumer);
    return consumer;
  }

  /** Messages that only a draining version asks for reach the channel too, and may start the active one. */
  #noteEarlier({ tenant, module, name, version, broker }: BrokerEndpoint, preferred: BrokerEndpoint[]): void {
    const active = preferred.find(
      (each) => each.tenant === tenant && each.module === module && each.name === name,
    )?.broker;
    if (active === undefined) return;
    const { source, target, exchange, routingKey } = broker;
    const isBound = target === null && exchange !== null;
    const isAlike = isBound
      ? exchange === active.exchange && routingKey === active.routingKey
      : source === active.source;
    const what = isBound ? `the routing key ${routingKey ?? ''} of ${exchange}` : (source ?? '');
    if (!isAlike)
      this.#notes.set(
        `${tenant}/${module}/${name}`,
        `it also receives ${what} until version ${version} retires`,
      );
  }

  #producer(endpoint: BrokerEndpoint, target: string): Link<Publish> {
    const adapter = this.#adapter;
    return new Link({
      ...this.#options,
      adapter,
      endpoint,
      direction: 'outbound',
      open: (connection) => adapter.produce(connection, target),
    });
  }

  #startLinks(): void {
    if (this.#isSending) for (const link of this.#producers.values()) link.start();
    if (this.#isConsuming) for (const consumer of this.#consumers.values()) consumer.start();
  }

  /** Closes the links, and also waits for the links that an earlier call is still closing. */
  async #close(links: Iterable<{ stop(): Promise<void> }>): Promise<void> {
    for (const link of links) {
      const closing = link.stop().finally(() => this.#closing.delete(closing));
      this.#closing.add(closing);
    }
    await Promise.all(this.#closing);
  }

  async #deliver(delivery: Delivery, signal: AbortSignal): Promise<DeliveryResult> {
    let marks: Pick<DeliveryFailure, 'isAmbiguous' | 'isUntried'> = {};
    try {
      await unlessAborted(
        this.#send(delivery, () => (marks = { isAmbiguous: true })),
        signal,
      );
      return { kind: 'delivered' };
    } catch (error) {
      if (error instanceof UnsendableError) return { kind: 'refused', error: reasonOf(error) };
      if (error instanceof UnresolvedError) marks = { isUntried: true };
      // A send that has timed out may still be published.
      if (signal.aborted) marks = { isAmbiguous: true };
      const reason = signal.aborted ? 'it was not confirmed in time' : reasonOf(error);
      return { kind: 'retry', error: `not sent over ${this.name}: ${reason}`, retryAfterMs: null, ...marks };
    }
  }

  async #send(delivery: Delivery, onPublish: () => void): Promise<void> {
    const outlet = this.#outlets.get(destinationKey(delivery.deploymentId, delivery.channel));
    if (outlet === undefined)
      throw new UnresolvedError(`no live deployment here has channel ${delivery.channel}`);
    const { endpoint, link, replies } = outlet;
    const { cloudEvent, broker } = endpoint;
    const { idempotencyKey: id, expectsAnswer } = delivery;
    const { [TARGET_HEADER]: target, ...headers } = delivery.headers;
    const plain = { ...delivery, headers };
    const sent = cloudEvent === undefined ? plain : asCloudEvent(plain, cloudEvent.mode, this.name);
    const message = outgoing(id, sent, {
      ...(broker.source !== null && { 'reply-to': broker.source, 'correlation-id': id }),
      ...sent.headers,
      ...(expectsAnswer && { 'correlation-id': id }),
    });
    await link.use(async (publish) => {
      if ((await replies?.hasSubscribed()) === false) throw new Error('replies cannot be received yet');
      onPublish();
      await publish(target === undefined ? message : { target, ...message });
    });
  }
}

/** Lists the keys by which versions of a channel share a consumer. A named NATS consumer reads only one subject. */
function placesOf({ tenant, module, name, bind, broker }: BrokerEndpoint): string[] {
  const { source, stream, consumer } = broker;
  const places = [[source], ...(stream === null ? [] : [[name, stream, consumer]])];
  return places.map((place) => JSON.stringify([tenant, module, bind, ...place]));
}

function declarationOf({ tenant, module, name, bind, auth, broker, unresolved }: BrokerEndpoint): string {
  return JSON.stringify([tenant, module, name, bind, auth, broker, unresolved]);
}
