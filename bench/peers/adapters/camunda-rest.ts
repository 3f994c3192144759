/** Drives either engine through Camunda 7's REST API, with the model of `bench/camunda`. */
import { HttpClient } from '../../harness/http-client.ts';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { numberOf } from '../settings.ts';
import { orderText, outcome } from '../unit.ts';

/** Camunda writes rows for each variable, so it is fastest with the whole order in one. */
const START = JSON.stringify({ variables: { order: { type: 'String', value: orderText } } });
const RESULT = { approved: { type: 'Boolean', value: outcome.approved } };

export function makeAdapter({ url, settings }: AdapterOptions, events: AdapterEvents): Adapter {
  const client = new HttpClient(url, Infinity);
  let fetchers: Promise<void>[] = [];
  let isOver = false;

  async function post(path: string, body: string): Promise<string> {
    const { status, text } = await client.post(`/engine-rest/${path}`, body);
    if (status >= 300) throw new Error(`${path} was answered ${status}: ${text}`);
    return text;
  }

  async function work(workerId: string): Promise<void> {
    const request = JSON.stringify({
      workerId,
      maxTasks: numberOf(settings, 'maxTasks'),
      asyncResponseTimeout: 1_000,
      topics: [{ topicName: 'checks', lockDuration: 60_000, variables: ['order'] }],
    });
    const completion = JSON.stringify({ workerId, variables: RESULT });
    while (!isOver) {
      const tasks = JSON.parse(await post('external-task/fetchAndLock', request)) as { id: string }[];
      await Promise.all(
        tasks.map(async ({ id }) => {
          events.begun();
          await post(`external-task/${id}/complete`, completion);
          events.recorded(1);
        }),
      );
    }
  }

  return {
    async start() {
      fetchers = Array.from({ length: numberOf(settings, 'fetchers') }, (_, index) => work(`bench-${index}`));
    },
    async send() {
      await post('process-definition/key/order/start', START);
    },
    async stop() {
      isOver = true;
      await Promise.all(fetchers);
      client.close();
    },
  };
}
