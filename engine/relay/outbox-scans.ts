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
import { findWaitingDeliveries, type WaitingDelivery } from '../store/outbox/gated-delivery.ts';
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
  readonly #bySelection = new Map<string, PositionedScan>();

  constructor(options: OutboxScansOptions) {
    this.#options = options;
  }

  claim(limit: number, room: ClaimRoom): Promise<readonly ClaimedDelivery[]> {
    const { runner, transport, visibilityMs, keepsOrder } = this.#options;
    return this.#read([room.maxBodyBytes, ...fullChannelsOf(room).toSorted()].join(), (maxLateMs) =>
      claimDeliveries(runner, transport, limit, visibilityMs, room, keepsOrder, maxLateMs),
    );
  }

  /** Finds the oldest due rows of some channels, without claiming them. */
  find(
    limit: number,
    channelKeys: readonly string[],
    { maxBodyBytes }: ClaimRoom,
  ): Promise<readonly WaitingDelivery[]> {
    const { runner, transport } = this.#options;
    return this.#read([maxBodyBytes, ...channelKeys].join(), (maxLateMs) =>
      findWaitingDeliveries(runner, transport, limit, channelKeys, maxBodyBytes, maxLateMs),
    );
  }

  /** @param selection names the rows that the scan reads. It is empty if the scan leaves none out. */
  async #read<Row extends { readonly lateMs: number }>(
    selection: string,
    read: (maxLateMs: number | null) => Promise<readonly Row[]>,
  ): Promise<readonly Row[]> {
    for (const [key, { position }] of this.#bySelection)
      if ((position?.remainingMs ?? 0) <= 0) this.#bySelection.delete(key);
    const scan = getOrAdd(this.#bySelection, selection, () => new PositionedScan());
    const rows = await scan.read(selection !== '' || this.#options.isClogged?.() === true, read);
    this.fullPassInMs = scan.fullPassInMs;
    return rows;
  }
}
