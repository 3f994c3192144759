/**
 * Settles the due rows of one table, a page at a time, and retries those that stay. Every loop over due rows uses it.
 *
 * R1 A row that is busy or whose turn fails is set aside, and the next page leaves it out, so it delays no other row. A position
 *    in the table would not do that: a commit may add a row behind it, which would then wait for all blocked rows to be retried.
 * R2 Only this class retries such a row. The queue of turns answers `busy` at once, so a page never waits for a lock.
 * R3 If the engine has no room, the pass ends, and nothing is held against the rows.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import type { SettledTurn } from '../turns/ports.ts';
import { Cooldown, MAX_SET_ASIDE } from './cooldown.ts';
import { awaitsRepair, isEngineFull, refusalKind } from './refusal.ts';

/** So many rows are taken together, so that their turns share commits. This is a guess. */
const PAGE_ROWS = 200;

/** A busy row is held for the length of one turn, mostly a few milliseconds. */
export const BUSY_BACKOFF = { baseDelayMs: 20, maxDelayMs: 1_000, jitter: true } as const;

/** A failed turn is retried often enough to recover, and seldom enough to keep the log readable. This is a guess. */
const FAILED_BACKOFF = { baseDelayMs: 1_000, maxDelayMs: 60_000, jitter: true } as const;

export interface RowSource<Row> {
  /** Returns at most `count` due rows, the longest due first, without those whose key or group is in `setAside`. */
  take(setAside: readonly string[], count: number): Promise<TakenRows<Row>>;
  keyOf(row: Row): string;
  /** A busy row sets its whole group aside, so that a brief lock does not reorder the rows of one instance. Default: its key. */
  groupOf?(row: Row): string;
  /** So many rows are settled at the same time. Default: the whole page. */
  readonly concurrency?: number;
  /** @throws when no turn could be made of the row. An outage ends the pass. */
  settle(row: Row): Promise<SettledTurn>;
  /** This is called when this replica's own turn has settled the row. */
  settled?(row: Row): void;
  failed(row: Row, error: unknown): void;
}

export interface TakenRows<Row> {
  readonly rows: readonly Row[];
  /** More rows may be due now. */
  readonly hasMore: boolean;
}

export function pageOf<Row>(rows: readonly Row[], count: number): TakenRows<Row> {
  return { rows, hasMore: rows.length === count };
}

interface PageOutcome {
  readonly busyGroups: Set<string>;
  /** The page got past the rows that were being retried, so further ones may return without starving the rest. */
  hasAdvanced: boolean;
  isEngineFull: boolean;
}

export class DueRows<Row> {
  readonly #source: RowSource<Row>;
  readonly #random: () => number;
  readonly #busy: Cooldown;
  readonly #failed: Cooldown;
  #fullCount = 0;

  constructor(source: RowSource<Row>, random: () => number) {
    this.#source = source;
    this.#random = random;
    this.#busy = new Cooldown(BUSY_BACKOFF, MAX_SET_ASIDE, random);
    this.#failed = new Cooldown(FAILED_BACKOFF, MAX_SET_ASIDE, random);
  }

  /** Returns the milliseconds until the next retry, or null if none is needed. @throws when the database is unavailable. */
  async settleAll(isStopping: () => boolean): Promise<number | null> {
    let mayReturn = true;
    while (!isStopping()) {
      const setAside = this.#busy.keys(mayReturn).concat(this.#failed.keys(mayReturn));
      const { rows, hasMore } = await this.#source.take(setAside, PAGE_ROWS);
      const page = await this.#settlePage(rows);
      this.#fullCount = page.isEngineFull ? this.#fullCount + 1 : 0;
      if (page.isEngineFull) return backoffDelayMs(BUSY_BACKOFF, this.#fullCount, this.#random);
      if (!hasMore || setAside.length + PAGE_ROWS > MAX_SET_ASIDE) break;
      mayReturn = page.hasAdvanced;
    }
    const nextMs = Math.min(this.#busy.nextMs() ?? Infinity, this.#failed.nextMs() ?? Infinity);
    return nextMs === Infinity ? null : nextMs;
  }

  async #settlePage(rows: readonly Row[]): Promise<PageOutcome> {
    const page: PageOutcome = { busyGroups: new Set(), hasAdvanced: rows.length === 0, isEngineFull: false };
    const { concurrency = rows.length } = this.#source;
    for (let start = 0; start < rows.length; start += concurrency) {
      const settling = rows.slice(start, start + concurrency).map((row) => this.#settle(row, page));
      for (const result of await Promise.allSettled(settling))
        if (result.status === 'rejected') throw result.reason;
    }
    for (const group of page.busyGroups) this.#busy.put(group);
    return page;
  }

  async #settle(row: Row, page: PageOutcome): Promise<void> {
    const key = this.#source.keyOf(row);
    const group = this.#source.groupOf?.(row) ?? key;
    if (!this.#busy.has(group) && !this.#failed.has(key)) page.hasAdvanced = true;
    try {
      const outcome = await this.#source.settle(row);
      if (outcome === 'busy') {
        page.busyGroups.add(group);
        return;
      }
      page.hasAdvanced = true;
      this.#busy.release(group);
      this.#failed.release(key);
      if (outcome === 'done') this.#source.settled?.(row);
    } catch (error) {
      const kind = refusalKind(error);
      if (kind === 'outage') throw error;
      if (isEngineFull(error)) page.isEngineFull = true;
      else if (kind === 'pressed' || awaitsRepair(error)) page.busyGroups.add(group);
      else {
        this.#failed.put(key);
        this.#source.failed(row, error);
      }
    }
  }
}
