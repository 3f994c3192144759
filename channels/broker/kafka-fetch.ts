/**
 * Reads a broker's answer to a fetch, in place of KafkaJS. Transactions and compaction work on batches of records, and
 * KafkaJS looks only at the records. So it passes on records of aborted transactions, and never gets past an empty batch.
 *
 * The layouts are those of Kafka's protocol guide. KafkaJS still decodes the records inside a batch.
 */
import type { KafkaMessage } from 'kafkajs';
import type Decoder from 'kafkajs/src/protocol/decoder.js';

/** Version 4 introduced batches and transactions. KafkaJS asks for version 11 at most. */
export const FIRST_FETCH_VERSION = 4;
/** A compressed answer can be many times its size. Once a partition has this much, its later batches are fetched again. */
const MAX_DECODED_BYTES = 8 * 2 ** 20;
/** The positions of the fields in a batch. Its length counts from `body`. */
const AT = {
  length: 8,
  body: 12,
  magic: 16,
  checksum: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  producerId: 43,
};
const BATCH_MAGIC = 2;
const TRANSACTIONAL = 0x10;
const CONTROL = 0x20;

interface Decoders {
  readonly Decoder: new (bytes: Buffer) => Decoder;
  readonly batch: (decoder: Decoder) => Promise<{ records: KafkaMessage[] }>;
  /** Reads the format of Kafka before 0.11, which an old topic may still hold. */
  readonly messageSet: (decoder: Decoder, size: number) => Promise<KafkaMessage[]>;
}

interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

/** KafkaJS fetches next after a partition's last message. So a mark follows the records, at the last offset that was read. */
interface EndMark {
  readonly offset: string;
  readonly isEndMark: true;
}

export function isRecord(message: KafkaMessage | EndMark): boolean {
  return !('isEndMark' in message);
}

let loading: Promise<Decoders> | undefined;

async function loadDecoders(): Promise<Decoders> {
  return {
    Decoder: (await import('kafkajs/src/protocol/decoder.js')).default,
    batch: (await import('kafkajs/src/protocol/recordBatch/v0/decoder.js')).default,
    messageSet: (await import('kafkajs/src/protocol/messageSet/decoder.js')).default,
  };
}

/** Returns the answer in the shape of KafkaJS, with only the committed records. */
export async function decodeFetch(answer: Buffer, version: number): Promise<object> {
  const decoders = await (loading ??= loadDecoders());
  const decoder = new decoders.Decoder(answer);
  const readLong = (): bigint => BigInt(decoder.readInt64().toString());
  const readPartition = async (): Promise<object> => {
    const head = {
      partition: decoder.readInt32(),
      errorCode: decoder.readInt16(),
      highWatermark: String(readLong()),
      lastStableOffset: String(readLong()),
      logStartOffset: version >= 5 ? String(readLong()) : null,
    };
    const aborted = decoder.readArray(() => ({ producerId: readLong(), firstOffset: readLong() }));
    const preferredReadReplica = version >= 11 ? decoder.readInt32() : null;
    const batches = wholeBatches(decoder.readBytes() ?? Buffer.alloc(0), head.partition);
    return { preferredReadReplica, messages: await committedRecords(batches, aborted, decoders), ...head };
  };
  const throttleMs = decoder.readInt32();
  return {
    // Before version 8, the broker has already waited.
    clientSideThrottleTime: version >= 8 ? throttleMs : 0,
    ...(version >= 7 && { errorCode: decoder.readInt16(), sessionId: decoder.readInt32() }),
    responses: await decoder.readArrayAsync(async () => ({
      topicName: decoder.readString(),
      partitions: await decoder.readArrayAsync(readPartition),
    })),
  };
}

/** A broker cuts its answer at the size limit, so the last batch may be incomplete. */
function* wholeBatches(bytes: Buffer, partition: number): Generator<Buffer> {
  for (let rest = bytes; rest.length > AT.magic;) {
    const size = AT.body + rest.readUInt32BE(AT.length);
    if (size > rest.length) return;
    const batch = rest.subarray(0, size);
    if (!isIntact(batch))
      throw new Error(
        `the records at offset ${batch.readBigInt64BE()} of partition ${partition} do not match their checksum`,
      );
    yield batch;
    rest = rest.subarray(size);
  }
}

async function committedRecords(
  batches: Iterable<Buffer>,
  aborted: readonly AbortedTransaction[],
  decoders: Decoders,
): Promise<(KafkaMessage | EndMark)[]> {
  const isCommitted = commitCheck(aborted);
  const messages: (KafkaMessage | EndMark)[] = [];
  let lastOffset: bigint | null = null;
  let decodedBytes = 0;
  for (const batch of batches) {
    const decoder = new decoders.Decoder(batch);
    let records: KafkaMessage[];
    lastOffset = batch.readBigInt64BE();
    if (batch.readInt8(AT.magic) < BATCH_MAGIC) records = await decoders.messageSet(decoder, batch.length);
    else {
      lastOffset += BigInt(batch.readInt32BE(AT.lastOffsetDelta));
      records = isCommitted(batch, lastOffset) ? (await decoders.batch(decoder)).records : [];
    }
    for (const record of records) {
      messages.push(record);
      decodedBytes += sizeOf(record);
    }
    if (decodedBytes > MAX_DECODED_BYTES) break;
  }
  if (lastOffset !== null) messages.push({ offset: String(lastOffset), isEndMark: true });
  return messages;
}

/** Returns a function that says whether a batch holds committed records. It must see every batch, in order. */
function commitCheck(aborted: readonly AbortedTransaction[]): (batch: Buffer, lastOffset: bigint) => boolean {
  // A broker lists the transactions in the order of their ends. Here the next one to begin is last.
  const ahead = aborted.toSorted((one, other) => Number(other.firstOffset - one.firstOffset));
  const abortingProducers = new Set<bigint>();
  return (batch, lastOffset) => {
    for (let next = ahead.at(-1); next !== undefined && next.firstOffset <= lastOffset; next = ahead.at(-1)) {
      abortingProducers.add(next.producerId);
      ahead.pop();
    }
    const attributes = batch.readInt16BE(AT.attributes);
    const producerId = batch.readBigInt64BE(AT.producerId);
    if ((attributes & CONTROL) !== 0) {
      // A control batch ends its producer's transaction.
      abortingProducers.delete(producerId);
      return false;
    }
    return (attributes & TRANSACTIONAL) === 0 || !abortingProducers.has(producerId);
  };
}

/** Node has no CRC-32C. */
const CRC32C_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte;
  for (let bit = 0; bit < 8; bit += 1) sum = (sum >>> 1) ^ ((sum & 1) * 0x82f63b78);
  return sum;
});

/** A broker sends its files without checking them, so only the reader can notice a damaged disk. */
function isIntact(batch: Buffer): boolean {
  if (batch.length <= AT.attributes) return false;
  if (batch.readInt8(AT.magic) < BATCH_MAGIC) return true;
  let sum = -1;
  for (let at = AT.attributes; at < batch.length; at += 1)
    sum = (sum >>> 8) ^ (CRC32C_TABLE[(sum ^ (batch[at] ?? 0)) & 0xff] ?? 0);
  return ~sum === batch.readInt32BE(AT.checksum);
}

/** Estimates a record's memory in bytes. The 200 bytes for the object itself are a guess. */
export function sizeOf({ key, value, headers = {} }: KafkaMessage): number {
  return [key, value, ...Object.values(headers)].flat().reduce((sum, part) => sum + (part?.length ?? 0), 200);
}
