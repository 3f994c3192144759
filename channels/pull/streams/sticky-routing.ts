/**
 * Sends the next task of an instance to the stream worker that had its last one. `engine/store/streams/sticky.ts` has the rows.
 *
 * - A channel without `task: sticky` costs no statement.
 * - The preferred worker passes the checks of a claim: scope, release, its capacity, and the limits of its fetch.
 * - The tasks of a service that is paused or limited are never sticky, because only a claim can ask its gate.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { StatementRunner } from '../../../engine/ports/statement-runner.ts';
import type { TaskCallPort } from '../../../engine/ports/task-completion.ts';
import type { OutgoingRow, Parking } from '../../../engine/ports/transport.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import * as store from '../../../engine/store/streams/sticky.ts';
import type { LivePair } from '../../../engine/store/tasks/fetch.ts';
import type { Meter } from '../../../engine/telemetry/observe.ts';
import { lockDurationOn, roomOn } from '../dispatch/channel-terms.ts';
import { hashToken, lockedTask, MAX_BODY_BYTES, newToken, type LockedTask } from '../dispatch/claim-plan.ts';
import type { TaskDispatcher } from '../dispatch/dispatcher.ts';
import { handOut } from '../dispatch/hand-out.ts';
import type { FetchDemand } from '../dispatch/open-fetch.ts';
import { admits, gateOf, type QueueEndpoint } from '../dispatch/queue.ts';
import { withinCapacity } from '../workers/capacity-gate.ts';
import type { StreamDirectory } from './directory.ts';
import type { StreamHost } from './stream.ts';

export interface StickyOptions {
  readonly database: Database;
  readonly dispatcher: TaskDispatcher;
  readonly calls: TaskCallPort;
  readonly defaultLockDurationMs: number;
  readonly meter: Meter;
}

export class StickyRouting {
  readonly #options: StickyOptions;
  readonly #directory: StreamDirectory;
  #isInUse = false;

  constructor(options: StickyOptions, directory: StreamDirectory) {
    this.#options = options;
    this.#directory = directory;
    directory.on('sticky', (lockOwner) => this.#notice(lockOwner));
  }

  get isInUse(): boolean {
    return this.#isInUse;
  }

  bind(endpoints: readonly QueueEndpoint[]): void {
    this.#isInUse = endpoints.some(({ task }) => task?.stickyMs !== undefined);
  }

  /** Returns how many milliseconds a task waits for its preferred worker, or null if the task is not sticky. */
  waitOf(task: LivePair): number | null {
    const queue = this.#isInUse ? this.#options.dispatcher.queueOf(task) : undefined;
    if (queue === undefined || gateOf(queue) !== undefined) return null;
    return (
      queue.endpoints.find(({ deploymentId }) => deploymentId === task.deploymentId)?.task?.stickyMs ?? null
    );
  }

  /** Reserves sticky tasks for their preferred workers. Call it in the commit that parks the rows, after their insert. */
  park(runner: StatementRunner, rows: readonly OutgoingRow[]): Parking {
    const tasks = rows.map((row) => ({ ...row, waitMs: this.waitOf(row) ?? 0 }));
    let preferences: readonly store.Preference[] = [];
    return {
      written: store.preferWorkers(runner, tasks).then((found) => {
        preferences = found;
      }),
      settled: (isCommitted) => {
        if (!isCommitted) return;
        for (const lockOwner of new Set(preferences.map((each) => each.lockOwner))) {
          if (!this.#notice(lockOwner)) this.#directory.hint('sticky', lockOwner);
        }
        const hidden = new Set(preferences.map(({ id }) => id));
        for (const { id, channel, waitMs } of tasks) {
          if (hidden.has(id)) this.#options.dispatcher.deferred(channel, waitMs);
        }
      },
    };
  }

  async served(lockOwner: string, tasks: readonly LockedTask[]): Promise<void> {
    const instanceIds = tasks
      .filter((task) => this.waitOf(task) !== null)
      .map(({ instanceId }) => instanceId);
    if (instanceIds.length > 0) await store.noteServed(this.#options.database, instanceIds, lockOwner);
  }

  async claim(demand: FetchDemand): ReturnType<StreamHost['claimSticky']> {
    const { database, dispatcher, meter } = this.#options;
    const waiting = await store.readStickyTasks(database, demand.workerId);
    const tasks: LockedTask[] = [];
    // The tasks are locked one by one, because a registered worker's capacity is counted under the lock of its row.
    for (const task of dispatcher.services.list.isCurrent() ? this.#pick(waiting, demand) : []) {
      const locked = await this.#lock(task, demand);
      if (locked === 'refused') break;
      if (locked !== null) tasks.push(locked);
    }
    meter.add('sutra_fetch_tasks_total', tasks.length);
    meter.add('sutra_sticky_tasks_total', tasks.length);
    return {
      tasks: await handOut(this.#options, demand.workerId, tasks),
      hasMore: waiting.length > tasks.length,
    };
  }

  /** Opens the sticky tasks of a disconnected worker to all workers. */
  async free(lockOwner: string): Promise<void> {
    if (!this.#isInUse) return;
    const { database, dispatcher } = this.#options;
    for (const channel of await store.freeStickyTasks(database, [lockOwner]))
      dispatcher.parked(new Map([[channel, 1]]));
  }

  #pick(waiting: readonly store.StickyTask[], demand: FetchDemand): readonly store.StickyTask[] {
    const picked: store.StickyTask[] = [];
    let bytes = 0;
    for (const task of waiting) {
      if (picked.length === demand.maxTasks || bytes >= MAX_BODY_BYTES) break;
      const { channel } = task;
      const queue = this.#options.dispatcher.queueOf(task);
      if (queue === undefined || gateOf(queue) !== undefined || !admits(queue, demand.access)) continue;
      const room = demand.channels.includes(channel) ? roomOn(channel, demand) : 0;
      if (picked.filter((other) => other.channel === channel).length >= room) continue;
      picked.push(task);
      bytes += task.sizeBytes;
    }
    return picked;
  }

  /** Never rejects: the tasks that were locked before this one must still reach the worker. */
  async #lock(task: store.StickyTask, demand: FetchDemand): Promise<LockedTask | null | 'refused'> {
    const { database, defaultLockDurationMs } = this.#options;
    const { workerId } = demand;
    const token = newToken();
    const lock = {
      workerId,
      tokenHash: hashToken(token),
      lockDurationMs: lockDurationOn(task.channel, demand),
    };
    try {
      const row = await withinCapacity(database, workerId, task.id, (connection) =>
        store.lockStickyTask(connection, task, lock, defaultLockDurationMs),
      );
      return row === null ? null : lockedTask(row, row, { fetch: demand, token, tokenHash: lock.tokenHash });
    } catch (error) {
      if (!(error instanceof EngineError)) this.#directory.warn(error);
      return 'refused';
    }
  }

  /** Returns false if the worker has no stream on this replica. */
  #notice(lockOwner: string): boolean {
    const streams = [...this.#directory.ofWorker(lockOwner)];
    for (const stream of streams) stream.noticeStickyTask();
    return streams.length > 0;
  }
}
