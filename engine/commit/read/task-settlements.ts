/** Locks the tasks that a batch settles. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { outcomeOf, type TaskCall } from '../../ports/task-completion.ts';
import { lockTasksForCompletion, readTasks } from '../../store/tasks/settle.ts';
import { mayRepeat, withReceipts, type KnownTasks } from '../../tasks/known-tasks.ts';
import type { Settlement } from '../../turns/turn.ts';

export const NO_TASKS: KnownTasks = { tasks: new Map(), receipts: new Map() };

export async function lockTasks(
  runner: StatementRunner,
  settlements: readonly Settlement[],
  lockedElsewhere: Set<string>,
): Promise<KnownTasks> {
  const calls = settlements.filter((settles) => settles.kind === 'task');
  if (calls.length === 0) return NO_TASKS;
  const ids = [...new Set(calls.map(({ taskId }) => taskId))];
  const withBody = calls.filter(needsBody).map(({ taskId }) => taskId);
  const rows = await lockTasksForCompletion(runner, ids, withBody);
  if (rows.length < ids.length) {
    for (const { id } of await readTasks(runner, ids)) lockedElsewhere.add(id);
    for (const { id } of rows) lockedElsewhere.delete(id);
  }
  return withReceipts(runner, rows, calls, mayRepeat);
}

/** A completion without a result delivers the task's own body. */
export function needsBody(call: TaskCall): boolean {
  const outcome = outcomeOf(call);
  return outcome?.kind === 'completed' && outcome.result === null;
}
