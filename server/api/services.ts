/**
 * The services that the APIs use, as one interface that the composition root implements. Every method rejects with an
 * `EngineError` whose code is in a `codes.ts` table. None of them writes an HTTP response.
 */
import type { HttpIntake } from '../../channels/http/intake.ts';
import type { Backlog } from '../../channels/pull/monitoring/backlog.ts';
import type { CeilingUse } from '../../channels/pull/monitoring/ceiling-use.ts';
import type { Presence } from '../../channels/pull/monitoring/presence.ts';
import type { Streams } from '../../channels/pull/streams/streams.ts';
import type { TaskService } from '../../channels/pull/task-service.ts';
import type { CredentialLeases } from '../../channels/pull/workers/credential-leases.ts';
import type { WorkerRegistry } from '../../channels/pull/workers/worker-registry.ts';
import type { Reload } from '../../config/ceilings.ts';
import type { Settings } from '../../config/settings.ts';
import type { PackageFile } from '../../definitions/model/package-model.ts';
import type { Deployer } from '../../engine/deployments/deployer.ts';
import type { Repaired } from '../../engine/deployments/hold/repair.ts';
import type { DeploymentRegistry } from '../../engine/deployments/registry.ts';
import type { DeadLetters } from '../../engine/intake/dead-letters.ts';
import type { Erasure } from '../../engine/intake/erasure/erasure.ts';
import type { Followers } from '../../engine/intake/held/followers.ts';
import type { InstanceCommands } from '../../engine/intake/instance-commands.ts';
import type { MessageBuffer } from '../../engine/intake/message-buffer.ts';
import type { StartRequests } from '../../engine/intake/requests/start-requests.ts';
import type { Reruns } from '../../engine/intake/rerun/reruns.ts';
import type { StartCommands } from '../../engine/intake/start-commands.ts';
import type { FetchPlaces } from '../../engine/intake/tenants/fetch-places.ts';
import type { MessageRate } from '../../engine/intake/tenants/message-rate.ts';
import type { Scope } from '../../engine/ports/scope.ts';
import type { Siblings } from '../../engine/ports/siblings.ts';
import type { TextHiding } from '../../engine/ports/text-hiding.ts';
import type { AddressedInboundPort, Transport } from '../../engine/ports/transport.ts';
import type { Relay } from '../../engine/relay/relay.ts';
import type { Replays } from '../../engine/runs/replay.ts';
import type { RunChannels } from '../../engine/runs/run-channels.ts';
import type { Runs } from '../../engine/runs/runs.ts';
import type { Schedules } from '../../engine/runs/schedules.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import type { Metrics } from '../../engine/telemetry/metrics.ts';
import type { Log } from '../../engine/telemetry/observe.ts';
import type { Identity } from './identity/identity.ts';
import type { ServiceCommands } from './service-commands.ts';

export type { PolicyChange } from './service-commands.ts';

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
  readonly backlog: Pick<Backlog, 'read' | 'runnable' | 'openEnded'>;
  /** These read the database for their gauges. */
  readonly readings: readonly { beforeScrape(): Promise<void> }[];
  readonly ceilingUse: Pick<CeilingUse, keyof CeilingUse>;
  /** Returns null if the settings have never been reloaded. */
  readonly lastReload: () => Reload | null;
  readonly instances: Pick<InstanceCommands, keyof InstanceCommands>;
  readonly followers: Pick<Followers, 'checkRoom' | 'add' | 'changed'>;
  /** The background loop that runs bulk operations on instances. */
  readonly operations: { wake(): void };
  readonly runs: Runs;
  readonly schedules: Schedules;
  readonly runChannels: RunChannels;
  readonly replays: Replays;
  readonly starts: StartCommands;
  readonly secrets: TextHiding;
  readonly reruns: Reruns;
  readonly requests: StartRequests;
  readonly deployments: Pick<Deployer, 'deploy' | 'report' | 'drain' | 'revive' | 'published'> &
    Pick<
      DeploymentRegistry,
      | 'model'
      | 'lazyModel'
      | 'modelsOfTenant'
      | 'modelToRun'
      | 'live'
      | 'hasFormerSecrets'
      | 'catchUp'
      | 'removed'
      | 'holds'
    > & {
      revisionCount(): number;
      repair(
        deploymentId: string,
        files: readonly PackageFile[],
        scope: Scope,
        accepted: readonly string[],
      ): Promise<Repaired>;
    };
  readonly relay: Pick<Relay, 'wake'>;
  readonly deadLetters: Pick<DeadLetters, 'replay' | 'discard'>;
  readonly buffer: Pick<MessageBuffer, 'discard'>;
  readonly erasure: Pick<Erasure, keyof Erasure>;
  readonly httpChannel: HttpIntake;
  /** Delivers the messages of the Camunda APIs, which bypass HTTP channels. Call `httpChannel.checkSender` and `rate.take` first. */
  readonly inbound: Omit<AddressedInboundPort, 'deliver'>;
  /** The tenants' limits on message rate and, below, on open fetches. Each is null if no tenant has such a limit. */
  readonly rate: MessageRate | null;
  readonly fetchPlaces: FetchPlaces | null;
  readonly transports: readonly Pick<Transport, 'name' | 'health' | 'connections'>[];
  readonly metrics: Metrics;
  /** The other engine processes that share this port, if there are any. */
  readonly siblings?: Siblings | undefined;
  readonly log: Log;
  /** Whether all services have started and none is stopping. The database is probed separately. */
  readonly isReady: () => boolean;
  /** Under `sutra serve --hold`, this is the database's time at the start. */
  readonly heldSince?: Date | undefined;
}
