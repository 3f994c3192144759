/**
 * Finds out which queues may have tasks, and wakes idle fetches for them. It learns of tasks from this replica, from the
 * notifications of others, and from the polls of the wake timer. The rules D2 and D4 of `dispatcher.ts` apply.
 */
import type { Database } from '../../../engine/store/driver/database.ts';
import type { Log, Meter } from '../../../engine/telemetry/observe.ts';
import type { EmptyQueues } from './empty-queues.ts';
import type { LiveQueues } from './live-queues.ts';
import { TaskNotifier } from './notifier.ts';
import type { OpenFetch } from './open-fetch.ts';
import type { QueueScans } from './queue-scans.ts';
import { splitQueueKey } from './queue.ts';
import type { ServiceGates } from './service-gates.ts';
import { countCovered, type WaitingFetches } from './waiting-fetches.ts';
import { WakeTimer } from './wake-timer.ts';

/**
 * When the first fetch goes idle on a queue, a poll must find out when its next lock or retry is due. That poll is delayed by
 * this much, because under load most waits have ended by then.
 */
export const FIRST_POLL_DELAY_MS = 50;

export interface WakeUpsOptions {
  readonly database: Database;
  readonly replicaId: string;
  readonly meter: Meter;
  readonly log: Log;
  readonly tickMs?: number;
  readonly live: LiveQueues;
  readonly waiting: WaitingFetches<OpenFetch>;
  readonly empty: EmptyQueues;
  readonly services: ServiceGates;
  readonly scans: QueueScans;
  /** Called when wake-ups are pending. */
  readonly work: () => void;
  /** Returns the delay before the next poll while a task stays fetchable. */
  readonly retryDelayMs: () => number;
}

/**
 * Raises the counts of a notification. Several tasks indicate a burst, which continues while the notification travels. Claims
 * have found up to 2.5 times the announced number, and waking too few fetches would cost a second claim.
 */
function withBurstMargin(counts: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  return new Map([...counts].map(([key, count]) => [key, count === 1 ? 1 : 2 * count + 8]));
}

/** The number of new tasks of a queue for which no claim has run yet. */
interface Wakes {
  total: number;
  /** Counts the wake-ups that this replica caused, of which the others know only if they are told. */
  here: number;
}

export class WakeUps {
  readonly timer: WakeTimer;
  readonly #options: WakeUpsOptions;
  /** The pending wake-ups, keyed by queue. */
  readonly #wakes = new Map<string, Wakes>();
  readonly #notifier: TaskNotifier;
  #isClosed = false;

  constructor(options: WakeUpsOptions) {
    this.#options = options;
    const { database, replicaId, log, tickMs, waiting } = options;
    this.timer = new WakeTimer({
      poll: () => this.#poll(),
      hasIdleFetches: () => waiting.size > 0,
      log,
      ...(tickMs === undefined ? {} : { tickMs }),
    });
    const onNotification = (counts: ReadonlyMap<string, number>): void =>
      this.addNamed(withBurstMargin(counts), 'elsewhere');
    this.#notifier = new TaskNotifier({ database, replicaId, log, onNotification });
  }

  start(): Promise<void> {
    return this.#notifier.start();
  }

  /** Discards the pending wake-ups and ignores later ones. */
  close(): void {
    this.#isClosed = true;
    this.#wakes.clear();
  }

  async stop(): Promise<void> {
    await Promise.all([this.timer.stop(), this.#notifier.stop()]);
  }

  get isPending(): boolean {
    return this.#wakes.size > 0;
  }

  /** Adds wake-ups for new tasks. `counts` is keyed by queue. */
  add(counts: ReadonlyMap<string, number>, origin: 'here' | 'elsewhere'): void {
    if (this.#isClosed || counts.size === 0) return;
    for (const [queue, count] of counts) {
      this.#addWakes(queue, count, origin);
      this.#options.empty.noteWakeUp(queue, performance.now());
    }
    this.#options.work();
  }

  /**
   * Adds wake-ups for new tasks or ended locks, keyed by queue or by channel name. If a name has several queues, one poll finds
   * out which of them has the tasks. Waking a fetch in each would cost a claim for every tenant.
   */
  addNamed(counts: ReadonlyMap<string, number>, origin: 'here' | 'elsewhere'): void {
    const { live, empty, services } = this.#options;
    const known = new Map<string, number>();
    for (const [named, count] of counts) {
      const [channel, partition] = splitQueueKey(named);
      const exact = partition === '' ? undefined : live.get(named);
      const queues = exact === undefined ? live.ofChannel(channel) : [exact];
      if (services.isInUse) for (const queue of queues) services.ended(queue, origin);
      if (queues.length <= 1) {
        const key = queues[0]?.key ?? channel;
        known.set(key, (known.get(key) ?? 0) + count);
        continue;
      }
      for (const { key } of queues) empty.noteWakeUp(key, performance.now());
      this.timer.expect(0);
      if (origin === 'here') this.#notifier.notify(channel, count);
    }
    this.add(known, origin);
  }

  /** Wakes twice as many fetches as a claim has served, if it left tasks behind. A burst then needs few claims. */
  addLeftover(leftover: ReadonlyMap<string, number>, servedCount: number): void {
    if (this.#isClosed) return;
    for (const [queue, count] of leftover)
      this.#addWakes(queue, Math.max(count, 2 * servedCount), 'elsewhere');
  }

  /** Moves idle fetches into `due`, until it has `maxCount`. Other replicas are notified of the remaining tasks. */
  spend(due: Set<OpenFetch>, maxCount: number): void {
    const { waiting, services } = this.#options;
    for (const [queue, wakes] of this.#wakes) {
      const { total, here } = wakes;
      const isOpen = !services.isClosed(queue);
      const woken = isOpen ? waiting.wake(queue, Math.min(total, Math.max(maxCount - due.size, 0))) : [];
      for (const fetch of woken) {
        fetch.isWoken = true;
        due.add(fetch);
      }
      const covered = countCovered(woken);
      if (isOpen && waiting.idleCount(queue) > 0 && covered < total) {
        wakes.total -= covered;
        wakes.here = Math.min(here, wakes.total);
        continue;
      }
      this.#wakes.delete(queue);
      const surplus = Math.min(here, total - covered);
      if (surplus > 0) this.#notifier.notify(queue, surplus);
    }
  }

  #addWakes(queue: string, count: number, origin: 'here' | 'elsewhere'): void {
    const { total = 0, here = 0 } = this.#wakes.get(queue) ?? {};
    this.#wakes.set(queue, { total: total + count, here: origin === 'here' ? here + count : here });
  }

  /** Polls for all idle fetches with one statement, and wakes one fetch on each queue that has a task. */
  async #poll(): Promise<number | null> {
    const { database, meter, live, waiting, empty, services, scans, retryDelayMs } = this.#options;
    if (!services.list.isCurrent()) await services.list.catchUp();
    const pairs = live.pairsOf(waiting.awaitedQueues().filter((queue) => !services.isClosed(queue)));
    if (pairs.length === 0) return null;
    const queriedAt = performance.now();
    const delays = await scans.poll(database, pairs);
    for (const { queue } of pairs) {
      if (delays.get(queue) !== 0) empty.foundEmpty(queue, queriedAt);
    }
    meter.add('sutra_fetch_looks_total', 1);
    const visible = [...delays].filter(([, delayMs]) => delayMs === 0).map(([queue]) => queue);
    this.add(new Map(visible.map((queue) => [queue, 1])), 'elsewhere');
    const ahead = [...delays.values()].filter((delayMs) => delayMs > 0);
    // A fetchable task hides the later due times of its queue, so another poll follows soon. The delay prevents spinning on a
    // task whose row another transaction has locked.
    if (visible.length > 0) ahead.push(retryDelayMs());
    return ahead.length === 0 ? null : Math.min(...ahead);
  }
}
