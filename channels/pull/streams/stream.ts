/**
 * One registered stream: its slots, the locks that it holds, its one open fetch and its running queries. It knows no frames.
 *
 * - A task is held from before it is sent until its outcome is taken, its lock ends, or the stream closes.
 * - A task that was locked for a stream but not sent is released, and uses no retry.
 * - On a stream that answers queries, tasks and queries share the slots. Tasks never get the reserved ones, and a slot that
 *   becomes free is offered to waiting queries first.
 * - A standing fetch gets no more tasks than the total that its worker has allowed. It is an ordinary fetch where a second
 *   limit applies: with queries, with a limit for one channel, and for a registered worker, whose capacity is a gate.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import type { Query } from '../../../engine/store/streams/queries.ts';
import type { TaskLock } from '../../../engine/store/tasks/tasks.ts';
import { chainLinkOf, type ChainLink, type Chains } from '../dispatch/chains.ts';
import type { LockedTask } from '../dispatch/claim-plan.ts';
import { END_WAIT, type FetchDemand } from '../dispatch/open-fetch.ts';
import type { QueueAccess } from '../dispatch/queue.ts';
import { StandingFetch } from '../dispatch/standing-fetch.ts';
import { streamError } from './codes.ts';

export interface StreamTerms {
  /** The worker's id as `lock_owner` has it. */
  readonly lockOwner: string;
  readonly access: QueueAccess;
  readonly channels: readonly string[];
  readonly queries: readonly string[];
  /** The number of the stream's slots, including those reserved for queries. */
  readonly slots: number;
  readonly reservedSlots: number;
}

export interface StreamLock extends TaskLock {
  readonly lockToken: string;
  /** The time at which the stream got the lock, in milliseconds of a monotonic clock. */
  readonly heldSince: number;
}

export type StreamDemand = Omit<FetchDemand, 'access'>;

/** The worker's end of a stream. */
export interface StreamWorker {
  /** Fetches tasks on behalf of the caller that opened the stream. */
  fetch(demand: StreamDemand, signal: AbortSignal): Promise<readonly LockedTask[]>;
  cancel(lock: StreamLock, refusal: EngineError): void;
  query(query: Query): void;
}

export type QueryOutcome =
  /** `text` is JSON for a result, and a message for a failure. */
  { readonly kind: 'result' | 'failure'; readonly text: string } | { readonly kind: 'timeout' | 'lost' };

/** A stream uses these services of its replica. */
export interface StreamHost {
  readonly chains: Chains;
  /** Resolves when the queries that wait have been offered the free slots. */
  dispatchQueries(): Promise<void>;
  /** Locks the sticky tasks that wait for the worker. `hasMore` says that some are left for a later fetch. */
  claimSticky(
    demand: FetchDemand,
  ): Promise<{ readonly tasks: readonly LockedTask[]; readonly hasMore: boolean }>;
  /** Notes that the tasks are about to be sent on the stream. It never rejects. */
  serving(stream: Stream, tasks: readonly LockedTask[]): Promise<void>;
  release(tasks: readonly LockedTask[]): Promise<void>;
}

interface OpenFetch {
  /** Ends the current wait. The fetch then starts another, unless it is no longer the stream's. */
  wait: AbortController;
  room: number;
  /** The number of tasks that the fetch may get in all. */
  total: number;
  givenCount: number;
  /** Delivers the tasks of a standing fetch. It is null if the fetch ends with its first tasks. */
  readonly push: PushTasks | null;
  /** This standing fetch belongs to the current wait. */
  standing: StandingFetch<StreamDemand> | null;
}

export type PushTasks = (tasks: readonly LockedTask[]) => void;

export class Stream {
  readonly id = newId();
  readonly terms: StreamTerms;
  readonly worker: StreamWorker;
  /** The stream's channels, except those that its worker has declined. */
  channels: readonly string[];
  readonly #host: StreamHost;
  /** The locks that the stream holds, keyed by lock token. */
  readonly #locks = new Map<string, StreamLock>();
  /** The held tasks that their instance's next one may follow, keyed by task id. */
  readonly #links = new Map<string, ChainLink>();
  /** The tokens of the tasks whose outcome has not arrived. */
  readonly #working = new Set<string>();
  /** Maps a running query's id to the callback for its outcome, or to null while its slot is only reserved. */
  readonly #running = new Map<string, ((outcome: QueryOutcome) => void) | null>();
  #fetch: OpenFetch | null = null;
  #hasStickyTasks = false;
  #state: 'active' | 'draining' | 'closed' = 'active';

  constructor(terms: StreamTerms, worker: StreamWorker, host: StreamHost) {
    this.terms = terms;
    this.worker = worker;
    this.channels = terms.channels;
    this.#host = host;
  }

  get locks(): ReadonlyMap<string, StreamLock> {
    return this.#locks;
  }

  get isActive(): boolean {
    return this.#state === 'active';
  }

  get freeSlots(): number {
    return this.terms.slots - this.#working.size - this.#running.size;
  }

  /**
   * Ends the stream's previous fetch, waits for tasks, and holds their locks.
   * @param push turns the fetch into a standing one, and receives the tasks that arrive while it stays open
   */
  async fetch(demand: StreamDemand, push: PushTasks | null): Promise<readonly LockedTask[]> {
    this.endFetch();
    const open: OpenFetch = {
      wait: new AbortController(),
      room: 0,
      total: demand.maxTasks,
      givenCount: 0,
      push: this.#canStand(demand) ? push : null,
      standing: null,
    };
    this.#fetch = open;
    const until = performance.now() + demand.waitMs;
    for (let { waitMs } = demand; ; waitMs = Math.max(until - performance.now(), 0)) {
      if (this.terms.queries.length > 0) await this.#host.dispatchQueries();
      if (this.#fetch !== open || !this.isActive) return [];
      if (open.wait.signal.aborted) open.wait = new AbortController();
      open.room = this.#roomForTasks();
      const channels = demand.channels.filter((name) => this.channels.includes(name));
      const maxTasks = Math.min(open.total - open.givenCount, open.room);
      const tasks = await this.#wait({ ...demand, channels, maxTasks, waitMs }, open);
      if (tasks.length > 0) return this.#handOut(tasks);
      if (!open.wait.signal.aborted) return tasks;
    }
  }

  /** The standing fetch may get `total` tasks in all. @throws EngineError SUTRA.STREAM.FRAME_INVALID */
  allow(total: number): void {
    const open = this.#fetch;
    if (open === null || open.push === null || total <= open.total) return;
    const { slots } = this.terms;
    if (total - open.givenCount > slots) {
      const message = `total is ${total}, but the fetch has got ${open.givenCount} tasks and the stream has ${slots} slots`;
      throw streamError('SUTRA.STREAM.FRAME_INVALID', message);
    }
    const count = total - open.total;
    open.total = total;
    if (open.standing === null || this.#hasStickyTasks) this.#interrupt();
    else open.standing.add(count);
  }

  /** Keeps a slot for the chain of a task whose completion begins. Call the result once that is answered. */
  keepFor(taskId: string): (() => void) | undefined {
    const link = this.#links.get(taskId);
    return link && this.#fetch?.standing?.keepFor(link);
  }

  /** The open fetch is answered now, with the tasks that are already being locked for it. */
  endFetch(): void {
    this.#interrupt();
    this.#fetch = null;
  }

  /** Interrupts the current wait, because a sticky task is ready for this worker. */
  noticeStickyTask(): void {
    this.#hasStickyTasks = true;
    this.#interrupt();
  }

  hold({ taskId, tokenHash }: TaskLock, lockToken: string): void {
    this.#locks.set(lockToken, { taskId, tokenHash, lockToken, heldSince: performance.now() });
    this.#working.add(lockToken);
  }

  /** The task's outcome has arrived, so its slot is free. */
  handled(lockToken: string): void {
    if (this.#working.delete(lockToken)) this.#slotFreed();
  }

  forget(lockToken: string): void {
    const lock = this.#locks.get(lockToken);
    if (lock !== undefined) this.#links.delete(lock.taskId);
    this.#locks.delete(lockToken);
    this.handled(lockToken);
  }

  /** Gives back tasks that the worker has not got. They use no attempt. */
  release(tasks: readonly LockedTask[]): Promise<void> {
    for (const { lockToken } of tasks) this.forget(lockToken);
    return this.#host.release(tasks);
  }

  /** Stops offering this channel's tasks to the stream. */
  decline(channel: string): void {
    this.channels = this.channels.filter((name) => name !== channel);
    this.#interrupt();
  }

  /** Keeps a slot until `endQuery`. */
  reserve(queryId: string): void {
    this.#running.set(queryId, null);
    this.#roomChanged();
  }

  ask(query: Query, timeoutMs: number): Promise<QueryOutcome> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.endQuery(query.id, { kind: 'timeout' }), timeoutMs);
      this.#running.set(query.id, (outcome) => {
        clearTimeout(timer);
        resolve(outcome);
      });
      this.#roomChanged();
      if (this.#state === 'closed') this.endQuery(query.id, { kind: 'lost' });
      else this.worker.query(query);
    });
  }

  /** Does nothing for a query that is not running here. */
  endQuery(id: string, outcome: QueryOutcome): void {
    this.#running.get(id)?.(outcome);
    if (this.#running.delete(id)) this.#slotFreed();
  }

  /** Stops giving work to the stream. */
  drain(): void {
    if (this.isActive) this.#state = 'draining';
    this.endFetch();
  }

  /** Ends the stream's fetch and its running queries. Nothing may be sent afterwards. */
  close(): void {
    this.#state = 'closed';
    this.endFetch();
    for (const id of [...this.#running.keys()]) this.endQuery(id, { kind: 'lost' });
  }

  #canStand({ terms = new Map() }: StreamDemand): boolean {
    const { queries, access } = this.terms;
    const hasChannelLimit = [...terms.values()].some(({ maxTasks }) => maxTasks !== null);
    return queries.length === 0 && access.release === undefined && !hasChannelLimit;
  }

  async #wait(demand: StreamDemand, open: OpenFetch): Promise<readonly LockedTask[]> {
    const { push, wait } = open;
    const { signal } = wait;
    if (demand.maxTasks < 1 || demand.channels.length === 0)
      return sleep(demand.waitMs, [], { signal }).catch(() => []);
    if (this.#hasStickyTasks) {
      this.#hasStickyTasks = false;
      const { lockOwner: workerId, access } = this.terms;
      const { tasks, hasMore } = await this.#host.claimSticky({ ...demand, workerId, access });
      if (hasMore) this.#hasStickyTasks = true;
      if (tasks.length > 0) return tasks;
    }
    if (push === null) return this.worker.fetch(demand, signal);
    open.standing = new StandingFetch({
      demand,
      chains: this.#host.chains,
      fetch: (part, ending) => this.worker.fetch(part, ending),
      deliver: async (tasks) => {
        open.givenCount += tasks.length;
        const held = await this.#handOut(tasks);
        if (held.length > 0) push(held);
      },
    });
    await open.standing.run(signal);
    open.standing = null;
    return [];
  }

  async #handOut(tasks: readonly LockedTask[]): Promise<readonly LockedTask[]> {
    for (const task of tasks) {
      this.hold({ taskId: task.id, tokenHash: task.tokenHash }, task.lockToken);
      const link = chainLinkOf(task);
      if (link !== null) this.#links.set(task.id, link);
    }
    await this.#host.serving(this, tasks);
    if (this.#state !== 'closed') return tasks;
    await this.release(tasks);
    return [];
  }

  /** Returns the slots that tasks may take. On a stream without queries, only the worker's own fetches limit them. */
  #roomForTasks(): number {
    const { slots, reservedSlots, queries } = this.terms;
    if (queries.length === 0) return slots;
    return slots - Math.max(reservedSlots, this.#running.size) - this.#working.size;
  }

  #slotFreed(): void {
    if (this.terms.queries.length === 0) return;
    void this.#host.dispatchQueries();
    this.#roomChanged();
  }

  #roomChanged(): void {
    if (this.#fetch?.room !== this.#roomForTasks()) this.#interrupt();
  }

  #interrupt(): void {
    this.#fetch?.wait.abort(END_WAIT);
  }
}
