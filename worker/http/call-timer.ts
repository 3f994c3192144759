/** The timeout of one call. One that the user has set covers the whole call, and a default one ends only a transfer that stalls. */
import { monotonicNow, startTimer } from '../timing.ts';

export interface CallLimits {
  readonly timeoutMs: number;
  /** If this is set, the call goes on beyond its other limits until its transfer has not moved for this long. */
  readonly stallMs?: number | undefined;
  /** Returns the end of the lock, in monotonic milliseconds. It may move during the call, which does not wait beyond it. */
  readonly until?: () => number;
  readonly onMoved?: () => void;
}

/** A body above this size may take a noticeable time on a slow line. */
export const LARGE_BODY_BYTES = 65_536;
/** A transfer has moved once this many bytes have come, so an answer that only drips still times out. */
export const MOVED_BYTES = 4_096;
/** The default `pollMargin` grows by the line's delay. Until that is measured, it may be this long, as for any other call. */
export const UNKNOWN_DELAY_MS = 10_000;
/** The last try may begin shortly before the lock's end, and still deserves a chance. */
const MIN_TIMEOUT_MS = 1_000;

export class CallTimer {
  readonly #limits: CallLimits;
  readonly #onTimeout: (afterMs: number) => void;
  readonly #startedAt = monotonicNow();
  #bufferedMs = 0;
  /** These times count from the call's start. */
  #endMs: number;
  #leastMs = MIN_TIMEOUT_MS;
  #receivedBytes = 0;
  #cancel: () => void;

  constructor(limits: CallLimits, bodyBytes: number, onTimeout: (afterMs: number) => void) {
    this.#limits = limits;
    this.#onTimeout = onTimeout;
    if (limits.stallMs !== undefined && bodyBytes > MOVED_BYTES) this.#bufferedMs = bufferedMs(bodyBytes);
    this.#endMs = limits.timeoutMs + this.#bufferedMs;
    this.#cancel = startTimer(this.#allowedMs(), () => this.#check());
  }

  moved(): void {
    const { stallMs, onMoved } = this.#limits;
    if (stallMs === undefined) return;
    this.#leastMs = monotonicNow() - this.#startedAt + stallMs;
    this.#endMs = Math.max(this.#endMs, this.#leastMs + this.#bufferedMs);
    onMoved?.();
  }

  /** Counts bytes of the answer. */
  received(byteCount: number): void {
    this.#bufferedMs = 0;
    this.#receivedBytes += byteCount;
    if (this.#receivedBytes < MOVED_BYTES) return;
    this.#receivedBytes = 0;
    this.moved();
  }

  stop(): void {
    this.#cancel();
  }

  #allowedMs(): number {
    const lockMs = (this.#limits.until?.() ?? Infinity) - this.#startedAt;
    return Math.min(this.#endMs, Math.max(lockMs, this.#leastMs));
  }

  #check(): void {
    const allowedMs = this.#allowedMs();
    const leftMs = this.#startedAt + allowedMs - monotonicNow();
    if (leftMs > 1) this.#cancel = startTimer(leftMs, () => this.#check());
    else this.#onTimeout(Math.round(allowedMs));
  }
}

/**
 * Returns the time that a request's body may spend unseen in the buffers of the system or a proxy. It allows for 64 kbit/s up to
 * half a minute, and for 1 Mbit/s beyond. The rates are guesses.
 */
function bufferedMs(bytes: number): number {
  return Math.max(Math.min(bytes / 8, 30_000), bytes / 125);
}
