/** The lines of an instance's history that say how a task ended, or that it was replayed. */
import { instantText } from '../../base/instant-text.ts';
import { workerIdOf } from '../store/tasks/lock-owner.ts';
import type { TaskForCompletion } from '../store/tasks/settle.ts';
import type { JournalEntry } from '../turns/instance-work.ts';
import type { TaskSettlement } from '../turns/turn.ts';

/** An error message is a line or two; more is in the task while it is there. */
const MAX_ERROR_CHARACTERS = 500;

/** Half of a surrogate pair at the cut would be no JSON. */
function cutText(text: string): string {
  return text.slice(0, MAX_ERROR_CHARACTERS).toWellFormed();
}

export function taskEntry(
  task: TaskForCompletion,
  { failure, bpmnError, completionId, command }: TaskSettlement,
): JournalEntry {
  const { lastError } = task;
  const fault = failure ?? bpmnError;
  const detail: Record<string, unknown> = {
    taskId: task.id,
    channel: task.channel,
    workerId: task.lockOwner === null ? null : workerIdOf(task.lockOwner),
    attempts: task.generation,
    parkedAt: instantText(task.createdAt),
    lockedAt: task.lockedAt === null ? null : instantText(task.lockedAt),
  };
  if (completionId !== null) detail['completionId'] = completionId;
  // Of the attempts before: of several failures the last one.
  if (lastError !== null) detail['lastError'] = cutText(lastError);
  if (fault !== undefined) detail['code'] = fault.code;
  if (command?.kind === 'resolve') {
    const { actor, reason } = command;
    return { event: 'taskResolved', elementId: task.elementId, detail: { actor, reason, ...detail } };
  }
  const event =
    fault === undefined ? 'taskCompleted' : failure === undefined ? 'taskBpmnError' : 'taskFailed';
  return { event, elementId: task.elementId, detail };
}

/** Null: the turn is no replay. */
export function replayEntry(
  task: TaskForCompletion | undefined,
  { command }: TaskSettlement,
): JournalEntry | null {
  if (task === undefined || command?.kind !== 'rearm' || command.replay === undefined) return null;
  const { actor, upgrade } = command.replay;
  const detail = { taskId: task.id, channel: task.channel, maxAttempts: command.retries, actor };
  return {
    event: 'taskReplayed',
    elementId: task.elementId,
    detail: upgrade === null ? detail : { toChannel: upgrade.channel, ...detail },
  };
}
