/** The error codes of the workers' API. See docs/reference/external-tasks.md. */
import type { CodeTable } from '../../base/engine-error.ts';

export const pullCodes = {
  'SUTRA.EXTERNAL_TASK.REQUEST_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A field of the request is missing, unknown, of the wrong type, malformed or over its ceiling.',
    remedy:
      'Nothing was changed. The detail names the field, the value and the limit. Ceilings are the sutra.external-task.* keys; they are refused rather than lowered, so that no worker believes in a lock it does not have.',
  },
  'SUTRA.EXTERNAL_TASK.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no such task on any live deployment: it was completed, or never existed.',
    remedy: 'Nothing was changed. The worker drops the work and fetches again.',
  },
  'SUTRA.EXTERNAL_TASK.WITHDRAWN': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'The task was withdrawn: its instance ended, timed out, was cancelled or moved on, or an operator discarded it.',
    remedy:
      'Nothing was changed. The worker stops, as attributes.cancelRequested says, and undoes what it can. It still reports how the work has ended, because a guarded call waits for that.',
  },
  'SUTRA.EXTERNAL_TASK.LOCK_LOST': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The lock expired or was released before this call; the task can be fetched again.',
    remedy:
      'Nothing was changed. The worker drops this attempt and fetches again. If it happens often, the work takes longer than its lock: ask for a longer lockDuration, or extend the lock while the work goes on.',
  },
  'SUTRA.EXTERNAL_TASK.TIMEOUT_PENDING': {
    httpStatus: 409,
    retry: 'safe',
    meaning: 'A completion has `timedOut`, and the engine has not yet ended the call at its timeout.',
    remedy:
      'Nothing was changed. For an `undoable` task, send the completion again, so that its work is undone.',
  },
  'SUTRA.EXTERNAL_TASK.LOCK_HELD': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'Another worker holds the lock, or a later attempt under the same worker id does.',
    remedy:
      'Nothing was changed. The worker drops this attempt. If two processes share a worker id, give each its own, or send lockToken with every call.',
  },
  'SUTRA.EXTERNAL_TASK.TERMINAL': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The task is out of attempts; it is kept with its last error and takes no result.',
    remedy:
      'Nothing was changed. See the incident and the last error, remove the cause, then retry the task (`sutra task retry <id>`) or discard it (`sutra task discard <id>`).',
  },
  'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'An incident: a task may have had its effect, and gets no further attempt, because it has effect: once, or its guarded call has timed out or is out of attempts. A retry of many refuses such a task with effect: once with this code.',
    remedy:
      'Look the idempotency key up at the target. If the effect happened, record its result (`sutra task resolve <id>`). If not, retry the task (`sutra task retry <id>`), or throw an error that its flow handles (`sutra task resolve <id> --error-code <code>`).',
  },
  'SUTRA.EXTERNAL_TASK.SECRET_OUTPUT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The output had a value in a field that its schema marks x-secret or writeOnly.',
    remedy:
      'Nothing of the output was stored, and the task is out of attempts. Change the worker so that it never returns the field, then resolve or retry the task.',
  },
  'SUTRA.EXTERNAL_TASK.OUTPUT_UNCHECKED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The search for secret fields in the output took too long, so the output was rejected.',
    remedy:
      'Nothing of the output was stored, and the task is out of attempts. Simplify the patterns or recursion of the schema, or return less; then resolve or retry the task.',
  },
  'SUTRA.EXTERNAL_TASK.BLOCKED': {
    httpStatus: 409,
    retry: 'never',
    meaning: "An administrator has blocked the task's instance, which ended all its locks.",
    remedy: 'Nothing was changed. The worker drops the work.',
  },
  'SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN': {
    httpStatus: 409,
    retry: 'never',
    meaning: "The task's contract has replay: forbidden, so it gets no further attempt.",
    remedy:
      'Nothing was changed. Record its outcome (`sutra task resolve <id>`), or cancel its job or instance.',
  },
  'SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      "The contract of the task's channel rules the change out: other retries, an unlock without the token, or discarding a task that belongs to a guarded call or has suspended its instance.",
    remedy:
      'Nothing was changed. Retry a task that is out of attempts (`sutra task retry <id>`), or record its result (`sutra task resolve <id>`).',
  },
  'SUTRA.EXTERNAL_TASK.NOT_TERMINAL': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'Only a task that is out of attempts can be retried or resolved, and this one has attempts left. Under the hold, any task without a lock can be resolved.',
    remedy: 'Nothing was changed. The engine hands the task out by itself when it is due.',
  },
  'SUTRA.EXTERNAL_TASK.NOT_LOCKABLE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The task was asked for by its id, but its instance has failed or is paused, its deadline has passed, or its contract allows no attempt now.',
    remedy:
      'Nothing was changed. After the instance was repaired or resumed, the task can be locked again; one past its deadline is withdrawn by the timer of its call.',
  },
  'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The engine refused the result; attributes.causeCode says why.',
    remedy:
      'The task is kept and stays locked for a short time. If attributes.retryable is true, send the same result again; otherwise correct it, or report a failure.',
  },
  'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'This completionId, or this attempt, was used before with another result; the earlier one stands.',
    remedy:
      'Nothing was changed. Use a completionId once, for one result; repeat it only with the same bytes.',
  },
  'SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_MUCH': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The values would take the attempt over sutra.external-task.max-published-bytes.',
    remedy:
      'None of them was added, and the lock still holds. Finish the work without publishing, or raise the setting.',
  },
  'SUTRA.EXTERNAL_TASK.PUBLISHED_TOO_OFTEN': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      'The task has published more often in this second than sutra.external-task.max-publish-rate allows.',
    remedy:
      'Nothing was added. Repeat the call after the Retry-After time, and send several values in one call.',
  },
  'SUTRA.EXTERNAL_TASK.CAPACITY': {
    httpStatus: 429,
    retry: 'safe',
    meaning: 'This replica holds as many waiting fetches as it can.',
    remedy:
      'Nothing was changed. Workers try again after the Retry-After time. Let one process fetch for many handlers (maxTasks), or run more replicas.',
  },
} as const satisfies CodeTable;

export type PullCode = keyof typeof pullCodes;
