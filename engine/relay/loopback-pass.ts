/**
 * Delivers outbox rows to this engine's own intake. Each row becomes a turn whose commit deletes it, so a successful
 * delivery needs no further write.
 *
 * K1 The rows of a batch are submitted together, so that their turns share a commit.
 * K2 A row that is busy or cannot be decrypted is set aside, and does not delay later rows.
 * K3 If the engine is at capacity, the pass ends. The remaining rows are delivered later, and no attempt is counted.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { Delivery } from '../ports/transport.ts';
import { DueRows, pageOf, type RowSource } from '../scheduler/due-rows.ts';
import { awaitsRepair, errorLabel, refusalKind } from '../scheduler/refusal.ts';
import { PositionedScan } from '../scheduler/scan-position.ts';
import { openDelivery, peekSealedDeliveries } from '../store/outbox/delivery.ts';
import type { SettledTurn } from '../turns/ports.ts';
import { engineFailure } from './attempt-outcome.ts';
import type { DeliveryPass, DeliveryPassOptions } from './delivery-pass.ts';

/** A batch has so many rows. This is a guess: it bounds the bodies in memory, and fills a batch of turns. */
const BATCH_SIZE = 100;

export class LoopbackPass implements DeliveryPass {
  readonly #options: DeliveryPassOptions;
  readonly #rows: DueRows<Delivery>;

  constructor(options: DeliveryPassOptions) {
    this.#options = options;
    const { runner, transport, meter, isClogged } = options;
    const scan = new PositionedScan();
    const source: RowSource<Delivery> = {
      take: async (setAside) => {
        const rows = await scan.read(isClogged?.() === true, (maxLateMs) =>
          peekSealedDeliveries(runner, transport, BATCH_SIZE, setAside, maxLateMs),
        );
        return pageOf(rows, BATCH_SIZE);
      },
      keyOf: ({ id }) => id,
      settle: (sealed) => this.#deliver(openDelivery(runner, sealed)),
      settled: () => meter.add('sutra_outbox_delivered_total', 1, { transport }),
      failed: (delivery, error) => this.#warn(delivery, error),
    };
    this.#rows = new DueRows(source, options.random);
  }

  run(): Promise<number | null> {
    return this.#rows.settleAll(this.#options.isStopping);
  }

  /** The outbox stores a failed attempt in its row, which is then no longer due and so counts as `gone`. */
  async #deliver(delivery: Delivery): Promise<SettledTurn> {
    const { loopback, settlement } = this.#options;
    try {
      return await loopback.deliverFromOutbox(delivery, null);
    } catch (error) {
      const kind = refusalKind(error);
      if (kind === 'outage' || kind === 'pressed' || awaitsRepair(error)) throw error;
      if (kind === 'refused' && error instanceof EngineError) {
        await settlement.failed(delivery, engineFailure(error.message, error.code));
      } else {
        this.#warn(delivery, error);
        await settlement.failed(delivery, engineFailure(`the inbound path failed: ${errorLabel(error)}`));
      }
      return 'gone';
    }
  }

  #warn({ id }: Delivery, error: unknown): void {
    const { transport, log } = this.#options;
    log.warn('outbox.delivery-put-off', { transport, deliveryId: id, cause: errorLabel(error) });
  }
}
