/**
 * The best known settings of each peer, from its own documentation and from trials on two cores. `--settings` overrides them.
 *
 * `processes` is the number of drivers, which share the senders and workers. `senders` is the number of concurrent sends.
 * `maxOpen` limits the units that are sent but not yet recorded, so that a figure is a sustained rate.
 * `fiveCallBytes` is the size of the five-call order, or 0 for the small order. With `readBody`, each call reads all of it.
 * `listSize` limits a list of `batchSends`. `workerCount` is the number of the SDK's workers, each with `concurrency` slots.
 * With `itemsPerJob`, a job's input is a list of so many orders, and each of them counts as a unit.
 * `checkout` is the built folder that the engine and the SDK come from.
 */
import { root } from '../harness/engine-process.ts';

export type Setting = number | boolean | string;
export type Settings = Readonly<Record<string, Setting>>;

const BACKLOG = 400;
/** The queues pause between fetches, and their senders must not wait for that. */
const QUEUE_BACKLOG = 10_000;
/** Sends that are under way at once, where they do not wait for the result. */
const SENDERS = 64;
/** On two cores, neither queue was clearly faster with a smaller or a larger pool. */
const POOL_SIZE = 10;

export function settingsOf(peer: string, workers: number, overrides: Settings = {}): Settings {
  const make = table[peer];
  if (make === undefined) throw new Error(`there are no settings for ${peer}`);
  const settings = make(workers);
  const unknown = Object.keys(overrides).find((key) => !(key in settings));
  if (unknown !== undefined) throw new Error(`${peer} has no setting ${unknown}`);
  if (overrides['readBody'] && !overrides['fiveCallBytes'])
    throw new Error('only the five-call order has a body to read');
  return { ...settings, ...overrides };
}

export function numberOf(settings: Settings, key: string): number {
  const value = settings[key];
  if (typeof value !== 'number') throw new Error(`the setting ${key} is no number`);
  return value;
}

/** Returns one driver's share of a setting that counts for all of the peer's processes. */
export function shareOf(settings: Settings, key: string): number {
  return Math.ceil(numberOf(settings, key) / numberOf(settings, 'processes'));
}

/** Units that come one at a time get no batching, which would only delay them. */
const isSingle = (workers: number): boolean => workers === 1;

const table: Readonly<Record<string, (workers: number) => Settings>> = {
  /** Long polls, with one completion call for each task. The engine's own settings keep their defaults. */
  sutra: (workers) => ({
    processes: 1,
    senders: SENDERS,
    maxOpen: BACKLOG,
    maxTasks: isSingle(workers) ? 1 : 5,
    batchComplete: false,
    fiveCallBytes: 0,
    readBody: false,
  }),

  /**
   * One `Client` and one `Worker`, with the options of a new project. The worker has as many slots as
   * Restate has calls under way; a `concurrency` of 0 keeps the template's.
   */
  'sutra-sdk': (workers) => ({
    checkout: root,
    workerCount: 1,
    processes: 1,
    senders: SENDERS,
    maxOpen: isSingle(workers) ? 1 : workers * 4,
    concurrency: isSingle(workers) ? 1 : workers * 4,
    fiveCallBytes: 0,
    readBody: false,
  }),

  /** The same client and worker, for jobs without a process. They are added by `enqueue`, or with `batchSends` by `enqueueMany`. */
  'sutra-jobs': (workers) => ({
    checkout: root,
    workerCount: 1,
    processes: 1,
    senders: SENDERS,
    maxOpen: isSingle(workers) ? 1 : workers * 4,
    concurrency: isSingle(workers) ? 1 : workers * 4,
    batchSends: false,
    listSize: 1_000,
    itemsPerJob: 0,
  }),

  /** Python's client and worker share one process. With `isAsync` they share an event loop, and otherwise each sender is a thread. */
  'sutra-python': (workers) => ({
    checkout: root,
    processes: 1,
    senders: 16,
    isAsync: false,
    hasBatches: true,
    maxOpen: workers,
    concurrency: workers,
  }),

  /** Long polls, with one completion call for all tasks of a fetch. */
  'sutra-batch': (workers) => ({
    processes: 1,
    senders: SENDERS,
    maxOpen: BACKLOG,
    maxTasks: isSingle(workers) ? 1 : 20,
    batchComplete: true,
    fiveCallBytes: 0,
    readBody: false,
  }),

  /**
   * https://pgboss.io/api/workers: `loops` is its `localConcurrency`. A loop sleeps for half a second after any batch that is
   * not full, so `maxOpen` must hold more than half a second of sends. Otherwise the closed loop, not pg-boss, sets the rate.
   * https://pgboss.io/api/queues: `notify` wakes an idle worker, but makes the inserts commit one after the other.
   * `partition` gives the queue its own table.
   */
  'pg-boss': (workers) => ({
    processes: 1,
    senders: SENDERS,
    maxOpen: QUEUE_BACKLOG,
    batchSends: false,
    listSize: 1_000,
    loops: isSingle(workers) ? 1 : 2,
    batchSize: isSingle(workers) ? 1 : Math.ceil((workers * 5) / 2),
    notify: isSingle(workers),
    partition: true,
    poolSize: POOL_SIZE,
  }),

  /**
   * https://worker.graphile.org/docs/performance: `localQueue.size` fetches in batches, `completeJobBatchDelay` 0 deletes
   * what is done in the same tick in one statement. `localQueue.refetchDelay` keeps a queue that found little from fetching
   * at every NOTIFY; `pollInterval` fetches what such a delay missed. `useNodeTime` spares nothing here and is left off.
   * -1 means off, which is best where units come one at a time.
   */
  'graphile-worker': (workers) => ({
    processes: 1,
    senders: SENDERS,
    maxOpen: QUEUE_BACKLOG,
    batchSends: false,
    listSize: 1_000,
    poolSize: POOL_SIZE,
    concurrentJobs: isSingle(workers) ? 1 : 24,
    localQueueSize: isSingle(workers) ? -1 : 500,
    refetchDelayMs: isSingle(workers) ? -1 : 50,
    pollIntervalMs: 100,
    completeJobBatchDelay: isSingle(workers) ? -1 : 0,
  }),

  /**
   * https://docs.dbos.dev/typescript/reference/configuration: `systemDatabasePoolSize`. Workflows are started directly,
   * not enqueued: a queue is polled once in its polling interval. `useListenNotify` is for `recv` and events, of which there are none.
   */
  dbos: (workers) => ({
    processes: 1,
    senders: workers,
    maxOpen: workers,
    poolSize: 20,
    useListenNotify: false,
    fiveCallBytes: 0,
    readBody: false,
  }),

  /**
   * https://docs.restate.dev/references/server-config: each partition has its own log, so on two cores one partition shares
   * syncs best. The default is 24. `kind` is `service` or `workflow`. `client` is `http`, the harness's plain sockets, or `sdk`,
   * Restate's own client, whose `fetch` halves the rate. Each call waits for its result.
   */
  restate: (workers) => ({
    processes: 1,
    senders: isSingle(workers) ? 1 : workers * 4,
    maxOpen: isSingle(workers) ? 1 : workers * 4,
    partitions: 1,
    kind: 'service',
    client: 'http',
    fiveCallBytes: 0,
    readBody: false,
  }),

  /** `bench:camunda` gives both engines these settings. Camunda's fetches compete for the same rows, so it gets one at a time. */
  'camunda-rest': (workers) => ({
    processes: 1,
    senders: SENDERS,
    maxOpen: BACKLOG,
    fetchers: 1,
    maxTasks: isSingle(workers) ? 1 : 100,
  }),

  /** `claimers` connections claim up to `batchSize` rows in one statement, and delete them in another. */
  'raw-batched': (workers) => ({
    processes: 1,
    senders: isSingle(workers) ? 1 : workers,
    maxOpen: BACKLOG,
    claimers: isSingle(workers) ? 1 : 2,
    batchSize: isSingle(workers) ? 1 : 100,
    poolSize: isSingle(workers) ? 1 : 48,
  }),

  /** Each of pgbench's `clients` has a connection, and handles `rows` rows in a statement. */
  'pgbench-1': (workers) => ({ clients: workers, rows: 1 }),
  'pgbench-100': (workers) => ({ clients: isSingle(workers) ? 1 : Math.ceil(workers / 4), rows: 100 }),
};

/** These peers run the package of a new project. */
export const SDK_PEERS = ['sutra-sdk', 'sutra-jobs', 'sutra-python'];

/** These are the peers of `bench:peers`. */
export const peerNames = Object.keys(table).filter((name) => name !== 'camunda-rest');
