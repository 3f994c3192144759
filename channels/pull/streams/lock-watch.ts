/**
 * Tells streams when one of their locks has ended. It polls the locks, because a lock can end in many ways and on any
 * replica, and a notification from each of those commits would slow down installations that use no stream.
 * A task that is done within `MIN_AGE_MS` costs nothing.
 */
import { Poll } from '../../../base/wake-loop.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { findRemovedTasks } from '../../../engine/store/removal/refusals.ts';
import { findEndedLocks } from '../../../engine/store/streams/locks.ts';
import { explainTasks } from '../../../engine/tasks/known-tasks.ts';
import type { Stream, StreamLock } from './stream.ts';

/** The interval and the minimum age together ensure that a handler is aborted within a second. */
const INTERVAL_MS = 400;
const MIN_AGE_MS = 200;
const LOCKS_PER_STATEMENT = 2_000;

interface Watched extends StreamLock {
  readonly workerId: string;
  readonly stream: Stream;
}

export class LockWatch {
  readonly #database: Database;
  readonly #streams = new Set<Stream>();
  readonly #poll: Poll;

  constructor(database: Database, warn: (error: unknown) => void) {
    this.#database = database;
    this.#poll = new Poll(
      INTERVAL_MS,
      () => this.#check().catch(warn),
      () => this.#streams.size > 0,
    );
  }

  /** Polls the stream's locks until it holds none. */
  watch(stream: Stream): void {
    this.#streams.add(stream);
    this.#poll.resume();
  }

  stop(): Promise<void> {
    return this.#poll.stop();
  }

  async #check(): Promise<void> {
    const before = performance.now() - MIN_AGE_MS;
    const locks: Watched[] = [];
    for (const stream of this.#streams) {
      if (stream.locks.size === 0) this.#streams.delete(stream);
      for (const lock of stream.locks.values()) {
        if (lock.heldSince < before) locks.push({ workerId: stream.terms.lockOwner, stream, ...lock });
      }
    }
    while (locks.length > 0) {
      const ended = await findEndedLocks(this.#database, locks.splice(0, LOCKS_PER_STATEMENT));
      if (ended.length > 0) await this.#cancel(ended);
    }
  }

  async #cancel(ended: readonly Watched[]): Promise<void> {
    const explained = await explainTasks(this.#database, ended);
    const missingIds = ended.filter((_, at) => explained[at]?.task === undefined).map(({ taskId }) => taskId);
    const removed = missingIds.length === 0 ? [] : await findRemovedTasks(this.#database, missingIds);
    // The other side of a split has these tasks, with their locks.
    const movedIds = new Set(removed.filter(({ hasMoved }) => hasMoved).map(({ taskId }) => taskId));
    for (const [index, lock] of ended.entries()) {
      const { stream, lockToken } = lock;
      const refusal = explained[index]?.refusal ?? null;
      if (refusal === null || !stream.locks.has(lockToken)) continue;
      stream.forget(lockToken);
      if (!movedIds.has(lock.taskId)) stream.worker.cancel(lock, refusal);
    }
  }
}
