/**
 * In pg-boss, a unit is `send`, a fetch, the handler and a completion. Fetches and completions are batched, and the worker awaits
 * a completion before it fetches again. The row is kept as completed.
 */
import { PgBoss } from 'pg-boss';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { batchSends } from '../batch-sends.ts';
import { numberOf, shareOf } from '../settings.ts';
import { order, outcome, type Order } from '../unit.ts';

const QUEUE = 'units';

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  return new PgBossAdapter(options, events);
}

class PgBossAdapter implements Adapter {
  readonly #options: AdapterOptions;
  readonly #events: AdapterEvents;
  readonly #boss: PgBoss;
  readonly #sendInBatch: () => Promise<void>;

  constructor(options: AdapterOptions, events: AdapterEvents) {
    this.#options = options;
    this.#events = events;
    this.#sendInBatch = batchSends(options.settings, { data: order }, (jobs) =>
      this.#boss.insert(QUEUE, jobs),
    );
    this.#boss = new PgBoss({
      connectionString: options.url,
      max: numberOf(options.settings, 'poolSize'),
      useListenNotify: options.settings['notify'] === true,
      // Nothing that runs on a schedule is measured.
      schedule: false,
      // Only a spy reports a completion. It copies each job, so it is used only when units come one at a time.
      __test__enableSpies: options.isLatency,
    });
    this.#boss.on('error', (error) => process.stderr.write(`pg-boss: ${String(error)}\n`));
  }

  async start(): Promise<void> {
    const { settings } = this.#options;
    await this.#boss.start();
    const queue = { notify: settings['notify'] === true };
    if ((await this.#boss.getQueue(QUEUE)) === null) {
      await this.#boss.createQueue(QUEUE, { ...queue, partition: settings['partition'] === true });
    } else {
      await this.#boss.updateQueue(QUEUE, queue);
    }
    const options = {
      batchSize: numberOf(settings, 'batchSize'),
      localConcurrency: shareOf(settings, 'loops'),
      burstWhenBatchFull: true,
      pollingIntervalSeconds: 0.5,
    };
    await this.#boss.work<Order>(QUEUE, options, async (jobs) => {
      for (let index = 0; index < jobs.length; index += 1) this.#events.begun();
      // pg-boss completes the batch when this returns, so the count is ahead by at most one batch for each loop.
      if (!this.#options.isLatency) this.#events.recorded(jobs.length);
      return outcome;
    });
  }

  async send(): Promise<void> {
    if (this.#options.settings['batchSends'] && !this.#options.isLatency) return this.#sendInBatch();
    const id = await this.#boss.send(QUEUE, order);
    if (id === null) throw new Error('pg-boss took no job');
    if (!this.#options.isLatency) return;
    const spy = this.#boss.getSpy(QUEUE);
    void spy.waitForJobWithId(id, 'completed').then(() => {
      spy.clear();
      this.#events.recorded(1);
    });
  }

  async stop(): Promise<void> {
    await this.#boss.stop({ graceful: true, close: true, timeout: 10_000 });
  }
}
