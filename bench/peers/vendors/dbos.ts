/**
 * In DBOS, a unit is a workflow with one step, started in the process that runs it. It awaits three commits: the input, the
 * step's output and the workflow's output. All rows are kept. With `fiveCallBytes` the workflow has five steps. They share the
 * order in memory, so it is stored once and never sent.
 */
import { DBOS } from '@dbos-inc/dbos-sdk';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { numberOf } from '../settings.ts';
import { CALL_COUNT, LargeOrders, order, outcome, scoreOrder, type LargeOrder, type Order } from '../unit.ts';

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  return new DbosAdapter(options, events);
}

class DbosAdapter implements Adapter {
  readonly #options: AdapterOptions;
  readonly #events: AdapterEvents;
  readonly #workflow: (order: Order | LargeOrder) => Promise<typeof outcome>;
  readonly #largeOrders: LargeOrders | null;

  constructor(options: AdapterOptions, events: AdapterEvents) {
    this.#options = options;
    this.#events = events;
    this.#largeOrders = LargeOrders.of(options.settings);
    const stepCount = this.#largeOrders === null ? 1 : CALL_COUNT;
    const step = (input: Order | LargeOrder): Promise<typeof outcome> =>
      DBOS.runStep(async () => this.#score(input), { name: 'score' });
    this.#workflow = DBOS.registerWorkflow(
      async (input: Order | LargeOrder) => {
        for (let index = 1; index < stepCount; index += 1) await step(input);
        return step(input);
      },
      { name: 'unit' },
    );
  }

  async start(): Promise<void> {
    const { url, settings } = this.#options;
    DBOS.setConfig({
      name: 'bench',
      systemDatabaseUrl: url,
      systemDatabasePoolSize: numberOf(settings, 'poolSize'),
      useListenNotify: settings['useListenNotify'] === true,
      // Two processes with one id would each recover what the other has under way.
      executorID: `bench-${process.pid}`,
      applicationVersion: 'bench',
      logLevel: 'error',
    });
    await DBOS.launch();
  }

  /** Resolves when the workflow's row is committed. The unit counts as recorded when its result arrives. */
  async send(): Promise<void> {
    const handle = await DBOS.startWorkflow(this.#workflow)(this.#largeOrders?.next() ?? order);
    void handle.getResult().then(() => this.#events.recorded(1));
  }

  async stop(): Promise<void> {
    await DBOS.shutdown();
  }

  #score(input: Order | LargeOrder): typeof outcome {
    this.#events.begun();
    return this.#options.settings['readBody'] ? scoreOrder(input as LargeOrder) : outcome;
  }
}
