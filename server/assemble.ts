/**
 * Wires the components of one engine together, and starts none of them: the only place, with `engine.ts`, that
 * names concrete components.
 */
import { randomUUID } from 'node:crypto';
import { heapLimits } from '../base/heap-limits.ts';
import { nodeFetch } from '../base/http/node-fetch.ts';
import { createHttpTransport, type HttpTransport } from '../channels/http/http-transport.ts';
import { createLocalTransport } from '../channels/local/local-transport.ts';
import { createPullTransport, type PullTransport } from '../channels/pull/pull-transport.ts';
import { CredentialLeases } from '../channels/pull/workers/credential-leases.ts';
import type { Reload } from '../config/ceilings.ts';
import { packageAccess, type PackageAccess } from '../config/package-access.ts';
import type { SecretSource } from '../config/secrets.ts';
import type { Settings } from '../config/settings.ts';
import { prepareChecks } from '../engine/codec/prepare-checks.ts';
import type { DirectSinks } from '../engine/commit/write/outgoing.ts';
import type { Written } from '../engine/commit/write/write.ts';
import { bufferingOf, mayQueue } from '../engine/deployments/buffering.ts';
import { CeilingCheck, packageCeilings } from '../engine/deployments/ceiling-check.ts';
import { Deployer } from '../engine/deployments/deployer.ts';
import { FolderWatch } from '../engine/deployments/folder-watch.ts';
import { HoldWatch, type Released } from '../engine/deployments/hold/watch.ts';
import { inactivePackageCheck } from '../engine/deployments/inactive-packages.ts';
import { DeploymentRegistry } from '../engine/deployments/registry.ts';
import type { AddJob } from '../engine/intake/dead-letters.ts';
import { Intake, type IntakeOptions } from '../engine/intake/intake.ts';
import { linkWarnings } from '../engine/intake/notices/notice.ts';
import { StartCommands, type StartCommandOptions } from '../engine/intake/start-commands.ts';
import { FetchPlaces } from '../engine/intake/tenants/fetch-places.ts';
import type { Service } from '../engine/ports/service.ts';
import type { Transport } from '../engine/ports/transport.ts';
import type { RaisedIncident } from '../engine/ports/work-event.ts';
import { Relay } from '../engine/relay/relay.ts';
import { scheduleConflicts } from '../engine/runs/schedule-conflicts.ts';
import { createFollowUpLoop } from '../engine/scheduler/backfill-loop.ts';
import { BufferLoop } from '../engine/scheduler/buffer-loop.ts';
import { HealthWatch } from '../engine/scheduler/health-watch.ts';
import { createLostLockLoop } from '../engine/scheduler/lost-lock-loop.ts';
import { createNoticeLoop, type NoticeLoop } from '../engine/scheduler/notice-loop.ts';
import { OperationLoop } from '../engine/scheduler/operation-loop.ts';
import { createOutageGraceLoop } from '../engine/scheduler/outage-grace-loop.ts';
import { Retention } from '../engine/scheduler/retention.ts';
import { createScheduleLoop } from '../engine/scheduler/schedule-loop.ts';
import { SendLoop } from '../engine/scheduler/send-loop.ts';
import { SignalLoop } from '../engine/scheduler/signal-loop.ts';
import { createStalledSessionLoop } from '../engine/scheduler/stalled-session-loop.ts';
import { StartTimerLoop } from '../engine/scheduler/start-timer-loop.ts';
import { TimerLoop } from '../engine/scheduler/timer-loop.ts';
import { createVacuumLoop } from '../engine/scheduler/vacuum-loop.ts';
import { isDeploymentKnown, listLiveDeployments } from '../engine/store/deployments.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { migrations } from '../engine/store/migration-list.ts';
import { noteRefusedPackage, readOvertaken } from '../engine/store/refused-packages.ts';
import { createMetrics } from '../engine/telemetry/metrics.ts';
import type { Log, Meter } from '../engine/telemetry/observe.ts';
import type { Tracer } from '../engine/telemetry/tracer.ts';
import { WorkMetrics } from '../engine/telemetry/work-metrics.ts';
import { ChannelPaths } from './api/channel-paths.ts';
import type { EditorHost } from './api/editor/editor-host.ts';
import type { HttpServer } from './api/http/http-server.ts';
import { Identity } from './api/identity/identity.ts';
import { takeStep } from './api/rest/operations/take-step.ts';
import { ServiceCommands } from './api/service-commands.ts';
import type { Services } from './api/services.ts';
import { dismissRemovedWorkers } from './api/tenants/refuse-removed.ts';
import { createBackfills } from './backfills.ts';
import { bindTransports } from './bind-transports.ts';
import { brokerTransports } from './broker-transports.ts';
import { createHttpServer } from './create-http-server.ts';
import { deploymentCommands } from './deployment-commands.ts';
import type { EngineHost } from './processes/engine-host.ts';
import type { RegisteredFunction } from './registered-function.ts';
import { RegisteredWorker, type RegisteredWorkerOptions } from './registered-worker.ts';
import { runServices } from './run-services.ts';
import { SentJobs } from './sent-jobs.ts';
import { workGauges } from './work-gauges.ts';

export interface EngineDeps {
  readonly settings: Settings;
  readonly secrets: SecretSource;
  readonly functions: Readonly<Record<string, RegisteredFunction>>;
  readonly database: Database;
  readonly log: Log;
  readonly tracer: Tracer | null;
  readonly isReady: () => boolean;
  readonly host?: EngineHost | undefined;
  readonly heldSince?: Date | undefined;
  readonly editor?: EditorHost | undefined;
  readonly keySecret?: (() => string) | undefined;
  readonly simulation?: Simulation;
}

/** The simulator replaces the clock and everything outside the engine with these parts. */
export interface Simulation {
  readonly nowMs: () => number;
  readonly access: PackageAccess;
  readonly fetch: typeof fetch;
  readonly brokers: readonly Transport[];
  /** The worker id under which the simulator holds every lock. */
  readonly workerId: string;
}

/**
 * A background service starts in the order of its list. Its phase says when it stops: a `worker` while it can still report its
 * tasks, a `producer` of turns before the intake, and `housekeeping` after the last request. Within a phase the order is reversed.
 */
export interface BackgroundService {
  /** The log gives this name if the service fails to stop. */
  readonly name: string;
  readonly phase: 'worker' | 'producer' | 'housekeeping';
  /** This is null if the engine's settings do not need the service. */
  readonly service: Service | null;
  /** Under `--hold`, only the services with this flag start. */
  readonly runsWhenHeld?: true;
}

export interface Components {
  readonly identity: Identity;
  readonly registry: DeploymentRegistry;
  readonly intake: Intake;
  readonly background: readonly BackgroundService[];
  readonly deployer: Deployer;
  readonly registeredWorker: RegisteredWorker;
  readonly transports: readonly Transport[];
  readonly server: HttpServer;
  readonly services: Services;
  readonly pull: PullTransport;
}

/** The most registered functions that run at once. The value is a guess; they share one event loop. */
const registeredConcurrency = 16;

export function assemble(deps: EngineDeps): Components {
  const parts = assembleParts(deps);
  return { ...parts, server: createHttpServer(parts.services, {}, deps.editor) };
}

/** A scenario needs no routes, whose schemas take longer to build than it takes to run. */
export type Parts = Omit<Components, 'server'>;

export function assembleParts(deps: EngineDeps): Parts {
  const { settings, database, log, isReady, simulation } = deps;
  const metrics = createMetrics({ log, hasProcessMetrics: simulation === undefined });
  const { meter } = metrics;
  meter.gauge('sutra_database_statements', () => database.statementCount());
  observeWork(deps, meter, (incident) => noteIncident(incident, intake, loops));
  const health = new HealthWatch({ database, settings, meter, log });

  const paths = new ChannelPaths(() => services);
  const access = simulation?.access ?? packageAccess(settings, deps.secrets);
  const registry = createRegistry(deps, access, paths, () => transports);
  meter.gauge('sutra_deployments_heap_bytes', () => registry.heap.neededBytes);
  meter.gauge('sutra_deployments_heap_limit_bytes', () => heapLimits.deploymentBytes);
  const committed = (written: Written): void => wakeAfter(written, loops, pull.dispatcher);
  const intakeParts = { database, deployments: registry, settings, committed, meter, log };
  const timerDue = (): void => loops.timerLoop.noticeDue(0);
  const intake = createIntake(deps, { ...intakeParts, timerDue }, () => sinks);
  const replicaId = randomUUID();
  const pullParts = { calls: intake.tasks, serviceList: registry.services, replicaId };
  const isClogged = (): boolean => health.isClogged('external_task');
  const pull = createPullTransport({ isClogged, ...intakeParts, ...pullParts });
  const { http, transports } = createTransports(deps, access, intake, registry, pull, meter);
  const sinks = directSinks(transports);
  const loops = createLoops(deps, { intake, registry, transports, pull }, meter, health);
  const { relay, startTimerLoop, signals } = loops;
  const wakeTimers = (): void => startTimerLoop.wake();
  const deployer = createDeployer(deps, access, registry, transports, paths, wakeTimers);
  const scheduleLoop = createScheduleLoop({ fire: (id) => services.schedules.fire(id), ...intakeParts });
  const addJob: AddJob = (job) => new SentJobs(services).add(job);
  const repairParts = { database, registry, deployer, watch: loops.holds, access, log };
  const services: Services = {
    settings,
    database,
    identity: createIdentity(deps, registry),
    policies: new ServiceCommands({ database, registry, log }),
    ...workerServices(deps, pull, meter),
    ...intakeServices(intake, { database, registry, wakeTimers, wakeSignals: () => signals.wake() }, addJob),
    operations: { wake: () => operations.wake() },
    ...runServices(deps, { registry, deployer, intake, pull, scheduleLoop }),
    deployments: deploymentCommands({ ...repairParts, wakeBackfills: () => backfills.wake() }),
    relay,
    httpChannel: http.intake,
    transports,
    metrics,
    readings: [pull.backlog, health.reading, ...workGauges(database, registry, meter)],
    siblings: deps.host?.siblings,
    log,
    isReady,
    heldSince: deps.heldSince,
  };
  const operations = new OperationLoop({ ...services, takeStep: (row) => takeStep(services, row) });
  const backfills = createBackfills(services);
  const workerParts = { tasks: pull.tasks, deployments: registry };
  const registeredWorker = createRegisteredWorker(deps, workerParts, replicaId);
  const { identity } = services;
  const parts = { identity, registry, intake, deployer, registeredWorker, transports, services, pull };
  const woken = { ...loops, scheduleLoop, operations, backfills };
  return { ...parts, background: backgroundServices(parts, woken, health) };
}

/** An incident is also an event of its instance, and the relay raises some without a turn. */
function noteIncident({ instanceId }: RaisedIncident, intake: Intake, loops: Loops): void {
  if (instanceId !== null) intake.followers.changed(instanceId);
  loops.notices.wake();
}

function observeWork(
  { database, log }: EngineDeps,
  meter: Meter,
  raised: (incident: RaisedIncident) => void,
): void {
  const metrics = new WorkMetrics(meter, log);
  database.observeRefusedWrites?.((reason) =>
    meter.add('sutra_database_refused_writes_total', 1, { reason }),
  );
  database.observeWork?.((event) => {
    metrics.observe(event);
    if (event.kind === 'incidentRaised') raised(event.incident);
  });
}

/** This list is all that `engine.ts` knows of the loops, so no loop can be started and never stopped. */
function backgroundServices(
  { services, intake, pull, deployer, registeredWorker }: Omit<Parts, 'background'>,
  woken: Loops & Record<'scheduleLoop' | 'operations' | 'backfills', Service>,
  health: HealthWatch,
): BackgroundService[] {
  const { settings, database, log } = services;
  const { meter } = services.metrics;
  const lostLocks = createLostLockLoop({
    settle: (taskId) => pull.tasks.settleLostLock(taskId),
    isClogged: () => health.isClogged('external_task'),
    database,
    meter,
    log,
  });
  const outageGrace = createOutageGraceLoop(database, settings.externalTask.outageGraceMs, log);
  return [
    // This starts first, because the others may judge locks.
    { name: 'outage-grace', phase: 'housekeeping', service: outageGrace },
    // This starts before the buffer, whose messages it may have to keep.
    { name: 'holds', phase: 'producer', service: woken.holds },
    { name: 'relay', phase: 'producer', service: woken.relay },
    { name: 'clock', phase: 'producer', service: woken.timerLoop },
    { name: 'start-clock', phase: 'producer', service: woken.startTimerLoop },
    { name: 'schedules', phase: 'producer', service: woken.scheduleLoop },
    { name: 'notices', phase: 'producer', service: woken.notices },
    { name: 'signals', phase: 'producer', service: woken.signals },
    { name: 'buffer', phase: 'producer', service: woken.bufferLoop },
    { name: 'send-queue', phase: 'producer', service: createSendLoop(services, intake) },
    { name: 'waiting-messages', phase: 'producer', service: intake.queued.loop },
    { name: 'lost-locks', phase: 'producer', service: lostLocks },
    {
      name: 'stalled-sessions',
      phase: 'housekeeping',
      service: createStalledSessionLoop(database, log),
      runsWhenHeld: true,
    },
    { name: 'folder-watch', phase: 'producer', service: folderWatch(services, deployer) },
    { name: 'registered-worker', phase: 'worker', service: registeredWorker },
    { name: 'retention', phase: 'housekeeping', service: new Retention({ database, settings, log }) },
    { name: 'backfills', phase: 'producer', service: woken.backfills, runsWhenHeld: true },
    {
      name: 'follow-ups',
      phase: 'producer',
      service: createFollowUpLoop(services.database, migrations, services.log),
      runsWhenHeld: true,
    },
    { name: 'operations', phase: 'producer', service: woken.operations, runsWhenHeld: true },
    { name: 'database-health', phase: 'housekeeping', service: woken.health, runsWhenHeld: true },
    {
      name: 'vacuum',
      phase: 'housekeeping',
      service: createVacuumLoop({ database, log }),
      runsWhenHeld: true,
    },
  ];
}

function createIdentity(
  { settings, database, secrets, log }: EngineDeps,
  registry: DeploymentRegistry,
): Identity {
  const liveTenants = (): string[] => registry.live().map(({ model }) => model.identity.tenant);
  const identity = new Identity({ settings, database, fetch: proxiedFetch(secrets), log, liveTenants });
  registry.removed.onChange(() => dismissRemovedWorkers(registry.removed, identity.authenticator));
  return identity;
}

function createTransports(
  deps: EngineDeps,
  access: PackageAccess,
  { queued: inbound }: Intake,
  registry: DeploymentRegistry,
  pull: PullTransport,
  meter: Meter,
): {
  readonly http: HttpTransport;
  readonly transports: readonly Transport[];
} {
  const { settings, database, log, simulation } = deps;
  const http = httpTransport(deps, access, meter);
  // A stream would stay on this side after its host name has moved to the other.
  registry.removed.onChange((hasSplit) => hasSplit && void pull.streams.moveAll());
  const isActive = (id: string): boolean => registry.isSettledActive(id);
  const brokers =
    simulation?.brokers ?? brokerTransports(settings, { inbound, isActive, access, database, meter, log });
  return { http, transports: [http.transport, pull.transport, createLocalTransport(), ...brokers] };
}

function createIntake(
  { tracer, simulation, keySecret }: EngineDeps,
  parts: IntakeOptions,
  sinks: () => DirectSinks,
): Intake {
  if (simulation === undefined) return new Intake({ ...parts, tracer, sinks, keySecret });
  // A simulation has no jitter, so that it is repeatable. Tasks pass the outbox, where a scenario sees what was sent.
  return new Intake({ ...parts, nowMs: simulation.nowMs, random: () => 0.5, hasRisingIds: true });
}

/** A commit wakes these loops when it has written rows for them. Only `health` goes by the clock alone. */
interface Loops {
  readonly relay: Relay;
  readonly timerLoop: TimerLoop;
  readonly startTimerLoop: StartTimerLoop;
  readonly signals: SignalLoop;
  readonly bufferLoop: BufferLoop;
  readonly notices: NoticeLoop;
  readonly holds: HoldWatch;
  readonly health: Service;
}

function createLoops(
  { settings, database, tracer, log }: EngineDeps,
  { intake, registry, transports, pull }: Pick<Components, 'intake' | 'registry' | 'transports' | 'pull'>,
  meter: Meter,
  health: HealthWatch,
): Loops {
  const isInUse = (): boolean =>
    settings.compat.camunda8 || bufferingOf(registry.live()).size > 0 || mayQueue(registry.live());
  const loops: Loops = {
    relay: new Relay({
      database,
      transports,
      loopback: intake,
      secrets: intake.tasks.secrets,
      settings: settings.outbox,
      isClogged: () => health.isClogged('outbox'),
      onGateFreed: (gate) => pull.dispatcher.services.withdrawn(gate),
      tracer,
      meter,
      log,
    }),
    timerLoop: new TimerLoop({
      database,
      timers: intake,
      meter,
      log,
      isClogged: () => health.isClogged('timer'),
    }),
    startTimerLoop: new StartTimerLoop({ database, starts: intake.starts, meter, log }),
    signals: new SignalLoop({ database, signals: intake.starts, meter, log }),
    bufferLoop: new BufferLoop({ database, buffer: intake.buffer, isInUse, meter, log }),
    notices: createNoticeLoop({
      send: (sender) => intake.notices.send(sender, (transport) => loops.relay.wake(new Set([transport]))),
      isInUse: () => intake.notices.isInUse(),
      database,
      meter,
      log,
    }),
    holds: new HoldWatch({ database, registry, log, released: (work) => wakeReleased(work, loops, pull) }),
    health: health.loop,
  };
  return loops;
}

function createSendLoop(services: Services, { sent, deadLetters }: Intake): Service {
  const { database, metrics, log } = services;
  return new SendLoop({
    takers: { message: sent, job: new SentJobs(services) },
    giveUp: (row, refusal) => deadLetters.keepSent(row, refusal),
    meter: metrics.meter,
    database,
    log,
  });
}

function wakeAfter(written: Written, loops: Loops, dispatcher: PullTransport['dispatcher']): void {
  if (written.transports.size > 0) loops.relay.wake(written.transports);
  if (written.earliestTimerMs !== null) loops.timerLoop.noticeDue(written.earliestTimerMs);
  if (written.fetchable.size > 0) dispatcher.parked(written.fetchable);
  for (const origin of written.withdrawnFrom) dispatcher.services.withdrawn(origin);
  if (written.hasSignals) loops.signals.wake();
  if (written.hasBufferChecks) loops.bufferLoop.wake();
}

function wakeReleased({ tasks, transports }: Released, loops: Loops, { dispatcher }: PullTransport): void {
  loops.timerLoop.noticeDue(0);
  if (transports.size > 0) loops.relay.wake(transports);
  if (tasks.size > 0) dispatcher.parked(tasks);
}

function createRegisteredWorker(
  { functions, log, simulation }: EngineDeps,
  engine: Pick<RegisteredWorkerOptions, 'tasks' | 'deployments'>,
  replicaId: string,
): RegisteredWorker {
  return new RegisteredWorker({
    ...engine,
    functions,
    workerId: simulation?.workerId ?? `registered-${replicaId}`,
    concurrency: registeredConcurrency,
    log,
  });
}

/** A `fetch` that uses the proxy which the engine's environment names. */
function proxiedFetch(secrets: SecretSource, client?: Parameters<typeof nodeFetch>[1]): typeof fetch {
  return nodeFetch((name) => {
    const found = secrets.resolve(`env:${name}`);
    return found.ok ? found.secret : undefined;
  }, client);
}

function intakeServices(
  intake: Intake,
  starts: Omit<StartCommandOptions, 'starts' | 'contents' | 'rate'>,
  addJob: AddJob,
): Pick<
  Services,
  | 'instances'
  | 'starts'
  | 'secrets'
  | 'reruns'
  | 'requests'
  | 'deadLetters'
  | 'buffer'
  | 'erasure'
  | 'inbound'
  | 'rate'
  | 'followers'
> {
  return {
    followers: intake.followers,
    instances: intake.commands,
    secrets: intake.tasks.secrets,
    reruns: intake.reruns,
    requests: intake.requests,
    starts: new StartCommands({
      starts: intake.starts,
      contents: intake.contents,
      rate: intake.rate,
      ...starts,
    }),
    deadLetters: {
      replay: (id, correction, actor) => intake.deadLetters.replay(id, correction, actor, addJob),
      discard: (id) => intake.deadLetters.discard(id),
    },
    buffer: intake.buffer,
    erasure: intake.erasure,
    inbound: intake,
    rate: intake.rate,
  };
}

function workerServices(
  { settings, secrets, log, host }: EngineDeps,
  { tasks, workers, presence, backlog, streams, dispatcher, ceilingUse }: PullTransport,
  meter: Meter,
): Pick<
  Services,
  | 'tasks'
  | 'workers'
  | 'presence'
  | 'backlog'
  | 'streams'
  | 'credentials'
  | 'ceilingUse'
  | 'lastReload'
  | 'fetchPlaces'
> {
  const handles = settings.credentials.handles;
  const credentials = new CredentialLeases({ tasks, dispatcher, handles, secrets, log });
  const lastReload = (): Reload | null => host?.live.lastReload ?? null;
  const limit = settings.tenants.waitingFetches;
  const fetchPlaces = limit ? new FetchPlaces(limit, meter) : null;
  return { tasks, workers, presence, backlog, streams, credentials, ceilingUse, lastReload, fetchPlaces };
}

function directSinks(transports: readonly Transport[]): DirectSinks {
  return new Map(
    transports.flatMap(({ name, sink }) => (sink?.kind === 'transactional' ? [[name, sink] as const] : [])),
  );
}

function createRegistry(
  { settings, functions, database, log, host, simulation }: EngineDeps,
  access: PackageAccess,
  paths: ChannelPaths,
  transports: () => readonly Transport[],
): DeploymentRegistry {
  const registeredNames = Object.keys(functions);
  const ceilings = new CeilingCheck(database, settings, log);
  host?.live.onReload(({ changed }) => changed.length > 0 && ceilings.checkAgain());
  return new DeploymentRegistry({
    database,
    pollIntervalMs: settings.deployments.pollIntervalMs,
    isHeld: host?.isHeld === true,
    log,
    readVariable: simulation ? undefined : (owner, name) => access.secret(owner, `env:${name}`),
    prepare: (deployments) => ceilings.check(deployments),
    prepareChecks: (model) =>
      prepareChecks(model, (reason) =>
        log.warn('codec.not-prepared', { deploymentId: model.deploymentId, reason }),
      ),
    changed: (deployments, services) => {
      bindTransports(transports(), deployments, registeredNames, services);
      paths.log(deployments);
    },
  });
}

function createDeployer(
  { settings, functions, database, log }: EngineDeps,
  access: PackageAccess,
  registry: DeploymentRegistry,
  transports: readonly Transport[],
  paths: ChannelPaths,
  activated: () => void,
): Deployer {
  return new Deployer({
    database,
    registry,
    ceilings: packageCeilings(settings),
    retention: settings.instance,
    access,
    transports,
    registeredNames: new Set(Object.keys(functions)),
    scheduleConflicts: (replaced, next) => scheduleConflicts(database, settings.feel, replaced, next),
    addressWarnings: (model) => [...paths.warnings(model), ...linkWarnings(model, settings.console.url)],
    activated,
    log,
  });
}

function httpTransport(
  { settings, secrets, log, simulation }: EngineDeps,
  access: PackageAccess,
  meter: Services['metrics']['meter'],
): HttpTransport {
  return createHttpTransport({
    get maxHoldMs() {
      return settings.http.maxHoldMs;
    },
    maxPayloadBytes: settings.codec.maxPayloadBytes,
    log,
    meter,
    access,
    fetch: simulation?.fetch ?? proxiedFetch(secrets),
    fetchWith: simulation ? undefined : (secureContext) => proxiedFetch(secrets, { secureContext }),
  });
}

function folderWatch(
  { settings, database, deployments, log }: Services,
  deployer: Deployer,
): FolderWatch | null {
  const { dir, pollIntervalMs, accepted } = settings.deployments;
  if (dir === null) return null;
  return new FolderWatch({
    dir,
    pollIntervalMs,
    deployer,
    accepted,
    hasLiveDeployments: async () => (await listLiveDeployments(database)).length > 0,
    isKnown: (id) => isDeploymentKnown(database, id),
    noteRefused: (tenant, module, id) => noteRefusedPackage(database, tenant, module, id),
    isOvertaken: async (id) => (await readOvertaken(database, id)).isOvertaken,
    afterPoll: inactivePackageCheck(database, () => deployments.live(), log),
    log,
  });
}
