/** Adapts Kafka with a consumer group whose offsets the engine commits, and a producer that waits for all in-sync replicas. */
import { isUtf8 } from 'node:buffer';
import type { KafkaMessage, Producer } from 'kafkajs';
import { KEY_HEADER } from '../../base/broker-address.ts';
import { KAFKA_TOPIC } from '../../base/broker-address.ts';
import {
  UnsendableError,
  type BrokerAdapter,
  type IncomingMessage,
  type OutgoingMessage,
} from './adapter.ts';
import { causeOf, explained, KafkaClient, load, typeOf } from './kafka-client.ts';
import { GroupMember } from './kafka-group.ts';

/** After these Kafka error codes, sending the same record again cannot help. */
const PERMANENT = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TOPIC_EXCEPTION',
]);

export const kafka: BrokerAdapter = {
  name: 'kafka',
  client: { install: 'kafkajs@2.2', load },
  warnsWhenDown: true,
  keepsOrder: true,

  async consume(connection, topic, receive) {
    const client = await KafkaClient.of(connection);
    let replier: Promise<Producer> | undefined;
    const reply = async (to: string, message: OutgoingMessage): Promise<void> => {
      // The sender chooses this topic, so it is never created.
      replier ??= client.producer(false).catch((error: unknown) => {
        replier = undefined;
        throw error;
      });
      await send(await replier, to, message);
    };
    const member = new GroupMember(connection, client, topic, (partition, record, settle) => {
      void receive({ ...incoming(topic, partition, record), settle, reply });
    });
    await member.join();
  },

  async produce(connection, topic) {
    const client = await KafkaClient.of(connection);
    const { mayCreate, isComputed } = connection.address;
    // Data must not be able to create any number of topics.
    const producer = await client.producer(mayCreate && !isComputed);
    return (message) =>
      send(producer, message.target ?? topic, message).catch((error: unknown) => {
        // The library would connect again by itself, and nobody would see that the cluster is down.
        if (/^KafkaJS(?:Connection|SASL|RequestTimeout)/.test(causeOf(error).name))
          connection.lost(causeOf(error));
        throw error instanceof UnsendableError ? error : explained(error, message.target ?? topic);
      });
  },
};

async function send(producer: Producer, topic: string, message: OutgoingMessage): Promise<void> {
  if (!KAFKA_TOPIC.test(topic)) throw new UnsendableError('that is not the name of a Kafka topic');
  const { [KEY_HEADER]: key = null, ...headers } = message.headers;
  const record = { key, value: message.body, headers: { ...headers, 'content-type': message.contentType } };
  try {
    await producer.send({ topic, acks: -1, messages: [record] });
  } catch (error) {
    if (!PERMANENT.has(typeOf(error))) throw error;
    // A broker gives its reason only in later versions of the protocol than KafkaJS knows.
    const mayNeedKey = typeOf(error) === 'INVALID_RECORD' && key === null;
    const hint = mayNeedKey ? `; a compacted topic needs the header ${KEY_HEADER}` : '';
    throw new UnsendableError(explained(error, topic).message + hint);
  }
}

function incoming(topic: string, partition: number, record: KafkaMessage): Omit<IncomingMessage, 'settle'> {
  const { key, offset, timestamp } = record;
  // A name may be repeated, and then the last value counts, as in Kafka's own client. A value may be null.
  const headers = Object.entries(record.headers ?? {}).map(
    ([name, value]) => [name, (Array.isArray(value) ? value.at(-1) : value) ?? undefined] as const,
  );
  const keyText =
    key === null ? undefined : key.toString(isUtf8(key) && !key.includes(0) ? 'utf8' : 'base64');
  return {
    id: undefined,
    // The time tells apart two topics that had the same name.
    storedId: `${topic}:${partition}:${offset}:${timestamp}`,
    partition,
    ...(keyText !== undefined && { orderKey: keyText }),
    contentType: undefined,
    headers: [
      ...headers,
      ['topic', topic],
      ['partition', partition],
      ['offset', offset],
      [KEY_HEADER, keyText],
    ],
    body: record.value ?? Buffer.alloc(0),
  };
}
