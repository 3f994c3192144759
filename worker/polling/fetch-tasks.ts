/**
 * Makes one fetch, and selects the tasks of its answer that the worker can run.
 *
 * A task that was not asked for, exceeds the request or cannot be read is unlocked at once. A new lock's time counts from the
 * answer's beginning or, if the event loop was blocked, from the last moment at which it was certainly free.
 *
 * On a stream, a fetch that waits is a standing fetch: it stays open, and may get a task for each slot that becomes free. That
 * needs all channels to share the slots, so a worker with a `maxTasks` for one channel fetches each time.
 *
 * No task begins before the whole answer has arrived. So after a slow answer the worker asks for one task, and then for twice as
 * many after each quick one.
 */
import { callErrorOf } from '../attempt/refusals.ts';
import { formatDuration, parseDuration } from '../duration.ts';
import { UNKNOWN_DELAY_MS } from '../http/call-timer.ts';
import type { CallBounds, EngineClient, Reply, TakenReply } from '../http/engine-client.ts';
import type { Standing } from '../http/http-call.ts';
import { withUpgradeAdvice } from '../http/older-engine.ts';
import type { Settings } from '../options/worker-options.ts';
import type { Demand } from '../slots.ts';
import { readReference, readTask, type LockedTask, type LockReference } from '../task.ts';
import { monotonicNow } from '../timing.ts';
import { warnOnce } from '../warn-once.ts';
import { ArrivingLocks } from './arriving-locks.ts';
import { needsNewTimeout, withNewTimeout, type FetchedTask } from './fetched-task.ts';
import type { Poll, PollOutcome } from './poll-loop.ts';

export interface TaskFetcherOptions {
  readonly settings: Settings;
  readonly client: EngineClient;
  /** The last moment at which the event loop was certainly free, in monotonic milliseconds. */
  readonly lastFreeAt: () => number;
  readonly freeCount: () => number;
  readonly onTasks: (tasks: readonly FetchedTask[]) => void;
  readonly onUnwanted: (locks: readonly LockReference[], isTransferBroken?: boolean) => void;
  readonly log: (line: string) => void;
}

/** The worker learns these ceilings from the server's refusals. */
const CEILINGS = ['maxTasks', 'asyncResponseTimeout'] as const;

/** A deadline may cut a lock to almost nothing, and the worker must not extend it in a tight loop. */
const MIN_LOCK_MS = 100;

/** An answer counts as slow if it takes this long from its beginning to its end. The time is a guess. */
const SLOW_ANSWER_MS = 3_000;

export class TaskFetcher {
  /** The fetch under way is not overdue before this time, in monotonic milliseconds, because its line is slow. */
  movingUntil = 0;
  readonly #options: TaskFetcherOptions;
  /** The worker may use a stream and no channel has its own limit, so standing fetches are possible. */
  readonly #sharesSlots: boolean;
  #maxTasks = Number.POSITIVE_INFINITY;
  #maxTasksOnLine = Number.POSITIVE_INFINITY;
  /** The last fetch that did not wait for tasks took this long until its answer began. */
  #delayMs = UNKNOWN_DELAY_MS;
  #pollTimeoutMs: number;
  /** These tasks have arrived and wait for a new timeout, so their slots still look free. */
  readonly #starting = new Set<Promise<void>>();
  /** The last fetch has received a part of a large answer. */
  #hasMoved = false;

  constructor(options: TaskFetcherOptions) {
    this.#options = options;
    const { pollTimeoutMs, transport, channels } = options.settings;
    this.#pollTimeoutMs = pollTimeoutMs;
    this.#sharesSlots =
      transport !== 'poll' && [...channels.values()].every(({ maxTasks }) => maxTasks === null);
  }

  async fetch({ demand, isPatient, signal, onHeaders }: Poll): Promise<PollOutcome> {
    const { settings, client } = this.#options;
    const waitMs = isPatient ? this.#pollTimeoutMs : 0;
    const maxTasks = Math.min(demand.maxTasks, this.#maxTasks, this.#maxTasksOnLine);
    const fields = {
      channels: channelEntries(demand, settings, maxTasks),
      maxTasks,
      asyncResponseTimeout: formatDuration(waitMs),
      ...(settings.lockDurationMs === null ? {} : { lockDuration: formatDuration(settings.lockDurationMs) }),
    };
    const lastFreeAtStart = this.#options.lastFreeAt();
    const renewAt = monotonicNow() + waitMs / 2;
    const pushed = { taskCount: 0, failure: null as PollOutcome | null };
    const arriving = new ArrivingLocks(settings, client, this.#options.lastFreeAt);
    const take = (answer: TakenReply): PollOutcome =>
      this.#take(
        answer,
        this.#sharesSlots ? this.#sharedRoom() : { ...demand, maxTasks },
        lastFreeAtStart,
        arriving,
      );
    const standing: Standing<Reply> = {
      total: () => pushed.taskCount + this.#freeCount(),
      onTasks: (answer) => {
        const outcome = answer.kind === 'taken' ? take(answer) : this.#untaken(answer);
        if (outcome.kind === 'answered') pushed.taskCount += outcome.taskCount;
        else pushed.failure ??= outcome;
        // An engine under load may answer late, so a busy fetch is ended long before its timeout.
        return pushed.failure === null && monotonicNow() < renewAt;
      },
    };
    const bounds: CallBounds = {
      signal,
      onHeaders,
      onChunk: (chunk) => arriving.read(chunk),
      ...this.#limits(waitMs),
    };
    const mayStand = this.#sharesSlots && waitMs > 0 && this.#maxTasksOnLine >= settings.concurrency;
    const reply = await client.fetchAndLock(fields, bounds, mayStand ? standing : undefined);
    if (reply.kind === 'taken' && waitMs === 0)
      this.#delayMs = (reply.firstPartAt ?? reply.headersAt) - reply.sentAt;
    const locks = arriving.stop();
    if (reply.kind !== 'taken' && locks.length > 0) {
      this.#maxTasksOnLine = 1;
      this.#options.onUnwanted(locks, !signal.aborted);
    }
    const outcome = reply.kind === 'taken' ? take(reply) : this.#untaken(reply);
    if (this.#starting.size > 0) await Promise.all(this.#starting);
    return pushed.failure ?? outcome;
  }

  #limits(waitMs: number): CallBounds {
    const { pollMarginMs, pollStallMs: stallMs } = this.#options.settings;
    if (stallMs === undefined) return { timeoutMs: waitMs + pollMarginMs };
    const timeoutMs = waitMs + pollMarginMs + Math.min(this.#delayMs, UNKNOWN_DELAY_MS);
    this.movingUntil = monotonicNow() + timeoutMs;
    this.#hasMoved = false;
    const onMoved = (): void => {
      this.#hasMoved = true;
      this.movingUntil = Math.max(this.movingUntil, monotonicNow() + stallMs);
    };
    return { timeoutMs, stallMs, onMoved };
  }

  #freeCount(): number {
    return this.#options.freeCount() - this.#starting.size;
  }

  #sharedRoom(): Demand {
    const maxTasks = this.#freeCount();
    return {
      maxTasks,
      channels: [...this.#options.settings.channels.keys()].map((name) => ({ name, maxTasks })),
    };
  }

  #untaken(reply: Exclude<Reply, TakenReply>): PollOutcome {
    if (reply.kind === 'unanswered' && reply.isAborted) return { kind: 'given-up' };
    if (this.#learnCeiling(reply)) return { kind: 'given-up' };
    if (this.#hasMoved) this.#maxTasksOnLine = 1;
    const retryAfterMs = reply.kind === 'unanswered' ? reply.retryAfterMs : null;
    return { kind: 'failed', error: callErrorOf(reply), retryAfterMs };
  }

  #take(
    reply: TakenReply,
    { maxTasks, channels }: Demand,
    lastFreeAtStart: number,
    arriving: ArrivingLocks,
  ): PollOutcome {
    const { onTasks, onUnwanted, lastFreeAt } = this.#options;
    if (reply.warning) warnOnce(this.#options.log, reply.warning);
    const values = reply.body['tasks'] as readonly unknown[];
    // If the event loop was blocked, the answer may have arrived at any time since it was last free.
    const takenAt = Math.max(reply.sentAt, lastFreeAtStart, Math.min(reply.headersAt, lastFreeAt()));
    const transferMs = monotonicNow() - (reply.firstPartAt ?? reply.headersAt);
    const isSlow = transferMs > SLOW_ANSWER_MS;
    if (isSlow) this.#maxTasksOnLine = 1;
    else if (values.length > 0 && transferMs < SLOW_ANSWER_MS / 2) this.#maxTasksOnLine *= 2;
    const room = new Map(channels.map(({ name, maxTasks: most }) => [name, most]));
    const tasks: FetchedTask[] = [];
    const delayed: FetchedTask[] = [];
    const unwanted: LockReference[] = [];
    let unusableCount = 0;
    for (const value of values) {
      const locked = readTask(value);
      const left = locked === null ? 0 : (room.get(locked.task.channel) ?? 0);
      if (locked !== null && left > 0 && tasks.length + delayed.length < maxTasks) {
        room.set(locked.task.channel, left - 1);
        const keptUntil = arriving.expiresAt(locked.lockToken);
        const task = this.#timed(locked, reply, takenAt, keptUntil);
        const wasLarge = keptUntil !== null || reply.firstPartAt !== undefined;
        if (needsNewTimeout(task, transferMs)) delayed.push(task);
        else if ((isSlow || wasLarge) && isOver(task)) this.#passOver(locked, transferMs);
        else tasks.push(task);
        continue;
      }
      unusableCount += 1;
      const reference = readReference(value);
      if (reference !== null) unwanted.push(reference);
    }
    onTasks(tasks);
    for (const task of delayed) this.#startWithNewTimeout(task, transferMs);
    if (unusableCount === 0) return { kind: 'answered', taskCount: tasks.length + delayed.length };
    onUnwanted(unwanted);
    return { kind: 'failed', error: unusableTasksError(values, unusableCount), retryAfterMs: null };
  }

  #startWithNewTimeout(task: FetchedTask, transferMs: number): void {
    const { client, settings, onTasks } = this.#options;
    this.movingUntil = Math.max(this.movingUntil, monotonicNow() + settings.callTimeoutMs);
    const starting = withNewTimeout(task, transferMs, client, settings.callTimeoutMs).then((renewed) => {
      this.#starting.delete(starting);
      if (isOver(renewed)) this.#passOver(renewed.locked, transferMs);
      else onTasks([renewed]);
    });
    this.#starting.add(starting);
  }

  /** Another worker may have the task by now, so it must not begin. */
  #passOver({ task: { id }, lockToken }: LockedTask, transferMs: number): void {
    this.#options.log(
      `task ${id}: it was not started, because its lock or its timeout ended while it arrived over a slow line, which took ${Math.round(transferMs)} ms`,
    );
    this.#options.onUnwanted([{ id, lockToken }]);
  }

  #timed(locked: LockedTask, reply: TakenReply, takenAt: number, keptUntil: number | null): FetchedTask {
    const { settings } = this.#options;
    const { task, lockExpiresAtMs, lockedAtMs } = locked;
    const requestedMs = settings.channels.get(task.channel)?.lockDurationMs ?? settings.lockDurationMs;
    const lockDurationMs = requestedMs ?? Math.max(lockExpiresAtMs - lockedAtMs, MIN_LOCK_MS);
    const deadlineMs = Math.min(
      ...[task.deadline, task.attemptDeadline].map((at) => (at ? Date.parse(at) : Infinity)),
    );
    let deadlineAt: number | null = null;
    if (Number.isFinite(deadlineMs)) {
      // If the deadline has shortened the lock, only the server's time tells how much time is left.
      const isCut = deadlineMs <= lockExpiresAtMs;
      const leftMs = isCut ? deadlineMs - lockedAtMs : lockDurationMs + deadlineMs - lockExpiresAtMs;
      // `takenAt` may be before the lock began, and a handler must not be aborted before its deadline.
      deadlineAt = (reply.firstPartAt ?? reply.headersAt) + leftMs;
    }
    const lockExpiresAt = keptUntil ?? takenAt + lockDurationMs;
    const outageGraceMs = reply.outageGrace ? parseDuration(reply.outageGrace) : null;
    return { locked, lockDurationMs, lockExpiresAt, deadlineAt, outageGraceMs };
  }

  /** The worker chooses the batch size and the default wait itself, so it may lower them to the server's ceilings. */
  #learnCeiling(reply: Exclude<Reply, TakenReply>): boolean {
    if (reply.kind !== 'refused' || reply.code !== 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID') return false;
    const field = CEILINGS.find((name) => reply.attributes['field'] === name);
    const { limit } = reply.attributes;
    if (field === 'maxTasks' && typeof limit === 'number' && limit >= 1 && limit < this.#maxTasks) {
      this.#maxTasks = limit;
      return true;
    }
    const limitMs = typeof limit === 'string' ? parseDuration(limit) : null;
    const { isPollTimeoutAsked } = this.#options.settings;
    if (field !== 'asyncResponseTimeout' || isPollTimeoutAsked || limitMs === null) return false;
    if (limitMs >= this.#pollTimeoutMs) return false;
    this.#pollTimeoutMs = limitMs;
    return true;
  }
}

function unusableTasksError(values: readonly unknown[], count: number): Error {
  const message = `the answer had ${count} tasks that were not asked for or not understood`;
  const lacksFields = values.some((value) => readTask(value) === null);
  return new Error(lacksFields ? withUpgradeAdvice(message) : message);
}

function isOver({ lockExpiresAt, deadlineAt }: FetchedTask): boolean {
  return Math.min(lockExpiresAt, deadlineAt ?? Infinity) <= monotonicNow();
}

/** A channel without settings of its own is sent as a plain name. */
function channelEntries(demand: Demand, { channels }: Settings, maxTasks: number): readonly unknown[] {
  return demand.channels.map(({ name, maxTasks: room }) => {
    const lockDurationMs = channels.get(name)?.lockDurationMs ?? null;
    const entry = {
      name,
      ...(lockDurationMs === null ? {} : { lockDuration: formatDuration(lockDurationMs) }),
      ...(room >= maxTasks ? {} : { maxTasks: room }),
    };
    return Object.keys(entry).length === 1 ? name : entry;
  });
}
