/** NATS JetStream: a durable pull consumer with explicit acknowledgements, and publishing with `Nats-Msg-Id`. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Consumer, JetStreamManager, JsMsg } from '@nats-io/jetstream';
import type { MsgHdrs, NatsConnection } from '@nats-io/transport-node';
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

/** How long the messages of a replica that has died wait before another one gets them. */
const ACK_WAIT_MS = 10_000;
const NANOS_PER_MS = 1_000_000;
const STREAM_MARK = 'Created by Sutra';
const STREAM_NOT_FOUND = 10_059;
const CONSUMER_NOT_FOUND = 10_014;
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

  async consume(connection, subject, receive) {
    const { consumer: name, mayCreate, target } = connection.address;
    const client = await connect(connection);
    const { manager } = client;
    let stream = connection.address.stream ?? '';
    // Replies get a stream of their own, because a stream drops a reply that has the id of its request.
    if (target !== null) stream = (await streamOf(manager, subject)) ?? `${stream}-replies`;
    if (mayCreate) await ensureStream(manager, stream, subject);
    const { config } = await manager.consumers.info(stream, name).catch((error: unknown) => {
      if (codeOf(error) !== CONSUMER_NOT_FOUND) throw error;
      if (!mayCreate) throw new Error(`stream ${stream} has no consumer ${name}`);
      return manager.consumers.add(stream, {
        durable_name: name,
        filter_subject: subject,
        ack_policy: 'explicit',
        ack_wait: ACK_WAIT_MS * NANOS_PER_MS,
        // Each replica bounds its own messages.
        max_ack_pending: -1,
      });
    });
    if (config.ack_policy !== 'explicit')
      throw new Error(`consumer ${name} must have the ack policy explicit`);
    const consumer = await manager.jetstream().consumers.get(stream, name);
    const ackWaitMs = config.ack_wait === undefined ? ACK_WAIT_MS : config.ack_wait / NANOS_PER_MS;
    pull(connection, client, consumer, ackWaitMs, receive).catch(connection.lost);
  },

  async produce(connection, subject) {
    const { stream, mayCreate } = connection.address;
    const client = await connect(connection);
    if (stream !== null && mayCreate) await ensureStream(client.manager, stream, subject);
    const jetstream = client.manager.jetstream();
    return async (message) => {
      try {
        await jetstream.publish(subject, message.body, { headers: client.headersOf(message) });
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
  const socket = await core.connect({
    servers: url.host,
    ...(login && (login.user === null ? { token: login.secret } : { user: login.user, pass: login.secret })),
    tls: url.protocol === 'tls:' ? tls : null,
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

async function streamOf(manager: JetStreamManager, subject: string): Promise<string | undefined> {
  const [name] = await manager.streams.names(subject).next();
  return name;
}

/** Channels that share a stream take turns, or one would overwrite the subject that another has just added. */
let lastChange: Promise<unknown> = Promise.resolve();

/** A stream that the operator made is never changed. */
function ensureStream(manager: JetStreamManager, name: string, subject: string): Promise<void> {
  const change = async (): Promise<void> => {
    const holder = await streamOf(manager, subject);
    if (holder === name) return;
    if (holder !== undefined) throw new Error(`subject ${subject} is in stream ${holder}, not in ${name}`);
    const info = await manager.streams.info(name).catch((error: unknown) => {
      if (codeOf(error) === STREAM_NOT_FOUND) return null;
      throw error;
    });
    // A work queue keeps a message until it is acknowledged, and no longer.
    if (info === null)
      await manager.streams.add({
        name,
        subjects: [subject],
        retention: 'workqueue',
        description: STREAM_MARK,
      });
    else if (info.config.description === STREAM_MARK)
      await manager.streams.update(name, { subjects: [...info.config.subjects, subject] });
    else throw new Error(`stream ${name} does not store subject ${subject}`);
  };
  const changed = lastChange.then(change);
  lastChange = changed.catch(() => {});
  return changed;
}

/** Asks only for as many messages as there is room for. The library's `consume` would keep asking during a pause. */
async function pull(
  { address, ended, onClose }: Connection,
  client: Client,
  consumer: Consumer,
  ackWaitMs: number,
  receive: Receive,
): Promise<void> {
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
    for await (const message of messages) {
      held.add(message);
      const release = (): void => {
        held.delete(message);
        wake();
      };
      void receive(incoming(client, message, release));
    }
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
