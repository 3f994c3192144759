/**
 * A scheduler loop that runs a turn for every due row. Every replica runs one for each kind of row, such as timers, start
 * timers and signal deliveries. There is no leader: the row lock decides which replica runs the turn, and the turn's
 * commit deletes or updates ("settles") the row.
 *
 * The loop sleeps until the next due time, or until it is told of an earlier one.
 *
 * C1 A row is settled once. It is normal to find that another replica has settled it (`gone`) or is doing so (`busy`).
 * C2 The database's clock decides whether a row is due and how long to sleep. The local clock only measures the time
 *    since the last query.
 * C3 A row that is busy or whose turn fails is retried with backoff, and does not delay other rows (`due-rows.ts`).
 * C4 No sleep is longer than `maxSleepMs`, so that the rows of a crashed replica are found.
 * C5 A database failure neither ends the loop nor makes it spin: the pass is retried with backoff.
 */
import { performance } from 'node:perf_hooks';
import { backoffDelayMs } from '../../base/backoff.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { NextTimer } from '../store/triggers/timers.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import { BUSY_BACKOFF, DueRows, type RowSource } from './due-rows.ts';
import { errorLabel } from './refusal.ts';

/** The loop sleeps at most this long, so that it finds rows whose replica died after writing them. */
export const MAX_SLEEP_MS = 5_000;

export interface DueWork<Row> extends RowSource<Row> {
  next(): Promise<NextTimer>;
  /** A failed pass gets this label in `sutra_clock_failures_total`, and this event in the log. */
  readonly passFailure: { readonly of: string; readonly event: string };
}

export interface DueLoopOptions {
  readonly database: StatementRunner;
  readonly meter: Meter;
  readonly log: Log;
  /** The source of jitter for delays. Default: `Math.random`. */
  readonly random?: (() => number) | undefined;
  /** A longer sleep delays the rows of a dead replica, and a shorter one costs more statements when idle. Default: 5 seconds. */
  readonly maxSleepMs?: number | undefined;
}

export class DueLoop<Row> implements Service {
  readonly #work: DueWork<Row>;
  readonly #random: () => number;
  readonly #maxSleepMs: number;
  readonly #loop: WakeLoop;
  readonly #rows: DueRows<Row>;
  /** The database's clock when it was last asked, and this machine's monotonic clock after the answer. */
  #anchor: { readonly databaseMs: number; readonly localMs: number } | null = null;
  /** So many passes in a row have left a due row behind. */
  #unfinishedPassCount = 0;

  constructor(work: DueWork<Row>, options: DueLoopOptions) {
    this.#work = work;
    this.#random = options.random ?? Math.random;
    this.#maxSleepMs = options.maxSleepMs ?? MAX_SLEEP_MS;
    this.#rows = new DueRows(work, this.#random);
    this.#loop = new WakeLoop({
      pass: () => this.#pass(),
      onFailure: (error, failures, delayMs) => {
        const { of, event } = work.passFailure;
        options.meter.add('sutra_clock_failures_total', 1, { of });
        options.log.error(event, { failures, retryInMs: Math.round(delayMs), cause: errorLabel(error) });
      },
      random: this.#random,
    });
  }

  async start(): Promise<void> {
    await this.#loop.start();
    this.#loop.wake();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
  }

  /** Call this after a commit has written rows that are due at once. */
  wake(): void {
    this.#loop.wake();
  }

  /** Call this after a commit has written rows, with their earliest due time by the database's clock. */
  noticeDue(dueAtMs: number): void {
    if (this.#anchor === null) {
      this.#loop.wake();
      return;
    }
    const elapsedMs = performance.now() - this.#anchor.localMs;
    // The estimate of the database's clock lags by the network delay, so the loop never wakes before the row is due.
    this.#loop.wakeIn(dueAtMs - (this.#anchor.databaseMs + elapsedMs));
  }

  async #pass(): Promise<number> {
    const retryInMs = await this.#rows.settleAll(() => this.#loop.isStopping);
    const { nowMs, isOneDue, nextDueAtMs } = await this.#work.next();
    this.#anchor = { databaseMs: nowMs, localMs: performance.now() };
    this.#unfinishedPassCount = isOneDue ? this.#unfinishedPassCount + 1 : 0;
    return Math.min(
      this.#maxSleepMs,
      nextDueAtMs === null ? Infinity : nextDueAtMs - nowMs,
      retryInMs ?? Infinity,
      isOneDue ? backoffDelayMs(BUSY_BACKOFF, this.#unfinishedPassCount, this.#random) : Infinity,
    );
  }
}
