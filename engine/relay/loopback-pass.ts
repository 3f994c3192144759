/**
 * Delivers outbox rows to this engine's own intake. Each row becomes a turn whose commit deletes it, so a successful
 * delivery needs no further write.
 *
 * K1 The rows of a batch are submitted together, so that their turns share a commit.
 * K2 A busy row gets a short cooldown. It is not submitted again at once, and does not block later rows.
 * K3 If the engine is at capacity, the pass ends. The remaining rows are delivered later, and no attempt is counted.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { Delivery } from '../ports/transport.ts';
import { Cooldown } from '../scheduler/cooldown.ts';
import { errorLabel, refusalKind } from '../scheduler/refusal.ts';
import { peekDeliveries } from '../store/outbox/delivery.ts';
import type { DeliveryPass, DeliveryPassOptions } from './delivery-pass.ts';

/** Rows in one batch. A guess: it bounds the bodies in memory, and fills a turn batch. */
const BATCH_SIZE = 100;

/** A busy row is held for the length of one turn, mostly a few milliseconds. */
const ASIDE_BACKOFF = { baseDelayMs: 20, maxDelayMs: 1_000, jitter: true } as const;
const ASIDE_CAPACITY = 2_000;

export class LoopbackPass implements DeliveryPass {
  readonly #options: DeliveryPassOptions;
  readonly #aside: Cooldown;

  constructor(options: DeliveryPassOptions) {
    this.#options = options;
    this.#aside = new Cooldown(ASIDE_BACKOFF, ASIDE_CAPACITY, options.random);
  }

  async run(): Promise<number | null> {
    const { runner, transport } = this.#options;
    while (!this.#options.isStopping()) {
      const away = this.#aside.keys();
      if (away.length + BATCH_SIZE > ASIDE_CAPACITY) break;
      const deliveries = await peekDeliveries(runner, transport, BATCH_SIZE, away);
      const results = await Promise.allSettled(deliveries.map((delivery) => this.#take(delivery)));
      const failure = results.find((result) => result.status === 'rejected');
      if (failure !== undefined) throw failure.reason;
      const isPressed = results.some((result) => result.status === 'fulfilled' && result.value === 'pressed');
      if (isPressed || deliveries.length < BATCH_SIZE) break;
    }
    return this.#aside.nextMs();
  }

  async #take(delivery: Delivery): Promise<'taken' | 'busy' | 'pressed'> {
    try {
      const outcome = await this.#options.loopback.deliverFromOutbox(delivery, null);
      if (outcome === 'busy') {
        this.#aside.put(delivery.id);
        return 'busy';
      }
      this.#aside.release(delivery.id);
      if (outcome === 'done') {
        this.#options.meter.add('sutra_outbox_delivered_total', 1, { transport: this.#options.transport });
      }
      return 'taken';
    } catch (error) {
      return await this.#refused(delivery, error);
    }
  }

  async #refused(delivery: Delivery, error: unknown): Promise<'taken' | 'pressed'> {
    const { settlement, transport, log } = this.#options;
    const kind = refusalKind(error);
    if (kind === 'outage') throw error;
    if (kind === 'pressed') {
      this.#aside.put(delivery.id);
      return 'pressed';
    }
    this.#aside.release(delivery.id);
    if (kind === 'refused' && error instanceof EngineError) {
      await settlement.poisoned(delivery, error.code, error.message);
      return 'taken';
    }
    log.warn('outbox.delivery-put-off', { transport, deliveryId: delivery.id, cause: errorLabel(error) });
    await settlement.failed(delivery, `the inbound path failed: ${errorLabel(error)}`);
    return 'taken';
  }
}
