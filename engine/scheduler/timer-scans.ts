/** Reads due timers, from a remembered position while a held snapshot keeps many dead ones (`scan-position.ts`). */
import type { StatementRunner } from '../ports/statement-runner.ts';
import {
  dueTimers,
  dueTimersFromPosition,
  nextTimerDue,
  nextTimerFromPosition,
  type DueTimer,
  type NextTimer,
} from '../store/triggers/timers.ts';
import { MAX_SLEEP_MS } from './due-loop.ts';
import { ScanPosition } from './scan-position.ts';

export class TimerScans {
  readonly #isClogged: () => boolean;
  #position: ScanPosition | null = null;
  /** The last scan started at the position, so it may have missed a timer. */
  #wasPartial = false;

  constructor(isClogged: () => boolean = () => false) {
    this.#isClogged = isClogged;
  }

  async due(database: StatementRunner, count: number, setAside: readonly string[]): Promise<DueTimer[]> {
    const startedAt = performance.now();
    const position = this.#position;
    this.#wasPartial = position !== null && position.remainingMs > 0;
    if (position !== null && this.#wasPartial) {
      const timers = await dueTimersFromPosition(database, count, setAside, position.maxLateMs);
      position.advance(startedAt, timers[0]?.lateMs ?? 0);
      return timers;
    }
    const timers = await dueTimers(database, count, setAside);
    this.#position = this.#isClogged() ? new ScanPosition(startedAt, timers[0]?.lateMs ?? 0) : null;
    return timers;
  }

  async next(database: StatementRunner): Promise<NextTimer> {
    const position = this.#position;
    if (position === null) return nextTimerDue(database);
    const next = await nextTimerFromPosition(database, position.maxLateMs, MAX_SLEEP_MS);
    if (!this.#wasPartial) return next;
    return {
      ...next,
      nextDueAtMs: Math.min(next.nextDueAtMs ?? Infinity, next.nowMs + position.remainingMs),
    };
  }
}
