/** Reports how many dead letters were stored, and warns at most once a minute when their limit is reached. */
import type { DeadLetterKind } from '../store/dead-letters.ts';
import type { Log, Meter } from '../telemetry/observe.ts';

const WARNING_INTERVAL_MS = 60_000;

/** Each list has one entry for each dead letter, which is the letter's kind. */
export interface LetterCounts {
  readonly kept: readonly DeadLetterKind[];
  /** These dead letters found no room, so their senders got the refusal, or their inputs wait. */
  readonly dropped: readonly DeadLetterKind[];
}

export interface DeadLetterReportOptions {
  readonly maxCount: number;
  readonly meter: Meter;
  readonly log: Log;
  /** A clock in milliseconds with any origin. Default: this process's clock. */
  readonly now?: () => number;
}

export class DeadLetterReport {
  readonly #options: DeadLetterReportOptions;
  readonly #now: () => number;
  #droppedCount = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(options: DeadLetterReportOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
  }

  counted({ kept, dropped }: LetterCounts): void {
    const { meter, log, maxCount } = this.#options;
    for (const kind of kept) meter.add('sutra_dead_letters_kept_total', 1, { kind });
    for (const kind of dropped) meter.add('sutra_dead_letters_dropped_total', 1, { kind });
    this.#droppedCount += dropped.length;
    if (dropped.length === 0 || this.#now() - this.#warnedAt < WARNING_INTERVAL_MS) return;
    log.error('dead-letter.limit-reached', { maxCount, droppedCount: this.#droppedCount });
    this.#droppedCount = 0;
    this.#warnedAt = this.#now();
  }
}
