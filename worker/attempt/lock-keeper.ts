/**
 * Keeps the lock of one task while the task arrives, its handler works, or its result travels.
 *
 * The lock's end is computed on the monotonic clock, from its duration and the time of the call that took or extended it. The
 * server's clock is never compared with the worker's. The lock is extended when a third of its duration has passed, by one call
 * at a time, whose timeout ends with the lock. An unanswered extension is repeated until the lock has run out.
 *
 * `onLost` is called then, or as soon as the engine says that the lock is gone. It is called once, and never after `stop`.
 */
import { Backoff, type BackoffOptions } from '../backoff.ts';
import { formatDuration } from '../duration.ts';
import { LockLostError } from '../errors.ts';
import type { Reply } from '../http/engine-client.ts';
import { sleep, startTimer } from '../timing.ts';
import { lossOf, type Loss } from './refusals.ts';

export interface LockKeeperOptions {
  /** Makes the lock last for `duration` from now. */
  readonly extend: (duration: string, timeoutMs: number, signal: AbortSignal) => Promise<Reply>;
  readonly lockDurationMs: number;
  /** The time is in monotonic milliseconds. */
  readonly expiresAt: number;
  readonly callTimeoutMs: number;
  readonly backoff: BackoffOptions;
  readonly onLost: (loss: Loss) => void;
  readonly log: (line: string) => void;
}

/** If the engine refuses a lock's duration, the worker halves it, but not below this minimum. */
const MIN_DURATION_MS = 1_000;
/** A probe holds up the next try of a result, so it waits only briefly. */
const PROBE_TIMEOUT_MS = 5_000;

export class LockKeeper {
  readonly #options: LockKeeperOptions;
  /** The controller is created only when a wait or a call needs it. */
  #stopping: AbortController | null = null;
  #isStopped = false;
  readonly #backoff: Backoff;
  #durationMs: number;
  #expiresAt: number;
  #cancelStart: (() => void) | null = null;

  constructor(options: LockKeeperOptions) {
    this.#options = options;
    this.#backoff = new Backoff(options.backoff);
    this.#durationMs = options.lockDurationMs;
    this.#expiresAt = options.expiresAt;
  }

  /** The lock lasts at least until this time, in monotonic milliseconds. */
  get expiresAt(): number {
    return this.#expiresAt;
  }

  /** Most tasks end before their first extension, and then cost only this timer. */
  start(): void {
    const waitMs = this.#dueAt() - this.#options.backoff.now();
    if (waitMs > 1) this.#cancelStart = startTimer(waitMs, () => void this.#keep());
    else void this.#keep();
  }

  /** Nothing is extended any more, and a call under way is given up. */
  stop(): void {
    this.#cancelStart?.();
    this.#isStopped = true;
    this.#stopping?.abort();
  }

  /** Extends the lock by the duration that a handler asks for. If the engine says that the lock is gone, `onLost` is called too. */
  async extend(durationMs: number): Promise<Reply> {
    const { callTimeoutMs } = this.#options;
    return this.#requestExtension(durationMs, callTimeoutMs, (expiresAt) => (this.#expiresAt = expiresAt));
  }

  /** Extends the lock ahead of its time, without shortening it, to see whether the engine answers. */
  probe(): Promise<Reply> {
    const leftMs = Math.floor(this.#expiresAt - this.#options.backoff.now());
    return this.#requestExtension(
      Math.max(this.#durationMs, leftMs),
      Math.min(PROBE_TIMEOUT_MS, this.#options.callTimeoutMs, leftMs),
      (expiresAt) => (this.#expiresAt = Math.max(this.#expiresAt, expiresAt)),
    );
  }

  #dueAt(): number {
    return this.#expiresAt - (this.#durationMs * 2) / 3;
  }

  #signal(): AbortSignal {
    this.#stopping ??= new AbortController();
    if (this.#isStopped) this.#stopping.abort();
    return this.#stopping.signal;
  }

  async #keep(): Promise<void> {
    const { backoff, callTimeoutMs } = this.#options;
    const signal = this.#signal();
    let notBefore = 0;
    while (!signal.aborted) {
      const dueAt = Math.max(this.#dueAt(), notBefore);
      const waitMs = Math.min(dueAt, this.#expiresAt) - backoff.now();
      if (waitMs > 1) {
        // The handler may extend the lock during this sleep, so the time is computed again.
        await sleep(waitMs, signal);
        continue;
      }
      const leftMs = this.#expiresAt - backoff.now();
      if (leftMs <= 0) {
        this.#lose({ reason: new LockLostError('the lock ran out before it was extended'), code: null });
        return;
      }
      const reply = await this.#requestExtension(
        this.#durationMs,
        Math.min(callTimeoutMs, leftMs),
        (expiresAt) => {
          // A handler may have asked for more while this call was under way.
          this.#expiresAt = Math.max(this.#expiresAt, expiresAt);
        },
      );
      if (reply.kind === 'taken') {
        this.#backoff.reset();
        notBefore = 0;
      } else {
        if (reply.kind === 'refused') this.#shorten(reply.code, reply.detail);
        const serverWaitMs = reply.kind === 'unanswered' ? reply.retryAfterMs : null;
        notBefore = backoff.now() + this.#backoff.next(serverWaitMs);
      }
    }
  }

  async #requestExtension(
    durationMs: number,
    timeoutMs: number,
    taken: (expiresAt: number) => void,
  ): Promise<Reply> {
    const signal = this.#signal();
    const reply = await this.#options.extend(formatDuration(durationMs), timeoutMs, signal);
    if (signal.aborted) return reply;
    if (reply.kind === 'taken') taken(reply.sentAt + durationMs);
    const reason = reply.kind === 'refused' ? lossOf(reply) : null;
    if (reason !== null && reply.kind === 'refused') this.#lose({ reason, code: reply.code });
    return reply;
  }

  /** The worker only estimates a channel's own duration, so the estimate may be over the ceiling. */
  #shorten(code: string, detail: string): void {
    if (code !== 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID') return;
    this.#options.log(`a lock could not be extended: ${detail}`);
    this.#durationMs = Math.max(Math.ceil(this.#durationMs / 2), MIN_DURATION_MS);
  }

  #lose(loss: Loss): void {
    if (this.#isStopped) return;
    this.stop();
    this.#options.onLost(loss);
  }
}
