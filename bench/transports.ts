/** `npm run bench:transports`: messages a second through RabbitMQ and NATS, beside HTTP. See bench/README.md. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { natsPeer, rabbitMqPeer } from '../test/support/broker-peers.ts';
import { packageFiles } from '../test/support/packages.ts';
import { startEngine } from './engine-process.ts';
import { HttpClient } from './http-client.ts';
import { withCleanup, type Cleanup } from './support/cleanup.ts';
import { Report } from './support/report.ts';

const { values: options } = parseArgs({
  options: {
    messages: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '3' },
    rabbitmq: { type: 'string', default: 'amqp://127.0.0.1:5672' },
    nats: { type: 'string', default: 'nats://127.0.0.1:4222' },
  },
});

/** As many as the engine's default `prefetch`. */
const SENDERS = 64;
const PLACE = `sutra-bench-${process.pid}`;
const body = JSON.stringify({ orderId: '0123456789', amount: 129.5, country: 'DE', note: 'x'.repeat(232) });

async function bench(cleanup: Cleanup, server: string): Promise<void> {
  const rabbitmq = await rabbitMqPeer(options.rabbitmq, null);
  cleanup.add(() => rabbitmq.channel.deleteQueue(PLACE).then(rabbitmq.close));
  const nats = await natsPeer(options.nats, null);
  cleanup.add(() => nats.manager.streams.delete(PLACE).then(nats.close));
  const database = await cleanup.database(server);
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: database });
  cleanup.addProcess(engine.process);
  const client = new HttpClient(engine.url, SENDERS + 1);
  cleanup.add(() => Promise.resolve(client.close()));
  await deploy(client);

  const senders: Record<string, (id: string) => Promise<unknown>> = {
    http: (id) => client.post('/bench', body, { 'idempotency-key': id }),
    rabbitmq: (id) => rabbitmq.publish(PLACE, { id, body }),
    nats: (id) => nats.publish(PLACE, { id, body }),
  };
  const rates = new Map(Object.keys(senders).map((name) => [name, [] as number[]]));
  // Round 0 warms up.
  for (let round = 0; round <= Number(options.rounds); round += 1) {
    for (const [name, send] of Object.entries(senders)) {
      const rate = await measure(client, (index) => send(`${round}-${index}`));
      if (round > 0) rates.get(name)?.push(rate);
    }
  }
  const median = (name: string): number =>
    rates.get(name)?.sort((a, b) => a - b)[Number(options.rounds) >> 1] ?? NaN;
  const report = new Report('transports', options);
  for (const [name, raw] of rates) {
    report.figure(`${name}: messages a second`, median(name), {
      digits: 0,
      note: raw.map(Math.round).join(', '),
      raw,
    });
    if (name !== 'http')
      report.figure(`${name} against http`, median(name) / median('http'), { target: { atLeast: 0.7 } });
  }
  await report.write();
}

async function deploy(client: HttpClient): Promise<void> {
  const starts = '[{ channel: http }, { channel: rabbitmq }, { channel: nats }]';
  const texts = packageFiles({
    channels: `  - { name: http, transport: http, bind: POST /bench, ack-mode: on-persist }
  - { name: rabbitmq, transport: rabbitmq, direction: inbound, bind: "${options.rabbitmq}", queue: ${PLACE} }
  - { name: nats, transport: nats, direction: inbound, bind: "${options.nats}", subject: ${PLACE}, stream: ${PLACE} }`,
    processes: {},
    files: { 'flows/order.yaml': `steps: [{ start: ${starts} }, { set: { total: =payload.amount } }]` },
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
    Number(
      /^sutra_messages_total\{outcome="applied"\} (\d+)/m.exec((await client.get('/metrics')).text)?.[1] ?? 0,
    );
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
