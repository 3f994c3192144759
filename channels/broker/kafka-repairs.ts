/**
 * Corrects faults of KafkaJS 2.2.4, its last release, for which it has no option. The corrections replace methods on the
 * private objects of one client, so an embedding program's own clients do not change.
 */
import type { Kafka } from 'kafkajs';
import { asError } from '../../base/as-error.ts';
import { decodeFetch, FIRST_FETCH_VERSION } from './kafka-fetch.ts';

/** Each producer, consumer and admin of KafkaJS has one of these. */
interface Cluster {
  readonly targetTopics: Set<string>;
  readonly connectionPoolBuilder: { build(address: unknown): Promise<ConnectionPool> };
  readonly brokerPool: {
    readonly metadata: Metadata | null;
    withBroker(ask: (broker: unknown) => Promise<unknown>): Promise<unknown>;
  };
}

interface ConnectionPool {
  readonly pool: readonly { readonly requestQueue: RequestQueue }[];
  send(exchange: Exchange): Promise<unknown>;
}

interface RequestQueue {
  readonly pending: readonly unknown[];
  scheduleCheckPendingRequests(): void;
}

interface Exchange {
  readonly request: { readonly apiName: string; readonly apiVersion: number };
  readonly response: { readonly decode: (answer: Buffer) => Promise<object> };
}

interface Metadata {
  readonly topicMetadata: readonly { readonly topic: string; readonly topicErrorCode: number }[];
}

export function repair(kafka: Kafka): void {
  const key = Object.getOwnPropertySymbols(kafka).find(
    ({ description }) => description === 'private:Kafka:createCluster',
  );
  if (key === undefined)
    throw new Error(
      'this release of KafkaJS is not supported; run `npm install kafkajs@2.2` beside the engine',
    );
  const createCluster = Reflect.get(kafka, key) as (options: unknown) => Cluster;
  Reflect.set(kafka, key, (options: unknown) => {
    const cluster = createCluster(options);
    repairConnections(cluster);
    keepRefusals(cluster);
    return cluster;
  });
}

function repairConnections(cluster: Cluster): void {
  const builder = cluster.connectionPoolBuilder;
  const build = builder.build.bind(builder);
  builder.build = async (address) => {
    const connections = await build(address);
    for (const { requestQueue } of connections.pool) stopIdleTimer(requestQueue);
    const send = connections.send.bind(connections);
    connections.send = (exchange) =>
      send({ ...exchange, response: { ...exchange.response, decode: decoderOf(exchange, cluster) } });
    return connections;
  };
}

/** KafkaJS checks even an empty queue every millisecond, with a negative delay of which newer releases of Node warn. */
function stopIdleTimer(queue: RequestQueue): void {
  const schedule = queue.scheduleCheckPendingRequests.bind(queue);
  queue.scheduleCheckPendingRequests = () => {
    if (queue.pending.length > 0) schedule();
  };
}

function decoderOf({ request, response }: Exchange, cluster: Cluster): Exchange['response']['decode'] {
  if (request.apiName === 'Fetch' && request.apiVersion >= FIRST_FETCH_VERSION)
    return (answer) => decodeFetch(answer, request.apiVersion);
  if (request.apiName === 'Metadata')
    return async (answer) => forgetLostTopics((await response.decode(answer)) as Metadata, cluster);
  return response.decode;
}

/**
 * A producer asks for all the topics that it has ever used, and fails if one has since been deleted or forbidden. Once that
 * topic is forgotten, only the sends to it fail.
 */
function forgetLostTopics(metadata: Metadata, { brokerPool, targetTopics }: Cluster): Metadata {
  if (metadata.topicMetadata.length <= 1) return metadata;
  const known = new Set(brokerPool.metadata?.topicMetadata.map(({ topic }) => topic));
  const lost = metadata.topicMetadata.filter(
    ({ topic, topicErrorCode }) => topicErrorCode !== 0 && known.has(topic),
  );
  for (const { topic } of lost) targetTopics.delete(topic);
  return { ...metadata, topicMetadata: metadata.topicMetadata.filter((each) => !lost.includes(each)) };
}

/** KafkaJS drops the reason when every broker refuses a request, so a forbidden group would look like a missing coordinator. */
function keepRefusals({ brokerPool }: Cluster): void {
  const withBroker = brokerPool.withBroker.bind(brokerPool);
  brokerPool.withBroker = async (ask) => {
    let refusal: unknown;
    const answer = await withBroker((broker) =>
      ask(broker).catch((error: unknown) => {
        refusal = error;
        throw error;
      }),
    );
    if (answer === null) throw asError(refusal);
    return answer;
  };
}
