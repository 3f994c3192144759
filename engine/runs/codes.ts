/** The error codes of runs, schedules, published contracts and replays. */
import type { CodeTable } from '../../base/engine-error.ts';

export const runCodes = {
  'SUTRA.RUN.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no such run, or it is past its retention.',
    remedy: 'Check the id, or create a new run.',
  },
  'SUTRA.RUN.STEP_NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'The run has no job with this id.',
    remedy: 'Nothing was changed. A job can wait only for a job of its own run.',
  },
  'SUTRA.RUN.FINISHED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The run was finished or cancelled, and takes no further jobs.',
    remedy: 'Nothing was changed. Add the job to a new run.',
  },
  'SUTRA.RUN.FULL': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The run has the most jobs that a run may have.',
    remedy: 'Nothing was changed. Finish it, and add the job to a new run.',
  },
  'SUTRA.RUN.ENDED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The run or job to cancel has succeeded, or the job was skipped.',
    remedy: 'Nothing was changed. Read it to see its result.',
  },
  'SUTRA.RUN.BUSY': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'A job to cancel stayed locked by another transaction, or an earlier request by SQL for the same key has not taken effect yet.',
    remedy: 'Repeat the call. If it cancels a run, the other jobs are cancelled.',
  },
  'SUTRA.RUN.INPUT_INVALID': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      "The input of a job does not satisfy the input schema of its channel's contract, or gives the channel's expressions no priority, fairness key or concurrency key.",
    remedy: 'Nothing was changed. The message names the place in the input.',
  },
  'SUTRA.RUN.CHANNEL_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      "A job's channel is not a pull channel, has a name that no channel can have, is a contract whose package has retired, or is missing from a package whose defaults have `effect: once`.",
    remedy: 'Nothing was changed. Name another channel, declare it, or deploy or publish the contract again.',
  },
  'SUTRA.RUN.CHANNEL_ELSEWHERE': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      "The job's module does not declare its channel, but another module does, whose rules the job would not get. The job or its run names another tenant or module, or names none and several declare the channel.",
    remedy:
      "Nothing was changed. Give the job or its run a tenant and module that the message names, or declare the channel in the job's own module.",
  },
  'SUTRA.RUN.DEFAULTS_NOT_APPLIED': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      "A warning: the job was added, but without the default task options of its module's package, which lacks the job's channel.",
    remedy: "Declare the channel in the package's channels.yaml, or correct the channel's name in the job.",
  },
  'SUTRA.RUN.AFTER_DEBOUNCED': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      'A job cannot wait for one that has debounce or replace, because a job of another run may replace that one.',
    remedy: "Nothing was changed. Let that job's handler add the next job.",
  },
  'SUTRA.RUN.OUTDATED': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'The request could replace, move or cancel a later job. It replays a dead letter, or repeats a job with replace or debounce whose run has been deleted.',
    remedy:
      'If the request still applies, make it again with a new idempotency key, and discard its dead letter.',
  },
  'SUTRA.RUN.TOO_MANY_CHANNELS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The module has as many channels without a package as it may have.',
    remedy:
      'Nothing was changed. A channel names a kind of work: put ids into the input, not into its name. For a new channel, declare it in a package or use another module.',
  },
  'SUTRA.SCHEDULE.INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: "A schedule's cron expression or time zone cannot be read, or matches no time in the future.",
    remedy: 'Nothing was changed. The message names the field of the expression that is wrong.',
  },
  'SUTRA.SCHEDULE.NAME_TAKEN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: "The module has a schedule of this name, on a channel that the caller's grants do not cover.",
    remedy: 'Nothing was changed. Choose another name.',
  },
  'SUTRA.SCHEDULE.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: "The module has no such schedule, or the caller's grants do not cover it; nothing was changed.",
    remedy: 'Take the name, the tenant and the module from `sutra schedule list`.',
  },
  'SUTRA.SCHEDULE.STILL_RUNNING': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The schedule has `overlap: skip`, and its last job is still open; no job was added.',
    remedy: 'Wait for the run that the error names, or cancel it.',
  },
  'SUTRA.SCHEDULE.TOO_MANY': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The module has as many schedules as it may have.',
    remedy: "Nothing was changed. Delete some, or let one schedule's job enqueue the others.",
  },
  'SUTRA.CONTRACT.INVALID': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      'The contract to publish has a schema that cannot be used, or values that contradict each other or a ceiling.',
    remedy: 'Nothing was published. attributes.findings lists the errors.',
  },
  'SUTRA.CONTRACT.CONFLICT': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'Another contract is published under this name and version, or a deployed package declares the channel.',
    remedy: 'Nothing was published. A contract never changes: publish it under a new version.',
  },
  'SUTRA.CONTRACT.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'The module has no contract with this name and version.',
    remedy: 'Nothing was changed. GET /sutra/contracts lists the contracts.',
  },
  'SUTRA.REPLAY.NOT_ACKNOWLEDGED': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'A replay lacks acknowledgeDuplicateRisk, or an upgrade lacks acknowledgeVersionChange or expectedHandlerVersion.',
    remedy:
      'Nothing was changed. An earlier attempt may have had its effect. Check that at the destination, then send the field that the message names.',
  },
  'SUTRA.REPLAY.VERSION_CHANGED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The task is not on the version that the replay expected: somebody has upgraded it since the preview.',
    remedy: 'Nothing was changed. Preview the replay again.',
  },
  'SUTRA.REPLAY.UPGRADE_REFUSED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: "The target of an upgrade does not exist, forbids replays, or does not take the task's input.",
    remedy: 'Nothing was changed. Choose an entry of the preview that has isSelectable.',
  },
} as const satisfies CodeTable;
