/** Adapts MQTT 5 at QoS 1. The broker keeps messages in a persistent session while the engine is disconnected. */
import { randomBytes } from 'node:crypto';
import type { IClientOptions, IPublishPacket, MqttClient } from 'mqtt';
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

/** Source of these numbers: MQTT 5.0 §3.1.2.11.2 and §3.4. */
const NEVER_EXPIRES = 0xff_ff_ff_ff;
const PUBACK = 0x40;
const NO_MATCHING_SUBSCRIBERS = 0x10;
const PACKET_TOO_LARGE = 0x95;
const PLAIN_TOPIC = /^(?!\$)[^+#\p{Cc}\p{Noncharacter_Code_Point}]{1,1024}$/u;

/**
 * A shared subscription is not the default, because it can lose messages. Mosquitto 2.0 gives them to a member that is
 * offline, drops them when that session ends, and forgets the subscription when it restarts.
 *
 * @param replicaName gives this replica a session of its own in a shared subscription. Null: the channel has one session,
 *   which one replica at a time resumes.
 */
export function mqtt(replicaName: string | null): BrokerAdapter {
  const isShared = ({ isSingleton }: Connection['address']): boolean => replicaName !== null && !isSingleton;
  const sessionOf = (address: Connection['address']): string =>
    isShared(address) ? `${address.consumer}-${replicaName ?? ''}` : address.consumer;
  const filterOf = ({ address }: Connection, topic: string): string =>
    isShared(address) ? `$share/${address.consumer}/${topic}` : topic;
  const resume = (connection: Connection, receive: Receive): Promise<MqttClient> => {
    const { address } = connection;
    const properties = { sessionExpiryInterval: NEVER_EXPIRES, receiveMaximum: address.prefetch };
    return connect(connection, { clientId: sessionOf(address), clean: false, properties }, receive);
  };
  return {
    name: 'mqtt',
    client: { install: 'mqtt@5', load: () => import('mqtt') },
    sessionOf,

    async consume(connection, topic, receive) {
      const client = await resume(connection, receive);
      // A retained message would come again with every connection.
      const [granted] = await client.subscribeAsync(filterOf(connection, topic), { qos: 1, rh: 2 });
      if (granted?.qos !== 1) throw new Error(`the broker does not grant QoS 1 for topic ${topic}`);
    },

    async produce(connection, topic) {
      const session = { clientId: `sutra${randomBytes(9).toString('hex')}`, clean: true };
      const client = await connect(connection, session, null);
      // The library does not tell a publisher that its message had no subscriber, so the acknowledgements are read here.
      const unheard = new Set<number | undefined>();
      client.on('packetreceive', (packet) => {
        if (packet.cmd === 'puback' && packet.reasonCode === NO_MATCHING_SUBSCRIBERS)
          unheard.add(packet.messageId);
      });
      return async (message) => {
        const packetId = await publish(client, message.target ?? topic, message);
        if (unheard.delete(packetId) && connection.address.needsSubscriber)
          throw new Error(`nobody subscribes to topic ${topic}`);
      };
    },

    async remove(connection, topic, kept) {
      const sessionId = sessionOf(connection.address);
      if (kept.some((each) => sessionOf(each) === sessionId)) return;
      let messageCount = 0;
      const client = await resume(connection, () => Promise.resolve(void (messageCount += 1)));
      // The messages that the session holds arrive before the broker's answer.
      await client.unsubscribeAsync(filterOf(connection, topic));
      if (messageCount > 0) connection.differs(`session ${sessionId} is no longer read, and has messages`);
      else connection.onClose(() => client.endAsync(false, { properties: { sessionExpiryInterval: 0 } }));
    },
  };
}

async function connect(
  { url, address, login, tls, closed, lost, onClose }: Connection,
  session: IClientOptions,
  receive: Receive | null,
): Promise<MqttClient> {
  const library = await import('mqtt');
  const isSecure = url.protocol === 'mqtts:';
  const client = library.connect({
    protocol: isSecure ? 'mqtts' : 'mqtt',
    host: hostOf(url),
    port: Number(url.port || (isSecure ? 8883 : 1883)),
    protocolVersion: 5,
    ...session,
    ...tls,
    ...(login && { username: login.user ?? '', password: login.secret }),
    reconnectPeriod: 0,
    connectTimeout: CONNECT_TIMEOUT_MS,
    keepalive: HEARTBEAT_SECONDS,
  });
  // The messages of a resumed session arrive at once, before any subscription.
  if (receive !== null) acknowledgeLater(client, address.prefetch, receive);
  client.on('error', lost).on('close', () => lost(new Error('the broker closed the connection')));
  closed.addEventListener('abort', () => client.stream.destroy());
  onClose(() => client.endAsync(!client.connected || receive === null));
  await new Promise((resolve) => client.once('connect', resolve));
  if ('setNoDelay' in client.stream && typeof client.stream.setNoDelay === 'function')
    (client.stream.setNoDelay as (isOn: boolean) => void)(true);
  return client;
}

/**
 * The library reads no further packet until a message is acknowledged, which would mean one commit for each message, and no
 * heartbeat during a pause. So it is told that handling failed, and the acknowledgements are written here. They must be in
 * the order of arrival (MQTT 5.0 §4.6).
 */
function acknowledgeLater(client: MqttClient, prefetch: number, receive: Receive): void {
  const notNow = new Error('acknowledged later');
  const held: { readonly packetId: number | undefined; isSettled: boolean }[] = [];
  let resume: (() => void) | null = null;
  const flush = (): void => {
    for (let first = held[0]; first?.isSettled === true; first = held[0]) {
      held.shift();
      if (first.packetId !== undefined && client.connected)
        client.stream.write(Buffer.from([PUBACK, 2, first.packetId >> 8, first.packetId & 0xff]));
    }
    if (held.length > prefetch) return;
    // Reading on may hand over the next message at once, which sets `resume` again.
    const readOn = resume;
    resume = null;
    readOn?.();
  };
  client.handleMessage = (packet, done) => {
    const entry = { packetId: packet.qos === 0 ? undefined : packet.messageId, isSettled: false };
    // The broker does not count messages of QoS 0, so only the socket can hold them back.
    if (held.push(entry) > prefetch) resume = () => done(notNow);
    else done(notNow);
    void receive(
      incoming(client, packet, () => {
        entry.isSettled = true;
        flush();
      }),
    );
  };
}

function incoming(client: MqttClient, packet: IPublishPacket, settle: () => void): IncomingMessage {
  const { userProperties = {}, contentType, correlationData, responseTopic } = packet.properties ?? {};
  const headers = Object.entries(userProperties).map(
    ([name, value]) => [name, [value].flat().join(', ')] as const,
  );
  return {
    id: headers.find(([name]) => /^message-id$/i.test(name))?.[1],
    isRedelivered: packet.dup,
    contentType,
    headers: [
      ...headers,
      ['correlation-id', correlationData],
      ['reply-to', responseTopic],
      ['topic', packet.topic],
    ],
    body: typeof packet.payload === 'string' ? Buffer.from(packet.payload) : packet.payload,
    settle,
    reply: async (to, reply) => {
      if (!PLAIN_TOPIC.test(to)) throw new UnsendableError('the response topic is not a plain topic');
      await publish(client, to, reply, correlationData);
    },
  };
}

/** Returns the packet's id. */
async function publish(
  client: MqttClient,
  topic: string,
  { contentType, headers, body }: OutgoingMessage,
  echoed?: Buffer,
): Promise<number | undefined> {
  const { 'correlation-id': correlationId, 'reply-to': responseTopic, ...userProperties } = headers;
  const correlationData = echoed ?? (correlationId === undefined ? undefined : Buffer.from(correlationId));
  if (responseTopic !== undefined && !PLAIN_TOPIC.test(responseTopic))
    throw new UnsendableError('header reply-to is not a plain topic');
  const properties = {
    contentType,
    userProperties,
    ...(correlationData && { correlationData }),
    ...(responseTopic !== undefined && { responseTopic }),
  };
  try {
    return (await client.publishAsync(topic, body, { qos: 1, properties }))?.messageId;
  } catch (error) {
    if (codeOf(error) === PACKET_TOO_LARGE || String(error).includes('Maximum Packet Size'))
      throw new UnsendableError('the broker takes no message so large');
    throw error;
  }
}
