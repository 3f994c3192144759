/** Makes, changes and removes the streams and consumers of NATS channels. Those of the operator are never changed. */
import type { ConsumerConfig, ConsumerInfo, JetStreamManager } from '@nats-io/jetstream';
import { OWN_NAME, type BrokerAddress } from '../../base/broker-address.ts';
import { codeOf, type Connection } from './adapter.ts';

/** The messages of a replica that has died wait this long before another replica gets them. */
export const ACK_WAIT_MS = 10_000;
export const NANOS_PER_MS = 1_000_000;
const MARK = 'Created by Sutra';
/** JetStream has these error codes for a missing stream and a missing consumer. */
const NOT_FOUND: readonly unknown[] = [10_059, 10_014];

/** Replies get a stream of their own, because a stream drops a reply that has the id of its request. */
export async function consumedStream(
  manager: JetStreamManager,
  { stream, target }: BrokerAddress,
  subject: string,
): Promise<string> {
  return target === null ? (stream ?? '') : ((await streamOf(manager, subject)) ?? `${stream ?? ''}-replies`);
}

/** Channels that share a stream take turns, or one would overwrite the subject that another has just added. */
let lastChange: Promise<unknown> = Promise.resolve();

export function ensureStream(
  manager: JetStreamManager,
  name: string,
  subject: string,
  differs: Connection['differs'],
): Promise<void> {
  const change = async (): Promise<void> => {
    // The search finds any stream that stores a part of the subject.
    const holder = await streamOf(manager, subject);
    if (holder !== undefined && holder !== name)
      throw new Error(`subject ${subject} is in stream ${holder}, not in ${name}`);
    const config = (await manager.streams.info(name).catch(ifMissing))?.config;
    // A work queue keeps a message until it is acknowledged, and no longer.
    if (config === undefined) {
      await manager.streams.add({ name, subjects: [subject], retention: 'workqueue', description: MARK });
      return;
    }
    if (config.description !== MARK) {
      if (holder === undefined) throw new Error(`stream ${name} does not store subject ${subject}`);
      return;
    }
    if (config.subjects.some((each) => covers(each, subject))) return;
    const others = config.subjects.filter((each) => !covers(subject, each));
    await manager.streams.update(name, { subjects: [...others, subject] }).catch((error: unknown) => {
      if (holder === undefined) throw error;
      differs(`stream ${name} stores only a part of subject ${subject}`);
    });
  };
  const changed = lastChange.then(change);
  lastChange = changed.catch(() => {});
  return changed;
}

export async function ensureConsumer(
  manager: JetStreamManager,
  { address, differs }: Connection,
  stream: string,
  subject: string,
): Promise<ConsumerInfo> {
  const { consumer: name, mayCreate, startFrom } = address;
  const info = await manager.consumers.info(stream, name).catch(ifMissing);
  if (info === undefined) {
    if (!mayCreate) throw new Error(`stream ${stream} has no consumer ${name}`);
    const isWorkQueue = (await manager.streams.info(stream)).config.retention === 'workqueue';
    if (isWorkQueue && startFrom !== undefined)
      differs(`stream ${stream} is a work queue, which is read from its first message despite start-from`);
    return manager.consumers.add(stream, {
      durable_name: name,
      description: MARK,
      filter_subject: subject,
      ack_policy: 'explicit',
      ack_wait: ACK_WAIT_MS * NANOS_PER_MS,
      // The server needs no limit, because each replica bounds its own unacknowledged messages.
      max_ack_pending: -1,
      ...(!isWorkQueue && deliverPolicyOf(startFrom)),
    });
  }
  const { ack_policy, max_deliver, description, filter_subject: filter = '' } = info.config;
  if (ack_policy !== 'explicit') throw new Error(`consumer ${name} must have the ack policy explicit`);
  if (max_deliver === 1) differs(`consumer ${name} has max_deliver 1, so a crash loses messages`);
  if (filter === '' || filter === subject) return info;
  const report = (): ConsumerInfo => {
    differs(`consumer ${name} reads subject ${filter}, not ${subject}`);
    return info;
  };
  if (description !== MARK || !mayCreate) return report();
  // Changing the filter would leave the pending messages of the old subject unread.
  if (info.num_pending + info.num_ack_pending > 0) return report();
  return manager.consumers.update(stream, name, { filter_subject: subject }).catch(report);
}

/** The stream and its subjects stay, because others may publish to them. */
export async function removeConsumer(
  manager: JetStreamManager,
  { address, differs }: Connection,
  subject: string,
  kept: readonly BrokerAddress[],
): Promise<void> {
  const stream = await consumedStream(manager, address, subject);
  const info = await manager.consumers.info(stream, address.consumer).catch(ifMissing);
  if (info === undefined) return;
  const { name } = info;
  const { config } = await manager.streams.info(stream);
  if (info.config.description !== MARK && !OWN_NAME.test(name)) return;
  // A stream with interest retention drops a consumer's messages when the consumer is deleted.
  if (config.retention === 'interest' && info.num_pending + info.num_ack_pending > 0)
    return differs(`consumer ${name} of stream ${stream} is no longer read, and has messages`);
  await manager.consumers.delete(stream, name).catch(ifMissing);
  const isRead = kept.some(({ source }) => covers(source ?? '', subject));
  if (config.description === MARK && config.subjects.includes(subject) && !isRead)
    differs(`stream ${stream} still stores subject ${subject}, which the channel no longer reads`);
}

function deliverPolicyOf(startFrom: BrokerAddress['startFrom']): Partial<ConsumerConfig> {
  if (startFrom === undefined) return {};
  if (startFrom === 'new') return { deliver_policy: 'new' };
  return typeof startFrom === 'number'
    ? { deliver_policy: 'by_start_sequence', opt_start_seq: startFrom }
    : { deliver_policy: 'by_start_time', opt_start_time: startFrom.time };
}

async function streamOf(manager: JetStreamManager, subject: string): Promise<string | undefined> {
  const [name] = await manager.streams.names(subject).next();
  return name;
}

/** Returns whether the pattern `wide` matches every subject that `narrow` matches. */
function covers(wide: string, narrow: string): boolean {
  const [own, other] = [wide.split('.'), narrow.split('.')];
  const fits = own.every(
    (word, index) => word === '>' || word === other[index] || (word === '*' && other[index] !== '>'),
  );
  return fits && (own.at(-1) === '>' ? other.length >= own.length : other.length === own.length);
}

function ifMissing(error: unknown): undefined {
  if (!NOT_FOUND.includes(codeOf(error))) throw error;
  return undefined;
}
