/** Liveness, readiness, the hold, a split, and the state of connections to brokers. */
import { EngineError } from '../../../../base/engine-error.ts';
import { within } from '../../../../base/within.ts';
import { withPublicKey } from '../../../../engine/core/keys/public-key.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import type { ProcessReports } from '../../../../engine/ports/siblings.ts';
import { isFenced } from '../../../../engine/store/driver/connection-errors.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import { probeDatabase } from '../../../../engine/store/queries/deployments.ts';
import { readOverdue, readRepeats } from '../../../../engine/store/queries/overdue.ts';
import { tenantsOf } from '../../../../engine/store/queries/scope.ts';
import { readLatestSplit, splitView } from '../../../../engine/store/split/splits.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import { accessOf } from '../operations/routes.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

/** A database that takes longer than this counts as not ready, because an orchestrator's probe soon times out. */
const PROBE_LIMIT_MS = 2_000;

const connectionsRoute = defineRoute({
  method: 'GET',
  path: '/sutra/connections',
  concerns: about.nothing,
  showsNoPayloads: true,
  grant: 'read',
  operationId: 'listConnections',
  tag: 'health',
  summary: "This replica's connections to brokers and folders, one for each channel and direction.",
  answers: { 200: jsonDoc('The connections.', 'ConnectionList') },
  handle: ({ scope }, { transports, heldSince }) => {
    // A held engine opens none, and they would seem to be connecting.
    const connections = (heldSince === undefined ? transports : [])
      .flatMap((transport) => transport.connections?.() ?? [])
      .filter((connection) => isInScope(scope, connection));
    return Promise.resolve(jsonAnswer(200, { connections }));
  },
});

const holdRoute = defineRoute({
  method: 'GET',
  path: '/sutra/hold',
  concerns: about.nothing,
  showsNoPayloads: true,
  grant: 'read',
  operationId: 'getHold',
  tag: 'health',
  summary:
    'Whether the engine was started with `--hold`, and what it will do at once when it starts without.',
  answers: { 200: jsonDoc('The hold.', 'Hold') },
  handle: async (call, { database, heldSince: since }) => {
    if (since === undefined) return jsonAnswer(200, { isHeld: false });
    const overdue = await readOverdue(database, accessOf(call), since);
    const { count, items } = await readRepeats(database, call.scope);
    return jsonAnswer(200, {
      isHeld: true,
      since,
      ...overdue,
      repeats: { count, items: items.map(withPublicKey) },
    });
  },
});

const splitRoute = defineRoute({
  method: 'GET',
  path: '/sutra/split',
  concerns: about.nothing,
  showsNoPayloads: true,
  grant: 'read',
  operationId: 'getSplit',
  tag: 'health',
  summary: 'Where the split that is under way stands on this database, or how the last one has ended.',
  answers: { 200: jsonDoc('The split, or null if there has been none.', 'SplitStatus') },
  handle: async ({ scope }, { database }) => {
    const split = await readLatestSplit(database);
    if (split === null) return jsonAnswer(200, { split });
    const moving = split.moving.filter((tenant) => tenantsOf(scope)?.includes(tenant) ?? true);
    return jsonAnswer(200, { split: splitView({ ...split, moving }) });
  },
});

type Readiness = ProcessReports['readiness'];
type Deps = Pick<Services, 'database' | 'isReady' | 'transports' | 'siblings'>;

export function healthRoutes(deps: Deps): readonly RestRoute[] {
  const { siblings } = deps;
  const probe = new DatabaseProbe(deps.database);
  siblings?.answer('readiness', () => readinessOf(deps, probe));
  return [
    defineRoute({
      method: 'GET',
      path: '/sutra/health/live',
      concerns: about.nothing,
      isHot: true,
      answersHead: true,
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
      concerns: about.nothing,
      isHot: true,
      answersHead: true,
      grant: 'public',
      operationId: 'getReady',
      tag: 'health',
      summary: 'Can this replica take work now? Checks that the database answers and takes writes.',
      answers: { 200: jsonDoc('It can.', 'Ready') },
      codes: ['SUTRA.HEALTH.NOT_READY'],
      handle: async () => {
        const reports = siblings ? await siblings.ask('readiness') : [await readinessOf(deps, probe)];
        const degraded = new Set<string>();
        // A dead sibling process gets no connections, so the rest can serve. An unready one gets some, so it fails the probe.
        for (const report of reports) {
          if (report?.isReady === false) throw notReady(report.reason, report.message);
          for (const name of report?.degraded ?? ['processes']) degraded.add(name);
        }
        const ready = reports.filter((report) => report !== null).length;
        if (ready === 0) throw notReady('processes', 'no process has answered in time');
        return jsonAnswer(200, {
          status: 'ready',
          database: deps.database.kind,
          ...(degraded.size > 0 && { degraded: [...degraded] }),
          ...(siblings && { processes: { ready, wanted: reports.length } }),
        });
      },
    }),
    connectionsRoute,
    holdRoute,
    splitRoute,
  ];
}

async function readinessOf({ isReady, transports }: Deps, probe: DatabaseProbe): Promise<Readiness> {
  const unready = (reason: string, message: string): Readiness => ({ isReady: false, reason, message });
  if (!isReady()) return unready('starting-or-stopping', 'this replica is starting or stopping');
  for (const transport of transports) {
    const { isUp, detail } = transport.health();
    if (!isUp)
      return unready('transport', `the ${transport.name} transport is down: ${detail ?? 'no reason given'}`);
  }
  const problem = await probe.problem(PROBE_LIMIT_MS);
  if (problem !== null) return unready('database', problem);
  const degraded = transports
    .filter((transport) => transport.connections?.().some(({ state }) => state === 'down'))
    .map(({ name }) => name);
  return { isReady: true, degraded };
}

function notReady(reason: string, message: string): EngineError {
  return new EngineError('SUTRA.HEALTH.NOT_READY', message, { attributes: { reason } });
}

/** Runs one probe at a time, however often readiness is asked, so that probes do not pile up on a database that hangs. */
class DatabaseProbe {
  readonly #database: Database;
  #running: Promise<string | null> | null = null;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Returns the reason why the database cannot take work, or null if it can. */
  problem(limitMs: number): Promise<string | null> {
    this.#running ??= probeDatabase(this.#database)
      .then(
        () => null,
        (error: unknown) => {
          // All replicas of a fenced database are alike, and a load balancer must still reach the console and the refusal.
          if (isFenced(error)) return null;
          // This route is public, so only an `EngineError` is quoted: its message names no host or database role.
          return error instanceof EngineError ? error.message : 'the database refused the probe';
        },
      )
      .finally(() => {
        this.#running = null;
      });
    return within(limitMs, this.#running, `the database did not answer within ${String(limitMs)} ms`);
  }
}
