/**
 * The pull transport: the last hop of a channel whose workers come and get their work. Deliveries are
 * parked as tasks by the relay; workers fetch, complete and fail them through the task service.
 */
import type { Settings } from '../../config/settings.ts';
import { Circuits } from '../../engine/gates/circuits.ts';
import type { TaskCallPort } from '../../engine/ports/task-completion.ts';
import type { TransactionalSink, Transport } from '../../engine/ports/transport.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { parkTasks } from '../../engine/store/tasks/tasks.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import { TaskDispatcher } from './dispatch/dispatcher.ts';
import { HandOff } from './dispatch/hand-off.ts';
import type { ServiceList } from './dispatch/service-gates.ts';
import { Backlog } from './monitoring/backlog.ts';
import { CeilingUse } from './monitoring/ceiling-use.ts';
import { Presence } from './monitoring/presence.ts';
import { ServiceRules } from './services/service-rules.ts';
import type { StickyRouting } from './streams/sticky-routing.ts';
import { Streams } from './streams/streams.ts';
import { TaskService } from './task-service.ts';
import { capacityGate } from './workers/capacity-gate.ts';
import { WorkerRegistry } from './workers/worker-registry.ts';

export interface PullTransportOptions {
  readonly database: Database;
  readonly settings: Pick<Settings, 'externalTask' | 'matching'>;
  readonly calls: TaskCallPort;
  readonly meter: Meter;
  readonly log: Log;
  /** The list of the services that have a gate. Without it, the transport assumes that its gates are up to date. */
  readonly serviceList?: ServiceList;
  /** Unique among the replicas that share the database. */
  readonly replicaId: string;
  /** Returns whether a held snapshot keeps many dead tasks. */
  readonly isClogged?: () => boolean;
}

export interface PullTransport {
  readonly transport: Transport;
  readonly sink: TransactionalSink;
  readonly dispatcher: TaskDispatcher;
  readonly tasks: TaskService;
  readonly workers: WorkerRegistry;
  readonly presence: Presence;
  readonly backlog: Backlog;
  readonly ceilingUse: CeilingUse;
  readonly streams: Streams;
}

export function createPullTransport(options: PullTransportOptions): PullTransport {
  const { database, settings, calls, meter, log, replicaId, serviceList } = options;
  const { defaultLockDurationMs } = settings.externalTask;
  const common = { database, defaultLockDurationMs, meter, log };
  const dispatcher = new TaskDispatcher({
    ...common,
    replicaId,
    gates: [capacityGate],
    serviceList,
    isClogged: options.isClogged,
  });
  const handOff = new HandOff({ dispatcher, defaultLockDurationMs, meter });
  const workers = new WorkerRegistry({ database, dispatcher, log });
  const circuits = new Circuits({ database, meter, log });
  const presence = new Presence(database, log);
  const ceilingUse = new CeilingUse(database, log);
  const backlog = new Backlog(database, presence, meter);
  const tasks = new TaskService({
    database,
    settings: settings.externalTask,
    calls,
    dispatcher,
    services: new ServiceRules(database, dispatcher, circuits),
    ceilingUse,
    presence,
    meter,
    log,
  });
  const streams = new Streams({ ...common, dispatcher, calls, presence, matching: settings.matching });
  const sink = taskSink(handOff, streams.sticky, dispatcher);
  const drain = (): Promise<void> => dispatcher.stop().then(() => streams.stop());
  return {
    sink,
    dispatcher,
    tasks,
    workers,
    presence,
    backlog,
    streams,
    ceilingUse,
    transport: {
      name: 'pull',
      sink,
      // Results come in through `calls`, so there is nothing to open. Draining answers fetches and asks streams to reconnect.
      source: { open: () => {}, drain },
      bind: (endpoints) => {
        dispatcher.bind(endpoints);
        backlog.bind(endpoints);
        streams.sticky.bind(endpoints);
      },
      start: () => dispatcher.start(),
      stop: async () => {
        await drain();
        await Promise.all([circuits.stop(), presence.stop(), ceilingUse.stop()]);
      },
      health: () => dispatcherHealth(dispatcher),
    },
  };
}

function dispatcherHealth({ isStopped }: TaskDispatcher): ReturnType<Transport['health']> {
  return isStopped ? { isUp: false, detail: 'it hands out no more tasks' } : { isUp: true, detail: null };
}

function taskSink(handOff: HandOff, sticky: StickyRouting, dispatcher: TaskDispatcher): TransactionalSink {
  return {
    kind: 'transactional',
    park: (runner, rows, failedInstances) => {
      const kept = sticky.isInUse ? rows.filter((row) => sticky.waitOf(row) !== null) : [];
      if (kept.length === 0) return handOff.park(runner, rows, failedInstances);
      const parts = [handOff.park(runner, rows, failedInstances, new Set(kept)), sticky.park(runner, kept)];
      return {
        written: Promise.all(parts.map(({ written }) => written)).then(() => {}),
        settled: (isCommitted) => parts.forEach((part) => part.settled(isCommitted)),
      };
    },
    move: (runner, limit) => parkTasks(runner, limit),
    moved: (counts) => dispatcher.parked(counts),
  };
}
