/** Records the rows of the outbox before they leave, and then delivers them with the relay's own passes. */
import type { Settings } from '../../config/settings.ts';
import { publicKeyOf } from '../../engine/core/keys/public-key.ts';
import { allowanceOf } from '../../engine/gates/allowance.ts';
import type { TextHiding } from '../../engine/ports/text-hiding.ts';
import {
  channelKey,
  type ChannelGates,
  type Delivery,
  type Sink,
  type Transport,
} from '../../engine/ports/transport.ts';
import type { DeliveryPass } from '../../engine/relay/delivery-pass.ts';
import { passOf } from '../../engine/relay/pass-of.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { peekDeliveries } from '../../engine/store/outbox/delivery.ts';
import { nextLaterDelivery } from '../../engine/store/outbox/gated-delivery.ts';
import { readListedGates } from '../../engine/store/services/gates.ts';
import { silentLog, silentMeter } from '../../engine/telemetry/observe.ts';
import type { LoopbackPort } from '../../engine/turns/ports.ts';

export interface DeliveriesOptions {
  readonly database: Database;
  readonly transports: readonly Transport[];
  readonly loopback: LoopbackPort;
  readonly secrets: TextHiding;
  readonly settings: Settings['outbox'];
}

/** A round records at most this many deliveries of a transport, which is more than one turn sends. */
const MAX_PEEKED = 10_000;

function gatesOf(sink: Sink | null): ChannelGates {
  return (sink?.kind === 'network' ? sink.channelGates?.() : undefined) ?? new Map();
}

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

  /** Sends all deliveries that are due and that no gate holds back, and returns whether there were any. */
  async run(): Promise<boolean> {
    let hasMoved = false;
    for (const { name, sink } of this.#options.transports) {
      if (sink === null) continue;
      const due = await peekDeliveries(this.#options.database, name, MAX_PEEKED);
      if (due.length === 0) continue;
      for (const delivery of due) this.#byKey.set(publicKeyOf(delivery.idempotencyKey), delivery);
      const gates = gatesOf(sink);
      const gated = due.filter((delivery) => gates.has(channelKey(delivery)));
      this.#record(due.filter((delivery) => !gates.has(channelKey(delivery))));
      const pass = this.#passOf(name, sink);
      await pass.run();
      await pass.drain?.();
      const passed = await this.#withoutWaiting(name, gated);
      this.#record(passed);
      hasMoved ||= gated.length < due.length || passed.length > 0;
    }
    return hasMoved;
  }

  /** Returns the milliseconds until the next retry of a delivery or until a gate opens, or null if neither will happen. */
  async nextDueInMs(): Promise<number | null> {
    const { database, transports } = this.#options;
    const { dueInMs } = await nextLaterDelivery(
      database,
      transports.map(({ name }) => name),
    );
    const ids = transports.flatMap(({ sink }) =>
      [...gatesOf(sink).values()].flatMap((gate) => gate?.id ?? []),
    );
    const states = ids.length === 0 ? [] : await readListedGates(database, ids);
    const openings = states.map((state) => (allowanceOf(state).opensAtMs ?? Infinity) - state.nowMs);
    const nextMs = Math.min(dueInMs ?? Infinity, ...openings);
    return nextMs === Infinity ? null : nextMs;
  }

  #record(deliveries: readonly Delivery[]): void {
    for (const delivery of deliveries)
      if (!this.#sent.has(delivery.id)) this.#sent.set(delivery.id, delivery);
  }

  /** Leaves out the deliveries that are still due for the same attempt. */
  async #withoutWaiting(transport: string, gated: readonly Delivery[]): Promise<readonly Delivery[]> {
    if (gated.length === 0) return gated;
    const due = await peekDeliveries(this.#options.database, transport, MAX_PEEKED);
    const attempts = new Map(due.map(({ id, attempt }) => [id, attempt]));
    return gated.filter(({ id, attempt }) => attempts.get(id) !== attempt);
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
      callJitter: () => 0.5,
      isStopping: () => false,
      wake: () => {},
      wakeIn: () => {},
      meter: silentMeter,
      log: silentLog,
    });
  }
}
