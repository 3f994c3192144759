/** Reads due timers or expired locks, from a remembered position while a held snapshot keeps many dead ones (`scan-position.ts`). */
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { DueReads, NextTimer } from '../store/triggers/timers.ts';
import { MAX_SLEEP_MS } from './due-loop.ts';
import { PositionedScan } from './scan-position.ts';

export class DueScans<Row extends { readonly lateMs: number }> {
  readonly #reads: DueReads<Row>;
  readonly #isClogged: () => boolean;
  readonly #scan = new PositionedScan();

  constructor(reads: DueReads<Row>, isClogged: () => boolean = () => false) {
    this.#reads = reads;
    this.#isClogged = isClogged;
  }

  /** While this holds, each pass must call `due`, which sets, renews and drops the position. */
  get usesPosition(): boolean {
    return this.#scan.position !== null || this.#isClogged();
  }

  due(database: StatementRunner, count: number, setAside: readonly string[]): Promise<readonly Row[]> {
    return this.#scan.read(this.#isClogged(), (maxLateMs) =>
      maxLateMs === null
        ? this.#reads.due(database, count, setAside)
        : this.#reads.dueFromPosition(database, count, setAside, maxLateMs),
    );
  }

  async next(database: StatementRunner, maxAheadMs = MAX_SLEEP_MS): Promise<NextTimer> {
    const { position, fullPassInMs } = this.#scan;
    if (position === null) return this.#reads.next(database);
    const next = await this.#reads.nextFromPosition(database, position.maxLateMs, maxAheadMs);
    if (fullPassInMs === null) return next;
    return { ...next, nextDueAtMs: Math.min(next.nextDueAtMs ?? Infinity, next.nowMs + fullPassInMs) };
  }
}
