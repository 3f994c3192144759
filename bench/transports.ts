/** `npm run bench:transports`: messages a second through RabbitMQ and NATS, beside HTTP. See bench/README.md. */
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { natsPeer, rabbitMqPeer } from '../test/support/broker-peers.ts';
import { packageFiles } from '../test/support/packages.ts';
import { root, startServer } from './engine-process.ts';
import { HttpClient } from './http-client.ts';
import { withCleanup, type Cleanup } from './support/cleanup.ts';
import { Report } from './support/report.ts';

const { values: options } = parseArgs({
  options: {
    messages: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '3' },
    keyed: { type: 'boolean', default: false },
    before: { type: 'string' },
    rabbitmq: { type: 'string', default: 'amqp://127.0.0.1:5672' },
    nats: { type: 'string', default: 'nats://127.0.0.1:4222' },
  },
});

/** As many as the engine's default `prefetch`. */
const SENDERS = 64;
const ORDER = { amount: 129.5, country: 'DE', note: 'x'.repeat(232) };
const TRANSPORTS = ['http', 'rabbitmq', 'nats'] as const;

/** One round on one transport. Gives messages a second. */
type Run = (transport: (typeof TRANSPORTS)[number], round: number) => Promise<number>;

async function bench(cleanup: Cleanup, server: string): Promise<void> {
  const builds = new Map([['', await open(cleanup, server, root, 'now')]]);
  if (options.before !== undefined)
    builds.set(' before', await open(cleanup, server, resolve(options.before), 'before'));
  const rates = new Map<string, number[]>();
  // Round 0 warms up.
  for (let round = 0; round <= Number(options.rounds); round += 1)
    for (const transport of TRANSPORTS)
      for (const [build, run] of builds) {
        const rate = await run(transport, round);
        if (round > 0) rates.set(transport + build, [...(rates.get(transport + build) ?? []), rate]);
      }
  const median = (name: string): number =>
    rates.get(name)?.sort((a, b) => a - b)[Number(options.rounds) >> 1] ?? NaN;
  const report = new Report('transports', options);
  for (const [name, raw] of rates)
    report.figure(`${name}: messages a second`, median(name), {
      digits: 0,
      note: raw.map(Math.round).join(', '),
      raw,
    });
  for (const name of ['rabbitmq', 'nats']) {
    report.figure(`${name} against http`, median(name) / median('http'), { target: { atLeast: 0.7 } });
    if (options.before !== undefined)
      report.figure(`${name} against before`, median(name) / median(`${name} before`), {
        target: { atLeast: 0.9 },
      });
  }
  await report.write();
}

/** Starts the engine that is built in `checkout`, with a database, a queue and a stream of its own. */
async function open(cleanup: Cleanup, server: string, checkout: string, label: string): Promise<Run> {
  const place = `sutra-bench-${process.pid}-${label}`;
  const rabbitmq = await rabbitMqPeer(options.rabbitmq, null);
  cleanup.add(() => rabbitmq.channel.deleteQueue(place).then(rabbitmq.close));
  const nats = await natsPeer(options.nats, null);
  cleanup.add(() => nats.manager.streams.delete(place).then(nats.close));
  const engine = await startServer([join(checkout, 'dist/bin/sutra.js'), 'serve'], {
    SUTRA_HTTP_PORT: '0',
    SUTRA_ADMIN_OPEN: 'true',
    SUTRA_DATASOURCE_URL: await cleanup.database(server),
  });
  cleanup.addProcess(engine.process);
  const client = new HttpClient(engine.url, SENDERS + 1);
  cleanup.add(() => Promise.resolve(client.close()));
  await deploy(client, place);
  return (transport, round) =>
    measure(client, (index) => {
      const id = `${round}-${index}`;
      const body = JSON.stringify({ orderId: `${transport}-${round}-${index >> 1}`, ...ORDER });
      const headers = options.keyed ? { 'message-type': index % 2 === 0 ? 'placed' : 'paid' } : {};
      if (transport === 'http') return client.post('/bench', body, { 'idempotency-key': id, ...headers });
      return { rabbitmq, nats }[transport].publish(place, { id, headers, body });
    });
}

async function deploy(client: HttpClient, place: string): Promise<void> {
  const alias = { order: '=payload.orderId' };
  const stepsOf = (channel: string): object[] =>
    options.keyed
      ? [
          { start: channel, type: 'placed', alias },
          { wait: channel, type: 'paid', alias },
        ]
      : [{ start: channel }, { set: { total: '=payload.amount' } }];
  // For the senders, and the builds, that keep no order.
  const buffer = options.keyed ? ', buffer: PT1H' : '';
  const texts = packageFiles({
    channels: `  - { name: http, transport: http, bind: POST /bench, ack-mode: on-persist${buffer} }
  - { name: rabbitmq, transport: rabbitmq, direction: inbound, bind: "${options.rabbitmq}", queue: ${place}${buffer} }
  - { name: nats, transport: nats, direction: inbound, bind: "${options.nats}", subject: ${place}, stream: ${place}${buffer} }`,
    processes: {},
    files: Object.fromEntries(
      TRANSPORTS.map((name) => [`flows/${name}.yaml`, JSON.stringify({ steps: stepsOf(name) })]),
    ),
  });
  const files = Object.entries(texts).map(([path, text]) => ({ path, text }));
  const deployed = await client.post('/admin/deployments', JSON.stringify({ files }));
  if (deployed.status !== 201) throw new Error(deployed.text);
  await until(
    'both brokers are connected',
    async () => (await client.get('/sutra/connections')).text.split('"up"').length === 3,
  );
}

/** From the first message that is sent until the last one is committed. */
async function measure(client: HttpClient, send: (index: number) => Promise<unknown>): Promise<number> {
  const applied = async (): Promise<number> =>
    [
      ...(await client.get('/metrics')).text.matchAll(
        /^sutra_(?:buffer_)?messages_total\{outcome="(?:applied|delivered)"\} (\d+)/gm,
      ),
    ].reduce((sum, [, count]) => sum + Number(count), 0);
  const count = Number(options.messages);
  const goal = (await applied()) + count;
  const startedAt = performance.now();
  let next = 0;
  const sender = async (): Promise<void> => {
    while (next < count) await send(next++);
  };
  await Promise.all(Array.from({ length: SENDERS }, sender));
  await until('every message is committed', async () => (await applied()) === goal);
  return (count * 1_000) / (performance.now() - startedAt);
}

async function until(what: string, isReached: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + 120_000; !(await isReached()); await sleep(50))
    if (Date.now() > deadline) throw new Error(`not within two minutes: ${what}`);
}

const server = process.env['SUTRA_TEST_DATABASE_URL'];
if (server === undefined) throw new Error('set SUTRA_TEST_DATABASE_URL to a PostgreSQL server');
await withCleanup((cleanup) => bench(cleanup, server));
