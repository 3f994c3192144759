/**
 * The current time for a batch's turns: the time of its transaction, by the database's clock. Many turns do not need it.
 *
 * - A caller that asks before the time was read gets a placeholder, and `isLacking` is set. Results that were computed
 *   from the placeholder are discarded.
 * - A call's long timeout may begin at an estimated time instead, which `confirm` then has the database check.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { confirmTime } from '../../store/instances/confirm.ts';
import type { ClockEstimate } from '../read/clock-estimate.ts';

/** An estimate can be some milliseconds early, which could matter to a shorter timeout. */
const MIN_ESTIMATED_TIMEOUT_MS = 10_000;

export class TurnTime {
  readonly #clock: ClockEstimate | null;
  readonly #startedAt = performance.now();
  #readMs: number | null = null;
  #estimatedMs: number | null = null;
  #wasAsked = false;
  #lacksEstimate = false;

  /** Create it before the transaction's first statement. Without a `clock`, no time is estimated. */
  constructor(clock: ClockEstimate | null = null) {
    this.#clock = clock;
  }

  /** This is null until the database has been asked for the time. */
  get readMs(): number | null {
    return this.#readMs;
  }

  takeReading(readMs: number): void {
    this.#readMs = readMs;
    this.#note(readMs);
  }

  /** Milliseconds since the epoch. */
  get nowMs(): number {
    this.#wasAsked = true;
    return this.#readMs ?? 0;
  }

  /** A turn has asked for a time that no estimate can replace. */
  get wasAsked(): boolean {
    return this.#wasAsked;
  }

  get isLacking(): boolean {
    return (this.#wasAsked || this.#lacksEstimate) && this.#readMs === null;
  }

  deadlineAfter(timeoutMs: number): number {
    if (this.#clock === null || timeoutMs < MIN_ESTIMATED_TIMEOUT_MS) return this.nowMs + timeoutMs;
    const estimatedMs = this.#estimatedMs ?? this.#clock.at(this.#startedAt);
    // If even this batch's reading gives no estimate, the next batches should read first, as they do for `nowMs`.
    if (this.#readMs !== null) return (estimatedMs === null ? this.nowMs : this.#readMs) + timeoutMs;
    this.#estimatedMs = estimatedMs;
    this.#lacksEstimate ||= estimatedMs === null;
    return (estimatedMs ?? 0) + timeoutMs;
  }

  /** If an estimate was used, this sends a statement that fails with a write conflict unless the estimate holds. */
  confirm(runner: StatementRunner): Promise<unknown>[] {
    if (this.#estimatedMs === null) return [];
    return [confirmTime(runner, this.#estimatedMs).then((readMs) => this.#note(readMs))];
  }

  #note(readMs: number): void {
    this.#clock?.note(readMs, this.#startedAt, performance.now());
  }
}
