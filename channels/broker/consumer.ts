/**
 * Takes the messages of one channel from a broker into the engine.
 *
 * C1 A message is acknowledged only after its commit, or after it was stored as a dead letter.
 * C2 While the engine has no room, a message is held unacknowledged. The broker sends no more than `prefetch` of those, and
 *    so consuming pauses.
 * C3 A message that fails for a reason of its own is tried a few times and then becomes a dead letter, so it cannot block
 *    the others.
 * C4 `stop` lets commits under way finish and acknowledges them. Every other message is left to the broker.
 */
import { setMaxListeners } from 'node:events';
import { backoffDelayMs } from '../../base/backoff.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { MemoryGate } from '../../base/memory-gate.ts';
import { newId } from '../../base/new-id.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { StatementRunner } from '../../engine/ports/statement-runner.ts';
import type {
  ConnectionStatus,
  InboundDelivery,
  InboundOutcome,
  InboundPort,
} from '../../engine/ports/transport.ts';
import { errorLabel, refusalKind, ROOM_CODES } from '../../engine/scheduler/refusal.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import type { BrokerAdapter, IncomingMessage, Settlement } from './adapter.ts';
import { ExclusiveSession } from './exclusive-session.ts';
import { Link, pause, reasonOf, unlessAborted, type BrokerEndpoint } from './link.ts';
import { contentOf, outgoing } from './messages.ts';

const RETRY_BACKOFF = { baseDelayMs: 100, maxDelayMs: 2_000, jitter: true } as const;
export const MAX_MESSAGE_ATTEMPTS = 5;
/** The largest body that is kept as a dead letter although it is over the engine's limit. A guess. */
export const MAX_KEPT_BYTES = 32 * 2 ** 20;

export interface ConsumerOptions {
  readonly inbound: InboundPort & {
    /** Stores a refused message as a dead letter. False: that is not possible now. */
    keepRefused(delivery: InboundDelivery, refusal: EngineError): Promise<boolean>;
  };
  readonly access: PackageAccess;
  readonly database: StatementRunner;
  /** Bounds the bodies that are decoded at once, over all channels. */
  readonly memory: MemoryGate;
  /** How long a message waits for its instance to reply. */
  readonly maxHoldMs: number;
  readonly maxPayloadBytes: number;
  readonly meter: Meter;
  readonly log: Log;
}

export class Consumer {
  readonly #adapter: BrokerAdapter;
  readonly #endpoint: BrokerEndpoint;
  readonly #options: ConsumerOptions;
  readonly #link: Link<void>;
  readonly #session: ExclusiveSession | null;
  readonly #draining = new AbortController();
  readonly #underWay = new Set<Promise<void>>();
  /** Why each waiting message waits. */
  readonly #waiting = new Map<InboundDelivery, string>();
  #hasSubscribed = false;

  constructor(adapter: BrokerAdapter, endpoint: BrokerEndpoint, source: string, options: ConsumerOptions) {
    this.#adapter = adapter;
    this.#endpoint = endpoint;
    this.#options = options;
    const sessionId = adapter.sessionOf?.(endpoint.broker);
    this.#session =
      sessionId === undefined
        ? null
        : new ExclusiveSession(options.database, `${endpoint.bind} ${sessionId}`);
    this.#link = new Link({
      ...options,
      adapter,
      endpoint,
      direction: 'inbound',
      open: async (connection) => {
        const halt = AbortSignal.any([connection.ended, this.#draining.signal]);
        setMaxListeners(0, halt);
        const subscribe = async (): Promise<void> => {
          await adapter.consume(connection, source, (message) => this.#receive(message, halt), false);
        };
        await (this.#session?.open(connection, subscribe) ?? subscribe());
        this.#hasSubscribed = true;
      },
    });
  }

  status(): ConnectionStatus {
    const status = this.#link.status();
    const [detail] = this.#waiting.values();
    return status.state === 'up' && detail !== undefined ? { ...status, state: 'paused', detail } : status;
  }

  /** Whether the broker keeps messages for this channel. It waits for the first attempt to connect. */
  async hasSubscribed(): Promise<boolean> {
    await this.#link.attempted();
    return this.#hasSubscribed || this.#session?.hasSubscribed === true;
  }

  start(): void {
    this.#link.start();
  }

  async stop(): Promise<void> {
    this.#draining.abort();
    await Promise.all(this.#underWay);
    await this.#link.stop();
  }

  #receive(message: IncomingMessage, halt: AbortSignal): Promise<void> {
    const work = this.#handle(message, halt)
      .catch((error: unknown) => this.#warn('broker.not-acknowledged', reasonOf(error)))
      .finally(() => this.#underWay.delete(work));
    this.#underWay.add(work);
    return work;
  }

  async #handle(message: IncomingMessage, halt: AbortSignal): Promise<void> {
    const { tenant, module, name: channel } = this.#endpoint;
    const delivery = {
      tenant,
      module,
      channel,
      ...contentOf(message, this.#adapter.name, this.#endpoint.broker),
    };
    try {
      for (let tries = 1, failures = 0; !halt.aborted; tries += 1) {
        let settlement: Settlement | null;
        try {
          settlement = await this.#deliver(message, delivery, halt);
          if (settlement === null) return;
        } catch (error) {
          const isPressed = isOverload(error);
          if (!isPressed) failures += 1;
          const isFinal =
            !isPressed && (refusalKind(error) === 'refused' || failures >= MAX_MESSAGE_ATTEMPTS);
          settlement = isFinal ? await this.#giveUp(delivery, error) : null;
          if (settlement === null)
            this.#waiting.set(delivery, isFinal ? 'a dead letter cannot be stored' : errorLabel(error));
        }
        if (settlement !== null) return await message.settle(settlement);
        await pause(backoffDelayMs(RETRY_BACKOFF, tries, Math.random), halt);
      }
    } finally {
      this.#waiting.delete(delivery);
    }
  }

  /** Null: it is left to the broker. @throws the engine's refusal */
  async #deliver(
    message: IncomingMessage,
    delivery: InboundDelivery,
    halt: AbortSignal,
  ): Promise<Settlement | null> {
    const { inbound, memory } = this.#options;
    const leave = await memory.enter(delivery.body.length);
    const outcome = await inbound.deliver(delivery).finally(leave);
    this.#waiting.delete(delivery);
    this.#count(outcome.isDuplicate ? 'duplicate' : 'accepted');
    const isLeft =
      outcome.instanceId !== null &&
      outcome.ackMode === 'on-complete' &&
      !(await this.#reply(message, delivery, outcome, halt));
    return isLeft ? null : { kind: 'accepted' };
  }

  /** False: the wait was cut short. The message will come again as a duplicate, and get its reply then. */
  async #reply(
    message: IncomingMessage,
    { headers }: InboundDelivery,
    outcome: InboundOutcome,
    halt: AbortSignal,
  ): Promise<boolean> {
    const { 'reply-to': to, 'idempotency-key': id, 'correlation-id': correlationId = id } = headers;
    if (to === undefined || message.reply === undefined) return true;
    try {
      const reply = await outcome.settled(this.#options.maxHoldMs, halt);
      if (reply.kind === 'replied') {
        const echo = correlationId === undefined ? {} : { 'correlation-id': correlationId };
        await unlessAborted(message.reply(to, outgoing(newId(), reply, { ...reply.headers, ...echo })), halt);
        return true;
      }
    } catch (error) {
      this.#warn('broker.reply-not-sent', errorLabel(error));
    }
    // Without an id it would be applied a second time.
    return !halt.aborted || id === undefined;
  }

  /** Null: no dead letter can be stored now. */
  async #giveUp(delivery: InboundDelivery, error: unknown): Promise<Settlement | null> {
    const { inbound, maxPayloadBytes } = this.#options;
    const refusal =
      error instanceof EngineError
        ? error
        : new EngineError('SUTRA.INTAKE.TURN_FAILED', `The message failed with ${errorLabel(error)}.`);
    const isTooLarge = delivery.body.length > Math.max(MAX_KEPT_BYTES, maxPayloadBytes);
    const isKept =
      'deadLetterId' in refusal.attributes || (!isTooLarge && (await inbound.keepRefused(delivery, refusal)));
    if (!isKept && !isTooLarge) return null;
    if (!isKept) this.#warn('broker.message-rejected', refusal.code);
    const kind = isKept ? 'dead-lettered' : 'rejected';
    this.#count(kind);
    return { kind, reason: `${refusal.code}: ${refusal.message}` };
  }

  #count(result: string): void {
    this.#options.meter.add('sutra_broker_messages_total', 1, { transport: this.#adapter.name, result });
  }

  #warn(event: string, reason: string): void {
    const { tenant, module, name: channel } = this.#endpoint;
    this.#options.log.warn(event, { transport: this.#adapter.name, tenant, module, channel, reason });
  }
}

/** The refusal says nothing about the message itself. */
function isOverload(error: unknown): boolean {
  const kind = refusalKind(error);
  return kind === 'outage' || kind === 'pressed' || ROOM_CODES.has(errorLabel(error));
}
