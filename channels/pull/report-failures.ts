/**
 * Failures of tasks on their way into the database.
 *
 * R1 Each is kept, or refused with the verdict on its own task; one that is refused fails no other.
 * R2 Many cost one statement, and one more when some are refused. Only a task that a turn has locked at that very
 *    moment is then asked for by itself.
 * R3 The statement leaves a task that is under a contract alone. Its failure goes to `byTurn`.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import {
  reportFailure,
  reportFailures,
  type TaskFailed,
  type TaskFailure,
} from '../../engine/store/tasks/failure.ts';
import { explainTask, explainTasks, type Explanation } from '../../engine/store/tasks/tasks.ts';
import { taskRefusal } from '../../engine/store/tasks/verdict.ts';

type Outcome = PromiseSettledResult<TaskFailed>;

export interface RoutedFailure extends TaskFailure {
  readonly byTurn: () => Promise<TaskFailed>;
}

/**
 * Tries twice, for the reason that `underLock` does.
 * @throws EngineError with a verdict of protocol §3.
 */
export async function failOne(database: Database, failure: RoutedFailure): Promise<TaskFailed> {
  for (let attempt = 1; attempt <= 2; attempt += 1) {
    const failed = await reportFailure(database, failure);
    if (failed !== null) return failed;
    const { verdict, hasContract } = await explainTask(database, failure);
    if (hasContract) return failure.byTurn();
    if (verdict !== 'HOLDS_LOCK') throw taskRefusal(verdict, failure.taskId);
  }
  throw taskRefusal('LOCK_LOST', failure.taskId);
}

/** Each task once. Answers in the order of `failures`. */
export async function failMany(
  database: Database,
  failures: readonly RoutedFailure[],
): Promise<readonly Outcome[]> {
  let failed: ReadonlyMap<string, TaskFailed>;
  try {
    failed = await reportFailures(database, failures);
  } catch (error) {
    // As the driver threw it: the statement was refused, perhaps for one failure among them. It changed nothing.
    return error instanceof EngineError ? failures.map(() => rejected(error)) : failEach(database, failures);
  }
  const left = await failLeft(
    database,
    failures.filter(({ taskId }) => !failed.has(taskId)),
  );
  return failures.map(({ taskId }) => {
    const value = failed.get(taskId);
    if (value !== undefined) return { status: 'fulfilled', value };
    return left.get(taskId) ?? rejected(taskRefusal('NOT_FOUND', taskId));
  });
}

/** What becomes of those that the one statement left alone, by task. */
async function failLeft(
  database: Database,
  left: readonly RoutedFailure[],
): Promise<ReadonlyMap<string, Outcome | undefined>> {
  const outcomes = new Map<string, Outcome | undefined>();
  if (left.length === 0) return outcomes;
  let explained: ReadonlyMap<string, Explanation>;
  try {
    explained = await explainTasks(database, left);
  } catch (error) {
    for (const { taskId } of left) outcomes.set(taskId, rejected(error));
    return outcomes;
  }
  const turns = left.filter(({ taskId }) => explained.get(taskId)?.hasContract === true);
  const ended = await Promise.allSettled(turns.map(({ byTurn }) => byTurn()));
  turns.forEach(({ taskId }, index) => outcomes.set(taskId, ended[index]));
  for (const failure of left) {
    const { taskId } = failure;
    if (outcomes.has(taskId)) continue;
    const verdict = explained.get(taskId)?.verdict ?? 'NOT_FOUND';
    if (verdict !== 'HOLDS_LOCK') outcomes.set(taskId, rejected(taskRefusal(verdict, taskId)));
    else for (const outcome of await failEach(database, [failure])) outcomes.set(taskId, outcome);
  }
  return outcomes;
}

/** One after the other: side by side they would only take connections from each other. */
async function failEach(database: Database, failures: readonly RoutedFailure[]): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const failure of failures) {
    outcomes.push(...(await Promise.allSettled([failOne(database, failure)])));
  }
  return outcomes;
}

function rejected(reason: unknown): PromiseRejectedResult {
  return { status: 'rejected', reason };
}
