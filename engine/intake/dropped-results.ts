/**
 * Records a result that the engine has refused although its work was done. The result itself is not stored. If its call has undo
 * steps, the result also raises an incident, because they will not run for it.
 *
 * The caller of a refused request proves little, so the number of entries is bounded by the attempts that really began.
 */
import { isKeyOfCall } from '../core/keys/public-key.ts';
import type { Place } from '../ports/scope.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { TaskCall } from '../ports/task-completion.ts';
import type { UndoableCall } from '../ports/transport.ts';
import { findInstancesByAlias } from '../store/instances/aliases.ts';
import { raiseLostSuccess, raiseNotUndone, readInstanceOrigin } from '../store/instances/call-incidents.ts';
import {
  entriesWith,
  OTHER_RESULT,
  verdictOnResolution,
  type FoundEntry,
} from '../store/instances/history-search.ts';
import {
  noteDroppedResult,
  type DroppedResult,
  type NoteGuards,
} from '../store/instances/interrupted-calls.ts';
import { workerIdOf } from '../store/tasks/lock-owner.ts';
import { explainTask } from '../tasks/known-tasks.ts';
import type { Log } from '../telemetry/observe.ts';
import type { AliasTarget, Target, TurnAnswer } from '../turns/turn.ts';

interface Recorder {
  readonly database: StatementRunner;
  readonly log: Log;
}

const LATE_REPORT_CODES: ReadonlySet<string> = new Set([
  'SUTRA.EXTERNAL_TASK.WITHDRAWN',
  'SUTRA.EXTERNAL_TASK.LOCK_LOST',
  'SUTRA.EXTERNAL_TASK.LOCK_HELD',
  'SUTRA.EXTERNAL_TASK.TERMINAL',
  'SUTRA.EXTERNAL_TASK.NOT_FOUND',
  'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT',
]);

const LATE_CALLBACK_CODES: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.NOT_CORRELATED',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.DISPATCH.CHANNEL_CALL.RETRY_PENDING',
]);

const ANSWER_EVENTS: ReadonlySet<string> = new Set([
  'messageReceived',
  'lateSuccess',
  'lateFailure',
  'resultDropped',
]);

/** Tells whether a worker's result came after its task was withdrawn or its lock had ended. */
export function isLateResult({ action }: TaskCall, answer: TurnAnswer): boolean {
  if (action.kind !== 'completed' && (action.kind !== 'failed' || action.hasResultAfterStop !== true))
    return false;
  if (answer.kind === 'refused') return LATE_REPORT_CODES.has(answer.error.code);
  if (answer.kind !== 'applied' && answer.kind !== 'replayed') return false;
  const status = answer.task?.receipt?.status;
  // A rejected result raises its task's incident, unless the task has gone. The answer then names no deployment.
  const hadNoTask = answer.kind === 'applied' && answer.task?.deploymentId === undefined;
  return (
    (status === 'ignored' && answer.task?.deploymentId === undefined) || (status === 'rejected' && hadNoTask)
  );
}

export async function recordLateResult({ database, log }: Recorder, call: TaskCall): Promise<void> {
  const { taskId } = call;
  const { task, receipts } = await explainTask(database, { taskId });
  const receipt = task === undefined ? receipts[0] : undefined;
  const subject = task ?? receipt;
  if (subject === undefined || subject.generation === 0) return;
  const { instanceId, channel, generation: attempts } = subject;
  const workerId = workerIdOf(call.workerId);
  const result: DroppedResult = { instanceId, elementId: task?.elementId ?? null, channel, taskId, workerId };
  if (receipt?.status === 'withdrawn') {
    if (receipt.completionId !== null) return;
    await raiseNotUndone(database, receipt.undoableCall);
    await record({ database, log }, result, { withdrawnTaskId: taskId });
    return;
  }
  // The latest attempt has no result to drop if it still runs, or if it has ended the task.
  const isLatestValid = task?.isLockCurrent ?? receipt?.of === 'task';
  const endedCount = isLatestValid && subject.lockOwner !== null ? attempts - 1 : attempts;
  if (endedCount === 0) return;
  const { entries } = await entriesWith(database, instanceId, taskId);
  const earlier = entries.filter(({ event }) => event === 'resultDropped');
  const isRepeated = earlier.some(
    ({ detail }) => detail['workerId'] === workerId && detail['attempts'] === attempts,
  );
  if (isRepeated || earlier.length >= endedCount) return;
  await record({ database, log }, { attempts, why: 'its lock had ended', ...result });
}

/** Records a refused message if it has the key or the alias of a call that got no other answer. */
export async function recordLateCallback(
  { database, log }: Recorder,
  [target]: readonly Target[],
  refusalCode: string,
): Promise<void> {
  if (!LATE_CALLBACK_CODES.has(refusalCode)) return;
  if (target?.kind === 'alias') return recordByAlias({ database, log }, target);
  if (target?.kind !== 'instance') return;
  const { instanceId, stimulus, scope } = target;
  if (stimulus.kind !== 'message' || stimulus.key === null || !isKeyOfCall(stimulus.key)) return;
  const { key: idempotencyKey, channel } = stimulus;
  const { entries, isWhole } = await entriesWith(database, instanceId, idempotencyKey);
  const answers = entries.filter(({ event }) => ANSWER_EVENTS.has(event));
  const result = { instanceId, channel, idempotencyKey, why: 'no call waited for it' };
  if (answers.length > 0) {
    const elementId = answers[0]?.elementId ?? null;
    if (elementId === null || answers.some(({ event }) => event !== 'messageReceived')) return;
    // An operator's result for which the call has thrown is not the service's own answer.
    if ((await verdictOnResolution(database, { instanceId, elementId, idempotencyKey })) !== 'error') return;
    const call = await undoableCallIn(database, instanceId, entries, scope);
    if (call !== null) await raiseLostSuccess(database, call);
    await record({ database, log }, { ...result, elementId, why: OTHER_RESULT }, { scope });
    return;
  }
  const sent = entries.find(({ event }) => event !== 'commandReceived');
  if (sent !== undefined) {
    await raiseNotUndone(database, await undoableCallIn(database, instanceId, entries, scope));
    await record({ database, log }, { elementId: sent.elementId, ...result }, { scope });
  } else if (!isWhole) log.warn('result.dropped', result);
}

/** Finds a call with undo steps among the entries of its key. Compensation has waited for it in vain, or an operator has resolved it. */
async function undoableCallIn(
  database: StatementRunner,
  instanceId: string,
  entries: readonly FoundEntry[],
  scope: Place | null,
): Promise<UndoableCall | null> {
  const sent = entries.find(({ event }) => event === 'sent');
  const entry = entries.find(({ detail }) => 'interruptedCallId' in detail || 'undoableCall' in detail);
  const [elementId, detail] = [entry?.elementId ?? sent?.elementId, entry?.detail];
  if (typeof elementId !== 'string' || detail === undefined) return null;
  const [origin] = await readInstanceOrigin(database, instanceId);
  if (
    origin === undefined ||
    (scope !== null && (scope.tenant !== origin.tenant || scope.module !== origin.module))
  )
    return null;
  const number = Number(detail['interruptedCallId'] ?? detail['undoableCall']);
  return {
    ...origin,
    instanceId,
    elementId,
    number,
    channel: String(sent?.detail['channel']),
    idempotencyKey: String(detail['idempotencyKey']),
  };
}

/** An alias identifies an instance only while that instance is live and no other has the same value. */
async function recordByAlias(recorder: Recorder, { keys, callIds, stimulus }: AliasTarget): Promise<void> {
  if (callIds === undefined || callIds.size === 0) return;
  const holders = await findInstancesByAlias(recorder.database, keys);
  const [instanceId, otherId] = new Set(holders.map((holder) => holder.instanceId));
  if (instanceId === undefined || otherId !== undefined) return;
  const { entries } = await entriesWith(recorder.database, instanceId, ...callIds);
  const elementId = [...callIds].find((id) => {
    const events = entries.filter((entry) => entry.elementId === id).map(({ event }) => event);
    const sentCount = events.filter((event) => event === 'sent').length;
    const answerCount = events.filter((event) => ANSWER_EVENTS.has(event)).length;
    return events.includes('interrupted') && sentCount > answerCount;
  });
  if (elementId !== undefined)
    await record(recorder, {
      instanceId,
      elementId,
      channel: stimulus.channel,
      why: 'no call waited for it',
    });
}

/** A job and a deleted instance cannot get an entry in the history, so the log gets theirs. */
async function record(
  { database, log }: Recorder,
  result: DroppedResult,
  guards?: NoteGuards,
): Promise<void> {
  if (!(await noteDroppedResult(database, result, guards))) log.warn('result.dropped', { ...result });
}
