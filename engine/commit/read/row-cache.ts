/**
 * Caches rows that this replica has just written and handed out, so that a batch need not read them: instances that wait
 * for a call, the tasks of those calls, and the tasks of jobs.
 *
 * M1 The cache is optimistic. A batch that uses a row has the database confirm it first, in the same transaction
 *    (`store/instances/confirm.ts`). Other replicas, operators and failed commits therefore need not invalidate the cache.
 * M2 A batch removes the rows that it concerns, whether or not it uses them. A concurrent batch then reads them from the
 *    database and finds them locked.
 * M3 Memory is bounded: the oldest rows are evicted first.
 * M4 A stale row makes the batch run twice and writes a line to the database's log. The cache is then unused for `PAUSE_MS`.
 */
import { outcomeOf, type HandedTask } from '../../ports/task-completion.ts';
import type { KnownCall, WrittenInstance } from '../../store/instances/confirm.ts';
import type { StoredPolicy, TaskRecord } from '../../store/tasks/settle.ts';
import { termsOf } from '../../store/tasks/stored-terms.ts';
import type { Settlement } from '../../turns/turn.ts';
import type { Known } from './read-set.ts';
import { needsBody } from './task-settlements.ts';

/** Both limits are guesses at a few seconds of a replica's full load. For longer work, one more round trip does not matter. */
export const MAX_TASKS = 8_192;
export const MAX_SNAPSHOT_CHARACTERS = 8 * 1024 * 1024;

export const PAUSE_MS = 1_000;

export interface CachedInstance extends WrittenInstance {
  readonly snapshot: string;
  /** The idempotency keys of the calls that the instance waits for. */
  readonly callKeys: readonly string[];
}

interface CachedTask extends TaskRecord {
  /** The task's lock ends at this time, unless it is extended. */
  readonly untilMs: number;
}

export class RowCache {
  readonly #nowMs: () => number;
  readonly #instances = new Map<string, CachedInstance>();
  readonly #tasks = new Map<string, CachedTask>();
  #characters = 0;
  #outdatedAt = -Infinity;
  #timeAskedAt = -Infinity;

  /** @param nowMs a monotonic clock */
  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Turns have lately asked for the time: it is cheaper to read it first than to apply the next ones twice. */
  get isTimeExpected(): boolean {
    return this.#nowMs() - this.#timeAskedAt < PAUSE_MS;
  }

  timeAsked(): void {
    this.#timeAskedAt = this.#nowMs();
  }

  /** Notes that the database did not confirm the rows that `take` returned. */
  outdated(): void {
    this.#outdatedAt = this.#nowMs();
  }

  /** Updates the cache after a commit. @param waiting holds the changed instances that wait for a call. */
  committed(changedIds: readonly string[], waiting: readonly CachedInstance[]): void {
    for (const id of changedIds) this.#forget(id);
    for (const instance of waiting) {
      this.#instances.set(instance.id, instance);
      this.#characters += instance.snapshot.length;
    }
    if (this.#characters <= MAX_SNAPSHOT_CHARACTERS) return;
    // A tenth is evicted at once, because V8 finds a map's first entry by stepping over all deleted ones.
    for (const id of this.#instances.keys()) {
      if (this.#characters <= MAX_SNAPSHOT_CHARACTERS * 0.9) return;
      this.#forget(id);
    }
  }

  handedOut(workerId: string, tasks: readonly HandedTask[]): void {
    const nowMs = this.#nowMs();
    for (const task of tasks) this.#tasks.set(task.id, cachedTask(task, workerId, nowMs));
    if (this.#tasks.size <= MAX_TASKS) return;
    for (const id of this.#tasks.keys()) {
      if (this.#tasks.size <= MAX_TASKS * 0.9) return;
      this.#tasks.delete(id);
    }
  }

  /** Returns the id of the task's instance, or undefined if the task is not cached. */
  instanceOf(taskId: string): string | undefined {
    return this.#tasks.get(taskId)?.instanceId;
  }

  forgetTask(taskId: string): void {
    this.#tasks.delete(taskId);
  }

  /** Returns the cached rows for each settlement of the batch, or null if the batch must read them. */
  take({ settlements, instanceIds }: Known): readonly KnownCall[] | null {
    const nowMs = this.#nowMs();
    const calls = settlements
      .map((settles) => this.#takeCall(settles, nowMs))
      .filter((call) => call !== null);
    for (const { instance } of calls) if (instance !== null) this.#forget(instance.id);
    for (const id of instanceIds) this.#forget(id);
    const isAllKnown = calls.length === settlements.length && instanceIds.length === 0;
    return isAllKnown && nowMs - this.#outdatedAt >= PAUSE_MS ? calls : null;
  }

  #takeCall(settles: Settlement, nowMs: number): KnownCall | null {
    if (settles.kind !== 'task') return null;
    const task = this.#tasks.get(settles.taskId);
    if (task === undefined) return null;
    this.#tasks.delete(task.id);
    // A later attempt must be read, because the history records its last error and its fetch does not know that.
    if (task.generation > 1 || nowMs >= task.untilMs) return null;
    if (outcomeOf(settles) !== settles.action || settles.isStrict === true) return null;
    if (task.terms.isStep === true) return { task, instance: null };
    const instance = this.#instances.get(task.instanceId);
    const isAwaited = instance?.callKeys.includes(task.idempotencyKey) === true;
    return isAwaited && !needsBody(settles) ? { task, instance } : null;
  }

  #forget(instanceId: string): void {
    const instance = this.#instances.get(instanceId);
    if (instance === undefined) return;
    this.#instances.delete(instanceId);
    this.#characters -= instance.snapshot.length;
  }
}

function cachedTask(task: HandedTask, workerId: string, nowMs: number): CachedTask {
  const policy: StoredPolicy = task.policy;
  return {
    id: task.id,
    deploymentId: task.deploymentId,
    tenant: task.tenant,
    module: task.module,
    channel: task.channel,
    instanceId: task.instanceId,
    processId: task.processId,
    elementId: task.elementId,
    idempotencyKey: task.idempotencyKey,
    expectsAnswer: policy.contract?.isStep !== true,
    generation: task.generation,
    lockOwner: workerId,
    lockTokenHash: task.tokenHash,
    isLockCurrent: true,
    state: 'open',
    terms: termsOf(policy),
    policy,
    retries: task.retries,
    // Only a backoff and a lost lock depend on `failures` and `lostLocks`.
    failures: 0,
    lostLocks: 0,
    contentType: task.contentType,
    body: null,
    lastError: null,
    lockedAt: new Date(task.lockExpiresAt.getTime() - task.lockMs),
    createdAt: task.createdAt,
    untilMs: nowMs + task.lockMs,
  };
}
