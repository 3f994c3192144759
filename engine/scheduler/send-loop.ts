/**
 * Takes what applications have committed to the send queue into the engine. Every replica runs one, and they share the rows by
 * their locks. See docs/reference/sql.md.
 *
 * S1 A row goes only with the commit of its turn or its dead letter, or after its job was added.
 * S2 The messages of a module are taken in the order of their calls, and so are its jobs. A channel that has no room is
 *    passed over: the message that makes room may come behind.
 * S3 A row that fails for a reason of its own is tried a few times and then becomes a dead letter.
 * S4 Until a role has a grant, the loop costs one statement in five seconds.
 * S5 Of the transactions that commit together, only one notifies (migration 57). So the loop polls quickly after a notification
 *    or a row, and ever more slowly while nothing comes.
 */
import type { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { SizedCache } from '../../base/sized-cache.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { Database } from '../store/driver/database.ts';
import {
  channelKeyOf,
  moduleKeyOf,
  peekSent,
  readSendUse,
  SENT_NOTIFICATION,
  type SentRow,
} from '../store/send-queue.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { SentOutcome, SentPort } from '../turns/ports.ts';
import { Cooldown } from './cooldown.ts';
import { afterRefusal, asRefusal, errorLabel, isOutage } from './refusal.ts';

/** A page should fill a batch of turns, and bound the bodies in memory. Both numbers are guesses. */
const PAGE_ROWS = 100;
const PAGE_BYTES = 4 * 2 ** 20;

/** The loop polls at these intervals. It must poll quickly without notifications, as behind a pooler in transaction mode. */
const POLL_MS = { unused: 5_000, notified: 1_000, unnotified: 20, shortest: 5 } as const;

const COOLDOWN = { baseDelayMs: 10, maxDelayMs: 1_000, jitter: true } as const;
/** At most this many modules and channels cool down at once. Each needs a grant, so senders cannot add to them. */
const MAX_COOLING = 100_000;

/** The cache of reasons for holding a channel has this size, which is enough for about 10,000 channels. */
const MAX_HELD_CHARACTERS = 300_000;

export interface SendLoopOptions {
  readonly database: Database;
  readonly takers: Readonly<Record<SentRow['kind'], SentPort>>;
  /** Replaces the row with a dead letter. Returns `full` if the limit of dead letters is reached. */
  readonly giveUp: (row: SentRow, refusal: EngineError) => Promise<'kept' | 'busy' | 'full'>;
  readonly meter: Meter;
  readonly log: Log;
}

export class SendLoop implements Service {
  readonly #options: SendLoopOptions;
  readonly #loop: WakeLoop;
  readonly #cooling = new Cooldown(COOLDOWN, MAX_COOLING, Math.random);
  /** This counts the failed attempts of the first row of each module. */
  readonly #failures = new Map<string, { readonly id: string; readonly count: number }>();
  /** Why each channel was last passed over, so that the log says it once. It is bounded, because senders choose the names. */
  readonly #held = new SizedCache<string>(MAX_HELD_CHARACTERS);
  #unlisten: (() => Promise<void>) | null = null;
  #isInUse = false;
  #isNotified = false;
  /** The time of the last notification or accepted row, by the monotonic clock. */
  #activeAt = -Infinity;

  constructor(options: SendLoopOptions) {
    this.#options = options;
    this.#loop = new WakeLoop({
      pass: () => this.#pass(),
      onFailure: (error, failures) => {
        if (failures === 1) options.log.warn('send.pass-failed', { cause: errorLabel(error) });
      },
    });
  }

  async start(): Promise<void> {
    await this.#loop.start();
    this.#unlisten = await this.#options.database.listen(SENT_NOTIFICATION, () => {
      this.#isNotified = true;
      this.#activeAt = performance.now();
      this.#loop.wake();
    });
    this.#loop.wake();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    await this.#unlisten?.();
    this.#unlisten = null;
  }

  async #pass(): Promise<number> {
    const { database } = this.#options;
    if (!this.#isInUse) {
      this.#isInUse = (await readSendUse(database)).isInUse;
      if (!this.#isInUse) return POLL_MS.unused;
      // The loop notifies itself, to learn whether notifications work on this connection.
      if (!this.#isNotified) await database.notify(SENT_NOTIFICATION, '');
    }
    while (!this.#loop.isStopping) {
      const rows = await peekSent(database, this.#cooling.keys(), PAGE_ROWS, PAGE_BYTES);
      if (rows.length === 0) break;
      const modules = new Map<string, SentRow[]>();
      for (const row of rows) getOrAdd(modules, moduleKeyOf(row), () => []).push(row);
      const results = await Promise.allSettled([...modules.values()].map((own) => this.#takeInOrder(own)));
      for (const result of results) if (result.status === 'rejected') throw result.reason;
    }
    return Math.min(
      this.#cooling.nextMs() ?? Infinity,
      POLL_MS[this.#isNotified ? 'notified' : 'unnotified'],
      Math.max(POLL_MS.shortest, performance.now() - this.#activeAt),
    );
  }

  /** Takes the rows in order, and stops at the first row that has to wait. */
  async #takeInOrder(rows: SentRow[]): Promise<void> {
    while (rows[0] !== undefined && !this.#loop.isStopping) {
      const first = rows[0];
      const outcomes = await this.#options.takers[first.kind].take(rows);
      for (const outcome of outcomes) if (outcome === 'done') this.#count(first, 'accepted');
      for (const outcome of outcomes) {
        const row = rows.shift();
        if (row === undefined || !(await this.#settle(row, outcome))) return;
        this.#activeAt = performance.now();
        this.#cooling.release(moduleKeyOf(row));
        this.#cooling.release(channelKeyOf(row));
        this.#failures.delete(moduleKeyOf(row));
        this.#held.delete(channelKeyOf(row));
      }
    }
  }

  /** Returns false if the row stays in the queue. Its module or channel then cools down. */
  async #settle(row: SentRow, outcome: SentOutcome): Promise<boolean> {
    if (typeof outcome === 'string') return outcome !== 'busy' || this.#wait(row);
    const { error } = outcome;
    if (isOutage(error)) throw error;
    const next = afterRefusal(error, () => this.#countFailure(row));
    if (next === 'retry') return this.#wait(row);
    if (next === 'hold') return this.#hold(row, errorLabel(error));
    const letter = await this.#options.giveUp(row, asRefusal(error, row.kind));
    if (letter === 'busy') return this.#wait(row);
    if (letter === 'full') return this.#hold(row, 'sutra.dead-letter.max-count');
    this.#count(row, 'dead-lettered');
    return true;
  }

  #countFailure(row: SentRow): number {
    const earlier = this.#failures.get(moduleKeyOf(row));
    const count = earlier?.id === row.id ? earlier.count + 1 : 1;
    this.#failures.set(moduleKeyOf(row), { id: row.id, count });
    return count;
  }

  #wait(row: SentRow): false {
    this.#cooling.put(moduleKeyOf(row));
    return false;
  }

  #hold(row: SentRow, reason: string): false {
    const { tenant, module, channel } = row;
    const key = channelKeyOf(row);
    if (this.#held.get(key) !== reason)
      this.#options.log.warn('send.held', { tenant, module, channel, reason });
    this.#held.set(key, reason);
    this.#cooling.put(key);
    this.#count(row, 'held');
    return false;
  }

  #count({ kind }: SentRow, result: string): void {
    this.#options.meter.add('sutra_sql_sends_total', 1, { kind, result });
  }
}
