/**
 * Releases and registered workers: who may use a worker id, and for what.
 *
 * - A registration belongs to the principal that made it. Another caller cannot use its id, and neither can that
 *   principal once its grant no longer covers the registration.
 * - A replica trusts a registration that it has read for `TRUST_MS`. Locks do not depend on that: the capacity gate reads the
 *   worker's row, and a revocation ends the locks itself.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { covers, theOnly, type Scope } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { readWorker, type WorkerSummary } from '../../../engine/store/queries/workers.ts';
import { isRegistrationId, newRegistrationId } from '../../../engine/store/workers/registration-id.ts';
import { withdrawRelease, type NewRelease, type Release } from '../../../engine/store/workers/releases.ts';
import { revokeWorkers } from '../../../engine/store/workers/revoke.ts';
import {
  insertWorker,
  touchWorker,
  workersOfRelease,
  type Registration,
} from '../../../engine/store/workers/workers.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import type { TaskDispatcher } from '../dispatch/dispatcher.ts';
import { workerError, workerRevoked } from './codes.ts';
import {
  admitRelease,
  chooseRelease,
  describeArea,
  overlaps,
  readRelease,
  releaseNotFound,
  type Area,
} from './releases.ts';

/** A registration is cached for half of the two seconds in which a revocation must reach every replica. */
const TRUST_MS = 1_000;

export interface WorkerCaller {
  /** The id is null if authentication is off. */
  readonly principalId: string | null;
  readonly scope: Scope;
}

/** A null tenant or module defaults to the release's, then to the only one in the caller's grant, and then to any. */
export interface RegistrationRequest extends Area {
  /** The id or the digest of the worker's release. */
  readonly release: string;
  readonly channels: readonly string[];
  readonly capacity: number;
  readonly name: string | null;
}

export interface WorkerRegistryOptions {
  readonly database: Database;
  readonly dispatcher: TaskDispatcher;
  readonly log: Log;
}

export class WorkerRegistry {
  readonly #options: WorkerRegistryOptions;
  /** The cache of registrations. It is emptied every `TRUST_MS`, which also bounds its size. */
  readonly #trusted = new Map<string, Promise<Registration | null>>();
  #trustedSince = 0;

  constructor(options: WorkerRegistryOptions) {
    this.#options = options;
  }

  admit(request: NewRelease, scope: Scope): ReturnType<typeof admitRelease> {
    return admitRelease(this.#options.database, request, scope);
  }

  /** Withdraws a release and revokes its workers. It is idempotent. @throws EngineError SUTRA.RELEASE.NOT_FOUND */
  async withdraw(id: string, scope: Scope): Promise<Release> {
    const { database } = this.#options;
    await readRelease(database, id, scope);
    const withdrawn = await withdrawRelease(database, id);
    if (withdrawn === null) throw releaseNotFound(id);
    await this.#revoke(await workersOfRelease(database, id));
    return withdrawn;
  }

  /** @throws EngineError SUTRA.RELEASE.NOT_FOUND, AMBIGUOUS; SUTRA.WORKER.FORBIDDEN, CHANNEL_UNDECLARED, EFFECT_MISMATCH */
  async register(request: RegistrationRequest, { principalId, scope }: WorkerCaller): Promise<WorkerSummary> {
    const { database, log } = this.#options;
    const release = await chooseRelease(database, request.release, request, scope);
    const channels = [...new Set(request.channels)];
    const undeclared = channels.find((name) => !release.capabilities.some(({ channel }) => channel === name));
    if (undeclared !== undefined)
      throw channelUndeclared(undeclared, `Release ${release.digest} does not declare`);
    const area = areaOf(request, release, scope);
    checkGrant({ channels, ...area }, scope);
    const { name, capacity } = request;
    const worker = {
      id: newRegistrationId(),
      name,
      principalId,
      releaseId: release.id,
      channels,
      capacity,
      ...area,
    };
    this.checkChannels(
      { releaseDigest: release.digest, capabilities: release.capabilities, ...worker },
      channels,
    );
    if (!(await insertWorker(database, worker))) throw releaseNotFound(request.release);
    log.info('worker.registered', { workerId: worker.id, releaseId: release.id, principalId });
    return this.read(worker.id, null);
  }

  /** @throws EngineError SUTRA.WORKER.NOT_FOUND */
  async read(id: string, scope: Scope): Promise<WorkerSummary> {
    const worker = await readWorker(this.#options.database, id);
    if (worker !== null && covers(scope, worker)) return worker;
    throw workerError('SUTRA.WORKER.NOT_FOUND', `There is no registered worker ${id}.`);
  }

  /** Revokes a worker for an operator. It is idempotent. @throws EngineError SUTRA.WORKER.NOT_FOUND */
  async revoke(id: string, scope: Scope): Promise<WorkerSummary> {
    await this.read(id, scope);
    await this.#revoke([id]);
    return this.read(id, null);
  }

  /** Revokes a worker at its own request, when it stops. @throws EngineError SUTRA.WORKER.NOT_FOUND, FORBIDDEN */
  async deregister(id: string, caller: WorkerCaller): Promise<WorkerSummary> {
    const worker = await this.read(id, null);
    if (worker.principalId !== caller.principalId) await this.read(id, caller.scope);
    checkOwner(worker, caller);
    return this.revoke(id, null);
  }

  /** The registration behind a worker id. @throws EngineError SUTRA.WORKER.REVOKED, FORBIDDEN */
  async identify(workerId: string, caller: WorkerCaller): Promise<Registration> {
    const registration = isRegistrationId(workerId) ? await this.#find(workerId) : null;
    if (registration === null) throw workerRevoked(workerId);
    checkOwner(registration, caller);
    checkGrant(registration, caller.scope);
    return registration;
  }

  /** @throws EngineError SUTRA.WORKER.CHANNEL_UNDECLARED, EFFECT_MISMATCH */
  checkChannels(worker: Registration, channels: readonly string[]): void {
    const other = channels.find((name) => !worker.channels.includes(name));
    if (other !== undefined) throw channelUndeclared(other, `Worker ${worker.id} is not registered for`);
    for (const { channel, effect } of worker.capabilities) {
      if (effect !== 'once' || !channels.includes(channel)) continue;
      const repeats = this.#options.dispatcher
        .queuesOf(channel)
        .flatMap(({ endpoints }) => endpoints)
        .some(
          ({ task, ...area }) =>
            overlaps(worker, area) &&
            (task?.release ?? worker.releaseDigest) === worker.releaseDigest &&
            task?.effect !== 'once',
        );
      if (!repeats) continue;
      const message = `The release declares ${quoteText(channel)} with effect once, but a deployed channel of that name does not.`;
      throw workerError('SUTRA.WORKER.EFFECT_MISMATCH', message, { channel });
    }
  }

  /** The worker has ended or changed a lock, so its waiting fetches ask the capacity gate again. */
  mayHaveRoom(workerId: string): void {
    this.#options.dispatcher.reopen(workerId);
  }

  #find(id: string): Promise<Registration | null> {
    const nowMs = performance.now();
    if (nowMs - this.#trustedSince >= TRUST_MS) {
      this.#trusted.clear();
      this.#trustedSince = nowMs;
    }
    let found = this.#trusted.get(id);
    if (found === undefined) {
      found = touchWorker(this.#options.database, id);
      this.#trusted.set(id, found);
      found.catch(() => this.#trusted.delete(id));
    }
    return found;
  }

  async #revoke(ids: readonly string[]): Promise<void> {
    const { database, dispatcher, log } = this.#options;
    const locks = await revokeWorkers(database, ids);
    for (const workerId of ids) {
      this.#trusted.delete(workerId);
      dispatcher.reopen(workerId);
      log.info('worker.revoked', { workerId });
    }
    for (const { channel } of locks) dispatcher.parked(new Map([[channel, 1]]));
  }
}

/** The part of the caller's scope that lies in the worker's tenant and module. */
export function scopeWithin(worker: Area, scope: Scope): Scope {
  if (worker.tenant === null && worker.module === null) return scope;
  return (scope ?? [{ tenant: null, module: null, channels: null }])
    .filter((entry) => overlaps(entry, worker))
    .map(({ tenant, module, channels }) => ({
      tenant: worker.tenant ?? tenant,
      module: worker.module ?? module,
      channels,
    }));
}

function areaOf(request: Area, release: Area, scope: Scope): Area {
  const named = { tenant: request.tenant ?? release.tenant, module: request.module ?? release.module };
  const granted = scopeWithin(named, scope);
  return {
    tenant: named.tenant ?? theOnly(granted, 'tenant'),
    module: named.module ?? theOnly(granted, 'module'),
  };
}

function checkGrant(worker: Pick<Registration, 'tenant' | 'module' | 'channels'>, scope: Scope): void {
  const { tenant, module, channels } = worker;
  if (scope === null || channels.every((name) => covers(scope, { tenant, module, channels: [name] }))) return;
  const message = `Your grant does not cover the worker's channels in ${describeArea(worker)}.`;
  throw workerError('SUTRA.WORKER.FORBIDDEN', message);
}

function checkOwner(worker: Pick<Registration, 'id' | 'principalId'>, { principalId }: WorkerCaller): void {
  if (worker.principalId === principalId) return;
  throw workerError('SUTRA.WORKER.FORBIDDEN', `Worker ${worker.id} was registered by another principal.`);
}

function channelUndeclared(channel: string, subject: string): Error {
  return workerError('SUTRA.WORKER.CHANNEL_UNDECLARED', `${subject} ${quoteText(channel)}.`, { channel });
}
