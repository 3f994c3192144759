/** Records the rows of the outbox before they leave, and then delivers them with the relay's own passes. */
import type { Settings } from '../../config/settings.ts';
import { publicKeyOf } from '../../engine/core/keys/public-key.ts';
import type { Delivery, Sink, Transport } from '../../engine/ports/transport.ts';
import type { DeliveryPass } from '../../engine/relay/delivery-pass.ts';
import { passOf } from '../../engine/relay/pass-of.ts';
import type { ErrorHiding } from '../../engine/relay/settlement.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { nextOutboxDue, peekDeliveries } from '../../engine/store/outbox/delivery.ts';
import { silentLog, silentMeter } from '../../engine/telemetry/observe.ts';
import type { LoopbackPort } from '../../engine/turns/ports.ts';

export interface DeliveriesOptions {
  readonly database: Database;
  readonly transports: readonly Transport[];
  readonly loopback: LoopbackPort;
  readonly secrets: ErrorHiding;
  readonly settings: Settings['outbox'];
}

/** A round records at most this many deliveries of a transport, which is more than one turn sends. */
const MAX_PEEKED = 10_000;

export class Deliveries {
  readonly #options: DeliveriesOptions;
  /** The key is the delivery's id. Ids sort in the order of sending. */
  readonly #sent = new Map<string, Delivery>();
  readonly #byKey = new Map<string, Delivery>();

  constructor(options: DeliveriesOptions) {
    this.#options = options;
  }

  /** Lists the deliveries in the order in which they were sent. */
  get sent(): readonly Delivery[] {
    return [...this.#sent.values()].sort((one, other) => (one.id < other.id ? -1 : 1));
  }

  /** The latest attempt of a delivery. */
  byKey(idempotencyKey: string): Delivery | undefined {
    return this.#byKey.get(idempotencyKey);
  }

  /** Sends all deliveries that are due, and returns whether there were any. */
  async run(): Promise<boolean> {
    let hasMoved = false;
    for (const { name, sink } of this.#options.transports) {
      if (sink === null) continue;
      const due = await peekDeliveries(this.#options.database, name, MAX_PEEKED);
      if (due.length === 0) continue;
      hasMoved = true;
      for (const delivery of due) {
        if (!this.#sent.has(delivery.id)) this.#sent.set(delivery.id, delivery);
        this.#byKey.set(publicKeyOf(delivery.idempotencyKey), delivery);
      }
      const pass = this.#passOf(name, sink);
      await pass.run();
      await pass.drain?.();
    }
    return hasMoved;
  }

  /** Returns the milliseconds until the next retry of a delivery, or null if none is pending. */
  async nextDueInMs(): Promise<number | null> {
    const names = this.#options.transports.map(({ name }) => name);
    const due = await nextOutboxDue(this.#options.database, names);
    return due.size === 0 ? null : Math.min(...due.values());
  }

  /** Each round needs a new pass, because a pass that has drained sends no more. */
  #passOf(transport: string, sink: Sink): DeliveryPass {
    const { database: runner, loopback, secrets, settings } = this.#options;
    return passOf(sink, {
      transport,
      runner,
      loopback,
      secrets,
      retry: settings.retry,
      random: () => 1,
      isStopping: () => false,
      wake: () => {},
      wakeIn: () => {},
      meter: silentMeter,
      log: silentLog,
    });
  }
}
