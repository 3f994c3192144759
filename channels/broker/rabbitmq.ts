/** Adapts RabbitMQ (AMQP 0-9-1) with durable queues, persistent messages, publisher confirms and manual acknowledgements. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Channel, ChannelModel, ConfirmChannel, Message } from 'amqplib';
import { OWN_NAME, type BrokerAddress } from '../../base/broker-address.ts';
import {
  codeOf,
  CONNECT_TIMEOUT_MS,
  HEARTBEAT_SECONDS,
  UnsendableError,
  type BrokerAdapter,
  type Connection,
  type IncomingMessage,
  type OutgoingMessage,
} from './adapter.ts';

const NOT_FOUND = 404;
/** Bindings with different arguments are different bindings, so ours can be removed while the operator's stays. */
const BINDING_MARK = { 'x-created-by': 'sutra' };

export const rabbitmq: BrokerAdapter = {
  name: 'rabbitmq',
  client: { install: 'amqplib@2', load: () => import('amqplib') },

  async consume(connection, queue, receive, isOrdered) {
    const { routingKey, prefetch, mayCreate } = connection.address;
    const exchange = boundExchange(connection.address);
    const { model, channel } = await connect(connection);
    await ensure(model, mayCreate, 'queue', queue);
    if (exchange !== null && mayCreate) {
      await ensure(model, mayCreate, 'exchange', exchange);
      await channel.bindQueue(queue, exchange, routingKey ?? '', BINDING_MARK);
    }
    if (isOrdered) await untilUnused(connection, channel, queue);
    await channel.prefetch(prefetch);
    const subscribe = () =>
      channel.consume(queue, (message) => {
        if (message === null)
          connection.lost(new Error(`the broker cancelled the consumer of queue ${queue}`));
        else void receive(incoming(channel, message));
      });
    let subscription = await subscribe();
    return async (isOpen) =>
      isOpen ? (subscription = await subscribe()) : channel.cancel(subscription.consumerTag);
  },

  async produce(connection, place) {
    const { exchange, mayCreate } = connection.address;
    const { model, channel } = await connect(connection);
    await ensure(model, mayCreate, exchange === null ? 'queue' : 'exchange', exchange ?? place);
    // The broker returns an unroutable message, and then confirms it all the same.
    const returned = new Set<unknown>();
    channel.on('return', ({ properties }) => returned.add(properties.messageId));
    // The broker names its limit only when it closes the channel over a message that exceeds it.
    let limit = Infinity;
    channel.on('error', ({ message }: Error) => {
      limit = Number(/larger than (?:configured )?max size (\d+)/.exec(message)?.[1] ?? Infinity);
    });
    // A broker that is short of memory or disk stops reading, and every retry would pile up in the socket's buffer.
    let alarm: string | null = null;
    model.on('blocked', (reason) => (alarm = reason)).on('unblocked', () => (alarm = null));
    return async (message) => {
      if (alarm !== null) throw new Error(`the broker blocks publishers: ${alarm}`);
      await publish(channel, exchange ?? '', message.target ?? place, message, true).catch(
        (error: unknown) => {
          throw message.body.length > limit
            ? new UnsendableError(`the broker takes at most ${limit} bytes`)
            : error;
        },
      );
      if (!returned.delete(message.id)) return;
      if (exchange !== null) throw new Error(`exchange ${exchange} routes the key ${place} to no queue`);
      const error = new Error(`there is no queue ${place}`);
      connection.lost(error);
      throw error;
    };
  },

  async remove(connection, queue, kept) {
    const { address, differs } = connection;
    const exchange = boundExchange(address);
    const routingKey = address.routingKey ?? '';
    const users = kept.filter(({ source }) => source === queue);
    const isUnbound =
      exchange !== null &&
      !users.some((each) => boundExchange(each) === exchange && each.routingKey === routingKey);
    const isDeleted = OWN_NAME.test(queue) && users.length === 0;
    if (!address.mayCreate || !(isUnbound || isDeleted)) return;
    const { model } = await connect(connection);
    await ask(model, async (channel) => {
      if (isUnbound) await channel.unbindQueue(queue, exchange, routingKey, BINDING_MARK);
      // Nobody else binds a queue that the engine has named.
      if (isUnbound && OWN_NAME.test(queue)) await channel.unbindQueue(queue, exchange, routingKey);
      if (!isDeleted) return;
      const { messageCount, consumerCount } = await channel.checkQueue(queue);
      if (consumerCount > 0) throw new Error(`queue ${queue} still has a consumer`);
      if (messageCount > 0) differs(`queue ${queue} is no longer read, and has messages: ${messageCount}`);
      else await channel.deleteQueue(queue, { ifUnused: true, ifEmpty: true });
    }).catch((error: unknown) => {
      if (codeOf(error) !== NOT_FOUND) throw error;
    });
  },
};

/** On a channel that also sends, the exchange is for the requests. */
function boundExchange({ exchange, target }: BrokerAddress): string | null {
  return target === null ? exchange : null;
}

/**
 * Waits until the queue has no consumer, because a dead replica keeps its messages until the broker misses its heartbeats. A
 * consumer that stays longer belongs to another application.
 */
async function untilUnused({ ended, differs }: Connection, channel: Channel, queue: string): Promise<void> {
  const deadline = performance.now() + 3_000 * HEARTBEAT_SECONDS;
  while ((await channel.checkQueue(queue)).consumerCount > 0) {
    if (performance.now() > deadline)
      return differs(`queue ${queue} has another consumer, so messages may lose their order`);
    await sleep(250, undefined, { signal: ended });
  }
}

/** Runs one request on a new AMQP channel, because the broker closes the channel when it refuses a request. */
async function ask(model: ChannelModel, question: (channel: Channel) => Promise<unknown>): Promise<void> {
  const channel = await model.createChannel();
  channel.on('error', () => {});
  await question(channel);
  await channel.close();
}

async function connect(connection: Connection): Promise<{ model: ChannelModel; channel: ConfirmChannel }> {
  const amqp = await import('amqplib');
  const { url, login, tls, closed, lost, onClose } = connection;
  const options = {
    ...tls,
    ...(login && { credentials: amqp.credentials.plain(login.user ?? '', login.secret) }),
    noDelay: true,
    timeout: CONNECT_TIMEOUT_MS,
    signal: closed,
  };
  const model = await amqp.connect(`${url.href}?heartbeat=${HEARTBEAT_SECONDS}`, options);
  model.on('error', lost).on('close', lost);
  onClose(() => model.close());
  const channel = await model.createConfirmChannel();
  // The loss is reported a moment later, so that the messages under way first fail with their own reasons.
  channel.on('error', (error) => setImmediate(lost, error));
  // Closing the connection alone would drop acknowledgements that are not written yet.
  onClose(() => channel.close());
  return { model, channel };
}

/** Declares a queue or exchange only if it is missing. Declaring fails if the operator chose other arguments, such as quorum. */
async function ensure(
  model: ChannelModel,
  mayCreate: boolean,
  kind: 'queue' | 'exchange',
  name: string,
): Promise<void> {
  try {
    await ask(model, (channel) =>
      kind === 'queue' ? channel.checkQueue(name) : channel.checkExchange(name),
    );
  } catch (error) {
    if (codeOf(error) !== NOT_FOUND || !mayCreate) throw error;
    await ask(model, (channel) =>
      kind === 'queue'
        ? channel.assertQueue(name, { durable: true })
        : channel.assertExchange(name, 'topic', { durable: true }),
    );
  }
}

function incoming(channel: ConfirmChannel, message: Message): IncomingMessage {
  const text = (name: keyof Message['properties']): string | undefined => {
    const value: unknown = message.properties[name];
    return typeof value === 'string' && value !== '' ? value : undefined;
  };
  return {
    id: text('messageId'),
    isRedelivered: message.fields.redelivered,
    contentType: text('contentType'),
    contentEncoding: text('contentEncoding'),
    headers: [
      ['message-type', text('type')],
      ...Object.entries<unknown>(message.properties.headers ?? {}).map(withEventTime),
      ['correlation-id', text('correlationId')],
      ['reply-to', text('replyTo')],
      ['routing-key', message.fields.routingKey],
    ],
    body: message.content,
    settle: ({ kind }) => (kind === 'rejected' ? channel.reject(message, false) : channel.ack(message)),
    reply: async (to, reply) => {
      if (Buffer.byteLength(to) > 255) throw new UnsendableError('reply-to is not the name of a queue');
      await publish(channel, '', to, reply, false);
    },
  };
}

/** A CloudEvent may have its times as AMQP's timestamps, which count seconds. */
function withEventTime([name, value]: readonly [string, unknown]): readonly [string, unknown] {
  const field = /^cloudEvents[_:]/i.test(name) ? (value as { '!'?: string; value?: number } | null) : null;
  return [name, field?.['!'] === 'timestamp' ? new Date((field.value ?? NaN) * 1000).toJSON() : value];
}

function publish(
  channel: ConfirmChannel,
  exchange: string,
  routingKey: string,
  { id: messageId, contentType, headers: all, body }: OutgoingMessage,
  mandatory: boolean,
): Promise<void> {
  const { 'correlation-id': correlationId, 'reply-to': replyTo, ...headers } = all;
  const replying = { ...(correlationId && { correlationId }), ...(replyTo && { replyTo }) };
  const options = { messageId, contentType, headers, mandatory, persistent: true, ...replying };
  return new Promise((resolve, reject) => {
    channel.publish(exchange, routingKey, body, options, (error: Error | null) =>
      error === null ? resolve() : reject(error),
    );
  });
}
