/** Reads a task's row for a decision, and its receipts if the decision can depend on them. */
import type { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { TaskCall } from '../ports/task-completion.ts';
import type { TaskClaimant } from '../store/tasks/lock.ts';
import { findReceipts, type FoundReceipt } from '../store/tasks/receipts.ts';
import { readTasks, type TaskRecord } from '../store/tasks/settle.ts';
import {
  claimantOf,
  goneReason,
  judgeLock,
  taskRefusal,
  type KnownTask,
  type LockStatus,
} from './refusals.ts';

/** Both maps are keyed by the task's id. */
export interface KnownTasks {
  readonly tasks: ReadonlyMap<string, TaskRecord>;
  readonly receipts: ReadonlyMap<string, readonly FoundReceipt[]>;
}

const NONE: readonly FoundReceipt[] = [];

export function knownTask({ tasks, receipts }: KnownTasks, taskId: string): KnownTask {
  return { task: tasks.get(taskId), receipts: receipts.get(taskId) ?? NONE };
}

/** Reads the receipts after the rows. A task and its receipt change in one commit, so one of them is always seen. */
export async function withReceipts<TaskRequest extends { readonly taskId: string }>(
  runner: StatementRunner,
  rows: readonly TaskRecord[],
  requests: readonly TaskRequest[],
  needsReceipts: (task: TaskRecord, request: TaskRequest) => boolean,
): Promise<KnownTasks> {
  const tasks = new Map<string, TaskRecord>();
  for (const task of rows) tasks.set(task.id, task);
  const ids = requests.flatMap((each) => {
    const task = tasks.get(each.taskId);
    return task === undefined || needsReceipts(task, each) ? each.taskId : [];
  });
  const receipts = new Map<string, FoundReceipt[]>();
  for (const receipt of ids.length === 0 ? NONE : await findReceipts(runner, ids))
    getOrAdd(receipts, receipt.taskId, () => []).push(receipt);
  return { tasks, receipts };
}

/** Tells whether a call may repeat an earlier report. A call with the token of the current lock cannot. */
export function mayRepeat(task: TaskRecord, call: TaskCall): boolean {
  if (call.workerId === '') return false;
  return call.lockToken === null || judgeLock({ task, receipts: NONE }, claimantOf(call)) !== 'HOLDS_LOCK';
}

export interface Explanation extends KnownTask {
  readonly lockStatus: LockStatus;
  /** This is null if the claimant holds the lock. */
  readonly refusal: EngineError | null;
}

/** Finds out why statements that were guarded by a lock changed nothing. The results are in the order of `claimants`. */
export async function explainTasks(
  runner: StatementRunner,
  claimants: readonly TaskClaimant[],
): Promise<readonly Explanation[]> {
  const rows = await readTasks(
    runner,
    claimants.map(({ taskId }) => taskId),
  );
  const all = await withReceipts(runner, rows, claimants, ({ state }) => state === 'failed');
  return claimants.map((claimant) => {
    const known = knownTask(all, claimant.taskId);
    const lockStatus = judgeLock(known, claimant);
    const refusal =
      lockStatus === 'HOLDS_LOCK' ? null : taskRefusal(lockStatus, claimant.taskId, goneReason(known));
    return { lockStatus, refusal, ...known };
  });
}

/** Without a worker, the claimant is an operator, who holds no lock. */
export async function explainTask(
  runner: StatementRunner,
  { taskId, workerId = '', tokenHash = null }: Partial<TaskClaimant> & { readonly taskId: string },
): Promise<Explanation> {
  const [explained] = await explainTasks(runner, [{ taskId, workerId, tokenHash }]);
  if (explained === undefined) throw new Error(`task ${taskId} was not explained`);
  return explained;
}

/**
 * Runs a statement that is guarded by the claimant's lock. It is tried twice, because the same worker may lock the task again
 * between the statement and the check of why it changed nothing. Without a token, that new lock is valid too.
 * @param act returns null if the statement changed nothing
 */
export async function underLock<Done>(
  runner: StatementRunner,
  claimant: TaskClaimant,
  act: () => Promise<Done | null>,
): Promise<Done> {
  for (let attempt = 1; attempt <= 2; attempt += 1) {
    const done = await act();
    if (done !== null) return done;
    const { refusal } = await explainTask(runner, claimant);
    if (refusal !== null) throw refusal;
  }
  throw taskRefusal('LOCK_LOST', claimant.taskId, 'lost');
}
