/**
 * The pull transport: the last hop of a channel whose workers come and get their work. Deliveries are
 * parked as tasks by the relay; workers fetch, complete and fail them through the task service.
 */
import type { Settings } from '../../config/settings.ts';
import type { TaskCompletionPort } from '../../engine/ports/task-completion.ts';
import type { TransactionalSink, Transport } from '../../engine/ports/transport.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { parkTasks } from '../../engine/store/tasks/tasks.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import { TaskDispatcher } from './dispatch/dispatcher.ts';
import { HandOff } from './dispatch/hand-off.ts';
import type { ServiceList } from './dispatch/service-gates.ts';
import { Backlog } from './monitoring/backlog.ts';
import { Presence } from './monitoring/presence.ts';
import { Circuits } from './services/circuits.ts';
import { ServiceRules } from './services/service-rules.ts';
import { TaskService } from './task-service.ts';
import { capacityGate } from './workers/capacity-gate.ts';
import { WorkerRegistry } from './workers/worker-registry.ts';

export interface PullTransportOptions {
  readonly database: Database;
  readonly settings: Pick<Settings, 'externalTask'>;
  readonly completions: TaskCompletionPort;
  readonly meter: Meter;
  readonly log: Log;
  /** Default: always current. */
  readonly serviceList?: ServiceList;
  /** Unique among the replicas that share the database. */
  readonly replicaId: string;
}

export interface PullTransport {
  readonly transport: Transport;
  readonly sink: TransactionalSink;
  readonly dispatcher: TaskDispatcher;
  readonly tasks: TaskService;
  readonly workers: WorkerRegistry;
  readonly presence: Presence;
  readonly backlog: Backlog;
}

export function createPullTransport(options: PullTransportOptions): PullTransport {
  const { database, settings, completions, meter, log, replicaId, serviceList } = options;
  const { defaultLockDurationMs, maxAttempts } = settings.externalTask;
  const dispatcher = new TaskDispatcher({
    database,
    defaultLockDurationMs,
    maxAttempts,
    replicaId,
    gates: [capacityGate],
    serviceList,
    meter,
    log,
  });
  const handOff = new HandOff({ dispatcher, defaultLockDurationMs, meter });
  const workers = new WorkerRegistry({ database, dispatcher, log });
  const circuits = new Circuits({ database, meter, log });
  const presence = new Presence(database, log);
  const backlog = new Backlog(database, presence, meter);
  const tasks = new TaskService({
    database,
    settings: settings.externalTask,
    completions,
    dispatcher,
    services: new ServiceRules(database, dispatcher, circuits),
    presence,
    meter,
    log,
  });
  const sink = taskSink(handOff, dispatcher);
  return {
    sink,
    transport: {
      name: 'pull',
      sink,
      // Results come in through `completions`, so there is nothing to open. Draining answers the waiting fetches.
      source: { open: () => {}, drain: () => dispatcher.stop() },
      bind: (endpoints) => {
        dispatcher.bind(endpoints);
        backlog.bind(endpoints);
      },
      start: () => dispatcher.start(),
      stop: async () => {
        await dispatcher.stop();
        await Promise.all([circuits.stop(), presence.stop()]);
      },
      health: () =>
        dispatcher.isStopped
          ? { isUp: false, detail: 'it hands out no more tasks' }
          : { isUp: true, detail: null },
    },
    dispatcher,
    tasks,
    workers,
    presence,
    backlog,
  };
}

function taskSink(handOff: HandOff, dispatcher: TaskDispatcher): TransactionalSink {
  return {
    kind: 'transactional',
    park: (runner, rows, failedInstances) => handOff.park(runner, rows, failedInstances),
    move: (runner, limit) => parkTasks(runner, limit),
    moved: (counts) => dispatcher.parked(counts),
  };
}
