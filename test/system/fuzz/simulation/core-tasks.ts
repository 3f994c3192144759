/** The table of tasks, in memory. `endAttempt` makes every decision; this file only does what the statements of the store do. */
import { sha256 } from '../../../../base/sha256.ts';
import { publicKeyOf } from '../../../../engine/core/keys/public-key.ts';
import { byNoWorker } from '../../../../engine/ports/task-completion.ts';
import { isTaskInDoubt } from '../../../../engine/store/tasks/doubt.ts';
import { termsOf } from '../../../../engine/store/tasks/stored-terms.ts';
import { endAttempt } from '../../../../engine/tasks/end-attempt.ts';
import { reportHash } from '../../../../engine/tasks/receipts.ts';
import { claimantOf, judgeLock } from '../../../../engine/tasks/refusals.ts';
import type { Attempt } from './world.ts';

export class CoreTasks {
  readonly rows = new Map();
  readonly #receipts = new Map();
  readonly #rules;

  /** @param rules the `EndRules`, whose `nowMs` is the world's clock */
  constructor(rules) {
    this.#rules = rules;
  }

  add(row): void {
    this.rows.set(row.id, {
      generation: 0,
      lockOwner: null,
      lockTokenHash: null,
      state: 'open',
      terms: termsOf(row.policy),
      failures: 0,
      lostLocks: 0,
      lastError: null,
      visibleMs: this.#rules.nowMs,
      ...row,
    });
  }

  ofKey(key: string) {
    return [...this.rows.values()].find(({ idempotencyKey }) => idempotencyKey === key);
  }

  /** Lists the tasks whose locks have run out. */
  expired() {
    return [...this.rows.values()].filter((row) => row.lockOwner !== null && !this.#isLocked(row));
  }

  lock(channel: string, lockMs: number, workerId: string, isHeld: boolean): Attempt | null {
    const { nowMs } = this.#rules;
    const row = [...this.rows.values()].find(
      (each) =>
        each.channel === channel &&
        each.state === 'open' &&
        each.visibleMs <= nowMs &&
        (each.deadlineMs ?? Infinity) > nowMs &&
        !(isHeld && each.expectsAnswer),
    );
    if (row === undefined) return null;
    row.generation += 1;
    const lockToken = `${row.id} ${row.generation}`;
    this.#lockFor(row, lockMs);
    Object.assign(row, { lockOwner: workerId, lockTokenHash: sha256(lockToken), lockedAt: new Date(nowMs) });
    const body = JSON.parse(Buffer.from(row.body).toString());
    return {
      taskId: row.id,
      channel,
      idempotencyKey: publicKeyOf(row.idempotencyKey),
      workerId,
      lockToken,
      body,
    };
  }

  extend({ taskId, workerId, lockToken = null }: Attempt, lockMs: number): boolean {
    const known = this.#known(taskId);
    const lockStatus = judgeLock(known, claimantOf({ taskId, workerId, lockToken }), true);
    if (lockStatus !== 'HOLDS_LOCK' || !known.task.isLockCurrent) return false;
    const row = this.rows.get(taskId);
    this.#lockFor(row, lockMs);
    return true;
  }

  decide(taskId: string, action, proof = {}) {
    return endAttempt(this.#known(taskId), { ...byNoWorker(taskId, action), ...proof }, this.#rules);
  }

  /** Writes a decision. Returns the id of the timer that it sets, if any. */
  write({ call, task, next, attempt }): number | null {
    if (attempt !== null) this.#addReceipt({ of: 'attempt', ...attempt });
    if (next === null) return null;
    const row = this.rows.get(task.id);
    if (next === 'done') {
      const { completionId, action } = call;
      this.#remove(row, { status: 'completed', completionId, bodyHash: reportHash(action) });
      return null;
    }
    const endedMs = Math.min(row.lockOwner === null ? Infinity : row.visibleMs, this.#rules.nowMs);
    Object.assign(row, {
      retries: next.retries,
      failures: row.failures + Number(next.isFailure),
      lostLocks: next.lostLocks,
      state: next.isTerminal ? 'failed' : 'open',
      policy: { ...row.policy, ...next.marks },
      lockOwner: null,
      lockTokenHash: null,
      visibleMs: endedMs + (next.delayMs ?? 0),
      incidentCode: next.isCaught ? null : next.incidentCode,
    });
    return row.policy.overdue?.waitId ?? (next.isCaught ? row.policy.terminalWaitId : null);
  }

  withdraw(key: string): void {
    const row = this.ofKey(key);
    if (row === undefined) return;
    const { tenant, module, deploymentId } = row;
    const tokenHash = this.#isLocked(row) ? row.lockTokenHash : null;
    const forLateReport = { tenant, module, deploymentId, tokenHash };
    this.#remove(row, { status: 'withdrawn', completionId: null, bodyHash: null, ...forLateReport });
  }

  block(): void {
    for (const row of [...this.rows.values()].filter(({ expectsAnswer }) => expectsAnswer)) {
      if (row.lockOwner !== null) row.policy = { ...row.policy, isInDoubt: true };
      Object.assign(row, { state: 'blocked', lockOwner: null, lockTokenHash: null });
    }
  }

  migrate({ idempotencyKey, deploymentId, elementId }): void {
    Object.assign(this.ofKey(idempotencyKey) ?? {}, { deploymentId, elementId });
  }

  /** Returns whether a worker still holds the task. */
  interrupt(key: string, terminalWaitId: number): boolean {
    const row = this.ofKey(key);
    const marks = { isInDoubt: isTaskInDoubt(row), isUndoable: true, isInterrupted: true, terminalWaitId };
    row.policy = { ...row.policy, ...marks, overdue: undefined };
    row.deadlineMs = 0;
    return row.lockOwner !== null;
  }

  /** Returns whether a worker still holds the task. */
  markOverdue(key: string, waitId: number): boolean {
    const row = this.ofKey(key);
    row.policy = { ...row.policy, overdue: { waitId } };
    row.deadlineMs = 0;
    return row.lockOwner !== null;
  }

  stall(key: string, isInDoubt: boolean): void {
    const row = this.ofKey(key);
    if (row.state === 'blocked') return;
    row.policy = { ...row.policy, isInDoubt: this.requestOf(key).isInDoubt, overdue: undefined };
    row.incidentCode ??= `SUTRA.EXTERNAL_TASK.${isInDoubt ? 'OUTCOME_UNKNOWN' : 'TERMINAL'}`;
    Object.assign(row, {
      state: 'failed',
      retries: 0,
      deadlineMs: null,
      lockOwner: null,
      lockTokenHash: null,
    });
  }

  requestOf(key: string) {
    const row = this.ofKey(key);
    if (row === undefined) return null;
    const isLocked = this.#isLocked(row);
    const hasLostLock = row.lockOwner !== null && !isLocked;
    return {
      busyUntilMs: isLocked ? row.visibleMs : null,
      isInDoubt: !row.policy.terms?.isReadOnly && (isTaskInDoubt(row) || hasLostLock),
      isTerminal: row.state === 'failed',
    };
  }

  #known(taskId: string) {
    const row = this.rows.get(taskId);
    const task = row && { ...row, isLockCurrent: this.#isLocked(row) };
    return { task, receipts: this.#receipts.get(taskId) ?? [] };
  }

  #lockFor(row, lockMs: number): void {
    const deadlineMs = row.policy.isUndoable ? null : row.deadlineMs;
    row.visibleMs = Math.min(this.#rules.nowMs + lockMs, deadlineMs ?? Infinity);
  }

  #isLocked({ lockOwner, visibleMs }): boolean {
    return lockOwner !== null && visibleMs > this.#rules.nowMs;
  }

  #remove({ id: taskId, generation, lockOwner, channel, instanceId }, ending): void {
    this.rows.delete(taskId);
    const receipt = { of: 'task', taskId, generation, lockOwner, channel, instanceId, tokenHash: null };
    this.#addReceipt({ ...receipt, ...ending });
  }

  /** The task's own receipt comes first, and then its attempts, the latest first. */
  #addReceipt(receipt): void {
    const all = [receipt, ...(this.#receipts.get(receipt.taskId) ?? [])];
    this.#receipts.set(
      receipt.taskId,
      all.toSorted((one, other) => Number(other.of === 'task') - Number(one.of === 'task')),
    );
  }
}
