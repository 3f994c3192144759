/**
 * Reads the send queue, from remembered positions while a held snapshot keeps many dead rows (`scan-position.ts`).
 *
 * No row may overtake another, so a position is a row's number and not an age. A row gets its number before its commit, so
 * a channel's position passes only numbers whose transactions have ended. A sender's long transaction thus holds it back.
 */
import type { StatementRunner } from '../ports/statement-runner.ts';
import {
  peekSent,
  peekSentFromPositions,
  readSenders,
  readSentHeads,
  type Senders,
  type SentRow,
} from '../store/send-queue.ts';
import { ScanPosition } from './scan-position.ts';

export class SendScans {
  readonly #isClogged: () => boolean;
  /** The last full pass, with the first row of each channel as JSON. */
  #pass: { readonly position: ScanPosition; readonly heads: string } | null = null;
  /** No row with a lower number can appear any more. */
  #settledPosition = 0;
  #awaited: Senders | null = null;

  constructor(isClogged: () => boolean = () => false) {
    this.#isClogged = isClogged;
  }

  /** This works like `peekSent`. */
  async peek(...[database, ...page]: Parameters<typeof peekSent>): Promise<readonly SentRow[]> {
    if (!this.#isClogged()) return peekSent(database, ...page);
    if (this.#pass === null || this.#pass.position.remainingMs <= 0) {
      const startedAt = performance.now();
      const heads = await this.#readHeads(database);
      this.#pass = { heads, position: new ScanPosition(startedAt, 0) };
    }
    return peekSentFromPositions(database, ...page, this.#pass.heads, this.#settledPosition);
  }

  /** The heads are read last, so that they include the rows of all senders that have ended. */
  async #readHeads(database: StatementRunner): Promise<string> {
    const current = await readSenders(database);
    const { transactionIds } = current;
    const awaited = transactionIds.length === 0 ? current : (this.#awaited ?? current);
    // A transaction changes its id when it is prepared.
    const isOpen = transactionIds.some((id) => id === null || awaited.transactionIds.includes(id));
    const { heads } = await readSentHeads(database);
    if (!isOpen) this.#settledPosition = awaited.lastPosition;
    this.#awaited = isOpen ? awaited : current;
    return heads;
  }
}
