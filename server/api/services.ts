/**
 * The services that the APIs use, as one interface that the composition root implements. Every method rejects with an
 * `EngineError` whose code is in a `codes.ts` table. None of them writes an HTTP response.
 */
import type { HttpIntake } from '../../channels/http/intake.ts';
import type { Backlog } from '../../channels/pull/monitoring/backlog.ts';
import type { Presence } from '../../channels/pull/monitoring/presence.ts';
import type { Streams } from '../../channels/pull/streams/streams.ts';
import type { TaskService } from '../../channels/pull/task-service.ts';
import type { CredentialLeases } from '../../channels/pull/workers/credential-leases.ts';
import type { WorkerRegistry } from '../../channels/pull/workers/worker-registry.ts';
import type { Settings } from '../../config/settings.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import type { ServicePolicy } from '../../definitions/model/service-policy.ts';
import type { Context, Value } from '../../definitions/values/value.ts';
import type { Deployed } from '../../engine/deployments/deployer.ts';
import type { LiveDeployment } from '../../engine/deployments/routing.ts';
import type { ProcessRequest } from '../../engine/deployments/start-points.ts';
import type { Actor } from '../../engine/intake/command-cause.ts';
import type { LetterCorrection, ReplayedLetter } from '../../engine/intake/dead-letters.ts';
import type { InstanceCommands } from '../../engine/intake/instance-commands.ts';
import type { MessageBuffer } from '../../engine/intake/message-buffer.ts';
import type { Requester, StartedByConditions, StartedProcess } from '../../engine/intake/process-starts.ts';
import type { ThrownFromOutside } from '../../engine/intake/throw-signal.ts';
import type { Scope } from '../../engine/ports/scope.ts';
import type { Siblings } from '../../engine/ports/siblings.ts';
import type { AddressedInboundPort, Transport } from '../../engine/ports/transport.ts';
import type { Replays } from '../../engine/runs/replay.ts';
import type { RunChannels } from '../../engine/runs/run-channels.ts';
import type { Runs } from '../../engine/runs/runs.ts';
import type { Succession } from '../../engine/store/deployments.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import type { RepairedDelivery } from '../../engine/store/outbox/repair.ts';
import type { Metrics } from '../../engine/telemetry/metrics.ts';
import type { Log } from '../../engine/telemetry/observe.ts';
import type { Identity } from './identity/identity.ts';
import type { ServiceReading } from './views/service-view.ts';

/**
 * Starts that no channel brings, and signals. `idempotencyKey` null: the same again is done again. A null tenant
 * is the only one in scope. @throws SUTRA.TENANT.AMBIGUOUS, SUTRA.PROCESS.*, refusals.
 */
export interface StartCommands {
  startProcess(
    request: ProcessRequest,
    variables: Context,
    idempotencyKey: string | null,
    scope: Scope,
    requester: Requester,
  ): Promise<StartedProcess>;
  startByConditions(
    tenant: string | null,
    variables: Context,
    idempotencyKey: string | null,
    scope: Scope,
    requester: Requester,
  ): Promise<StartedByConditions>;
  throwSignal(
    tenant: string | null,
    name: string,
    payload: Value,
    idempotencyKey: string | null,
    scope: Scope,
    requester: Requester,
  ): Promise<ThrownFromOutside>;
}

export interface DeploymentCommands {
  /** `folderName` gives the identity when `package.yaml` does not. The same bytes twice are a no-op. */
  deploy(
    files: readonly PackageFile[],
    folderName: string | null,
    succession: Succession | null,
    scope: Scope,
  ): Promise<Deployed>;
  /** It starts no more instances, and retires when nothing of it is left. @throws SUTRA.DEPLOYMENT.NOT_FOUND */
  drain(deploymentId: string): Promise<void>;
  /** The compiled model of a deployment that this replica can read, retired ones included; else null. */
  model(deploymentId: string): Promise<PackageModel | null>;
  /** As `model`. @throws SUTRA.DEPLOYMENT.EDITION_UNKNOWN */
  modelToRun(deploymentId: string): Promise<PackageModel | null>;
  /** The active and draining deployments, as this replica knows them. */
  live(): readonly LiveDeployment[];
  /** Resolves when this replica routes messages to all of these live deployments. */
  catchUp(liveIds: readonly string[]): Promise<void>;
}

/** Repair of what the relay gave up. @throws SUTRA.DELIVERY.NOT_FOUND, SUTRA.DELIVERY.NOT_POISONED. */
export interface DeliveryCommands {
  /** Due at once, with its whole budget of attempts, under the same idempotency key. */
  requeue(deliveryId: string): Promise<RepairedDelivery>;
  /** Removes it permanently. An instance that waits for the answer goes on waiting. */
  discard(deliveryId: string): Promise<RepairedDelivery>;
}

/** What a person does about dead letters. @throws SUTRA.DEAD_LETTER.NOT_FOUND. */
export interface DeadLetterCommands {
  /** Takes it in as if it came now. Null: as it was. @throws with the code of the refusal; it is kept then. */
  replay(deadLetterId: string, correction: LetterCorrection | null, actor: Actor): Promise<ReplayedLetter>;
  discard(deadLetterId: string): Promise<void>;
}

/** Null: any. */
export interface ServiceFilter {
  readonly scope: Scope;
  readonly tenant: string | null;
  readonly module: string | null;
}

/** The services of docs/reference/policies.md. A change resolves when every replica obeys it. @throws SUTRA.SERVICE.* */
export interface ServiceCommands {
  list(filter: ServiceFilter): Promise<readonly ServiceReading[]>;
  get(name: string, filter: ServiceFilter): Promise<ServiceReading>;
  setPolicy(
    name: string,
    filter: ServiceFilter,
    policy: ServicePolicy,
    expectedVersion: number,
  ): Promise<ServiceReading>;
  pause(name: string, filter: ServiceFilter, reason: string | null): Promise<ServiceReading>;
  resume(name: string, filter: ServiceFilter): Promise<ServiceReading>;
}

export interface Services {
  readonly settings: Settings;
  readonly database: Database;
  readonly identity: Identity;
  readonly tasks: Pick<TaskService, keyof TaskService>;
  readonly workers: Pick<WorkerRegistry, keyof WorkerRegistry>;
  readonly credentials: Pick<CredentialLeases, keyof CredentialLeases>;
  readonly policies: ServiceCommands;
  readonly streams: Streams;
  readonly presence: Pick<Presence, 'catchUp'>;
  readonly backlog: Pick<Backlog, 'read' | 'openEnded' | 'beforeScrape'>;
  readonly instances: Pick<InstanceCommands, keyof InstanceCommands>;
  readonly runs: Runs;
  readonly runChannels: RunChannels;
  readonly replays: Replays;
  readonly starts: StartCommands;
  readonly deployments: DeploymentCommands;
  readonly deliveries: DeliveryCommands;
  readonly deadLetters: DeadLetterCommands;
  readonly buffer: Pick<MessageBuffer, 'discard'>;
  readonly httpChannel: HttpIntake;
  /** Messages that no HTTP channel brings: those of the Camunda APIs. Call `httpChannel.checkSender` first. */
  readonly inbound: AddressedInboundPort;
  readonly transports: readonly Pick<Transport, 'name' | 'health' | 'connections'>[];
  readonly metrics: Metrics;
  /** Undefined: this process is alone behind its port. */
  readonly siblings?: Siblings | undefined;
  readonly log: Log;
  /** Has everything started, and is nothing stopping? The database is probed beside this. */
  readonly isReady: () => boolean;
}
