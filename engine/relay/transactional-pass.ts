/**
 * Delivers outbox rows through a transactional sink. Each `move` is one statement and so one transaction: a delivery is
 * always in exactly one of the two tables.
 *
 * X1 A row that makes the statement fail does not block the others. The batch shrinks to one row, and the failing row
 *    is rescheduled with the usual backoff.
 */
import type { TransactionalSink } from '../ports/transport.ts';
import { errorLabel, isOutage } from '../scheduler/refusal.ts';
import { peekDeliveries } from '../store/outbox/delivery.ts';
import { engineFailure } from './attempt-outcome.ts';
import type { DeliveryPass, DeliveryPassOptions } from './delivery-pass.ts';

/** One statement moves this many rows. It is a guess: large enough to share a commit, and small enough to hold no lock for long. */
const BATCH_SIZE = 500;

export class TransactionalPass implements DeliveryPass {
  readonly #sink: TransactionalSink;
  readonly #options: DeliveryPassOptions;
  #limit = BATCH_SIZE;

  constructor(sink: TransactionalSink, options: DeliveryPassOptions) {
    this.#sink = sink;
    this.#options = options;
  }

  async run(): Promise<number | null> {
    while (!this.#options.isStopping()) {
      const limit = this.#limit;
      const movedCount = await this.#move(limit);
      if (movedCount === null) continue;
      this.#limit = Math.min(limit * 2, BATCH_SIZE);
      if (movedCount < limit) break;
    }
    return null;
  }

  /** Returns how many rows were moved, or null if a row made the statement fail. */
  async #move(limit: number): Promise<number | null> {
    let counts: ReadonlyMap<string, number>;
    try {
      counts = await this.#sink.move(this.#options.runner, limit);
    } catch (error) {
      if (isOutage(error)) throw error;
      this.#limit = 1;
      if (limit === 1) await this.#rescheduleFirst(error);
      return null;
    }
    const movedCount = [...counts.values()].reduce((sum, count) => sum + count, 0);
    if (movedCount === 0) return 0;
    const { transport, meter } = this.#options;
    meter.add('sutra_outbox_delivered_total', movedCount, { transport });
    this.#sink.moved(counts);
    return movedCount;
  }

  /**
   * Reschedules the first due row, which is the one that `move` tried. If another replica has taken that row meanwhile, the next
   * one is merely delivered a little later.
   */
  async #rescheduleFirst(error: unknown): Promise<void> {
    const { runner, transport, settlement, log } = this.#options;
    const [first] = await peekDeliveries(runner, transport, 1);
    if (first === undefined) throw error;
    log.warn('outbox.delivery-put-off', { transport, deliveryId: first.id, cause: errorLabel(error) });
    await settlement.failed(first, engineFailure(`moving the delivery failed: ${errorLabel(error)}`));
  }
}
