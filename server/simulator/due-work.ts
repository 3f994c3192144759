/**
 * Fires due timers, start timers, schedules, signals, notices and buffered messages through the same ports as the engine's own loops. A
 * row that is refused is reported once and not tried again, because a scenario has no operator.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { Notices } from '../../engine/intake/notices/notices.ts';
import type { Schedules } from '../../engine/runs/schedules.ts';
import { takeBufferChecks } from '../../engine/store/buffer/checks.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { dueNoticeSenders, nextNoticeDue, senderKey } from '../../engine/store/notices.ts';
import { dueSchedules, nextScheduleDue } from '../../engine/store/runs/schedules.ts';
import { dueSignalDeliveries } from '../../engine/store/triggers/signals.ts';
import { dueStartTimers, nextStartTimerDue } from '../../engine/store/triggers/start-timers.ts';
import { dueTimers, nextTimerDue } from '../../engine/store/triggers/timers.ts';
import type { BufferPort, SignalPort, StartTimerPort, TimerPort } from '../../engine/turns/ports.ts';
import { mismatch, type Mismatch } from './mismatch.ts';

export interface DueWorkOptions {
  readonly database: Database;
  readonly timers: TimerPort;
  readonly starts: StartTimerPort & SignalPort;
  readonly schedules: Pick<Schedules, 'fire'>;
  readonly buffer: BufferPort;
  readonly notices: Notices;
  readonly report: (mismatch: Mismatch) => void;
}

const BATCH = 200;
const MAX_SIGNAL_BYTES = 8 * 1024 * 1024;

export class DueWork {
  readonly #options: DueWorkOptions;
  readonly #refusedKeys = new Set<string>();

  constructor(options: DueWorkOptions) {
    this.#options = options;
  }

  /** Fires all rows that are due, and returns whether there were any. */
  async run(): Promise<boolean> {
    const hasSignals = await this.#signals();
    const hasTimers = await this.#timers();
    const hasStarts = await this.#startTimers();
    const hasJobs = await this.#schedules();
    const hasNotices = await this.#notices();
    return hasSignals || hasTimers || hasStarts || hasJobs || hasNotices;
  }

  /** Delivers the buffered messages that have a wait, and expires old ones. Returns whether there may be more to do. */
  async runBuffer(): Promise<boolean> {
    const { database, buffer } = this.#options;
    const isUnswept = (await buffer.sweep()) === 'more';
    const { rows, hasMore } = await takeBufferChecks(database, [...this.#refusedKeys], BATCH);
    await this.#fire(
      rows,
      ({ lookupKey }) => lookupKey,
      (check) => buffer.check(check),
    );
    return isUnswept || hasMore;
  }

  /** Returns the next future due time of a timer, a schedule or a notice, or null if there is none. */
  async nextDueAtMs(): Promise<number | null> {
    const { database } = this.#options;
    const times = [
      await nextTimerDue(database),
      await nextStartTimerDue(database),
      await nextScheduleDue(database),
      ...(this.#options.notices.isInUse() ? [await nextNoticeDue(database)] : []),
    ];
    const due = times.flatMap(({ nextDueAtMs }) => (nextDueAtMs === null ? [] : [nextDueAtMs]));
    return due.length === 0 ? null : Math.min(...due);
  }

  async #signals(): Promise<boolean> {
    const due = await dueSignalDeliveries(this.#options.database, [], BATCH, MAX_SIGNAL_BYTES);
    return this.#fire(
      due,
      ({ id }) => `signal ${String(id)}`,
      (row) => this.#options.starts.deliverSignal(row),
    );
  }

  async #timers(): Promise<boolean> {
    const due = await dueTimers(this.#options.database, BATCH);
    const keyOf = ({ instanceId, waitId }: (typeof due)[number]): string => `${instanceId} ${String(waitId)}`;
    return this.#fire(due, keyOf, (row) => this.#options.timers.fireTimer(row));
  }

  async #startTimers(): Promise<boolean> {
    const due = await dueStartTimers(this.#options.database, BATCH);
    const keyOf = (row: (typeof due)[number]): string =>
      `${row.processId} ${row.startEventId} ${String(row.trigger)}`;
    return this.#fire(due, keyOf, async (row) => {
      const outcome = await this.#options.starts.fireStartTimer(row);
      return typeof outcome === 'object' ? 'done' : outcome;
    });
  }

  async #schedules(): Promise<boolean> {
    const { database, schedules } = this.#options;
    return this.#fire(
      await dueSchedules(database, BATCH),
      ({ id }) => id,
      ({ id }) => schedules.fire(id),
    );
  }

  async #notices(): Promise<boolean> {
    const { notices } = this.#options;
    if (!notices.isInUse()) return false;
    const due = await dueNoticeSenders(this.#options.database, BATCH, []);
    return this.#fire(due, senderKey, (sender) => notices.send(sender));
  }

  async #fire<Row>(
    rows: readonly Row[],
    keyOf: (row: Row) => string,
    settle: (row: Row) => Promise<unknown>,
  ): Promise<boolean> {
    const open = rows.filter((row) => !this.#refusedKeys.has(keyOf(row)));
    for (const row of open) {
      try {
        await settle(row);
      } catch (error) {
        if (!(error instanceof EngineError)) throw error;
        this.#refusedKeys.add(keyOf(row));
        const message = `what came due was refused: ${error.message} [${error.code}]`;
        this.#options.report(mismatch('SUTRA.SCENARIO.MESSAGE_REFUSED', message, error.place ?? {}));
      }
    }
    return open.length > 0;
  }
}
