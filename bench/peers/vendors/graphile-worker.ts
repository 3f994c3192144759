/**
 * In graphile-worker, a unit is `addJob`, a fetch, the task, and the deletion of the row. Fetches and deletions are batched under
 * load, and no outcome is kept. The worker does not await the deletion and no event reports it, so the adapter watches the pool's
 * connections for deletions.
 */
import { makeWorkerUtils, run, Logger, type Runner, type WorkerUtils } from 'graphile-worker';
import pg from 'pg';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { batchSends } from '../batch-sends.ts';
import { numberOf, shareOf } from '../settings.ts';
import { order } from '../unit.ts';

const TASK = 'unit';

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  return new GraphileAdapter(options, events);
}

class GraphileAdapter implements Adapter {
  readonly #options: AdapterOptions;
  readonly #events: AdapterEvents;
  readonly #sendInBatch: () => Promise<void>;
  #runner: Runner | null = null;
  #utils: WorkerUtils | null = null;
  #pool: pg.Pool | null = null;

  constructor(options: AdapterOptions, events: AdapterEvents) {
    this.#options = options;
    this.#events = events;
    this.#sendInBatch = batchSends(options.settings, { identifier: TASK, payload: order }, async (jobs) =>
      this.#utils?.addJobs(jobs),
    );
  }

  async start(): Promise<void> {
    const { settings } = this.#options;
    const size = numberOf(settings, 'localQueueSize');
    const refetchMs = numberOf(settings, 'refetchDelayMs');
    const delay = numberOf(settings, 'completeJobBatchDelay');
    const refetchDelay =
      refetchMs > 0 ? { refetchDelay: { durationMs: refetchMs, threshold: size - 1 } } : {};
    const logger = new Logger(() => (level, message) => {
      if (level === 'error') process.stderr.write(`graphile-worker: ${message}\n`);
    });
    const pool = new pg.Pool({ connectionString: this.#options.url, max: numberOf(settings, 'poolSize') });
    this.#pool = pool;
    pool.on('error', (error) => process.stderr.write(`graphile-worker: ${error.message}\n`));
    pool.on('connect', (client) => {
      client.on('error', () => undefined);
      watchDeletions(client, (count) => this.#events.recorded(count));
    });
    const preset = {
      worker: {
        concurrentJobs: shareOf(settings, 'concurrentJobs'),
        pollInterval: numberOf(settings, 'pollIntervalMs'),
        logger,
        ...(size > 0 ? { localQueue: { size, ...refetchDelay } } : {}),
        ...(delay >= 0 ? { completeJobBatchDelay: delay } : {}),
      },
    };
    this.#utils = await makeWorkerUtils({
      connectionString: this.#options.url,
      maxPoolSize: numberOf(settings, 'poolSize'),
      logger,
    });
    await this.#utils.migrate();
    this.#runner = await run({
      preset,
      pgPool: pool,
      noHandleSignals: true,
      crontab: '',
      taskList: {
        [TASK]: () => {
          this.#events.begun();
        },
      },
    });
  }

  async send(): Promise<void> {
    if (this.#utils === null) throw new Error('graphile-worker is not started');
    if (this.#options.settings['batchSends'] && !this.#options.isLatency) return this.#sendInBatch();
    await this.#utils.addJob(TASK, order);
  }

  async stop(): Promise<void> {
    await this.#runner?.stop();
    await this.#utils?.release();
    await this.#pool?.end();
  }
}

/** Wraps `client.query`, and reports how many jobs each deletion has removed. */
function watchDeletions(client: pg.PoolClient, deleted: (count: number) => void): void {
  const query = client.query.bind(client) as (...values: unknown[]) => unknown;
  const watched = (...values: unknown[]): unknown => {
    const answer = query(...values);
    const [config] = values;
    const text = typeof config === 'object' && config !== null && 'text' in config ? String(config.text) : '';
    if (!text.startsWith('delete from') || !text.includes('_private_jobs')) return answer;
    return Promise.resolve(answer as Promise<pg.QueryResult>).then((result) => {
      deleted(result.rowCount ?? 0);
      return result;
    });
  };
  client.query = watched as typeof client.query;
}
