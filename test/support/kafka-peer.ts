/** Another system on Kafka. It writes with KafkaJS, and reads with `kcat`, which shares no code with the engine. */
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import library from 'kafkajs';
import type { Peer } from './broker-peers.ts';

/** The records that were heard, because a listener starts at the beginning again after a new connection. */
const heard = new Set<string>();
/** Their tests expect one order over all keys, which only a single partition has. */
const IN_ONE_PARTITION = new Set(['queue-in', 'early-in']);

/** @param mockPort `kcat` polls all the time, so it goes past the proxy, which runs in the test's process, unless it joins a group */
export async function kafkaPeer(url: string, { user, password }, mockPort: number) {
  const { host } = new URL(url);
  const kafka = new library.Kafka({
    brokers: [host],
    sasl: { mechanism: 'plain', username: user, password },
    connectionTimeout: 30_000,
    retry: { retries: 0 },
    logLevel: library.logLevel.NOTHING,
  });
  const producer = kafka.producer({ createPartitioner: library.Partitioners.DefaultPartitioner });
  await producer.connect();
  const children: ChildProcess[] = [];
  const kcat = (...args: string[]) => {
    const login = [
      'security.protocol=sasl_plaintext',
      'sasl.mechanisms=PLAIN',
      `sasl.username=${user}`,
      `sasl.password=${password}`,
    ];
    const broker = args.includes('-G')
      ? [host, ...login.flatMap((each) => ['-X', each])]
      : [`127.0.0.1:${mockPort}`];
    const all = ['-b', ...broker, '-X', 'fetch.wait.max.ms=100', ...args];
    children.push(spawn('kcat', all, { stdio: ['pipe', 'pipe', 'ignore'] }));
    return children.at(-1);
  };
  const publish: Peer['publish'] = async (topic, { id, headers: given, body }) => {
    const { 'record-key': key, ...headers } = { ...(id && { 'idempotency-key': id }), ...given };
    const partition = IN_ONE_PARTITION.has(topic) ? 0 : undefined;
    await producer.send({ topic, messages: [{ partition, key, headers, value: body }] });
  };
  const listen: Peer['listen'] = (topic, receive) => {
    const { stdout } = kcat('-C', '-t', topic, '-o', 'beginning', '-J', '-u', '-q');
    createInterface({ input: stdout }).on('line', (line) => {
      const { partition, offset, key, headers: list = [], payload } = JSON.parse(line);
      if (heard.size === heard.add(`${host} ${topic} ${partition} ${offset}`).size) return;
      const headers = Object.fromEntries(
        list.flatMap((name, index) => (index % 2 ? [] : [[name, list[index + 1]]])),
      );
      receive({ id: headers['idempotency-key'], headers, body: payload, key, partition });
    });
    return Promise.resolve();
  };
  const close = () => {
    for (const child of children) child.kill('SIGKILL');
    return producer.disconnect();
  };
  return { kafka, producer, kcat, publish, listen, close };
}
