import type { Database } from '../../../engine/store/driver/database.ts';
import { readTasks } from '../../../engine/store/tasks/settle.ts';
import type { TaskDispatcher } from '../dispatch/dispatcher.ts';
import { isOpenTo } from '../dispatch/queue.ts';
import { workerError } from './codes.ts';

/**
 * Applies a channel's release pin to a lock by id, which passes no queue.
 * @returns the deployment whose pin was checked; null if this replica does not have it
 * @throws EngineError SUTRA.WORKER.RELEASE_REQUIRED
 */
export async function checkPin(
  database: Database,
  dispatcher: TaskDispatcher,
  taskId: string,
  release: string | undefined,
): Promise<string | null> {
  const [pair] = await readTasks(database, [taskId]);
  const queue = pair && dispatcher.queueOf(pair);
  if (pair === undefined || queue === undefined) return null;
  if (isOpenTo(queue, release)) return pair.deploymentId;
  const message = `External task ${taskId} is only for workers of the release that its channel pins.`;
  throw workerError('SUTRA.WORKER.RELEASE_REQUIRED', message, { taskId });
}
