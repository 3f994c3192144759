/**
 * Notifies other replicas that tasks were parked, and receives their notifications. A notification is only a hint: if one
 * is lost, a waiting fetch is delayed by at most one tick of the wake timer.
 *
 * B1 At most one notification is in flight. The first after a pause is sent at once. The next waits `MIN_INTERVAL_MS`, and
 *    the wait doubles up to `MAX_INTERVAL_MS` while they keep coming; counts are added up meanwhile. The reason is that
 *    PostgreSQL takes a global lock for each commit that notifies, and each notification costs the other replicas a claim.
 * B2 A notification is never sent inside a transaction of the engine, and no transaction waits for one.
 * B3 A replica ignores its own notifications. It also ignores malformed ones, because any session can notify.
 * B4 Nothing is sent on the embedded database, which has no other replicas.
 * B5 An entry is `[channel, count]` or `[channel, count, partition]`.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { asError } from '../../../base/as-error.ts';
import type { Service } from '../../../engine/ports/service.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { queueKey, splitQueueKey } from './queue.ts';

const NOTIFY_CHANNEL = 'sutra_tasks_parked';

/** Under load, a replica sends 25 notifications a second, so a worker elsewhere waits up to 40 ms. Both values are guesses. */
const MIN_INTERVAL_MS = 5;
const MAX_INTERVAL_MS = 40;

/** `Database.notify` takes 7,900 bytes, some of which are needed for the rest of the payload. */
const MAX_COUNTS_BYTES = 7_500;

export interface TaskNotifierOptions {
  readonly database: Database;
  readonly replicaId: string;
  /** Receives the task counts that another replica has announced, keyed by queue. */
  readonly onNotification: (counts: ReadonlyMap<string, number>) => void;
  readonly log: Log;
}

export class TaskNotifier implements Service {
  readonly #options: TaskNotifierOptions;
  readonly #pending = new Map<string, number>();
  /** This replica's own notifications begin like this. They are skipped, because under load they are many and long. */
  readonly #ownBeginning: string;
  #timer: NodeJS.Timeout | null = null;
  #sending: Promise<void> | null = null;
  #unlisten: (() => Promise<void>) | null = null;
  #isOn = false;
  #intervalMs = MIN_INTERVAL_MS;

  constructor(options: TaskNotifierOptions) {
    this.#options = options;
    this.#ownBeginning = `{"replica":${JSON.stringify(options.replicaId)},"counts":`;
  }

  async start(): Promise<void> {
    const { database } = this.#options;
    if (database.kind === 'embedded' || this.#isOn) {
      return;
    }
    this.#isOn = true;
    this.#unlisten = await database.listen(NOTIFY_CHANNEL, (payload) => this.#receive(payload));
  }

  async stop(): Promise<void> {
    this.#isOn = false;
    this.#pending.clear();
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    const unlisten = this.#unlisten;
    this.#unlisten = null;
    await unlisten?.();
    await this.#sending;
  }

  notify(key: string, count: number): void {
    if (!this.#isOn) {
      return;
    }
    this.#pending.set(key, (this.#pending.get(key) ?? 0) + count);
    if (this.#sending === null && this.#timer === null) {
      this.#sending = this.#send();
    }
  }

  /** Sends one notification. The next starts when this one has ended and the interval has passed. */
  async #send(): Promise<void> {
    const { database, log } = this.#options;
    const counts = this.#take();
    try {
      await database.notify(NOTIFY_CHANNEL, `${this.#ownBeginning}${JSON.stringify(counts)}}`);
    } catch (error) {
      log.warn('doorbell.unsent', { error: asError(error).message });
    }
    this.#sending = null;
    if (!this.#isOn) {
      return;
    }
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#next();
    }, this.#intervalMs);
    this.#timer.unref();
  }

  #next(): void {
    if (this.#pending.size === 0) {
      this.#intervalMs = MIN_INTERVAL_MS;
      return;
    }
    this.#intervalMs = Math.min(2 * this.#intervalMs, MAX_INTERVAL_MS);
    this.#sending = this.#send();
  }

  /** Takes as many of the pending counts as fit into one payload. */
  #take(): unknown[] {
    const taken: unknown[] = [];
    let bytes = 0;
    for (const [key, count] of this.#pending) {
      const [channel, partition] = splitQueueKey(key);
      const entry = partition === '' ? [channel, count] : [channel, count, partition];
      bytes += Buffer.byteLength(JSON.stringify(entry)) + 1;
      if (bytes > MAX_COUNTS_BYTES && taken.length > 0) {
        break;
      }
      taken.push(entry);
      this.#pending.delete(key);
    }
    return taken;
  }

  #receive(payload: string): void {
    if (!this.#isOn || payload.startsWith(this.#ownBeginning)) return;
    const counts = readCounts(payload);
    if (counts !== null) this.#options.onNotification(counts);
  }
}

function readCounts(payload: string): ReadonlyMap<string, number> | null {
  let value: unknown;
  try {
    value = JSON.parse(payload);
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null || !('replica' in value) || !('counts' in value)) {
    return null;
  }
  const { replica, counts } = value;
  if (typeof replica !== 'string' || !Array.isArray(counts)) {
    return null;
  }
  const read = new Map<string, number>();
  for (const entry of counts as readonly unknown[]) {
    if (!Array.isArray(entry)) {
      return null;
    }
    const [channel, count, partition = ''] = entry as readonly unknown[];
    if (
      typeof channel !== 'string' ||
      typeof partition !== 'string' ||
      typeof count !== 'number' ||
      !Number.isSafeInteger(count) ||
      count < 1
    ) {
      return null;
    }
    read.set(queueKey(channel, partition), count);
  }
  return read;
}
