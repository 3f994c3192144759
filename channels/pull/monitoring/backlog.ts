/**
 * How many tasks wait on each channel of each module, and whether any worker could take them.
 * Everything is read from the database, so all replicas agree, also straight after a restart.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { ANY_JOB_TYPE } from '../../../definitions/model/vendor-model.ts';
import { isInScope } from '../../../engine/ports/scope.ts';
import type { ChannelEndpoint } from '../../../engine/ports/transport.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { listServices } from '../../../engine/store/services/policies.ts';
import { countBacklog, type BacklogRow } from '../../../engine/store/tasks/backlog.ts';
import { readPollers, type Poller } from '../../../engine/store/workers/pollers.ts';
import type { GaugeValue, Meter } from '../../../engine/telemetry/observe.ts';
import { SharedReading } from '../../../engine/telemetry/shared-reading.ts';
import { scopeWithin } from '../workers/worker-registry.ts';
import type { Presence } from './presence.ts';
import { countRunnable, readServiceDemands, type ModuleChannel } from './runnable.ts';

/** The most pairs of deployment and channel that are counted. A model that computes job types can have any number. */
export const MAX_COUNTED_QUEUES = 10_000;

export const UNSERVED_REASONS = ['no_worker', 'no_supporting_worker'] as const;

export interface QueueBacklog extends ModuleChannel {
  ready: number;
  locked: number;
  /** The ready tasks whose service is paused, so that no worker would get them. */
  paused: number;
  oldestAgeSeconds: number;
  mostAttempts: number;
  /** The reason why no present worker can take some of the ready tasks. It is null if one can, or no task is ready. */
  unserved: (typeof UNSERVED_REASONS)[number] | null;
}

export class Backlog {
  readonly #database: Database;
  readonly #presence: Presence;
  #endpoints: readonly ChannelEndpoint[] = [];
  readonly #reading = new SharedReading(() => this.#count());
  /** This reading is separate, so that scrapes do not pay for counting by concurrency keys. */
  readonly #demands = new SharedReading(() =>
    readServiceDemands(this.#database, this.#endpoints, this.#rows),
  );
  #rows: readonly BacklogRow[] = [];

  constructor(database: Database, presence: Presence, meter: Meter) {
    this.#database = database;
    this.#presence = presence;
    const gauge = (name: string, values: (queues: readonly QueueBacklog[]) => readonly GaugeValue[]): void =>
      this.#reading.gauge(meter, name, values);
    const each =
      (field: 'ready' | 'locked' | 'oldestAgeSeconds' | 'mostAttempts') =>
      (queues: readonly QueueBacklog[]) =>
        queues.map(({ tenant, module, channel, [field]: value }) => ({
          labels: { tenant, module, channel },
          value,
        }));
    gauge('sutra_task_queue_entries', each('ready'));
    gauge('sutra_task_queue_locked', each('locked'));
    gauge('sutra_task_queue_oldest_age_seconds', each('oldestAgeSeconds'));
    gauge('sutra_task_queue_most_attempts', each('mostAttempts'));
    gauge('sutra_task_queues_unserved', (queues) =>
      UNSERVED_REASONS.map((reason) => ({
        labels: { reason },
        value: queues.filter(({ unserved, ready, paused }) => unserved === reason && ready > paused).length,
      })),
    );
  }

  /** Replaces the pull channels of live deployments. */
  bind(endpoints: readonly ChannelEndpoint[]): void {
    this.#endpoints = endpoints;
    this.#reading.outdate();
  }

  /** The modules that compute job types, and so may have tasks on a channel of any name. */
  openEnded(): readonly Pick<ChannelEndpoint, 'tenant' | 'module'>[] {
    return this.#endpoints.filter(({ name }) => name === ANY_JOB_TYPE);
  }

  /** Returns the backlog of every channel that is declared or has open tasks. */
  read(): Promise<readonly QueueBacklog[]> {
    return this.#reading.read();
  }

  /** Counts the locked tasks of the channels, and the ready ones that all limits would let through now. Call `read` first. */
  async runnable(channels: readonly ModuleChannel[]): Promise<number> {
    return countRunnable(await this.#demands.read(), channels);
  }

  beforeScrape(): Promise<void> {
    return this.#reading.beforeScrape();
  }

  async #count(): Promise<readonly QueueBacklog[]> {
    const endpoints = this.#endpoints;
    if (endpoints.length === 0) return [];
    const deploymentIds = [...new Set(endpoints.map(({ deploymentId }) => deploymentId))];
    const rows = await countBacklog(this.#database, deploymentIds, MAX_COUNTED_QUEUES);
    this.#rows = rows;
    this.#demands.outdate();
    const services = endpoints.some(({ gate }) => gate) ? await listServices(this.#database) : [];
    const pausedIds = new Set(services.filter(({ pausedAt }) => pausedAt !== null).map(({ id }) => id));
    if (!rows.some(needsWorker)) return summarise(endpoints, rows, [], pausedIds);
    await this.#presence.catchUp();
    return summarise(endpoints, rows, await readPollers(this.#database), pausedIds);
  }
}

/** A worker that holds a lock may be too busy to fetch, but it is there. */
function needsWorker({ ready, locked }: BacklogRow): boolean {
  return ready > 0 && locked === 0;
}

/** Adds up the deployments of each module. */
function summarise(
  endpoints: readonly ChannelEndpoint[],
  rows: readonly BacklogRow[],
  pollers: readonly Poller[],
  pausedServiceIds: ReadonlySet<string>,
): readonly QueueBacklog[] {
  const queues = new Map<string, QueueBacklog>();
  const queueOf = ({ tenant, module }: ChannelEndpoint, channel: string): QueueBacklog =>
    getOrAdd(queues, `${tenant}\0${module}\0${channel}`, () => ({
      tenant,
      module,
      channel,
      ready: 0,
      locked: 0,
      paused: 0,
      oldestAgeSeconds: 0,
      mostAttempts: 0,
      unserved: null,
    }));
  const declared = new Map(
    endpoints.map((endpoint) => [`${endpoint.deploymentId}\0${endpoint.name}`, endpoint]),
  );
  for (const endpoint of endpoints) {
    if (endpoint.name !== ANY_JOB_TYPE && endpoint.direction !== 'inbound') queueOf(endpoint, endpoint.name);
  }
  const counted = rows.flatMap((row) => {
    const endpoint =
      declared.get(`${row.deploymentId}\0${row.channel}`) ??
      declared.get(`${row.deploymentId}\0${ANY_JOB_TYPE}`);
    if (endpoint === undefined) return [];
    const isPaused = pausedServiceIds.has(endpoint.gate?.id ?? '');
    return [{ row, queue: queueOf(endpoint, row.channel), pin: endpoint.task?.release ?? null, isPaused }];
  });
  const busyPins = new Map<QueueBacklog, Set<string | null>>();
  for (const { row, queue, pin, isPaused } of counted) {
    queue.ready += row.ready;
    if (isPaused) queue.paused += row.ready;
    queue.locked += row.locked;
    queue.mostAttempts = Math.max(queue.mostAttempts, row.mostAttempts);
    queue.oldestAgeSeconds = Math.max(
      queue.oldestAgeSeconds,
      Math.round(row.oldestAgeSeconds * 1_000) / 1_000,
    );
    if (row.locked > 0) getOrAdd(busyPins, queue, () => new Set()).add(pin);
  }
  for (const { row, queue, pin } of counted) {
    if (row.ready > 0 && busyPins.get(queue)?.has(pin) !== true)
      queue.unserved ??= whyUnserved(queue, pin, pollers);
  }
  return [...queues.values()];
}

function whyUnserved(
  queue: QueueBacklog,
  pin: string | null,
  pollers: readonly Poller[],
): QueueBacklog['unserved'] {
  const isSupported = pollers.some(
    ({ channels, access }) =>
      channels.includes(queue.channel) &&
      isInScope(access.scope, queue) &&
      (pin === null || pin === access.release),
  );
  if (isSupported) return null;
  const isAround = ({ access }: Poller): boolean => scopeWithin(queue, access.scope)?.length !== 0;
  return queue.locked > 0 || pollers.some(isAround) ? 'no_supporting_worker' : 'no_worker';
}
