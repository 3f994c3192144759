/** Liveness, readiness, and the state of connections to brokers. */
import { EngineError } from '../../../../base/engine-error.ts';
import { within } from '../../../../base/within.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { probeDatabase } from '../../../../engine/store/queries/deployments.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

/** An orchestrator asks every few seconds and gives up soon; a database that takes longer is not ready. */
const PROBE_LIMIT_MS = 2_000;

const connectionsRoute = defineRoute({
  method: 'GET',
  path: '/sutra/connections',
  grant: 'read',
  operationId: 'listConnections',
  tag: 'health',
  summary: "This replica's connections to brokers and folders, one for each channel and direction.",
  answers: { 200: jsonDoc('The connections.', 'ConnectionList') },
  handle: ({ scope }, { transports }) => {
    const connections = transports
      .flatMap((transport) => transport.connections?.() ?? [])
      .filter((connection) => isInScope(scope, connection));
    return Promise.resolve(jsonAnswer(200, { connections }));
  },
});

export function healthRoutes(
  deps: Pick<Services, 'database' | 'isReady' | 'transports'>,
): readonly RestRoute[] {
  const probe = new DatabaseProbe(deps.database);
  return [
    defineRoute({
      method: 'GET',
      path: '/sutra/health/live',
      isHot: true,
      grant: 'public',
      operationId: 'getLive',
      tag: 'health',
      summary: 'Does the process run? Asks nothing of the database.',
      answers: { 200: jsonDoc('It runs.', 'Live') },
      handle: () => Promise.resolve(jsonAnswer(200, { status: 'live' })),
    }),
    defineRoute({
      method: 'GET',
      path: '/sutra/health/ready',
      isHot: true,
      grant: 'public',
      operationId: 'getReady',
      tag: 'health',
      summary: 'Can this replica take work now? Checks that the database answers and takes writes.',
      answers: { 200: jsonDoc('It can.', 'Ready') },
      codes: ['SUTRA.HEALTH.NOT_READY'],
      handle: async () => {
        if (!deps.isReady()) throw notReady('starting-or-stopping', 'this replica is starting or stopping');
        for (const transport of deps.transports) {
          const { isUp, detail } = transport.health();
          if (!isUp)
            throw notReady(
              'transport',
              `the ${transport.name} transport is down: ${detail ?? 'no reason given'}`,
            );
        }
        const problem = await probe.problem(PROBE_LIMIT_MS);
        if (problem !== null) throw notReady('database', problem);
        const degraded = deps.transports
          .filter((transport) => transport.connections?.().some(({ state }) => state === 'down'))
          .map(({ name }) => name);
        const more = degraded.length === 0 ? {} : { degraded };
        return jsonAnswer(200, { status: 'ready', database: deps.database.kind, ...more });
      },
    }),
    connectionsRoute,
  ];
}

function notReady(reason: string, message: string): EngineError {
  return new EngineError('SUTRA.HEALTH.NOT_READY', message, { attributes: { reason } });
}

/** One probe at a time, however often readiness is asked: a database that hangs must not collect probes. */
class DatabaseProbe {
  readonly #database: Database;
  #running: Promise<string | null> | null = null;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Why the database cannot take work, or null. */
  problem(limitMs: number): Promise<string | null> {
    this.#running ??= probeDatabase(this.#database)
      .then(
        () => null,
        // A coded error names no host and no role, and this route is public.
        (error: unknown) => (error instanceof EngineError ? error.message : 'the database refused the probe'),
      )
      .finally(() => {
        this.#running = null;
      });
    return within(limitMs, this.#running, `the database did not answer within ${String(limitMs)} ms`);
  }
}
