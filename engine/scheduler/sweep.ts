/**
 * One sweep of retention runs its purges in small transactions, and steps over the rows that cannot be deleted.
 *
 * S1 A batch that meets a lock or fails is left for the end of the sweep, so it delays neither later rows nor other purges.
 * S2 Such a batch is then halved until only the rows at fault are left. The halves are tried from the last to the first,
 *    because deleting a row changes the offsets of all rows behind it.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { getOrAdd } from '../../base/get-or-add.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { causeOf, codeOf } from '../store/driver/connection-errors.ts';
import type { Database } from '../store/driver/database.ts';
import { limitPurgeWait, type RowRange } from '../store/maintenance/purge.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel, isOutage } from './refusal.ts';

/** The pause after each batch leaves the embedded database's one session to others for most of the time. This is a guess. */
const PAUSE_MS = 50;

/** A purge ends after so many failed batches, because each further batch has to read past all of them. */
const MAX_FAILED_BATCHES = 500;

const LOCK_TIMEOUT = '55P03';
const STATEMENT_TIMEOUT = '57014';

export interface SweptRows {
  /** The log counts the rows under this name. */
  readonly name: string;
  /** A batch that deletes fewer rows than this is the last one. */
  readonly limit: number;
  readonly deleteRange: (transaction: StatementRunner, range: RowRange) => Promise<number>;
}

export class Sweep {
  readonly counts: Record<string, number> = {};
  readonly #database: Database;
  readonly #log: Log;
  readonly #stopping: AbortSignal;
  readonly #failedRanges = new Map<SweptRows, RowRange[]>();
  readonly #reportedNames = new Set<string>();

  constructor(database: Database, log: Log, stopping: AbortSignal) {
    this.#database = database;
    this.#log = log;
    this.#stopping = stopping;
  }

  /** Returns how many rows it has deleted. @throws when the database is unavailable. */
  async purge(rows: SweptRows): Promise<number> {
    const { name, limit } = rows;
    const countBefore = (this.counts[name] ??= 0);
    let offset = 0;
    while (!this.#stopping.aborted && offset < MAX_FAILED_BATCHES * limit) {
      const range = { offset, count: limit };
      const outcome = await this.#delete(rows, range);
      if (outcome === 'done' || outcome === 'too-slow') break;
      if (outcome === 'failed') {
        // If an empty range fails too, the whole table is at fault, and no row can be stepped over.
        if ((await this.#delete(rows, { offset, count: 0 })) !== 'done') break;
        getOrAdd(this.#failedRanges, rows, () => []).push(range);
        offset += limit;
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
      const outcome = await this.#delete(rows, range);
      if (outcome === 'more') ranges.push(range);
      if (outcome === 'failed' && range.count > 1) ranges.push(...halvesOf(range));
      pending.push(next);
    }
  }

  pause(): Promise<void> {
    // The delay rejects only when the engine stops.
    return delay(PAUSE_MS, undefined, { signal: this.#stopping }).catch(() => {});
  }

  async #delete(
    { name, limit, deleteRange }: SweptRows,
    range: RowRange,
  ): Promise<'done' | 'more' | 'failed' | 'too-slow'> {
    try {
      const count = await this.#database.transaction(async (transaction) => {
        await limitPurgeWait(transaction);
        return deleteRange(transaction, range);
      });
      this.counts[name] = (this.counts[name] ?? 0) + count;
      return count < limit ? 'done' : 'more';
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

function halvesOf({ offset, count }: RowRange): RowRange[] {
  const half = Math.ceil(count / 2);
  return [
    { offset, count: half },
    { offset: offset + half, count: count - half },
  ];
}
