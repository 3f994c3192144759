/**
 * Decodes a worker's large result in the decoding thread, before its turn. A turn cannot wait for the thread, because it
 * holds the row locks of a whole batch. If this step fails or takes too long, the turn decodes the result itself.
 */
import { EngineError } from '../../base/engine-error.ts';
import { channelOfResult, deliveryOfResult, decodedResults } from '../codec/task-result.ts';
import { isLarge, LARGE_BYTES, type MessageReader } from '../codec/thread/message-reader.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { outcomeOf, type TaskCall, type TaskResult } from '../ports/task-completion.ts';
import { readTasks } from '../store/tasks/settle.ts';
import type { SubmitTurn } from '../turns/turn.ts';

interface Sources {
  readonly database: StatementRunner;
  readonly deployments: Pick<DeploymentRegistry, 'loadedModel'>;
}

/** A result waits at most this long for the thread, which may be busy with other documents. The time is a guess. */
const MAX_WAIT_MS = 20_000;

/** Wraps `submit`. Later turns with the same shard key wait for a large result, so that they keep their order. */
export function decodingLargeResults(
  submit: SubmitTurn,
  reader: MessageReader,
  sources: Sources,
): SubmitTurn {
  const lastOfShard = new Map<string, Promise<unknown>>();
  return (request) => {
    const { settles, shardKey } = request;
    if (settles?.kind !== 'task') return submit(request);
    const result = largeResultOf(settles);
    const earlier = lastOfShard.get(shardKey);
    if (result === null && earlier === undefined) return submit(request);
    const ready = Promise.allSettled([earlier, result && decodeAhead(settles, result, reader, sources)]);
    lastOfShard.set(shardKey, ready);
    return ready.then(() => {
      if (lastOfShard.get(shardKey) === ready) lastOfShard.delete(shardKey);
      return submit(request).finally(() => result && decodedResults.delete(result));
    });
  };
}

/** The task's channel is not known yet, so the content type decides whether reading the task is worth a round trip. */
function largeResultOf(call: TaskCall): TaskResult | null {
  const outcome = outcomeOf(call);
  if (outcome?.kind !== 'completed' || outcome.result === null) return null;
  const { body, contentType } = outcome.result;
  return body.length < LARGE_BYTES[contentType === 'application/json' ? 'json' : 'other']
    ? null
    : outcome.result;
}

async function decodeAhead(
  call: TaskCall,
  result: TaskResult,
  reader: MessageReader,
  { database, deployments }: Sources,
): Promise<void> {
  const [task] = await readTasks(database, [call.taskId]);
  const needsLock = call.action.kind !== 'resolve';
  if (task === undefined || (needsLock && !(task.isLockCurrent && task.lockOwner === call.workerId))) return;
  const model = deployments.loadedModel(task.deploymentId);
  const channel = channelOfResult(model, task.channel);
  const delivery = deliveryOfResult(task, result);
  if (model === undefined || channel === null || !isLarge(channel, delivery)) return;
  const decoding = reader
    .read(model, channel, delivery)
    .catch((error: unknown) => {
      if (error instanceof EngineError && error.code !== 'SUTRA.INTAKE.STOPPING') return error;
      throw error;
    })
    .then((message) => decodedResults.set(result, { model, channel: task.channel, message }));
  // A result that has arrived in time must not lose its lock while it waits here.
  const waitMs = needsLock ? Math.min(MAX_WAIT_MS, (task.visibleMs - task.readMs) / 2) : MAX_WAIT_MS;
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise((resolve) => (timer = setTimeout(resolve, waitMs)));
  await Promise.race([decoding, timeout]).finally(() => clearTimeout(timer));
}
