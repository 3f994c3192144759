/** For each transport: the far end of its channels, which a test can take away and bring back. */
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { newId } from '../../../base/new-id.ts';
import { mqttPeer, natsPeer, rabbitMqPeer, type Peer } from '../../support/broker-peers.ts';
import { freePort } from '../../support/engine-process.ts';
import { kafkaPeer } from '../../support/kafka-peer.ts';
import { hasBroker, LOGIN, OwnBroker, type BrokerName } from '../../support/own-brokers.ts';

export interface FarEnd {
  readonly name: string;
  /** The keys of a channel at this place. */
  channel(place: string, direction: string): object;
  /** For `sutra.outbound.allow`. */
  allowed(): string;
  secureBind?(): string;
  readonly server?: OwnBroker;
  connect(engineUrl: string): Promise<Peer>;
  start(): Promise<void>;
  halt(): Promise<void>;
  remove(): Promise<void>;
}

function broker(name: BrokerName, [plain, secure], placeKeys, connect): FarEnd[] {
  if (!hasBroker(name)) return [];
  const server = new OwnBroker(name);
  const bind = () => `${plain}://127.0.0.1:${server.port}`;
  const auth = { kind: 'basic', name: LOGIN.user, reference: 'env:BROKER_PASSWORD' };
  let isUp = false;
  const end: FarEnd = {
    name,
    server,
    channel: (place, direction) => ({
      transport: name,
      direction,
      bind: bind(),
      auth,
      ...placeKeys(place, direction),
    }),
    allowed: () => '127.0.0.1',
    secureBind: () => `${secure}://127.0.0.1:${server.tlsPort}`,
    connect: () => (name === 'kafka' ? connect(server.kafka.ports.open) : connect(bind(), LOGIN)),
    start: async () => {
      if (!isUp) await server.start();
      isUp = true;
    },
    halt: () => {
      isUp = false;
      return server.halt();
    },
    remove: () => server.remove(),
  };
  return [end];
}

/** The engine reaches the folders through a link, which can be turned away from them in one step. */
function folders(): FarEnd {
  const root = fs.mkdtempSync(join(tmpdir(), 'sutra-spool-'));
  const [real, live] = [join(root, 'real'), join(root, 'live')];
  const pointAt = (target: string) => {
    fs.symlinkSync(target, `${live}.new`);
    return fs.promises.rename(`${live}.new`, live);
  };
  const timers: NodeJS.Timeout[] = [];
  const seen = new Set<string>();
  const publish: Peer['publish'] = (place, { id, headers, body }) => {
    const [folder, name] = [join(real, place), `${newId()}.json`];
    fs.mkdirSync(join(folder, 'headers'), { recursive: true });
    fs.writeFileSync(
      join(folder, 'headers', `${name}.json`),
      JSON.stringify({ 'idempotency-key': id, ...headers }),
    );
    fs.writeFileSync(join(folder, `${name}.tmp`), body);
    return fs.promises.rename(join(folder, `${name}.tmp`), join(folder, name));
  };
  const listen: Peer['listen'] = async (place, receive) => {
    const folder = join(real, place);
    await fs.promises.mkdir(folder, { recursive: true });
    const look = () => {
      for (const name of fs.readdirSync(folder).filter((each) => each.endsWith('.json') && !seen.has(each))) {
        seen.add(name);
        const headers = JSON.parse(fs.readFileSync(join(folder, 'headers', `${name}.json`), 'utf8'));
        headers['reply-to'] &&= join(place, headers['reply-to']);
        receive({
          id: headers['idempotency-key'],
          headers,
          body: fs.readFileSync(join(folder, name), 'utf8'),
        });
      }
    };
    timers.push(setInterval(look, 50));
  };
  fs.mkdirSync(real);
  return {
    name: 'file',
    channel: (place, direction) => ({
      ...{ transport: 'file', direction, bind: pathToFileURL(join(live, place)).href, 'header-files': true },
      ...(direction !== 'outbound' && { settle: 'PT0S' }),
    }),
    allowed: () => pathToFileURL(live).href,
    connect: () =>
      Promise.resolve({
        publish,
        listen,
        close: () => Promise.resolve(timers.splice(0).forEach(clearInterval)),
      }),
    start: () => pointAt(real),
    halt: () => pointAt(join(root, 'nowhere')),
    remove: () => fs.promises.rm(root, { recursive: true }),
  };
}

/** HTTP has no queue, so the sender is one: it repeats a request until the engine has taken or refused it. */
function webServers(): FarEnd {
  let port = 0;
  const receivers = new Map();
  const server = createServer((request, response) => {
    void text(request).then(
      (body) => {
        const { headers } = request;
        const receive = receivers.get(request.url.slice(1));
        const id = headers['idempotency-key'];
        receive?.({
          id,
          headers: { ...headers, 'correlation-id': id, 'reply-to': 'response' },
          body,
          response,
        });
        if (!response.writableEnded) response.writeHead(receive ? 202 : 503).end();
      },
      () => {},
    );
  });
  const lanes = Array.from({ length: 4 }, () => Promise.resolve());
  const over = new AbortController();
  const post = async (url, { id, headers, body }) => {
    const all = { 'content-type': 'application/json', ...(id && { 'idempotency-key': id }), ...headers };
    while (!over.signal.aborted) {
      const status = await fetch(url, { method: 'POST', headers: all, body })
        .then((answer) => answer.text().then(() => answer.status))
        .catch(() => 503);
      if (status < 500 && status !== 429) return;
      await sleep(50);
    }
  };
  const halt = () => new Promise<void>((resolve) => server.close(() => resolve()).closeAllConnections());
  return {
    name: 'http',
    channel: (place, direction) =>
      direction === 'inbound'
        ? { transport: 'http', bind: `POST /${place}`, 'ack-mode': 'on-persist', 'dead-letters': true }
        : { transport: 'http', bind: `http://127.0.0.1:${port}/${place}` },
    allowed: () => '127.0.0.1',
    connect: (engineUrl) =>
      Promise.resolve({
        publish: (place, message) =>
          Promise.resolve(void lanes.push(lanes.shift().then(() => post(`${engineUrl}/${place}`, message)))),
        listen: (place, receive) => Promise.resolve(void receivers.set(place, receive)),
        close: () => Promise.resolve(),
      }),
    start: async () => {
      port ||= await freePort();
      await once(server.listen(port, '127.0.0.1'), 'listening');
    },
    halt,
    remove: () => {
      over.abort();
      return halt();
    },
  };
}

/** By transport. A broker whose server is not installed is left out, and the test command says so. */
export const farEnds = {
  http: () => [webServers()],
  file: () => [folders()],
  rabbitmq: () => broker('rabbitmq', ['amqp', 'amqps'], (queue) => ({ queue }), rabbitMqPeer),
  nats: () => broker('nats', ['nats', 'tls'], (subject) => ({ subject, stream: 'TEST' }), natsPeer),
  mqtt: () => broker('mqtt', ['mqtt', 'mqtts'], (topic) => ({ topic }), mqttPeer),
  // A group waits for a killed member until its session ends. This is the shortest that a broker allows by default.
  kafka: () =>
    broker(
      'kafka',
      ['kafka', 'kafkas'],
      (topic, direction) => ({ topic, ...(direction !== 'outbound' && { 'session.timeout.ms': 6_000 }) }),
      kafkaPeer,
    ),
};
