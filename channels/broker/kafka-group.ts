/**
 * One member of a consumer group. The library only fetches; records wait here, so that a slow one stops neither the
 * heartbeats nor the other partitions.
 *
 * - A committed offset is never past an unsettled record. It does pass transaction markers and aborted records, so no lag is left.
 * - The records of a partition are handed on in their order. Each partition has an equal share of `prefetch`, at least 1.
 * - A partition is paused while much of it waits, which bounds the memory.
 * - After each rebalance, every partition starts again at its committed offset. A partition without one gets one first,
 *   or `latest` would skip the records that arrive before the first commit.
 * - The connection's state says so if this member has no partition for a session's timeout, or if records expired unread.
 */
import type { Admin, Batch, Consumer, KafkaMessage } from 'kafkajs';
import { backoffDelayMs } from '../../base/backoff.ts';
import { DEFAULT_SESSION_TIMEOUT_MS } from '../../base/broker-address.ts';
import type { Connection } from './adapter.ts';
import { assignors } from './kafka-assignor.ts';
import { explained, RETRY, typeOf, type KafkaClient } from './kafka-client.ts';
import { isRecord, refusalIn, sizeOf } from './kafka-fetch.ts';
import { pause } from './link.ts';

/** Records that are settled but not committed come again after a crash, as duplicates. The interval is a guess. */
const COMMIT_INTERVAL_MS = 200;
/** A broker holds an empty fetch for this long, which delays stopping and resuming a partition. */
const FETCH_WAIT_MS = 250;
/** A partition is paused when more than this many bytes wait. One fetch brings about as many. */
const MAX_WAITING_BYTES = 2 ** 20;
const REBALANCING = new Set(['REBALANCE_IN_PROGRESS', 'ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID']);
/** A broker gives these errors for a moment after it has created a topic. */
const NOT_READY = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'NOT_LEADER_FOR_PARTITION']);
const NOT_READY_BACKOFF = {
  baseDelayMs: RETRY.initialRetryTime,
  maxDelayMs: RETRY.maxRetryTime,
  jitter: false,
} as const;

type Take = (partition: number, record: KafkaMessage, settle: () => void) => void;

/** The types of KafkaJS omit the offset that the fetch asked for. */
type FetchedBatch = Batch & { readonly fetchedOffset: string };

type OffsetRange = Awaited<ReturnType<Admin['fetchTopicOffsets']>>[number];

interface Partition {
  /** Each batch is reversed, so its next record is its last. */
  readonly batches: KafkaMessage[][];
  waitingBytes: number;
  /** The offsets of the records that were handed on, lowest first. */
  readonly unsettled: Set<string>;
  committed: string | null;
  /** The next fetch begins here, unless the broker no longer has this offset. */
  fetched: bigint;
  /** The batch at `fetched` cannot be read. The channel goes down once all records before it are committed. */
  refusal?: Error | undefined;
}

export class GroupMember {
  readonly #connection: Connection;
  readonly #client: KafkaClient;
  readonly #topic: string;
  readonly #take: Take;
  readonly #consumer: Consumer;
  readonly #admin: Admin;
  readonly #isFromStart: boolean;
  readonly #sessionTimeoutMs: number;
  /** The group left this member without a partition at this time of the monotonic clock. */
  #unassignedAt: number | null = null;
  #skippedCount = 0n;
  /** Each rebalance replaces the map. */
  #partitions = new Map<number, Partition>();
  /** Counts the unsettled records of each partition, including records from before a rebalance. */
  readonly #heldCounts = new Map<number, number>();

  constructor(connection: Connection, client: KafkaClient, topic: string, take: Take) {
    const { consumer: groupId, mayCreate, kafka } = connection.address;
    const sessionTimeout = kafka?.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS;
    this.#connection = connection;
    this.#client = client;
    this.#topic = topic;
    this.#take = take;
    this.#isFromStart = kafka?.offsetReset !== 'latest';
    this.#sessionTimeoutMs = sessionTimeout;
    this.#admin = client.kafka.admin();
    this.#consumer = client.kafka.consumer({
      partitionAssigners: assignors(client.library.AssignerProtocol, this.#admin),
      groupId,
      sessionTimeout,
      heartbeatInterval: sessionTimeout / 10,
      maxWaitTimeInMs: FETCH_WAIT_MS,
      allowAutoTopicCreation: mayCreate,
      readUncommitted: false,
      retry: { ...RETRY, restartOnFailure: () => Promise.resolve(false) },
    });
  }

  /** Resolves when the group has given this member its partitions, which may be none. */
  async join(): Promise<void> {
    const [consumer, topic] = [this.#consumer, this.#topic];
    await this.#client.open(this.#admin);
    await this.#client.open(consumer);
    this.#connection.onClose(() => this.#commit());
    let started: Promise<void> | undefined;
    consumer.on(consumer.events.CRASH, ({ payload }) => this.#fail(payload.error));
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
      started = this.#start(payload.memberAssignment[topic] ?? []).catch(this.#fail);
    });
    await this.#whenReady(() => consumer.subscribe({ topic, fromBeginning: this.#isFromStart })).catch(
      this.#fail,
    );
    this.#connection.ended.throwIfAborted();
    await consumer.run({
      autoCommit: false,
      eachBatch: (fetched) =>
        Promise.resolve(fetched.isStale() ? undefined : this.#add(fetched.batch as FetchedBatch)),
    });
    // A KafkaJS consumer cannot be stopped before it has joined its group, so a stop in that time is carried out here.
    if (this.#connection.ended.aborted) return consumer.disconnect();
    await started;
    this.#keepCommitting().catch(this.#fail);
  }

  readonly #fail = (error: unknown): void => this.#connection.lost(explained(error, this.#topic));

  async #whenReady<Result>(ask: () => Promise<Result>): Promise<Result> {
    const { ended } = this.#connection;
    for (let failures = 1; ; failures += 1) {
      try {
        return await ask();
      } catch (error) {
        if (!NOT_READY.has(typeOf(error)) || failures > RETRY.retries) throw error;
      }
      await pause(backoffDelayMs(NOT_READY_BACKOFF, failures, Math.random), ended);
      ended.throwIfAborted();
    }
  }

  async #start(assigned: readonly number[]): Promise<void> {
    const [consumer, topic] = [this.#consumer, this.#topic];
    const partitions = (this.#partitions = new Map<number, Partition>());
    consumer.pause([{ topic }]);
    this.#unassignedAt = assigned.length > 0 ? null : (this.#unassignedAt ?? performance.now());
    const ranges = await this.#whenReady(() => this.#admin.fetchTopicOffsets(topic));
    const [stored] = await this.#admin.fetchOffsets({
      groupId: this.#connection.address.consumer,
      topics: [topic],
    });
    if (partitions !== this.#partitions) return;
    for (const partition of assigned) {
      const { offset = '-1' } = stored?.partitions.find((each) => each.partition === partition) ?? {};
      const committed = offset.startsWith('-') ? null : offset;
      const range = ranges.find((each) => each.partition === partition);
      if (range === undefined) throw new Error(`partition ${partition} has no leader`);
      const next = this.#startOffset(committed, range);
      partitions.set(partition, {
        batches: [],
        waitingBytes: 0,
        unsettled: new Set(),
        committed,
        fetched: BigInt(next),
      });
      // This also drops the answer to a fetch from before the rebalance.
      consumer.seek({ topic, partition, offset: next });
    }
    await this.#commit();
    if (partitions === this.#partitions) consumer.resume([{ topic }]);
  }

  #startOffset(committed: string | null, { partition, low, high }: OffsetRange): string {
    const reset = this.#isFromStart ? low : high;
    if (committed === null) return reset;
    // The end that a new leader reports may lag, so there the broker's answer to the fetch decides about a reset.
    if (BigInt(committed) > BigInt(high))
      this.#connection.note(
        'reset',
        `the committed offset ${committed} of partition ${partition} was past its end`,
      );
    if (BigInt(committed) >= BigInt(low)) return committed;
    this.#noteSkipped(partition, BigInt(committed), BigInt(reset));
    return reset;
  }

  #noteSkipped(partition: number, from: bigint, to: bigint): void {
    this.#skippedCount += to - from;
    this.#connection.note(
      'skipped',
      `records expired before they were read, so ${this.#skippedCount} offsets were skipped, last ${from} to ${to - 1n} of partition ${partition}`,
    );
  }

  #checkAssignment(): void {
    const isIdle =
      this.#unassignedAt !== null && performance.now() - this.#unassignedAt > this.#sessionTimeoutMs;
    const text = `group ${this.#connection.address.consumer} has assigned no partition of topic ${this.#topic} to this replica`;
    this.#connection.note('assignment', isIdle ? text : null);
  }

  #add({ partition: id, messages, fetchedOffset }: FetchedBatch): void {
    const partition = this.#partitions.get(id);
    const last = messages.at(-1);
    if (partition === undefined || last === undefined) return;
    partition.refusal ??= refusalIn(last);
    if (partition.refusal !== undefined) {
      this.#consumer.pause([{ topic: this.#topic, partitions: [id] }]);
      return;
    }
    if (BigInt(fetchedOffset) > partition.fetched)
      this.#noteSkipped(id, partition.fetched, BigInt(fetchedOffset));
    partition.fetched = BigInt(last.offset) + 1n;
    const records = messages.filter(isRecord).reverse();
    if (records.length > 0) partition.batches.push(records);
    for (const record of records) partition.waitingBytes += sizeOf(record);
    if (partition.waitingBytes > MAX_WAITING_BYTES)
      this.#consumer.pause([{ topic: this.#topic, partitions: [id] }]);
    this.#handOn(id);
  }

  #handOn(id: number): void {
    const partition = this.#partitions.get(id);
    const { address, ended } = this.#connection;
    const share = Math.max(1, Math.floor(address.prefetch / this.#partitions.size));
    const hold = (change: number): unknown =>
      this.#heldCounts.set(id, (this.#heldCounts.get(id) ?? 0) + change);
    while (partition !== undefined && !ended.aborted && (this.#heldCounts.get(id) ?? 0) < share) {
      const { batches, unsettled } = partition;
      const record = batches[0]?.pop();
      if (record === undefined) return;
      if (batches[0]?.length === 0) batches.shift();
      const wasPaused = partition.waitingBytes > MAX_WAITING_BYTES;
      partition.waitingBytes -= sizeOf(record);
      if (wasPaused && partition.waitingBytes <= MAX_WAITING_BYTES)
        this.#consumer.resume([{ topic: this.#topic, partitions: [id] }]);
      hold(1);
      unsettled.add(record.offset);
      this.#take(id, record, () => {
        hold(-1);
        unsettled.delete(record.offset);
        this.#handOn(id);
      });
    }
  }

  async #keepCommitting(): Promise<void> {
    const { ended } = this.#connection;
    for (await pause(COMMIT_INTERVAL_MS, ended); !ended.aborted; await pause(COMMIT_INTERVAL_MS, ended)) {
      await this.#commit();
      this.#checkAssignment();
      for (const { refusal, committed, fetched } of this.#partitions.values())
        if (refusal !== undefined && committed === String(fetched)) throw refusal;
    }
  }

  async #commit(): Promise<void> {
    const moved = [...this.#partitions].flatMap(([partition, state]) => {
      const [unsettled] = state.unsettled;
      const offset = unsettled ?? state.batches[0]?.at(-1)?.offset ?? String(state.fetched);
      return offset === state.committed ? [] : [{ topic: this.#topic, partition, offset, state }];
    });
    if (moved.length === 0) return;
    try {
      await this.#consumer.commitOffsets(moved);
      for (const { state, offset } of moved) state.committed = offset;
    } catch (error) {
      // The partition's next owner gets these records again, as duplicates.
      if (!REBALANCING.has(typeOf(error))) throw error;
    }
  }
}
