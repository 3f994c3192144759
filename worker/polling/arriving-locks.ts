/**
 * Keeps the locks and timeouts of tasks that arrive over HTTP. The engine lists them in the first line of a large answer, which on a
 * slow line may take longer than a lock lasts. On a stream, the engine keeps such locks itself.
 */
import { LockKeeper } from '../attempt/lock-keeper.ts';
import { parseDuration } from '../duration.ts';
import type { EngineClient } from '../http/engine-client.ts';
import type { Settings } from '../options/worker-options.ts';
import { isObject, objectOf, readReference, type LockReference } from '../task.ts';
import { monotonicNow } from '../timing.ts';

const OPENING = '{"locks":';
/** The line is ASCII, so each piece can be decoded by itself. */
const DECODER = new TextDecoder();

interface KeptLock {
  readonly lock: LockReference;
  readonly keeper: LockKeeper;
  isLost: boolean;
}

export class ArrivingLocks {
  readonly #settings: Settings;
  readonly #client: EngineClient;
  readonly #lastFreeAt: () => number;
  readonly #byToken = new Map<string, KeptLock>();
  /** This is null once the line has been read, or if the answer has no such line. */
  #firstLine: string | null = '';

  constructor(settings: Settings, client: EngineClient, lastFreeAt: () => number) {
    this.#settings = settings;
    this.#client = client;
    this.#lastFreeAt = lastFreeAt;
  }

  /** Takes the next piece of the answer. */
  read(chunk: Uint8Array): void {
    if (this.#firstLine === null) return;
    const text = DECODER.decode(chunk);
    const end = text.indexOf('\n');
    const line = this.#firstLine + (end < 0 ? text : text.slice(0, end));
    const hasLocks = OPENING.startsWith(line.slice(0, OPENING.length));
    this.#firstLine = hasLocks && end < 0 ? line : null;
    if (!hasLocks || end < 0) return;
    const { locks } = objectOf(`${line}}`);
    for (const entry of Array.isArray(locks) ? locks : []) this.#keep(entry);
  }

  /** Stops extending, and returns the locks. */
  stop(): readonly LockReference[] {
    this.#firstLine = null;
    for (const { keeper } of this.#byToken.values()) keeper.stop();
    return [...this.#byToken.values()].map(({ lock }) => lock);
  }

  /** Returns the lock's end in monotonic milliseconds, or null if the answer has not listed it. */
  expiresAt(lockToken: string): number | null {
    const kept = this.#byToken.get(lockToken);
    if (kept === undefined) return null;
    return kept.isLost ? -Infinity : kept.keeper.expiresAt;
  }

  #keep(entry: unknown): void {
    const lock = readReference(entry);
    const lockDurationMs = isObject(entry) ? parseDuration(String(entry['lockDuration'])) : null;
    if (lock === null || lockDurationMs === null || this.#byToken.has(lock.lockToken)) return;
    const { id: taskId, lockToken } = lock;
    const { callTimeoutMs, maxBackoffMs } = this.#settings;
    const keeper = new LockKeeper({
      extend: (given, bounds) => {
        const fields = { ...given, arriving: true };
        return this.#client.about({ call: 'extend-lock', taskId, lockToken, fields })(bounds);
      },
      lockDurationMs,
      expiresAt: this.#lastFreeAt() + lockDurationMs,
      callTimeoutMs,
      backoff: { maxMs: maxBackoffMs, now: monotonicNow, random: Math.random },
      onLost: () => (kept.isLost = true),
      log: () => {},
    });
    const kept: KeptLock = { lock, keeper, isLost: false };
    this.#byToken.set(lockToken, kept);
    keeper.start();
  }
}
