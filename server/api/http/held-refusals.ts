/**
 * Slows down senders that an overloaded engine refuses, by answering them later.
 *
 * A refusal costs about a quarter of an order, and frees its connection for the next request. At three times the capacity,
 * refusing at once takes half of the thread. While its answer is held, a sender's connection brings nothing, and its body
 * stays unread. To stop reading the socket instead would also stop the workers' calls and probes that a proxy sends over it.
 *
 * H1 Only the answer waits. The message is refused when it arrives, so `max-wait` still bounds those that are accepted.
 * H2 A few refusals are answered at once, and all of them while the thread has time to spare.
 * H3 An answer waits for at most `maxHoldMs`, the oldest go first, and what they keep in memory is bounded.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { eventLoopShare } from '../../../engine/turns/pacing.ts';

/** This many refusals in a burst, and this many a second after it, are sent without delay. They take about 2 % of the thread. */
export const FREE_REFUSALS = 200;
/** A refusal is delayed for at most this long, because many webhook senders give up after ten seconds. */
const LONGEST_HOLD_MS = 8_000;
const HOLD_PER_MAX_WAIT = 4;
const TICK_MS = 20;
/** Below this utilisation the thread has time to spare. As in `Pacing`, an engine whose database is saturated is half busy. */
const SPARE_BELOW_SHARE = 0.5;
/** Guesses at the memory of a held request: its request and response objects, and the part of its body that Node buffers. */
const REQUEST_BYTES = 6_000;
const UNREAD_BODY_BYTES = 131_072;

const TENANT_LIMIT_CODES: ReadonlySet<string> = new Set([
  'SUTRA.TENANT.RATE_EXCEEDED',
  'SUTRA.TENANT.INSTANCES_FULL',
  'SUTRA.TENANT.FETCHES_FULL',
]);

export interface HeldRefusalsOptions {
  /** Returns `sutra.intake.max-wait`. A lower value gives quicker refusals, and 0 turns the delay off. */
  readonly maxWaitMs: () => number;
  /** Default: this process's monotonic clock. */
  readonly nowMs?: () => number;
  /** Returns the share of time for which the thread is busy. Default: Node's event loop utilisation. */
  readonly busyShare?: () => number;
  /** The memory that held requests may use. Default: a quarter of the limit for waiting request bodies. */
  readonly maxBytes?: number;
}

interface Held {
  readonly since: number;
  readonly bytes: number;
  readonly release: () => void;
}

export function isOverload(error: unknown): boolean {
  return error instanceof EngineError && error.code === 'SUTRA.INTAKE.CAPACITY';
}

export function isOverTenantLimit(error: unknown): boolean {
  return error instanceof EngineError && TENANT_LIMIT_CODES.has(error.code);
}

export class HeldRefusals {
  readonly #options: Required<HeldRefusalsOptions>;
  readonly #held: Held[] = [];
  #bytes = 0;
  #allowance = FREE_REFUSALS;
  #refilledAt = -Infinity;

  constructor(options: HeldRefusalsOptions) {
    const maxBytes = heapLimits.waitingBytes / 4;
    this.#options = { nowMs: () => performance.now(), busyShare: eventLoopShare(), maxBytes, ...options };
  }

  get count(): number {
    return this.#held.length;
  }

  /** Resolves when the refusal may be sent, or returns null to send it now. @param bodyBytes the Content-Length, or NaN */
  hold(bodyBytes: number): Promise<void> | null {
    const since = this.#refill();
    if (this.#held.length === 0 && this.#allowance >= 1) {
      this.#allowance -= 1;
      return null;
    }
    const bytes = REQUEST_BYTES + (bodyBytes < UNREAD_BODY_BYTES ? bodyBytes : UNREAD_BODY_BYTES);
    if (this.#bytes + bytes > this.#options.maxBytes) return null;
    this.#bytes += bytes;
    if (this.#held.length === 0) setTimeout(() => this.#release(), TICK_MS);
    return new Promise((release) => this.#held.push({ since, bytes, release }));
  }

  #release(): void {
    const { maxWaitMs, busyShare } = this.#options;
    const dueSince = this.#refill() - Math.min(HOLD_PER_MAX_WAIT * maxWaitMs(), LONGEST_HOLD_MS);
    if (busyShare() < SPARE_BELOW_SHARE) this.#allowance = FREE_REFUSALS;
    const firstNotDue = this.#held.findIndex(({ since }) => since > dueSince);
    const count = Math.max(firstNotDue === -1 ? Infinity : firstNotDue, Math.floor(this.#allowance));
    for (const { bytes, release } of this.#held.splice(0, count)) {
      this.#allowance = Math.max(0, this.#allowance - 1);
      this.#bytes -= bytes;
      release();
    }
    if (this.#held.length > 0) setTimeout(() => this.#release(), TICK_MS);
  }

  /** Refills the allowance of immediate refusals, and returns the current time. */
  #refill(): number {
    const nowMs = this.#options.nowMs();
    this.#allowance = Math.min(
      FREE_REFUSALS,
      this.#allowance + ((nowMs - this.#refilledAt) * FREE_REFUSALS) / 1_000,
    );
    this.#refilledAt = nowMs;
    return nowMs;
  }
}
