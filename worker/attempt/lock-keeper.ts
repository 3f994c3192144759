/**
 * Keeps the lock of one task while the task arrives, its handler works, or its result travels.
 *
 * The lock's end is computed on the monotonic clock, from its duration and the time of the call that took or extended it. The
 * server's clock is never compared with the worker's. The lock is extended when a third of its duration has passed, by one call
 * at a time, whose timeout ends with the lock. An unanswered extension is repeated until the lock has run out.
 *
 * `onLost` is called then, or as soon as the engine says that the lock is gone. It is called once, and never after `stop`.
 *
 * A handler's extension may overlap another. The engine keeps whichever it takes last, so only the shortest is certain.
 * They are not sent in turn, because a call that hangs would then hold up the one that could save the lock.
 */
import { Backoff, type BackoffOptions } from '../backoff.ts';
import { formatDuration } from '../duration.ts';
import { LockLostError } from '../errors.ts';
import type { Reply } from '../http/engine-client.ts';
import { startTimer } from '../timing.ts';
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

interface Extension {
  readonly durationMs: number;
  /** The shortest duration of this extension and those that overlapped it. */
  certainMs: number;
  readonly reply: Promise<Reply>;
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
  /** The end of the handler's latest extension, once the engine has taken it. */
  #grantedUntil = -Infinity;
  /** When the newest extension that the engine has taken was sent. */
  #extendedAt = -Infinity;
  #underWay: readonly Extension[] = [];
  #endWait: (() => void) | null = null;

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
    const keep = (): void => {
      if (!this.#isStopped) void this.#keep();
    };
    if (waitMs > 1) this.#wait(waitMs, keep);
    else keep();
  }

  /** Nothing is extended any more, and a call under way is given up. */
  stop(): void {
    this.#isStopped = true;
    this.#stopping?.abort();
    this.#endWait?.();
  }

  /** Extends the lock by the duration that a handler asks for. If the engine says that the lock is gone, `onLost` is called too. */
  async extend(durationMs: number): Promise<Reply> {
    const { callTimeoutMs } = this.#options;
    this.#grantedUntil = -Infinity;
    const { reply, certainMs } = await this.#requestExtension(durationMs, callTimeoutMs);
    if (reply.kind !== 'taken') return reply;
    this.#grantedUntil = reply.sentAt + durationMs;
    if (certainMs === durationMs) return reply;
    // A shorter extension may have undone this one, and the handler may be about to block the event loop.
    await Promise.all(this.#underWay.map((other) => other.reply));
    return (await this.#requestExtension(durationMs, callTimeoutMs)).reply;
  }

  /** Extends the lock ahead of its time, without shortening it, to see whether the engine answers. */
  async probe(): Promise<Reply> {
    const leftMs = Math.floor(this.#expiresAt - this.#options.backoff.now());
    const timeoutMs = Math.min(PROBE_TIMEOUT_MS, this.#options.callTimeoutMs, leftMs);
    return (await this.#requestExtension(Math.max(this.#durationMs, leftMs), timeoutMs)).reply;
  }

  /** The wait ends early at a stop, and when the lock's end changes, because a handler may shorten the lock. */
  #wait(ms: number, onEnd: () => void): void {
    const cancel = startTimer(ms, () => this.#endWait?.());
    this.#endWait = () => {
      cancel();
      this.#endWait = null;
      onEnd();
    };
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
        await new Promise<void>((resolve) => this.#wait(waitMs, resolve));
        continue;
      }
      const leftMs = this.#expiresAt - backoff.now();
      if (leftMs <= 0) {
        this.#lose({ reason: new LockLostError('the lock ran out before it was extended'), code: null });
        return;
      }
      const { reply, certainMs } = await this.#requestExtension(
        Math.max(this.#durationMs, Math.floor(this.#grantedUntil - backoff.now())),
        Math.min(callTimeoutMs, leftMs),
      );
      if (reply.kind === 'taken') {
        this.#backoff.reset();
        // While a shorter extension hangs, the next one would always be due at once.
        notBefore = certainMs < this.#durationMs ? reply.sentAt + certainMs / 3 : 0;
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
  ): Promise<{ readonly reply: Reply; readonly certainMs: number }> {
    const signal = this.#signal();
    const extension: Extension = {
      durationMs,
      certainMs: Math.min(durationMs, ...this.#underWay.map((other) => other.durationMs)),
      reply: this.#options.extend(formatDuration(durationMs), timeoutMs, signal),
    };
    for (const other of this.#underWay) other.certainMs = Math.min(other.certainMs, durationMs);
    this.#underWay = [...this.#underWay, extension];
    const reply = await extension.reply;
    this.#underWay = this.#underWay.filter((other) => other !== extension);
    if (!signal.aborted) this.#take(reply, extension.certainMs);
    return { reply, certainMs: extension.certainMs };
  }

  #take(reply: Reply, certainMs: number): void {
    if (reply.kind === 'taken') {
      this.#extendedAt = Math.max(this.#extendedAt, reply.sentAt);
      this.#expiresAt = this.#extendedAt + certainMs;
      this.#endWait?.();
    } else if (reply.kind === 'refused') {
      const reason = lossOf(reply);
      if (reason !== null) this.#lose({ reason, code: reply.code });
    }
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
