import type { Database } from '../../../engine/store/driver/database.ts';
import { readTaskPair } from '../../../engine/store/tasks/lock.ts';
import type { TaskDispatcher } from '../dispatch/dispatcher.ts';
import { isOpenTo } from '../dispatch/queue.ts';
import { workerError } from './codes.ts';

/** Applies a channel's release pin to a lock by id, which passes no queue. @throws EngineError RELEASE_REQUIRED */
export async function checkPin(
  database: Database,
  dispatcher: TaskDispatcher,
  taskId: string,
  release: string | undefined,
): Promise<void> {
  const pair = await readTaskPair(database, taskId);
  const queue = pair === null ? undefined : dispatcher.queueOf(pair);
  if (queue === undefined || isOpenTo(queue, release)) return;
  const message = `External task ${taskId} is only for workers of the release that its channel pins.`;
  throw workerError('SUTRA.WORKER.RELEASE_REQUIRED', message, { taskId });
}
