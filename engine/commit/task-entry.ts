/** The lines of an instance's history that say how a task ended, or that it was replayed. */
import { instantText } from '../../base/instant-text.ts';
import { outcomeOf } from '../ports/task-completion.ts';
import { workerIdOf } from '../store/tasks/lock-owner.ts';
import type { AttemptEnd } from '../tasks/end-attempt.ts';
import { shownCode, shownText } from '../tasks/row-secrets.ts';
import type { JournalEntry } from '../turns/instance-work.ts';

/** The history keeps this much of an error message. The task's row has more for as long as it exists. */
const MAX_ERROR_CHARACTERS = 500;

const EVENTS = { completed: 'taskCompleted', bpmnError: 'taskBpmnError', callFailed: 'taskFailed' } as const;

/** Cuts an error message, and replaces half a surrogate pair at the cut, which could not be stored. */
function cutText(text: string): string {
  return text.slice(0, MAX_ERROR_CHARACTERS).toWellFormed();
}

/** Returns null if the history does not record this end of an attempt. */
export function taskEntry({ task, next, call, hiding }: AttemptEnd): JournalEntry | null {
  // A job has no instance, and so no history.
  if (task === undefined || task.terms.isStep === true) return null;
  const { action, completionId } = call;
  const { elementId } = task;
  if (action.kind === 'rearm' && action.replay !== undefined) {
    const { actor, upgrade } = action.replay;
    const detail = { taskId: task.id, channel: task.channel, maxAttempts: action.retries, actor };
    return {
      event: 'taskReplayed',
      elementId,
      detail: upgrade === null ? detail : { toChannel: upgrade.channel, ...detail },
    };
  }
  if (action.kind === 'renew')
    return {
      event: 'taskRenewed',
      elementId,
      detail: { taskId: task.id, channel: task.channel, actor: action.actor },
    };
  const outcome = outcomeOf(call);
  if (outcome === null || next !== 'done') return null;
  const detail: Record<string, unknown> = {
    taskId: task.id,
    channel: task.channel,
    workerId: task.lockOwner === null ? null : workerIdOf(task.lockOwner),
    attempts: task.generation,
    parkedAt: instantText(task.createdAt),
    lockedAt: task.lockedAt === null ? null : instantText(task.lockedAt),
  };
  if (completionId !== null) detail['completionId'] = completionId;
  // If earlier attempts have failed, the entry keeps the last of their errors.
  if (task.lastError !== null) detail['lastError'] = cutText(shownText(task.lastError, hiding));
  if (outcome.kind !== 'completed') detail['code'] = shownCode(outcome.code, hiding);
  if (action.kind !== 'resolve') return { event: EVENTS[outcome.kind], elementId, detail };
  return {
    event: 'taskResolved',
    elementId,
    detail: {
      actor: action.actor,
      reason: action.reason && shownText(action.reason, hiding, 'reason'),
      ...detail,
    },
  };
}
