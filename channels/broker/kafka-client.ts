/** Sets up the KafkaJS client of one connection: its sockets and its login. */
import { connect, isIP, isIPv6, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type * as Library from 'kafkajs';
import { asError } from '../../base/as-error.ts';
import { KAFKA_PORT } from '../../base/broker-address.ts';
import { EngineError } from '../../base/engine-error.ts';
import { CONNECT_TIMEOUT_MS, HEARTBEAT_SECONDS, type Connection } from './adapter.ts';
import { addCodecs } from './kafka-compression.ts';
import { repair } from './kafka-repairs.ts';

/** These retries outlast the election of a partition's leader. When they run out, the link reconnects. */
export const RETRY = { retries: 5, initialRetryTime: 100, maxRetryTime: 1_000 };

type Exports = Pick<typeof Library, 'AssignerProtocol' | 'Kafka' | 'logLevel' | 'Partitioners'>;

export async function load(): Promise<Exports> {
  const { default: library } = await import('kafkajs');
  addCodecs(library);
  return library;
}

export class KafkaClient {
  readonly kafka: Library.Kafka;
  readonly library: Exports;
  readonly #connection: Connection;
  readonly #sockets = new Set<Socket>();
  /** Lists the bootstrap servers that have not failed yet. It is null once a server has answered. */
  #untried: Set<string> | null;

  static async of(connection: Connection): Promise<KafkaClient> {
    return new KafkaClient(await load(), connection);
  }

  private constructor(library: Exports, connection: Connection) {
    const { url, address, login, closed } = connection;
    const { servers = [], mechanism = 'plain' } = address.kafka ?? {};
    const brokers = [`${url.hostname}:${url.port || KAFKA_PORT}`, ...servers];
    const sasl = login && { mechanism, username: login.user ?? '', password: login.secret };
    this.library = library;
    this.#connection = connection;
    this.#untried = new Set(brokers);
    this.kafka = new library.Kafka({
      clientId: 'sutra',
      brokers,
      ...(sasl && { sasl: sasl as Library.SASLOptions }),
      socketFactory: (options) => this.#openSocket(options),
      connectionTimeout: CONNECT_TIMEOUT_MS,
      authenticationTimeout: CONNECT_TIMEOUT_MS,
      // Each attempt takes the next bootstrap server.
      retry: { ...RETRY, retries: Math.max(RETRY.retries, servers.length) },
      // KafkaJS would log to the console, and at some levels it would log the records too.
      logLevel: library.logLevel.NOTHING,
    });
    repair(this.kafka);
    closed.addEventListener('abort', () => {
      for (const socket of this.#sockets) socket.destroy(new Error('the connection was closed'));
    });
  }

  /** Connects one part of the client, which is disconnected with the connection. */
  async open<Part extends Pick<Library.Producer, 'connect' | 'disconnect'>>(part: Part): Promise<Part> {
    this.#connection.onClose(() => part.disconnect());
    await part.connect().catch((error: unknown) => Promise.reject(causeOf(error)));
    return part;
  }

  /** A key gets the partition that Java's client would give it. */
  producer(allowAutoTopicCreation: boolean): Promise<Library.Producer> {
    const createPartitioner = this.library.Partitioners.DefaultPartitioner;
    return this.open(this.kafka.producer({ allowAutoTopicCreation, createPartitioner, retry: RETRY }));
  }

  /** A cluster announces the addresses of its brokers, and the operator must have allowed those too. */
  #openSocket({ host, port, onConnect }: Library.ISocketFactoryArgs): Socket {
    const { url, tls, closed, lost, refusalOf } = this.#connection;
    closed.throwIfAborted();
    const server = `${isIPv6(host) ? `[${host}]` : host}:${port}`;
    const refusal = refusalOf(new URL(`${url.protocol}//${server}`));
    if (refusal !== null) {
      lost(new Error(refusal));
      throw new Error(refusal);
    }
    const socket =
      url.protocol === 'kafkas:'
        ? connectTls({ host, port, ...(isIP(host) === 0 && { servername: host }), ...tls }, onConnect)
        : connect({ host, port }, onConnect);
    this.#sockets.add(socket);
    // Each of the library's attempts to disconnect adds a listener to a socket that is already destroyed.
    socket.setMaxListeners(0);
    return socket
      .setNoDelay()
      .setKeepAlive(true, HEARTBEAT_SECONDS * 1_000)
      .once('data', () => (this.#untried = null))
      .once('close', () => this.#sockets.delete(socket))
      .on('error', (error) => {
        if (this.#untried?.delete(server) && this.#untried.size === 0) lost(error);
      });
  }
}

/** The library wraps an error once for each level that has retried. */
export function causeOf(error: unknown): Error {
  const { name, cause } = asError(error);
  return name.startsWith('KafkaJS') && cause instanceof Error ? causeOf(cause) : asError(error);
}

/** Returns the name of Kafka's error code, or an empty string if the error did not come from a broker. */
export function typeOf(error: unknown): string {
  const cause = causeOf(error);
  return 'type' in cause && typeof cause.type === 'string' ? cause.type : '';
}

/** Adds the topic to an error, because a broker's response does not name it. */
export function explained(error: unknown, topic: string): Error {
  const cause = causeOf(error);
  const code = cause instanceof EngineError ? cause.code : typeOf(error);
  return new Error(`topic ${topic}: ${`${code} ${cause.message}`.trim()}`, { cause: error });
}
