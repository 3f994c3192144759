/**
 * The task dispatcher holds the waiting fetches of one replica, and runs the claims for them.
 *
 * A fetch waits on the queues that it may take from (`queue.ts`); they are resolved again when deployments change.
 * A new fetch polls at once, unless older fetches are already idle on all its queues or those queues were just found
 * empty (`empty-queues.ts`). An idle fetch costs only memory and one timer. It is woken when a task is parked here or on
 * another replica, a lock expires or is released, a retry is due, a deployment arrives, or the wake timer ticks (`wake-ups.ts`).
 *
 * A task is locked in four ways: by a claim, by a hand-off in the commit that parks it (`hand-off.ts`), by its id
 * (`TaskService.lock`), and by the worker that it prefers (`sticky-routing.ts`). Any rule about who may lock a task, or
 * when, must cover all four.
 *
 * D1 Each queue is first come, first served: a wake-up takes the oldest idle fetch, and a claim serves the oldest first.
 *    Only a hand-off may prefer another idle fetch (`value-holders.ts`), or a newer task (`chains.ts`).
 * D2 Parking k tasks wakes at most k fetches here, and other replicas are notified of the rest. A notification of several
 *    tasks wakes more (`withBurstMargin`).
 * D3 Only one claim runs at a time. Fetches that become due meanwhile share the next one.
 * D4 No wake-up is lost. It stays pending until a claim runs for a fetch. A claim that leaves tasks behind wakes more
 *    fetches, and a woken fetch that ends before its claim returns its wake-ups.
 * D5 Nothing is locked for a fetch that has ended. If a fetch ends during its claim, its locks are released.
 * D6 A fetch that is about to get a hand-off (`hand-off.ts`) is `claiming` until that turn's commit has ended.
 * D7 Every fetch is answered: with tasks, with none at its timeout or when the dispatcher stops, or with the claim's
 *    error. A failed claim fails only its own fetches.
 * D8 A fetch that a gate stops (`gates.ts`) passes its wake-up on, and takes no other until the gate may have opened.
 * D9 A queue whose service is closed (`service-gates.ts`) wakes nobody until it may have opened.
 */
import { setImmediate } from 'node:timers';
import { asError } from '../../../base/as-error.ts';
import { growingDelayMs } from '../../../base/backoff.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Service } from '../../../engine/ports/service.ts';
import type { OutgoingRow } from '../../../engine/ports/transport.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import type { LivePair } from '../../../engine/store/tasks/fetch.ts';
import { releaseLocks, type Rival } from '../../../engine/store/tasks/tasks.ts';
import type { Log, Meter } from '../../../engine/telemetry/observe.ts';
import { Chains, isPlain, rivalsOf } from './chains.ts';
import { groupKeyOf } from './channel-terms.ts';
import { MAX_BODY_BYTES, type LockedTask } from './claim-plan.ts';
import { claimRounds, type ClaimOptions, type ClaimOutcome } from './claim-rounds.ts';
import { ClosedGates } from './closed-gates.ts';
import { EmptyQueues } from './empty-queues.ts';
import type { Gate, Stop } from './gates.ts';
import { LiveQueues } from './live-queues.ts';
import { startLongTimer } from './long-timer.ts';
import { END_WAIT, openFetch, type FetchDemand, type OpenFetch } from './open-fetch.ts';
import { QueueLists } from './queue-lists.ts';
import { QueueScans } from './queue-scans.ts';
import { gateOf, type Queue, type QueueEndpoint } from './queue.ts';
import { ServiceGates, type ServiceList } from './service-gates.ts';
import { ValueHolders } from './value-holders.ts';
import { waitLengthMs } from './wait-length.ts';
import { countCovered, WaitingFetches } from './waiting-fetches.ts';
import { FIRST_POLL_DELAY_MS, WakeUps } from './wake-ups.ts';

export interface TaskDispatcherOptions {
  readonly database: Database;
  readonly defaultLockDurationMs: number;
  readonly replicaId: string;
  readonly gates?: readonly Gate[];
  /** The list of the services that have a gate. Without it, the dispatcher assumes that its gates are up to date. */
  readonly serviceList?: ServiceList | undefined;
  readonly meter: Meter;
  readonly log: Log;
  /** The most fetches that may wait. Each takes a few kilobytes. Default: 20,000. */
  readonly maxWaiting?: number;
  /** The longest time between two polls. Default: `TICK_MS` of the wake timer. */
  readonly tickMs?: number;
  /** The limit on the task bodies of one claim. Default: `MAX_BODY_BYTES`. */
  readonly maxBodyBytes?: number;
  /** Returns whether a held snapshot keeps many dead tasks. Default: never. */
  readonly isClogged?: (() => boolean) | undefined;
}

export const DEFAULT_MAX_WAITING = 20_000;

/** The most fetches in one claim. With more, the statement takes long and delays all of their answers. */
const MAX_BATCH = 250;

/** The first delay of the backoff after a claim whose rows stayed locked by other transactions. */
const CONTENTION_DELAY_MS = 50;

export class TaskDispatcher implements Service {
  readonly services: ServiceGates;
  readonly chains = new Chains();
  readonly #options: TaskDispatcherOptions;
  readonly #claimOptions: ClaimOptions;
  readonly #live = new LiveQueues();
  readonly #lists = new QueueLists(this.#live);
  readonly #waiting = new WaitingFetches<OpenFetch>();
  readonly #due = new Set<OpenFetch>();
  readonly #holders = new ValueHolders();
  readonly #empty = new EmptyQueues();
  readonly #closed = new ClosedGates<OpenFetch>((fetch) => this.#retry(fetch));
  readonly #wakeUps: WakeUps;
  #endpoints: readonly QueueEndpoint[] = [];
  /** True once a fetch with a scope has arrived. Each tenant's modules then have queues of their own. */
  #isScoped = false;
  #sequence = 0;
  #working: Promise<void> | null = null;
  readonly #releasing = new Set<Promise<void>>();
  #emptyClaimCount = 0;
  #isStopped = false;

  constructor(options: TaskDispatcherOptions) {
    this.#options = options;
    const { meter, serviceList, gates = [], maxBodyBytes = MAX_BODY_BYTES } = options;
    const services = new ServiceGates({
      live: this.#live,
      list: serviceList,
      meter,
      wake: (counts, origin) => this.#wakeUps.add(counts, origin),
    });
    this.services = services;
    const scans = new QueueScans(options.isClogged);
    this.#claimOptions = {
      ...options,
      gates,
      services,
      scans,
      nextKeys: new Map(),
      empty: this.#empty,
      maxBodyBytes,
    };
    this.#wakeUps = new WakeUps({
      ...options,
      live: this.#live,
      waiting: this.#waiting,
      empty: this.#empty,
      services,
      scans,
      work: () => this.#work(),
      retryDelayMs: () =>
        growingDelayMs(this.#emptyClaimCount + 1, FIRST_POLL_DELAY_MS, 32 * FIRST_POLL_DELAY_MS),
    });
    meter.gauge('sutra_fetches_waiting', () => this.#waiting.size);
  }

  /** Starts listening for the notifications of other replicas. Fetches also work without them. */
  start(): Promise<void> {
    return this.#wakeUps.start();
  }

  /** Answers all waiting fetches with no tasks, after the claim that is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#wakeUps.close();
    for (const fetch of [...this.#waiting.live()]) {
      if (fetch.state !== 'claiming') {
        this.#answer(fetch, []);
      }
    }
    await this.#working;
    this.#closed.stop();
    this.services.stop();
    await Promise.all(this.#releasing);
    await this.#wakeUps.stop();
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** How many fetches wait on each channel for tasks that are in `scope`; a channel without any is absent. */
  waitingByChannel(scope: Scope): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { queues } of this.#waiting.live()) {
      const channels = new Set(this.#live.pairsIn(queues, scope).map(({ channel }) => channel));
      for (const channel of channels) counts.set(channel, (counts.get(channel) ?? 0) + 1);
    }
    return counts;
  }

  /** The channels of live deployments that are in `scope`. */
  livePairs(scope: Scope): readonly LivePair[] {
    return this.#live.pairsIn(this.#live.declared().keys(), scope);
  }

  /** Replaces the channels of live deployments. */
  bind(endpoints: readonly QueueEndpoint[]): void {
    this.#endpoints = endpoints;
    const gained = this.#live.bind(endpoints, this.#isScoped);
    this.#lists.clear();
    this.services.bind();
    this.#empty.bind(this.#live.declared().keys(), performance.now());
    this.#waiting.requeue((fetch) => {
      const list = this.#lists.of(fetch.channels, fetch.access);
      fetch.queues = list.queues;
      fetch.groupKey = groupKeyOf(list, fetch.terms, fetch.sequence);
    });
    this.#wakeUps.add(new Map([...gained].map((key) => [key, 1])), 'elsewhere');
    // A poll finds the tasks on undeclared channels, which a deployment with computed job types can have.
    this.#wakeUps.timer.expect(FIRST_POLL_DELAY_MS);
  }

  queueOf({ channel, deploymentId }: LivePair): Queue | undefined {
    return this.#live.ofTask(channel, deploymentId);
  }

  queuesOf(channel: string): readonly Queue[] {
    return this.#live.ofChannel(channel);
  }

  /** The gate with this key may have opened: the fetches that it stopped try again. */
  reopen(key: string): void {
    this.#closed.reopen(key);
  }

  /** Wakes fetches for tasks that this replica has parked, unlocked or released. `counts` is keyed by channel. */
  parked(counts: ReadonlyMap<string, number>): void {
    this.#wakeUps.addNamed(counts, 'here');
  }

  /** Works like `parked`, with counts by the key of the queue. */
  parkedIn(counts: ReadonlyMap<string, number>): void {
    this.#wakeUps.add(counts, 'here');
  }

  /** Reserves the oldest idle fetches of an ungated queue for up to `count` tasks. Pass each to `handOver` or `giveUp`. */
  reserve(key: string, count: number): readonly OpenFetch[] {
    return this.#mayHandOff(key) ? this.#waiting.reserve(key, count, (fetch) => this.#isGated(fetch)) : [];
  }

  /** Works like `reserve`, but takes the idle fetches of the workers that have the rows' large values, whatever their age. */
  reserveHolders(
    key: string,
    rows: readonly OutgoingRow[],
  ): readonly (readonly [OpenFetch, readonly OutgoingRow[]])[] {
    if (!this.#mayHandOff(key)) return [];
    const preferred = [...this.#holders.preferredFor(key, rows)].filter(([fetch]) => !this.#isGated(fetch));
    for (const [fetch, { length }] of preferred) this.#waiting.take(fetch, length, 'claiming');
    return preferred;
  }

  /** Whether a row may take a kept slot. While a snapshot keeps many dead tasks, the search for rivals would be slow. */
  mayChain(row: OutgoingRow): boolean {
    const queue = this.queueOf(row);
    if (queue === undefined || this.#options.isClogged?.() === true) return false;
    return isPlain(queue) && this.#mayHandOff(queue.key);
  }

  /** Whether a claim could give the row to this fetch without asking a gate. */
  isOpenTo(fetch: OpenFetch, row: OutgoingRow): boolean {
    const queue = this.queueOf(row);
    return queue !== undefined && fetch.queues.includes(queue.key) && !this.#isGated(fetch);
  }

  /** Lists the tasks that the fetch must take before the row. It leaves out the queues that a claim would leave out. */
  rivalsOf(fetch: OpenFetch, row: OutgoingRow): readonly Rival[] {
    const keys = this.#empty.without(fetch.queues, performance.now());
    const open = keys.filter((key) => !this.services.isClosed(key));
    const queues = open.flatMap((key) => this.#live.get(key) ?? []);
    return rivalsOf(row, queues);
  }

  #isGated(fetch: OpenFetch): boolean {
    return this.#claimOptions.gates.some((gate) => gate.concerns(fetch));
  }

  #mayHandOff(key: string): boolean {
    const { services } = this;
    const needsClaim =
      !services.list.isCurrent() || (services.isInUse && gateOf(this.#live.get(key)) !== undefined);
    return !this.#isStopped && !needsClaim;
  }

  /** Answers a reserved fetch with tasks that were locked for it; if it has gone, the locks are given back. */
  handOver(fetch: OpenFetch, tasks: readonly LockedTask[]): void {
    this.#hand(fetch, tasks);
    this.#wakeUps.timer.expect(Math.min(...tasks.map(({ lockMs }) => lockMs)));
  }

  /** Cancels a hand-off. The reserved fetches then run their own claim. */
  giveUp(fetches: readonly OpenFetch[]): void {
    this.#putBack(fetches, () => true);
    if (this.#due.size > 0) this.#work();
  }

  /** A task of `channel` will be fetchable in `delayMs`: its retry time was set. */
  deferred(channel: string, delayMs: number): void {
    if (delayMs <= 0) {
      this.parked(new Map([[channel, 1]]));
    } else if (this.#live.ofChannel(channel).some(({ key }) => this.#waiting.idleCount(key) > 0)) {
      this.#wakeUps.timer.expect(delayMs);
    }
  }

  /**
   * Waits for tasks. `disconnected` ends the wait with no tasks; nothing stays locked for it.
   * @throws EngineError SUTRA.EXTERNAL_TASK.CAPACITY, or what the database throws.
   */
  fetch(demand: FetchDemand, disconnected: AbortSignal): Promise<readonly LockedTask[]> {
    const { maxWaiting = DEFAULT_MAX_WAITING } = this.#options;
    if (this.#isStopped || disconnected.aborted) {
      return Promise.resolve([]);
    }
    if (this.#waiting.size >= maxWaiting) {
      const message = `${maxWaiting} fetches already wait on this replica, which is its limit; try again later.`;
      return Promise.reject(
        new EngineError('SUTRA.EXTERNAL_TASK.CAPACITY', message, { attributes: { limit: maxWaiting } }),
      );
    }
    if (demand.access.scope !== null && !this.#isScoped) {
      this.#isScoped = true;
      this.bind(this.#endpoints);
    }
    return new Promise((resolve, reject) => this.#admit(demand, disconnected, resolve, reject));
  }

  /** Unlocks tasks that never reached their worker. A failure is harmless, because the locks expire. */
  release(tasks: readonly LockedTask[]): Promise<void> {
    if (tasks.length === 0) {
      return Promise.resolve();
    }
    const releasing = this.#release(tasks).finally(() => this.#releasing.delete(releasing));
    this.#releasing.add(releasing);
    return releasing;
  }

  async #release(tasks: readonly LockedTask[]): Promise<void> {
    try {
      const locks = tasks.map(({ id, tokenHash }) => ({ taskId: id, tokenHash }));
      this.parked(await releaseLocks(this.#options.database, locks));
      this.#options.meter.add('sutra_fetch_released_total', tasks.length);
    } catch (error) {
      const message = asError(error).message;
      this.#options.log.warn('fetch-desk.release-failed', { tasks: tasks.length, error: message });
    }
  }

  #admit(
    demand: FetchDemand,
    disconnected: AbortSignal,
    resolve: (tasks: readonly LockedTask[]) => void,
    reject: (error: unknown) => void,
  ): void {
    const list = this.#lists.of(demand.channels, demand.access);
    const { queues } = list;
    const { waitMs, isPolling = false } = demand;
    const nowMs = performance.now();
    if (isPolling && this.#empty.without(queues, nowMs).length === 0) return resolve([]);
    const isBehindOthers = waitMs > 0 && queues.every((key) => this.#waiting.idleCount(key) > 0);
    const state = demand.part?.isReserved === true ? 'claiming' : isBehindOthers ? 'idle' : 'due';
    const onGone = (): void => (disconnected.reason === END_WAIT ? this.#expire(fetch) : this.#hungUp(fetch));
    const timer = startLongTimer(waitLengthMs(waitMs, this.#waiting.size, nowMs), () => this.#expire(fetch));
    const finish = (tasks: readonly LockedTask[] = []): void => {
      if (demand.keepsValues === true) this.#holders.closed(fetch, tasks);
      timer.cancel();
      disconnected.removeEventListener('abort', onGone);
    };
    const fetch = openFetch(demand, list, {
      sequence: (this.#sequence += 1),
      state,
      settle: (tasks) => {
        finish(tasks);
        resolve(tasks);
      },
      fail: (error) => {
        finish();
        reject(error);
      },
    });
    disconnected.addEventListener('abort', onGone, { once: true });
    this.#waiting.add(fetch);
    if (demand.keepsValues === true) this.#holders.opened(fetch);
    if (state !== 'due') return;
    if (fetch.canAwaitPoll && this.#empty.without(queues, nowMs).length === 0) {
      this.#goIdle(fetch);
    } else {
      this.#due.add(fetch);
      this.#work();
    }
  }

  #expire(fetch: OpenFetch): void {
    if (fetch.state === 'idle' || fetch.state === 'gated') {
      this.#answer(fetch, []);
    } else {
      fetch.isExpired = true;
    }
  }

  #hungUp(fetch: OpenFetch): void {
    if (fetch.state === 'claiming') {
      fetch.isGone = true;
      return;
    }
    const isWakeStanding = fetch.state === 'due' && fetch.isWoken;
    this.#answer(fetch, []);
    if (isWakeStanding) {
      this.#wakeUps.add(new Map(fetch.queues.map((key) => [key, 1])), 'elsewhere');
    }
  }

  #answer(fetch: OpenFetch, tasks: readonly LockedTask[]): void {
    this.#due.delete(fetch);
    this.#waiting.move(fetch, 'answered');
    fetch.settle(tasks);
  }

  /** Starts claiming, unless a claim is running. Fetches from the same iteration of the event loop share a claim. */
  #work(): void {
    this.#working ??= new Promise<void>((resolve) => setImmediate(resolve))
      .then(() => this.#claimAll())
      .catch((error: unknown) => {
        const message = asError(error).message;
        this.#options.log.error('fetch-desk.failed', { error: message });
      })
      .finally(() => {
        this.#working = null;
        if (this.#due.size > 0 || this.#wakeUps.isPending) {
          this.#work();
        }
      });
  }

  async #claimAll(): Promise<void> {
    for (let batch = this.#takeBatch(); batch.length > 0; batch = this.#takeBatch()) {
      this.#closed.claimBegins();
      await this.#claim(batch);
      this.#closed.claimEnded();
    }
  }

  /** Takes the fetches for the next claim, oldest first, after it has woken idle fetches for the pending wake-ups. */
  #takeBatch(): OpenFetch[] {
    this.#wakeUps.spend(this.#due, MAX_BATCH);
    const batch = [...this.#due].sort((left, right) => left.sequence - right.sequence).slice(0, MAX_BATCH);
    for (const fetch of batch) {
      this.#due.delete(fetch);
      this.#waiting.move(fetch, 'claiming');
    }
    return batch;
  }

  async #claim(batch: readonly OpenFetch[]): Promise<void> {
    const arrivedBefore = this.#sequence;
    const isUnserved = (fetch: OpenFetch): boolean => fetch.state === 'claiming';
    // The fetches that are still due count too, because this claim's result may replace their own claim.
    const trustsEmpty = [...batch, ...this.#due].every(
      ({ canAwaitPoll, isExpired }) => canAwaitPoll && !isExpired,
    );
    let claimed: ClaimOutcome<OpenFetch>;
    try {
      claimed = await claimRounds(
        batch,
        this.#live,
        this.#claimOptions,
        (fetch, tasks) => this.#hand(fetch, tasks),
        trustsEmpty,
      );
    } catch (error) {
      this.#failAll(batch.filter(isUnserved), error);
      return;
    }
    const { taskCount, leftover, isContended, firstExpiryMs, stopped } = claimed;
    for (const [fetch, stop] of stopped) this.#stopAtGate(fetch, stop);
    const unserved = batch.filter(isUnserved);
    this.#emptyClaimCount = taskCount > 0 ? 0 : this.#emptyClaimCount + 1;
    const served = batch.filter((fetch) => !isUnserved(fetch) && !stopped.has(fetch));
    this.#wakeUps.addLeftover(leftover, countCovered(served));
    const hasMore = (fetch: OpenFetch): boolean =>
      taskCount > 0 && !isContended && fetch.queues.some((queue) => leftover.has(queue));
    this.#putBack(unserved, hasMore);
    if (firstExpiryMs !== null) {
      this.#wakeUps.timer.expect(firstExpiryMs);
    }
    if (isContended) {
      this.#wakeUps.timer.expect(
        growingDelayMs(this.#emptyClaimCount + 1, CONTENTION_DELAY_MS, 32 * CONTENTION_DELAY_MS),
      );
    } else {
      this.#skipEmptyGroups(
        new Set(unserved.filter((fetch) => !hasMore(fetch)).map(({ groupKey }) => groupKey)),
        arrivedBefore,
      );
    }
  }

  #stopAtGate(fetch: OpenFetch, stop: Stop): void {
    const isNext = stop.kind === 'closed' && stop.forMs <= 0;
    if (fetch.isWoken && !isNext) {
      fetch.isWoken = false;
      this.#wakeUps.add(new Map(fetch.queues.map((key) => [key, 1])), 'here');
    }
    if (stop.kind === 'refused') this.#failAll([fetch], stop.error);
    else if (fetch.isGone || this.#isStopped || (fetch.isExpired && !isNext)) this.#answer(fetch, []);
    else {
      this.#waiting.move(fetch, 'gated');
      this.#closed.hold(fetch, stop.key, stop.forMs);
    }
  }

  #retry(fetch: OpenFetch): void {
    if (fetch.state !== 'gated') return;
    this.#waiting.move(fetch, 'due');
    this.#due.add(fetch);
    this.#work();
  }

  #hand(fetch: OpenFetch, tasks: readonly LockedTask[]): void {
    if (!fetch.isGone) {
      this.#answer(fetch, tasks);
      return;
    }
    this.#answer(fetch, []);
    void this.release(tasks);
  }

  /** Lets unserved fetches wait again, unless they have timed out. A fetch whose queues have more tasks is due at once. */
  #putBack(unserved: readonly OpenFetch[], hasMore: (fetch: OpenFetch) => boolean): void {
    for (const fetch of unserved) {
      fetch.isWoken = false;
      if (fetch.isGone || fetch.isExpired || this.#isStopped) {
        this.#answer(fetch, []);
      } else if (hasMore(fetch)) {
        this.#waiting.move(fetch, 'due');
        this.#due.add(fetch);
      } else {
        this.#goIdle(fetch);
      }
    }
  }

  #goIdle(fetch: OpenFetch): void {
    const isFirst = fetch.queues.some((queue) => this.#waiting.idleCount(queue) === 0);
    this.#waiting.move(fetch, 'idle');
    if (isFirst) {
      this.#wakeUps.timer.expect(FIRST_POLL_DELAY_MS);
    }
  }

  /**
   * Skips the claim of each due fetch whose group the last claim found no task for, if the fetch arrived before that claim.
   * Hundreds of new fetches thus cost one statement.
   */
  #skipEmptyGroups(emptyGroupKeys: ReadonlySet<string>, arrivedBefore: number): void {
    if (emptyGroupKeys.size === 0) {
      return;
    }
    for (const fetch of [...this.#due]) {
      if (fetch.sequence > arrivedBefore || fetch.isWoken || !emptyGroupKeys.has(fetch.groupKey)) {
        continue;
      }
      this.#due.delete(fetch);
      if (fetch.isExpired) {
        this.#answer(fetch, []);
      } else {
        this.#goIdle(fetch);
      }
    }
  }

  #failAll(fetches: readonly OpenFetch[], error: unknown): void {
    for (const fetch of fetches) {
      this.#waiting.move(fetch, 'answered');
      fetch.fail(error);
    }
    // The failed fetches have used up their wake-ups, so the next poll must find those tasks.
    this.#wakeUps.timer.expect(Infinity);
  }
}
