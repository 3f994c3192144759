/** Other systems on a broker, written with its own client library and nothing of the engine. */
import { randomUUID } from 'node:crypto';
import { jetstreamManager } from '@nats-io/jetstream';
import * as nats from '@nats-io/transport-node';
import * as amqp from 'amqplib';
import * as mqtt from 'mqtt';

export interface PeerMessage {
  readonly id?: string | undefined;
  /** With `content-type`, `correlation-id` and `reply-to`. */
  readonly headers?: Readonly<Record<string, string | undefined>>;
  readonly body: string;
}

export interface Peer {
  /** Resolves when the message can no longer be lost. */
  publish(place: string, message: PeerMessage): Promise<void>;
  /** Creates the place if it is missing. After a new connection it goes on where it was. */
  listen(place: string, receive: (message: PeerMessage) => void): Promise<void>;
  close(): Promise<void>;
}

type Login = { readonly user: string; readonly password: string } | null;

export async function rabbitMqPeer(url: string, login: Login) {
  const connection = await amqp.connect(url, {
    noDelay: true,
    ...(login && { credentials: amqp.credentials.plain(login.user, login.password) }),
  });
  const channel = await connection.on('error', () => {}).createConfirmChannel();
  const publish = (place: string, { id, headers: all = {}, body }: PeerMessage, exchange = '') => {
    const {
      'content-type': contentType,
      'correlation-id': correlationId,
      'reply-to': replyTo,
      ...headers
    } = all;
    const options = { messageId: id, contentType, correlationId, replyTo, headers, persistent: true };
    return new Promise<void>((resolve, reject) => {
      channel.publish(
        exchange,
        place,
        Buffer.from(body),
        options as amqp.Options.Publish,
        (error: Error | null) => (error ? reject(error) : resolve()),
      );
    });
  };
  const listen: Peer['listen'] = async (place, receive) => {
    await channel.assertQueue(place, { durable: true });
    await channel.consume(place, (message) => {
      if (message === null) return;
      const own = message.properties as unknown as Record<string, string | undefined>;
      const named = {
        'content-type': own['contentType'],
        'correlation-id': own['correlationId'],
        'reply-to': own['replyTo'],
      };
      const headers = { ...(message.properties.headers as object), ...named };
      receive({ id: own['messageId'], headers, body: message.content.toString() });
      channel.ack(message);
    });
  };
  return { channel, publish, listen, close: () => connection.close().catch(() => {}) };
}

export async function natsPeer(url: string, login: Login) {
  const connection = await nats.connect({
    servers: url,
    reconnect: false,
    tls: null,
    noAsyncTraces: true,
    ...(login && { user: login.user, pass: login.password }),
  });
  const manager = await jetstreamManager(connection, { timeout: 60_000 });
  const jetstream = manager.jetstream();
  const publish: Peer['publish'] = async (place, { id, headers: given = {}, body }) => {
    const headers = nats.headers();
    for (const [name, value] of Object.entries({ ...given, 'Nats-Msg-Id': id }))
      if (value !== undefined) headers.set(name, value);
    await jetstream.publish(place, body, { headers });
  };
  const listen: Peer['listen'] = async (place, receive) => {
    const [found] = await manager.streams.names(place).next();
    const stream = found ?? (await manager.streams.add({ name: place, subjects: [place] })).config.name;
    const name = `peer-${place}`;
    await manager.consumers.add(stream, {
      durable_name: name,
      filter_subject: place,
      ack_policy: 'explicit',
      ack_wait: 5e9,
    });
    const consumer = await jetstream.consumers.get(stream, name);
    await consumer.consume({
      callback: (message) => {
        const headers = Object.fromEntries(
          [...(message.headers ?? [])].map(([key, [value]]) => [key, value]),
        );
        receive({ id: headers['Nats-Msg-Id'], headers, body: message.string() });
        message.ack();
      },
    });
  };
  return { manager, publish, listen, close: () => connection.close() };
}

export async function mqttPeer(url: string, login: Login): Promise<Peer> {
  const clients: mqtt.MqttClient[] = [];
  const connect = async (clientId: string, clean: boolean, receive?: mqtt.OnMessageCallback) => {
    const client = mqtt.connect(url, {
      ...(login && { username: login.user, password: login.password }),
      ...{ clientId, clean, protocolVersion: 5, reconnectPeriod: 0 },
      properties: { sessionExpiryInterval: clean ? 0 : 3_600 },
    });
    clients.push(client);
    if (receive) client.on('message', receive);
    await new Promise((resolve, reject) => client.on('connect', resolve).on('error', reject));
    return client;
  };
  const publisher = await connect(randomUUID(), true);
  return {
    publish: async (place, { id, headers = {}, body }) => {
      const {
        'content-type': contentType,
        'correlation-id': correlation,
        'reply-to': responseTopic,
        ...rest
      } = headers;
      const userProperties = { from: 'peer', ...rest, ...(id && { 'message-id': id }) };
      const properties = {
        ...(contentType && { contentType }),
        ...(responseTopic && { responseTopic }),
        ...(correlation && { correlationData: Buffer.from(correlation) }),
      };
      await publisher.publishAsync(place, body, { qos: 1, properties: { userProperties, ...properties } });
    },
    listen: async (place, receive) => {
      const client = await connect(`peer-${place}`, false, (_, body, { properties = {} }) => {
        const own = properties.userProperties as Record<string, string>;
        const { contentType, correlationData, responseTopic } = properties;
        const named = {
          'content-type': contentType,
          'correlation-id': correlationData?.toString(),
          'reply-to': responseTopic,
        };
        receive({ id: own['idempotency-key'], headers: { ...own, ...named }, body: body.toString() });
      });
      await client.subscribeAsync(place, { qos: 1 });
    },
    close: async () => {
      await Promise.all(clients.map((client) => client.endAsync(true)));
    },
  };
}
