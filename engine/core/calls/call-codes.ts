/** The codes of calls that have failed or timed out, or whose outcome is unknown. They are a part of `coreCodes`. */

export const callCodes = {
  'SUTRA.CORE.REPORT_OVERDUE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The handler of an interrupted call has outlasted its lock, and compensation waits for its report. The engine no longer raises this incident, but a stored one stays open until then.',
    remedy:
      'The report closes the incident. If the handler hangs, end it, look for the idempotency key at the target of the call, then run `sutra instance resolve` with `--undo` or `--let-go`. Give its requests a timeout.',
  },
  'SUTRA.CORE.OUTCOME_UNKNOWN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A guarded call may have had its effect, or has succeeded after its interruption, and no undo steps can run for it.',
    remedy:
      'The flow waits. Look for the idempotency key at the target of the call, then run `sutra instance resolve` as the incident says. If the instance has ended, undo the effect yourself and use `--let-go`.',
  },
  'SUTRA.CORE.CALL_UNSETTLED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The move would interrupt a guarded call that is running, or that may have had its effect.',
    remedy:
      'Nothing was changed. Wait for the outcome of the call, or resolve its task or delivery. To move anyway, look its key up at the target, and give `--abandon`.',
  },
  'SUTRA.CORE.CALL_NOT_RESOLVABLE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The instance has no such call with an unknown outcome, or the given result is one for which the call throws an error.',
    remedy:
      'Nothing was changed. `sutra instance show` lists the interrupted calls with their numbers and states.',
  },
  'SUTRA.CALL.OUTCOME_UNKNOWN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A guarded call has timed out or is out of attempts, and may have had its effect. Only a handler that names this code takes it.',
    remedy:
      'Look the request up at its target by its idempotency key. Retry the instance if the failed step is to run, and otherwise go on after it with `sutra instance move`.',
  },
  'SUTRA.CALL.TIMEOUT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'No answer came to a channel call within its q:timeout, and no boundary event catches this code.',
    remedy:
      'The request was withdrawn. Look at the workers or the remote service of the channel, and run `sutra service resume` if the message says that it was paused; a retry sends it again under the same idempotency key.',
  },
  'SUTRA.CORE.CALL_NOT_RENEWABLE': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'A task from another engine’s model cannot get a new input.',
    remedy:
      'Nothing was changed. Retry the task. If its process has the rule `handsOutCurrentVariables`, its worker gets the current variables.',
  },
  'SUTRA.CORE.REQUEST_IN_DOUBT': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'An attempt of the request may have had its effect, so it cannot be replaced by one with a new idempotency key.',
    remedy:
      'Nothing was changed. Look the request up at its target. If the work is done, resolve the task or delivery. Otherwise repeat the step with `sutra instance move --abandon`.',
  },
  'SUTRA.CORE.REQUEST_IN_FLIGHT': {
    httpStatus: 409,
    retry: 'safe',
    meaning: 'The request is being sent, so it cannot be replaced by one with a new idempotency key.',
    remedy: 'Nothing was changed. Try again when the attempt has ended.',
  },
  'SUTRA.CORE.CALL_NOT_RETRIED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'An attempt of a call was reported as failed, and the call has no q:retry.',
    remedy: 'Nothing was changed. Repair the cause and retry the task or the delivery, which is kept.',
  },
  'SUTRA.CALL.FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A call could not be delivered, or its function threw, as often as its q:retry allows, and no boundary event catches that.',
    remedy:
      'The message says why the last attempt failed. Remove the cause and retry the instance: it begins with a first attempt.',
  },
  'SUTRA.DISPATCH.CHANNEL_CALL.RETRY_PENDING': {
    httpStatus: 422,
    retry: 'never',
    meaning: 'The answer is to an attempt of a call that has failed; another one is or will be made.',
    remedy: 'Nothing was changed. Answer the later attempt, which has a key of its own.',
  },
} as const;
