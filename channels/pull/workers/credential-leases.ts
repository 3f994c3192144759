/**
 * Gives the holder of a lock the secret of a slot.
 *
 * - Four permissions are needed at once: the caller's grant, the release's opt-in, the slot in the channel's contract, and
 *   the operator's handle. A worker names only a slot, and a package only a handle, so neither can choose a secret.
 * - The lock is checked before the secret is read, and again before it is returned.
 * - The secret is in no log and no error.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { referenceOf, type CredentialHandle } from '../../../config/credential-handles.ts';
import type { SecretSource } from '../../../config/secrets.ts';
import { isInScope } from '../../../engine/ports/scope.ts';
import type { LockProof } from '../../../engine/ports/task-completion.ts';
import type { HeldTask } from '../../../engine/store/workers/held-task.ts';
import type { Registration } from '../../../engine/store/workers/workers.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import type { TaskDispatcher } from '../dispatch/dispatcher.ts';
import type { TaskService } from '../task-service.ts';
import { workerError } from './codes.ts';
import type { WorkerCaller } from './worker-registry.ts';

export interface CredentialLease {
  readonly value: string;
  /** The end of the lock. The worker must not use the value after it without asking again. */
  readonly expiresAt: Date;
}

export interface CredentialRequest {
  readonly lock: LockProof;
  readonly slot: string;
  readonly caller: WorkerCaller;
  /** The caller's registration, or null if the worker is not registered. */
  readonly worker: Registration | null;
}

export interface CredentialLeasesOptions {
  readonly tasks: Pick<TaskService, 'readHeld'>;
  readonly dispatcher: Pick<TaskDispatcher, 'queueOf'>;
  readonly handles: readonly CredentialHandle[];
  readonly secrets: SecretSource;
  readonly log: Log;
}

export class CredentialLeases {
  readonly #options: CredentialLeasesOptions;

  constructor(options: CredentialLeasesOptions) {
    this.#options = options;
  }

  /** The handle for each slot of the task's channel, as its deployment declares them. */
  slotsOf(task: Pick<HeldTask, 'channel' | 'deploymentId'>): ReadonlyMap<string, string> {
    const { endpoints = [] } = this.#options.dispatcher.queueOf(task) ?? {};
    return (
      endpoints.find(({ deploymentId }) => deploymentId === task.deploymentId)?.task?.credentials ?? new Map()
    );
  }

  /** @throws EngineError SUTRA.CREDENTIAL.DENIED, UNAVAILABLE, or why the caller does not hold the lock */
  async lease(request: CredentialRequest): Promise<CredentialLease> {
    const { tasks, secrets, log } = this.#options;
    const { lock, slot, caller } = request;
    const resolved = secrets.resolve(this.#referenceFor(request, await tasks.readHeld(lock)));
    const fields = { taskId: lock.taskId, slot, workerId: lock.workerId, principalId: caller.principalId };
    if (!resolved.ok) {
      log.error('credential.unavailable', { cause: resolved.message, ...fields });
      throw workerError('SUTRA.CREDENTIAL.UNAVAILABLE', `The secret of slot ${slot} cannot be read.`);
    }
    const { lockExpiresAt } = await tasks.readHeld(lock);
    log.info('credential.leased', fields);
    return { value: resolved.secret, expiresAt: lockExpiresAt };
  }

  #referenceFor({ slot, caller, worker }: CredentialRequest, task: HeldTask): string {
    const denied = (missing: string, why: string): Error =>
      workerError('SUTRA.CREDENTIAL.DENIED', `The slot ${quoteText(slot)} is denied: ${why}.`, { missing });
    const { tenant, module, channel } = task;
    if (caller.principalId === null) throw denied('grant', 'credentials need sutra.auth.mode: required');
    if (!isInScope(caller.scope, task)) throw denied('grant', "the caller's grant does not cover this task");
    if (worker === null) throw denied('release', 'the worker is not registered with a release');
    if (!worker.capabilities.some((capability) => capability.channel === channel && capability.credentials)) {
      throw denied(
        'release',
        `release ${worker.releaseDigest} was admitted without credentials for ${channel}`,
      );
    }
    const handle = this.slotsOf(task).get(slot);
    if (handle === undefined) throw denied('contract', `task.credentials of ${channel} has no such slot`);
    const reference = referenceOf(this.#options.handles, { tenant, module, handle });
    if (reference !== undefined) return reference;
    throw denied('operator', `sutra.credentials.handles has no entry for ${tenant}/${module}/${handle}`);
  }
}
