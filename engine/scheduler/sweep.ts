/**
 * One sweep of retention runs its purges in small transactions, and steps over the rows that cannot be deleted.
 *
 * S1 A batch that meets a lock or fails is left for the end of the sweep, so it delays neither later rows nor other purges.
 * S2 Such a batch is then halved until only the rows at fault are left. The halves are tried from the last to the first,
 *    because deleting a row changes the offsets of all rows behind it.
 * S3 A purge ends with the rows that had expired when it began, so a steady flow of new ones cannot starve the other purges.
 * S4 Batches grow while they are quick. A busy replica makes few round trips in a second, so small ones would not keep up with it.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { getOrAdd } from '../../base/get-or-add.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { causeOf, codeOf, STATEMENT_TIMEOUT } from '../store/driver/connection-errors.ts';
import type { Database } from '../store/driver/database.ts';
import { recordPurgeProgress } from '../store/maintenance/purge-progress.ts';
import { firstRange, type Purged, type RowRange } from '../store/maintenance/purge-walk.ts';
import { limitPurgeWait } from '../store/maintenance/purge.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel, isOutage } from './refusal.ts';

/** The pause after each batch leaves the database to others. This is a guess. */
const PAUSE_MS = 50;

/** The next batch is twice as large if one took under half of this time, and half as large if it took longer. Both are guesses. */
const BATCH_MS = { shared: 400, onlySession: 50 };

/** A batch has at most so many times the rows of the first one, which bounds its locks and its memory. */
const MAX_GROWTH = 64;

/** A purge ends after so many failed batches, because each of them is searched at the end of the sweep. */
const MAX_FAILED_BATCHES = 500;

/** A long sweep records its progress this often. */
const RECORD_INTERVAL_MS = 10_000;

const LOCK_TIMEOUT = '55P03';

export interface SweptRows {
  /** The log counts the rows under this name. */
  readonly name: string;
  /** The purge's progress is recorded under this name, unless the rows are only a part of its work. */
  readonly table?: string;
  /** The first batch has so many rows. */
  readonly limit: number;
  /** @param elapsedMs the time since the purge began, which it adds to its retention (S3) */
  readonly deleteRange: (transaction: StatementRunner, range: RowRange, elapsedMs: number) => Promise<Purged>;
}

export class Sweep {
  readonly counts: Record<string, number> = {};
  readonly #database: Database;
  readonly #log: Log;
  readonly #stopping: AbortSignal;
  readonly #failedRanges = new Map<SweptRows, RowRange[]>();
  readonly #reportedNames = new Set<string>();
  /** The size of the next batch, for the rows whose purge is called several times in a sweep. */
  readonly #batchSizes = new Map<string, number>();
  /** For each table, all rows are deleted that had expired at this time of the monotonic clock. It is null if that is not known. */
  readonly #doneUntil = new Map<string, number | null>();
  #recordedAt = performance.now();

  constructor(database: Database, log: Log, stopping: AbortSignal) {
    this.#database = database;
    this.#log = log;
    this.#stopping = stopping;
  }

  /** Returns how many rows it has deleted. @throws when the database is unavailable. */
  async purge(rows: SweptRows): Promise<number> {
    const { name, table, limit } = rows;
    const countBefore = (this.counts[name] ??= 0);
    const beganAt = performance.now();
    let range = firstRange(this.#batchSizes.get(table ?? name) ?? limit);
    let failedCount = 0;
    if (table !== undefined) await this.noteProgress(table, null);
    while (!this.#stopping.aborted && failedCount < MAX_FAILED_BATCHES) {
      const batchAt = performance.now();
      const purged = await this.#delete(rows, range, batchAt - beganAt);
      if (purged === 'too-slow') break;
      if (purged === 'failed') {
        // If an empty range fails too, the whole table is at fault, and no row can be stepped over.
        if (typeof (await this.#delete(rows, { ...range, count: 0 })) === 'string') break;
        getOrAdd(this.#failedRanges, rows, () => []).push(range);
        failedCount += 1;
        range = { from: range.from, offset: range.offset + range.count, count: limit };
      } else {
        const behindMs = purged.hasMore ? purged.behindMs : 0;
        if (table !== undefined && failedCount === 0 && behindMs !== null)
          await this.noteProgress(table, beganAt - behindMs);
        if (!purged.hasMore || isStuck(range, purged)) break;
        range = rangeAfter(range, purged, this.#nextSize(limit, range.count, performance.now() - batchAt));
        this.#batchSizes.set(table ?? name, range.count);
      }
      await this.pause();
    }
    return this.counts[name] - countBefore;
  }

  /** Deletes what it can of the failed batches within `budgetMs`. The purges take turns. */
  async retryFailed(budgetMs: number): Promise<void> {
    const endsAt = performance.now() + budgetMs;
    const pending = [...this.#failedRanges].reverse();
    for (let next = pending.shift(); next !== undefined; next = pending.shift()) {
      if (this.#stopping.aborted || performance.now() > endsAt) return;
      const [rows, ranges] = next;
      const range = ranges.pop();
      if (range === undefined) continue;
      const purged = await this.#delete(rows, range);
      if (typeof purged !== 'string' && purged.deleted >= rows.limit) ranges.push(range);
      if (purged === 'failed' && range.count > 1) ranges.push(...halvesOf(range));
      pending.push(next);
    }
  }

  hasFailed(name: string): boolean {
    return this.#reportedNames.has(name);
  }

  /** Notes that the table has no row left that had expired at `doneUntil`, a time of the monotonic clock. */
  async noteProgress(table: string, doneUntil: number | null): Promise<void> {
    this.#doneUntil.set(table, doneUntil);
    if (performance.now() - this.#recordedAt > RECORD_INTERVAL_MS) await this.recordProgress();
  }

  async recordProgress(): Promise<void> {
    const now = performance.now();
    const lagsMs = new Map([...this.#doneUntil].map(([table, at]) => [table, at === null ? null : now - at]));
    this.#recordedAt = now;
    this.#doneUntil.clear();
    await recordPurgeProgress(this.#database, lagsMs);
  }

  pause(): Promise<void> {
    // The delay rejects only when the engine stops.
    return delay(PAUSE_MS, undefined, { signal: this.#stopping }).catch(() => {});
  }

  #nextSize(first: number, last: number, tookMs: number): number {
    const batchMs = this.#database.poolSize > 1 ? BATCH_MS.shared : BATCH_MS.onlySession;
    if (tookMs > batchMs) return Math.max(first, last / 2);
    return tookMs < batchMs / 2 ? Math.min(first * MAX_GROWTH, last * 2) : last;
  }

  async #delete(
    { name, deleteRange }: SweptRows,
    range: RowRange,
    elapsedMs = 0,
  ): Promise<Purged | 'failed' | 'too-slow'> {
    try {
      const [, purged] = await this.#database.transaction((transaction) =>
        Promise.all([limitPurgeWait(transaction), deleteRange(transaction, range, elapsedMs)]),
      );
      this.counts[name] = (this.counts[name] ?? 0) + purged.deleted;
      return purged;
    } catch (error) {
      const state = codeOf(causeOf(error));
      if (isOutage(error) && state !== LOCK_TIMEOUT && state !== STATEMENT_TIMEOUT) throw error;
      const cause = state === LOCK_TIMEOUT ? 'locked' : errorLabel(error);
      if (!this.#reportedNames.has(name)) this.#log.warn('retention.failed', { rows: name, cause });
      this.#reportedNames.add(name);
      return state === STATEMENT_TIMEOUT ? 'too-slow' : 'failed';
    }
  }
}

/** The same range would come again, as when a trigger discards the deletions. */
function isStuck({ from }: RowRange, { deleted, kept, reached }: Purged): boolean {
  return deleted + kept === 0 && reached === from;
}

/** Many rows can have the same position. While a purge is among them, the offset steps over those that stay. */
function rangeAfter({ from, offset }: RowRange, { reached, kept }: Purged, count: number): RowRange {
  const hasMoved = reached !== null && reached !== from;
  return hasMoved ? { from: reached, offset: 0, count } : { from, offset: offset + kept, count };
}

function halvesOf({ from, offset, count }: RowRange): RowRange[] {
  const half = Math.ceil(count / 2);
  return [
    { from, offset, count: half },
    { from, offset: offset + half, count: count - half },
  ];
}
