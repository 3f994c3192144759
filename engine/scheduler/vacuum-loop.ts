/**
 * Vacuums tables that autovacuum does not reach in time. The embedded database has no autovacuum, so there it covers all
 * tables. On a server, autovacuum runs once a minute by default. That is too rare only for the queue tables, whose claims
 * step over the index entries of dead rows, so there it covers only those.
 *
 * V1 A table is vacuumed only after enough writes. An idle engine runs one small statement in each interval.
 * V2 Tables are vacuumed one at a time, in separate statements. On the embedded database, turns can use the only session
 *    in between. On a server, a vacuum holds one connection of the pool.
 * V3 A database failure neither ends the loop nor makes it spin.
 * V4 A table is skipped for ten times as long as its last vacuum took, whatever the result. A vacuum that was cancelled,
 *    or that an open transaction made useless, is thus not repeated at once.
 * V5 The embedded database also gets a checkpoint soon after its write-ahead log has grown, so that the log stays small.
 *
 * Replicas do not coordinate. They check at different times, and skip a table that was just vacuumed or is being vacuumed.
 */
import { performance } from 'node:perf_hooks';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { Database } from '../store/driver/database.ts';
import {
  checkpointIfDue,
  readQueuesUpkeep,
  readTablesUpkeep,
  vacuumQueue,
  vacuumTable,
  type TableUpkeep,
} from '../store/maintenance/vacuum.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel } from './refusal.ts';

export interface VacuumLoopOptions {
  readonly database: Database;
  readonly log: Log;
  /**
   * With a longer interval, tables and their scans grow. With a shorter one, a connection is held more often. Default: one minute
   * on the embedded database, and two seconds on a server.
   */
  readonly intervalMs?: number;
  /** Tests replace the clock, which counts milliseconds. Default: the monotonic clock. */
  readonly now?: () => number;
}

interface VacuumPlan {
  readonly intervalMs: number;
  /** A vacuum that took longer is logged. */
  readonly slowMs: number;
  readonly readUpkeep: (database: Database) => Promise<TableUpkeep[]>;
  readonly vacuum: (database: Database, upkeep: TableUpkeep) => Promise<void>;
}

const vacuumPlans = {
  // A vacuum blocks the embedded engine, so one that takes over a second is logged.
  embedded: { intervalMs: 60_000, slowMs: 1_000, readUpkeep: readTablesUpkeep, vacuum: vacuumTable },
  // At 2,700 orders a second, two seconds leave 11,000 dead entries. With 40,000, a claim took 19 ms instead of 1 to 5.
  // A vacuum that takes over ten seconds is logged, because it has used a third of its timeout.
  postgresql: { intervalMs: 2_000, slowMs: 10_000, readUpkeep: readQueuesUpkeep, vacuum: vacuumQueue },
} satisfies Record<Database['kind'], VacuumPlan>;

/** The need for a checkpoint is checked this often in each interval, because a minute of large messages writes a gigabyte of WAL. */
const CHECKPOINT_CHECKS_PER_INTERVAL = 12;

/** A table rests this many times as long as its last vacuum took, which limits the time spent on it. The factor is a guess. */
const REST_FACTOR = 10;

/** Returns null on a server with a pool of one connection, where a vacuum would hold up every turn. Autovacuum does the work there. */
export function createVacuumLoop(options: VacuumLoopOptions): VacuumLoop | null {
  const { kind, poolSize } = options.database;
  return kind === 'postgresql' && poolSize < 2 ? null : new VacuumLoop(options);
}

export class VacuumLoop implements Service {
  readonly #options: VacuumLoopOptions;
  readonly #plan: VacuumPlan;
  readonly #intervalMs: number;
  readonly #now: () => number;
  readonly #loop: WakeLoop;
  readonly #checkpoints: WakeLoop | null;
  /** This maps a table to the time before which it is not vacuumed again. */
  readonly #restingUntil = new Map<string, number>();

  constructor(options: VacuumLoopOptions) {
    this.#options = options;
    this.#plan = vacuumPlans[options.database.kind];
    this.#intervalMs = options.intervalMs ?? this.#plan.intervalMs;
    this.#now = options.now ?? (() => performance.now());
    const loopOf = (event: string, pass: () => Promise<number>): WakeLoop =>
      new WakeLoop({
        pass,
        onFailure: (error, failures, delayMs) =>
          options.log.warn(event, { cause: errorLabel(error), failures, delayMs }),
      });
    this.#loop = loopOf('vacuum.failed', () => this.#pass());
    this.#checkpoints =
      options.database.kind === 'embedded' ? loopOf('checkpoint.failed', () => this.#checkpoint()) : null;
  }

  /**
   * The first check comes at a random time in the second interval, so that replicas which start together check at different
   * times.
   */
  async start(): Promise<void> {
    await this.#loop.start();
    this.#loop.wakeIn(this.#intervalMs * (1 + Math.random()));
    await this.#checkpoints?.start();
    this.#checkpoints?.wakeIn(this.#intervalMs / CHECKPOINT_CHECKS_PER_INTERVAL);
  }

  /** Waits for a vacuum under way, on a server at most as long as a statement may take. */
  async stop(): Promise<void> {
    await Promise.all([this.#loop.stop(), this.#checkpoints?.stop()]);
  }

  async #checkpoint(): Promise<number> {
    await checkpointIfDue(this.#options.database);
    return this.#intervalMs / CHECKPOINT_CHECKS_PER_INTERVAL;
  }

  async #pass(): Promise<number> {
    for (const upkeep of await this.#plan.readUpkeep(this.#options.database)) {
      if (this.#loop.isStopping) break;
      if (this.#now() >= (this.#restingUntil.get(upkeep.table) ?? 0)) await this.#vacuum(upkeep);
    }
    return this.#intervalMs;
  }

  async #vacuum(upkeep: TableUpkeep): Promise<void> {
    const { database, log } = this.#options;
    const { table } = upkeep;
    const startedAt = this.#now();
    let failure: { readonly error: unknown } | null = null;
    try {
      await this.#plan.vacuum(database, upkeep);
    } catch (error) {
      // The error is not thrown, so that the other tables get their turn. The next pass notices an unavailable database.
      failure = { error };
    }
    const endedAt = this.#now();
    this.#restingUntil.set(table, endedAt + REST_FACTOR * (endedAt - startedAt));
    const tookMs = Math.round(endedAt - startedAt);
    if (failure !== null) log.warn('vacuum.failed', { table, cause: errorLabel(failure.error), tookMs });
    else if (tookMs > this.#plan.slowMs) log.info('vacuum.slow', { table, tookMs });
  }
}
