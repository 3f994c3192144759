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
 * C3 A row whose turn fails is retried with backoff, and does not block other rows.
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
import type { SettledTurn } from '../turns/ports.ts';
import { Cooldown } from './cooldown.ts';
import { errorLabel, refusalKind } from './refusal.ts';

/** Rows taken together, so that their turns share commits. A guess. */
const BATCH_SIZE = 200;

/** How late at most a row is noticed whose replica died after writing it; one statement in that time. */
const MAX_SLEEP_MS = 5_000;

/** A busy row is held for the length of one turn, mostly a few milliseconds. */
const BUSY_BACKOFF = { baseDelayMs: 20, maxDelayMs: 1_000, jitter: true } as const;

/** A row whose turn failed unexpectedly. A guess: often enough to recover, seldom enough to read the log. */
const FAILED_BACKOFF = { baseDelayMs: 1_000, maxDelayMs: 60_000, jitter: true } as const;

const ASIDE_CAPACITY = 5_000;

/** What is due, and what becomes of it. */
export interface DueWork<Row> {
  /** Due rows that nobody holds, the longest due first, at most `count` and none of `away` (keys). */
  take(away: ReadonlySet<string>, count: number): Promise<TakenRows<Row>>;
  next(): Promise<NextTimer>;
  keyOf(row: Row): string;
  /** @throws EngineError when no turn could be made of it; what is `outage` by its code ends the pass. */
  settle(row: Row): Promise<SettledTurn>;
  /** It was settled by this replica's own turn. */
  settled(row: Row): void;
  failed(row: Row, error: unknown): void;
  /** For a pass that fails: its label in `sutra_clock_failures_total`, and its event in the log. */
  readonly passFailure: { readonly of: string; readonly event: string };
}

export interface TakenRows<Row> {
  readonly rows: readonly Row[];
  /** There may be more that are due now. */
  readonly hasMore: boolean;
}

export interface DueLoopOptions {
  readonly database: StatementRunner;
  readonly meter: Meter;
  readonly log: Log;
  /** Spreads delays. Default: `Math.random`. */
  readonly random?: (() => number) | undefined;
  /** Default: 5 seconds. Longer: a dead replica's rows are late. Shorter: more statements when idle. */
  readonly maxSleepMs?: number | undefined;
}

type Outcome = 'settled' | 'busy' | 'pressed';

export class DueLoop<Row> implements Service {
  readonly #work: DueWork<Row>;
  readonly #random: () => number;
  readonly #maxSleepMs: number;
  readonly #loop: WakeLoop;
  readonly #busy: Cooldown;
  readonly #failed: Cooldown;
  /** The database's clock when it was last asked, and this machine's monotonic clock after the answer. */
  #anchor: { readonly databaseMs: number; readonly localMs: number } | null = null;
  #heldLooks = 0;

  constructor(work: DueWork<Row>, options: DueLoopOptions) {
    this.#work = work;
    this.#random = options.random ?? Math.random;
    this.#maxSleepMs = options.maxSleepMs ?? MAX_SLEEP_MS;
    this.#busy = new Cooldown(BUSY_BACKOFF, ASIDE_CAPACITY, this.#random);
    this.#failed = new Cooldown(FAILED_BACKOFF, ASIDE_CAPACITY, this.#random);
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

  /** After a commit that wrote rows which are due at once. */
  wake(): void {
    this.#loop.wake();
  }

  /** After a commit that wrote rows: when the earliest of them is due, by the database's clock. */
  noticeDue(dueAtMs: number): void {
    if (this.#anchor === null) {
      this.#loop.wake();
      return;
    }
    const elapsedMs = performance.now() - this.#anchor.localMs;
    // The anchor is late by the answer's way back, so this never wakes before the row is due.
    this.#loop.wakeIn(dueAtMs - (this.#anchor.databaseMs + elapsedMs));
  }

  async #pass(): Promise<number> {
    while (!this.#loop.isStopping) {
      const away = new Set([...this.#busy.keys(), ...this.#failed.keys()]);
      if (away.size + BATCH_SIZE > ASIDE_CAPACITY) break;
      const { rows, hasMore } = await this.#work.take(away, BATCH_SIZE);
      const isPressed = await this.#settleAll(rows);
      if (isPressed || !hasMore) break;
    }
    return await this.#sleepMs();
  }

  /** True when the engine has no room for more. @throws when the database is away. */
  async #settleAll(rows: readonly Row[]): Promise<boolean> {
    const results = await Promise.allSettled(rows.map((row) => this.#settle(row)));
    const failure = results.find((result) => result.status === 'rejected');
    if (failure !== undefined) throw failure.reason;
    return results.some((result) => result.status === 'fulfilled' && result.value === 'pressed');
  }

  async #settle(row: Row): Promise<Outcome> {
    const key = this.#work.keyOf(row);
    try {
      const outcome = await this.#work.settle(row);
      if (outcome === 'busy') {
        this.#busy.put(key);
        return 'busy';
      }
      this.#busy.release(key);
      this.#failed.release(key);
      if (outcome === 'done') this.#work.settled(row);
      return 'settled';
    } catch (error) {
      const kind = refusalKind(error);
      if (kind === 'outage') throw error;
      if (kind === 'pressed') {
        this.#busy.put(key);
        return 'pressed';
      }
      this.#failed.put(key);
      this.#work.failed(row, error);
      return 'settled';
    }
  }

  async #sleepMs(): Promise<number> {
    const { nowMs, isOneDue, nextDueAtMs } = await this.#work.next();
    this.#anchor = { databaseMs: nowMs, localMs: performance.now() };
    this.#heldLooks = isOneDue ? this.#heldLooks + 1 : 0;
    return Math.min(
      this.#maxSleepMs,
      nextDueAtMs === null ? Infinity : nextDueAtMs - nowMs,
      this.#busy.nextMs() ?? Infinity,
      this.#failed.nextMs() ?? Infinity,
      isOneDue ? backoffDelayMs(BUSY_BACKOFF, this.#heldLooks, this.#random) : Infinity,
    );
  }
}

/** For rows that are read in one order: asks for as many more as are away, and leaves those out. */
export async function takeBeside<Row>(
  due: (limit: number) => Promise<readonly Row[]>,
  keyOf: (row: Row) => string,
  away: ReadonlySet<string>,
  count: number,
): Promise<TakenRows<Row>> {
  const limit = away.size + count;
  const found = await due(limit);
  const rows = found.filter((row) => !away.has(keyOf(row))).slice(0, count);
  return { rows, hasMore: found.length === limit };
}
