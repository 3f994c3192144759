/**
 * Decodes a worker's large result in the decoding thread, before its turn. A turn cannot wait for the thread, because it
 * holds the row locks of a whole batch. If this step fails or takes too long, the turn decodes the result itself.
 */
import { EngineError } from '../../base/engine-error.ts';
import { within } from '../../base/within.ts';
import { channelOfResult, deliveryOfResult, decodedResults } from '../codec/task-result.ts';
import { isLarge, LARGE_BYTES, type MessageReader } from '../codec/thread/message-reader.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { outcomeOf, type TaskCall, type TaskResult } from '../ports/task-completion.ts';
import { readTasks, type TaskRecord } from '../store/tasks/settle.ts';
import type { SubmitTurn } from '../turns/turn.ts';

interface Sources {
  readonly database: StatementRunner;
  readonly deployments: Pick<DeploymentRegistry, 'loadedModel'>;
}

/** A result waits at most this long for the thread, which may be busy with other documents. The time is a guess. */
const MAX_WAIT_MS = 20_000;

/** Wraps `submit`. Later turns with the same shard key wait for a large result, to keep their order, as long as their locks allow. */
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
    const ready = prepare(settles, earlier, reader, sources).catch(() => earlier);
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

/** Resolves when the call's own result is decoded and the `earlier` call is ready, or when the call can wait no longer. */
async function prepare(
  call: TaskCall,
  earlier: Promise<unknown> | undefined,
  reader: MessageReader,
  sources: Sources,
): Promise<unknown> {
  const [task] = await readTasks(sources.database, [call.taskId]);
  const needsLock = call.action.kind !== 'resolve';
  if (task === undefined || (needsLock && !(task.isLockCurrent && task.lockOwner === call.workerId)))
    return earlier;
  const result = largeResultOf(call);
  // A report that has arrived in time must not lose its lock while it waits here.
  const waitMs = needsLock ? Math.min(MAX_WAIT_MS, (task.visibleMs - task.readMs) / 2) : MAX_WAIT_MS;
  return within(
    waitMs,
    Promise.allSettled([earlier, result && decodeAhead(task, result, reader, sources)]),
    null,
  );
}

async function decodeAhead(
  task: TaskRecord,
  result: TaskResult,
  reader: MessageReader,
  { deployments }: Sources,
): Promise<void> {
  const model = deployments.loadedModel(task.deploymentId);
  const channel = channelOfResult(model, task.channel);
  const delivery = deliveryOfResult(task, result);
  if (model === undefined || channel === null || !isLarge(channel, delivery)) return;
  const message = await reader.read(model, channel, delivery).catch((error: unknown) => {
    if (error instanceof EngineError && error.code !== 'SUTRA.INTAKE.STOPPING') return error;
    throw error;
  });
  decodedResults.set(result, { model, channel: task.channel, message });
}
