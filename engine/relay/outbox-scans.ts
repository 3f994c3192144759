/**
 * Claims the outbox rows of a network transport. A claim starts from a remembered position (`scan-position.ts`) if it would
 * otherwise step over the same rows each time: the dead ones under a held snapshot, or the backlog of a channel that is full.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { PositionedScan } from '../scheduler/scan-position.ts';
import {
  claimDeliveries,
  fullChannelsOf,
  type ClaimedDelivery,
  type ClaimRoom,
} from '../store/outbox/delivery.ts';
import type { DeliveryPassOptions } from './delivery-pass.ts';

export interface OutboxScansOptions extends Pick<DeliveryPassOptions, 'runner' | 'transport' | 'isClogged'> {
  readonly visibilityMs: number;
  readonly keepsOrder: boolean | undefined;
}

export class OutboxScans {
  /** If the last claim may have missed a row, this is the time until a claim will find it. Otherwise it is null. */
  fullPassInMs: number | null = null;
  readonly #options: OutboxScansOptions;
  /** A position holds only for claims that leave out the same rows. */
  readonly #byFullChannels = new Map<string, PositionedScan>();

  constructor(options: OutboxScansOptions) {
    this.#options = options;
  }

  async claim(limit: number, room: ClaimRoom): Promise<readonly ClaimedDelivery[]> {
    const { runner, transport, visibilityMs, keepsOrder, isClogged } = this.#options;
    for (const [key, { position }] of this.#byFullChannels)
      if ((position?.remainingMs ?? 0) <= 0) this.#byFullChannels.delete(key);
    const leftOut = [room.maxBodyBytes, ...fullChannelsOf(room).toSorted()].join();
    const scan = getOrAdd(this.#byFullChannels, leftOut, () => new PositionedScan());
    const deliveries = await scan.read(leftOut !== '' || isClogged?.() === true, (maxLateMs) =>
      claimDeliveries(runner, transport, limit, visibilityMs, room, keepsOrder, maxLateMs),
    );
    this.fullPassInMs = scan.fullPassInMs;
    return deliveries;
  }
}
