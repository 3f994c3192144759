/**
 * The pull transport: the last hop of a channel whose workers come and get their work. Deliveries are
 * parked as tasks by the relay; workers fetch, complete and fail them through the operations.
 */
import type { Settings } from '../../config/settings.ts';
import type { TaskCompletionPort } from '../../engine/ports/task-completion.ts';
import type { Transport } from '../../engine/ports/transport.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import { parkTasks } from '../../engine/store/tasks/tasks.ts';
import type { Log, Meter } from '../../engine/telemetry/observe.ts';
import { PullOperations, type PullOperationsOptions } from '../../server/api/rest/tasks/handlers.ts';
import { TaskDispatcher } from './dispatch/dispatcher.ts';
import { HandOff } from './dispatch/hand-off.ts';

export interface PullTransportOptions {
  readonly database: Database;
  readonly settings: Pick<Settings, 'externalTask'>;
  readonly completions: TaskCompletionPort;
  readonly writeJson: PullOperationsOptions['writeJson'];
  readonly meter: Meter;
  readonly log: Log;
  /** Unique among the replicas that share the database. */
  readonly replicaId: string;
}

export interface PullTransport {
  readonly transport: Transport;
  /** To be started and stopped with the engine. */
  readonly dispatcher: TaskDispatcher;
  readonly operations: PullOperations;
}

export function createPullTransport(options: PullTransportOptions): PullTransport {
  const { database, settings, completions, writeJson, meter, log, replicaId } = options;
  const { defaultLockDurationMs, maxAttempts } = settings.externalTask;
  const dispatcher = new TaskDispatcher({
    database,
    defaultLockDurationMs,
    maxAttempts,
    replicaId,
    meter,
    log,
  });
  const handOff = new HandOff({ dispatcher, defaultLockDurationMs, meter });
  const operations = new PullOperations({
    database,
    settings: settings.externalTask,
    completions,
    dispatcher,
    writeJson,
    meter,
    log,
  });
  return {
    transport: {
      name: 'pull',
      sink: {
        kind: 'transactional',
        park: (runner, rows, failedInstances) => handOff.park(runner, rows, failedInstances),
        move: (runner, limit) => parkTasks(runner, limit),
        moved: (counts) => dispatcher.parked(counts),
      },
      bind: (endpoints) => dispatcher.bind(endpoints),
    },
    dispatcher,
    operations,
  };
}
