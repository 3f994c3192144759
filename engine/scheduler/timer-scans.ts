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
import { PositionedScan } from './scan-position.ts';

export class TimerScans {
  readonly #isClogged: () => boolean;
  readonly #scan = new PositionedScan();

  constructor(isClogged: () => boolean = () => false) {
    this.#isClogged = isClogged;
  }

  due(database: StatementRunner, count: number, setAside: readonly string[]): Promise<readonly DueTimer[]> {
    return this.#scan.read(this.#isClogged(), (maxLateMs) =>
      maxLateMs === null
        ? dueTimers(database, count, setAside)
        : dueTimersFromPosition(database, count, setAside, maxLateMs),
    );
  }

  async next(database: StatementRunner): Promise<NextTimer> {
    const { position, fullPassInMs } = this.#scan;
    if (position === null) return nextTimerDue(database);
    const next = await nextTimerFromPosition(database, position.maxLateMs, MAX_SLEEP_MS);
    if (fullPassInMs === null) return next;
    return { ...next, nextDueAtMs: Math.min(next.nextDueAtMs ?? Infinity, next.nowMs + fullPassInMs) };
  }
}
