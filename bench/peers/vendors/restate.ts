/**
 * In Restate, a unit is an HTTP call of a handler with one durable step (`ctx.run`). The server writes the invocation, the step
 * and the result to its log. Concurrent invocations share a sync (`rocksdb-disable-wal-fsync` is false by default), and finished
 * ones are kept for a day (`default-journal-retention`).
 * With `fiveCallBytes` the handler has five steps. They share the order in memory, so it is stored and sent once.
 */
import { randomUUID } from 'node:crypto';
import type { Http2Server } from 'node:http2';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import * as restate from '@restatedev/restate-sdk';
import * as clients from '@restatedev/restate-sdk-clients';
import { HttpClient } from '../../harness/http-client.ts';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { shareOf } from '../settings.ts';
import {
  CALL_COUNT,
  LargeOrders,
  order,
  orderText,
  outcome,
  scoreOrder,
  type LargeOrder,
  type Order,
} from '../unit.ts';

const NAME = 'unit';

/** A polyfill for the only feature of Node 22 that Restate's SDK uses. */
function withResolvers<Value>(): unknown {
  let settle: readonly unknown[] = [];
  const promise = new Promise<Value>((...functions) => (settle = functions));
  return { promise, resolve: settle[0], reject: settle[1] };
}
if (!('withResolvers' in Promise)) Object.assign(Promise, { withResolvers });

const onlyErrors: restate.LoggerTransport = ({ level }, message: unknown) => {
  if (level.toString() === 'error') process.stderr.write(`restate: ${String(message)}\n`);
};

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  return new RestateAdapter(options, events);
}

class RestateAdapter implements Adapter {
  readonly #options: AdapterOptions;
  readonly #events: AdapterEvents;
  readonly #isWorkflow: boolean;
  readonly #ingress: clients.Ingress | null;
  readonly #http: HttpClient;
  readonly #largeOrders: LargeOrders | null;
  #endpoint: Http2Server | null = null;
  #oneWay = 0;

  constructor(options: AdapterOptions, events: AdapterEvents) {
    this.#options = options;
    this.#events = events;
    this.#isWorkflow = options.settings['kind'] === 'workflow';
    this.#ingress = options.settings['client'] === 'sdk' ? clients.connect({ url: options.url }) : null;
    this.#http = new HttpClient(options.url, shareOf(options.settings, 'senders'));
    this.#largeOrders = LargeOrders.of(options.settings);
  }

  async start(): Promise<void> {
    if (this.#options.role === 'send') return;
    const stepCount = this.#largeOrders === null ? 1 : CALL_COUNT;
    const { readBody } = this.#options.settings;
    const run = async (ctx: restate.Context, input: unknown): Promise<typeof outcome> => {
      const step = (): typeof outcome => {
        this.#events.begun();
        return readBody ? scoreOrder(input as LargeOrder) : outcome;
      };
      for (let index = 1; index < stepCount; index += 1) await ctx.run('step', step);
      const result = await ctx.run('score', step);
      if (this.#oneWay > 0) {
        this.#oneWay -= 1;
        this.#events.recorded(1);
      }
      return result;
    };
    // A handler that does not read its order need not parse it.
    const input = readBody ? {} : { input: restate.serde.binary as restate.Serde<unknown>, accept: '*/*' };
    const definition = this.#isWorkflow
      ? restate.workflow({ name: NAME, handlers: { run: restate.handlers.workflow.workflow(input, run) } })
      : restate.service({ name: NAME, handlers: { run: restate.handlers.handler(input, run) } });
    const server = createServer(
      restate.createEndpointHandler({ services: [definition], logger: onlyErrors }),
    );
    this.#endpoint = server;
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    await this.#register((server.address() as AddressInfo).port);
  }

  async send(): Promise<void> {
    if (this.#ingress === null) await this.#post(`/${NAME}${this.#key()}/run`);
    else {
      const key = this.#isWorkflow ? { key: randomUUID() } : {};
      const input = {
        input: restate.serde.json as restate.Serde<Order | LargeOrder>,
        output: restate.serde.json,
      };
      await this.#ingress.call({
        service: NAME,
        handler: 'run',
        parameter: this.#largeOrders?.next() ?? order,
        ...key,
        opts: clients.Opts.from(input as never),
      });
    }
    this.#events.recorded(1);
  }

  async sendOneWay(): Promise<void> {
    this.#oneWay += 1;
    await this.#post(`/${NAME}${this.#key()}/run/send`);
  }

  async stop(): Promise<void> {
    this.#http.close();
    const server = this.#endpoint;
    if (server === null) return;
    // The close is not awaited, because Restate's server keeps its connection open.
    server.close();
  }

  #key(): string {
    return this.#isWorkflow ? `/${randomUUID()}` : '';
  }

  async #post(path: string): Promise<void> {
    const answer = await this.#http.post(path, this.#largeOrders?.nextText() ?? orderText);
    if (answer.status >= 300) throw new Error(`Restate answered ${String(answer.status)}: ${answer.text}`);
  }

  async #register(port: number): Promise<void> {
    const answer = await fetch(new URL('/deployments', this.#options.adminUrl), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ uri: `http://127.0.0.1:${String(port)}`, force: true }),
    });
    if (!answer.ok)
      throw new Error(`the deployment was answered ${String(answer.status)}: ${await answer.text()}`);
  }
}
