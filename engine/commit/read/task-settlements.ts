/** Locks the tasks that a batch settles, and reads what is known of those that the reporting worker does not hold. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { findAttempts, readBudgets, type FoundAttempt, type TaskBudget } from '../../store/tasks/attempts.ts';
import {
  findReceipts,
  lockTasksForCompletion,
  taskExists,
  type FoundReceipt,
  type TaskForCompletion,
} from '../../store/tasks/settle.ts';
import { asksForContract, isResult, type Settlement, type TaskSettlement } from '../../turns/turn.ts';
import { judgeReporter } from '../completion.ts';

/** By task id. Lists have the latest attempt first. */
export interface LockedTasks {
  readonly tasks: ReadonlyMap<string, TaskForCompletion>;
  /** Of tasks that are gone. */
  readonly receipts: ReadonlyMap<string, readonly FoundReceipt[]>;
  /** Only where a report may repeat an earlier one. */
  readonly attempts: ReadonlyMap<string, readonly FoundAttempt[]>;
  /** Of the locked tasks that follow the rules of contracts. */
  readonly budgets: ReadonlyMap<string, TaskBudget>;
}

export const NO_TASKS: LockedTasks = {
  tasks: new Map(),
  receipts: new Map(),
  attempts: new Map(),
  budgets: new Map(),
};

export async function lockTasks(
  runner: StatementRunner,
  settlements: readonly Settlement[],
  lockedElsewhere: Set<string>,
): Promise<LockedTasks> {
  const ends = settlements.filter((settles) => settles.kind === 'task');
  const ids = idsOf(ends);
  if (ids.length === 0) return NO_TASKS;
  const withBody = ends.filter((end) => isResult(end) && end.result === null).map(({ taskId }) => taskId);
  const tasks = new Map<string, TaskForCompletion>();
  for (const task of await lockTasksForCompletion(runner, ids, withBody)) tasks.set(task.id, task);
  const missing = ids.filter((id) => !tasks.has(id));
  if (missing.length > 0) for (const id of await taskExists(runner, missing)) lockedElsewhere.add(id);
  const receipts = missing.length === 0 ? NO_TASKS.receipts : byTask(await findReceipts(runner, missing));
  const locked = { ...NO_TASKS, tasks, receipts };
  const underContract = ends.filter((end) => isUnderContract(end, locked));
  return underContract.length === 0 ? locked : withContracts(runner, underContract, locked);
}

export function isUnderContract(settles: TaskSettlement, { tasks, receipts }: LockedTasks): boolean {
  if (asksForContract(settles)) return true;
  const task = tasks.get(settles.taskId);
  if (task !== undefined) return task.terms !== null;
  return (
    receipts.get(settles.taskId)?.some(({ hasContract, isBlocked }) => hasContract || isBlocked) === true
  );
}

async function withContracts(
  runner: StatementRunner,
  ends: readonly TaskSettlement[],
  locked: LockedTasks,
): Promise<LockedTasks> {
  // The token of the current lock is in no earlier report.
  const mayRepeat = (end: TaskSettlement): boolean => {
    const task = locked.tasks.get(end.taskId);
    return task === undefined || end.lockToken === null || judgeReporter(task, end) !== 'HOLDS_LOCK';
  };
  const repeated = idsOf(ends.filter((end) => end.command === undefined && mayRepeat(end)));
  const present = idsOf(ends).filter((id) => locked.tasks.has(id));
  const [attempts, budgets] = await Promise.all([
    repeated.length === 0 ? [] : findAttempts(runner, repeated),
    present.length === 0 ? [] : readBudgets(runner, present),
  ]);
  return { ...locked, attempts: byTask(attempts), budgets: new Map(budgets.map((each) => [each.id, each])) };
}

function idsOf(ends: readonly TaskSettlement[]): string[] {
  return [...new Set(ends.map(({ taskId }) => taskId))];
}

function byTask<Row extends { readonly taskId: string }>(rows: readonly Row[]): ReadonlyMap<string, Row[]> {
  const groups = new Map<string, Row[]>();
  for (const row of rows) getOrAdd(groups, row.taskId, () => []).push(row);
  return groups;
}
