/**
 * A whole engine in this process. Start order: database, migrations, encryption keys, deployments, transports, intake, relay and timers,
 * HTTP. Stop order is the reverse, so that nothing is taken in that could not be finished.
 */
import { EngineError } from '../base/engine-error.ts';
import { useStrictLimits } from '../base/heap-limits.ts';
import { isLoopback } from '../base/http/loopback.ts';
import { checkFields } from '../config/check-fields.ts';
import { processEnvironment } from '../config/load.ts';
import type { SecretSource } from '../config/secrets.ts';
import type { Settings } from '../config/settings.ts';
import { DEPLOYMENTS_CHANGED } from '../engine/deployments/deployer.ts';
import type { Service } from '../engine/ports/service.ts';
import type { Transport } from '../engine/ports/transport.ts';
import { createHeartbeatLoop } from '../engine/scheduler/heartbeat-loop.ts';
import { withServerReason } from '../engine/store/driver/connection-errors.ts';
import type { Database } from '../engine/store/driver/database.ts';
import type { DatabasePassword } from '../engine/store/driver/login/pg-login.ts';
import { Keyring } from '../engine/store/encryption/keyring.ts';
import { readFormat } from '../engine/store/format/format.ts';
import { migrate } from '../engine/store/migrate.ts';
import { openDatabase } from '../engine/store/open-database.ts';
import { createLog, withLevel } from '../engine/telemetry/log.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { openTracer } from '../engine/telemetry/open-tracer.ts';
import type { Tracer } from '../engine/telemetry/tracer.ts';
import type { EditorHost } from './api/editor/editor-host.ts';
import type { RequestHandler } from './api/http/mount.ts';
import { assemble, type BackgroundService, type Components } from './assemble.ts';
import { beginHold, createHoldWatch, requireSameHold } from './hold.ts';
import { Lifecycle, type ShutdownReport, type ShutdownStep } from './lifecycle.ts';
import type { EngineHost } from './processes/engine-host.ts';
import type { RegisteredFunction } from './registered-function.ts';
import { requireCurrentSequences, restoreMissingGuards } from './start-checks.ts';

export interface EngineOptions {
  /** The settings from `loadSettings`. A copy with other values must have exactly the same fields. */
  readonly settings: Settings;
  /** Resolves the `env:` and `secret:` references of channels and of the database. */
  readonly secrets: SecretSource;
  /** In-process workers for `implementation="registered:<name>"`. */
  readonly registered?: Readonly<Record<string, RegisteredFunction>>;
  /** Default: JSON lines on standard error. */
  readonly log?: Log;
  /** An open database, used instead of opening the one of the settings. It is closed with the engine. */
  readonly database?: Database;
  /** Gives the password for each new connection to the database, such as an IAM token. Default: that of the settings. */
  readonly databasePassword?: DatabasePassword;
  /** If this is false, the engine opens no port and is reached only through its `handler`. Default: true. */
  readonly listen?: boolean;
  /** Only `sutra serve` passes a host. */
  readonly host?: EngineHost;
  /** Only `sutra dev` passes this. */
  readonly editor?: EditorHost;
}

export interface RunningEngine {
  /** With `listen: false` the port is 0 and the URL is empty. */
  readonly port: number;
  readonly url: string;
  readonly database: Database;
  readonly lifecycle: Lifecycle;
  /** Stops in order and resolves when nothing is left running. */
  stop(reason?: string): Promise<ShutdownReport>;
  /**
   * The engine's whole HTTP API and its console, for a server of your own.
   * @param prefix such as `/workflow`
   * @throws EngineError SUTRA.CONFIG.AUTH_MODE_MISSING unless `sutra.auth.mode` is set
   */
  handler(prefix?: string): RequestHandler;
}

/** An open engine must be somebody's decision. `loadSettings` cannot check that, because most commands listen nowhere. */
function requireAuthMode({ auth }: Settings, exposure: string): void {
  if (auth.mode !== null) return;
  const message =
    `${exposure}, and sutra.auth.mode (SUTRA_AUTH_MODE) is not set: set it to required (docs/security.md), ` +
    'or to off if everybody who can reach the engine may read and change all work';
  throw new EngineError('SUTRA.CONFIG.AUTH_MODE_MISSING', message);
}

/**
 * Opens the database, migrates it, deploys the watched folder and serves.
 * @throws EngineError when any part cannot start; what was started is stopped again.
 */
export async function startEngine(options: EngineOptions): Promise<RunningEngine> {
  checkFields(options.settings);
  const { host } = options.settings.http;
  if (options.listen !== false && !isLoopback(host))
    requireAuthMode(options.settings, `other machines can reach the host ${host}`);
  const log = withLevel(options.log ?? createLog(), options.settings.log.level);
  const { datasource, dataDir } = options.settings;
  const { secrets, databasePassword } = options;
  const database =
    options.database ?? (await openDatabase({ dataDir, log, secrets, databasePassword, ...datasource }));
  let keyring: Keyring;
  try {
    await migrate(database, { log });
    await readFormat(database);
    keyring = new Keyring(database, options.settings.encryption.keys, log);
    await keyring.load();
    await requireCurrentSequences(database);
    await restoreMissingGuards(database, log);
  } catch (error) {
    await database.close();
    throw withServerReason(error);
  }
  return startParts(options, database, keyring, log);
}

async function startParts(
  options: EngineOptions,
  database: Database,
  keyring: Keyring,
  log: Log,
): Promise<RunningEngine> {
  const { settings, secrets, registered: functions = {}, host, editor } = options;
  if (settings.limits.isStrict) useStrictLimits();
  const isHeld = host?.isHeld === true;
  let isStarted = false;
  const isReady = (): boolean => isStarted && !lifecycle.isStopping;
  let components: Components;
  let tracer: Tracer | null;
  try {
    await requireSameHold(database, isHeld, log);
    const heldSince = isHeld ? await beginHold(database, log) : undefined;
    tracer = await openTracer(processEnvironment(), log);
    const given = { settings, secrets, functions, host, editor, keySecret: () => keyring.keySecret() };
    components = assemble({ ...given, database, tracer, log, isReady, heldSince });
  } catch (error) {
    await database.close();
    throw error;
  }
  const heartbeat = createHeartbeatLoop(
    database,
    isHeld,
    () => void lifecycle.shutdown('format unknown'),
    log,
  );
  const holdWatch = createHoldWatch(database, () => void lifecycle.shutdown('hold broken'), log);
  const lifecycle: Lifecycle = new Lifecycle({
    log,
    steps: stopSteps(components, { heartbeat, holdWatch }, database, tracer),
  });
  try {
    await heartbeat.start();
    // Of two replicas that start together, at least one now sees the other.
    await requireSameHold(database, isHeld, log);
    if (isHeld) await holdWatch.start();
    await start(components, database, isHeld);
    const port = options.listen === false ? 0 : await components.server.start();
    isStarted = true;
    const url =
      port === 0
        ? ''
        : `${settings.http.tls ? 'https' : 'http'}://${urlHost(settings.http.host)}:${String(port)}`;
    const page = !settings.console.isEnabled || url === '' ? null : `${url}/console`;
    log.info('ready', { url, console: page, database: database.kind });
    const handler = (prefix = ''): RequestHandler => {
      requireAuthMode(settings, 'the engine is mounted in an application');
      return components.server.handler(prefix);
    };
    return { port, url, database, lifecycle, handler, stop: (reason = 'stop') => lifecycle.shutdown(reason) };
  } catch (error) {
    await lifecycle.shutdown('start failed');
    throw withServerReason(error);
  }
}

async function start(components: Components, database: Database, isHeld: boolean): Promise<void> {
  const { registry, intake } = components;
  // Only the transports of brokers and folders have connections.
  const transports = components.transports.filter((each) => !isHeld || each.connections === undefined);
  const background = components.background.filter((each) => !isHeld || each.runsWhenHeld === true);
  await components.identity.start();
  await registry.start();
  await components.deployer.migrateStores();
  await database.listen(DEPLOYMENTS_CHANGED, () => registry.notify());
  for (const service of [...transports, intake]) await service.start();
  for (const { service } of background) await service?.start();
  for (const { source } of transports) source?.open(intake);
}

function stopSteps(
  components: Components,
  { heartbeat, holdWatch }: Record<'heartbeat' | 'holdWatch', Service>,
  database: Database,
  tracer: Tracer | null,
): ShutdownStep[] {
  const { registry, transports, intake, background, server } = components;
  const each = (act: (transport: Transport) => Promise<void> | undefined) => async (): Promise<void> => {
    for (const transport of transports) await act(transport);
  };
  const stepsOf = (phase: BackgroundService['phase']): ShutdownStep[] =>
    background
      .filter((row) => row.phase === phase)
      .reverse()
      .map(({ name, service }) => ({ name, run: () => service?.stop() }));
  return [
    { name: 'stop-accepting', run: () => server.stopAccepting() },
    ...stepsOf('worker'),
    { name: 'waiting-fetches', run: each(({ source }) => source?.drain()) },
    ...stepsOf('producer'),
    { name: 'intake', run: () => intake.stop() },
    { name: 'requests', run: () => server.drained() },
    { name: 'transports', run: each((transport) => transport.stop()) },
    ...stepsOf('housekeeping'),
    { name: 'registry', run: () => registry.stop() },
    { name: 'sockets', run: () => server.close() },
    { name: 'identity', run: () => components.identity.stop() },
    { name: 'hold-watch', run: () => holdWatch.stop() },
    { name: 'heartbeat', run: () => heartbeat.stop() },
    { name: 'database', run: () => database.close() },
    { name: 'traces', run: () => tracer?.stop() },
  ];
}

function urlHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
