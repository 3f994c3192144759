/**
 * Keeps the lock of one task while the task arrives, its handler works, or its result travels.
 *
 * The lock's end is computed on the monotonic clock, from its duration and the time of the call that took or extended it. The
 * server's clock is never compared with the worker's. The lock is extended when a third of its duration has passed, by one call
 * at a time, whose timeout ends with the lock. An unanswered extension is repeated until the lock has run out.
 *
 * `onLost` is called then, or as soon as the engine says that the lock is gone. It is called once, and never after `stop`.
 *
 * Under an outage grace the engine may still keep a lock that has run out here. The lock is then overdue: the extensions go on
 * until the engine takes or refuses one, or until `forgoGrace`.
 *
 * The keeper's own extensions have `atLeast`, so one that arrives late does not undo a handler's. A handler's may shorten the
 * lock, so an extension that overlaps one is certain only for the shorter of the two durations. They are not sent in turn,
 * because a call that hangs would then hold up the one that could save the lock.
 */
import { Backoff, type BackoffOptions } from '../backoff.ts';
import { formatDuration } from '../duration.ts';
import { LockLostError } from '../errors.ts';
import type { CallBounds, Reply, TaskCall } from '../http/engine-client.ts';
import { isUnknownToEngine } from '../http/older-engine.ts';
import { startTimer } from '../timing.ts';
import { lossOf, type Loss } from './refusals.ts';

export interface LockKeeperOptions {
  /** Calls `extend-lock` with these fields. */
  readonly extend: (fields: TaskCall['fields'], bounds: CallBounds) => Promise<Reply>;
  readonly lockDurationMs: number;
  /** The time is in monotonic milliseconds. */
  readonly expiresAt: number;
  /** The engine keeps the lock for this long after an outage, if it has said so. */
  readonly outageGraceMs?: number | null | undefined;
  readonly callTimeoutMs: number;
  readonly backoff: BackoffOptions;
  readonly onLost: (loss: Loss) => void;
  readonly log: (line: string) => void;
}

interface Extension {
  /** The extension may shorten the lock to this duration. It is infinite with `atLeast`. */
  readonly shortensToMs: number;
  /** The shortest of this extension's duration and the `shortensToMs` of those that overlapped it. */
  certainMs: number;
  readonly reply: Promise<Reply>;
}

interface Extended {
  readonly reply: Reply;
  readonly certainMs: number;
}

/** If the engine refuses a lock's duration, the worker halves it, but not below this minimum. */
const MIN_DURATION_MS = 1_000;
/** A probe holds up the next try of a result, so it waits only briefly. */
const PROBE_TIMEOUT_MS = 5_000;
const TRIES_PER_GRACE = 4;
const MIN_GRACE_INTERVAL_MS = 100;
/** A handler sees the lock's end and the time in whole milliseconds, so the end may pass this much earlier for it. */
const ROUNDING_MS = 2;

/** Returns the longest time between two tries of a call that must reach the engine within its outage grace. */
export function graceIntervalMs(graceMs: number): number {
  return Math.max(graceMs / TRIES_PER_GRACE, MIN_GRACE_INTERVAL_MS);
}

export class LockKeeper {
  readonly #options: LockKeeperOptions;
  /** The controller is created only when a wait or a call needs it. */
  #stopping: AbortController | null = null;
  #isStopped = false;
  /** This is zero if the lock ends by the worker's clock. */
  #graceMs: number;
  #isOverdue = false;
  readonly #backoff: Backoff;
  #durationMs: number;
  #expiresAt: number;
  /** The newest extension that the engine has taken. */
  #newest = { sentAt: -Infinity, certainMs: 0 };
  #underWay: readonly Extension[] = [];
  #endWait: (() => void) | null = null;

  constructor(options: LockKeeperOptions) {
    this.#options = options;
    this.#backoff = new Backoff(options.backoff);
    this.#durationMs = options.lockDurationMs;
    this.#expiresAt = options.expiresAt;
    this.#graceMs = options.outageGraceMs ?? 0;
  }

  /** The lock lasts at least until this time, in monotonic milliseconds. */
  get expiresAt(): number {
    return this.#expiresAt;
  }

  /** The lock has run out by the worker's clock, and only the engine knows whether it still holds. */
  get isOverdue(): boolean {
    return this.#isOverdue && !this.#isStopped;
  }

  /** Less than a third of the lock is left, so its renewal is late. */
  get isRunningOut(): boolean {
    return this.#expiresAt - this.#options.backoff.now() < this.#durationMs / 3;
  }

  /** Notices the lock's end without waiting for the timer, which a busy handler holds up. */
  checkClock(): void {
    if (this.#expiresAt - this.#options.backoff.now() <= ROUNDING_MS) this.#runOut();
  }

  /** From now on the lock is lost when it runs out, and at once if it is overdue. */
  forgoGrace(): void {
    this.#graceMs = 0;
    if (this.#isOverdue) this.#runOut();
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
    const { reply, certainMs } = await this.#requestExtension(durationMs, callTimeoutMs, 'exactly');
    if (reply.kind !== 'taken' || certainMs === durationMs) return reply;
    // A shorter extension may have undone this one, and the handler may be about to block the event loop.
    await Promise.all(this.#underWay.map((other) => other.reply));
    return (await this.#requestExtension(durationMs, callTimeoutMs, 'exactly')).reply;
  }

  /** Extends the lock ahead of its time, without shortening it, to see whether the engine answers. */
  async probe(): Promise<Reply> {
    const leftMs = Math.floor(this.#expiresAt - this.#options.backoff.now());
    const timeoutMs = Math.min(PROBE_TIMEOUT_MS, this.#options.callTimeoutMs, leftMs);
    return (await this.#requestExtension(this.#durationMs, timeoutMs, 'at-least')).reply;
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
    const { backoff } = this.#options;
    const signal = this.#signal();
    let notBefore = 0;
    let triedAt = -Infinity;
    while (!signal.aborted) {
      const latest = this.#isOverdue ? triedAt + graceIntervalMs(this.#graceMs) : this.#expiresAt;
      const waitMs = Math.min(Math.max(this.#dueAt(), notBefore), latest) - backoff.now();
      if (waitMs > 1) {
        await new Promise<void>((resolve) => this.#wait(waitMs, resolve));
        continue;
      }
      if (!this.#isOverdue && backoff.now() >= this.#expiresAt) {
        this.#runOut();
        continue;
      }
      triedAt = backoff.now();
      const { reply, certainMs } = await this.#renew(triedAt);
      if (reply.kind === 'taken') {
        this.#backoff.reset();
        // While a shorter extension hangs, the next one would always be due at once.
        notBefore = certainMs < this.#durationMs ? reply.sentAt + certainMs / 3 : 0;
      } else {
        if (reply.kind === 'refused' && !isUnknownToEngine(reply)) this.#shorten(reply.code, reply.detail);
        const serverWaitMs = reply.kind === 'unanswered' ? reply.retryAfterMs : null;
        notBefore = backoff.now() + this.#backoff.next(serverWaitMs);
      }
    }
  }

  #renew(now: number): Promise<Extended> {
    const allowedMs = this.#isOverdue ? graceIntervalMs(this.#graceMs) : this.#expiresAt - now;
    const timeoutMs = Math.min(this.#options.callTimeoutMs, allowedMs);
    // An extension that is sent again, as for an interrupted task, may outlast its timeout. The handler must still stop in time.
    const endAt = this.#expiresAt;
    const cancel = startTimer(endAt - now, () => {
      if (this.#expiresAt <= endAt) this.#runOut();
    });
    return this.#requestExtension(this.#durationMs, timeoutMs, 'at-least').finally(cancel);
  }

  #runOut(): void {
    if (this.#graceMs > 0) this.#isOverdue = true;
    else this.#lose({ reason: new LockLostError('the lock ran out before it was extended'), code: null });
  }

  async #requestExtension(
    durationMs: number,
    timeoutMs: number,
    kind: 'exactly' | 'at-least',
  ): Promise<Extended> {
    const signal = this.#signal();
    const isAtLeast = kind === 'at-least';
    const shortensToMs = isAtLeast ? Infinity : durationMs;
    const extension: Extension = {
      shortensToMs,
      certainMs: Math.min(durationMs, ...this.#underWay.map((other) => other.shortensToMs)),
      reply: this.#options.extend(
        { lockDuration: formatDuration(durationMs), ...(isAtLeast && { atLeast: true }) },
        { timeoutMs, signal },
      ),
    };
    for (const other of this.#underWay) other.certainMs = Math.min(other.certainMs, shortensToMs);
    this.#underWay = [...this.#underWay, extension];
    const reply = await extension.reply;
    this.#underWay = this.#underWay.filter((other) => other !== extension);
    if (!signal.aborted) this.#take(reply, extension.certainMs, isAtLeast);
    return { reply, certainMs: extension.certainMs };
  }

  #take(reply: Reply, certainMs: number, isAtLeast: boolean): void {
    if (reply.kind === 'taken') {
      if (reply.sentAt >= this.#newest.sentAt) this.#newest = { sentAt: reply.sentAt, certainMs };
      // A handler's extension that was slow has replaced the newest one, or the newest has come on top of it.
      const sharedEndAt = this.#newest.sentAt + Math.min(this.#newest.certainMs, certainMs);
      this.#expiresAt = Math.max(isAtLeast ? this.#expiresAt : sharedEndAt, reply.sentAt + certainMs);
      this.#isOverdue &&= this.#expiresAt <= this.#options.backoff.now();
      this.#endWait?.();
    } else if (reply.kind === 'refused') {
      const reason = lossOf(reply);
      if (reason !== null) this.#lose({ reason, code: reply.code });
    }
  }

  /** The lock's duration may be over the ceiling of the replica that gets the extension. */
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
