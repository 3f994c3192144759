/**
 * Assembles the engine of a scenario or a test like a real one, but starts no loop. `VirtualClock` runs each pass, so every run
 * takes the same course.
 *
 * Messages come in through the real HTTP intake and inbound path, and are refused as in production. Deliveries leave through the
 * relay's own passes and the real sink, which calls the given `fetch`.
 */
import { RUNNING_SYSTEM_CODES } from '../../base/operate/acceptable.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import { secretSource } from '../../config/secrets.ts';
import type { Settings } from '../../config/settings.ts';
import type { PackageFile } from '../../definitions/model/package-model.ts';
import { CONDITION_NULL, EXPRESSION_FAILED, NAME_MISSING } from '../../engine/commit/log-warnings.ts';
import type { InboundPort } from '../../engine/ports/transport.ts';
import type { EmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { createLog, withLevel } from '../../engine/telemetry/log.ts';
import { silentLog, silentMeter, type Log } from '../../engine/telemetry/observe.ts';
import { assembleParts, type Parts } from '../assemble.ts';
import type { RegisteredFunction } from '../registered-function.ts';
import { scriptedBrokers } from './scripted-brokers.ts';
import { VirtualClock, WORKER_ID, type VirtualClockOptions } from './virtual-clock.ts';

export interface ScenarioEngineOptions extends Pick<
  VirtualClockOptions,
  'workers' | 'report' | 'moved' | 'maxRounds'
> {
  /** The database must be empty and migrated. */
  readonly database: EmbeddedDatabase;
  readonly settings: Settings;
  /** A package that names another function is refused. The engine calls none of them by itself. */
  readonly functions: Readonly<Record<string, RegisteredFunction>>;
  readonly fetch: typeof fetch;
  /** This function wraps the engine's own inbound path. */
  readonly inbound: (engine: InboundPort) => InboundPort;
}

/** Every reference to a secret resolves to this in a scenario, so authentication passes without real secrets. */
export const SCENARIO_SECRET = 'scenario';

/** Nothing leaves a scenario, so every secret and destination is allowed. */
const access: PackageAccess = {
  secret: () => ({ ok: true, secret: SCENARIO_SECRET }),
  handleProblem: () => null,
  destinationRefusal: () => null,
};

/** After one of these log events a request gets only SUTRA.INTERNAL, so the cause must be printed. */
const INTERNAL_ERRORS: readonly string[] = ['http.internal-error', 'turn-failed'];

/** A test can pass although a null has chosen the wrong branch or taken the place of a value. */
const NULL_WARNINGS: readonly string[] = [NAME_MISSING, CONDITION_NULL, EXPRESSION_FAILED];

const authorsLog: Log = {
  ...silentLog,
  warn: (event, fields) => {
    if (NULL_WARNINGS.includes(event)) createLog(process.stderr).warn(event, fields);
  },
  error: (event, fields) => {
    if (INTERNAL_ERRORS.includes(event)) createLog(process.stderr).error(event, fields);
  },
};

/** The scenario's clock releases held requests, so the limit in real time is longer than any run. */
const HOLD_MS = 86_400_000;

export class ScenarioEngine {
  readonly parts: Parts;
  readonly clock: VirtualClock;
  readonly #options: ScenarioEngineOptions;

  constructor(options: ScenarioEngineOptions) {
    const { database, settings, functions, fetch } = options;
    const { maxPayloadBytes } = settings.codec;
    const network = { maxPayloadBytes, access, fetch, meter: silentMeter, log: silentLog };
    this.#options = options;
    this.parts = assembleParts({
      settings: { ...settings, http: { ...settings.http, maxHoldMs: HOLD_MS, tls: null } },
      secrets: secretSource({}),
      functions,
      database,
      log: withLevel(authorsLog, settings.log.level),
      tracer: null,
      isReady: () => true,
      simulation: {
        nowMs: () => this.clock.nowMs,
        workerId: WORKER_ID,
        access,
        fetch,
        brokers: scriptedBrokers(network),
      },
    });
    this.clock = new VirtualClock({ ...options, parts: this.parts });
  }

  async start(atMs: number): Promise<void> {
    const { intake, transports } = this.parts;
    await this.clock.set(atMs);
    await intake.start();
    const inbound = this.#options.inbound(intake);
    // A scenario sends one message at a time, so there is always room.
    const port = { deliver: inbound.deliver.bind(inbound), admit: () => {} };
    for (const { source } of transports) source?.open(port);
  }

  async stop(): Promise<void> {
    const { intake, transports, registry } = this.parts;
    await intake.stop();
    for (const transport of transports) await transport.stop();
    await registry.stop();
  }

  /** @throws EngineError SUTRA.DEPLOYMENT.INVALID and the other refusals of a deployment. */
  async deploy(files: readonly PackageFile[], folderName: string): Promise<void> {
    await this.parts.services.deployments.deploy(files, folderName, null, null, {
      accepted: RUNNING_SYSTEM_CODES,
    });
  }
}
