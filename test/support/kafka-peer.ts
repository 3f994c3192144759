/**
 * Other systems on Kafka. They write with KafkaJS or with Kafka's own producer, and read with `kcat`, which shares no code
 * with the engine.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import library from 'kafkajs';
import { repair } from '../../channels/broker/kafka-repairs.ts';
import type { Peer } from './broker-peers.ts';
import { javaOptions } from './counterparts.ts';
import { eventually } from './eventually.ts';

const PRODUCERS = fileURLToPath(new URL('../system/counterparts/Producers.java', import.meta.url));
/** The records that were heard, because a listener starts at the beginning again after a new connection. */
const heard = new Set<string>();
/** Their tests expect one order over all keys, which only a single partition has. */
const IN_ONE_PARTITION = new Set(['queue-in', 'early-in']);

/** @param port of a listener that needs no login */
export async function kafkaPeer(port: number) {
  const host = `127.0.0.1:${port}`;
  const kafka = new library.Kafka({
    brokers: [host],
    connectionTimeout: 30_000,
    retry: { retries: 0 },
    logLevel: library.logLevel.NOTHING,
  });
  repair(kafka);
  const producer = kafka.producer({ createPartitioner: library.Partitioners.DefaultPartitioner });
  const admin = kafka.admin();
  await Promise.all([producer.connect(), admin.connect()]);
  const children: ChildProcess[] = [];
  const run = (program: string, args: string[]) => {
    children.push(spawn(program, args, { stdio: ['pipe', 'pipe', 'ignore'] }));
    return children.at(-1);
  };
  const kcat = (...args: string[]) => run('kcat', ['-b', host, ...args]);
  const create = topicCreator(admin);
  const write = async (topic: string, messages: object[]) => {
    await create(topic);
    await producer.send({ topic, messages });
  };
  const publish: Peer['publish'] = (topic, { id, headers: given, body }) => {
    const { 'record-key': key, ...headers } = { ...(id && { 'idempotency-key': id }), ...given };
    return write(topic, [
      { partition: IN_ONE_PARTITION.has(topic) ? 0 : undefined, key, headers, value: body },
    ]);
  };
  const listen: Peer['listen'] = async (topic, receive) => {
    await create(topic);
    const { stdout } = kcat(
      '-C',
      '-t',
      topic,
      '-o',
      'beginning',
      '-J',
      '-u',
      '-q',
      '-X',
      'fetch.wait.max.ms=2000',
    );
    createInterface({ input: stdout }).on('line', (line) => {
      const { partition, offset, key, headers: list = [], payload } = JSON.parse(line);
      if (heard.size === heard.add(`${host} ${topic} ${partition} ${offset}`).size) return;
      const headers = Object.fromEntries(
        list.flatMap((name, index) => (index % 2 ? [] : [[name, list[index + 1]]])),
      );
      receive({ id: headers['idempotency-key'], headers, body: payload, key, partition });
    });
  };
  const javaProducer = javaProducers(() => run('java', [...javaOptions('kafka'), PRODUCERS, host]));
  const stopListening = () => {
    for (const child of children) if (child.spawnfile === 'kcat') child.kill('SIGKILL');
  };
  const close = async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all([producer.disconnect(), admin.disconnect()]);
  };
  return {
    admin,
    withBroker: (use) => withBroker(kafka, use),
    create,
    write,
    javaProducer,
    kcat,
    publish,
    listen,
    stopListening,
    close,
  };
}

/** Lends a connection for single requests of the protocol. KafkaJS shows its connections only to an assignor. */
async function withBroker(kafka, use) {
  const found = [];
  const consumer = kafka.consumer({
    groupId: 'none',
    partitionAssigners: [({ cluster }) => found.push(cluster)],
  });
  try {
    await consumer.connect();
    await found[0].refreshMetadata();
    return await use(await found[0].findBroker({ nodeId: 1 }));
  } finally {
    await consumer.disconnect();
  }
}

/** Returns a function that creates a topic unless it exists, and waits until its partitions answer. */
function topicCreator(admin) {
  const created = new Map();
  const create = async (topic, numPartitions = 4, settings = {}) => {
    const configEntries = Object.entries(settings).map(([name, value]) => ({ name, value: String(value) }));
    await admin.createTopics({ topics: [{ topic, numPartitions, configEntries }], waitForLeaders: false });
    // Asking for an unknown topic by its name would also fail the admin's other requests.
    await eventually(async () => (await admin.listTopics()).includes(topic));
    await eventually(
      async () => (await admin.fetchTopicOffsets(topic).catch(() => []))[0],
      `the topic ${topic}`,
    );
  };
  return (topic, ...more) => created.get(topic) ?? created.set(topic, create(topic, ...more)).get(topic);
}

/** Returns a function that gives the producer with these settings. All of them share one JVM, which starts on first use. */
function javaProducers(start: () => ChildProcess) {
  let child, answers;
  const ask = async (command: object) => {
    child ??= start();
    answers ??= createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    child.stdin.write(`${JSON.stringify(command)}\n`);
    assert.equal((await answers.next()).value, 'done');
  };
  return (settings = {}) => ({
    begin: () => ask({ settings, action: 'begin' }),
    commit: () => ask({ settings, action: 'commit' }),
    abort: () => ask({ settings, action: 'abort' }),
    send: (topic: string, records: object[]) => ask({ settings, action: 'send', topic, records }),
  });
}
