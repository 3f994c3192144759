/**
 * Tells the database's administrator why it gets slower: by gauges, and by one warning with all figures. It also tells claims
 * and timers when they should start from a remembered position (`scan-position.ts`).
 */
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Settings } from '../../config/settings.ts';
import type { Database } from '../store/driver/database.ts';
import { readDatabaseHealth, readNextTransaction, type DatabaseHealth } from '../store/maintenance/health.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import { SharedReading } from '../telemetry/shared-reading.ts';
import { errorLabel, isOutage } from './refusal.ts';

export interface HealthWatchOptions {
  readonly database: Database;
  readonly settings: Pick<Settings, 'instance'>;
  readonly meter: Meter;
  readonly log: Log;
  /** Tests replace the clock, which counts milliseconds. Default: the monotonic clock. */
  readonly now?: () => number;
}

/** The embedded database has one session, so nobody can hold a snapshot there. */
const INTERVAL_MS = { postgresql: 5_000, embedded: 60_000 };

/** So many dead entries cost a claim about 4 ms. With a snapshot of this age, the engine's own vacuum cannot remove them. */
const CLOGGED = { deadRows: 10_000, snapshotSeconds: 5 };

/** A snapshot is reported at this age, or sooner if it keeps so many dead rows in one table. Both are guesses. */
const REPORTED = { snapshotSeconds: 900, deadRows: 50_000 };

/** A purge is late once it has missed so many sweeps, and at least this time. A new replica gets that time for its first sweep. */
const LATE = { sweeps: 3, minMs: 600_000 };

/** The warning is repeated this often while its reasons stay the same. */
const REPEAT_MS = 900_000;

interface Health extends DatabaseHealth {
  readonly snapshotSeconds: number;
}

export class HealthWatch {
  readonly reading = new SharedReading(() => this.#read());
  readonly loop: WakeLoop;
  readonly #options: HealthWatchOptions;
  readonly #now: () => number;
  readonly #startedAt: number;
  /** The times at which this replica saw transaction numbers that the oldest snapshot has not reached, the oldest first. */
  #marks: { readonly transaction: number; readonly at: number }[] = [];
  #clogged: ReadonlySet<string> = new Set();
  #warned = { reasons: '', at: 0 };

  constructor(options: HealthWatchOptions) {
    const { database, meter, log } = options;
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
    this.#startedAt = this.#now();
    this.loop = new WakeLoop({
      firstDelayMs: INTERVAL_MS[database.kind],
      pass: () => this.check().then(() => INTERVAL_MS[database.kind]),
      onFailure: (error, failures) => {
        if (failures === 1 && !isOutage(error))
          log.warn('database.health-unchecked', { cause: errorLabel(error) });
      },
    });
    this.reading.gauge(meter, 'sutra_database_oldest_snapshot_seconds', (health) => [
      { labels: { holder: health.oldestSnapshot?.holder ?? 'none' }, value: health.snapshotSeconds },
    ]);
    this.reading.gauge(meter, 'sutra_database_dead_rows', ({ deadRows }) =>
      deadRows.map(({ table, count }) => ({ labels: { table }, value: count })),
    );
    this.reading.gauge(meter, 'sutra_database_stored_bytes', ({ stored }) => [
      { labels: {}, value: stored.bytes },
    ]);
    this.reading.gauge(meter, 'sutra_purge_lag_seconds', ({ purges }) =>
      purges.map(({ table, lagSeconds }) => ({ labels: { table }, value: lagSeconds })),
    );
  }

  /** Returns whether a held snapshot keeps many dead rows in the table. */
  isClogged(table: string): boolean {
    return this.#clogged.has(table);
  }

  async check(): Promise<void> {
    this.reading.outdate();
    const health = await this.reading.read();
    const { oldestSnapshot, snapshotSeconds, deadRows, purges } = health;
    const kept = snapshotSeconds < CLOGGED.snapshotSeconds ? [] : deadRows;
    this.#clogged = new Set(kept.filter(({ count }) => count > CLOGGED.deadRows).map(({ table }) => table));
    const now = this.#now();
    const lateMs = Math.max(
      LATE.minMs,
      LATE.sweeps * this.#options.settings.instance.retentionSweepIntervalMs,
    );
    const late = purges.filter(
      ({ lagSeconds }) => lagSeconds * 1000 > lateMs && now - this.#startedAt > LATE.minMs,
    );
    const isHeld =
      snapshotSeconds > REPORTED.snapshotSeconds || kept.some(({ count }) => count > REPORTED.deadRows);
    const reasons = [
      ...(isHeld ? ['an old snapshot keeps the vacuum from removing dead rows'] : []),
      ...(late.length > 0 ? ['expired rows are not deleted in time'] : []),
    ].join('; ');
    if (reasons === this.#warned.reasons && now - this.#warned.at < REPEAT_MS) return;
    this.#warned = { reasons, at: now };
    if (reasons === '') return;
    this.#options.log.warn('database.needs-attention', {
      reasons,
      oldestSnapshot: oldestSnapshot?.description ?? null,
      snapshotSeconds,
      deadRows: Object.fromEntries(
        deadRows.filter(({ count }) => count > 0).map(({ table, count }) => [table, count]),
      ),
      purgeLagSeconds: Object.fromEntries(late.map(({ table, lagSeconds }) => [table, lagSeconds])),
    });
  }

  /** Where the server does not tell a snapshot's age, it is at least the time since this replica first saw a later transaction. */
  async #read(): Promise<Health> {
    const { database } = this.#options;
    const transaction = await readNextTransaction(database);
    const health = await readDatabaseHealth(database);
    const { transactionCount = 0, ageSeconds = null } = health.oldestSnapshot ?? {};
    const now = this.#now();
    this.#marks = this.#marks.filter((mark) => mark.transaction > transaction - transactionCount);
    const seenMs = now - (this.#marks[0]?.at ?? now);
    // The marks thin out as the snapshot ages, so a slot that is held for months leaves a few hundred.
    if (transactionCount > 0 && now - (this.#marks.at(-1)?.at ?? -Infinity) > seenMs / 50)
      this.#marks.push({ transaction, at: now });
    return { snapshotSeconds: ageSeconds ?? Math.round(seenMs / 1000), ...health };
  }
}
