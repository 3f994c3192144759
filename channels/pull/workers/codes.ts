/** The error codes of releases, registered workers and credential leases. See docs/reference/task-options.md. */
import { EngineError, type CodeTable } from '../../../base/engine-error.ts';

export const workerCodes = {
  'SUTRA.RELEASE.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No release with this id or digest is admitted for this tenant and module, or it was withdrawn.',
    remedy: 'Nothing was changed. A deployer admits a release with `sutra release admit`.',
  },
  'SUTRA.RELEASE.AMBIGUOUS': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'This digest is admitted for several tenants or modules.',
    remedy: "Nothing was changed. Register with the release's id, or add `tenant` and `module`.",
  },
  'SUTRA.RELEASE.CONFLICT': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'This digest was admitted before with other content, or it was withdrawn.',
    remedy:
      'The earlier release stands. Repeat the original request, or build a new release with a new digest.',
  },
  'SUTRA.WORKER.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no registered worker with this id.',
    remedy: 'Nothing was changed. A registration is deleted seven days after its last contact.',
  },
  'SUTRA.WORKER.REVOKED': {
    httpStatus: 409,
    retry: 'never',
    meaning: "The worker's registration was revoked, or is unknown.",
    remedy:
      'Nothing was changed. Its locks have ended. The worker stops its handlers; a new process registers again.',
  },
  'SUTRA.WORKER.FORBIDDEN': {
    httpStatus: 403,
    retry: 'after-change',
    meaning:
      "Another principal registered this worker id, or the caller's grant does not cover the tenant, module and channels of the release or registration.",
    remedy:
      'Nothing was changed. Use a worker id that this principal registered, or ask an administrator for the grant.',
  },
  'SUTRA.WORKER.CHANNEL_UNDECLARED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A worker asked for a channel that its release does not declare, or that it did not register for.',
    remedy: 'Nothing was changed. Names must match exactly, version included.',
  },
  'SUTRA.WORKER.CHANNEL_UNKNOWN': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'The backlog of a channel was asked for that no live deployment has in this tenant and module.',
    remedy:
      'Check the name, version included. The answer is not zero, because an autoscaler would stop the workers.',
  },
  'SUTRA.WORKER.EFFECT_MISMATCH': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The release says that its work must not be repeated, but the deployed channel would repeat it.',
    remedy: 'Nothing was changed. Deploy a version of the channel with `effect: once`.',
  },
  'SUTRA.WORKER.RELEASE_REQUIRED': {
    httpStatus: 403,
    retry: 'after-change',
    meaning: "The task's channel is pinned to a release that this worker is not registered with.",
    remedy: "Nothing was changed. Register the worker with the release in the channel's `task.release`.",
  },
  'SUTRA.WORKER.FULL': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'A registered worker asked for a task by its id while it held as many locks as its capacity.',
    remedy: 'Nothing was changed. Finish or unlock a task first.',
  },
  'SUTRA.CREDENTIAL.DENIED': {
    httpStatus: 403,
    retry: 'after-change',
    meaning: 'The release, the grant, the contract or the operator does not allow this credential.',
    remedy: 'No secret was read. attributes.missing says which of the four permissions is missing.',
  },
  'SUTRA.CREDENTIAL.UNAVAILABLE': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'The credential is allowed, but this replica cannot read its secret.',
    remedy:
      'The log has the cause under credential.unavailable. Check the reference in sutra.credentials.handles.',
  },
} as const satisfies CodeTable;

export function workerError(
  code: keyof typeof workerCodes,
  message: string,
  attributes: Readonly<Record<string, unknown>> = {},
): EngineError {
  return new EngineError(code, message, { attributes });
}

export function workerRevoked(workerId: string): EngineError {
  return workerError('SUTRA.WORKER.REVOKED', `The registration of worker ${workerId} is revoked or unknown.`);
}
