/** Adapts NATS JetStream. It reads by a durable pull consumer with explicit acknowledgements, and publishes with `Nats-Msg-Id`. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type { Consumer, JetStreamManager, JsMsg } from '@nats-io/jetstream';
import type { MsgHdrs, NatsConnection } from '@nats-io/transport-node';
import { hostOf } from '../../base/http/proxy.ts';
import {
  codeOf,
  CONNECT_TIMEOUT_MS,
  HEARTBEAT_SECONDS,
  UnsendableError,
  type BrokerAdapter,
  type Connection,
  type IncomingMessage,
  type OutgoingMessage,
  type Receive,
} from './adapter.ts';
import {
  ACK_WAIT_MS,
  consumedStream,
  ensureConsumer,
  ensureStream,
  NANOS_PER_MS,
  removeConsumer,
} from './nats-streams.ts';

const MESSAGE_TOO_LARGE = 10_054;
/** A subject with `$` in front is a command to the server. */
const PLAIN_SUBJECT = /^[^\s$*>][^\s*>]{0,254}$/;

const load = () => Promise.all([import('@nats-io/transport-node'), import('@nats-io/jetstream')]);

interface Client {
  readonly socket: NatsConnection;
  readonly manager: JetStreamManager;
  /** @throws UnsendableError when the message is over the server's limit */
  headersOf(message: OutgoingMessage): MsgHdrs;
}

export const nats: BrokerAdapter = {
  name: 'nats',
  client: { install: '@nats-io/transport-node@3.4 @nats-io/jetstream@3.4', load },

  async consume(connection, subject, receive, isOrdered) {
    const client = await connect(connection);
    const { manager } = client;
    const stream = await consumedStream(manager, connection.address, subject);
    if (connection.address.mayCreate) await ensureStream(manager, stream, subject, connection.differs);
    const { name, config, num_ack_pending } = await ensureConsumer(manager, connection, stream, subject);
    const consumer = await manager.jetstream().consumers.get(stream, name);
    const ackWaitMs = config.ack_wait === undefined ? ACK_WAIT_MS : config.ack_wait / NANOS_PER_MS;
    const reading = { client, consumer, ackWaitMs, owedCount: isOrdered ? num_ack_pending : 0 };
    pull(connection, reading, receive).catch(connection.lost);
  },

  async remove(connection, subject, kept) {
    const { address } = connection;
    if (address.mayCreate && !kept.some(({ consumer }) => consumer === address.consumer))
      await removeConsumer((await connect(connection)).manager, connection, subject, kept);
  },

  async produce(connection, subject) {
    const { mayCreate, isComputed, stream: named } = connection.address;
    const stream = isComputed ? null : named;
    const client = await connect(connection);
    if (stream !== null && mayCreate) await ensureStream(client.manager, stream, subject, connection.differs);
    const jetstream = client.manager.jetstream();
    return async (message) => {
      try {
        const headers = client.headersOf(message);
        await jetstream.publish(message.target ?? subject, message.body, { headers });
      } catch (error) {
        if (codeOf(error) === MESSAGE_TOO_LARGE)
          throw new UnsendableError('the stream takes no message so large');
        // The library reports every subject without a stream in this way.
        if (!(error instanceof Error) || error.name !== 'JetStreamNotEnabled') throw error;
        const missing = new Error(`no stream stores subject ${subject}`);
        if (stream !== null && mayCreate) connection.lost(missing);
        throw missing;
      }
    };
  },
};

async function connect({ url, login, tls, lost, onClose }: Connection): Promise<Client> {
  const [core, { jetstreamManager }] = await load();
  // For an IP address, the library would check the certificate against the name localhost.
  const secure = {
    ...tls,
    checkServerIdentity: (_: string, cert: PeerCertificate) => checkServerIdentity(hostOf(url), cert),
  };
  const socket = await core.connect({
    servers: url.host,
    ...(login && (login.user === null ? { token: login.secret } : { user: login.user, pass: login.secret })),
    tls: url.protocol === 'tls:' ? secure : null,
    name: 'sutra',
    reconnect: false,
    // The operator has allowed this address, and not those that the server may announce.
    ignoreClusterUpdates: true,
    noAsyncTraces: true,
    timeout: CONNECT_TIMEOUT_MS,
    pingInterval: HEARTBEAT_SECONDS * 1_000,
  });
  void socket.closed().then(lost);
  onClose(() => socket.close());
  const headersOf = ({ id, contentType, headers, body }: OutgoingMessage): MsgHdrs => {
    const all = core.headers();
    let size = body.length + 'NATS/1.0\r\n\r\n'.length;
    for (const [name, value] of Object.entries({
      ...headers,
      'content-type': contentType,
      'Nats-Msg-Id': id,
    })) {
      all.set(name, value);
      size += Buffer.byteLength(`${name}: ${value}\r\n`);
    }
    const limit = socket.info?.max_payload ?? Infinity;
    if (size > limit)
      throw new UnsendableError(`the message has ${size} bytes; the server's max_payload is ${limit}`);
    return all;
  };
  return { socket, manager: await jetstreamManager(socket, { timeout: CONNECT_TIMEOUT_MS }), headersOf };
}

interface Reading {
  readonly client: Client;
  readonly consumer: Consumer;
  readonly ackWaitMs: number;
  /** An earlier reader left this many messages unacknowledged, and they must be handled first. */
  readonly owedCount: number;
}

/** Fetches a dead reader's messages, which the server resends only after `ack_wait`, and sorts them with any newer ones. */
async function catchUp(
  { consumer, ackWaitMs, owedCount }: Reading,
  held: Set<JsMsg>,
  ended: AbortSignal,
): Promise<JsMsg[]> {
  const fetchOwed = async (): Promise<boolean> => {
    const owed = (): number => owedCount - [...held].filter(({ redelivered }) => redelivered).length;
    for await (const message of await consumer.fetch({ max_messages: owed(), expires: 1_000 }))
      held.add(message);
    return owed() <= 0;
  };
  if (!(await fetchOwed())) {
    await sleep(ackWaitMs + 500, undefined, { signal: ended });
    await fetchOwed();
  }
  return [...held].sort((one, other) => one.seq - other.seq);
}

/** Asks only for as many messages as there is room for. The library's `consume` would keep asking during a pause. */
async function pull(
  { address, ended, onClose }: Connection,
  reading: Reading,
  receive: Receive,
): Promise<void> {
  const { client, consumer, ackWaitMs, owedCount } = reading;
  const held = new Set<JsMsg>();
  let wake = (): void => {};
  const keepAlive = setInterval(() => {
    if (!client.socket.isClosed()) for (const message of held) message.working();
  }, ackWaitMs / 3);
  onClose(async () => {
    clearInterval(keepAlive);
    wake();
    for (const message of held) message.nak();
    await client.socket.flush();
  });
  const take = (message: JsMsg): void => {
    held.add(message);
    const release = (): void => {
      held.delete(message);
      wake();
    };
    void receive(incoming(client, message, release));
  };
  if (owedCount > 0) for (const message of await catchUp(reading, held, ended)) take(message);
  while (!ended.aborted) {
    if (held.size >= address.prefetch) {
      await new Promise<void>((resolve) => (wake = resolve));
      // One commit settles many messages, so the next request can ask for many.
      await nextTurn();
      continue;
    }
    const messages = await consumer.fetch({ max_messages: address.prefetch - held.size });
    const stop = (): void => messages.stop();
    ended.addEventListener('abort', stop);
    for await (const message of messages) take(message);
    ended.removeEventListener('abort', stop);
  }
}

function incoming(client: Client, message: JsMsg, release: () => void): IncomingMessage {
  const headers = [...(message.headers ?? [])].map(([name, values]) => [name, values.join(', ')] as const);
  return {
    id: headers.find(([name]) => /^nats-msg-id$/i.test(name))?.[1],
    // The time tells apart two streams that had the same name.
    storedId: `${message.info.stream}:${message.seq}:${message.timestampNanos.toString()}`,
    contentType: undefined,
    headers: [...headers.filter(([name]) => !/^nats-/i.test(name)), ['subject', message.subject]],
    body: message.data,
    settle: ({ kind }) => {
      release();
      if (kind === 'rejected') message.term();
      else message.ack();
    },
    reply: async (to, reply) => {
      if (!PLAIN_SUBJECT.test(to)) throw new UnsendableError('reply-to is not a plain subject');
      client.socket.publish(to, reply.body, { headers: client.headersOf(reply) });
      await client.socket.flush();
    },
  };
}
