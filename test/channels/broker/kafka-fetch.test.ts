/** Answers to a fetch that Kafka 4 gives rarely or no longer. KafkaJS encodes them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { gzipSync } from 'node:zlib';
import Encoder from 'kafkajs/src/protocol/encoder.js';
import messageSet from 'kafkajs/src/protocol/messageSet/index.js';
import crc32C from 'kafkajs/src/protocol/recordBatch/crc32C/index.js';
import record from 'kafkajs/src/protocol/recordBatch/record/v0/index.js';
import batches from 'kafkajs/src/protocol/recordBatch/v0/index.js';
import lz4 from 'lz4js';
import { load } from '../../../channels/broker/kafka-client.ts';
import { decodeFetch, isRecord, refusalIn } from '../../../channels/broker/kafka-fetch.ts';

async function batch(firstOffset: number, values: string[], lastOffsetDelta = values.length - 1) {
  const records = values.map((value, offsetDelta) => record({ offsetDelta, value }));
  return (await batches.RecordBatch({ firstOffset, lastOffsetDelta, records })).buffer;
}

/** Decodes an answer of version 4 with one partition, and throws its refusal if it has one. */
async function read(...log: Buffer[]) {
  const topic = new Encoder().writeInt32(0).writeInt32(1).writeString('orders').writeInt32(1);
  const partition = topic.writeInt32(0).writeInt16(0).writeInt64(99).writeInt64(99).writeInt32(-1);
  const { responses } = await decodeFetch(partition.writeBytes(Buffer.concat(log)).buffer, 4);
  const [{ messages }] = responses[0].partitions;
  const refusal = messages.map(refusalIn).find(Boolean);
  if (refusal !== undefined) throw refusal;
  return {
    values: messages.filter(isRecord).map(({ value }) => String(value)),
    end: messages.at(-1)?.offset,
  };
}

it('leaves a batch that is cut at any byte to the next fetch', async () => {
  const [whole, cut] = [await batch(0, ['a']), await batch(1, ['b'])];
  for (let size = 0; size < cut.length; size += 1)
    assert.deepEqual(await read(whole, cut.subarray(0, size)), { values: ['a'], end: '0' });
});

it('gets past a batch that compaction has emptied or shortened', async () => {
  assert.deepEqual(await read(await batch(3, [], 4)), { values: [], end: '7' });
  assert.deepEqual(await read(await batch(3, ['a'], 4)), { values: ['a'], end: '7' });
});

it('reads the format of Kafka before 0.11 beside the current one', async () => {
  const old = messageSet({ messageVersion: 1, compression: 0, entries: [{ value: 'old' }] }).buffer;
  old.writeBigInt64BE(0n);
  assert.deepEqual(await read(old, await batch(1, ['new'])), { values: ['old', 'new'], end: '1' });
});

/** Builds a batch at offset 5 around records that are compressed already. */
async function compressedBatch(compression: number, records: Buffer, recordCount = 1) {
  const bytes = Buffer.concat([await batch(5, [], recordCount - 1), records]);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes.writeInt16BE(compression, 21);
  bytes.writeInt32BE(recordCount, 57);
  bytes.writeUInt32BE(crc32C(bytes.subarray(21)), 17);
  return bytes;
}

const hex = (text: string) => Buffer.from(text, 'hex');
const repeated = (bytes: Uint8Array, count: number) => Buffer.alloc(bytes.length * count, bytes);
const lz4Frame = lz4.compress(Buffer.alloc(4 * 2 ** 20));
/** Each of these stands for more than 256 MiB. They are in the order of Kafka's numbers for them. */
const oversized = {
  gzip: repeated(gzipSync(Buffer.alloc(2 ** 20)), 257),
  // Snappy begins with the size.
  snappy: hex('8180808001'),
  lz4: Buffer.concat([lz4Frame.subarray(0, 7), repeated(lz4Frame.subarray(7, -4), 65), hex('00000000')]),
  // The frame does not give its size, and each block repeats one byte for 128 KiB.
  zstd: hex(`28b52ffd0038${'02001000'.repeat(2_048)}03001000`),
};
const tooLarge = (message: RegExp) => ({ code: 'SUTRA.CODEC.BATCH_TOO_LARGE', message });

for (const [index, [name, records]] of Object.entries(oversized).entries())
  it(`refuses a batch of ${name} that is too large, and names its place`, async () => {
    await load();
    await assert.rejects(
      read(await compressedBatch(index + 1, records)),
      tooLarge(/offset 5 of partition 0 is over the limit of 268435456 decompressed bytes.*offset 6$/),
    );
  });

it('refuses too large a batch in the format of Kafka before 0.11', async () => {
  const entries = [{ value: oversized.gzip, compression: 1 }];
  const old = messageSet({ messageVersion: 1, compression: 1, entries }).buffer;
  await assert.rejects(read(old), tooLarge(/decompressed bytes/));
});

it('reads a batch of gzip that is large enough to be measured first', async () => {
  const value = 'x'.repeat(300_000);
  const records = gzipSync(record({ value }).buffer, { level: 0 });
  assert.deepEqual(await read(await compressedBatch(1, records)), { values: [value], end: '5' });
});

it('passes on the records before a batch that has too many, and none after it', async () => {
  const many = await compressedBatch(1, gzipSync(repeated(record({}).buffer, 1_000_001)), 1_000_001);
  const after = await batch(1_000_006, ['after']);
  assert.deepEqual(await read(await batch(4, ['before']), many, after), { values: ['before'], end: '4' });
  await assert.rejects(read(many, after), tooLarge(/1000000 records.*offset 1000006$/));
});
