/**
 * Does the work of an engine's loops on request, and moves the database's clock.
 *
 * Time passes from one due time to the next, and never goes back. Every call ends, because rounds and due times are bounded.
 * Calls may overlap, as replicas do, so a worker can call the engine and wait for the work that follows.
 */
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { ANY_RELEASE } from '../../channels/pull/dispatch/queue.ts';
import type { Settings } from '../../config/settings.ts';
import { bufferingOf } from '../../engine/deployments/buffering.ts';
import type { EmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { expireLock } from '../../engine/store/streams/locks.ts';
import { nextVisibleAt } from '../../engine/store/tasks/fetch.ts';
import { dueLostLocks, nextLockExpiry } from '../../engine/store/tasks/lost-locks.ts';
import { nextTimerDue } from '../../engine/store/triggers/timers.ts';
import type { Parts } from '../assemble.ts';
import { Deliveries } from './deliveries.ts';
import { DueWork } from './due-work.ts';
import { mismatch, type Mismatch } from './mismatch.ts';

/** These workers do the tasks of a simulation, which are locked for `WORKER_ID`. */
export interface SimulatedWorkers {
  /** Lists the channels to fetch from. Tasks of other channels stay open. */
  channels(): readonly string[];
  /** Returns false to end the round, if the task might otherwise come back at once and without end. */
  work(task: LockedTask): Promise<boolean>;
  /** This is called when nothing else can happen. It may end tasks that are held, and returns whether it did. */
  whenIdle(): Promise<boolean>;
}

export interface VirtualClockOptions {
  readonly database: EmbeddedDatabase;
  readonly settings: Settings;
  readonly parts: Parts;
  readonly workers: SimulatedWorkers;
  readonly report: (mismatch: Mismatch) => void;
  /** Called when time has passed, before anything fires. */
  readonly moved?: (nowMs: number) => Promise<void>;
  /** The engine must come to rest within this many rounds. The default of 1,000 is a guess, far above the needs of a flow. */
  readonly maxRounds?: number | undefined;
}

export const WORKER_ID = 'scenario';
/** A lock lasts 100 years, so that a task that is left open is not fetched again. */
const LOCK_MS = 100 * 366 * 86_400_000;
const LOST_LOCK_BATCH = 200;
const MAX_ROUNDS = 1_000;
/** This allows a timer every minute for more than three days. The number is a guess. */
const MAX_DUE_TIMES = 5_000;

export class VirtualClock {
  readonly deliveries: Deliveries;
  readonly #options: VirtualClockOptions;
  readonly #due: DueWork;
  #nowMs = -Infinity;

  constructor(options: VirtualClockOptions) {
    const { database, settings, report } = options;
    const { intake, transports } = options.parts;
    this.#options = options;
    this.deliveries = new Deliveries({
      database,
      transports,
      loopback: intake,
      secrets: intake.tasks.secrets,
      settings: settings.outbox,
    });
    this.#due = new DueWork({
      database,
      timers: intake,
      starts: intake.starts,
      schedules: options.parts.services.schedules,
      buffer: intake.buffer,
      notices: intake.notices,
      report,
    });
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Moves the embedded database's own clock, so that due times, locks and `now()` are computed as in production. The time is
   * rounded up, because due times have microseconds and the clock only milliseconds.
   */
  async set(atMs: number): Promise<void> {
    this.#nowMs = Math.max(this.#nowMs, Math.ceil(atMs));
    await this.#options.database.setClock(this.#nowMs);
  }

  /** Does all work that needs no time to pass. If the work never ends, that is reported and the result is false. */
  async rest(): Promise<boolean> {
    const { parts, workers, maxRounds = MAX_ROUNDS } = this.#options;
    const canBuffer = bufferingOf(parts.registry.live()).size > 0;
    for (let round = 0; round < maxRounds; round += 1) {
      // The buffer comes first, so that a buffered message reaches its wait before a worker or a service can end that wait.
      if ((canBuffer || parts.intake.buffer.hasKept) && (await this.#due.runBuffer())) continue;
      const hasSent = await this.deliveries.run();
      const hasFired = await this.#due.run();
      const hasWorked = await this.#work();
      if (!hasSent && !hasFired && !hasWorked && !(await workers.whenIdle())) return true;
    }
    return this.#endless(`the engine was not at rest after ${String(maxRounds)} rounds`);
  }

  /** Lets time pass, and returns false like `rest`. @param isDone is called after each due time; true stops the clock there */
  async pass(untilMs: number, isDone?: () => Promise<boolean>): Promise<boolean> {
    for (let count = 0; count < MAX_DUE_TIMES; count += 1) {
      const nextMs = await this.#nextDueAtMs();
      const isLast = nextMs === null || nextMs > untilMs;
      await this.set(isLast ? untilMs : nextMs);
      await this.#options.moved?.(this.#nowMs);
      if (!(await this.rest())) return false;
      if (isLast || (await isDone?.()) === true) return true;
    }
    return this.#endless(`more than ${String(MAX_DUE_TIMES)} times came due while time passed`);
  }

  /** Moves the clock to the next timer of an instance, which the next round fires. Returns false if there is none. */
  async skipToTimer(): Promise<boolean> {
    const { nextDueAtMs } = await nextTimerDue(this.#options.database);
    // A timer that far ahead is the end of a simulated lock, for which an interrupted call waits.
    if (nextDueAtMs === null || nextDueAtMs > this.#nowMs + LOCK_MS / 2) return false;
    await this.set(nextDueAtMs);
    return true;
  }

  /** Ends the lock of a task at once, as if its worker had died long enough ago. */
  async loseLock({ id: taskId, tokenHash }: LockedTask): Promise<void> {
    const { database, parts } = this.#options;
    await expireLock(database, { taskId, tokenHash });
    await parts.pull.tasks.settleLostLock(taskId);
  }

  /** Ends lost locks and gives the open tasks to the workers. Returns whether there were any. */
  async #work(): Promise<boolean> {
    const { database, parts, workers } = this.#options;
    const lost = await dueLostLocks(database, LOST_LOCK_BATCH);
    for (const { id } of lost) await parts.pull.tasks.settleLostLock(id);
    let hasWorked = lost.length > 0;
    for (let task = await this.#fetch(); task !== null; task = await this.#fetch()) {
      hasWorked = true;
      if (!(await workers.work(task))) break;
    }
    return hasWorked;
  }

  async #fetch(): Promise<LockedTask | null> {
    const channels = this.#options.workers.channels();
    if (channels.length === 0) return null;
    const demand = {
      workerId: WORKER_ID,
      channels,
      access: { scope: null, release: ANY_RELEASE },
      maxTasks: 1,
      lockDurationMs: LOCK_MS,
      waitMs: 0,
    };
    const { tasks } = await this.#options.parts.pull.tasks.fetch(demand, new AbortController().signal);
    return tasks[0] ?? null;
  }

  async #nextDueAtMs(): Promise<number | null> {
    const nowMs = this.#nowMs;
    const waits = [await this.deliveries.nextDueInMs(), ...(await this.#taskWaitsMs())];
    const times = [
      await this.#due.nextDueAtMs(),
      (await nextLockExpiry(this.#options.database)).nextDueAtMs,
      ...waits.map((inMs) => (inMs === null ? null : nowMs + inMs)),
    ];
    // Work that is due although the engine is at rest is stuck, so only later times count.
    const ahead = times.flatMap((atMs) => (atMs !== null && Math.ceil(atMs) > nowMs ? [atMs] : []));
    return ahead.length === 0 ? null : Math.min(...ahead);
  }

  /** Lists the delays, in milliseconds, after which there may be a task to fetch. */
  async #taskWaitsMs(): Promise<readonly number[]> {
    const { database, parts, workers } = this.#options;
    const pairs = workers
      .channels()
      .flatMap((channel) =>
        parts.registry.live().map(({ id }) => ({ queue: `${id} ${channel}`, channel, deploymentId: id })),
      );
    const due = await nextVisibleAt(database, pairs);
    const delays = [...due.values()].filter((delayMs) => delayMs > 0);
    if (delays.length === due.size) return delays;
    // A task that is due and was not fetched waits at a gate.
    return [...delays, ...(await parts.pull.dispatcher.services.opensInMs(database))];
  }

  #endless(message: string): false {
    this.#options.report(mismatch('SUTRA.SCENARIO.NEVER_AT_REST', message, {}));
    return false;
  }
}
