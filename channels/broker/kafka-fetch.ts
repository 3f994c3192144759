/**
 * Reads a broker's answer to a fetch, in place of KafkaJS. Transactions and compaction work on batches of records, and
 * KafkaJS looks only at the records. So it passes on records of aborted transactions, and never gets past an empty batch.
 *
 * The layouts are those of Kafka's protocol guide. KafkaJS still decodes the records inside a batch.
 */
import type { KafkaMessage } from 'kafkajs';
import type Decoder from 'kafkajs/src/protocol/decoder.js';
import { EngineError } from '../../base/engine-error.ts';
import { BatchTooLarge, checkGzipSize, MAX_KAFKA_BATCH_BYTES } from './kafka-compression.ts';

/** Version 4 introduced batches and transactions. KafkaJS asks for version 11 at most. */
export const FIRST_FETCH_VERSION = 4;
/** A compressed answer can be many times its size. Once a partition has this much, its later batches are fetched again. */
const MAX_DECODED_BYTES = 8 * 2 ** 20;
/** A record of a few bytes becomes an object of some hundred, so a batch's size alone does not limit its memory. */
export const MAX_KAFKA_BATCH_RECORDS = 1_000_000;
/** The positions of the fields in a batch. Its length counts from `body`. */
const AT = {
  length: 8,
  body: 12,
  magic: 16,
  checksum: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  producerId: 43,
  recordCount: 57,
  records: 61,
};
/** The positions in a message of Kafka before 0.11. With magic 1, a timestamp of 8 bytes comes before the key. */
const OLD_AT = { attributes: 17, key: 18 };
const COMPRESSION = 0x07;
const GZIP = 1;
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
  /** The batch that ends here was not read. Such a mark is its partition's only message. */
  readonly refusal?: EngineError;
}

export function refusalIn(message: KafkaMessage | EndMark): EngineError | undefined {
  return 'isEndMark' in message ? message.refusal : undefined;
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
  let answerBytes = 0;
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
    const log = decoder.readBytes() ?? Buffer.alloc(0);
    // The remaining partitions are fetched again. KafkaJS shuffles them, so each gets its turn.
    if (answerBytes > MAX_KAFKA_BATCH_BYTES) return { preferredReadReplica, messages: [], ...head };
    const { messages, decodedBytes } = await committedRecords(log, head.partition, aborted, decoders);
    answerBytes += decodedBytes;
    return { preferredReadReplica, messages, ...head };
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
function* wholeBatches(bytes: Buffer): Generator<Buffer> {
  for (let rest = bytes; rest.length > AT.magic;) {
    const size = AT.body + rest.readUInt32BE(AT.length);
    if (size > rest.length) return;
    yield rest.subarray(0, size);
    rest = rest.subarray(size);
  }
}

async function committedRecords(
  log: Buffer,
  partition: number,
  aborted: readonly AbortedTransaction[],
  decoders: Decoders,
): Promise<{ messages: (KafkaMessage | EndMark)[]; decodedBytes: number }> {
  const isCommitted = commitCheck(aborted);
  const messages: (KafkaMessage | EndMark)[] = [];
  let lastOffset: bigint | null = null;
  let decodedBytes = 0;
  for (const batch of wholeBatches(log)) {
    let records: KafkaMessage[] = [];
    try {
      if (!isIntact(batch))
        throw new Error(`the records at ${placeOf(batch, partition)} do not match their checksum`);
      if (isOldFormat(batch)) records = await oldRecordsOf(batch, decoders);
      else if (isCommitted(batch, lastOffsetOf(batch))) records = await recordsOf(batch, decoders);
    } catch (error) {
      // The records before an unreadable batch are passed on. The next fetch begins with that batch, and fails.
      if (lastOffset !== null) break;
      if (!(error instanceof BatchTooLarge)) throw error;
      const refusal = tooLarge(batch, partition, error);
      return { messages: [{ offset: String(lastOffsetOf(batch)), isEndMark: true, refusal }], decodedBytes };
    }
    lastOffset = lastOffsetOf(batch);
    for (const record of records) {
      messages.push(record);
      decodedBytes += sizeOf(record);
    }
    if (decodedBytes > MAX_DECODED_BYTES) break;
  }
  if (lastOffset !== null) messages.push({ offset: String(lastOffset), isEndMark: true });
  return { messages, decodedBytes };
}

async function recordsOf(batch: Buffer, decoders: Decoders): Promise<KafkaMessage[]> {
  if (batch.readInt32BE(AT.recordCount) > MAX_KAFKA_BATCH_RECORDS)
    throw new BatchTooLarge(`${MAX_KAFKA_BATCH_RECORDS} records`);
  if ((batch.readInt16BE(AT.attributes) & COMPRESSION) === GZIP)
    await checkGzipSize(batch.subarray(AT.records));
  return (await decoders.batch(new decoders.Decoder(batch))).records;
}

async function oldRecordsOf(message: Buffer, decoders: Decoders): Promise<KafkaMessage[]> {
  if ((message.readInt8(OLD_AT.attributes) & COMPRESSION) === GZIP) {
    const keyAndValue = new decoders.Decoder(message.subarray(OLD_AT.key + 8 * message.readInt8(AT.magic)));
    keyAndValue.readBytes();
    await checkGzipSize(keyAndValue.readBytes() ?? Buffer.alloc(0));
  }
  return decoders.messageSet(new decoders.Decoder(message), message.length);
}

function isOldFormat(batch: Buffer): boolean {
  return batch.readInt8(AT.magic) < BATCH_MAGIC;
}

function lastOffsetOf(batch: Buffer): bigint {
  return batch.readBigInt64BE() + BigInt(isOldFormat(batch) ? 0 : batch.readInt32BE(AT.lastOffsetDelta));
}

function placeOf(batch: Buffer, partition: number): string {
  return `offset ${batch.readBigInt64BE()} of partition ${partition}`;
}

function tooLarge(batch: Buffer, partition: number, cause: BatchTooLarge): EngineError {
  const message =
    `the batch at ${placeOf(batch, partition)} ${cause.message}; it stays in the topic, ` +
    `and the records after it begin at offset ${lastOffsetOf(batch) + 1n}`;
  return new EngineError('SUTRA.CODEC.BATCH_TOO_LARGE', message, { cause });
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
  if (isOldFormat(batch)) return true;
  let sum = -1;
  for (let at = AT.attributes; at < batch.length; at += 1)
    sum = (sum >>> 8) ^ (CRC32C_TABLE[(sum ^ (batch[at] ?? 0)) & 0xff] ?? 0);
  return ~sum === batch.readInt32BE(AT.checksum);
}

/** Estimates a record's memory in bytes. The 200 bytes for the object itself are a guess. */
export function sizeOf({ key, value, headers = {} }: KafkaMessage): number {
  return [key, value, ...Object.values(headers)].flat().reduce((sum, part) => sum + (part?.length ?? 0), 200);
}
