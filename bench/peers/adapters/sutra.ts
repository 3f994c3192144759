/**
 * Drives Sutra with plain HTTP and long polls. Each task has its own completion call, or with `batchComplete` each fetch has one.
 */
import { HttpClient } from '../../harness/http-client.ts';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { numberOf } from '../settings.ts';
import {
  FIVE_CALLS,
  LargeOrders,
  LAST_CALL,
  numberedChannels,
  orderText,
  outcomeText,
  scoreOrder,
  SMALL_ORDER,
  type LargeOrder,
  type OrderChannels,
} from '../unit.ts';

interface Task {
  readonly id: string;
  readonly lockToken: string;
  readonly elementId: string;
  readonly body: { readonly order: LargeOrder };
}

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  return new SutraAdapter(options, events);
}

class SutraAdapter implements Adapter {
  readonly #client: HttpClient;
  readonly #events: AdapterEvents;
  readonly #workers: number;
  readonly #maxTasks: number;
  readonly #readsBody: boolean;
  readonly #isBatch: boolean;
  readonly #channels: readonly OrderChannels[];
  readonly #largeOrders: LargeOrders | null;
  #sentCount = 0;
  #running: Promise<void>[] = [];
  #isOver = false;

  constructor({ url, workers, settings }: AdapterOptions, events: AdapterEvents) {
    // A worker that waits holds its connection.
    this.#client = new HttpClient(url, workers + numberOf(settings, 'senders'));
    this.#events = events;
    this.#workers = Math.ceil(workers / numberOf(settings, 'processes'));
    this.#readsBody = Boolean(settings['readBody']);
    this.#maxTasks = numberOf(settings, 'maxTasks');
    this.#isBatch = settings['batchComplete'] === true;
    this.#largeOrders = LargeOrders.of(settings);
    // `bench:builds` sets `channels`, and deploys that many copies of the process.
    const count = settings['channels'];
    this.#channels =
      typeof count === 'number'
        ? Array.from({ length: count }, (_, index) => numberedChannels(index))
        : [this.#largeOrders === null ? SMALL_ORDER : FIVE_CALLS];
  }

  async start(): Promise<void> {
    this.#running = Array.from({ length: this.#workers }, (_, index) => this.#work(index));
  }

  async send(): Promise<void> {
    const { path } = this.#channels[this.#sentCount++ % this.#channels.length] ?? SMALL_ORDER;
    const body = this.#largeOrders?.nextText() ?? orderText;
    let answer = await this.#client.post(path, body);
    // The engine of `bench:overload` keeps its limits, and can refuse an order while it is cold.
    while (answer.status === 429) answer = await this.#client.post(path, body);
    if (answer.status !== 202) throw new Error(`the order was answered ${answer.status}: ${answer.text}`);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
    this.#client.close();
  }

  async #work(worker: number): Promise<void> {
    const workerId = `bench-${String(worker)}`;
    const fetchBody = JSON.stringify({
      workerId,
      channels: channelsOf(worker, this.#workers, this.#channels),
      maxTasks: this.#maxTasks,
      asyncResponseTimeout: 'PT1S',
    });
    while (!this.#isOver) {
      const { tasks } = (await this.#post('fetch-and-lock', fetchBody)) as { tasks: readonly Task[] };
      for (let index = 0; index < tasks.length; index += 1) this.#events.begun();
      if (this.#isBatch && tasks.length > 0) await this.#completeAll(workerId, tasks);
      else await this.#completeEach(workerId, tasks);
    }
  }

  async #completeEach(workerId: string, tasks: readonly Task[]): Promise<void> {
    for (const task of tasks) {
      const body = `{"workerId":"${workerId}","lockToken":"${task.lockToken}","result":${this.#result(task)}}`;
      await this.#post(`${task.id}/complete`, body);
      if (this.#endsUnit(task)) this.#events.recorded(1);
    }
  }

  async #completeAll(workerId: string, tasks: readonly Task[]): Promise<void> {
    const items = tasks.map(
      (task) => `{"id":"${task.id}","lockToken":"${task.lockToken}","result":${this.#result(task)}}`,
    );
    const answer = await this.#post('complete', `{"workerId":"${workerId}","tasks":[${items.join(',')}]}`);
    const refused = (answer as { tasks: readonly { error?: unknown }[] }).tasks.filter(
      ({ error }) => error !== undefined,
    );
    if (refused.length > 0) throw new Error(`completions were refused: ${JSON.stringify(refused[0])}`);
    this.#events.recorded(tasks.filter((task) => this.#endsUnit(task)).length);
  }

  #result({ body }: Task): string {
    return this.#readsBody ? JSON.stringify(scoreOrder(body.order)) : outcomeText;
  }

  #endsUnit({ elementId }: Task): boolean {
    return this.#largeOrders === null || elementId === LAST_CALL;
  }

  async #post(path: string, body: string): Promise<unknown> {
    const answer = await this.#client.post(`/sutra/external-tasks/${path}`, body);
    if (answer.status !== 200)
      throw new Error(`${path} was answered ${String(answer.status)}: ${answer.text}`);
    return JSON.parse(answer.text) as unknown;
  }
}

/** Returns the pull channels of one worker. Every channel has a worker, and every worker has a channel. */
function channelsOf(
  worker: number,
  workerCount: number,
  channels: readonly OrderChannels[],
): readonly string[] {
  if (channels.length <= workerCount) return [channels[worker % channels.length]?.pull ?? ''];
  return channels.filter((_, index) => index % workerCount === worker).map(({ pull }) => pull);
}
