/**
 * The workers' side of the task service, as one caller may use it. Every worker API goes through this.
 *
 * K1 A fetch takes only tasks that are in the caller's scope. A channel that no grant covers is refused.
 * K2 A lock belongs to the principal that took it (`lock-owner.ts`). Its holder is therefore in scope, and a call that
 *    succeeds needs no further check.
 * K3 A refusal for a task that is out of scope becomes "not found". Only refusals pay for that look-up.
 * K4 The id of a registered worker is checked against its registration, and is then the owner of its locks by itself.
 * K5 What the caller asks for and uses is counted for its scope (`ceiling-use.ts`).
 * K6 "Not found" for a task that went with its tenant becomes "withdrawn", and names that cause. After a split it becomes
 *    "moved", so that the worker repeats its report. The database is asked, because the replica may not know of the split yet.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { FetchDemand } from '../../channels/pull/dispatch/open-fetch.ts';
import type { QueueAccess } from '../../channels/pull/dispatch/queue.ts';
import type { TaskService } from '../../channels/pull/task-service.ts';
import type { CredentialLease } from '../../channels/pull/workers/credential-leases.ts';
import { scopeWithin, type WorkerCaller } from '../../channels/pull/workers/worker-registry.ts';
import { requireChannel } from '../../engine/deployments/scope-checks.ts';
import { isInScope, type Scope } from '../../engine/ports/scope.ts';
import type { LockProof, TaskFacts } from '../../engine/ports/task-completion.ts';
import { tenantRemoved } from '../../engine/store/driver/connection-errors.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { readTaskPlaces, tenantsOf } from '../../engine/store/queries/scope.ts';
import { findRemovedTasks } from '../../engine/store/removal/refusals.ts';
import { lockOwnerOf, principalIdOf } from '../../engine/store/tasks/lock-owner.ts';
import { isRegistrationId } from '../../engine/store/workers/registration-id.ts';
import type { Registration } from '../../engine/store/workers/workers.ts';
import { taskOfRemovedTenant, taskRefusal } from '../../engine/tasks/refusals.ts';
import type { Call } from './http/route.ts';
import type { Services } from './services.ts';

export type TaskDeps = Pick<
  Services,
  'tasks' | 'workers' | 'credentials' | 'database' | 'settings' | 'ceilingUse' | 'fetchPlaces' | 'deployments'
>;

type Method = 'complete' | 'completeMany' | 'raiseError' | 'fail' | 'failMany';
type Given<Name extends Method> = Parameters<TaskService[Name]>[0];

export function tasksFor(deps: TaskDeps, call: Pick<Call, 'caller' | 'scope'>): CallerTasks {
  return new CallerTasks(deps, call.caller.principal?.id ?? null, call.scope);
}

export function callerOf({ caller, scope }: Pick<Call, 'caller' | 'scope'>): WorkerCaller {
  return { principalId: caller.principal?.id ?? null, scope };
}

export class CallerTasks {
  readonly #deps: TaskDeps;
  readonly #principalId: string | null;
  readonly #scope: Scope;

  constructor(deps: TaskDeps, principalId: string | null, scope: Scope) {
    this.#deps = deps;
    this.#principalId = principalId;
    this.#scope = scope;
  }

  /** @throws EngineError SUTRA.AUTH.FORBIDDEN for a channel without a grant, SUTRA.TENANT.FETCHES_FULL */
  fetch(demand: Omit<FetchDemand, 'access'>, signal: AbortSignal): ReturnType<TaskService['fetch']> {
    const free = this.takePlace();
    if (free === undefined) return this.fetchInPlace(demand, signal);
    return (async () => this.fetchInPlace(demand, signal))().finally(free);
  }

  /** Reserves a slot in the tenant's limit on open fetches, and returns its release. @throws EngineError SUTRA.TENANT.FETCHES_FULL */
  takePlace(): (() => void) | undefined {
    return this.#deps.fetchPlaces?.take(this.#scope);
  }

  /** Fetches without reserving a slot in the tenant's limit, because a stream holds one slot for all its fetches. */
  fetchInPlace(demand: Omit<FetchDemand, 'access'>, signal: AbortSignal): ReturnType<TaskService['fetch']> {
    const startedAt = performance.now();
    return this.#fetch(demand, signal).then((fetched) => {
      this.#deps.ceilingUse.fetched(this.#scope, demand, performance.now() - startedAt);
      return fetched;
    });
  }

  #fetch(demand: Omit<FetchDemand, 'access'>, signal: AbortSignal): ReturnType<TaskService['fetch']> {
    const scope = this.#scope;
    if (scope !== null) for (const channel of demand.channels) requireChannel(scope, channel);
    if (isRegistrationId(demand.workerId)) return this.#fetchRegistered(demand, signal);
    return this.#deps.tasks.fetch(
      { access: { scope }, ...demand, workerId: this.#ownerOf(demand.workerId) },
      signal,
    );
  }

  async #fetchRegistered(
    demand: Omit<FetchDemand, 'access'>,
    signal: AbortSignal,
  ): ReturnType<TaskService['fetch']> {
    const { access } = await this.admit(demand.workerId, demand.channels);
    return this.#deps.tasks.fetch({ access, ...demand }, signal);
  }

  /** Checks a worker as a fetch does, and says under which name and with which access it takes tasks. */
  async admit(
    workerId: string,
    channels: readonly string[],
  ): Promise<{ readonly lockOwner: string; readonly access: QueueAccess }> {
    const scope = this.#scope;
    if (scope !== null) for (const channel of channels) requireChannel(scope, channel);
    if (!isRegistrationId(workerId)) return { lockOwner: this.#ownerOf(workerId), access: { scope } };
    const worker = await this.#identify(workerId);
    this.#deps.workers.checkChannels(worker, channels);
    return {
      lockOwner: workerId,
      access: { scope: scopeWithin(worker, scope), release: worker.releaseDigest },
    };
  }

  /** Locks a task by its id. The route's guard has already checked that the task is in the caller's scope. */
  async lock(taskId: string, workerId: string, lockDurationMs: number): ReturnType<TaskService['lock']> {
    const { tasks, workers, database, ceilingUse } = this.#deps;
    ceilingUse.lockAsked(this.#scope, lockDurationMs);
    if (!isRegistrationId(workerId)) return tasks.lock(taskId, this.#ownerOf(workerId), lockDurationMs);
    const worker = await this.#identify(workerId);
    const [place] = await readTaskPlaces(database, [taskId]);
    if (place === undefined || !isInScope(scopeWithin(worker, null), place))
      throw taskRefusal('NOT_FOUND', taskId);
    workers.checkChannels(worker, [place.channel ?? '']);
    return tasks.lock(taskId, workerId, lockDurationMs, worker.releaseDigest);
  }

  complete(completion: Given<'complete'>): ReturnType<TaskService['complete']> {
    return this.#one(completion, (owned) => this.#deps.tasks.complete(owned)).then((done) =>
      this.#ended(done),
    );
  }

  completeMany(completions: Given<'completeMany'>): ReturnType<TaskService['completeMany']> {
    return this.#many(completions, (owned) => this.#deps.tasks.completeMany(owned)).then((all) =>
      this.#endedEach(all),
    );
  }

  raiseError(error: Given<'raiseError'>): ReturnType<TaskService['raiseError']> {
    return this.#one(error, (owned) => this.#deps.tasks.raiseError(owned)).then((done) => this.#ended(done));
  }

  fail(failure: Given<'fail'>): ReturnType<TaskService['fail']> {
    return this.#one(failure, (owned) => this.#deps.tasks.fail(owned)).then((done) =>
      this.#ended(done, failure),
    );
  }

  failMany(failures: Given<'failMany'>): ReturnType<TaskService['failMany']> {
    return this.#many(failures, (owned) => this.#deps.tasks.failMany(owned)).then((all) =>
      this.#endedEach(all, failures),
    );
  }

  extend(
    lock: LockProof,
    lockDurationMs: number,
    options?: Parameters<TaskService['extend']>[2],
  ): ReturnType<TaskService['extend']> {
    this.#deps.ceilingUse.lockAsked(this.#scope, lockDurationMs);
    return this.#one(lock, (owned) => this.#deps.tasks.extend(owned, lockDurationMs, options));
  }

  progress(lock: LockProof, note: string): ReturnType<TaskService['progress']> {
    return this.#one(lock, (owned) => this.#deps.tasks.progress(owned, note));
  }

  publish(
    lock: LockProof,
    values: Parameters<TaskService['publish']>[1],
  ): ReturnType<TaskService['publish']> {
    return this.#one(lock, (owned) => this.#deps.tasks.publish(owned, values));
  }

  unlock(lock: LockProof, options?: Parameters<TaskService['unlock']>[1]): ReturnType<TaskService['unlock']> {
    return this.#one(lock, (owned) => this.#deps.tasks.unlock(owned, options));
  }

  readHeld(lock: LockProof, options?: { readonly hasBody: boolean }): ReturnType<TaskService['readHeld']> {
    return this.#one(lock, (owned) => this.#deps.tasks.readHeld(owned, options));
  }

  credential(proof: LockProof, slot: string): Promise<CredentialLease> {
    return this.#one(proof, async (lock) => {
      const worker = isRegistrationId(lock.workerId) ? await this.#identify(lock.workerId) : null;
      const caller = { principalId: this.#principalId, scope: this.#scope };
      return this.#deps.credentials.lease({ lock, slot, caller, worker });
    });
  }

  /** Counts the error if the request was over a ceiling. */
  refused(workerId: string, error: unknown): void {
    this.#deps.ceilingUse.refused({ scope: this.#scope, principalId: this.#principalId, workerId }, error);
  }

  #ended<Done extends TaskFacts>(done: Done, failure?: Given<'fail'>): Done {
    this.#deps.ceilingUse.ended(this.#scope, done, failure?.retryTimeoutMs);
    return done;
  }

  #endedEach<All extends readonly PromiseSettledResult<TaskFacts>[]>(
    all: All,
    failures: Given<'failMany'> = [],
  ): All {
    for (const [index, one] of all.entries())
      if (one.status === 'fulfilled') this.#ended(one.value, failures[index]);
    return all;
  }

  #identify(workerId: string): Promise<Registration> {
    return this.#deps.workers.identify(workerId, { principalId: this.#principalId, scope: this.#scope });
  }

  /** Runs a call that may end locks, and so make room for the worker's waiting fetches. */
  async #asRegistered<Done>(workerId: string, act: () => Promise<Done>): Promise<Done> {
    await this.#identify(workerId);
    const done = await act();
    this.#deps.workers.mayHaveRoom(workerId);
    return done;
  }

  #ownerOf(workerId: string): string {
    return lockOwnerOf(workerId, this.#principalId);
  }

  #owned<Proof extends LockProof>(proof: Proof): Proof {
    return this.#principalId === null ? proof : { ...proof, workerId: this.#ownerOf(proof.workerId) };
  }

  #lacksToken({ lockToken }: LockProof): boolean {
    return lockToken === null && this.#deps.settings.externalTask.requiresLockToken;
  }

  #one<Proof extends LockProof, Done>(proof: Proof, act: (owned: Proof) => Promise<Done>): Promise<Done> {
    if (this.#lacksToken(proof))
      return Promise.reject(tokenRequired('send the lock token that came with the task'));
    const { workerId } = proof;
    const done = isRegistrationId(workerId)
      ? this.#asRegistered(workerId, () => act(proof))
      : act(this.#owned(proof));
    return done.catch(async (error: unknown) => {
      throw (await this.#reworded(new Map([[proof.taskId, error]]))).get(proof.taskId) ?? error;
    });
  }

  /** The results are in the order of `proofs`, which must all name the same worker. */
  async #many<Proof extends LockProof, Done>(
    proofs: readonly Proof[],
    act: (owned: readonly Proof[]) => Promise<readonly PromiseSettledResult<Done>[]>,
  ): Promise<readonly PromiseSettledResult<Done>[]> {
    if (proofs.some((proof) => this.#lacksToken(proof)))
      throw tokenRequired('send the lock token of every task');
    const workerId = proofs[0]?.workerId ?? '';
    const outcomes = await (isRegistrationId(workerId)
      ? this.#asRegistered(workerId, () => act(proofs))
      : act(proofs.map((proof) => this.#owned(proof))));
    const errors = new Map<string, unknown>();
    for (const [index, outcome] of outcomes.entries()) {
      const taskId = proofs[index]?.taskId ?? '';
      if (outcome.status === 'rejected' && !revealsTask(errors.get(taskId)))
        errors.set(taskId, outcome.reason);
    }
    if (errors.size === 0) return outcomes;
    // The other tasks are committed, so a failed look-up must not fail the whole request.
    const [reworded] = await Promise.allSettled([this.#reworded(errors)]);
    return outcomes.map((outcome, index) => {
      if (outcome.status === 'fulfilled') return outcome;
      if (reworded.status === 'rejected') return revealsTask(outcome.reason) ? reworded : outcome;
      return {
        status: 'rejected',
        reason: reworded.value.get(proofs[index]?.taskId ?? '') ?? (outcome.reason as unknown),
      };
    });
  }

  /** Takes the errors by their tasks' ids, and returns those that the caller gets instead (K3, K6). */
  async #reworded(errors: ReadonlyMap<string, unknown>): Promise<ReadonlyMap<string, EngineError>> {
    const idsWith = (test: (error: unknown) => boolean): string[] =>
      [...errors.keys()].filter((id) => test(errors.get(id)));
    const reworded = new Map<string, EngineError>();
    const revealed = this.#scope === null ? [] : idsWith(revealsTask);
    if (revealed.length > 0)
      for (const id of await this.#hidden(revealed)) reworded.set(id, taskRefusal('NOT_FOUND', id));
    const missing = [...reworded.keys(), ...idsWith(isNotFound)];
    if (missing.length === 0) return reworded;
    const granted = tenantsOf(this.#scope);
    for (const { taskId, tenant, hasMoved } of await findRemovedTasks(this.#deps.database, missing))
      if (granted?.includes(tenant) ?? true)
        reworded.set(taskId, hasMoved ? tenantRemoved(tenant, true) : taskOfRemovedTenant(taskId, tenant));
    return reworded;
  }

  /** Returns the ids of the tasks that are out of the caller's scope, and that the caller has not held either. */
  async #hidden(ids: readonly string[]): Promise<ReadonlySet<string>> {
    const hidden = new Set(ids);
    for (const place of await readTaskPlaces(this.#deps.database, ids)) {
      const isOwn = place.lockOwner !== null && principalIdOf(place.lockOwner) === this.#principalId;
      if (isOwn || isInScope(this.#scope, place)) hidden.delete(place.id);
    }
    return hidden;
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof EngineError && error.code === 'SUTRA.EXTERNAL_TASK.NOT_FOUND';
}

/** Whether the error shows that the task exists, or existed. */
function revealsTask(error: unknown): boolean {
  if (!(error instanceof EngineError)) return false;
  // Errors about the worker also reveal the task, because the Camunda APIs take the worker's id from the task.
  if (error.code === 'SUTRA.INTAKE.INSTANCE_BUSY' || /^SUTRA\.WORKER\./.test(error.code)) return true;
  if (error.attributes['reason'] !== undefined) return true;
  return /^SUTRA\.EXTERNAL_TASK\.(?!NOT_FOUND$|REQUEST_INVALID$)/.test(error.code);
}

/** @throws EngineError SUTRA.EXTERNAL_TASK.NOT_FOUND if there is a scope, and it has no such task */
export async function requireTask(database: Database, scope: Scope, taskId: string): Promise<void> {
  if (!(await isTaskInScope(database, scope, taskId))) throw taskRefusal('NOT_FOUND', taskId);
}

/** Reopening a terminal task is a repair. @throws EngineError with status 401 or 403 unless the caller may repair this one */
export async function authorizeRepair(
  database: Database,
  caller: Call['caller'],
  taskId: string,
): Promise<void> {
  caller.authorize('operate');
  if (await isTaskInScope(database, caller.scope('operate'), taskId)) return;
  throw new EngineError(
    'SUTRA.AUTH.FORBIDDEN',
    `the caller's grants do not allow it to repair task ${taskId}`,
  );
}

async function isTaskInScope(database: Database, scope: Scope, taskId: string): Promise<boolean> {
  return (
    scope === null || (await readTaskPlaces(database, [taskId])).some((place) => isInScope(scope, place))
  );
}

export function tokenRequired(remedy: string): EngineError {
  const message = `sutra.external-task.require-lock-token is on: ${remedy}`;
  return new EngineError('SUTRA.EXTERNAL_TASK.REQUEST_INVALID', message, {
    attributes: { field: 'lockToken' },
  });
}
