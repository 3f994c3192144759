/**
 * Deals out the partitions of a consumer group when this member is its leader. The assignor of KafkaJS deals the leader's
 * topics to all members, so it leaves partitions unread as soon as the members subscribe to different topics.
 */
import type { Admin, AssignerProtocol, GroupMember, PartitionAssigner } from 'kafkajs';
import { getOrAdd } from '../../base/get-or-add.ts';
import { explained, typeOf } from './kafka-client.ts';

/**
 * A broker admits a member only if it names a protocol that all the others name. The first two are those of Java's client
 * and of librdkafka, and the last is that of KafkaJS. Their messages have one format.
 */
const PROTOCOL_NAMES = ['range', 'roundrobin', 'RoundRobinAssigner'];
const VERSION = 0;

type Encoding = typeof AssignerProtocol;

export function assignors(encoding: Encoding, admin: Admin): PartitionAssigner[] {
  return PROTOCOL_NAMES.map((name) => ({ cluster }) => ({
    name,
    version: VERSION,
    protocol: ({ topics }) => {
      // The leader does not watch the other members' topics. A member that sees new partitions joins again, and the broker
      // rebalances only if its metadata has changed, so the metadata has the count of partitions.
      const counts = topics.map((topic) => cluster.findTopicPartitionMetadata(topic).length);
      const userData = Buffer.from(counts.join());
      return { name, metadata: encoding.MemberMetadata.encode({ version: VERSION, topics, userData }) };
    },
    assign: async ({ members }) =>
      [...(await assign(members, encoding, admin))].map(([memberId, share]) => ({
        memberId,
        memberAssignment: encoding.MemberAssignment.encode({
          version: VERSION,
          assignment: Object.fromEntries(share),
          userData: Buffer.alloc(0),
        }),
      })),
  }));
}

/** The partitions of one member, by topic. */
type Share = Map<string, number[]>;

/** Gives each subscriber of a topic an equal range of its partitions, and returns the shares by member id. */
async function assign(
  members: readonly GroupMember[],
  encoding: Encoding,
  admin: Admin,
): Promise<Map<string, Share>> {
  const shares = new Map<string, Share>();
  const subscribers = new Map<string, Share[]>();
  const sorted = members.toSorted((one, other) => (one.memberId < other.memberId ? -1 : 1));
  for (const { memberId, memberMetadata } of sorted) {
    const share: Share = new Map();
    shares.set(memberId, share);
    for (const topic of new Set(encoding.MemberMetadata.decode(memberMetadata)?.topics))
      getOrAdd(subscribers, topic, () => []).push(share);
  }
  for (const [topic, ofTopic] of subscribers) {
    const left = await partitionsOf(topic, admin);
    for (const [index, share] of ofTopic.entries()) {
      const range = left.splice(0, Math.ceil(left.length / (ofTopic.length - index)));
      if (range.length > 0) share.set(topic, range);
    }
  }
  return shares;
}

async function partitionsOf(topic: string, admin: Admin): Promise<number[]> {
  try {
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
    const ids = topics.flatMap(({ partitions }) => partitions.map(({ partitionId }) => partitionId));
    return ids.sort((one, other) => one - other);
  } catch (error) {
    // Another member may subscribe to a topic that does not exist yet.
    if (typeOf(error) === 'UNKNOWN_TOPIC_OR_PARTITION') return [];
    throw explained(error, topic);
  }
}
